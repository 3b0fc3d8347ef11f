//! The hints for a design: about its first red stage, the rule that it breaks, or the cost that is too high.

use formats::report::{Design, Report, State};
use lessons::exercises::Exercise;
use lessons::hints::Topic;
use lessons::labs::Lab;
use repository::Repo;

/// A failure that any design can have, whatever its task promises.
struct Common {
    /// The broken rule, as `tests/grader/storm` states it. Empty if the code panicked or did not return.
    rule: &'static str,
    about: &'static str,
    hints: [&'static str; 3],
}

const COMMON: [Common; 3] = [
    Common {
        rule: Design::BOUNDED_MESSAGES,
        about: "the limit on messages",
        hints: [
            "The verdict names the commonest kind of message, and the method that sent most of them. Where \
             does that method send it?",
            "Every exchange must end, also if a message arrives twice. It does not if a reply causes the same \
             request again, or if each copy of a message starts a chain of its own.",
            "Repeat a message only from the alarm, at a fixed interval, and send one in reply only if the \
             receiver has learned something new or has been asked.",
        ],
    },
    Common {
        rule: Design::DETERMINISM,
        about: "determinism",
        hints: [
            "What does your design read besides its own state, its disk and the arguments of a call?",
            "The same calls must have the same effects, in the same order. So no value may outlive a run, or \
             come from the computer's clock.",
            "Keep all state in your process and on its disk, take time and random numbers from `io`, and use \
             ordered maps and sets instead of hashed ones.",
        ],
    },
    Common {
        rule: "",
        about: "the call that failed",
        hints: [
            "What does the verdict say ended the run, and which call was your design handling then?",
            "A call must handle any message in any state, because a message can arrive late, twice, or after \
             a restart.",
            "Check a message before you use it, and ignore one that does not fit your state. Look for an index \
             that is out of range, a missing value, a subtraction below zero, and a loop that does not end.",
        ],
    },
];

/// The topic of the failure that the last verdict on this design has explained. Without a verdict, that
/// of the first stage.
pub(crate) fn topic(repo: &Repo, lab: &Lab, exercise: &Exercise) -> Option<Topic> {
    let design = Report::read(&repo.last_score(lab)).and_then(|report| report.task);
    match design.filter(|design| design.id == exercise.id && design.state != State::NotStarted) {
        Some(design) => select(&exercise.topics, &design),
        None => exercise.stages().next().cloned(),
    }
}

fn select(topics: &[Topic], Design { stars, rule, stage, .. }: &Design) -> Option<Topic> {
    if stars.safe && stars.live {
        let exceeded = stars.costs.iter().find(|cost| cost.yours > cost.most)?;
        return topics.iter().find(|topic| topic.matches(&exceeded.name)).cloned();
    }
    let rule = rule.as_ref()?;
    if let Some(common) = COMMON.iter().find(|common| common.rule == rule) {
        let hints = common.hints.map(String::from).into();
        return Some(Topic { rule: Some(common.about.into()), hints, ..Topic::default() });
    }
    if let Some(topic) = topics.iter().find(|topic| topic.stage.is_some() && topic.stage == *stage) {
        return Some(topic.clone());
    }
    let is_about_cost = |topic: &Topic| stars.costs.iter().any(|cost| topic.matches(&cost.name));
    topics.iter().find(|topic| topic.matches(rule) && !is_about_cost(topic)).cloned()
}

#[cfg(test)]
mod tests {
    use formats::files;
    use formats::report::{Cost, Stars};
    use serde_json::Value;

    use super::*;

    /// The design tasks of labs 1 to 9.
    const TASKS: [&str; 9] = [
        "true-copy",
        "catch-up",
        "feed-thirty",
        "dead-or-slow",
        "one-leader",
        "move-little",
        "everybody-knows",
        "moving-house",
        "better-copy",
    ];

    /// The name of the topic for a design that is safe, and sends too many messages.
    fn selected(live: bool, rule: Option<&str>) -> Option<String> {
        let topic =
            |case: &str| Topic { rule: Some(case.into()), cases: vec![case.into()], ..Topic::default() };
        let cost = |name: &str, yours, most| Cost {
            name: name.into(),
            unit: String::new(),
            yours,
            most,
            reference: 0,
        };
        let topics = ["time", "messages", "one epoch", "epoch"];
        let costs = vec![cost("time", 1500, 1500), cost("messages", 120, 60)];
        let stars = Stars { safe: true, live, lean: false, costs };
        let design = Design { stars, rule: rule.map(String::from), ..Design::default() };
        select(&topics.map(topic), &design)?.rule
    }

    #[test]
    fn the_hints_follow_the_exceeded_cost_once_a_design_is_safe_and_live() {
        assert_eq!(selected(true, None).unwrap(), "messages");
        assert_eq!(selected(false, None), None);
    }

    #[test]
    fn the_hints_follow_the_broken_rule_and_never_a_cost_that_it_mentions() {
        assert_eq!(selected(false, Some("Never two leaders in one epoch.")).unwrap(), "one epoch");
        assert_eq!(selected(false, Some("A new epoch begins in time.")).unwrap(), "epoch");
        assert_eq!(selected(false, Some("A leader is found in time.")), None);
    }

    #[test]
    fn failures_that_any_design_can_have_get_their_own_hints() {
        for Common { rule, about, .. } in COMMON {
            assert_eq!(selected(false, Some(rule)).unwrap(), about);
        }
    }

    #[test]
    fn the_hints_follow_the_first_red_stage_unless_any_design_can_have_its_failure() {
        let topics = [
            Topic { rule: Some("epochs".into()), cases: vec!["epoch".into()], ..Topic::default() },
            Topic { rule: Some("a split".into()), stage: Some(1), ..Topic::default() },
        ];
        let selected = |stage, rule: &str| {
            let design = Design { stage: Some(stage), rule: Some(rule.into()), ..Design::default() };
            select(&topics, &design).unwrap().name()
        };
        assert_eq!(selected(1, "Never two leaders in one epoch."), "stage 1, a split");
        assert_eq!(selected(2, "Never two leaders in one epoch."), "epochs");
        assert_eq!(selected(1, Design::BOUNDED_MESSAGES), "the limit on messages");
    }

    #[test]
    fn every_cost_has_one_topic() {
        let repo = Repo::find().unwrap();
        for (number, name) in (1..).zip(TASKS) {
            let lab = repo.lab(number).unwrap();
            let Exercise { id, topics, .. } = repo.design_task(lab).unwrap().unwrap();
            for cost in costs(&repo, name) {
                assert_eq!(topics.iter().filter(|topic| topic.matches(&cost)).count(), 1, "{id}: {cost}");
            }
        }
    }

    /// The book's tables list the costs of each task, after the columns for the answer and its stars.
    fn costs(repo: &Repo, task: &str) -> Vec<String> {
        let table = files::read(&repo.path(format!("book/src/traces/designs/{task}.json"))).unwrap();
        let table: Value = serde_json::from_str(&table).unwrap();
        let columns = &table["columns"].as_array().unwrap()[2..];
        columns.iter().map(|column| column["name"].as_str().unwrap().into()).collect()
    }
}

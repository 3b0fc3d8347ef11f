//! Checks the topics of each exercise: a failure must lead to hints about the function that fails.
//! The topics of a design task are about its stages, its rules and its costs.

use std::collections::BTreeSet;

use anyhow::Result;
use formats::catalog::design_stage_section;
use formats::{files, region};
use lessons::exercises::Exercise;
use lessons::hints::Topic;
use lessons::labs::Lab;
use repository::{Repo, read_source};

use super::Problems;

pub(crate) fn check(repo: &Repo, lab: &Lab, problems: &mut Problems) -> Result<()> {
    for exercise in repo.exercises_and_task(lab)? {
        let file = format!("{}/exercises/{}.toml", files::slashes(&lab.solution), exercise.id);
        let report = |what: String| problems.push(format!("{file}: {what}"));
        if exercise.world.is_some() {
            let mut faults = [design_faults(&exercise.topics), stage_faults(repo, lab, &exercise)].concat();
            if !are_design_hints(&exercise.hints) {
                faults.push(format!("the task {DESIGN_HINTS}"));
            }
            faults.into_iter().for_each(report);
        } else {
            let path = lab.lab.join(&exercise.file);
            let regions = region::parse(&path, &read_source(&repo.path(&path))?)?;
            let labels = regions.into_iter().filter(|region| region.id == exercise.id);
            let labels: Vec<String> = labels.filter_map(|region| region.label).collect();
            if exercise.core || labels.len() > 1 || !exercise.topics.is_empty() {
                faults(&exercise, &labels).into_iter().for_each(report);
            }
        }
    }
    Ok(())
}

/// What is wrong with the topics of an exercise whose regions have these labels.
fn faults(exercise: &Exercise, labels: &[String]) -> Vec<String> {
    let topics = &exercise.topics;
    let mut faults = Vec::new();
    let bugs = exercise.bug.iter().flat_map(|bug| &bug.mistakes);
    let known: Vec<_> = exercise.mistakes.iter().chain(bugs).map(|mistake| &mistake.name).collect();
    for topic in topics {
        if topic.hints.len() != 3 || topic.hints.iter().any(|hint| hint.trim().is_empty()) {
            faults.push(format!("the topic \"{}\" needs three hints", topic.name()));
        }
        if let Some(function) = topic.function.as_ref().filter(|function| !labels.contains(function)) {
            faults.push(format!("no region has the label {function}"));
        }
        let unknown = topic.mistakes.iter().filter(|name| !known.contains(name));
        faults.extend(unknown.map(|name| format!("there is no known mistake {name}")));
    }
    for name in exercise.mistakes.iter().map(|mistake| &mistake.name) {
        if topics.iter().filter(|topic| topic.mistakes.contains(name)).count() != 1 {
            faults.push(format!("exactly one topic must list the mistake {name}"));
        }
    }
    let is_about =
        |label: &String, topic: &Topic| topic.rule.is_none() && topic.function.as_ref() == Some(label);
    let uncovered =
        labels.iter().filter(|label| labels.len() > 1 && !topics.iter().any(|topic| is_about(label, topic)));
    faults.extend(uncovered.map(|label| format!("the function {label} needs a topic without a rule")));
    faults
}

const DESIGN_HINTS: &str = "needs three hints without code, of which the last states a technique";

fn are_design_hints(hints: &[String]) -> bool {
    let has_code = hints.iter().any(|hint| hint.contains('`'));
    matches!(hints, [_, _, technique] if !technique.ends_with('?')) && !has_code
}

/// What is wrong with the stages of a design task. Each has a topic, a worked design and a section of the
/// book.
fn stage_faults(repo: &Repo, lab: &Lab, task: &Exercise) -> Vec<String> {
    let mut faults = Vec::new();
    let count = task.stages().count();
    if count == 0 || !task.stages().filter_map(|topic| topic.stage).eq(1..=count) {
        faults.push("a design task needs a topic for each stage, numbered from 1".into());
    }
    let missing = task.worked_designs().filter(|file| !repo.path(lab.solution.join(file)).is_file());
    faults.extend(missing.map(|file| format!("the worked design {} is missing", files::slashes(&file))));

    // The last stage, "all faults", has a section too.
    let sections = (1..=count + 1).map(|stage| design_stage_section(&task.chapter, stage));
    let missing = sections.filter(|section| repo.section(section).is_none());
    faults.extend(missing.map(|section| format!("the book has no section {section}")));
    faults
}

/// What is wrong with the topics of a design task.
fn design_faults(topics: &[Topic]) -> Vec<String> {
    if topics.is_empty() {
        return vec!["a design task needs a topic for each cost".into()];
    }
    let faulty = topics.iter().filter(|topic| !are_design_hints(&topic.hints));
    let mut faults: Vec<String> =
        faulty.map(|topic| format!("the topic \"{}\" {DESIGN_HINTS}", topic.name())).collect();
    // The count of hints that were read is stored under the topic's name.
    let names = BTreeSet::from_iter(topics.iter().filter_map(|topic| topic.rule.as_ref()));
    if names.len() < topics.len() {
        faults.push("each topic of a design task needs a `rule` of its own".into());
    }
    faults
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_designs_topics_have_distinct_names_and_end_with_a_technique_without_code() {
        let topic =
            |hint: &str| Topic { rule: Some("time".into()), hints: vec![hint.into(); 3], ..Topic::default() };
        let faults = |hint| design_faults(&[topic(hint)]).len();
        assert_eq!(["How often?", "Send less.", "Call `io.alarm(BEAT)`."].map(faults), [1, 0, 1]);
        assert_eq!(design_faults(&[topic("Wait."), topic("Retry.")]).len(), 1);
    }

    #[test]
    fn a_topic_must_fit_its_exercise() {
        let topic =
            Topic { function: Some("other".into()), mistakes: vec!["typo".into()], ..Topic::default() };
        assert_eq!(
            faults(
                &Exercise { topics: vec![topic], ..Exercise::default() },
                &["leader".into(), "vote".into()]
            ),
            [
                "the topic \"`other`\" needs three hints",
                "no region has the label other",
                "there is no known mistake typo",
                "the function leader needs a topic without a rule",
                "the function vote needs a topic without a rule",
            ]
        );
    }
}

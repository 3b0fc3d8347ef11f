//! The hints for a design that is safe and live, but not lean.

use anyhow::Result;
use formats::report::{Report, Stars};
use lessons::hints::{self, Topic};

use crate::exercises::Exercise;
use crate::progress;
use crate::repo::{Lab, Repo};

/// The topic of the cost that the last verdict on this design has explained.
pub(crate) fn topic(repo: &Repo, lab: &Lab, exercise: &Exercise) -> Result<Option<Topic>> {
    let task = Report::read(&progress::last_score(repo, lab)).and_then(|report| report.task);
    let Some(task) = task.filter(|task| task.id == exercise.id) else { return Ok(None) };
    let Some(cost) = first_exceeded(&task.stars) else { return Ok(None) };
    let topics = hints::load(&repo.path(&lab.solution))?;
    Ok(topics.into_iter().find(|topic| topic.exercise == task.id && topic.matches(cost)))
}

/// The first cost that exceeds its budget, if only the third star is missing.
fn first_exceeded(stars: &Stars) -> Option<&str> {
    let cost = stars.costs.iter().find(|cost| cost.yours > cost.most)?;
    (stars.safe && stars.live).then_some(&cost.name)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use formats::report::Cost;
    use serde_json::Value;

    use super::*;
    use crate::exercises;

    #[test]
    fn the_hints_follow_the_exceeded_cost_once_a_design_is_safe_and_live() {
        let cost = |name: &str, yours, most| Cost {
            name: name.into(),
            unit: String::new(),
            yours,
            most,
            reference: 0,
        };
        let costs = vec![cost("time", 1500, 1500), cost("messages", 120, 60)];
        let stars = Stars { safe: true, live: true, lean: false, costs };
        assert_eq!(first_exceeded(&stars), Some("messages"));
        assert_eq!(first_exceeded(&Stars { live: false, ..stars }), None);
    }

    /// The book's tables list the costs of each task, after the columns for the answer and its stars.
    #[test]
    fn every_cost_of_every_design_task_has_a_topic() {
        let repo = Repo::find().unwrap();
        let tables = [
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
        for (number, table) in (1..).zip(tables) {
            let lab = repo.lab(number).unwrap();
            let task = exercises::task(&repo, lab).unwrap().unwrap();
            let topics = hints::load(&repo.path(&lab.solution)).unwrap();
            let path = repo.root.join(format!("book/src/traces/designs/{table}.json"));
            let table: Value = serde_json::from_str(&fs::read_to_string(path).unwrap()).unwrap();
            for column in &table["columns"].as_array().unwrap()[2..] {
                let cost = column["name"].as_str().unwrap();
                let own = topics.iter().filter(|topic| topic.exercise == task.id && topic.matches(cost));
                assert_eq!(own.count(), 1, "{}: {cost}", task.id);
            }
        }
    }
}

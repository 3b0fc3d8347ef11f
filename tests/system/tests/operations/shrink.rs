//! Shrinks a failing plan until no single part can be removed.
//!
//! A run takes seconds and mostly waits, so each round tries many candidates at once: first the plan without
//! each part, then without more and more of the parts that were not needed.

use crate::in_parallel;
use crate::plan::{Action, Plan, Shape};

/// Something that can be removed from a plan.
#[derive(Clone, Copy)]
enum Part {
    Action(usize),
    Command { action: usize, index: usize },
    Setting { node: usize, name: &'static str },
    LastNode,
}

/// Returns the smallest failing plan that it finds, with its failure. `test` returns `None` for a plan that
/// passes.
pub(crate) fn shrink<F: Send>(plan: Plan, failure: F, test: impl Fn(&Plan) -> Option<F> + Sync) -> (Plan, F) {
    let mut smallest = (plan, failure);
    // Whole actions go first, because that leaves far fewer details to try.
    for parts in [actions, all_parts] {
        while let Some(smaller) = round(&smallest.0, &parts(&smallest.0), &test) {
            smallest = smaller;
        }
    }
    smallest
}

fn round<F: Send>(
    plan: &Plan,
    parts: &[Part],
    test: &(impl Fn(&Plan) -> Option<F> + Sync),
) -> Option<(Plan, F)> {
    let attempt = |parts: &[Part]| {
        let candidate = without(plan, parts);
        test(&candidate).map(|failure| (candidate, failure))
    };
    let singles = in_parallel(parts, |part| Some((*part, attempt(&[*part])?)));
    let (unneeded, failing): (Vec<_>, Vec<_>) = singles.into_iter().flatten().unzip();
    let groups: Vec<&[Part]> = (2..=unneeded.len()).map(|count| &unneeded[..count]).collect();
    failing.into_iter().chain(in_parallel(&groups, |group| attempt(group)).into_iter().flatten()).next_back()
}

/// Parts are listed from back to front, so that removing one does not change the index of the next.
fn actions(plan: &Plan) -> Vec<Part> {
    (0..plan.actions.len()).rev().map(Part::Action).collect()
}

fn all_parts(plan: &Plan) -> Vec<Part> {
    let mut parts = Vec::new();
    for (node, settings) in plan.nodes.iter().enumerate() {
        parts.extend(settings.keys().map(|name| Part::Setting { node, name }));
    }
    if plan.shape == Shape::Replication && plan.nodes.len() > 1 {
        parts.push(Part::LastNode);
    }
    for action in (0..plan.actions.len()).rev() {
        if let Action::Run { commands, .. } | Action::Disturb { commands, .. } = &plan.actions[action] {
            parts.extend((0..commands.len()).rev().map(|index| Part::Command { action, index }));
        }
        parts.push(Part::Action(action));
    }
    parts
}

fn without(plan: &Plan, parts: &[Part]) -> Plan {
    let mut plan = plan.clone();
    for part in parts {
        match *part {
            Part::Action(index) => _ = plan.actions.remove(index),
            Part::Command { action, index } => {
                if let Action::Run { commands, .. } | Action::Disturb { commands, .. } =
                    &mut plan.actions[action]
                {
                    commands.remove(index);
                }
            }
            Part::Setting { node, name } => _ = plan.nodes[node].remove(name),
            Part::LastNode => _ = plan.nodes.pop(),
        }
    }
    plan
}

mod tests {
    use super::*;
    use crate::generate;
    use crate::plan::Settings;
    use crate::steps::steps;

    fn run(commands: &[&str]) -> Action {
        Action::Run { node: 0, commands: commands.iter().map(|command| (*command).into()).collect() }
    }

    fn sends(plan: &Plan, command: &str) -> bool {
        let mut actions = plan.actions.iter();
        actions.any(
            |action| matches!(action, Action::Run { commands, .. } if commands.contains(&command.into())),
        )
    }

    #[test]
    fn only_what_the_failure_needs_remains() {
        let mut plan = generate::plan(1);
        plan.nodes[0].insert("save", "1 1");
        plan.actions.insert(2, run(&["noise", "cause", "noise"]));
        plan.actions.insert(7, run(&["trigger", "noise"]));
        let (small, length) = shrink(plan, 0, |plan| {
            let fails = sends(plan, "cause") && sends(plan, "trigger") && plan.nodes[0].contains_key("save");
            fails.then_some(plan.actions.len())
        });
        assert_eq!(small.actions, [run(&["cause"]), run(&["trigger"])]);
        assert_eq!(small.nodes, [Settings::from([("save", "1 1")])]);
        assert_eq!(length, 2, "the failure belongs to the shrunk plan");
    }

    #[test]
    fn one_of_several_sufficient_causes_remains() {
        let plan = Plan { actions: vec![run(&["cause", "cause"]); 3], ..generate::plan(1) };
        let (small, ()) = shrink(plan, (), |plan| sends(plan, "cause").then_some(()));
        assert_eq!(small.actions, [run(&["cause"])]);
    }

    #[test]
    fn every_candidate_can_be_translated_into_steps() {
        for plan in (0..30).map(generate::plan) {
            for part in all_parts(&plan) {
                assert!(!steps(&without(&plan, &[part])).is_empty());
            }
        }
    }
}

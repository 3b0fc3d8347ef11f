//! Shows that each disturbance can reveal a fault. A node that ignored a disturbance would behave as if one
//! step were missing, so a run without that step must have another record.

use system::Kind;

use crate::plan::{Account, Action, Disturbance, Plan, Settings, Shape};
use crate::play::play_steps;
use crate::steps::{Step, steps};
use crate::verdict::Topic;

/// Plays the disturbance of `node` as it is, and with a harmless step in place of the `ignored` steps.
/// Returns the topic of the first difference.
fn first_difference(node: usize, disturbance: Disturbance, ignored: impl Fn(&Step) -> bool) -> Option<Topic> {
    let write = |key| vec![format!("SET {key} 1")];
    let actions = vec![
        Action::Run { node: 0, commands: write("a") },
        Action::Disturb { node, disturbance, commands: write("b") },
    ];
    let all = steps(&Plan { shape: Shape::Replication, nodes: vec![Settings::new(); 2], actions });
    let replace = |step: &Step| match *step {
        Step::Send(node, ref commands) if ignored(step) => {
            Step::Send(node, vec!["SELECT 0".into(); commands.len()])
        }
        Step::Freeze(node) if ignored(step) => Step::Resume(node),
        // On a busy machine, a replica that runs can need longer to acknowledge.
        Step::Send(node, ref commands) => {
            Step::Send(node, commands.iter().map(|line| line.replace("WAIT 1 100", "WAIT 1 0")).collect())
        }
        _ => step.clone(),
    };
    let [right, wrong] =
        [&all, &all.iter().map(replace).collect()].map(|steps| play_steps(Kind::Ours, steps));
    assert!(right.keys().all(|fact| fact.topic > Topic::Progress), "{right:#?}");
    right.iter().find(|(fact, value)| wrong.get(fact) != Some(value)).map(|(fact, _)| fact.topic)
}

fn sends(text: &str) -> impl Fn(&Step) -> bool {
    move |step| matches!(step, Step::Send(_, commands) if commands.iter().any(|line| line.contains(text)))
}

#[test]
fn a_node_that_ignores_maxmemory_is_detected() {
    for (policy, topic) in [("noeviction", Topic::Replies), ("allkeys-lru", Topic::Data)] {
        let limit = Disturbance::MemoryLimit { policy };
        assert_eq!(first_difference(0, limit, sends("maxmemory-policy")), Some(topic));
    }
}

#[test]
fn a_replica_that_connects_despite_a_wrong_password_is_detected() {
    let password = Disturbance::WrongPassword(Account::Replicator);
    assert_eq!(first_difference(1, password, sends("masterauth wrong")), Some(Topic::Link));
}

#[test]
fn an_acknowledgement_from_a_frozen_replica_is_detected() {
    let freeze = Disturbance::Freeze { disconnect: false };
    assert_eq!(first_difference(1, freeze, |step| matches!(step, Step::Freeze(_))), Some(Topic::Replies));
}

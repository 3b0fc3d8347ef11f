//! Draws a plan from a seed.

use core_types::Rng;

use crate::plan::{Account, Action, Disturbance, Files, Plan, Roles, Settings, Shape, Signal};
use crate::steps::Operator;

/// The directives that vary. A save point is either due within seconds or never, so a run can wait for it.
const DIRECTIVES: [(&str, &[&str]); 5] = [
    ("save", &["", "1 1", "3600 1"]),
    ("appendonly", &["no", "no", "yes"]),
    ("repl-diskless-load", &["disabled", "disabled", "on-empty-db", "swapdb"]),
    ("repl-diskless-sync", &["yes", "yes", "no"]),
    ("replica-read-only", &["yes", "yes", "yes", "no"]),
];

/// `K` is a key and `N` a digit. No result depends on chance or on the clock: the expiry time is in 2100.
const WRITES: [&str; 26] = [
    "SET K N",
    "SET K text",
    "SET K N EXAT 4102444800",
    "SETNX K N",
    "MSET K N K N",
    "APPEND K N",
    "INCR K",
    "INCRBYFLOAT K 0.5",
    "GETDEL K",
    "DEL K",
    "RENAME K K",
    "RENAMENX K K",
    "COPY K K REPLACE",
    "EXPIREAT K 4102444800",
    "EXPIREAT K 1",
    "PERSIST K",
    "LPUSH K N",
    "RPUSH K N N",
    "LSET K 1 N",
    "LPOP K",
    "LMOVE K K LEFT RIGHT",
    "HSET K N N",
    "HINCRBY K N N",
    "SADD K N N",
    "SUNIONSTORE K K K",
    "ZINCRBY K N N",
];

const RARE_WRITES: [&str; 4] = ["SELECT 1", "MOVE K 1", "SWAPDB 0 1", "FLUSHDB"];

const MAINTENANCE: [&str; 5] =
    ["SAVE", "BGSAVE", "BGREWRITEAOF", "CLIENT KILL TYPE replica", "CLIENT KILL TYPE master"];

const DISTURBANCES: [Disturbance; 6] = [
    Disturbance::MemoryLimit { policy: "noeviction" },
    Disturbance::MemoryLimit { policy: "allkeys-lru" },
    Disturbance::WrongPassword(Account::Default),
    Disturbance::WrongPassword(Account::Replicator),
    Disturbance::Freeze { disconnect: false },
    Disturbance::Freeze { disconnect: true },
];

/// Ten to twenty actions, of which the last is a power cut. Any five seeds in a row cover all shapes.
pub(crate) fn plan(seed: u64) -> Plan {
    let rng = &mut Rng::new(seed);
    let (shape, size) = match seed % 5 {
        0 => (Shape::Cluster, 2),
        4 => (Shape::Sentinel, 2),
        _ => (Shape::Replication, rng.between(2, 3)),
    };
    let mut plan = Plan { shape, nodes: (0..size).map(|_| settings(rng)).collect(), actions: Vec::new() };
    let mut operator = Operator::deploy(&plan);
    let length = rng.between(10, 20) as usize;
    while plan.actions.len() + 1 < length {
        let action = action(rng, &operator.roles);
        if operator.perform(&action) {
            plan.actions.push(action);
        }
    }
    plan.actions.push(Action::PowerCut);
    plan
}

fn pick<T: Copy>(rng: &mut Rng, items: &[T]) -> T {
    *rng.pick(items).expect("the list is not empty")
}

fn settings(rng: &mut Rng) -> Settings {
    DIRECTIVES.iter().map(|(name, values)| (*name, pick(rng, values))).collect()
}

fn action(rng: &mut Rng, roles: &Roles) -> Action {
    let [node, other] = [(); 2].map(|()| rng.below(roles.masters.len() as u64) as usize);
    let signal = pick(rng, &[Signal::Term, Signal::Kill]);
    let files = pick(rng, &[Files::Same, Files::Same, Files::None, Files::Backup]);
    if !roles.is_up[node] && rng.chance(50) {
        return Action::Restart { node, signal, files };
    }
    match rng.below(125) {
        0..2 => Action::FlushAll { node: roles.root(node) },
        2..30 => Action::Run { node: roles.root(node), commands: writes(rng, roles.shape) },
        30..42 => {
            let mut commands = writes(rng, roles.shape);
            // A replica deletes an expired key only at its next tick, which would race with the next action.
            for command in &mut commands {
                if let Some(key) = command.strip_circumfix("EXPIREAT ", " 1") {
                    *command = format!("DEL {key}");
                }
            }
            if roles.masters[node].is_some() && rng.chance(60) {
                commands.insert(0, "CONFIG SET replica-read-only no".into());
                commands.extend(rng.chance(50).then(|| "CONFIG SET replica-read-only yes".into()));
            }
            Action::Run { node, commands }
        }
        42..50 => Action::Run { node, commands: vec![pick(rng, &MAINTENANCE).into()] },
        50..60 => {
            let (name, values) = pick(rng, &DIRECTIVES);
            Action::Configure { node, name, value: pick(rng, values), permanent: rng.chance(50) }
        }
        60..72 => Action::Follow { node, master: (other != node).then_some(other) },
        72..76 => Action::Backup { node },
        76..82 => Action::Stop { node, signal },
        82..93 => Action::Restart { node, signal, files },
        93..100 => Action::Failover { node },
        _ => Action::Disturb {
            node,
            disturbance: pick(rng, &DISTURBANCES),
            commands: writes(rng, roles.shape),
        },
    }
}

fn writes(rng: &mut Rng, shape: Shape) -> Vec<String> {
    let mut commands: Vec<String> = (0..rng.between(2, 7)).map(|_| write(rng, shape)).collect();
    if rng.chance(25) {
        commands.insert(0, "MULTI".into());
        commands.push("EXEC".into());
    }
    commands
}

fn write(rng: &mut Rng, shape: Shape) -> String {
    let template = if rng.chance(6) { pick(rng, &RARE_WRITES) } else { pick(rng, &WRITES) };
    let tag = if shape == Shape::Cluster { "{tag}" } else { "" };
    let words = template.split(' ').map(|word| match word {
        // All types share a few keys, so that most commands meet the results of earlier ones.
        "K" => format!("{tag}{}", pick(rng, &["a", "b", "c", "d", "e"])),
        "N" => rng.below(10).to_string(),
        _ => word.to_owned(),
    });
    words.collect::<Vec<_>>().join(" ")
}

#[test]
fn the_fixed_seeds_have_every_disturbance() {
    let actions: Vec<_> = (1..=crate::FIXED_SEEDS).flat_map(|seed| plan(seed).actions).collect();
    for wanted in DISTURBANCES {
        let is_wanted =
            |action| matches!(action, &Action::Disturb { disturbance, .. } if disturbance == wanted);
        assert!(actions.iter().any(is_wanted), "{wanted:?}");
    }
}

#[test]
fn a_seed_always_gives_the_same_ten_to_twenty_actions() {
    for seed in 0..200 {
        assert_eq!(plan(seed), plan(seed));
        assert_ne!(plan(seed), plan(seed + 5));
        assert!((10..=20).contains(&plan(seed).actions.len()));
    }
}

//! Checks that a cluster node routes every command as Redis does: with local keys, remote keys, and both.
//!
//! There is one cluster of our nodes and one of Redis. Each command is tried with many argument shapes, since
//! a table of key positions would repeat our own mistakes. The test compares `COMMAND GETKEYS`, and the slot
//! and the kind of redirection or error in the reply.

use std::collections::BTreeSet;

use core_types::Frame;
use system::reply::{elements, text_of};
use system::{Client, Cluster, Kind, cases, has_redis};

/// Keys with known slots, on the first master (low) and on the last (high).
struct Keys {
    low: [&'static str; 2],
    low_elsewhere: &'static str,
    high: [&'static str; 2],
}

/// `low` is in slot 3300, `low_elsewhere` in 3168, and `high` in 15495.
const KEYS: Keys = Keys { low: ["{b}1", "x{b}2"], low_elsewhere: "{f}1", high: ["{a}1", "y{a}2"] };

/// Builds lists of `count` arguments from two keys.
fn shapes(count: usize, one: &str, two: &str) -> Vec<Vec<String>> {
    let mut shapes = Vec::new();
    // Alternate the keys, with an optional number (numkeys) in one of the first four positions.
    for numbers_at in [None, Some(0), Some(1), Some(2), Some(3)] {
        for number in ["1", "2"] {
            if numbers_at.is_none() && number == "2" || numbers_at.is_some_and(|at| at >= count) {
                continue;
            }
            let args = (0..count).map(|index| match index {
                _ if numbers_at == Some(index) => number.to_owned(),
                _ if index % 2 == 0 => one.to_owned(),
                _ => two.to_owned(),
            });
            shapes.push(args.collect());
        }
    }
    // Subcommands and options that come before keys.
    for before in [
        &["STREAMS"][..],
        &["COUNT", "1", "STREAMS"],
        &["GROUP", "g", "c", "STREAMS"],
        &["CREATE"],
        &["ENCODING"],
        &["USAGE"],
        &["LEFT"],
    ] {
        if before.len() < count {
            let keys = (0..count - before.len()).map(|index| if index % 2 == 0 { one } else { two });
            shapes.push(before.iter().copied().chain(keys).map(str::to_owned).collect());
        }
    }
    // Options that take a key after other arguments.
    for behind in [&["STORE"][..], &["STOREDIST"], &["BY", "w*", "STORE"]] {
        if count >= behind.len() + 2 {
            let mut args = vec![one.to_owned()];
            args.extend((0..count - behind.len() - 2).map(|_| "1".to_owned()));
            args.extend(behind.iter().map(|word| (*word).to_owned()));
            args.push(two.to_owned());
            shapes.push(args);
        }
    }
    shapes
}

/// The commands that both servers have, with their arity.
fn table(redis: &mut Client, ours: &mut Client) -> Vec<(String, i64)> {
    let names = |client: &mut Client| -> Vec<(String, i64)> {
        let entry = |entry: &Frame| match elements(entry) {
            [name, Frame::Integer(arity), ..] => (text_of(name), *arity),
            other => panic!("no command: {other:?}"),
        };
        elements(&client.run("COMMAND")).iter().map(entry).collect()
    };
    let known: BTreeSet<String> = names(ours).into_iter().map(|(name, _)| name).collect();
    let mut table = names(redis);
    let left_out = cases(include_str!("../../scripts/routing.txt"), "left out");
    table.retain(|(name, _)| known.contains(name) && !left_out.contains(&name.as_str()));
    table.sort();
    table
}

/// Reduces a reply to its routing outcome, without ports. Any other reply is `served`.
fn routing(answer: &Frame) -> String {
    let Frame::Error(text) = answer else { return "served".to_owned() };
    let mut args = text.split(' ');
    match args.next() {
        Some(code @ ("MOVED" | "ASK")) => format!("{code} {}", args.next().unwrap_or_default()),
        Some("CROSSSLOT" | "CLUSTERDOWN" | "TRYAGAIN") => text.clone(),
        _ => "served".to_owned(),
    }
}

#[test]
fn every_command_is_routed_as_redis_routes_it() {
    if !has_redis() {
        return;
    }
    let [ours, redis] = [Kind::Ours, Kind::Redis].map(|kind| Cluster::masters(&[kind; 3], &[]));
    let (mut of_ours, mut of_redis) = (ours.servers[0].client(), redis.servers[0].client());
    let table = table(&mut of_redis, &mut of_ours);
    assert!(table.len() > 150, "{} commands", table.len());
    let mut differences = Vec::new();
    let (mut tried, mut routed) = (0, BTreeSet::new());
    for (name, arity) in &table {
        let min = usize::try_from(arity.abs() - 1).expect("an arity");
        let counts = if *arity < 0 { min..=(min + 3).max(5) } else { min..=min };
        let pairs = [
            (KEYS.low[0], KEYS.low[1]),
            (KEYS.high[0], KEYS.high[1]),
            (KEYS.low[0], KEYS.low_elsewhere),
            (KEYS.low[0], KEYS.high[0]),
        ];
        // Each call, and whether it may block on local keys. For blocking calls, only the keys are compared.
        let mut calls: Vec<(String, bool)> = Vec::new();
        for (count, (one, two)) in counts.flat_map(|count| pairs.map(|pair| (count, pair))) {
            let waits = name.starts_with(['b', 'x']) && [one, two] == KEYS.low;
            calls.extend(
                shapes(count, one, two)
                    .into_iter()
                    .map(|args| ([vec![name.clone()], args].concat().join(" "), waits)),
            );
        }
        let getkeys = calls.iter().map(|(command, _)| format!("COMMAND GETKEYS {command}"));
        let [real_keys, our_keys] =
            [&mut of_redis, &mut of_ours].map(|client| client.run_all(getkeys.clone()));
        let mut commands = Vec::new();
        for ((command, waits), (real, ours)) in calls.into_iter().zip(real_keys.iter().zip(&our_keys)) {
            if real != ours {
                differences.push(format!("{command}: GETKEYS {real:?}, ours {ours:?}"));
            }
            let keyless = matches!(real, Frame::Error(text) if text.contains("no key arguments"));
            if !keyless && !waits {
                commands.push(command);
            }
        }
        tried += commands.len();
        let [real, ours] = [&mut of_redis, &mut of_ours].map(|client| client.run_all(commands.clone()));
        for (command, (real, ours)) in
            commands.iter().zip(real.iter().map(routing).zip(ours.iter().map(routing)))
        {
            if real != ours {
                differences.push(format!("{command}: {real}, ours {ours}"));
            }
            routed.insert(real.split(' ').next().unwrap_or_default().to_owned());
        }
    }
    assert!(tried > 2000, "{tried} commands");
    assert_eq!(routed, BTreeSet::from(["CROSSSLOT", "MOVED", "served"].map(str::to_owned)));
    assert!(differences.is_empty(), "{} differences:\n{}", differences.len(), differences.join("\n"));
}

//! The writes that the reader types are counted, and so is their loss.

use serde_json::{Value, json};

use crate::requests::{act, fresh, read, request, text};

fn ask(at: u64, host: &str, command: &str) -> Value {
    act(at, "ask", json!({ "host": host, "command": command }))
}

fn at_host(at: u64, what: &str, host: &str) -> Value {
    act(at, what, json!({ "host": host }))
}

fn play(scene: &str, settings: Value, acts: &[Value], until: u64) -> Value {
    read(&fresh(&request(scene, 1, settings, acts, until)))
}

/// Each typed write of a run, as `COMMAND: FATE`.
fn fates(scene: &str, settings: Value, acts: &[Value], until: u64) -> Vec<String> {
    let run = play(scene, settings, acts, until);
    let describe = |write: &Value| {
        let index = write["act"].as_u64().expect("an index") as usize;
        let event = ["lost", "untracked"].into_iter().find(|event| !write[event].is_null());
        format!("{}: {}", text(&acts[index], "command"), event.unwrap_or(text(write, "outcome")))
    };
    run["typed"].as_array().into_iter().flatten().map(describe).collect()
}

#[test]
fn a_split_brain_loses_the_old_masters_writes_of_every_kind() {
    let others = ["redis-2", "redis-3", "s1", "s2", "s3"];
    let script = [
        (100, "redis-1", "MSET old 1 doomed 1 limited 1", "acknowledged"),
        (200, "redis-2", "SET replica 1", "refused"),
        (300, "redis-1", "GET old", ""),
        // The partition begins here.
        (1100, "redis-1", "SET mine 1", "lost"),
        (1200, "redis-1", "SET old 2", "lost"),
        (1300, "redis-1", "INCR counter", "lost"),
        (1400, "redis-1", "DEL doomed", "lost"),
        (1500, "redis-1", "EXPIRE limited 1000", "lost"),
        (1600, "client", "RPUSH list a b", "lost"),
        (1700, "redis-1", "SETNX old 3", "acknowledged"),
        (1800, "redis-1", "SET brief 1 PX 100", "acknowledged"),
        (1900, "redis-1", "SET regretted 1", "acknowledged"),
        (2000, "redis-1", "DEL regretted", "acknowledged"),
        (2100, "redis-1", "SELECT 3", ""),
        (2200, "redis-1", "MULTI", ""),
        (2300, "redis-1", "HSET hash field 1", ""),
        (2400, "redis-1", "EXEC", "lost"),
        // One of these nodes is the new master. Its counter gets the same value as the old master's.
        (15_000, "redis-2", "INCR counter", "acknowledged"),
        (15_100, "redis-3", "INCR counter", "refused"),
    ];
    let mut acts = Vec::from_iter(script.iter().map(|(at, host, command, _)| ask(*at, host, command)));
    acts.push(act(1000, "cut", json!({ "from": ["redis-1", "client"], "to": others })));
    acts.push(act(16_000, "heal-all", json!({})));
    acts.sort_by_key(|act| act["at"].as_u64());
    let writes = script.iter().filter(|(.., fate)| !fate.is_empty());
    let expected = Vec::from_iter(writes.map(|(_, _, command, fate)| format!("{command}: {fate}")));
    assert_eq!(fates("lost-write", json!({}), &acts, 40_000), expected);
}

#[test]
fn a_restart_loses_only_the_writes_that_are_in_no_file() {
    let acts = [
        ask(100, "redis-1", "SET saved 1"),
        ask(200, "redis-1", "SAVE"),
        ask(300, "redis-1", "INCR saved"),
        at_host(1000, "kill", "redis-1"),
        at_host(1100, "restart", "redis-1"),
    ];
    for (appendonly, fate) in [("no", "lost"), ("yes", "acknowledged")] {
        let found = fates("empty-restart", json!({ "appendonly": appendonly }), &acts, 10_000);
        assert_eq!(found, ["SET saved 1: acknowledged".into(), format!("INCR saved: {fate}")]);
    }
}

#[test]
fn a_write_that_cannot_be_followed_is_marked_as_untracked() {
    let acts = [ask(100, "redis-2", "CONFIG SET replica-read-only no"), ask(200, "redis-2", "SET local 1")];
    assert_eq!(fates("empty-restart", json!({}), &acts, 1000), ["SET local 1: untracked"]);

    let mut acts = vec![ask(100, "A", "SET {book}:mine 1")];
    acts.extend((1..8).map(|step| act(step * 500, "write", json!({ "client": "operator" }))));
    assert_eq!(fates("moving-slot", json!({}), &acts, 5000), ["SET {book}:mine 1: untracked"]);
}

#[test]
fn only_an_executed_deletion_keeps_a_clients_write_from_being_lost() {
    for (host, command, is_lost) in [
        ("redis-1", "FLUSHALL", false),
        ("client", "DEL order:1", false),
        ("redis-1", "PEXPIRE order:1 10", false),
        ("redis-2", "FLUSHALL", true),
        ("redis-1", "TTL order:1", true),
    ] {
        let acts = [
            act(100, "write", json!({ "client": "client" })),
            ask(200, host, command),
            at_host(1000, "kill", "redis-1"),
            at_host(1100, "restart", "redis-1"),
        ];
        let run = play("empty-restart", json!({}), &acts, 10_000);
        assert_eq!(!run["writes"][0]["lost"].is_null(), is_lost, "{command} at {host}");
        assert!(run["typed"][0]["lost"].is_null(), "{command} at {host}");
    }
}

#[test]
fn a_clients_write_is_not_lost_while_a_stopped_node_has_it_in_its_snapshot() {
    let acts = [
        at_host(50, "kill", "redis-2"),
        act(100, "write", json!({ "client": "client" })),
        ask(200, "redis-1", "SAVE"),
        act(300, "write", json!({ "client": "client" })),
        at_host(1000, "kill", "redis-1"),
    ];
    let run = play("empty-restart", json!({}), &acts, 2000);
    assert!(run["writes"][0]["lost"].is_null(), "{}", run["writes"]);
    assert_eq!(run["writes"][1]["lost"], 1000);
}

#[test]
fn lost_writes_with_a_gap_are_not_called_a_range() {
    let mut acts = Vec::from_iter((1..=3).map(|n| act(n * 100, "write", json!({ "client": "client" }))));
    acts.push(ask(500, "redis-1", "DEL order:2"));
    acts.extend([at_host(1000, "kill", "redis-1"), at_host(1100, "restart", "redis-1")]);
    let moments = play("empty-restart", json!({}), &acts, 10_000)["moments"].to_string();
    assert!(moments.contains("2 of the writes from order:1 to order:3 are lost"), "{moments}");
}

//! Compares the records of full synchronisations with the master's replies, and with the bytes that it sends.

use serde_json::{Value, json};

use crate::requests::{act, fresh, read, request, text};

/// Restarts the replica behind a slow link, and performs `then` during its synchronisation.
fn restart(limit: &str, then: Value) -> Value {
    let replica = || json!({ "host": "redis-2" });
    let load = act(0, "load", json!({ "client": "client", "every": 500 }));
    let acts = [load, act(2001, "kill", replica()), act(2001, "restart", replica()), then];
    let settings = json!({ "client-output-buffer-limit": format!("replica {limit} 0 0") });
    read(&fresh(&request("endless-sync", 1, settings, &acts, 20_000)))
}

fn list_replicas() -> Value {
    act(6250, "ask", json!({ "host": "redis-1", "command": "CLIENT LIST TYPE replica" }))
}

fn first_ended(run: &Value) -> &Value {
    let mut transfers = run["transfers"].as_array().expect("a list").iter();
    transfers.find(|transfer| !transfer["outcome"].is_null()).expect("a transfer ends")
}

fn number(transfer: &Value, name: &str) -> u64 {
    transfer[name].as_u64().expect("a number")
}

#[test]
fn a_transfer_overflows_with_the_write_that_exceeds_the_limit() {
    let run = restart("16kb", list_replicas());
    let end = first_ended(&run);
    assert_eq!((text(end, "outcome"), number(end, "limit")), ("overflow", 16_384));
    assert!((16_385..16_384 + 4200).contains(&number(end, "buffered")), "{end}");
    assert!((1..number(end, "size")).contains(&number(end, "sent")), "{end}");
}

#[test]
fn a_complete_transfer_has_the_real_snapshot_size_and_output_buffer() {
    let run = restart("256kb", list_replicas());
    let end = first_ended(&run);
    assert_eq!((text(end, "outcome"), &end["sent"]), ("complete", &end["size"]));
    let mut labels = run["events"].as_array().expect("a list").iter().map(|event| text(event, "label"));
    let size = labels.find_map(|label| label.strip_circumfix("<snapshot ", " bytes>")?.parse().ok());
    assert!(number(end, "size").abs_diff(size.expect("a snapshot")) < 256, "{end}, not {size:?}");

    let mut transfers = run["transfers"].as_array().expect("a list").iter();
    let asked = transfers.rfind(|transfer| number(transfer, "at") <= 6250).expect("it has begun");
    let reply = text(&run["answers"][0], "text");
    let field =
        |name| reply.split(' ').find_map(|word| word.strip_prefix(name)?.parse::<u64>().ok()).expect(name);
    // `omem` includes the connection's own buffer, which holds the snapshot and does not count for the limit.
    assert_eq!(number(asked, "buffered"), field("omem=") - field("rbs="), "{reply}");
}

#[test]
fn a_crash_interrupts_a_transfer() {
    for host in ["redis-1", "redis-2"] {
        let run = restart("256kb", act(6250, "kill", json!({ "host": host })));
        let end = first_ended(&run);
        assert_eq!((text(end, "outcome"), number(end, "at")), ("interrupted", 6250));
    }
}

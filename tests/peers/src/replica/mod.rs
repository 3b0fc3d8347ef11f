//! The stages of the replica.

mod history;
mod master;
mod rdb;
mod scene;

use std::time::{Duration, Instant};

use kit::Frame;

use crate::{Result, Run, Stage};
use history::History;
use master::Plan;
use scene::Scene;

/// The stages, in order.
pub const STAGES: &[Stage] = &[
    Stage {
        name: "handshake",
        rule: "A new replica announces its port and the capability psync2, and then sends PSYNC ? -1.",
        play: handshake,
    },
    Stage {
        name: "snapshot",
        rule: "The replica loads the master's snapshot, and answers its clients' PING and GET.",
        play: snapshot,
    },
    Stage {
        name: "stream",
        rule: "The replica applies the stream in order and without replies, and never skips a write.",
        play: stream,
    },
    Stage {
        name: "read-only",
        rule: "The replica refuses a client's writes with READONLY, and unknown commands by name.",
        play: read_only,
    },
    Stage {
        name: "acknowledge",
        rule: "The replica reports the offset that it has applied, in every period and after each GETACK.",
        play: acknowledge,
    },
    Stage {
        name: "resume",
        rule: "After a broken link, the replica asks for the first byte that it has not applied.",
        play: resume,
    },
    Stage {
        name: "promotion",
        rule: "The replica adopts the replication ID of a promoted master, and follows its history.",
        play: promotion,
    },
];

const FIRST_ID: &str = "aaaa5d0c7e3f41b9a2c86d1e0f7b3a954c2e8d61";
const SECOND_ID: &str = "bbbb19e4c07a5f23d8b6e1c94a0d7f358e2b6c40";
const THIRD_ID: &str = "cccc72a8f1d05b3e96c4a7d20e8f1b635d9c0a47";

/// Values of `--period`. The long one never ends, so only `GETACK` can cause an acknowledgement.
const PERIOD: &str = "50";
const LONG_PERIOD: &str = "3600000";
/// Long enough for the program to find the master's port closed.
const OUTAGE: Duration = Duration::from_millis(150);

const BINARY: &[u8] = b"caf\xC3\xA9 \r\n\0\xFF";

/// A master that has had replicas before, so its offset is not 0.
fn shop() -> History {
    let mut history = History::new(FIRST_ID, 5000);
    history.keys.extend([("greeting".into(), "hello".into()), ("visits".into(), "10".into())]);
    history
}

fn require(run: &Run, holds: bool, otherwise: &str) -> Result {
    if holds { Ok(()) } else { Err(run.fail(otherwise)) }
}

fn handshake(run: &Run) -> Result {
    Scene::start(run, PERIOD, shop(), Plan { delays_sync: true, ..Plan::default() }).map(drop)
}

fn snapshot(run: &Run) -> Result {
    let catalogue = Vec::from_iter((0..2000).map(|item| format!("item {} ----", item % 300))).concat();
    let values: [(&str, Vec<u8>); 8] = [
        ("greeting", "hello".into()),
        ("empty", "".into()),
        ("int8", "-7".into()),
        ("int16", "-3000".into()),
        ("int32", "-70000".into()),
        ("binary", BINARY.into()),
        ("long", (0..=255).collect()),
        ("compressed", catalogue.into()),
    ];
    let mut history = shop();
    history.keys.extend(values.clone().map(|(key, value)| (key.into(), value)));
    let mut scene = Scene::start(run, PERIOD, history, Plan::default())?;
    for (key, _) in values {
        run.wait_for(&format!("GET does not find the snapshot's key `{key}`."), || {
            let attempts = scene.master().replica.psync_count;
            match scene.call(&["GET", key])? {
                Frame::Null | Frame::Error(_) if attempts > 2 => {
                    Err(run.fail("Your replica connects again and again, but does not load the snapshot."))
                }
                Frame::Null | Frame::Error(_) => Ok(None),
                _ => Ok(Some(())),
            }
        })?;
        scene.compare(
            key,
            &format!("GET does not return the snapshot's value of `{key}` as a bulk string."),
        )?;
    }
    scene.compare("missing", "GET of a missing key does not return $-1.")?;

    let second = scene.connect("second client")?;
    let pipeline = [Frame::strings(&["PING"]).encode(), Frame::strings(&["get", "greeting"]).encode()];
    second.send_bytes(&pipeline.concat(), "PING, and directly after it: get greeting");
    let reply =
        second.read_frame("Your replica does not serve a second client while the first is connected.")?;
    require(run, reply == Frame::Simple("PONG".into()), "Your replica does not answer PING with +PONG.")?;
    let reply = second.read_frame("Your replica answers only the first of two pipelined commands.")?;
    require(run, reply == Frame::bulk("hello"), "Your replica does not understand `get` in lower case.")
}

fn stream(run: &Run) -> Result {
    let plan = Plan { writes_during_sync: &["SELECT 0", "SET price 20"], ..Plan::default() };
    let mut scene = Scene::start(run, PERIOD, shop(), plan)?;
    scene.replicate(&[], "SELECT 0 and SET")?;
    scene.compare("price", "Your replica loses the write that directly follows the snapshot.")?;
    scene.replicate(&["PING", "PUBLISH news hello"], "PING and PUBLISH")?;
    scene.replicate(&["INCR visits", "INCR orders", "SET debt -5000000000", "INCR debt"], "INCR")?;
    scene.compare("visits", "INCR does not add 1 to a value from the snapshot.")?;
    scene.compare("orders", "INCR of a missing key does not result in 1.")?;
    scene.compare("debt", "INCR does not add 1 to a negative 64-bit number.")?;
    scene.replicate(&["DEL price missing orders"], "DEL")?;
    for key in ["price", "orders"] {
        scene.compare(key, "DEL does not remove all the keys that it names.")?;
    }
    scene.replicate(&["set Name Ada"], "`set` in lower case")?;
    scene.compare("Name", "Your replica does not apply `set Name Ada` as the master does.")?;
    scene.master().history.execute(&[b"SET", b"photo", &BINARY.repeat(2000)]);
    scene.replicate(&[], "a long binary value")?;
    scene.compare("photo", "Your replica changes a long binary value.")?;

    scene.write(&["MULTI", "SET stock 5", "INCR stock"]);
    for _ in 0..8 {
        let reply = scene.call(&["GET", "stock"])?;
        require(run, reply == Frame::Null, "A client sees a transaction's write before its EXEC.")?;
    }
    scene.replicate(&["INCR stock", "EXEC"], "MULTI and EXEC")?;
    scene.compare("stock", "Your replica does not apply each command of a transaction once, in order.")?;
    unsupported_write(run, &mut scene)
}

fn unsupported_write(run: &Run, scene: &mut Scene) -> Result {
    // A new snapshot would have to contain this key's type, which the model cannot write.
    scene.master().plan.refusals = usize::MAX;
    scene.write(&["XADD events 1-0 kind sale", "SET greeting goodbye"]);
    run.wait_for("Your replica does not close the link at XADD, which it cannot apply.", || {
        let is_closed = scene.master().replica.has_closed_link;
        require(run, !scene.agrees_on("greeting")?, "Your replica skips XADD, and applies the next write.")?;
        Ok(is_closed.then_some(()))
    })?;
    run.wait_until("Your replica does not print the name of the command that it refuses.", || {
        run.has_printed("XADD")
    })
}

fn read_only(run: &Run) -> Result {
    let mut scene = Scene::start(run, PERIOD, History::new(FIRST_ID, 0), Plan::default())?;
    scene.replicate(&["SELECT 0", "SET visits 10"], "an empty snapshot")?;
    for command in [&["SET", "visits", "0"][..], &["DEL", "visits"], &["INCR", "visits"]] {
        let name = command[0];
        let is_refused = matches!(scene.call(command)?, Frame::Error(text) if text.starts_with("READONLY"));
        require(run, is_refused, &format!("Your replica does not answer a client's {name} with -READONLY."))?;
        scene.compare("visits", &format!("Your replica refuses a client's {name}, but applies it."))?;
    }
    let is_named = matches!(scene.call(&["FLY"])?, Frame::Error(text) if text.to_uppercase().contains("FLY"));
    require(run, is_named, "Your replica does not answer an unknown command with an error that names it.")?;
    scene.replicate(&[], "a client's write")
}

/// Starts a replica whose acknowledgements are checked, and waits until it follows the stream.
fn following(run: &Run, period: &str) -> Result<Scene> {
    let mut scene = Scene::start(run, period, shop(), Plan { checks_acks: true, ..Plan::default() })?;
    scene.replicate(&["SELECT 0"], "the snapshot")?;
    Ok(scene)
}

fn acknowledge(run: &Run) -> Result {
    let mut scene = following(run, PERIOD)?;
    scene.await_ack()?;
    scene.replicate(&["PING", "PUBLISH news hello", "SET drink café"], "PING and PUBLISH")?;
    scene.await_ack()?;
    scene.write(&["MULTI", "INCR visits"]);
    scene.await_heartbeats()?;
    scene.replicate(&["INCR visits", "EXEC"], "MULTI and EXEC")?;
    scene.await_ack()?;
    drop(scene);

    let mut scene = following(run, LONG_PERIOD)?;
    for _ in 0..3 {
        scene.write(&["INCR visits"]);
        let offset = scene.master().history.offset();
        run.note("a client of the master sends WAIT 1 0");
        scene.write(&["REPLCONF GETACK *"]);
        run.wait_until("Your replica does not answer REPLCONF GETACK with its current offset.", || {
            scene.master().replica.acked >= offset
        })?;
        scene.compare("visits", "Your replica acknowledges a write that it has not applied.")?;
    }
    Ok(())
}

/// Checks that the program follows its new link, with the master's data and offset.
fn check_recovery(scene: &mut Scene, what: &str) -> Result {
    scene.replicate(&[], what)?;
    for key in ["greeting", "visits"] {
        scene
            .compare(key, &format!("After {what}, your replica and the master differ in the key `{key}`."))?;
    }
    scene.await_ack()
}

fn resume(run: &Run) -> Result {
    let mut scene = following(run, PERIOD)?;
    scene.await_ack()?;
    scene.reconnect("the link breaks", |master| master.history.write(&["INCR visits"]))?;
    check_recovery(&mut scene, "+CONTINUE")?;

    scene.master().plan.withheld = 20;
    scene.write(&["MULTI", "INCR visits", "INCR visits", "EXEC"]);
    scene.await_heartbeats()?;
    scene.reconnect("the link breaks inside a transaction", |_| {})?;
    check_recovery(&mut scene, "an interrupted transaction")?;

    scene.stop_master();
    let stopped = Instant::now();
    run.wait_for("Your replica does not serve reads while the master is down.", || {
        scene.compare("visits", "Your replica does not serve its keys while the master is down.")?;
        Ok((stopped.elapsed() >= OUTAGE).then_some(()))
    })?;
    scene.restart_master()?;
    check_recovery(&mut scene, "the master's restart")?;

    scene.reconnect("the master restarts without its data", |master| {
        master.history = History::new(SECOND_ID, 9000);
        master.history.write(&["SET visits 1"]);
        master.plan.truncates_snapshot = true;
        // Like Redis, a program may forget its position as soon as it reads +FULLRESYNC.
        master.plan.expects_resume = false;
    })?;
    check_recovery(&mut scene, "a second snapshot")?;
    scene.reconnect("the link breaks", |_| {})?;
    check_recovery(&mut scene, "+CONTINUE")
}

fn promotion(run: &Run) -> Result {
    let mut scene = following(run, PERIOD)?;
    scene.await_ack()?;
    scene.reconnect("the node at --master is promoted, and closes the link", |master| {
        master.history.write(&["INCR visits"]);
        master.history.promote(SECOND_ID);
        master.history.write(&["SELECT 0", "INCR visits"]);
    })?;
    check_recovery(&mut scene, "+CONTINUE with a new ID")?;
    scene.reconnect("the link breaks", |master| master.history.write(&["INCR visits"]))?;
    check_recovery(&mut scene, "+CONTINUE")?;

    let lagging = scene.master().history.clone();
    scene.replicate(&["INCR visits", "DEL greeting"], "INCR and DEL")?;
    scene.await_ack()?;
    scene.reconnect(
        "a node that lacks the last writes is promoted, and takes over the address",
        |master| {
            master.history = lagging;
            master.history.promote(THIRD_ID);
        },
    )?;
    check_recovery(&mut scene, "a snapshot with a lower offset")
}

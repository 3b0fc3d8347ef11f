//! The stages of the cluster client. At first, `bar` belongs to the seed node, `c` to the second master, and
//! `foo` to the third.

mod cluster;
mod session;
mod topology;

use cluster::{Cluster, Loss};
use session::{Session, TIMERS, Timers, compare};
use topology::{EMPTY, SECOND, SEED, THIRD, key_slot};

use crate::{Result, Run, Stage};

/// The stages, in order.
pub const STAGES: &[Stage] = &[
    Stage {
        name: "slots",
        rule: "KEYSLOT prints the CRC16 of the key, or of its hash tag, modulo 16384.",
        play: slots,
    },
    Stage {
        name: "routing",
        rule: "Cache the slot table, send each command straight to its slot's master, and print the reply.",
        play: routing,
    },
    Stage {
        name: "moved",
        rule: "After MOVED, send this command and later ones for its slot to the new owner.",
        play: moved,
    },
    Stage {
        name: "ask",
        rule: "After ASK, send ASKING and this one command to the target, and leave the table unchanged.",
        play: ask,
    },
    Stage {
        name: "failover",
        rule: "While a slot is unavailable, pause, reload the table and retry, until --give-up-after.",
        play: failover,
    },
    Stage {
        name: "unknown outcome",
        rule: "If a write was sent but not answered, print (unknown), and never send it again.",
        play: unknown_outcome,
    },
];

const HEALTHY: &str = "In a healthy cluster";
const CLUSTERDOWN: &str = "CLUSTERDOWN The cluster is down";

/// Any request may time out with these on a slow machine, so no write is expected to succeed.
const SHORT_TIMEOUT: Timers = Timers { timeout: 400, ..TIMERS };
/// With these, a client that reloads its table once a period still finishes most commands between two
/// reloads.
const LONG_PERIOD: Timers = Timers { period: 200, ..TIMERS };

fn slots(run: &Run) -> Result {
    let mut session = Session::start(run, TIMERS)?;
    for (situation, keys) in [
        ("For a key without braces", &["foo", "123456789", "Price:42"][..]),
        ("For a key with a hash tag", &["cart:{foo}", "{42}:name"]),
        ("For a key with several braces", &["{foo}{bar}", "a{{b}}", "a}b{c}"]),
        ("For a key with an empty or unclosed tag", &["cart:{}", "{}{foo}", "cart:{foo"]),
    ] {
        for key in keys {
            session.expect(situation, &format!("KEYSLOT {key}"), &key_slot(key).to_string())?;
            if session.cluster.model().seen.keyslot_request {
                return Err("Your client asks a node for a key's slot instead of computing it.".into());
            }
        }
    }
    Ok(())
}

fn routing(run: &Run) -> Result {
    let cluster = Cluster::start(run)?;
    cluster.model().move_slot(key_slot("price"), EMPTY);
    cluster.model().data.insert("price".into(), "12 euros".into());
    let mut session = Session::join(run, cluster, SEED, LONG_PERIOD)?;
    for (situation, command, expected) in [
        (HEALTHY, "SET foo Tea", "OK"),
        (HEALTHY, "GET foo", "Tea"),
        (HEALTHY, "INCR c", "1"),
        ("For a master with a replica", "INCR bar", "1"),
        ("For a key with a hash tag", "INCR visits:{c}", "1"),
        ("For a range of one slot", "GET price", "12 euros"),
        ("When the reply is an error", "INCR foo", "(error) ERR value is not an integer or out of range"),
        (HEALTHY, "DEL foo", "1"),
        ("For a missing key", "GET foo", "(nil)"),
        (HEALTHY, "SET foo MOVED", "OK"),
        ("For a value that looks like an error", "GET foo", "MOVED"),
    ] {
        let line = session.enter(situation, command)?;
        if session.cluster.model().seen.moved {
            return Err(format!("{situation}, your client sends `{command}` to the wrong node."));
        }
        compare(situation, command, &line, expected)?;
    }
    session.expect_cached("GET bar", "1", "Your client reloads the slot table for every command.")
}

fn moved(run: &Run) -> Result {
    let mut session = Session::start(run, LONG_PERIOD)?;
    session.expect(HEALTHY, "INCR foo", "1")?;
    session.cluster.model().faults.next_move = Some((THIRD, SECOND));
    session.expect("After MOVED", "INCR foo", "2")?;
    session.expect_cached("GET {foo}:other", "(nil)", "Your client does not remember a slot's new owner.")?;

    session.cluster.model().move_slot(key_slot("foo"), EMPTY);
    session.expect("After MOVED to a node that had no slots", "INCR foo", "3")?;

    session.cluster.model().move_slot(key_slot("foo"), SEED);
    session.cluster.model().faults.next_move = Some((SEED, THIRD));
    session.expect("When the slot moves twice", "INCR foo", "4")
}

fn ask(run: &Run) -> Result {
    let mut session = Session::start(run, TIMERS)?;
    session.expect(HEALTHY, "SET foo 10", "OK")?;
    session.expect(HEALTHY, "SET cart:{foo} tea", "OK")?;

    run.note("the slot is migrating: foo is on the target, and cart:{foo} is still on the owner");
    session.cluster.model().topology.migration = Some((key_slot("foo"), EMPTY));
    session.cluster.model().unmigrated.insert("cart:{foo}".into());
    session.expect("After ASK", "GET foo", "10")?;
    session.expect("For a key that has not migrated yet", "GET cart:{foo}", "tea")?;
    session.expect("After a second ASK", "INCR foo", "11")?;

    session.cluster.model().move_slot(key_slot("foo"), EMPTY);
    session.expect("After the migration", "GET cart:{foo}", "tea")?;

    run.note("the slot moves, and begins to migrate again");
    session.cluster.model().move_slot(key_slot("foo"), SECOND);
    session.cluster.model().topology.migration = Some((key_slot("foo"), SEED));
    session.expect("After MOVED and then ASK", "INCR foo", "12")
}

fn failover(run: &Run) -> Result {
    killed_master(run)?;
    frozen_master(run)?;
    lasting_outage(run)
}

fn killed_master(run: &Run) -> Result {
    let mut session = Session::start(run, TIMERS)?;
    session.expect(HEALTHY, "INCR bar", "1")?;
    session.cluster.model().faults.loss = Some(Loss::Reply);
    session.expect("When the connection closes during a read", "GET bar", "1")?;

    session.cluster.model().faults.refusals = (CLUSTERDOWN, 5);
    session.expect("After CLUSTERDOWN", "INCR bar", "2")?;
    if !session.has_paused() {
        return Err("Your client retries after CLUSTERDOWN without pausing for --period.".into());
    }
    session.cluster.model().faults.refusals = ("LOADING Redis is loading the dataset in memory", 1);
    session.expect("After LOADING", "GET bar", "2")?;

    session.cluster.kill_seed();
    session.expect("After the seed node has died", "GET bar", "2")?;
    session.expect("After the failover", "INCR bar", "3")
}

fn frozen_master(run: &Run) -> Result {
    let mut session = Session::start(run, SHORT_TIMEOUT)?;
    session.expect(HEALTHY, "GET bar", "(nil)")?;
    run.note("the seed node freezes; its replica is promoted, and another client sets bar to 7");
    session.cluster.model().faults.is_seed_frozen = true;
    session.cluster.model().topology.fail_over();
    session.cluster.model().data.insert("bar".into(), "7".into());
    session.expect("When the seed node accepts connections but never replies", "GET bar", "7")
}

fn lasting_outage(run: &Run) -> Result {
    let mut session = Session::start(run, Timers { give_up_after: 100, ..TIMERS })?;
    session.cluster.model().faults.refusals = (CLUSTERDOWN, usize::MAX);
    let situation = "When the cluster is down for longer than --give-up-after";
    if !session.enter(situation, "GET bar")?.starts_with("(error) ") {
        return Err(format!("{situation}, your client must print `(error)` and a reason."));
    }
    session.expect("After giving up on a command", "KEYSLOT foo", "12182")
}

fn unknown_outcome(run: &Run) -> Result {
    closed_connections(run)?;
    unsent_write(run)?;
    late_reply(run)
}

fn closed_connections(run: &Run) -> Result {
    let mut session = Session::start(run, TIMERS)?;
    session.expect(HEALTHY, "INCR foo", "1")?;
    for (loss, write, value) in [
        (Loss::Reply, "INCR foo", "2"),
        (Loss::Request, "INCR foo", "2"),
        (Loss::Reply, "SET foo 7", "7"),
        (Loss::Reply, "DEL foo", "(nil)"),
    ] {
        session.cluster.model().faults.loss = Some(loss);
        session.expect("When the connection closes before the reply", write, "(unknown)")?;
        session.expect("After a write with an unknown outcome", "GET foo", value)?;
    }
    session.cluster.model().topology.migration = Some((key_slot("foo"), SECOND));
    session.cluster.model().faults.loss = Some(Loss::Reply);
    session.expect("When the connection closes after ASK", "INCR foo", "(unknown)")
}

/// The master dies before the client starts. Otherwise the client might write to an old connection, and
/// rightly report an unknown outcome.
fn unsent_write(run: &Run) -> Result {
    let mut cluster = Cluster::start(run)?;
    cluster.kill_seed();
    let mut session = Session::join(run, cluster, SECOND, TIMERS)?;
    session.expect("When a write could not be sent before the failover", "INCR bar", "1")
}

fn late_reply(run: &Run) -> Result {
    let mut session = Session::start(run, SHORT_TIMEOUT)?;
    session.cluster.model().faults.loss = Some(Loss::LateReply);
    session.expect("When the reply takes longer than --timeout", "INCR bar", "(unknown)")?;
    run.wait_until("Your client prints `(unknown)` for a write that it has not sent.", || {
        session.cluster.model().faults.loss.is_none()
    })?;
    session.expect("After a reply that came too late", "GET cart:{bar}", "(nil)")?;

    // A client that only writes must find the promoted replica too.
    run.note("the seed node freezes, and its replica is promoted");
    session.cluster.model().faults.is_seed_frozen = true;
    session.cluster.model().topology.fail_over();
    for attempt in 1..=5 {
        session.enter("After the master has frozen", &format!("SET cart:{{bar}} {attempt}"))?;
        if session.cluster.model().data.contains_key("cart:{bar}") {
            return Ok(());
        }
    }
    Err("After `(unknown)`, your client keeps sending new writes to a frozen master.".into())
}

//! The stages up to the quorum.

use kit::Frame;

use super::audit::{Checks, require};
use super::group::{DEFAULTS, Group, NEVER, Options};
use super::model::{Health, ID, Peer};
use crate::{Conn, Result, Run};

/// The quorum cannot be reached, so that a mistake in counting does not start a failover in an earlier stage.
const NO_QUORUM: Options = Options { quorum: 9, down_after: NEVER, ..DEFAULTS };
const UNCHECKED: Options = Options { checks: Checks::None, ..NO_QUORUM };
const NO_PING: &str = "Your program does not send the master PING in every period.";

pub(super) fn sdown(run: &Run) -> Result {
    before_the_timeout(run)?;
    let group = Group::start(run, &["r1"], Options { down_after: DEFAULTS.down_after, ..UNCHECKED })?;
    let change = |note, health, is_down, otherwise| {
        run.note(note);
        group.world()["master"].health = health;
        group.wait_for_opinion("master", is_down, otherwise)
    };
    group.rounds(&["master"], "PING", 1, NO_PING)?;
    change(
        "the master goes silent, and its connections stay open",
        Health::Silent,
        true,
        "The master is silent, but your program does not report it as down.",
    )?;
    require(!group.is_down("r1")?, "Your program reports an address as down that is not its master's.")?;
    change(
        "the master replies again, but only on new connections",
        Health::Up,
        false,
        "The master is back and replies on new connections, but your program still reports it as down.",
    )?;
    for error in ["LOADING Redis is loading the dataset in memory", "MASTERDOWN Link with MASTER is down"] {
        change(
            "the master is stuck in a script",
            Health::Error("BUSY Redis is busy running a script"),
            true,
            "The master replies to PING only with -BUSY, but your program does not report it as down.",
        )?;
        change(
            "the master's error changes",
            Health::Error(error),
            false,
            "Your program does not accept both -LOADING and -MASTERDOWN as valid replies to PING.",
        )?;
    }
    Ok(())
}

fn before_the_timeout(run: &Run) -> Result {
    let group = Group::start(run, &[], UNCHECKED)?;
    // A real sentinel opens its connection with these two commands, and does not wait between them.
    let conn = group.connect("s1")?;
    conn.send(&Frame::strings(&["CLIENT", "SETNAME", "sentinel-cmd"]));
    conn.send(&Frame::strings(&["PING"]));
    let otherwise = "Your program does not reply to both CLIENT SETNAME and PING on a second connection.";
    conn.read_frame(otherwise)?;
    require(conn.read_frame(otherwise)? == Frame::Simple("PONG".into()), "Your reply to PING is not +PONG.")?;
    require(
        group.names_master(group.port("master"))?,
        "Your reply to get-master-addr-by-name is not the master's IP address and port as two bulk strings.",
    )?;
    require(
        group.call(&["sentinel", "GET-MASTER-ADDR-BY-NAME", "other"])? == Frame::Null,
        "Your reply to `sentinel GET-MASTER-ADDR-BY-NAME other` is not null.",
    )?;
    group.rounds(&["master"], "PING", 2, NO_PING)?;
    require(!group.is_down("master")?, "Your program reports a healthy master as down.")?;

    run.note("the master closes every connection, but --down-after is an hour");
    group.world()["master"].health = Health::Closing;
    let commands = |master: &Peer| master.received.values().sum::<usize>();
    let before = commands(&group.world()["master"]);
    group.wait("Your program does not reconnect to the master.", |world| {
        commands(&world["master"]) > before + 4
    })?;
    require(
        !group.is_down("master")?,
        "Your program reports the master as down before --down-after has passed.",
    )
}

pub(super) fn replicas(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "r2"], UNCHECKED)?;
    group.rounds(&["master"], "INFO", 1, "Your program does not send the master INFO in every period.")?;
    for command in ["PING", "INFO"] {
        let otherwise = format!("Your program does not send {command} to both replicas in every period.");
        group.rounds(&["r1", "r2"], command, 2, &otherwise)?;
    }
    group.add("r3", "master")?;
    group.rounds(&["r3"], "INFO", 1, "Your program does not monitor a replica that joins later.")?;

    run.note("r1 loses its replication link, so the master no longer lists it");
    group.world()["r1"].is_unlisted = true;
    group.rounds(&["master", "r1"], "INFO", 4, "Your program forgets a replica that is no longer listed.")?;
    group.kill("master");
    group.rounds(&["r2"], "INFO", 3, "Your program stops monitoring the replicas when the master is dead.")
}

pub(super) fn hello(run: &Run) -> Result {
    let group = Group::start(run, &["r1", "s1", "s2", "s3", "s4", "s5", "s6"], NO_QUORUM)?;
    let otherwise = "Your program does not publish a hello on the master and the replica in every period.";
    group.rounds(&["master", "r1"], "PUBLISH", 2, otherwise)?;
    let hello = |sender| group.hello(sender, 0, "master", 0);
    let introduce = |sender, node, otherwise| {
        run.note(&format!("{sender} publishes its hello on {node}"));
        group.publish_until(node, &[hello(sender)], otherwise, |world| world[sender].count("PUBLISH") > 0)
    };
    introduce("s1", "master", "Your program sends no hello to a sentinel that publishes on the master.")?;
    introduce("s2", "r1", "Your program sends no hello to a sentinel that publishes only on the replica.")?;

    run.note("your subscription is closed; then s3 publishes, s4 with your ID, and s5 for another name");
    group.world()["master"].subscribers.iter().for_each(Conn::close);
    let id = group.world()["s4"].id();
    // The program's next own hello may overwrite this address, but an adopted epoch would stay.
    let with_own_id = group.hello("s4", 99, "master", 0).replace(&id, ID);
    let hellos = [with_own_id, hello("s5").replace("shop", "other"), hello("s3")];
    let otherwise = "Your program does not subscribe again after its connection is closed.";
    group.publish_until("master", &hellos, otherwise, |world| world["s3"].count("PUBLISH") > 0)?;

    run.note("the hello of s6 arrives at your port, with the current epoch 7");
    group.send_hello(&group.hello("s6", 7, "master", 0))?;
    let otherwise = "Your program does not keep sending hellos to a sentinel whose hello came to its port.";
    group.rounds(&["s6"], "PUBLISH", 3, otherwise)?;
    group.wait_for_epoch(7)?;
    let world = group.world();
    require(
        world["s4"].received.is_empty() && world.audit.announced_epoch < 99,
        "Your program does not ignore a hello with its own ID.",
    )?;
    require(
        world["s5"].received.is_empty(),
        "Your program does not ignore a hello for another master's name.",
    )?;
    require(
        world.audit.announced.iter().eq([&(0, world["master"].port)]),
        "There has been no failover, but your hello does not end with the master's port and the epoch 0.",
    )
}

pub(super) fn quorum(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1", "s2"], Options { quorum: 3, ..DEFAULTS })?;
    group.world().audit.early_candidacy =
        Some("Your program asks for votes when two sentinels consider the master down, but the quorum is 3.");
    group.meet(7)?;
    group.kill("master");
    let change = |name, is_down, rounds| {
        run.note(&format!("{name} considers the master {}", if is_down { "down" } else { "up" }));
        group.world()[name].sees_master_down = is_down;
        let otherwise = "The master is dead, but your program does not ask each sentinel in every period.";
        group.rounds(&["s1", "s2"], "SENTINEL", rounds, otherwise)
    };
    change("s1", true, 5)?;
    change("s1", false, 3)?;
    group.world().audit.early_candidacy = Some(
        "Your program counts a sentinel towards the quorum whose latest reply says that the master is up.",
    );
    change("s2", true, 5)?;
    group.world().audit.early_candidacy = None;
    change("s1", true, 0)?;
    require(
        group.wait_for_candidacy()? > 7,
        "The current epoch was 7, but your program does not ask for votes in a greater one.",
    )
}

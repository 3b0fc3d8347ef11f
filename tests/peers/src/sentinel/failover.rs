//! The stages from the vote to the new configuration.

use super::audit::{Checks, require};
use super::group::{DEFAULTS, Group, NEVER, Options};
use super::model::{Health, Name, OTHER_RIVAL, Peer, RIVAL, World};
use crate::{Result, Run};

const ELECTION: Options = Options { checks: Checks::Election, ..DEFAULTS };
const NO_PROMOTION: &str = "Your program has the votes, but sends no live replica REPLICAOF NO ONE.";
const NO_INFO: &str = "Your program does not send each replica INFO in every period.";

impl Group {
    /// Asks for the program's vote, and returns whether the reply grants it.
    fn grants(&self, candidate: &str, epoch: i64) -> Result<bool> {
        let (_, leader, leader_epoch) = self.ask("master", epoch, candidate)?;
        Ok(leader == candidate && leader_epoch == epoch)
    }
}

pub(super) fn vote(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1"], Options { down_after: NEVER, ..DEFAULTS })?;
    group.ask("master", 5, "*")?;
    require(group.grants(RIVAL, 5)?, "Your program does not vote for the first candidate of an epoch.")?;
    require(!group.grants(OTHER_RIVAL, 5)?, "Your program votes for two candidates in one epoch.")?;
    run.note("the first candidate asks again");
    require(group.grants(RIVAL, 5)?, "Your program does not repeat its vote when the candidate asks again.")?;
    let (_, leader, epoch) = group.ask("master", 4, OTHER_RIVAL)?;
    require(
        leader == RIVAL && epoch == 5,
        "Your reply for an earlier epoch is not your last vote and its epoch.",
    )?;
    require(
        group.ask("r1", 6, RIVAL)?.1 == "*",
        "Your reply about an address other than the master's has a vote.",
    )?;
    require(group.grants(OTHER_RIVAL, 6)?, "Your program does not vote again in a greater epoch.")?;
    group.restart()?;
    require(
        !group.grants(RIVAL, 6)?,
        "After a restart, your program votes a second time in the same epoch.",
    )?;

    group.meet(10)?;
    require(!group.grants(RIVAL, 8)?, "Your program votes in an epoch below its current epoch.")?;
    group.restart()?;
    require(!group.grants(RIVAL, 9)?, "After a restart, your program has forgotten its current epoch.")?;
    require(
        group.grants(RIVAL, 10)?,
        "Your program refuses its vote in an epoch that it knows from a hello.",
    )?;
    drop(group);
    own_vote(run)
}

fn own_vote(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1"], DEFAULTS)?;
    group.world()["s1"].prefers_rival = true;
    group.meet(0)?;
    group.fail_master();
    let epoch = group.wait_for_candidacy()?;
    require(
        !group.grants(OTHER_RIVAL, epoch)?,
        "Your program is a candidate, but has not voted for itself.",
    )?;
    group.restart()?;
    require(
        !group.grants(OTHER_RIVAL, epoch)?,
        "After a restart, your program has forgotten its vote for itself.",
    )
}

pub(super) fn election(run: &Run) -> Result {
    majority(run)?;
    quorum_above_majority(run)?;
    pause_after_voting(run)
}

/// Of four sentinels, the program needs three. It gets them in its third attempt.
fn majority(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1", "s2", "s3"], ELECTION)?;
    group.meet(0)?;
    run.note("s2 and s3 are unreachable until your second attempt");
    group.world()["s2"].health = Health::Closing;
    group.world()["s3"].health = Health::Closing;
    group.world().on_attempt = Some(|world, attempt, epoch| match attempt {
        1 => {
            world.audit.early_promotion =
                Some("Your program promotes a replica with the votes of two of four sentinels.");
        }
        2 => {
            // s1 has heard of a later epoch, so it only repeats its vote from the first attempt.
            world["s1"].current_epoch = epoch.saturating_add(1);
            world["s2"].health = Health::Up;
            world["s3"].health = Health::Up;
            world["s3"].prefers_rival = true;
            world.audit.early_promotion =
                Some("Your program counts a vote for another candidate, or a vote from an earlier epoch.");
        }
        _ => {}
    });
    group.fail_master();
    group.wait_for_candidacy()?;
    for attempts in [2, 3] {
        let otherwise = "Your program has not won the election, and does not try again in a new epoch.";
        group.wait(otherwise, |world| world.audit.attempts.len() >= attempts)?;
    }
    group.wait(NO_PROMOTION, |world| world.audit.chosen.is_some())
}

fn quorum_above_majority(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1", "s2"], Options { quorum: 3, ..ELECTION })?;
    group.world()["s2"].prefers_rival = true;
    group.world().audit.early_promotion =
        Some("Your program promotes a replica with two votes, but the quorum is 3.");
    group.meet(0)?;
    group.fail_master();
    group.wait_for_candidacy()?;
    group.rounds(&["r1"], "INFO", 5, NO_INFO)
}

fn pause_after_voting(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1"], Options { failover_timeout: NEVER, ..ELECTION })?;
    group.meet(0)?;
    group.grants(RIVAL, 1)?;
    group.world().audit.early_candidacy =
        Some("Your program becomes a candidate less than 2 × --failover-timeout after it voted for another.");
    group.fail_master();
    group.wait_for_opinion(
        "master",
        true,
        "The master is dead, but your program does not report it as down.",
    )?;
    group.rounds(&["r1"], "INFO", 6, NO_INFO)
}

/// The live replicas: name, priority and offset. As text, both 100 and 1000 would sort first.
const REPLICAS: [(Name, u32, u64); 4] =
    [("r1", 0, 5000), ("r2", 100, 4000), ("r3", 20, 900), ("r4", 20, 1000)];

pub(super) fn promotion(run: &Run) -> Result {
    let mut retries = 0..3;
    let group = loop {
        let group = start_promotion(run)?;
        let chosen = run.wait_for(NO_PROMOTION, || Ok(group.world().audit.chosen))?;
        let ranks = REPLICAS.map(|(name, priority, offset)| format!("{name} {priority}/{offset}"));
        run.note(&format!("priority/offset: {}", ranks.join(", ")));
        // After a stall, the program may rightly have considered the best replica down.
        let has_stalled = group.world()["r4"].ping_gap() > DEFAULTS.down_after / 2;
        match chosen {
            "r4" => break group,
            "r1" => return Err("Your program promotes a replica with priority 0.".into()),
            _ if has_stalled && retries.next().is_some() => {
                run.note("your pings were late, so we start again");
            }
            "r2" => {
                return Err("Your program promotes a replica with priority 100, but others have 20.".into());
            }
            _ => {
                return Err("Of two replicas with equal priority, you promote the one with less data.".into());
            }
        }
    };
    group.wait("Your program does not repeat a REPLICAOF NO ONE that was lost.", |world| {
        !world.audit.promoted.is_empty()
    })?;
    // If an attempt has timed out, a later one may have promoted another replica.
    let new_master =
        |world: &World| world.audit.announced.last().filter(|config| config.0 > 0).map(|config| config.1);
    let port = run
        .wait_for("Your hello does not announce the promoted replica.", || Ok(new_master(&group.world())))?;
    run.wait_for("Your program does not tell clients the address of the promoted replica.", || {
        Ok(group.names_master(port)?.then_some(()))
    })?;
    group.wait("Your program does not point every other replica at the new master.", |world| {
        let is_done = |peer: &Peer| peer.master_port.is_none_or(|master| master == port);
        REPLICAS.iter().all(|&(name, ..)| is_done(&world[name]))
    })?;
    group.rounds(&["r4"], "INFO", 2, "Your program stops monitoring after the failover.")?;
    let audit = &group.world().audit;
    require(audit.promoted.len() <= audit.attempts.len(), "Your program promotes two replicas in one epoch.")
}

fn start_promotion(run: &Run) -> Result<Group> {
    let names = ["r1", "r2", "r3", "r4", "r5", "s1"];
    let mut group = Group::start(run, &names, Options { checks: Checks::Promotion, ..DEFAULTS })?;
    group.world()["r5"].priority = 1;
    group.meet(7)?;
    group.rounds(&["r5"], "INFO", 2, NO_INFO)?;
    group.kill("r5");
    for (name, priority, offset) in REPLICAS {
        let replica = &mut group.world()[name];
        (replica.priority, replica.offset) = (priority, offset);
    }
    group.rounds(&names[..4], "INFO", 4, NO_INFO)?;
    run.note("the first REPLICAOF NO ONE will be lost with its connection");
    group.world().loses_promotion = true;
    group.fail_master();
    Ok(group)
}

pub(super) fn configuration(run: &Run) -> Result {
    let mut group = Group::start(run, &["r1", "s1", "s2"], DEFAULTS)?;
    group.meet(0)?;
    group.kill("master");
    let port = run.free_port()?;
    group.listen("r2", Peer { port, ..Peer::default() })?;
    let announce = |epoch, otherwise| {
        run.note(&format!("s1 announces r2 as the master of epoch {epoch}"));
        let hellos = [group.hello("s1", epoch, "r2", epoch)];
        group.publish_until("r1", &hellos, otherwise, |world| world.audit.announced.contains(&(epoch, port)))
    };
    announce(8, "Your hello does not adopt a configuration with a greater epoch.")?;
    require(group.names_master(port)?, "Your program does not tell clients the address of the new master.")?;
    announce(10, "Your hello does not adopt a greater configuration epoch for the same master.")?;
    group.add("r3", "r2")?;
    group.rounds(
        &["r2", "r3"],
        "PING",
        1,
        "Your program does not monitor the new master and its replica.",
    )?;
    require(
        !group.is_down("master")?,
        "Your program reports an address as down that is no longer its master's.",
    )?;
    group.wait_for_opinion("r2", false, "Your program reports the healthy new master as down.")?;

    run.note("s2 has missed the last failover: its current epoch is 12, but its configuration epoch is 9");
    group.send_hello(&group.hello("s2", 12, "r1", 9))?;
    group.wait_for_epoch(12)?;
    require(group.names_master(port)?, "Your program adopts a configuration that is older than its own.")?;

    group.restart()?;
    require(group.names_master(port)?, "After a restart, your program has forgotten the new master.")?;
    group.send_hello(&group.hello("s2", 13, "r1", 9))?;
    group.wait_for_epoch(13)?;
    require(
        group.names_master(port)?,
        "After a restart, your program has forgotten its configuration epoch.",
    )?;
    group.kill("r2");
    group.wait_for_opinion("r2", true, "The new master is dead, but your program does not report it as down.")
}

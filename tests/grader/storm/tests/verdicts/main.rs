//! Which events a verdict shows and marks.
#![allow(missing_docs, unreachable_pub, reason = "designs are written as a learner writes them")]

mod rare_pings;
#[path = "../../../../../solutions/lab-3-trees/exercises/3.9.rs"]
mod starter_3;
#[path = "../../../../../solutions/lab-9-election/exercises/9.11.rs"]
mod starter_9;
#[expect(dead_code, reason = "only some of its mistakes are tested here")]
#[path = "../../../../../solutions/lab-9-election/tests/task/votes.rs"]
mod votes;

use std::panic::catch_unwind;

use design::lossless_failover::Incr;
use design::thirty_replicas::Write;
use design::{Member, launch};
use storm::tasks::lossless_failover::LosslessFailoverWorld;
use storm::{Judged, Request, ScriptFor};
use votes::{LAST_COUNTS, LEAP, OLD_VOTE_COUNTS, Process as Votes};

/// The lines of a verdict, with single spaces.
fn lines(verdict: &str) -> Vec<String> {
    verdict.lines().map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

/// The verdict on the design `M` in a storm that breaks it.
fn verdict<M: Member<Task: Judged>>(steps: fn(&mut ScriptFor<M>)) -> Vec<String> {
    let panic = catch_unwind(|| storm::test::<M>(steps)).expect_err("the storm breaks the design");
    lines(panic.downcast_ref::<String>().expect("the message is formatted"))
}

/// The rows that are marked as needed, and contain `text`.
fn marked<'a>(verdict: &'a [String], text: &str) -> Vec<&'a str> {
    let rows = verdict.iter().filter_map(|line| line.strip_prefix("● "));
    rows.filter(|row| row.starts_with(char::is_numeric) && row.contains(text)).collect()
}

/// Sentinel 5 is cut off. Sentinels 1 and 2 suspect the master too, only because of random loss.
fn unlucky_pings() -> Vec<String> {
    verdict::<rare_pings::Process>(|storm| {
        storm.seed(92);
        storm.wait(3561);
        storm.cut_one_way("master", "sentinel 5").lasting(5637);
    })
}

#[test]
fn each_random_loss_that_the_failure_needs_is_marked() {
    let verdict = unlucky_pings();
    let mut losses = marked(&verdict, "✗");
    losses.retain(|row| !row.contains("master ✗ sentinel 5"));
    assert_eq!(losses.len(), 7, "{verdict:#?}");
    assert_eq!(marked(&verdict, "from master to sentinel 5 are lost").len(), 1, "{verdict:#?}");
    assert!(verdict.iter().any(|line| line.starts_with("● marks an event")), "{verdict:#?}");
}

#[test]
fn the_healthy_beginning_is_one_line() {
    let verdict = unlucky_pings();
    let rows = verdict.iter().skip_while(|line| !line.starts_with('│'));
    let beginning: Vec<&String> = rows.take_while(|row| !row.contains("***")).collect();
    assert_eq!(beginning.len(), 1, "{verdict:#?}");
    assert!(beginning[0].contains("… omitted until"), "{verdict:#?}");
}

#[test]
fn the_healthy_beginning_still_shows_the_election_and_who_leads() {
    let verdict = verdict::<Votes<LEAP>>(|storm| {
        storm.wait(2000);
        storm.request("node 0", Incr(1));
    });
    let beginning: Vec<&String> = verdict.iter().take_while(|row| !row.contains("is told")).collect();
    assert!(beginning.iter().any(|row| row.contains("Vote {")), "{verdict:#?}");
    assert!(beginning.iter().any(|row| row.contains("Own {")), "{verdict:#?}");
}

#[test]
fn of_many_copies_only_the_old_vote_is_marked() {
    let verdict = verdict::<Votes<OLD_VOTE_COUNTS>>(|storm| {
        storm.seed(1_000_017);
        storm.hold_copies("node 1", "node 0", 3149).lasting(1400);
        storm.wait(1500);
        storm.crash("node 0").lasting(1);
        storm.cut("node 0", "everybody").lasting(1800);
        storm.wait(1700);
        storm.request("node 1", Incr(35));
    });
    let old_vote = "3149ms node 1 → node 0 (copy, sent at 346ms) Vote { epoch: 1 }";
    assert_eq!(marked(&verdict, "(copy"), [old_vote], "{verdict:#?}");
}

#[test]
fn a_fault_or_a_request_that_the_failure_does_not_need_is_not_marked() {
    let verdict = verdict::<Votes<LAST_COUNTS>>(|storm| {
        storm.seed(2_002_100);
        storm.cut("node 2", "node 0").lasting(1000);
        storm.wait(318);
        storm.hold_copies("node 2", "node 1", 1002).lasting(1);
        storm.wait(3);
        storm.request("node 2", Incr(2));
        storm.request("node 0", Incr(3));
        storm.wait(2000);
        storm.duplicate("everybody", "everybody").lasting(500);
    });
    let old_counter = "1002ms node 2 → node 1 (copy, sent at 318ms) Own { epoch: 1, tickets: 0 }";
    assert_eq!(marked(&verdict, "(copy"), [old_counter], "{verdict:#?}");
    assert_eq!(marked(&verdict, "is told"), ["321ms node 2 is told: a ticket for client 2"], "{verdict:#?}");
    assert_eq!(marked(&verdict, "held back").len(), 1, "{verdict:#?}");
    assert!(marked(&verdict, "arrive twice").is_empty(), "{verdict:#?}");
}

#[test]
fn a_needed_message_is_shown_although_it_never_arrives() {
    let verdict = verdict::<starter_3::Process>(|storm| {
        storm.seed(13);
        storm.delay("master", "node 1", 296).lasting(125);
        storm.wait(92);
        storm.request("master", Write::new(1));
        storm.wait(79);
        storm.request("master", Write::new(2));
    });
    let overtaken = "92ms master # (delayed, still in transit at the end) to node 1: Append { write: w1 }";
    assert_eq!(marked(&verdict, "Append"), [overtaken], "{verdict:#?}");
}

/// Without the stage's second client, the checks after the storm would find the same mistake.
#[test]
fn shrinking_does_not_postpone_the_failure_of_a_stage() {
    let request = Request { seeds: 1, only: Some(3_100_000), until: None };
    let judgement = storm::judge::<LosslessFailoverWorld>(launch::<starter_9::Process>, request, &mut |_| ());
    let verdict = lines(&storm::report(&judgement.shown.expect("a ticket is sold twice"), false));
    assert!(verdict.iter().any(|line| line.ends_with("sold ticket 1 to client 2")), "{verdict:#?}");
}

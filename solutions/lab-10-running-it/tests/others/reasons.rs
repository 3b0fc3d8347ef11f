//! A wrong answer fails with a reason that its run shows, and gets the hints for that reason.

use std::path::Path;

use core_types::{Broken, Millis, Role};
use drill::*;
use formats::report::{Diagnosis, Score};
use lessons::exercises::Exercise;
use lessons::hints::hint_topic;
use sim::Trace;
use sim::nodes::schedules::{Deployment, Playback};

use super::{order, schedule, suite, wait_for_one};

/// The name of the topic that `cargo workbook hint` chooses for this failure, if it is no known mistake.
fn topic(id: &str, broken: &Broken) -> Option<String> {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("exercises/{id}.toml"));
    let exercise: Exercise = lessons::read_toml(&file).expect("the exercise's file");
    let diagnosis = Diagnosis { fingerprint: score::fingerprint::of_broken(broken, None), mistake: None };
    let details = broken.detail.lines().map(String::from).collect();
    let score = Score { diagnosis: Some(diagnosis), details: Some(details), ..Score::default() };
    hint_topic(&exercise.topics, &score)?.rule.clone()
}

/// Asserts that 10.1 and 10.3 reject the faults at several times, with this reason, this line in the run,
/// and the hints of this topic.
fn assert_no_loss(faults: Schedule, reason: &str, line: &str, rule: &str) {
    type Judge = fn(&Schedule, u64, &mut Trace) -> Result<(), Broken>;
    let written = schedule([(500, order())]).then(Millis::ZERO, faults);
    let confirmed = written.clone().at(Millis(500), wait_for_one());
    for (id, judge, wrong) in
        [("10.1", suite::judge_loss as Judge, written), ("10.3", suite::judge_confirmed, confirmed)]
    {
        for seed in 0..2 {
            let mut trace = Trace::default();
            let shifted = Schedule::new().then(Millis(seed * 4_321), wrong.clone());
            let broken = judge(&shifted, seed, &mut trace).expect_err("no write is lost");
            let detail = &broken.detail;
            let run = trace.to_text();
            assert!(detail.contains(reason) && run.contains(line), "seed {seed}: {detail}\n{run}");
            assert_eq!(topic(id, &broken).as_deref(), Some(rule), "{id}: {detail}");
        }
    }
}

const SENTINELS: [&str; 3] = ["s1", "s2", "s3"];

#[test]
fn the_sentinels_never_lose_the_master() {
    let faults = schedule([(1_000, cut(&["master"], &[REST])), (4_000, heal_all())]);
    assert_no_loss(faults, "no sentinel considered", "logged no +sdown master", "starting a failover");
}

#[test]
fn one_sentinel_loses_the_master() {
    let faults = schedule([(1_000, cut(&["master"], &["s2"]))]);
    assert_no_loss(faults, "fewer than the quorum", "+sdown master (s2), no +odown", "starting a failover");
}

#[test]
fn the_sentinels_lose_the_master_and_each_other() {
    let faults = schedule([
        (1_000, cut(&["master"], &SENTINELS)),
        (1_000, cut(&["s1"], &["s2", "s3"])),
        (1_000, cut(&["s2"], &["s3"])),
    ]);
    assert_no_loss(faults, "none heard another", "(s1, s2, s3), no +odown", "starting a failover");
}

#[test]
fn the_sentinels_reach_no_replica() {
    let faults = schedule([(1_000, cut(&SENTINELS, &[REST]))]);
    assert_no_loss(faults, "found no replica", "-failover-abort-no-good-slave", "a replica to promote");
}

/// The judges repeat a run with a split vote, so this test plays its own. The slow link makes one likely.
#[test]
fn a_split_vote_is_recognised() {
    let faults = schedule([
        (1_000, kill("master")),
        (1_000, kill("s3")),
        (1_000, slow(&["s1"], &["s2"], Millis(2_000))),
    ]);
    let mut splits = 0;
    for seed in 0..8 {
        let mut run = Trace::default();
        let mut playback =
            Playback::set(&Deployment::watched(2, 3, Millis(5)), seed, Some(&mut run)).unwrap();
        playback.play(&faults).and_then(|()| playback.wait(Millis(30_000))).unwrap();
        let has_failed_over = ["replica-1", "replica-2"]
            .iter()
            .any(|name| playback.node(name).is_some_and(|node| *node.role() == Role::Master));
        drop(playback);
        let expected = if has_failed_over { suite::Progress::Promoted } else { suite::Progress::SplitVote };
        assert_eq!(suite::SentinelLog::read(&run, Millis::ZERO).progress(), expected, "seed {seed}");
        splits += u32::from(!has_failed_over);
    }
    assert!(splits > 0, "no run has a split vote");
}

fn detail(judged: Result<(), Broken>) -> String {
    judged.expect_err("the answer is wrong").detail
}

#[test]
fn a_full_synchronisation_with_a_restarted_master_is_counted() {
    let restarted = schedule([(0, load("client", 64 << 10)), (1_000, kill("master"))]);
    let detail = detail(suite::judge_loop(&restarted, 0, &mut Trace::default()));
    assert!(detail.starts_with("one full synchronisation was enough"), "{detail}");
}

#[test]
fn the_soft_limit_is_blamed_only_if_the_buffer_stayed_below_the_hard_limit() {
    let load = solution_10::sizes::Load {
        data: 4 << 20,
        bandwidth: 512 << 10,
        write_rate: 48 << 10,
        outage: Millis(1_000),
    };
    for (limits, is_soft) in [("600kb 100kb 1", true), ("200kb 100kb 60", false)] {
        let settings = Settings::new()
            .nodes(format!("client-output-buffer-limit replica {limits}"))
            .nodes("repl-backlog-size 64kb");
        let detail = detail(suite::judge_sizes(&load, &settings, 0, &mut Trace::default()));
        assert!(detail.contains("again and again"), "{detail}");
        assert_eq!(detail.contains("soft limit"), is_soft, "{detail}");
    }
}

#[test]
fn a_replica_that_wins_but_refuses_writes_is_reported_as_elected() {
    let (fix, mut trace) = (Settings::new().of("a1", "cluster-node-timeout 4000"), Trace::default());
    let detail = detail(suite::judge_fix(&stuck_clusters()[5], &fix, 0, &mut trace));
    assert!(detail.starts_with("a replica wins the election, but accepts no writes"), "{detail}");
    assert!(trace.to_text().contains("Failover election won"), "{}", trace.to_text());
}

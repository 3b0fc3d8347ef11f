use std::panic::{AssertUnwindSafe, catch_unwind};

use core_types::Rng;
use design::{catch_up, live_migration, replica_sync};

use super::*;
use crate::FIRST_TARGETED;
use crate::tasks::catch_up::CatchUpWorld;
use crate::tasks::failure_detection::FailureDetectionWorld;
use crate::tasks::failure_gossip::FailureGossipWorld;
use crate::tasks::live_migration::LiveMigrationWorld;
use crate::tasks::lossless_failover::LosslessFailoverWorld;
use crate::tasks::minimal_movement::MinimalMovementWorld;
use crate::tasks::one_leader::OneLeaderWorld;
use crate::tasks::replica_sync::ReplicaSyncWorld;
use crate::tasks::thirty_replicas::ThirtyReplicasWorld;

#[track_caller]
fn assert_refused<W: World>(error: &str, steps: fn(&mut Script<W>)) {
    let panic =
        catch_unwind(AssertUnwindSafe(|| steps(&mut Script::new()))).expect_err("the step is refused");
    let message = panic.downcast_ref::<String>().unwrap();
    assert!(message.contains(error), "{message}");
}

#[test]
fn a_wrong_name_gets_the_list_of_members() {
    assert_refused::<ReplicaSyncWorld>(
        r#"no member "slave". The members are "master", "replica"."#,
        |storm| {
            storm.isolate("master, slave");
        },
    );
    assert_refused::<FailureGossipWorld>(r#"The members are "node 0", "node 1", … "node 99"."#, |storm| {
        storm.pause("node 100");
    });
    assert_refused::<LosslessFailoverWorld>(r#"only one of "node 0", "node 1", "node 2""#, |storm| {
        storm.crash("everybody");
    });
    assert_refused::<ReplicaSyncWorld>(r#"You can crash "replica""#, |storm| {
        _ = storm.crash_repeatedly("master");
    });
}

#[test]
fn a_step_without_any_effect_is_refused() {
    assert_refused::<ReplicaSyncWorld>("no fault to heal", |storm| {
        storm.isolate("replica").lasting(5);
        storm.wait(5);
        storm.heal();
    });
    assert_refused::<ReplicaSyncWorld>("Put `storm.wait(…)` before", |storm| {
        storm.isolate("replica");
        storm.heal();
    });
    assert_refused::<ReplicaSyncWorld>("nobody is on the other side", |storm| _ = storm.isolate("everybody"));
    assert_refused::<ReplicaSyncWorld>("begin with `storm.seed(1500000)`", |storm| storm.wait(9000));
    assert_refused::<ReplicaSyncWorld>("the storm ends at", |storm| {
        storm.wait(8000);
        storm.pause("replica");
    });
    assert_refused::<ReplicaSyncWorld>("must be the first step", |storm| {
        storm.wait(1);
        storm.seed(1);
    });
}

#[test]
fn a_request_that_the_task_excludes_is_refused() {
    assert_refused::<ReplicaSyncWorld>("only to \"master\"", |storm| {
        storm.request("replica", replica_sync::Request::Delete('a'));
    });
    assert_refused::<CatchUpWorld>("its own number", |storm| {
        storm.request("node 0", catch_up::Request::Write(catch_up::Write::new('a', 1)));
        storm.request("node 0", catch_up::Request::Write(catch_up::Write::new('b', 1)));
    });
    assert_refused::<LiveMigrationWorld>("the keys are 0 to 5", |storm| {
        storm.request("node 0", live_migration::Request::Incr(1, 6));
    });
}

#[test]
fn heal_ends_only_the_faults_that_are_active() {
    let mut storm = Script::<LosslessFailoverWorld>::new();
    storm.pause("node 0").lasting(50);
    storm.crash_after_effects("node 1", 1).lasting(900);
    storm.wait(100);
    storm.isolate("node 0");
    storm.crash("node 2").lasting(900);
    storm.wait(200);
    storm.heal();
    storm.pause("node 1");
    let duration = |timed: Timed<_>| match timed.act {
        Act::Disruption(mut disruption) => disruption.duration().0,
        _ => unreachable!(),
    };
    assert_eq!(Vec::from_iter(storm.schedule.into_iter().map(duration)), [50, 900, 200, 200, 8000]);
}

/// No starter's verdict has these requests, so `tests/own_storms` does not compile them.
#[test]
fn a_request_is_written_as_the_expression_that_makes_it() {
    use catch_up::Request;
    use design::minimal_movement::Server;
    assert_eq!(CatchUpWorld::source(&Request::Follow(2)), "Request::Follow(2)");
    let servers = vec![Server { id: 1, size: 8 }, Server { id: 2, size: 4 }];
    assert_eq!(
        MinimalMovementWorld::source(&servers),
        "vec![Server { id: 1, size: 8 }, Server { id: 2, size: 4 }]"
    );
}

/// A design that is not live, because it does nothing.
struct Idle;

impl Member for Idle {
    type Task = design::one_leader::OneLeader;
    type Message = ();
    type Disk = ();

    fn start(_: Option<()>, _: &mut design::Io<Self>) -> Self {
        Idle
    }

    fn message(&mut self, _: Id, (): (), _: &mut design::Io<Self>) {}

    fn alarm(&mut self, _: &mut design::Io<Self>) {}
}

#[test]
fn a_verdicts_test_has_only_the_crashes_that_happened() {
    let mut script = Script::<OneLeaderWorld>::new();
    script.crash_after_effects("node 0", 1);
    script.crash("node 1").lasting(100);
    script.crash("node 1").lasting(200);
    let storm = Storm { seed: 0, run_seed: 0, schedule: untyped(&script.schedule) };
    let shown = with_runner::<OneLeaderWorld, _>(launch::<Idle>, |runner| runner.replay(&storm, &mut |_| ()));
    let test = shown.test.unwrap();
    let crashes = Vec::from_iter(test.lines().map(str::trim).filter(|line| line.starts_with("storm.crash")));
    assert_eq!(crashes, [r#"storm.crash("node 1").lasting(100);"#]);
}

/// Otherwise the test that a verdict offers would be refused.
#[test]
fn the_steps_of_the_scores_own_storms_are_allowed() {
    fn check<W: World>() {
        let random = (0..200).map(|seed| (seed, W::schedule(&mut Rng::new(seed))));
        let small = (0..40).map(|seed| (seed, W::small(&mut Rng::new(seed)).schedule));
        let targeted = (FIRST_TARGETED..).take(40).map(|seed| (seed, W::targeted(&mut Rng::new(seed))));
        let long = (LONG.start..LONG.start + W::LONG_RUNS)
            .map(|seed| (seed, W::long(seed - LONG.start, &mut Rng::new(seed))));
        for (seed, schedule) in random.chain(small).chain(targeted).chain(long) {
            let mut storm = Script::<W>::new();
            storm.seed(seed);
            for Timed { at, act } in schedule {
                storm.now = Millis::ZERO;
                storm.wait(at.0);
                match act {
                    Act::Request(to, request) => storm.request(&W::name(to), request),
                    Act::Disruption(
                        Disruption::Crash { member, .. } | Disruption::CrashRepeatedly { member, .. },
                    ) => {
                        storm.crash(&W::name(member));
                    }
                    Act::Disruption(disruption) => _ = storm.add("any", disruption),
                    Act::Stop => {}
                }
            }
        }
    }
    check::<ReplicaSyncWorld>();
    check::<CatchUpWorld>();
    check::<ThirtyReplicasWorld>();
    check::<FailureDetectionWorld>();
    check::<OneLeaderWorld>();
    check::<MinimalMovementWorld>();
    check::<FailureGossipWorld>();
    check::<LiveMigrationWorld>();
    check::<LosslessFailoverWorld>();
}

//! Storms as tests: those that a learner writes, and those that a verdict offers.
//!
//! The files in `written/` and `printed/` are exactly what a learner has at the end of `src/task.rs`. They
//! are included beside a `Process` and a stand-in for `score::storm::test`, which checks that the real one
//! fails.
#![allow(
    missing_docs,
    unreachable_pub,
    unused_imports,
    reason = "starters are written for a learner's crate"
)]

mod missed_steps;
mod prints;

use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::path::Path;

use design::{Member, launch};
use storm::{Judged, Request, ScriptFor, Shown};

#[path = "../../../../../solutions/lab-1-one-replica/exercises/1.10.rs"]
mod starter_1;
#[path = "../../../../../solutions/lab-2-offsets/exercises/2.10.rs"]
mod starter_2;
#[path = "../../../../../solutions/lab-3-trees/exercises/3.9.rs"]
mod starter_3;
#[path = "../../../../../solutions/lab-4-watching/exercises/4.10.rs"]
mod starter_4;
#[path = "../../../../../solutions/lab-5-failover/exercises/5.9.rs"]
mod starter_5;
#[path = "../../../../../solutions/lab-6-sharding/exercises/6.10.rs"]
mod starter_6;
#[path = "../../../../../solutions/lab-7-gossip/exercises/7.10.rs"]
mod starter_7;
#[path = "../../../../../solutions/lab-8-redirection/exercises/8.11.rs"]
mod starter_8;
#[path = "../../../../../solutions/lab-9-election/exercises/9.11.rs"]
mod starter_9;

/// The message with which the design `M` fails in a storm.
fn failure<M: Member<Task: Judged>>(steps: impl FnOnce(&mut ScriptFor<M>)) -> String {
    let panic = catch_unwind(AssertUnwindSafe(|| storm::test::<M>(steps))).expect_err("the storm breaks it");
    *panic.downcast().expect("the message is formatted")
}

/// How the message of a test begins if one of its crashes never happens.
const MISSED_CRASH: &str = "A crash never happened";

/// Asserts that the reference `M` keeps its promises in a storm. If the storm was printed for a starter, one
/// of its crashes may miss, because the reference makes other calls.
fn assert_survives<M: Member<Task: Judged>>(steps: fn(&mut ScriptFor<M>), is_printed: bool) {
    if let Err(panic) = catch_unwind(|| storm::test::<M>(steps)) {
        let message: &String = panic.downcast_ref().expect("the message is formatted");
        assert!(is_printed && message.trim_start().starts_with(MISSED_CRASH), "{message}");
    }
}

/// The run in the verdict on `M`, in all storms or `only` in one.
fn verdict<M: Member<Task: Judged>>(only: Option<u64>) -> Shown {
    let request = Request { seeds: 200, only, until: None };
    *storm::judge::<<M::Task as Judged>::World>(launch::<M>, request, &mut |_| ())
        .shown
        .expect("a star is missing")
}

/// Asserts that a test has failed with the verdict's timeline, and that `file` is still what the verdict
/// offers.
fn assert_offered(verdict: &Shown, file: &str, failure: impl FnOnce() -> String) {
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/own_storms").join(file);
    let offered = verdict.test.as_deref().expect("the verdict offers a test");
    if std::env::var_os("STORM_RECORD").is_some() {
        return fs::write(path, offered).unwrap();
    }
    let known = fs::read_to_string(path).unwrap().replace("\r\n", "\n");
    assert_eq!(known, offered, "{file} is out of date: STORM_RECORD=1 regenerates it");
    assert_eq!(failure(), storm::report(verdict, false));
}

/// Includes a storm that the reference survives, and that breaks this rule of the starter, or is the one in
/// its verdict for this seed.
macro_rules! storm {
    ($name:ident, $starter:ident, $solution:ident, breaks $rule:literal) => {
        storm!($name, $starter, $solution, "written", |_, failure: &dyn Fn() -> String| {
            assert!(failure().contains(concat!("Promise   ", $rule)), "{}", failure());
        });
    };
    ($name:ident, $starter:ident, $solution:ident, seed $seed:literal) => {
        storm!($name, $starter, $solution, "printed", |file, failure| {
            crate::assert_offered(&crate::verdict::<crate::$starter::Process>(Some($seed)), file, failure);
        });
    };
    ($name:ident, $starter:ident, $solution:ident, $folder:literal, $check:expr) => {
        mod $name {
            use crate::$starter::Process;

            mod score {
                pub mod storm {
                    type Reference = $solution::task::Process;

                    pub fn test<M>(steps: fn(&mut ::storm::ScriptFor<M>))
                    where
                        M: design::Member<Task = <Reference as design::Member>::Task>,
                    {
                        crate::assert_survives::<Reference>(steps, $folder == "printed");
                        let check: fn(&str, &dyn Fn() -> String) = $check;
                        check(concat!($folder, "/", stringify!($name), ".rs"), &|| {
                            crate::failure::<M>(steps)
                        });
                    }
                }
            }

            include!(concat!($folder, "/", stringify!($name), ".rs"));
        }
    };
}

storm!(replica_sync, starter_1, solution_1, breaks "The replica never has data that its master never had.");
storm!(catch_up, starter_2, solution_2, breaks "No node ever mixes two histories.");
storm!(thirty_replicas, starter_3, solution_3, breaks "A replica's copy is what the master has");
storm!(failure_detection, starter_4, solution_4, breaks "No sentinel reports a running master as dead.");
storm!(one_leader, starter_5, solution_5, breaks "Never two leaders in one epoch.");
storm!(minimal_movement, starter_6, solution_6, breaks "No client overloads a server");
storm!(failure_gossip, starter_7, solution_7, breaks "The news of a death reaches every live node.");
storm!(live_migration, starter_8, solution_8, breaks "Soon after the faults have stopped, all keys are on node 1.");
storm!(lossless_failover, starter_9, solution_9, breaks "No ticket is sold twice.");

// Together, these have every kind of storm, and every step that shrinking leaves in one.
storm!(random_1, starter_1, solution_1, seed 13);
storm!(long_1, starter_1, solution_1, seed 1_500_000);
storm!(aimed_1, starter_1, solution_1, seed 2_000_001);
storm!(aimed_2, starter_2, solution_2, seed 2_000_011);
storm!(random_3, starter_3, solution_3, seed 3);
storm!(aimed_3, starter_3, solution_3, seed 2_000_038);
storm!(aimed_4, starter_4, solution_4, seed 2_000_001);
storm!(random_5, starter_5, solution_5, seed 3);
storm!(targeted_5, starter_5, solution_5, seed 1_000_001);
storm!(random_6, starter_6, solution_6, seed 68);
storm!(random_7, starter_7, solution_7, seed 137);
storm!(random_8, starter_8, solution_8, seed 125);
storm!(targeted_9, starter_9, solution_9, seed 1_000_002);

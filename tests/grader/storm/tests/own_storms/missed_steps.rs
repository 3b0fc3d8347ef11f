//! A learner's test says which of its steps had no effect.

use std::env;
use std::process::Command;

use core_types::Millis;
use design::replica_sync::{Data, ReplicaSync, Request, Value};
use design::{Id, Io, Member};
use storm::ScriptFor;

use crate::failure;

/// A design for 1.10 that survives the storms below. The master sends all its data every 100 ms, with a
/// version. So its alarm has two effects, and the replica's `message` has two for each new version.
struct Polling {
    version: u64,
    data: Data,
}

impl Member for Polling {
    type Task = ReplicaSync;
    type Message = (u64, Data);
    type Disk = (u64, Data);

    fn start(disk: Option<(u64, Data)>, io: &mut Io<Self>) -> Self {
        let (version, data) = disk.unwrap_or_default();
        match io.me() {
            0 => io.alarm(Millis(100)),
            _ => io.report(data.clone()),
        }
        Polling { version, data }
    }

    fn request(&mut self, request: Request, _: &mut Io<Self>) {
        self.version += 1;
        match request {
            Request::Set(key, value) => self.data.insert(key, value),
            Request::Delete(key) => self.data.remove(&key),
        };
    }

    fn message(&mut self, _: Id, message: (u64, Data), io: &mut Io<Self>) {
        if message.0 > self.version {
            io.save(&message);
            io.report(message.1.clone());
            (self.version, self.data) = message;
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        io.send(1, (self.version, self.data.clone()));
        io.alarm(Millis(100));
    }
}

fn write(storm: &mut ScriptFor<Polling>) {
    storm.request("master", Request::Set('a', Value::new(1)));
}

/// Asserts that the test fails for one crash only, and that its message has these `parts`.
#[track_caller]
fn assert_missed(parts: &[&str], steps: impl FnOnce(&mut ScriptFor<Polling>)) {
    let failure = failure::<Polling>(steps);
    assert_eq!(failure.matches(crate::MISSED_CRASH).count(), 1, "{failure}");
    for part in parts {
        assert!(failure.contains(part), "no {part:?} in:\n{failure}");
    }
}

#[test]
fn a_crash_that_needs_more_effects_fails_the_test_at_its_line() {
    let step = format!("`crash_after_effects` at {}:{}\n", file!(), line!() + 3);
    assert_missed(&[&step, "the largest number of effects was 2"], |storm| {
        write(storm);
        storm.crash_after_effects("replica", 2);
    });
}

#[test]
fn every_kind_of_crash_can_be_missed() {
    assert_missed(&["`crash` at", "replica was already down at 50ms"], |storm| {
        storm.crash("replica").lasting(100);
        storm.wait(50);
        storm.crash("replica");
    });
    assert_missed(&["`crash_in_call` at", "call number 2", "replica had 1 call with"], |storm| {
        write(storm);
        storm.wait(10);
        storm.crash_in_call("replica", 1, 1);
    });
    assert_missed(&["`crash_repeatedly` at", "until 500ms", "had 0 calls"], |storm| {
        storm.crash_repeatedly("replica").lasting(500);
    });
}

#[test]
fn a_crash_that_another_one_cancels_is_missed() {
    assert_missed(&["`crash_after_effects` at", "crashed for another reason"], |storm| {
        storm.crash_after_effects("replica", 1);
        storm.crash("replica").lasting(10);
        write(storm);
    });
    assert_missed(&["more effects than 5", "replaced this one"], |storm| {
        storm.crash_after_effects("replica", 5);
        storm.crash_after_effects("replica", 1);
        write(storm);
    });
}

#[test]
fn crashes_that_happen_pass() {
    storm::test::<Polling>(|storm| {
        storm.crash_after_effects("replica", 1);
        write(storm);
        storm.wait(500);
        storm.crash_in_call("replica", 0, 1);
        write(storm);
        storm.wait(500);
        storm.crash("replica").lasting(10);
        storm.crash_repeatedly("replica");
        for _ in 0..30 {
            write(storm);
            storm.wait(150);
        }
    });
}

#[test]
fn a_broken_promise_comes_before_the_timeline_and_hides_a_missed_crash() {
    let failure = failure::<crate::starter_1::Process>(|storm| {
        storm.crash_after_effects("replica", 9);
        storm.isolate("replica").lasting(100);
        storm.request("master", Request::Set('z', Value::new(1)));
    });
    assert!(
        failure.trim_start().starts_with("Promise") && !failure.contains(crate::MISSED_CRASH),
        "{failure}"
    );
}

#[test]
#[ignore = "the next test runs it, and reads its output"]
fn one_of_two_cuts_meets_no_message() {
    storm::test::<Polling>(|storm| {
        storm.cut_one_way("replica", "master").lasting(500);
        storm.cut("replica", "master").lasting(500);
    });
}

#[test]
fn a_fault_that_meets_no_message_is_a_warning_that_the_test_harness_does_not_hide() {
    let mut test = Command::new(env::current_exe().unwrap());
    test.args(["--ignored", "one_of_two_cuts_meets_no_message"]).env_remove("RUST_TEST_NOCAPTURE");
    let output = test.output().unwrap();
    let warnings = String::from_utf8(output.stderr).unwrap();
    assert!(output.status.success(), "{warnings}");
    assert_eq!(warnings.matches("warning: ").count(), 1, "{warnings}");
    assert!(
        warnings.contains("`cut_one_way` at ") && warnings.contains("from 0ms until 500ms"),
        "{warnings}"
    );
}

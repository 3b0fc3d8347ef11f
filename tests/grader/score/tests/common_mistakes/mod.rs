//! Designs with a learner's common slips, and what their verdicts must say.

use core_types::Millis;
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member};
use libtest_mimic::{Failed, Trial};
use serde::{Deserialize, Serialize};

use crate::{command, task};

/// The members lead the epochs in turn. Without its `SLIP`, this design earns three stars.
struct Rota<const SLIP: u8> {
    epoch: u64,
    started: Millis,
}

/// Answers every message with `Stale`, even `Stale` itself.
const ECHO: u8 = 0;
/// Sets no new alarm when one fires.
const NO_ALARM: u8 = 1;
/// Correct, but the order and the contents of its messages depend on a hash set.
const HASH_ORDER: u8 = 2;
/// Broadcasts equal messages in the order of a hash set, and reports every leader for epoch 0.
const UNSAFE_HASH_ORDER: u8 = 3;
/// Makes many different reports before it breaks the promise.
const VERBOSE: u8 = 4;
/// Stops reporting after a minute, which only a long storm lasts.
const GIVES_UP: u8 = 5;

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Beat { epoch: u64, rank: usize },
    Stale,
}

impl<const SLIP: u8> Rota<SLIP> {
    fn report(&self, id: Id, io: &mut Io<Self>) {
        let epoch = match SLIP {
            UNSAFE_HASH_ORDER => 0,
            GIVES_UP if io.now().since(self.started) > Millis(60_000) => return,
            _ => self.epoch,
        };
        io.report(Leader { epoch, id });
    }

    #[expect(clippy::disallowed_types, reason = "its changing order is the slip")]
    fn receivers(io: &Io<Self>) -> Vec<Id> {
        match SLIP {
            HASH_ORDER | UNSAFE_HASH_ORDER => {
                io.others().collect::<std::collections::HashSet<_>>().into_iter().collect()
            }
            _ => io.others().collect(),
        }
    }
}

impl<const SLIP: u8> Member for Rota<SLIP> {
    type Task = OneLeader;
    type Message = Message;
    type Disk = ();

    fn start(_: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(200));
        Rota { epoch: 0, started: io.now() }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            _ if SLIP == ECHO => io.others().for_each(|other| io.send(other, Message::Stale)),
            _ if SLIP == VERBOSE => {
                (0..200).for_each(|epoch| io.report(Leader { epoch, id: from }));
                io.report(Leader { epoch: 100, id: io.me() });
            }
            Message::Beat { epoch, .. } if epoch >= self.epoch => {
                self.epoch = epoch;
                self.report(from, io);
                io.alarm(Millis(600));
            }
            _ => {}
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.epoch as usize % io.members() == io.me() {
            self.report(io.me(), io);
            for to in Self::receivers(io) {
                io.send(
                    to,
                    Message::Beat { epoch: self.epoch, rank: if SLIP == HASH_ORDER { to } else { 0 } },
                );
            }
        } else {
            self.epoch += 1;
        }
        if SLIP != NO_ALARM {
            io.alarm(Millis(200));
        }
    }
}

/// The design task of this kind of answer, if it is one of these.
pub(crate) fn design(kind: &str) -> Option<score::Task> {
    match kind {
        "echo" => task::<Rota<ECHO>>(),
        "no_alarm" => task::<Rota<NO_ALARM>>(),
        "hash_order" => task::<Rota<HASH_ORDER>>(),
        "unsafe_hash_order" => task::<Rota<UNSAFE_HASH_ORDER>>(),
        "verbose" => task::<Rota<VERBOSE>>(),
        "gives_up" => task::<Rota<GIVES_UP>>(),
        _ => None,
    }
}

pub(crate) fn trials() -> Vec<Trial> {
    let trial = |name: &str, kind: &'static str, seed, present: &'static [&str], absent| {
        Trial::test(name, move || check(kind, seed, present, absent))
    };
    let flood = &[
        "of the `Stale` messages were sent from `message`,",
        "in response to `Stale`",
        "each message causes the next",
    ];
    let warning = &["Never two leaders", "nondeterministic", "`HashMap`", "`HashSet`", "clock"];
    let idle = &["✗ stage 1 of 4: a partition", "no alarm was set"];
    let rare = &["✓ stage 3 of 4", "✗ stage 4 of 4: all faults", "5 of 5 pass; only a rarer kind"];
    let shortened = &["more lines: cargo workbook show 9.3", "epoch: 100, id: 0"];
    vec![
        trial("design_floods", "echo", Some("0"), flood, "★"),
        trial("design_sets_no_alarm", "no_alarm", None, idle, "nondeterministic"),
        trial(
            "design_sees_no_count_before_the_last_stage",
            "no_alarm",
            None,
            &["stage 1 of 4"],
            "random storms",
        ),
        trial("design_fails_in_hash_order", "unsafe_hash_order", None, warning, "rarer"),
        trial("design_keeps_its_stars_in_hash_order", "hash_order", None, &["★★★", "5 of 5 pass"], "rarer"),
        trial("design_is_warned_in_a_passing_replay", "hash_order", Some("0"), &["nondeterministic"], "★"),
        trial("design_has_a_long_timeline", "verbose", Some("0"), shortened, "no alarm"),
        trial("design_fails_rarely", "gives_up", None, rare, "no alarm"),
        trial("design_hangs_in_a_rehearsal", "design_loops", Some("3100000"), &["it never returns"], "★"),
    ]
}

fn check(kind: &str, seed: Option<&str>, present: &[&str], absent: &str) -> Result<(), Failed> {
    let mut command = command(kind)?;
    // The trace of a flood needs more memory than the other fake answers get.
    command.env("STORM_SEEDS", "5").env("COLUMNS", "80").env_remove("SCORE_MEMORY_MB");
    command.arg("9.3").args(seed.into_iter().flat_map(|seed| ["--seed", seed]));
    let screen = String::from_utf8(command.output()?.stdout)?;
    for part in present {
        assert!(screen.contains(part), "no {part:?} in:\n{screen}");
    }
    assert!(!screen.contains(absent), "{absent:?} in:\n{screen}");
    assert!(screen.lines().count() <= 100, "too many lines:\n{screen}");
    Ok(())
}

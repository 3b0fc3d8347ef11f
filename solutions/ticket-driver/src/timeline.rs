//! `--trace`: prints what a member does, as the rows of the simulator's timeline.

use std::io::{self, Write};

use core_types::Millis;
use design::lossless_failover::{Answer, Incr};
use design::{Call, Effect, Id, Member};
use tokio::time::Instant;
use trace::Trace;

pub(crate) struct Timeline {
    me: Id,
    started: Instant,
    /// Formats a message that has arrived. The driver does not know the design's types otherwise.
    describe: fn(&[u8]) -> String,
}

impl Timeline {
    pub(crate) fn new<M: Member>(me: Id) -> Timeline {
        let describe = |bytes: &[u8]| match postcard::from_bytes::<M::Message>(bytes) {
            Ok(message) => format!("{message:?}"),
            Err(error) => format!("(not a message: {error})"),
        };
        Timeline { me, started: Instant::now(), describe }
    }

    /// Prints the message or the request with which the design is called.
    pub(crate) fn call(&self, call: &Call<'_, Incr>) {
        let me = name(self.me);
        self.print(|row, now| match call {
            Call::Message(from, bytes) => row.message(now, &name(*from), &me, (self.describe)(bytes)),
            Call::Request(request) => row.state(now, &me, format!("is told: {request:?}")),
            Call::Start(_) | Call::Alarm => {}
        });
    }

    /// Prints an effect. A message is struck out if `is_cut` says that a partition drops it.
    pub(crate) fn effect(&self, effect: &Effect<Answer>, is_cut: impl Fn(Id) -> bool) {
        let me = name(self.me);
        self.print(|row, now| match effect {
            Effect::Send { to, text, .. } if is_cut(*to) => {
                let id = row.send(now, &me, &name(*to), text);
                row.lose(now, id, "");
            }
            Effect::Send { to, text, .. } => row.message(now, &me, &name(*to), text),
            Effect::Save { text, .. } => row.note(now, Some(&me), format!("saves {text}")),
            Effect::Report(answer) => row.state(now, &me, format!("reports {answer:?}")),
            Effect::Alarm { .. } => {}
        });
    }

    fn print(&self, record: impl FnOnce(&mut Trace, Millis)) {
        let mut row = Trace::default();
        record(&mut row, Millis(self.started.elapsed().as_millis() as u64));

        // Unlike `print!`, this does not panic if the member has outlived its terminal.
        _ = io::stdout().write_all(row.to_text().as_bytes());
    }
}

fn name(member: Id) -> String {
    format!("node {member}")
}

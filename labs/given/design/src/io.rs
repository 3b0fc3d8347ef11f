use std::ops::Range;

use core_types::{Millis, Rng};
use serde::Serialize;

use crate::{Effect, Id, Member, Place, Task};

/// A member's interface to the outside. Effects happen in the order of the calls.
pub struct Io<M: Member> {
    context: Place,
    rng: Rng,
    pub(crate) effects: Vec<Effect<<M::Task as Task>::Report>>,
}

/// The limit on effects per call: more than any design needs, but too low to exhaust memory.
const MAX_EFFECTS: usize = 10_000;
/// The maximum size of one message or one save.
const MAX_BYTES: usize = 1 << 20;

impl<M: Member> Io<M> {
    pub(crate) fn new(context: Place) -> Self {
        Io { context, rng: Rng::new(context.seed), effects: Vec::new() }
    }

    /// This member's ID.
    pub fn me(&self) -> Id {
        self.context.me
    }

    /// How many members the group has, including this one and those that are down.
    pub fn members(&self) -> usize {
        self.context.members
    }

    /// All members but this one.
    pub fn others(&self) -> impl Iterator<Item = Id> + use<M> {
        let me = self.context.me;
        (0..self.context.members).filter(move |member| *member != me)
    }

    /// The time on this member's clock. Other members' clocks show other times, and run a little faster or
    /// slower.
    pub fn now(&self) -> Millis {
        self.context.now
    }

    /// A random number from the range.
    pub fn random(&mut self, range: Range<u64>) -> u64 {
        assert!(!range.is_empty(), "io.random needs a range that holds a number, not {range:?}");
        self.rng.between(range.start, range.end - 1)
    }

    /// Sends a message. It may be late or lost, or arrive twice.
    #[track_caller]
    pub fn send(&mut self, to: Id, message: M::Message) {
        assert!(
            to < self.context.members,
            "there is no member {to} to send to: they are 0 to {}",
            self.context.members - 1
        );
        let text = self.describe(&message);
        let bytes = bytes(&message, "message");
        self.push(Effect::Send { to, bytes, text });
    }

    /// Calls [`Member::alarm`] after this time. There is only one alarm, so this replaces any earlier one.
    #[track_caller]
    pub fn alarm(&mut self, after: Millis) {
        self.push(Effect::Alarm { after });
    }

    /// Replaces the contents of the disk. The data is durable before the next effect happens.
    #[track_caller]
    pub fn save(&mut self, disk: &M::Disk) {
        let text = self.describe(disk);
        let bytes = bytes(disk, "disk");
        self.push(Effect::Save { bytes, text });
    }

    /// Reports a result to the task, which checks its promise against these reports.
    #[track_caller]
    pub fn report(&mut self, report: <M::Task as Task>::Report) {
        self.push(Effect::Report(report));
    }

    /// Formats a value for the timeline. Formatting is slow, so it is skipped unless the run is traced.
    fn describe(&self, value: &impl std::fmt::Debug) -> String {
        if self.context.is_traced { format!("{value:?}") } else { String::new() }
    }

    #[track_caller]
    fn push(&mut self, effect: Effect<<M::Task as Task>::Report>) {
        assert!(
            self.effects.len() < MAX_EFFECTS,
            "more than {MAX_EFFECTS} steps in one call: does a loop never end?"
        );
        self.effects.push(effect);
    }
}

#[track_caller]
fn bytes(value: &impl Serialize, what: &str) -> Vec<u8> {
    let bytes = match postcard::to_vec(value) {
        Ok(bytes) => bytes,
        Err(error) => panic!("this {what} cannot be written as bytes: {error}"),
    };
    assert!(bytes.len() <= MAX_BYTES, "a {what} of {} bytes: at most {MAX_BYTES} are allowed", bytes.len());
    bytes
}

use std::ops::Range;

use core_types::{Millis, Rng};
use serde::Serialize;

use crate::{Effect, Id, Member, Place, Task};

/// What a process can see and do. Its steps happen in the order in which it asks for them.
pub struct Io<M: Member> {
    place: Place,
    rng: Rng,
    pub(crate) effects: Vec<Effect<<M::Task as Task>::Report>>,
}

/// More than any design needs in one call, and far less than fills a machine.
const MOST_EFFECTS: usize = 10_000;
/// As much as one message or one save may hold.
const MOST_BYTES: usize = 1 << 20;

impl<M: Member> Io<M> {
    pub(crate) fn new(place: Place) -> Self {
        Io { place, rng: Rng::new(place.seed), effects: Vec::new() }
    }

    /// This member.
    pub fn me(&self) -> Id {
        self.place.me
    }

    /// How many members the group has, including this one and those that are down.
    pub fn members(&self) -> usize {
        self.place.members
    }

    /// All members but this one.
    pub fn others(&self) -> impl Iterator<Item = Id> + use<M> {
        let me = self.place.me;
        (0..self.place.members).filter(move |member| *member != me)
    }

    /// The time on this member's clock. Other members' clocks show other times, and run a little faster or slower.
    pub fn now(&self) -> Millis {
        self.place.now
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
            to < self.place.members,
            "there is no member {to} to send to: they are 0 to {}",
            self.place.members - 1
        );
        let text = self.describe(&message);
        let bytes = bytes(&message, "message");
        self.push(Effect::Send { to, bytes, text });
    }

    /// Calls [`Member::alarm`] after this time. There is only one alarm, so a new one replaces the one before.
    #[track_caller]
    pub fn alarm(&mut self, after: Millis) {
        self.push(Effect::Alarm { after });
    }

    /// Writes to the disk, and replaces what was there. The data are safe from a crash as soon as the next step begins.
    #[track_caller]
    pub fn save(&mut self, disk: &M::Disk) {
        let text = self.describe(disk);
        let bytes = bytes(disk, "disk");
        self.push(Effect::Save { bytes, text });
    }

    /// Reports something to the task. Its promise is about these reports.
    #[track_caller]
    pub fn report(&mut self, report: <M::Task as Task>::Report) {
        self.push(Effect::Report(report));
    }

    /// What a timeline shows. Words cost time, so there are none unless somebody will read them.
    fn describe(&self, value: &impl std::fmt::Debug) -> String {
        if self.place.is_told { format!("{value:?}") } else { String::new() }
    }

    #[track_caller]
    fn push(&mut self, effect: Effect<<M::Task as Task>::Report>) {
        assert!(
            self.effects.len() < MOST_EFFECTS,
            "more than {MOST_EFFECTS} steps in one call: does a loop never end?"
        );
        self.effects.push(effect);
    }
}

#[track_caller]
fn bytes(value: &impl Serialize, what: &str) -> Vec<u8> {
    let bytes = match postcard::to_allocvec(value) {
        Ok(bytes) => bytes,
        Err(error) => panic!("this {what} cannot be written as bytes: {error}"),
    };
    assert!(bytes.len() <= MOST_BYTES, "a {what} of {} bytes: at most {MOST_BYTES} are taken", bytes.len());
    bytes
}

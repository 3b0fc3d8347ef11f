//! A member's machine: its running code, its disk and its clock.

use core_types::{Millis, Rng};
use design::{Actor, Id, Task};

use crate::run::mix;

pub(crate) struct Host<T: Task> {
    pub(crate) actor: Option<Box<dyn Actor<T>>>,
    pub(crate) disk: Option<Vec<u8>>,
    /// The number of alarms set so far. Only the last one fires.
    pub(crate) alarms: u64,
    pub(crate) calls: u64,
    /// A pending crash: how many effects of the call still happen, and the delay until the restart.
    pub(crate) crash: Option<(usize, Millis)>,
    /// When the crash loop ends.
    pub(crate) loops_until: Millis,
    /// A pending crash of a loop: the calls with effects that it skips, and then as in `crash`.
    pub(crate) loop_crash: Option<(usize, usize, Millis)>,
    /// The time of the last call with effects, and the number of such calls before it at that time.
    pub(crate) last_active: Option<(Millis, usize)>,
    /// The text of the last save, if the run is traced.
    pub(crate) disk_text: String,
    pub(crate) paused: Millis,
    pub(crate) is_dead: bool,
    /// The clock's offset in milliseconds. `drift` is how much faster it runs, in thousandths.
    ahead: u64,
    drift: u64,
}

impl<T: Task> Host<T> {
    pub(crate) fn new(seed: u64, member: Id) -> Host<T> {
        let mut rng = Rng::new(mix(&[seed, member as u64, 1]));
        Host {
            actor: None,
            disk: None,
            alarms: 0,
            calls: 0,
            crash: None,
            loops_until: Millis::ZERO,
            loop_crash: None,
            last_active: None,
            disk_text: String::new(),
            paused: Millis::ZERO,
            is_dead: false,
            ahead: rng.below(100_000),
            drift: rng.below(10),
        }
    }

    pub(crate) fn clock(&self, now: Millis) -> Millis {
        Millis(self.ahead + now.0 + now.0 * self.drift / 1000)
    }

    /// Converts a duration on this host's clock to simulation time.
    pub(crate) fn to_real_time(&self, span: Millis) -> Millis {
        Millis((u128::from(span.0) * 1000 / u128::from(1000 + self.drift)) as u64)
    }
}

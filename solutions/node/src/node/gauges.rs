//! What the node reads from its driver's meters, and remembers of them.

use crate::meters::{Meters, NoMeters};

pub(super) struct Gauges {
    pub(super) meters: Box<dyn Meters>,
    /// When the present command began, in microseconds. One reading serves as the end of one command and the begin of the next.
    begun: u64,
    /// Microseconds that it has asked to stand still for.
    stalled: u64,
    peak_memory: u64,
    /// What the process used before it had data or clients.
    startup_memory: u64,
}

impl Default for Gauges {
    fn default() -> Gauges {
        Gauges::new(Box::new(NoMeters))
    }
}

impl Gauges {
    pub(super) fn new(meters: Box<dyn Meters>) -> Gauges {
        Gauges { startup_memory: meters.used_memory(), meters, begun: 0, stalled: 0, peak_memory: 0 }
    }

    /// The first of a row of commands begins.
    #[inline]
    pub(super) fn start(&mut self) {
        self.begun = self.meters.micros();
    }

    /// When the present command began. Commands that it runs itself move this on.
    #[inline]
    pub(super) fn begun(&self) -> u64 {
        self.begun
    }

    /// A command ends that began at `begun`: how many microseconds it has taken.
    #[inline]
    pub(super) fn lap(&mut self, begun: u64) -> u64 {
        self.start();
        self.begun.saturating_sub(begun) + std::mem::take(&mut self.stalled)
    }

    /// The driver will stand still for so many microseconds. They count as the present command's own.
    pub(super) fn stall(&mut self, micros: u64) {
        self.stalled += micros;
    }

    pub(super) fn sample_memory(&mut self) {
        self.peak_memory = self.peak_memory();
    }

    pub(super) fn reset_peak(&mut self) {
        self.peak_memory = self.meters.used_memory();
    }

    pub(super) fn peak_memory(&self) -> u64 {
        self.peak_memory.max(self.meters.used_memory())
    }

    pub(super) fn startup_memory(&self) -> u64 {
        self.startup_memory
    }
}

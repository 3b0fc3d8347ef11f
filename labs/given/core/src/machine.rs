use std::error::Error;
use std::fmt;

use crate::Millis;

/// A state machine without I/O: it takes events, and returns effects.
///
/// A driver (the simulator, or the tokio server) owns the sockets, the files and the clock. It passes one
/// event at a time to the state machine, and carries out the effects in the order in which they were pushed.
pub trait Machine {
    /// The events.
    type Input;
    /// The effects: what the driver has to do.
    type Output;

    /// Handles one event. The driver reads the clock once for each event and passes the time as `now`.
    fn step(&mut self, now: Millis, input: Self::Input, out: &mut Vec<Self::Output>);

    /// When the driver must next wake the state machine if no event occurs. Extra wake-ups are harmless.
    fn next_deadline(&self) -> Option<Millis>;

    /// Checks the invariants. The simulator calls this after every step.
    fn check_invariants(&self) -> Result<(), Broken>;
}

/// A rule that was broken.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Broken {
    /// The rule in plain words, as its chapter states it.
    pub rule: String,
    /// What happened instead, with the values.
    pub detail: String,
}

impl Broken {
    /// `rule` says what should be true, and `detail` what happened instead.
    pub fn new(rule: impl Into<String>, detail: impl Into<String>) -> Broken {
        Broken { rule: rule.into(), detail: detail.into() }
    }
}

impl fmt::Display for Broken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.rule, self.detail)
    }
}

impl Error for Broken {}

//! Experiments that need other actors than a scene has. A program only writes a journal; the words for the reader and the
//! conditions are in `promises.toml`, as for a scene.

mod connections;
mod pool;

use play::stepper::Entry;
use serde::de::DeserializeOwned;
use serde_json::Value;
use switch::Mistakes;

type Program = fn(&Setup<'_>, &mut Journal) -> Result<(), String>;

/// The programs, by their names in `promises.toml`.
const PROGRAMS: &[(&str, Program)] = &[
    ("connections", connections::exchange),
    ("decoder-memory", connections::decoder_memory),
    ("pool", pool::run),
];

/// What a program is given.
pub(crate) struct Setup<'a> {
    pub(crate) seed: u64,
    /// The wrong answers of this run. They are switched on for the program's thread.
    pub(crate) mistakes: Mistakes,
    pub(crate) input: &'a Value,
}

impl Setup<'_> {
    /// Reads the experiment's `input`.
    pub(crate) fn input<T: DeserializeOwned>(&self) -> Result<T, String> {
        T::deserialize(self.input).map_err(|error| format!("`input`: {error}"))
    }
}

/// What has happened in a program, in order of time.
#[derive(Default)]
pub(crate) struct Journal {
    pub(crate) entries: Vec<Entry>,
    /// See [`lessons::forks::Side::writes`].
    pub(crate) writes: String,
}

impl Journal {
    /// Adds a line, `at` milliseconds from the start.
    pub(crate) fn add(&mut self, at: u64, text: impl Into<String>) {
        self.entries.push(Entry { at, text: text.into(), reply_to: None });
    }
}

pub(crate) fn run(name: &str, setup: &Setup<'_>, journal: &mut Journal) -> Result<(), String> {
    let found = PROGRAMS.iter().find(|(known, _)| *known == name);
    let (_, program) = found.ok_or_else(|| format!("there is no program `{name}`"))?;
    setup.mistakes.during(|| program(setup, journal))
}

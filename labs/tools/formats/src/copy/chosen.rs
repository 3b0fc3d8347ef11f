//! The switch: which body of each region runs on this thread.
//!
//! This file is not a module of `formats`. `formats::copy` puts it into each copy of a lab, with that lab's
//! own `NAMES`, and the crate `switch` compiles it with the names of all labs.

use std::cell::Cell;

use crate::{AS_REDIS, NAMES};

/// The name for all mistakes that Redis 7.0 makes. It disables every safeguard.
pub const REDIS_7_0: &str = "redis-7.0";

/// A set of wrong answers. For each region, it holds the number of a body; 0 is the default body.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mistakes([u8; NAMES.len()]);

thread_local! {
    static CHOSEN: Cell<[u8; NAMES.len()]> = Cell::new(Mistakes::of_process().0);
}

/// The number of the body that runs in a region.
pub(crate) fn body(region: usize) -> u8 {
    CHOSEN.with(|chosen| {
        let chosen: &Cell<[u8]> = chosen;
        chosen.as_slice_of_cells()[region].get()
    })
}

/// The names of all wrong answers that are built in.
pub fn names() -> impl Iterator<Item = &'static str> {
    NAMES.iter().copied().flatten().copied()
}

/// Expands [`REDIS_7_0`] to the names of its mistakes. Other names stay unchanged.
pub fn expand(name: &str) -> Vec<&str> {
    if name == REDIS_7_0 { AS_REDIS.to_vec() } else { vec![name] }
}

impl Mistakes {
    /// The empty set: every region runs its default body.
    pub const NONE: Mistakes = Mistakes([0; NAMES.len()]);

    /// The set with these names, such as `5.2/half-is-enough` or [`REDIS_7_0`].
    ///
    /// # Errors
    /// If a name is unknown, or two of them replace the same body.
    pub fn named(names: impl IntoIterator<Item = impl AsRef<str>>) -> Result<Mistakes, String> {
        let mut set = Mistakes::NONE;
        let names: Vec<_> = names.into_iter().collect();
        for name in names.iter().flat_map(|name| expand(name.as_ref())) {
            let (region, body) =
                find(name).next().ok_or_else(|| format!("there is no wrong answer {name:?}"))?;
            let other = std::mem::replace(&mut set.0[region], body);
            if other != 0 && other != body {
                let other = NAMES[region][usize::from(other) - 1];
                return Err(format!("{other} and {name} replace the same function: choose one of them"));
            }
        }
        Ok(set)
    }

    /// The set that is active on this thread.
    pub fn current() -> Mistakes {
        Mistakes(CHOSEN.get())
    }

    /// Calls `run` with this set active instead of the current one.
    pub fn during<R>(self, run: impl FnOnce() -> R) -> R {
        let _in_force = self.enter();
        run()
    }

    /// Activates this set until the guard is dropped.
    pub fn enter(self) -> Guard {
        Guard(Mistakes(CHOSEN.replace(self.0)))
    }

    /// The initial set of each thread. Unknown names are ignored, because they may belong to another lab's
    /// copy. If two names apply to a region, the later one wins.
    #[expect(clippy::disallowed_methods, reason = "real nodes get their mistakes from the environment")]
    fn of_process() -> Mistakes {
        let mut set = Mistakes::NONE;
        if cfg!(not(target_family = "wasm")) {
            let names = std::env::var("HA_MISTAKES").unwrap_or_default();
            let names = names.split(',').flat_map(expand);
            names.flat_map(find).for_each(|(region, body)| set.0[region] = body);
        }
        set
    }
}

impl Default for Mistakes {
    fn default() -> Mistakes {
        Mistakes::NONE
    }
}

/// Each region that has a body of this name, with the number of that body. A wrong answer has one region.
fn find(name: &str) -> impl Iterator<Item = (usize, u8)> {
    NAMES.iter().enumerate().filter_map(move |(region, names)| {
        let at = names.iter().position(|known| *known == name)?;
        Some((region, u8::try_from(at + 1).ok()?))
    })
}

/// Restores the previous set when it is dropped.
#[must_use = "the set is in force only while the guard lives"]
pub struct Guard(Mistakes);

impl Drop for Guard {
    fn drop(&mut self) {
        CHOSEN.set(self.0.0);
    }
}

//! Types for the design task of chapter 6: placing keys with minimal movement.

use std::collections::BTreeMap;
use std::fmt;

use core_types::Rng;

use crate::Task;

/// Clients place keys on servers, while servers are added and removed.
#[derive(Debug)]
pub enum MinimalMovement {}

/// The number of keys. The keys are `0..KEYS`.
pub const KEYS: u64 = 1000;

/// A server that keys can be placed on.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Server {
    /// A unique ID, which is never reused.
    pub id: u64,
    /// Gigabytes of memory. The server's share of the keys should be proportional to its size.
    pub size: u64,
}

impl fmt::Debug for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "s{} ({} GB)", self.id, self.size)
    }
}

/// The `id` of the server that a client uses for each key, indexed by key. Build it with `collect()`.
#[derive(Clone, PartialEq, Eq)]
pub struct KeyPlacement(pub Vec<u64>);

impl FromIterator<u64> for KeyPlacement {
    fn from_iter<I: IntoIterator<Item = u64>>(servers: I) -> KeyPlacement {
        KeyPlacement(servers.into_iter().collect())
    }
}

/// Shows how many keys each server has.
impl fmt::Debug for KeyPlacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut counts = BTreeMap::<u64, u64>::new();
        self.0.iter().for_each(|server| *counts.entry(*server).or_default() += 1);
        let counts: Vec<_> = counts.iter().map(|(server, keys)| format!("s{server}: {keys}")).collect();
        f.write_str(&counts.join(", "))
    }
}

/// A deterministic hash of `number`.
pub fn hash(number: u64) -> u64 {
    Rng::new(number).next_u64()
}

impl Task for MinimalMovement {
    /// The current servers, in no particular order. They may be the same as in the last request.
    type Request = Vec<Server>;
    /// Where this client sends each key from now on. A crash erases the report, so a client that restarts
    /// must report again.
    type Report = KeyPlacement;
}

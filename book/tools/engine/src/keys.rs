//! Records which keys each node has in memory, so that the page can draw the writes inside the nodes.

use std::collections::{BTreeMap, BTreeSet};

use core_types::Millis;
use node::Node;
use serde::Serialize;

/// The keys that have appeared in a node's database 0, and those that have disappeared.
#[derive(Serialize)]
pub(crate) struct KeyChange {
    pub(crate) at: u64,
    host: &'static str,
    added: Vec<String>,
    removed: Vec<String>,
}

#[derive(Default)]
pub(crate) struct Keys {
    pub(crate) changes: Vec<KeyChange>,
    /// The keys of each host when it was last inspected, in the order of its keyspace.
    last: BTreeMap<&'static str, Vec<Vec<u8>>>,
}

impl Keys {
    /// Records how a host's keys have changed. A host that is down has no `node`, and so no keys.
    pub(crate) fn look(&mut self, now: Millis, host: &'static str, node: Option<&Node>) {
        let entries = node.into_iter().flat_map(|node| node.keyspace().iter());
        let mut keys = entries.take_while(|(db, ..)| *db == 0).map(|(_, key, _)| key).peekable();
        let last = self.last.entry(host).or_default();
        // A keyspace appends new keys, so usually only the ends of the two lists differ.
        let common = last.iter().take_while(|key| keys.next_if_eq(&key.as_slice()).is_some()).count();
        let old = last.split_off(common);
        last.extend(keys.map(<[u8]>::to_vec));
        let new = &last[common..];
        let (added, removed) = (difference(new, &old), difference(&old, new));
        if !added.is_empty() || !removed.is_empty() {
            self.changes.push(KeyChange { at: now.0, host, added, removed });
        }
    }
}

/// The `keys` that are not among `others`, as text.
fn difference(keys: &[Vec<u8>], others: &[Vec<u8>]) -> Vec<String> {
    let text = |key: &Vec<u8>| String::from_utf8_lossy(key).into_owned();
    let others: BTreeSet<String> = others.iter().map(text).collect();
    keys.iter().map(text).filter(|key| !others.contains(key)).collect()
}

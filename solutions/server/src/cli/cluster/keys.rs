//! Counting and moving the keys of a slot, in all databases.
//!
//! A Redis cluster has only database 0. A Valkey 9 cluster may have more (`cluster-databases`). A slot then
//! has keys in each of them, but `CLUSTER COUNTKEYSINSLOT`, `CLUSTER GETKEYSINSLOT` and `MIGRATE` see only
//! the selected one.

use std::collections::BTreeMap;

use anyhow::{Context, Result, bail};
use bytes::Bytes;
use core_types::{Endpoint, Frame, Slot};

use super::links::{Argv, Links, argv};
use crate::cli::parse_keyspace;

/// How many keys a node has in each database that is not empty.
pub(super) fn databases(links: &mut Links, at: &Endpoint) -> Result<BTreeMap<u32, u64>> {
    Ok(parse_keyspace(&links.text(at, "INFO keyspace")?))
}

/// How many keys a node has in each of these slots, in one database.
fn count_in(links: &mut Links, at: &Endpoint, db: u32, slots: &[Slot]) -> Result<Vec<usize>> {
    let commands = slots.iter().map(|slot| argv(format!("CLUSTER COUNTKEYSINSLOT {slot}"))).collect();
    let count = |(reply, slot)| match reply {
        Frame::Integer(keys) => Ok(usize::try_from(keys).unwrap_or(0)),
        other => bail!("{at} cannot count its keys in slot {slot}: {other:?}"),
    };
    links.call_in(at, db, commands)?.into_iter().zip(slots).map(count).collect()
}

/// How many keys a node has in each of these slots.
pub(super) fn count(links: &mut Links, at: &Endpoint, slots: &[Slot]) -> Result<Vec<usize>> {
    let mut sums = vec![0; slots.len()];
    for db in databases(links, at)?.into_keys() {
        sums.iter_mut().zip(count_in(links, at, db, slots)?).for_each(|(sum, keys)| *sum += keys);
    }
    Ok(sums)
}

/// Fails if `from` has keys of these slots in a database that `to` lacks.
pub(super) fn check_target(links: &mut Links, from: &Endpoint, to: &Endpoint, slots: &[Slot]) -> Result<()> {
    for db in databases(links, from)?.into_keys().filter(|db| *db != 0) {
        if count_in(links, from, db, slots)?.iter().any(|keys| *keys > 0) {
            require_database(links, from, to, db)?;
        }
    }
    Ok(())
}

/// Fails if `to` lacks the database. `MIGRATE` sends the keys even if the target rejects the preceding
/// `SELECT`, so the keys would end up in database 0.
fn require_database(links: &mut Links, from: &Endpoint, to: &Endpoint, db: u32) -> Result<()> {
    let selected = links.call_in(to, db, Vec::new()).map(drop);
    selected.with_context(|| format!("The keys in database {db} of {from} cannot be moved"))
}

/// The migration of one slot's keys in one database.
#[derive(Clone, Copy)]
pub(super) struct KeyMove<'a> {
    pub(super) slot: Slot,
    pub(super) db: u32,
    pub(super) from: &'a Endpoint,
    pub(super) to: &'a Endpoint,
}

impl KeyMove<'_> {
    /// Moves the keys and returns their count. Without `--cluster-replace`, a key that has a different value
    /// on the target is an error. Of two equal copies, the one on `non_owner` is deleted, because a client
    /// may change the owner's copy right after the comparison.
    pub(super) fn run(self, links: &mut Links, non_owner: &Endpoint) -> Result<usize> {
        let KeyMove { slot, db, from, to } = self;
        let call = |links: &mut Links, command| anyhow::Ok(links.call_in(from, db, vec![command])?.remove(0));
        let mut moved = 0;
        loop {
            let list = argv(format!("CLUSTER GETKEYSINSLOT {slot} {}", links.moving.keys));
            let keys: Vec<Bytes> = match call(links, list)? {
                Frame::Array(keys) => {
                    keys.iter().filter_map(Frame::as_bytes).map(Bytes::copy_from_slice).collect()
                }
                other => bail!("{from} cannot list its keys in slot {slot}: {other:?}"),
            };
            if keys.is_empty() {
                return Ok(moved);
            }
            require_database(links, from, to, db)?;
            let send = |links: &mut Links| call(links, migrate(links, to, db, &keys, links.moving.replace));
            let mut reply = send(links)?;
            if matches!(&reply, Frame::Error(why) if why.contains("BUSYKEY")) {
                for key in self.duplicates(links, &keys)? {
                    self.ask(links, non_owner, "DEL", &key)?;
                }
                reply = send(links)?;
            }
            match reply {
                Frame::Error(why) => bail!("{from} could not move keys to {to}: {why}"),
                _ => moved += keys.len(),
            }
        }
    }
}

/// Builds a `MIGRATE` command. It includes our credentials, because the target requires them too.
pub(super) fn migrate(links: &Links, to: &Endpoint, db: u32, keys: &[Bytes], replace: bool) -> Argv {
    let text = |text: &str| text.as_bytes().to_vec();
    let mut command =
        vec![text("MIGRATE"), text(&to.host), text(&to.port.to_string()), text(""), text(&db.to_string())];
    command.push(text(&links.moving.timeout.to_string()));
    if replace {
        command.push(text("REPLACE"));
    }
    let login = &links.login;
    match (&login.user, &login.password) {
        (Some(user), Some(password)) => command.extend(["AUTH2", user, password].map(text)),
        (None, Some(password)) => command.extend(["AUTH", password].map(text)),
        _ => {}
    }
    command.push(text("KEYS"));
    command.extend(keys.iter().map(|key| key.to_vec()));
    command
}

//! Counts keys in slots that a master does not own.
//!
//! Redis 8.8 reports no keys in a slot that it neither owns nor imports, even if an abandoned migration has
//! left some there. Only the total in `INFO keyspace` gives them away.

use anyhow::{Result, bail};
use core_types::{Endpoint, Frame, Slot};

use super::keys;
use super::links::{Links, argv};
use super::member::Member;
use crate::cli::{field, parse_keyspace, text};

/// A way to count a master's keys in each of these slots.
pub(super) type Count = fn(&mut Links, &Member, &[Slot]) -> Result<Vec<usize>>;

/// Counts without changing anything, and fails if the master hides keys.
pub(super) fn count_or_fail(links: &mut Links, master: &Member, slots: &[Slot]) -> Result<Vec<usize>> {
    let at = &master.at;
    if hides_keys(links, at)? {
        bail!(
            "{at} holds keys of slots that it does not own, and does not report which. Unless an atomic \
             migration is running, `fix` with --cluster-search-multiple-owners can collect them."
        );
    }
    keys::count(links, at, slots)
}

/// Counts hidden keys too, by flagging their slots as importing inside a transaction.
pub(super) fn count_all(links: &mut Links, master: &Member, slots: &[Slot]) -> Result<Vec<usize>> {
    if !hides_keys(links, &master.at)? {
        return keys::count(links, &master.at, slots);
    }
    let commands = slots.iter().flat_map(|slot| {
        let count = format!("CLUSTER COUNTKEYSINSLOT {slot}");
        if master.slots.contains(*slot) || master.importing.iter().any(|(open, _)| open == slot) {
            return vec![count];
        }
        let import = format!("CLUSTER SETSLOT {slot} IMPORTING {}", master.id);
        vec![import, count, format!("CLUSTER SETSLOT {slot} STABLE")]
    });
    Ok(counts(&transaction(links, &master.at, commands)?).collect())
}

/// Whether the slots' counts add up to less than the total. A transaction keeps writes from skewing them.
fn hides_keys(links: &mut Links, at: &Endpoint) -> Result<bool> {
    let major = |info: &str| field(info, "redis_version")?.split('.').next()?.parse::<u32>().ok();
    if major(&links.text(at, "INFO server")?) < Some(8) {
        return Ok(false);
    }
    let commands = Slot::all().map(|slot| format!("CLUSTER COUNTKEYSINSLOT {slot}"));
    let replies = transaction(links, at, commands.chain(["INFO keyspace".to_owned()]))?;
    let info = replies.last().map(text).unwrap_or_default();
    Ok(parse_keyspace(&info).values().sum::<u64>() > counts(&replies).sum::<usize>() as u64)
}

fn counts(replies: &[Frame]) -> impl Iterator<Item = usize> {
    replies.iter().filter_map(|reply| match reply {
        Frame::Integer(keys) => usize::try_from(*keys).ok(),
        _ => None,
    })
}

fn transaction(
    links: &mut Links,
    at: &Endpoint,
    commands: impl Iterator<Item = String>,
) -> Result<Vec<Frame>> {
    links.must(at, "MULTI")?;
    links.call_in(at, 0, commands.map(argv).collect())?;
    let Frame::Array(replies) = links.must(at, "EXEC")? else {
        bail!("{at} sent an invalid reply to EXEC");
    };
    match replies.iter().find(|reply| matches!(reply, Frame::Error(_))) {
        Some(Frame::Error(why)) => bail!("{at} cannot count its keys: {why}"),
        _ => Ok(replies),
    }
}

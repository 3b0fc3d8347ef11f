//! Compares the two copies of a key after `MIGRATE` has replied `BUSYKEY`.

use anyhow::{Result, bail};
use bytes::Bytes;
use core_types::{Endpoint, Frame, show_bytes};

use super::keys::KeyMove;
use super::links::{Links, argv};

impl KeyMove<'_> {
    /// Returns those of `keys` that both nodes have. Fails if their values differ, because only a person can
    /// tell which one is right.
    pub(super) fn duplicates(self, links: &mut Links, keys: &[Bytes]) -> Result<Vec<Bytes>> {
        let KeyMove { slot, from, to, .. } = self;
        let (mut equal, mut different) = (Vec::new(), Vec::new());
        for key in keys {
            // The failed `MIGRATE` has moved the other keys of its batch.
            let Frame::Bulk(one) = self.ask(links, from, "DUMP", key)? else { continue };
            let Frame::Bulk(other) = self.ask(links, to, "DUMP", key)? else { continue };
            if one == other || self.contents(links, from, key)? == self.contents(links, to, key)? {
                equal.push(key.clone());
            } else {
                different.push(format!("    {}", show_bytes(key)));
            }
        }
        if different.is_empty() {
            return Ok(equal);
        }
        bail!(
            "{from} and {to} both hold keys of slot {slot}, with different values. Check these keys:\n{}\n\
             Use `fix` with --cluster-replace to keep the values of {from}, or delete the wrong copies first.",
            different.join("\n")
        )
    }

    /// A key's type and elements, in a canonical order. Equal values can have different dumps, because a dump
    /// depends on the server's version, the encoding, and the order of a hash table.
    fn contents(self, links: &mut Links, at: &Endpoint, key: &[u8]) -> Result<Vec<Frame>> {
        let kind = self.ask(links, at, "TYPE", key)?;
        // For an unordered type, how many elements of the reply form one entry.
        let (command, entry_len) = match kind.as_bytes().unwrap_or_default() {
            b"string" => ("GET", None),
            b"list" => ("LRANGE 0 -1", None),
            b"zset" => ("ZRANGE 0 -1 WITHSCORES", None),
            b"set" => ("SMEMBERS", Some(1)),
            b"hash" => ("HGETALL", Some(2)),
            _ => ("DUMP", None),
        };
        let mut contents = vec![kind];
        match (self.ask(links, at, command, key)?, entry_len) {
            (Frame::Array(elements), Some(len)) => {
                let mut entries: Vec<&[Frame]> = elements.chunks(len).collect();
                entries.sort_by_key(|entry| entry[0].as_bytes());
                contents.extend(entries.concat());
            }
            (value, _) => contents.push(value),
        }
        Ok(contents)
    }

    /// Runs a command with `key` as its first argument. Sends `ASKING` first, which an importing node needs
    /// and the owner ignores.
    pub(super) fn ask(self, links: &mut Links, at: &Endpoint, command: &str, key: &[u8]) -> Result<Frame> {
        let mut args = argv(command);
        args.insert(1, key.to_vec());
        match links.call_in(at, self.db, vec![argv("ASKING"), args])?.remove(1) {
            // A migrating node redirects if it lacks the key.
            Frame::Error(why) if why.starts_with("ASK ") => Ok(Frame::Null),
            Frame::Error(why) => {
                bail!("{at} refuses `{command}` for a key that may be on two nodes: {why}")
            }
            reply => Ok(reply),
        }
    }
}

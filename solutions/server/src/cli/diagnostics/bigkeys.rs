//! `--bigkeys` and `--memkeys`: the biggest key of each type, and how the keys spread over the types.

use std::collections::BTreeMap;

use anyhow::{Result, bail};
use bytes::Bytes;
use core_types::Frame;

use super::scan::Scan;
use super::{DiagnosticOptions, ask_all, shown};
use crate::cli::client::Client;

/// How the size of a key is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum By {
    /// Bytes for a string, and the number of elements for other types.
    Elements,
    /// `MEMORY USAGE`, estimated from `samples` elements.
    Memory { samples: Option<u64> },
}

/// A value type: its name, the command that returns its size, and the unit of that size.
struct Type {
    name: &'static str,
    command: &'static str,
    unit: &'static str,
}

const TYPES: [Type; 6] = [
    Type { name: "list", command: "LLEN", unit: "items" },
    Type { name: "hash", command: "HLEN", unit: "fields" },
    Type { name: "string", command: "STRLEN", unit: "bytes" },
    Type { name: "stream", command: "XLEN", unit: "entries" },
    Type { name: "set", command: "SCARD", unit: "members" },
    Type { name: "zset", command: "ZCARD", unit: "members" },
];

#[derive(Default)]
struct Tally {
    keys: u64,
    total: u64,
    biggest: u64,
    key: Option<Bytes>,
}

#[derive(Default)]
struct Tallies {
    by_type: BTreeMap<String, Tally>,
    keys: u64,
    key_bytes: u64,
}

/// The number of keys between two progress lines.
const PROGRESS: u64 = 1_000_000;

pub(super) fn run(client: &mut Client, by: By, options: &DiagnosticOptions) -> Result<()> {
    let mut scan = Scan::for_summary(client, "biggest keys", options)?;
    let mut found = Tallies::default();
    while let Some(keys) = scan.next_batch(client)? {
        found.measure(client, &keys, by, scan.percent(found.keys))?;
    }
    scan.begin_summary(found.keys);
    found.print_summary(by);
    Ok(())
}

impl By {
    /// The command that measures a key of this type. `None` if the type is unknown.
    fn query<'a>(self, kind: &str, key: &'a [u8], samples: &'a [u8]) -> Option<Vec<&'a [u8]>> {
        match self {
            By::Elements => Some(vec![known(kind)?.command.as_bytes(), key]),
            By::Memory { samples: None } => Some(vec![b"MEMORY", b"USAGE", key]),
            By::Memory { .. } => Some(vec![b"MEMORY", b"USAGE", key, b"SAMPLES", samples]),
        }
    }

    fn unit(self, kind: &str) -> &'static str {
        match self {
            By::Elements => known(kind).map_or("?", |kind| kind.unit),
            By::Memory { .. } => "bytes",
        }
    }
}

fn known(kind: &str) -> Option<&'static Type> {
    TYPES.iter().find(|known| known.name == kind)
}

impl Tallies {
    fn measure(&mut self, client: &mut Client, keys: &[Bytes], by: By, percent: f64) -> Result<()> {
        let queries: Vec<Vec<&[u8]>> = keys.iter().map(|key| vec![&b"TYPE"[..], key]).collect();
        let kinds = ask_all(client, &queries)?.iter().map(type_of).collect::<Result<Vec<_>>>()?;
        let samples = match by {
            By::Memory { samples: Some(count) } => count.to_string(),
            _ => String::new(),
        };
        let (mut asked, mut queries) = (Vec::new(), Vec::new());
        // A key that was deleted after the scan has the type `none`.
        for (key, kind) in keys.iter().zip(&kinds).filter(|(_, kind)| *kind != "none") {
            match by.query(kind, key, samples.as_bytes()) {
                Some(query) => {
                    asked.push((key, kind));
                    queries.push(query);
                }
                None => self.add(key, kind, Some(0), by, percent),
            }
        }
        for ((key, kind), reply) in asked.into_iter().zip(ask_all(client, &queries)?) {
            self.add(key, kind, size_of(&reply)?, by, percent);
        }
        Ok(())
    }

    /// `size` is `None` if the key was deleted or changed its type after `TYPE`.
    fn add(&mut self, key: &Bytes, kind: &str, size: Option<u64>, by: By, percent: f64) {
        let Some(size) = size else { return };
        let tally = self.by_type.entry(kind.to_string()).or_default();
        tally.keys += 1;
        tally.total += size;
        self.keys += 1;
        self.key_bytes += key.len() as u64;
        if size > tally.biggest {
            (tally.biggest, tally.key) = (size, Some(key.clone()));
            let (name, unit) = (shown(key), by.unit(kind));
            outln!("[{percent:05.2}%] Biggest {kind:<6} found so far '{name}' with {size} {unit}");
        }
        if self.keys.is_multiple_of(PROGRESS) {
            outln!("[{percent:05.2}%] Sampled {} keys so far", self.keys);
        }
    }

    fn print_summary(&self, by: By) {
        outln!(
            "Total key length in bytes is {} (avg len {:.2})\n",
            self.key_bytes,
            ratio(self.key_bytes, self.keys)
        );
        for (kind, tally) in self.in_order() {
            if let Some(key) = &tally.key {
                let (name, size) = (shown(key), tally.biggest);
                outln!("Biggest {kind:>6} found '{name}' has {size} {}", by.unit(kind));
            }
        }
        outln!("");
        let empty = Tally::default();
        let absent =
            TYPES.iter().filter(|kind| !self.by_type.contains_key(kind.name)).map(|kind| (kind.name, &empty));
        for (kind, tally) in self.in_order().chain(absent) {
            let share = 100.0 * ratio(tally.keys, self.keys);
            let Tally { keys, total, .. } = tally;
            let (unit, average) = (by.unit(kind), ratio(*total, *keys));
            outln!("{keys} {kind}s with {total} {unit} ({share:05.2}% of keys, avg size {average:.2})");
        }
    }

    /// The statistics by type, known types first.
    fn in_order(&self) -> impl Iterator<Item = (&str, &Tally)> {
        let known_ones = TYPES.iter().filter_map(|kind| Some((kind.name, self.by_type.get(kind.name)?)));
        let others = self.by_type.iter().filter(|(kind, _)| known(kind).is_none());
        known_ones.chain(others.map(|(kind, tally)| (kind.as_str(), tally)))
    }
}

fn ratio(part: u64, of: u64) -> f64 {
    if of == 0 { 0.0 } else { part as f64 / of as f64 }
}

fn type_of(reply: &Frame) -> Result<String> {
    match (reply, reply.as_bytes()) {
        (Frame::Error(why), _) => bail!("TYPE returned an error: {why}"),
        (_, Some(name)) => Ok(String::from_utf8_lossy(name).into_owned()),
        (_, None) => bail!("the reply to TYPE is not a string"),
    }
}

fn size_of(reply: &Frame) -> Result<Option<u64>> {
    match reply {
        Frame::Integer(size) => Ok(Some(size.unsigned_abs())),
        Frame::Error(why) if !why.starts_with("WRONGTYPE") => bail!("cannot measure a key: {why}"),
        _ => Ok(None),
    }
}

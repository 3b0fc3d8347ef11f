//! A cluster with skewed data, which the learner inspects with a limited number of commands.

mod skewed;

use std::collections::BTreeMap;

use core_types::{Broken, Endpoint, Frame, Millis, Slot};
use drill::{Move, Probe};
use node::layers::redirection::transfer::Transfer;
use node::layers::sharding::key_slot;
use node::layers::wire::FrameDecoder;

use super::Cluster;
use crate::nodes::clusters::Mover;
use crate::nodes::{PORT, rules};

pub use skewed::SkewedCluster;

/// How far a master's memory may exceed the bound after rebalancing, in percent.
pub const SLACK: u64 = 10;
/// The maximum share of all memory that a plan may move, in percent.
pub const MOVED: u64 = 50;
/// The maximum number of keys per listing command. Listing keys blocks the node's other clients.
pub const PAGE: u64 = 100;

/// The allowed commands. Others are not sent.
const ALLOWED: [&str; 21] = [
    "CLUSTER COUNTKEYSINSLOT",
    "CLUSTER GETKEYSINSLOT",
    "CLUSTER INFO",
    "CLUSTER KEYSLOT",
    "CLUSTER MYID",
    "CLUSTER NODES",
    "CLUSTER SHARDS",
    "CLUSTER SLOTS",
    "DBSIZE",
    "HLEN",
    "INFO",
    "LLEN",
    "MEMORY USAGE",
    "OBJECT ENCODING",
    "OBJECT FREQ",
    "PING",
    "RANDOMKEY",
    "SCAN",
    "SCARD",
    "TYPE",
    "ZCARD",
];

/// The actual distribution of the data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Truth {
    /// For each slot with keys: its owner, its number of keys, and their memory in bytes.
    pub slots: BTreeMap<Slot, (usize, usize, u64)>,
    /// The key that takes the most memory, and its size in bytes.
    pub big: (String, u64),
    /// The most accessed key, and its access counter.
    pub hot: (String, u64),
}

impl Truth {
    /// The memory of each master's keys, in bytes, once these slots have moved.
    pub fn loads(&self, masters: usize, moves: &[Move]) -> Vec<u64> {
        let mut loads = vec![0; masters];
        for (slot, (owner, _, bytes)) in &self.slots {
            let moved = moves.iter().find(|one| one.slot == *slot);
            let index = moved.map_or(*owner, |one| one.to);
            loads[index.min(masters - 1)] += bytes;
        }
        loads
    }

    /// The target for a master's memory: an equal share, or the size of the largest slot if that is greater.
    pub fn bound(&self, masters: usize) -> u64 {
        let total: u64 = self.slots.values().map(|(.., bytes)| bytes).sum();
        let heaviest = self.slots.values().map(|(.., bytes)| *bytes).max().unwrap_or(0);
        (total / masters as u64).max(heaviest)
    }

    /// The `count` slots with the most keys.
    pub fn heavy(&self, count: usize) -> Vec<Slot> {
        let mut slots: Vec<(usize, Slot)> =
            self.slots.iter().map(|(slot, (_, keys, _))| (*keys, *slot)).collect();
        slots.sort_unstable_by(|one, other| other.cmp(one));
        slots.into_iter().take(count).map(|(_, slot)| slot).collect()
    }
}

/// A [`Probe`] that counts and limits commands.
pub struct Asker<'c, 't> {
    cluster: &'c mut Cluster<'t>,
    left: usize,
    asked: usize,
    refused: Vec<String>,
    /// The last `SCAN` cursor that each master returned.
    cursors: BTreeMap<usize, String>,
}

impl<'c, 't> Asker<'c, 't> {
    /// Creates a probe that allows `budget` commands.
    pub fn new(cluster: &'c mut Cluster<'t>, budget: usize) -> Asker<'c, 't> {
        Asker { cluster, left: budget, asked: 0, refused: Vec::new(), cursors: BTreeMap::new() }
    }

    /// The number of requested commands, including refused ones.
    pub fn asked(&self) -> usize {
        self.asked
    }

    /// The reasons for refused commands, in order.
    pub fn refused(&self) -> &[String] {
        &self.refused
    }

    /// A master with an unfinished `SCAN`, if there is one.
    pub fn unfinished(&self) -> Option<usize> {
        self.cursors.iter().find(|(_, cursor)| *cursor != "0").map(|(master, _)| *master)
    }

    fn refuse(&mut self, why: String) -> Frame {
        // Limit the list, so that an endless loop cannot exhaust memory.
        if self.refused.len() < 100 {
            self.refused.push(why.clone());
        }
        Frame::Error(format!("NOTSENT {why}"))
    }
}

impl Probe for Asker<'_, '_> {
    fn masters(&self) -> usize {
        self.cluster.map.shards.len()
    }

    fn call(&mut self, master: usize, command: &str) -> Frame {
        self.asked += 1;
        let Some(left) = self.left.checked_sub(1) else {
            return self.refuse("no command is left".into());
        };
        self.left = left;
        if master >= self.masters() {
            return self.refuse(format!("there is no master {master}"));
        }
        if let Some(why) = objection(command) {
            return self.refuse(why);
        }
        let answer = self.cluster.frame(master, command);
        if command.get(..4).is_some_and(|word| word.eq_ignore_ascii_case("SCAN"))
            && let Frame::Array(page) = &answer
            && let Some(cursor) = page.first().and_then(Frame::as_bytes)
        {
            self.cursors.insert(master, String::from_utf8_lossy(cursor).into_owned());
        }
        answer
    }

    fn left(&self) -> usize {
        self.left
    }
}

/// The reason to refuse a command, if there is one.
fn objection(command: &str) -> Option<String> {
    let words: Vec<String> = command.split_whitespace().map(str::to_ascii_uppercase).collect();
    let first = words.first().map_or("", String::as_str);
    let two = words.get(..2).map(|words| words.join(" ")).unwrap_or_default();
    if !ALLOWED.contains(&first) && !ALLOWED.contains(&two.as_str()) {
        let shown = if two.starts_with("CLUSTER") || two.starts_with("OBJECT") { &two } else { first };
        return Some(match first {
            "KEYS" => "KEYS holds up all clients until it has seen every key".into(),
            _ => format!("{shown:.40} is none of the commands that only look"),
        });
    }
    // `SCAN 0 COUNT 100`, `CLUSTER GETKEYSINSLOT 1 100`
    let count = match first {
        "SCAN" => words.iter().position(|word| word == "COUNT").and_then(|index| words.get(index + 1)),
        "CLUSTER" if two.ends_with("GETKEYSINSLOT") => words.get(3),
        _ => None,
    };
    let many = count.and_then(|count| count.parse::<u64>().ok()).is_some_and(|count| count > PAGE);
    many.then(|| format!("more than {PAGE} keys at a time hold up other clients"))
}

impl Cluster<'_> {
    /// Returns a master's reply, or an error frame if it gives none.
    fn frame(&mut self, master: usize, command: &str) -> Frame {
        let reply = self.playback.world.order(self.playback.nodes[master], command).unwrap_or_default();
        let mut bytes = bytes::BytesMut::from(reply.as_bytes());
        let nothing = || Frame::Error("ERR no answer".into());
        FrameDecoder::new().decode(&mut bytes).ok().flatten().unwrap_or_else(nothing)
    }

    fn number(&mut self, master: usize, command: &str) -> u64 {
        match self.frame(master, command) {
            Frame::Integer(number) => number.unsigned_abs(),
            _ => 0,
        }
    }

    /// Measures the actual distribution from every key of every master.
    pub fn truth(&mut self) -> Truth {
        let mut truth = Truth::default();
        for master in 0..self.map.shards.len() {
            for key in self.keys_of(master) {
                let bytes = self.number(master, &format!("MEMORY USAGE {key}"));
                let used = self.number(master, &format!("OBJECT FREQ {key}"));
                let entry = truth.slots.entry(key_slot(key.as_bytes())).or_insert((master, 0, 0));
                (entry.1, entry.2) = (entry.1 + 1, entry.2 + bytes);
                if bytes > truth.big.1 {
                    truth.big = (key.clone(), bytes);
                }
                if used > truth.hot.1 {
                    truth.hot = (key, used);
                }
            }
        }
        truth
    }

    fn keys_of(&self, master: usize) -> Vec<String> {
        let node = rules::node(&self.playback.world, self.playback.nodes[master]);
        let keys = node.into_iter().flat_map(|node| node.keyspace().db(0).iter());
        keys.map(|(key, _)| String::from_utf8_lossy(key).into_owned()).collect()
    }

    /// Performs these slot migrations in order, and returns the memory of each master's keys afterwards.
    ///
    /// # Errors
    /// If a migration does not finish.
    pub fn carry_out(&mut self, moves: &[Move]) -> Result<Vec<u64>, Broken> {
        let world = &mut self.playback.world;
        let nodes: Vec<Endpoint> =
            self.playback.nodes.iter().map(|host| Endpoint::new(host.ip(), PORT)).collect();
        let mover = world.add("operator", &[], move |boot| Mover::new(nodes.clone(), boot));
        world.start(mover)?;
        for one in moves {
            let others =
                (0..self.map.shards.len()).filter(|index| ![one.from, one.to].contains(index)).collect();
            let ids = [one.from, one.to].map(|index| self.layout.0[index].id);
            let transfer = Transfer::new(one.slot, one.from, one.to, others);
            world.act(mover, |mover: &mut Mover, io| mover.give(io.now(), transfer, ids))?;
        }
        const ARRIVE: &str = "slots that are moved arrive (a fault of the workbook)";
        let idle = |world: &crate::World<'_>| world.get::<Mover>(mover).is_some_and(Mover::is_idle);
        world.run_to(Millis::from_secs(600), ARRIVE, idle)?;
        let given_up = world.get::<Mover>(mover).map_or(0, Mover::given_up);
        if given_up > 0 {
            return Err(Broken::new(ARRIVE, format!("{given_up} did not")));
        }
        let truth = self.truth();
        Ok(truth.loads(self.map.shards.len(), &[]))
    }
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    #[test]
    fn slow_commands_and_write_commands_are_refused() {
        for command in [
            "KEYS *",
            "SCAN 0 COUNT 101",
            "cluster getkeysinslot 5 1000",
            "SET a b",
            "CLUSTER RESET",
            "",
            "FLUSHALL",
        ] {
            assert!(objection(command).is_some(), "{command}");
        }
        for command in
            ["SCAN 0", "scan 0 count 100 match *", "CLUSTER GETKEYSINSLOT 5 100", "OBJECT FREQ a", "DBSIZE"]
        {
            assert_eq!(objection(command), None, "{command}");
        }
    }

    #[test]
    fn commands_beyond_the_budget_are_refused() {
        let mut skewed = SkewedCluster::build(1).expect("no rule is broken");
        let mut asker = Asker::new(&mut skewed.cluster, 2);
        assert_matches!(asker.call(0, "DBSIZE"), Frame::Integer(_));
        assert_matches!(asker.call(9, "DBSIZE"), Frame::Error(_));
        assert_eq!(asker.call(0, "DBSIZE"), Frame::Error("NOTSENT no command is left".into()));
        assert_eq!((asker.left(), asker.asked(), asker.refused().len()), (0, 3, 2));
    }

    #[test]
    fn skewed_data_has_heavy_slots_a_big_key_and_a_hot_key() {
        for seed in 0..10 {
            let mut skewed = SkewedCluster::build(seed).expect("no rule is broken");
            let truth = skewed.cluster.truth();
            let masters = skewed.cluster.map.shards.len();
            let count = |slot: &Slot| truth.slots[slot].1;
            let heavy = truth.heavy(4);
            assert!(count(&heavy[2]) > 2 * count(&heavy[3]), "seed {seed}: {heavy:?}");
            assert_eq!((&truth.big.0, &truth.hot.0), (&skewed.big, &skewed.hot), "seed {seed}: {truth:?}");
            let loads = truth.loads(masters, &[]);
            // The imbalance must be large enough that an empty plan fails.
            assert!(loads.iter().max() > Some(&(truth.bound(masters) * 11 / 10)), "seed {seed}: {loads:?}");
        }
    }
}

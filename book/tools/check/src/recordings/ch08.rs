//! Recordings for chapter 8: a slot that moves while a client reads from it, and a rebalance plan.
//!
//! The nodes are simple models, but the lab's functions make all decisions: a node's replies, the effect of
//! `SETSLOT`, the client's redirections, and the next migration command.

use std::collections::BTreeMap;

use bytes::Bytes;
use core_types::{Endpoint, Millis, Slot, SlotSet};
use sim::Trace;
use solution_8::{
    Answer, Cache, CommandInfo, InFlightRequest, KeyCounts, MigrationFlags, Next, NodeCommand, NodeReply,
    Progress, Serving, SetSlot, Shard, SlotState, Topology, Transfer, View, WeightedMaster, rebalance, route,
};

use book_preprocessor::data::{Cell, Recording, Table, Unit};

pub(super) fn all() -> Vec<(&'static str, Recording)> {
    vec![("ch08-one-slot-moves", one_slot_moves().into()), ("ch08-rebalance", rebalanced().into())]
}

const SLOT: u16 = 9252;

/// A model of a master with a single slot.
struct Node {
    name: &'static str,
    port: u16,
    state: SlotState<u16>,
    keys: BTreeMap<&'static str, &'static str>,
}

/// A node's reply to a client.
enum Sent {
    Value(&'static str),
    Error(String),
}

impl Node {
    fn new(name: &'static str, port: u16) -> Node {
        let state = SlotState { me: port, owner: Some(7001), migration: MigrationFlags::STABLE, keys: 0 };
        Node { name, port, state, keys: BTreeMap::new() }
    }

    fn get(&self, key: &'static str, asking: bool) -> Sent {
        let slot = Slot::new(SLOT).expect("in range");
        let view = View {
            me: self.port,
            my_master: None,
            owner: self.state.owner,
            migration: self.state.migration,
            serving: Serving::All,
        };
        let asked = CommandInfo { asking, ..CommandInfo::for_slots([slot], false) };
        let here = usize::from(self.keys.contains_key(key));
        let route = route(&asked, &view, || KeyCounts { present: here, missing: 1 - here });
        match route.error(slot, |&port| Endpoint::new("", port)) {
            None => Sent::Value(self.keys.get(key).unwrap_or(&"(nil)")),
            Some(error) => Sent::Error(error),
        }
    }

    fn set_slot(&mut self, command: SetSlot<u16>) -> NodeReply {
        self.state.keys = self.keys.len();
        self.state.set_slot(command).map_or(NodeReply::Error, |_| NodeReply::Ok)
    }
}

/// The run as it is being recorded. Each message takes a millisecond.
struct Migration {
    trace: Trace,
    now: u64,
    nodes: [Node; 2],
    cache: Cache,
    transfer: Transfer<u16>,
}

impl Migration {
    fn new() -> Migration {
        let slot = Slot::new(SLOT).expect("in range");
        let mut trace = Trace::new("Slot 9252 moves from A to B");
        for host in ["client", "A", "B", "tool"] {
            trace.host(host);
        }
        let mut nodes = [Node::new("A", 7001), Node::new("B", 7002)];
        nodes[0].keys.extend([("{key:test:2}a", "1"), ("{key:test:2}b", "2")]);
        let mut cache = Cache::new([]);
        let range = core_types::SlotRange { first: slot, last: slot };
        let shard = Shard { master: Endpoint::new("", 7001), ranges: vec![range], replicas: Vec::new() };
        cache.reload(&Topology { shards: vec![shard] });
        Migration { trace, now: 0, nodes, cache, transfer: Transfer::new(slot, 7001, 7002, Vec::new()) }
    }

    fn node(&mut self, port: u16) -> &mut Node {
        &mut self.nodes[usize::from(port - 7001)]
    }

    fn message(&mut self, from: &str, to: &str, label: impl Into<String>) {
        let id = self.trace.send(Millis(self.now), from, to, label);
        self.now += 1;
        self.trace.receive(Millis(self.now), id);
    }

    /// The client reads a key, and follows all redirections.
    fn read(&mut self, key: &'static str) {
        let short = &key[key.len() - 1..];
        let mut in_flight = self.cache.send(Slot::new(SLOT)).expect("a node is known");
        loop {
            let InFlightRequest { to, asking, .. } = &in_flight;
            let (port, asking) = (to.port, *asking);
            let name = self.node(port).name;
            let request = if asking { format!("ASKING, GET {short}") } else { format!("GET {short}") };
            self.message("client", name, request);
            let answer = match self.node(port).get(key, asking) {
                Sent::Value(value) => {
                    self.message(name, "client", value);
                    Answer::Reply
                }
                Sent::Error(error) => {
                    self.message(name, "client", format!("-{error}"));
                    solution_8::parse_error(&error, &Endpoint::new("", port))
                }
            };
            let known = self.cache.masters.clone();
            let next = self.cache.answered(&mut in_flight, &answer);
            if self.cache.masters != known {
                self.trace.state(Millis(self.now), "client", "9252 is at A ⇨ 9252 is at B");
            }
            if next == Next::Done {
                break;
            }
        }
        self.now += 1;
    }

    /// The migration tool sends its next command, and handles the reply.
    fn direct(&mut self) -> Progress {
        let order = self.transfer.next_command().expect("it is not done");
        let reply = match order {
            NodeCommand::Importing { at, from } => self.set_slot(at, "IMPORTING A", SetSlot::Importing(from)),
            NodeCommand::Migrating { at, to } => self.set_slot(at, "MIGRATING B", SetSlot::Migrating(to)),
            NodeCommand::Node { at, owner } => self.set_slot(at, "NODE B", SetSlot::Node(owner)),
            NodeCommand::GetKeys { at } => {
                let name = self.node(at).name;
                self.message("tool", name, "GETKEYSINSLOT 1");
                let first = self.node(at).keys.keys().next().copied();
                self.message(name, "tool", first.map_or("no keys", |key| &key[key.len() - 1..]));
                NodeReply::Keys(first.into_iter().map(|key| Bytes::from_static(key.as_bytes())).collect())
            }
            NodeCommand::MigrateKeys { at, to, keys, .. } => self.migrate(at, to, &keys),
        };
        let progress = self.transfer.answered(reply);
        self.now += 1;
        progress
    }

    fn set_slot(&mut self, at: u16, label: &str, command: SetSlot<u16>) -> NodeReply {
        let name = self.node(at).name;
        self.message("tool", name, format!("SETSLOT {label}"));
        let before = state_label(&self.node(at).state);
        let reply = self.node(at).set_slot(command);
        let after = state_label(&self.node(at).state);
        self.trace.state(Millis(self.now), name, format!("{before} ⇨ {after}"));
        self.message(name, "tool", "OK");
        reply
    }

    fn migrate(&mut self, at: u16, to: u16, keys: &[Bytes]) -> NodeReply {
        let (source, target) = (self.node(at).name, self.node(to).name);
        for key in keys {
            let moving = self.node(at).keys.keys().find(|have| have.as_bytes() == &key[..]).copied();
            let Some(key) = moving else { continue };
            let short = &key[key.len() - 1..];
            self.message("tool", source, format!("MIGRATE {short}"));
            self.message(source, target, format!("RESTORE-ASKING {short}"));
            if let Some(value) = self.node(at).keys.get(key).copied() {
                self.node(to).keys.insert(key, value);
            }
            self.message(target, source, "OK");
            self.node(at).keys.remove(key);
            self.message(source, "tool", "OK");
        }
        NodeReply::Ok
    }
}

/// A slot with two keys moves, and a client reads between the migration commands.
fn one_slot_moves() -> Trace {
    let (a, b) = ("{key:test:2}a", "{key:test:2}b");
    let mut migration = Migration::new();
    migration.direct();
    migration.direct();
    migration.read(a);
    migration.direct();
    migration.direct();
    migration.read(a);
    migration.read(b);
    while migration.transfer.moved < 2 {
        migration.direct();
    }
    while migration.direct() != Progress::Done {}
    migration.read(a);
    migration.read(b);
    migration.trace
}

fn state_label(state: &SlotState<u16>) -> &'static str {
    match (state.owner == Some(state.me), state.migration.to.is_some(), state.migration.from.is_some()) {
        (true, false, _) => "mine",
        (true, true, _) => "mine, leaving",
        (false, _, true) => "A's, arriving",
        (false, _, false) if state.owner == Some(7001) => "A's",
        (false, _, false) => "B's",
    }
}

/// Rebalances three equal masters and an empty one, with three sets of weights.
fn rebalanced() -> Table {
    let mut table = Table::new(
        "Slots before and after",
        &[
            ("node", Unit::Number),
            ("before", Unit::Number),
            ("after, equal weights", Unit::Number),
            ("after, D has weight 2", Unit::Number),
            ("after, A has weight 0", Unit::Number),
        ],
    );
    let before = [("A", 5462), ("B", 5461), ("C", 5461), ("D", 0)];
    let plan = |weights: [f32; 4]| {
        let mut next = 0;
        let mut counts: Vec<i64> = Vec::new();
        let mut shares = Vec::new();
        for (node, (&(_, count), weight)) in before.iter().zip(weights).enumerate() {
            let slots: SlotSet = (next..next + count).filter_map(Slot::new).collect();
            next += count;
            counts.push(i64::from(count));
            shares.push(WeightedMaster { node, slots, weight });
        }
        for portion in rebalance(&shares, 2.0) {
            counts[portion.from] -= portion.count as i64;
            counts[portion.to] += portion.count as i64;
        }
        counts
    };
    let columns = [plan([1.0; 4]), plan([1.0, 1.0, 1.0, 2.0]), plan([0.0, 1.0, 1.0, 1.0])];
    for (index, (name, count)) in before.iter().enumerate() {
        let after = |column: usize| Cell::from(columns[column][index] as u64);
        table = table.row([Cell::from(*name), Cell::from(u64::from(*count)), after(0), after(1), after(2)]);
    }
    table
}

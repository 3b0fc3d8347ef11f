//! A model of Redis Cluster. Its faults advance with the program's requests, not with time.

use std::collections::{BTreeMap, BTreeSet};
use std::mem;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Instant;

use kit::Frame;

use super::topology::{NODES, SEED, Topology, key_slot, node_id};
use crate::{Conn, Listener, Result, Run};

/// The running nodes. The messages call each by its port, as redirections do.
pub(super) struct Cluster {
    model: Arc<Mutex<Model>>,
    listeners: BTreeMap<usize, Listener>,
}

pub(super) struct Model {
    run: Run,
    pub(super) topology: Topology,
    /// The data of all nodes. The topology decides which node may serve a key.
    pub(super) data: BTreeMap<String, String>,
    /// The keys of the migrating slot that its owner still has.
    pub(super) unmigrated: BTreeSet<String>,
    pub(super) faults: Faults,
    pub(super) seen: Seen,
}

#[derive(Default)]
pub(super) struct Faults {
    /// When the first node gets a command for a slot that it owns, that slot has just moved to the second.
    pub(super) next_move: Option<(usize, usize)>,
    /// An error, and how many more commands are refused with it.
    pub(super) refusals: (&'static str, usize),
    /// What happens to the next command that reaches the right node.
    pub(super) loss: Option<Loss>,
    pub(super) is_seed_frozen: bool,
    /// How many more requests are answered before the seed's replica is promoted.
    election: Option<usize>,
}

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Loss {
    /// The connection closes before the command is executed.
    Request,
    /// The connection closes after the command is executed.
    Reply,
    /// The reply is delayed until the program uses the connection again.
    LateReply,
}

/// What the nodes have seen since the last line was typed.
#[derive(Default)]
pub(super) struct Seen {
    pub(super) map_request: bool,
    pub(super) keyslot_request: bool,
    pub(super) moved: bool,
    pub(super) refusals: Vec<Instant>,
    ask: bool,
    /// The writes that have reached the right node.
    writes: BTreeSet<String>,
    loss: Option<Loss>,
}

impl Cluster {
    pub(super) fn start(run: &Run) -> Result<Cluster> {
        let ports = (0..NODES).map(|_| run.free_port()).collect::<Result<Vec<u16>>>()?;
        let (data, unmigrated, faults, seen) = Default::default();
        let topology = Topology::new(ports.clone());
        let model =
            Arc::new(Mutex::new(Model { run: run.clone(), topology, data, unmigrated, faults, seen }));
        let mut listeners = BTreeMap::new();
        for (node, port) in ports.into_iter().enumerate() {
            let model = Arc::clone(&model);
            listeners
                .insert(node, run.listen(&port.to_string(), port, move |conn| serve(&model, node, conn))?);
        }
        Ok(Cluster { model, listeners })
    }

    pub(super) fn model(&self) -> MutexGuard<'_, Model> {
        self.model.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Kills the first master. The others keep naming it for a few requests, as they do until an election.
    pub(super) fn kill_seed(&mut self) {
        self.listeners.remove(&SEED);
        let mut model = self.model();
        model.run.note(&format!("the master {} is killed", model.topology.ports[SEED]));
        model.faults.election = Some(3);
    }
}

fn serve(model: &Mutex<Model>, node: usize, conn: &Conn) {
    let (mut asking, mut late_reply) = (false, None);
    while let Some(words) = conn.read_command() {
        if let Some(reply) = late_reply.take() {
            conn.send(&reply);
        }
        let mut model = model.lock().unwrap_or_else(PoisonError::into_inner);
        if node == SEED && model.faults.is_seed_frozen {
            continue;
        }
        model.advance_election();
        let command = Vec::from_iter(words.iter().map(String::as_str));
        let was_asking = mem::replace(&mut asking, command == ["ASKING"]);
        let (reply, loss) = match command[..] {
            ["GET" | "INCR" | "DEL", key] | ["SET", key, _] => match model.refuse(node, key, was_asking) {
                Some(error) => (Frame::Error(error), None),
                None => model.accept(&command),
            },
            _ => (model.answer(node, &command), None),
        };
        drop(model);
        match loss {
            None => conn.send(&reply),
            Some(Loss::LateReply) => late_reply = Some(reply),
            Some(Loss::Request | Loss::Reply) => return,
        }
    }
}

impl Model {
    pub(super) fn move_slot(&mut self, slot: usize, owner: usize) {
        self.run.note(&format!("slot {slot} now belongs to {}", self.topology.ports[owner]));
        self.topology.owners[slot] = owner;
        self.topology.migration = None;
    }

    fn advance_election(&mut self) {
        if self.faults.election == Some(0) {
            self.run.note("the dead master's replica is promoted");
            self.topology.fail_over();
        }
        self.faults.election = self.faults.election.and_then(|requests| requests.checked_sub(1));
    }

    /// The error with which a node refuses or redirects a command for this key, if it does.
    fn refuse(&mut self, node: usize, key: &str, asking: bool) -> Option<String> {
        if let (error, count @ 1..) = &mut self.faults.refusals {
            *count -= 1;
            self.seen.refusals.push(Instant::now());
            return Some(error.to_string());
        }
        let slot = key_slot(key);
        if self.topology.owners[slot] == node
            && let Some((_, to)) = self.faults.next_move.take_if(|(from, _)| *from == node)
        {
            self.move_slot(slot, to);
        }
        let owner = self.topology.owners[slot];
        if let Some((_, target)) = self.topology.migration.filter(|(migrating, _)| *migrating == slot) {
            if node == owner && !self.unmigrated.contains(key) {
                self.seen.ask = true;
                return Some(format!("ASK {slot} {}", self.topology.address(target)));
            } else if node == target {
                self.run.fail(match (self.seen.ask, asking) {
                    (true, true) => return None,
                    (true, false) => {
                        "Your client follows ASK without ASKING just before, on the same connection."
                    }
                    (false, _) => {
                        "Your client sends a new command to the migration's target, not to the owner."
                    }
                });
            }
        }
        self.seen.moved |= node != owner;
        (node != owner).then(|| format!("MOVED {slot} {}", self.topology.address(owner)))
    }

    /// Handles a command that has reached the right node.
    fn accept(&mut self, command: &[&str]) -> (Frame, Option<Loss>) {
        if command[0] != "GET" && !self.seen.writes.insert(command.join(" ")) {
            let when = match self.seen.loss {
                None => "although the node has answered it",
                Some(Loss::LateReply) => "after a timeout, although it may have been executed",
                Some(_) => "after the connection has closed, although it may have been executed",
            };
            self.run.fail(format!("Your client repeats {} {when}.", command[0]));
        }
        let loss = self.faults.loss.take();
        if let Some(loss) = loss {
            self.seen.loss = Some(loss);
            self.run.note(match loss {
                Loss::Request => "the connection closes before the command is executed",
                Loss::Reply => "the command is executed, but the connection closes before the reply",
                Loss::LateReply => "the command is executed, but its reply is delayed",
            });
        }
        (if loss == Some(Loss::Request) { Frame::Null } else { self.execute(command) }, loss)
    }

    fn execute(&mut self, command: &[&str]) -> Frame {
        let key = command[1];
        match command[0] {
            "SET" => {
                self.data.insert(key.into(), command[2].into());
                Frame::Simple("OK".into())
            }
            "INCR" => match self.data.get(key).map_or(Ok(0), |value| value.parse()) {
                Ok(number) if number < i64::MAX => {
                    self.data.insert(key.into(), (number + 1).to_string());
                    Frame::Integer(number + 1)
                }
                _ => Frame::Error("ERR value is not an integer or out of range".into()),
            },
            "DEL" => Frame::Integer(self.data.remove(key).is_some().into()),
            _ => self.data.get(key).map_or(Frame::Null, Frame::bulk),
        }
    }

    /// Answers a command that needs no routing.
    fn answer(&mut self, node: usize, command: &[&str]) -> Frame {
        let subcommand = command.get(1).map(|word| word.to_ascii_uppercase()).unwrap_or_default();
        self.seen.map_request |=
            matches!((command[0], &*subcommand), ("CLUSTER", "SLOTS" | "SHARDS" | "NODES"));
        match (command[0], &*subcommand, command.len()) {
            ("CLUSTER", "SLOTS", 2) => self.topology.slots(),
            ("CLUSTER", "SHARDS", 2) => self.topology.shards(),
            ("CLUSTER", "NODES", 2) => self.topology.nodes(node),
            ("CLUSTER", "MYID", 2) => Frame::bulk(node_id(node)),
            ("CLUSTER", "INFO", 2) => Frame::bulk("cluster_state:ok\r\ncluster_slots_assigned:16384\r\n"),
            ("CLUSTER", "KEYSLOT", 3) => {
                self.seen.keyslot_request = true;
                Frame::Integer(key_slot(command[2]) as i64)
            }
            ("INFO", ..) => Frame::bulk("# Cluster\r\ncluster_enabled:1\r\n"),
            ("PING", _, 1) => Frame::Simple("PONG".into()),
            ("PING" | "ECHO", _, 2) => Frame::bulk(command[1]),
            ("ASKING" | "READONLY" | "READWRITE" | "QUIT", _, 1)
            | ("SELECT", "0", 2)
            | ("CLIENT", "SETNAME" | "SETINFO", _) => Frame::Simple("OK".into()),
            ("CLUSTER" | "CLIENT", _, 2..) => {
                Frame::Error(format!("ERR unknown subcommand '{}'", command[1]))
            }
            (name @ ("GET" | "SET" | "INCR" | "DEL" | "ASKING"), ..) => {
                Frame::Error(format!("ERR wrong number of arguments for '{}' command", name.to_lowercase()))
            }
            (name, ..) => Frame::Error(format!("ERR unknown command '{name}'")),
        }
    }
}

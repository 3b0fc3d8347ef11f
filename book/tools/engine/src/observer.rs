//! Inspects a host after each of its events, and records what has changed.
//!
//! Records never change afterwards, so a run gives the same result whether it is played in parts or at once.

use core_types::{ArgsBuf, Millis};
use keyspace::rdb;
use serde::Serialize;
use sim::nodes::schedules::{Exchange, ScriptedClient};
use sim::nodes::{NodeHost, rules};
use sim::trace::Kind as Happened;
use sim::{HostId, World};
use switch::wire::split_inline;

use crate::clients::{ClientKind, ClusterClients};
use crate::keys::Keys;
use crate::ledger::{Ledger, OnDisk};
use crate::links::Links;
use crate::messages::Messages;
use crate::moments::Moments;
use crate::roster::{Roster, Terminal};
use crate::state::State;
use crate::terminal;
use crate::transfers::Transfers;
use crate::typed_writes::TypedWrites;

/// The terminal output for one act.
#[derive(Serialize)]
pub(crate) struct Answer {
    pub(crate) at: u64,
    pub(crate) act: usize,
    pub(crate) text: String,
}

/// The records of a run so far.
pub(crate) struct Observer {
    begin: Millis,
    pub(crate) roster: Roster,
    pub(crate) messages: Messages,
    pub(crate) states: Vec<State>,
    pub(crate) links: Links,
    pub(crate) ledger: Ledger,
    pub(crate) typed: TypedWrites,
    /// `None` unless the request asks for the keys.
    pub(crate) keys: Option<Keys>,
    /// Recorded only together with the keys.
    pub(crate) transfers: Option<Transfers>,
    pub(crate) answers: Vec<Answer>,
    pub(crate) moments: Moments,
    /// The last state of each host, by its index in the roster.
    pub(crate) last: Vec<Option<State>>,
    /// Each pending command: its client, its index among that client's commands, and its kind.
    open: Vec<(Client, usize, Pending)>,
    /// The kind of the clients, if the scene reports what they experience.
    pub(crate) clients: Option<ClientKind>,
}

/// A host, and the index of one of its [`ClusterClients`]. Other hosts have only the index 0.
pub(crate) type Client = (HostId, usize);

#[derive(Clone, Copy)]
enum Pending {
    /// A write, by its index in the ledger.
    Write(usize),
    /// A command that the reader has typed, by the index of its act.
    Ask(usize),
}

impl Observer {
    /// Starts to observe a scene whose setup has ended at `begin`.
    pub(crate) fn new(begin: Millis, roster: Roster, keys: Option<Keys>, world: &World<'_>) -> Observer {
        let mut observer = Observer {
            begin,
            last: roster.0.iter().map(|_| None).collect(),
            roster,
            messages: Messages::default(),
            states: Vec::new(),
            links: Links::default(),
            ledger: Ledger::default(),
            typed: TypedWrites::default(),
            transfers: keys.is_some().then(Transfers::default),
            keys,
            answers: Vec::new(),
            moments: Moments::default(),
            open: Vec::new(),
            clients: None,
        };
        observer.look_at_all(world);
        observer
    }

    /// Inspects all hosts and links. Called after each act.
    pub(crate) fn look_at_all(&mut self, world: &World<'_>) {
        self.roster.0.iter_mut().for_each(|host| host.ip = world.ip(host.id).into());
        world.hosts().for_each(|id| self.look(world, id));
        self.links.look(world.now().since(self.begin), world, &self.roster);
    }

    /// Inspects one host after one of its events.
    pub(crate) fn look(&mut self, world: &World<'_>, id: HostId) {
        let now = world.now().since(self.begin);
        self.read_trace(world);
        if let Some(transfers) = &mut self.transfers {
            transfers.look(now, world);
        }
        self.collect_answers(now, world, id);
        let Some(index) = self.roster.index_of(id) else { return };
        let removed = self.typed.look(now, world, &self.roster, &self.roster.0[index]);
        self.ledger.withdraw(&removed);
        self.read_terminal(now, world, index);
        let last = self.last[index].as_ref();
        let host = &self.roster.0[index];
        let state = State::of(now, world, &self.roster, host, last);
        let is_new = last.is_none_or(|last| !state.is_like(last));
        // Most events are heartbeats, which change neither the offset nor the number of keys.
        if let Some(keys) = &mut self.keys
            && (is_new || host.data_set != Roster::data_set(world, id))
        {
            keys.look(now, host.name, rules::node(world, id));
        }
        // Every new offset is recorded. Samples would differ in age, and show a replica ahead of its master.
        if is_new {
            self.states.push(state.clone());
            if let Some(last) = self.last[index].replace(state.clone()) {
                self.moments.changed(now, &last, &state, &self.last);
            }
        }
        self.look_for_losses(now, world, index);
    }

    fn read_trace(&mut self, world: &World<'_>) {
        let Some(trace) = world.recorded() else { return };
        for event in trace.events.iter().skip(self.messages.shown.len()) {
            let (now, begun) = (event.at.since(self.begin), event.at >= self.begin);
            self.messages.classify(now, &event.kind, begun);
            if begun && let Some(transfers) = &mut self.transfers {
                transfers.read(now, world, &self.roster, &event.kind);
            }
            match &event.kind {
                Happened::Note { host: Some(host), label } if begun => {
                    self.moments.logged(now, &self.roster, host, label);
                }
                Happened::Send { from, to, label, .. } if begun => {
                    self.moments.redirected(now, &self.roster, from, to, label);
                }
                _ => {}
            }
        }
    }

    fn look_for_losses(&mut self, now: Millis, world: &World<'_>, index: usize) {
        let host = &mut self.roster.0[index];
        let data_set = Roster::data_set(world, host.id);
        let before = std::mem::replace(&mut host.data_set, data_set);
        if before == data_set {
            return;
        }
        if data_set.history.is_some() && !data_set.loading {
            host.on_disk = OnDisk::Nothing;
        } else if data_set.history.is_none() && before.persists && matches!(host.on_disk, OnDisk::Nothing) {
            host.on_disk = OnDisk::Unknown;
        }
        let only_grows = before.history == data_set.history
            && before.loading == data_set.loading
            && before.keys <= data_set.keys;
        if !only_grows {
            self.report_losses(now, world);
        }
    }

    fn report_losses(&mut self, now: Millis, world: &World<'_>) {
        let lost = self.ledger.find_lost(now, 0..self.ledger.writes.len(), world, &self.roster);
        self.moments.lost(now, &lost);
    }

    /// Records that a host is down, and that its data files are deleted.
    pub(crate) fn data_deleted(&mut self, now: Millis, world: &World<'_>, id: HostId) {
        self.look(world, id);
        let Some(index) = self.roster.index_of(id) else { return };
        self.roster.0[index].on_disk = OnDisk::Nothing;
        self.report_losses(now, world);
    }

    /// Records the keys on a host's disk before the host is killed, because a restart reloads them.
    pub(crate) fn before_kill(&mut self, world: &World<'_>, name: &str) {
        let Some(index) = self.roster.index(name) else { return };
        let host = &mut self.roster.0[index];
        if let Some(node) = rules::node(world, host.id).filter(|node| !node.is_loading()) {
            let config = node.config();
            let keys = if config.appendonly {
                self.ledger.held_in(node.keyspace())
            } else {
                let file = world.disk(host.id).read(&config.dbfilename).unwrap_or_default();
                let snapshot = rdb::load(file, node.keyspace().databases(), 0, rdb::Options::default());
                snapshot.map(|(keyspace, _)| self.ledger.held_in(&keyspace)).unwrap_or_default()
            };
            host.on_disk = OnDisk::Keys(keys);
        }
    }

    pub(crate) fn answer(&mut self, now: Millis, act: usize, text: String) {
        self.typed.abandon(act);
        self.answers.push(Answer { at: now.0, act, text });
    }
}

impl Observer {
    /// Records a write that a client was just asked to send.
    pub(crate) fn expect_write(
        &mut self,
        now: Millis,
        world: &World<'_>,
        sender: Client,
        key: &str,
        value: &str,
    ) {
        let said = said(world, sender);
        let (Some(last), Some(index)) = (said.last(), self.roster.index_of(sender.0)) else { return };
        let (client, node) = (self.roster.0[index].name, self.roster.host_at(&last.to.host));
        let write = self.ledger.begin(now, client, node, key, value, last.sent);
        if last.sent {
            self.open.push((sender, said.len() - 1, Pending::Write(write)));
        }
        if self.clients.is_some() {
            self.roster.0[index].recent_writes.wrote(now, client, &mut self.moments);
        }
    }

    /// Records a command that the reader is about to type at any host, in case it is a write or a failover.
    pub(crate) fn expect_command(&mut self, world: &World<'_>, act: usize, args: &ArgsBuf) {
        let words = args.as_args();
        if words.is(0, "sentinel") && words.is(1, "failover") {
            self.moments.is_coordinated = words.is(3, "coordinated");
        }
        self.typed.expect(act, args, world, &self.roster);
    }

    /// Records a command that the reader is about to type at a node. Returns true if it interrupts another.
    pub(crate) fn expect_reply(&mut self, now: Millis, id: HostId, act: usize, args: &ArgsBuf) -> bool {
        let Some(index) = self.roster.index_of(id) else { return false };
        let before = self.roster.0[index].terminal.replace(Terminal(Some((act, args.clone()))));
        let Some(Terminal(Some((blocked, _)))) = before else { return false };
        self.answer(now, blocked, "Interrupted by your next command, which opens a new connection.".into());
        true
    }

    fn read_terminal(&mut self, now: Millis, world: &World<'_>, index: usize) {
        let host = &mut self.roster.0[index];
        let Some(Terminal(pending)) = &mut host.terminal else { return };
        let (is_open, reply) = world.get::<NodeHost>(host.id).map(NodeHost::terminal).unwrap_or_default();
        let closed = || (!is_open).then(|| Err("Error: Server closed the connection".to_string()));
        if pending.is_some()
            && let Some(reply) = terminal::decode(reply).or_else(closed)
            && let Some((act, args)) = pending.take()
        {
            match &reply {
                Ok(frame) => self.typed.reply(now, act, frame, rules::node(world, host.id)),
                Err(_) => self.typed.abandon(act),
            }
            let text = reply.map_or_else(|error| error, |frame| terminal::show_frame(&args, &frame));
            self.answers.push(Answer { at: now.0, act, text });
        }
        if !is_open {
            host.terminal = None;
            let text = format!("Your terminal has lost its connection to {}.", host.name);
            self.moments.report(now, "connection-lost", Some(host.name), text);
        }
    }

    /// Records a command that the reader just typed at a client.
    pub(crate) fn expect_answer(&mut self, now: Millis, world: &World<'_>, id: HostId, act: usize) {
        let said = said(world, (id, 0));
        let Some(last) = said.last() else { return };
        if last.sent {
            self.open.push(((id, 0), said.len() - 1, Pending::Ask(act)));
        } else {
            self.answer(now, act, format!("There is no connection to {}.", last.to.host));
        }
    }

    fn collect_answers(&mut self, now: Millis, world: &World<'_>, id: HostId) {
        if !self.open.iter().any(|(client, ..)| client.0 == id) {
            return;
        }
        if !world.is_up(id) {
            // A client that is down never gets its answers.
            self.open.retain(|(client, ..)| client.0 != id);
            return;
        }
        for (client, index, pending) in std::mem::take(&mut self.open) {
            let said = said(world, client).get(index).filter(|_| client.0 == id);
            let answered = said.and_then(|said| Some((said, said.answer.as_ref()?)));
            let Some((said, (_, answer))) = answered else {
                self.open.push((client, index, pending));
                continue;
            };
            match pending {
                Pending::Ask(act) => {
                    let args = split_inline(said.command.as_bytes()).unwrap_or_default();
                    let sender = self.roster.index(&self.roster.host_at(&said.to.host));
                    let node = sender.and_then(|index| rules::node(world, self.roster.0[index].id));
                    self.typed.reply(now, act, answer, node);
                    self.answer(now, act, terminal::show_frame(&args, answer));
                }
                Pending::Write(write) => {
                    let by = self.roster.host_at(&said.to.host);
                    let refusal = self.ledger.answered(write, now, by.clone(), answer);
                    self.moments.answered(now, &by, refusal);
                    let is_refused = refusal.is_some();
                    if let (Some(kind), Some(index)) = (self.clients, self.roster.index_of(id)) {
                        let (host, sent) = (&mut self.roster.0[index], self.ledger.writes[write].at);
                        match is_refused {
                            true => host.recent_writes.has_failed = true,
                            false => host.recent_writes.acknowledged(
                                (sent, now),
                                (host.name, kind),
                                by,
                                &mut self.moments,
                            ),
                        }
                    }
                    // The node may have crashed after this reply, and lost the write.
                    let lost = self.ledger.find_lost(now, write..write + 1, world, &self.roster);
                    self.moments.lost(now, &lost);
                }
            }
        }
    }
}

/// All commands that a client was asked to send.
fn said<'w>(world: &'w World<'_>, (id, index): Client) -> &'w [Exchange] {
    let in_cluster = || world.get::<ClusterClients>(id).map_or(&[][..], |all| all.0[index].1.said());
    world.get::<ScriptedClient>(id).map_or_else(in_cluster, ScriptedClient::said)
}

//! Inspects a host after each of its events, and records what has changed.
//!
//! Records never change afterwards, so a run gives the same result whether it is played in parts or at once.

use core_types::Millis;
use serde::Serialize;
use sim::nodes::clusters::ClusterClient;
use sim::nodes::drills::{Exchange, ScriptedClient};
use sim::trace::Kind as Happened;
use sim::{HostId, World};
use switch::wire::split_inline;

use crate::ledger::{Ledger, OnDisk};
use crate::links::Links;
use crate::messages::Messages;
use crate::moments::Moments;
use crate::roster::Roster;
use crate::state::State;
use crate::terminal;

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
    pub(crate) answers: Vec<Answer>,
    pub(crate) moments: Moments,
    /// The last state of each host, by its index in the roster.
    pub(crate) last: Vec<Option<State>>,
    /// Each pending command: its client, its index among that client's commands, and its kind.
    open: Vec<(HostId, usize, Pending)>,
}

#[derive(Clone, Copy)]
enum Pending {
    /// A write, by its index in the ledger.
    Write(usize),
    /// A command that the reader has typed, by the index of its act.
    Ask(usize),
}

/// The minimum time in milliseconds between two states that differ only in the offset.
const OFFSET_INTERVAL: u64 = 250;

impl Observer {
    /// Starts to observe a scene whose setup has ended at `begin`.
    pub(crate) fn new(begin: Millis, roster: Roster, world: &World<'_>) -> Observer {
        let mut observer = Observer {
            begin,
            last: roster.0.iter().map(|_| None).collect(),
            roster,
            messages: Messages::default(),
            states: Vec::new(),
            links: Links::default(),
            ledger: Ledger::default(),
            answers: Vec::new(),
            moments: Moments::default(),
            open: Vec::new(),
        };
        observer.look_at_all(world);
        observer
    }

    /// Inspects all hosts and links. Called after each act.
    pub(crate) fn look_at_all(&mut self, world: &World<'_>) {
        world.hosts().for_each(|id| self.look(world, id));
        self.links.look(world.now().since(self.begin), world, &self.roster);
    }

    /// Inspects one host after one of its events.
    pub(crate) fn look(&mut self, world: &World<'_>, id: HostId) {
        let now = world.now().since(self.begin);
        self.read_trace(world);
        self.collect_answers(now, world, id);
        let Some(index) = self.roster.index_of(id) else { return };
        let last = self.last[index].as_ref();
        let state = State::of(now, world, &self.roster, &self.roster.0[index], last);
        let has_changed = last.is_none_or(|last| {
            !state.is_like(last) || state.offset != last.offset && state.at >= last.at + OFFSET_INTERVAL
        });
        if has_changed {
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
            let all = 0..self.ledger.writes.len();
            let lost = self.ledger.find_lost(now, all, world, &self.roster);
            self.moments.lost(now, &lost);
        }
    }

    /// Records the keys on a host's disk before the host is killed, because a restart reloads them.
    pub(crate) fn before_kill(&mut self, world: &World<'_>, name: &str) {
        let Some(index) = self.roster.index(name) else { return };
        let data_set = Roster::data_set(world, self.roster.0[index].id);
        if data_set.persists && !data_set.loading {
            self.roster.0[index].on_disk = OnDisk::Keys(self.ledger.held_by(world, self.roster.0[index].id));
        }
    }

    pub(crate) fn answer(&mut self, now: Millis, act: usize, text: String) {
        self.answers.push(Answer { at: now.0, act, text });
    }
}

impl Observer {
    /// Records a write that a client was just asked to send.
    pub(crate) fn expect_write(
        &mut self,
        now: Millis,
        world: &World<'_>,
        id: HostId,
        key: &str,
        value: &str,
    ) {
        let said = said(world, id);
        let (Some(last), Some(index)) = (said.last(), self.roster.index_of(id)) else { return };
        let (client, node) = (self.roster.0[index].name, self.roster.host_at(&last.to.host));
        let write = self.ledger.begin(now, client, node, key, value, last.sent);
        if last.sent {
            self.open.push((id, said.len() - 1, Pending::Write(write)));
        }
    }

    /// Records a command that the reader just typed at a client.
    pub(crate) fn expect_answer(&mut self, now: Millis, world: &World<'_>, id: HostId, act: usize) {
        let said = said(world, id);
        let Some(last) = said.last() else { return };
        if last.sent {
            self.open.push((id, said.len() - 1, Pending::Ask(act)));
        } else {
            self.answer(now, act, format!("There is no connection to {}.", last.to.host));
        }
    }

    fn collect_answers(&mut self, now: Millis, world: &World<'_>, id: HostId) {
        if !self.open.iter().any(|(client, ..)| *client == id) {
            return;
        }
        if !world.is_up(id) {
            // A client that is down never gets its answers.
            self.open.retain(|(client, ..)| *client != id);
            return;
        }
        let said = said(world, id);
        for (client, index, pending) in std::mem::take(&mut self.open) {
            let answered =
                said.get(index).filter(|_| client == id).and_then(|said| Some((said, said.answer.as_ref()?)));
            let Some((said, (_, answer))) = answered else {
                self.open.push((client, index, pending));
                continue;
            };
            match pending {
                Pending::Ask(act) => {
                    let args = split_inline(said.command.as_bytes()).unwrap_or_default();
                    self.answer(now, act, terminal::show_frame(&args, answer));
                }
                Pending::Write(write) => {
                    let by = self.roster.host_at(&said.to.host);
                    let refusal = self.ledger.answered(write, now, by.clone(), answer);
                    self.moments.answered(now, &by, refusal);
                    // The node may have crashed after this reply, and lost the write.
                    let lost = self.ledger.find_lost(now, write..write + 1, world, &self.roster);
                    self.moments.lost(now, &lost);
                }
            }
        }
    }
}

/// All commands that a client was asked to send.
fn said<'w>(world: &'w World<'_>, id: HostId) -> &'w [Exchange] {
    let in_cluster = || world.get::<ClusterClient>(id).map_or(&[][..], ClusterClient::said);
    world.get::<ScriptedClient>(id).map_or_else(in_cluster, ScriptedClient::said)
}

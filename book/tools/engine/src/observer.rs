//! Observes the run: looks at a host after each event that concerns it, and records what has changed.
//!
//! A record is never changed later. So a run that was played in parts equals one that was played at once.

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

/// What a terminal shows.
#[derive(Serialize)]
pub(crate) struct Answer {
    pub(crate) at: u64,
    pub(crate) act: usize,
    pub(crate) text: String,
}

/// See the [module](self).
pub(crate) struct Observer {
    begin: Millis,
    pub(crate) roster: Roster,
    pub(crate) messages: Messages,
    pub(crate) states: Vec<State>,
    pub(crate) links: Links,
    pub(crate) ledger: Ledger,
    pub(crate) answers: Vec<Answer>,
    pub(crate) moments: Moments,
    /// The last state of each host, by its place in the roster.
    pub(crate) last: Vec<Option<State>>,
    /// The answers that clients wait for: the client, the place among its commands, and what the answer is about.
    open: Vec<(HostId, usize, Waits)>,
}

/// What an answer is about.
#[derive(Clone, Copy)]
enum Waits {
    /// A write, by its place in the ledger.
    Write(usize),
    /// A command that the reader has typed, by the place of that act.
    Ask(usize),
}

/// An offset that grows is recorded four times a second at most.
const OFFSETS: u64 = 250;

impl Observer {
    /// The scene is set.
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

    /// Looks at all hosts and links, after the reader has done something to them.
    pub(crate) fn look_at_all(&mut self, world: &World<'_>) {
        world.hosts().for_each(|id| self.look(world, id));
        self.links.look(world.now().since(self.begin), world, &self.roster);
    }

    /// Looks at one host, after something has happened to it.
    pub(crate) fn look(&mut self, world: &World<'_>, id: HostId) {
        let now = world.now().since(self.begin);
        self.read_trace(world);
        self.collect_answers(now, world, id);
        let Some(place) = self.roster.place_of(id) else { return };
        let last = self.last[place].as_ref();
        let state = State::of(now, world, &self.roster, &self.roster.0[place], last);
        let is_news = last.is_none_or(|last| {
            !state.is_like(last) || state.offset != last.offset && state.at >= last.at + OFFSETS
        });
        if is_news {
            self.states.push(state.clone());
            if let Some(last) = self.last[place].replace(state.clone()) {
                self.moments.changed(now, &last, &state, &self.last);
            }
        }
        self.look_for_losses(now, world, place);
    }

    fn read_trace(&mut self, world: &World<'_>) {
        let Some(trace) = world.recorded() else { return };
        for event in trace.events.iter().skip(self.messages.shown.len()) {
            let (now, begun) = (event.at.since(self.begin), event.at >= self.begin);
            self.messages.sort(now, &event.kind, begun);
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

    fn look_for_losses(&mut self, now: Millis, world: &World<'_>, place: usize) {
        let host = &mut self.roster.0[place];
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

    /// Records what a process has on its disk before it dies: that comes back when it starts again.
    pub(crate) fn before_death(&mut self, world: &World<'_>, name: &str) {
        let Some(place) = self.roster.place(name) else { return };
        let data_set = Roster::data_set(world, self.roster.0[place].id);
        if data_set.persists && !data_set.loading {
            self.roster.0[place].on_disk = OnDisk::Keys(self.ledger.held_by(world, self.roster.0[place].id));
        }
    }

    pub(crate) fn answer(&mut self, now: Millis, act: usize, text: String) {
        self.answers.push(Answer { at: now.0, act, text });
    }
}

/// Clients.
impl Observer {
    /// A client has just been told to write this.
    pub(crate) fn expect_write(
        &mut self,
        now: Millis,
        world: &World<'_>,
        id: HostId,
        key: &str,
        value: &str,
    ) {
        let said = said(world, id);
        let (Some(last), Some(place)) = (said.last(), self.roster.place_of(id)) else { return };
        let (client, node) = (self.roster.0[place].name, self.roster.host_at(&last.to.host));
        let write = self.ledger.begin(now, client, node, key, value, last.sent);
        if last.sent {
            self.open.push((id, said.len() - 1, Waits::Write(write)));
        }
    }

    /// A client has just been told to send a command that the reader typed.
    pub(crate) fn expect_answer(&mut self, now: Millis, world: &World<'_>, id: HostId, act: usize) {
        let said = said(world, id);
        let Some(last) = said.last() else { return };
        if last.sent {
            self.open.push((id, said.len() - 1, Waits::Ask(act)));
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
        for (client, place, waits) in std::mem::take(&mut self.open) {
            let answered =
                said.get(place).filter(|_| client == id).and_then(|said| Some((said, said.answer.as_ref()?)));
            let Some((said, (_, answer))) = answered else {
                self.open.push((client, place, waits));
                continue;
            };
            match waits {
                Waits::Ask(act) => {
                    let words = split_inline(said.command.as_bytes()).unwrap_or_default();
                    self.answer(now, act, terminal::show_frame(&words, answer));
                }
                Waits::Write(write) => {
                    let by = self.roster.host_at(&said.to.host);
                    let refusal = self.ledger.answered(write, now, by.clone(), answer);
                    self.moments.answered(now, &by, refusal);
                    // The node may have died after this answer, and the write with it.
                    let lost = self.ledger.find_lost(now, write..write + 1, world, &self.roster);
                    self.moments.lost(now, &lost);
                }
            }
        }
    }
}

/// All commands that a client has been told to send.
fn said<'w>(world: &'w World<'_>, id: HostId) -> &'w [Exchange] {
    let in_cluster = || world.get::<ClusterClient>(id).map_or(&[][..], ClusterClient::said);
    world.get::<ScriptedClient>(id).map_or_else(in_cluster, ScriptedClient::said)
}

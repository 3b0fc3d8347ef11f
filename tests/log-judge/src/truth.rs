//! What has happened in a run: each node's states and lines, the changes of masters, and the syncs.

mod client_fields;
mod failovers;
mod state;
mod syncs;

use std::collections::BTreeMap;

use core_types::{LogLevel, Millis};
use sim::nodes::rules;
use sim::world::LogLine;
use sim::{Conn, HostId, World};

pub(crate) use client_fields::ClientFields;
pub(crate) use failovers::{Failover, Promotion};
pub(crate) use state::{State, View};
pub(crate) use syncs::{Answer, Origin, Sync};

/// The number of an event in the run. It orders everything, whatever the hosts' clocks show.
pub(crate) type Step = u64;

/// A line that a node has logged.
pub(crate) struct Line {
    pub(crate) host: HostId,
    pub(crate) step: Step,
    /// The connection whose input the node was handling.
    pub(crate) conn: Option<Conn>,
    pub(crate) pid: usize,
    pub(crate) clock: Millis,
    pub(crate) logged: LogLine,
}

#[derive(Default)]
pub(crate) struct Host {
    pub(crate) name: String,
    /// Each state with the step that has led to it. `None` while the process is down.
    pub(crate) states: Vec<(Step, Option<State>)>,
    /// The step at which its clock first jumped.
    pub(crate) jump: Option<Step>,
}

#[derive(Default)]
pub(crate) struct Truth {
    pub(crate) names: &'static [&'static str],
    /// The servers and sentinels.
    pub(crate) hosts: BTreeMap<HostId, Host>,
    /// All IDs and IP addresses that they have had.
    pub(crate) aliases: BTreeMap<String, HostId>,
    pub(crate) lines: Vec<Line>,
    pub(crate) promotions: Vec<Promotion>,
    pub(crate) failovers: Vec<Failover>,
    pub(crate) syncs: Vec<Sync>,
    pub(crate) last_step: Step,
    client_fields: ClientFields,
    /// How many of the world's lines have been copied.
    copied: usize,
    streams: syncs::Streams,
}

impl Truth {
    pub(crate) fn new(names: &'static [&'static str], client_fields: ClientFields) -> Truth {
        Truth { names, client_fields, ..Truth::default() }
    }

    /// Records what the last step has changed.
    pub(crate) fn record(&mut self, world: &World<'_>) {
        let (id, step) = (world.last_stepped(), world.steps());
        self.last_step = step;
        // A crash is no step of its own.
        for (other, host) in &mut self.hosts {
            if !world.is_up(*other) && host.states.last().is_some_and(|(_, state)| state.is_some()) {
                host.states.push((step, None));
            }
        }

        if let Some(node) = rules::node(world, id) {
            let state = State::of(world, id, node, self.names);
            let host = self.hosts.entry(id).or_default();
            host.jump = host.jump.or((world.clock_error(id) != 0).then_some(step));
            let before = host.states.last().and_then(|(_, state)| state.as_ref());
            if before != Some(&state) {
                self.record_change(world, id, state);
            }
        }
        self.record_syncs(world);
        for logged in &world.logs()[self.copied..] {
            self.add_line(world, logged.clone());
        }
        self.copied = world.logs().len();
    }

    fn record_change(&mut self, world: &World<'_>, id: HostId, state: State) {
        let before = self.state(id, Step::MAX).filter(|before| before.process == state.process).cloned();
        self.aliases.extend(state.id.clone().map(|own| (own, id)));
        match before {
            Some(before) => self.record_failovers(world, &before, &state),
            None => self.record_start(world, id),
        }
        self.hosts.entry(id).or_default().states.push((world.steps(), Some(state)));
    }

    fn record_start(&mut self, world: &World<'_>, id: HostId) {
        self.hosts.entry(id).or_default().name = world.name(id).into();
        self.aliases.insert(world.ip(id).into(), id);

        // `ha-server` logs this line itself, before the node's first one.
        let node = rules::node(world, id).expect("it has just started");
        let mode = format!("{:?}", node.config().mode()).to_lowercase();
        let text = format!("Running mode={mode}, port={}.", node.config().port);
        self.add_line(world, LogLine { level: LogLevel::Notice, role: node.log_mark(), text });
    }

    fn add_line(&mut self, world: &World<'_>, mut logged: LogLine) {
        let host = world.last_stepped();
        let sentinel_id =
            |client| self.last_state(client, Step::MAX).filter(|it| !it.views.is_empty())?.id.clone();
        logged.text = self.client_fields.apply(world, logged.text, sentinel_id);
        if logged.level >= LogLevel::Notice {
            let pid = 1000 * (host.0 + 1) + world.starts(host) as usize;
            let (step, conn, clock) = (world.steps(), world.current_conn(), world.clock(host));
            self.lines.push(Line { host, step, conn, pid, clock, logged });
        }
    }

    pub(crate) fn name(&self, host: HostId) -> &str {
        &self.hosts[&host].name
    }

    fn history(&self, host: HostId, until: Step) -> &[(Step, Option<State>)] {
        let states = self.hosts.get(&host).map_or(&[][..], |host| &host.states);
        &states[..states.partition_point(|(step, _)| *step <= until)]
    }

    /// A host's state after this step, if it is running.
    pub(crate) fn state(&self, host: HostId, step: Step) -> Option<&State> {
        self.history(host, step).last()?.1.as_ref()
    }

    /// A host's states up to this step, the latest first, each with the step at which it began.
    pub(crate) fn states(&self, host: HostId, until: Step) -> impl Iterator<Item = (Step, &State)> {
        self.history(host, until).iter().rev().filter_map(|(step, state)| Some((*step, state.as_ref()?)))
    }

    /// A host's state after this step, or else before its crash.
    pub(crate) fn last_state(&self, host: HostId, step: Step) -> Option<&State> {
        self.states(host, step).next().map(|(_, state)| state)
    }

    /// The host that has had this ID or IP address.
    pub(crate) fn host(&self, alias: &str) -> Option<HostId> {
        self.aliases.get(alias).copied()
    }

    /// Whether a node in this state flags `host` as down: as the master `name`, or else in any way.
    pub(crate) fn flags(&self, state: &State, name: Option<&str>, host: HostId) -> bool {
        let is_member = state.failed.iter().any(|id| self.host(id.as_str()) == Some(host));
        is_member || state.views(name).any(|view| view.is_down && view.monitored == Some(host))
    }
}

//! Plays the steps of a script, one after the other.

use std::collections::BTreeMap;

use anyhow::{Context, Error, Result, bail, ensure};
use core_types::{ArgsBuf, Endpoint, Millis};
use forks::Values;
use play::{Act, Hosts, Role};
use serde::Deserialize;
use serde_json::{Map, Value};
use sim::nodes::drills::Drill;
use sim::nodes::{Client, NodeHost, PORT};
use sim::trace::Kind;
use sim::{Fault, HostId, Trace};

use super::logbook::Logbook;
use super::setup::{Setup, with_ids};
use super::view::{Patterns, label_mut};

/// A line that has not come after so many milliseconds does not come.
const LONGEST_WAIT: u64 = 30_000;

/// A step waits for `at`, `on` and `delay`, acts, and then shows `say`. All fields are optional.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "kebab-case")]
pub(super) struct Step {
    at: Option<u64>,
    on: Option<String>,
    delay: Option<u64>,
    /// This host starts now, and not with the others.
    start: Option<String>,
    /// The connections between two hosts break.
    reset: Option<[String; 2]>,
    /// A client turns to a node. It connects half a second later, as after any loss of its connection.
    connect: Option<[String; 2]>,
    /// How many bytes a second a host can send from now on.
    rates: BTreeMap<String, u64>,
    /// All other fields: an act of the engine.
    #[serde(flatten)]
    act: Map<String, Value>,
    /// The last word of the command is repeated so many times, to make a large value.
    value_bytes: Option<usize>,
    repeat: Option<Repeat>,
    say: Option<String>,
}

/// A step acts so many `times`, `burst` of them at once, with a pause of `every` milliseconds in between.
#[derive(Clone, Copy, Deserialize)]
#[serde(deny_unknown_fields)]
struct Repeat {
    times: u64,
    every: u64,
    burst: Option<u64>,
}

/// A script that is being played.
pub(crate) struct Run<'t> {
    pub(crate) drill: Drill<'t>,
    hosts: Hosts,
    pub(super) logbook: Option<Logbook>,
    /// Counts the repetitions of a step, from 1.
    round: u64,
}

impl<'t> Run<'t> {
    pub(super) fn new(scene: &Setup, trace: &'t mut Trace) -> Result<Run<'t>> {
        let (drill, hosts) = scene.build(trace)?;
        Ok(Run { drill, hosts, logbook: None, round: 0 })
    }

    /// Starts the hosts that none of these steps starts. Sentinels and the nodes of a cluster start at odd intervals, because
    /// their timers would otherwise all fire together, and then get time to find each other.
    pub(super) fn start_all_but<'s>(&mut self, steps: impl Iterator<Item = &'s Step>) -> Result<()> {
        let later: Vec<&str> = steps.filter_map(|step| step.start.as_deref()).collect();
        let mut hosts = self.hosts.0.clone();
        hosts.retain(|(name, _)| !later.contains(name));
        let is_cluster = self.hosts.count(Role::ClusterMaster) > 0;
        let (spaced, at_once): (Vec<_>, Vec<_>) =
            hosts.into_iter().partition(|(_, role)| is_cluster || *role == Role::Sentinel);
        at_once.iter().try_for_each(|(name, _)| self.start(name))?;
        if !spaced.is_empty() {
            let (first, apart, settle) = if is_cluster { (0, 37, 6000) } else { (1500, 370, 5000) };
            self.wait_until(first)?;
            for (name, _) in spaced {
                self.start(name)?;
                self.wait(apart)?;
            }
            self.wait(settle)?;
        }
        self.drill.begin_now();
        Ok(())
    }

    /// Takes the steps, and goes on until then, unless it is later already.
    pub(super) fn play(&mut self, steps: &[Step], until: u64) -> Result<()> {
        for (place, step) in steps.iter().enumerate() {
            self.take(step).with_context(|| format!("step {}", place + 1))?;
        }
        self.wait_until(until.max(self.drill.now().0))
    }

    fn take(&mut self, step: &Step) -> Result<()> {
        if let Some(field) = Act::unknown_field(&step.act) {
            bail!("unknown field `{field}`");
        }
        step.at.map(|at| self.wait_until(at)).transpose()?;
        step.on.as_ref().map(|pattern| self.wait_for(pattern)).transpose()?;
        step.delay.map(|delay| self.wait(delay)).transpose()?;
        let Repeat { times, every, burst } =
            step.repeat.unwrap_or(Repeat { times: 1, every: 0, burst: None });
        for done in 0..times {
            if done > 0 && done.is_multiple_of(burst.unwrap_or(1)) {
                self.wait(every)?;
            }
            self.round = done + 1;
            self.act(step)?;
        }
        step.say.as_ref().map_or(Ok(()), |text| self.say(step, text))
    }

    fn act(&mut self, step: &Step) -> Result<()> {
        step.start.as_ref().map(|host| self.start(host)).transpose()?;
        if let Some([one, other]) = &step.reset {
            self.drill.world.inflict(Fault::Reset(self.id(one)?, self.id(other)?))?;
        }
        if let Some([client, node]) = &step.connect {
            let node = Endpoint::new(node, PORT);
            self.drill.world.act(self.id(client)?, |client: &mut Client, io| client.retarget(io, node))?;
        }
        for (host, rate) in &step.rates {
            self.drill.world.set_bandwidth(self.id(host)?, Some(*rate));
        }
        if !step.act.contains_key("do") {
            return Ok(());
        }
        let mut fields = Value::Object(step.act.clone());
        if let Some(command) = fields["command"].as_str() {
            fields["command"] = enlarge(self.fill(command).map_err(Error::msg)?, step.value_bytes).into();
        }
        match Act::read(&fields, &self.hosts).map_err(Error::msg)? {
            Act::Fault(event) => Ok(self.drill.happen(&event)?),
            Act::FillDisk(host, full) => self.with_node(&host, |node| node.fill_disk(full)),
            Act::SlowDisk(host, each) => self.with_node(&host, |node| node.slow_syncs(each)),
            Act::Ask(host, _, words) if self.hosts.is_client(&host) => self.send(&host, words),
            Act::Ask(host, command, _) => self.order(&host, &command).map(drop),
            Act::Write(_) | Act::Load(..) => bail!("a script names what it writes: use `ask`, with `repeat`"),
        }
    }

    /// Shows a step's words: in the logbook, in place of the words for an act on links, or as a remark.
    fn say(&mut self, step: &Step, text: &str) -> Result<()> {
        let text = self.fill(text).map_err(Error::msg)?;
        if let Some(logbook) = &mut self.logbook {
            logbook.did(self.drill.now(), text);
        } else if step.act.contains_key("from") {
            let mut kinds = self.trace().events.iter_mut().map(|event| &mut event.kind);
            let fault = kinds.rfind(|kind| matches!(kind, Kind::Fault { .. }));
            *fault.context("`from` belongs to an act on links")? = Kind::Fault { label: text };
        } else {
            let host = step.act.get("host").filter(|_| !step.act.contains_key("do"));
            self.note(host.and_then(Value::as_str), &text);
        }
        Ok(())
    }

    fn id(&self, name: &str) -> Result<HostId> {
        Ok(self.drill.id(self.hosts.find(name).map_err(Error::msg)?))
    }

    fn trace(&mut self) -> &mut Trace {
        self.drill.world.trace().expect("a script is recorded")
    }

    fn start(&mut self, host: &str) -> Result<()> {
        Ok(self.drill.world.start(self.id(host)?)?)
    }

    fn send(&mut self, client: &str, words: ArgsBuf) -> Result<()> {
        let sent = self
            .drill
            .world
            .act(self.id(client)?, |client: &mut Client, io| client.send_command(io, words))?;
        ensure!(sent == Some(true), "{client} has no connection");
        Ok(())
    }

    /// Changes something at a node.
    pub(crate) fn with_node(&mut self, host: &str, change: impl FnOnce(&mut NodeHost)) -> Result<()> {
        let done = self.drill.world.act(self.id(host)?, |node: &mut NodeHost, _| change(node))?;
        done.with_context(|| format!("{host} is down"))
    }

    /// Types a command at a node, and returns its reply. The node's log gets a line.
    pub(crate) fn order(&mut self, host: &str, command: &str) -> Result<String> {
        let reply =
            self.drill.world.act(self.id(host)?, |node: &mut NodeHost, io| node.order(io, command))?;
        reply.with_context(|| format!("{host} is down"))
    }

    /// A remark beside a host, or about the whole run.
    pub(crate) fn note(&mut self, host: Option<&str>, text: &str) {
        let now = self.drill.world.now();
        self.trace().note(now, host, text);
    }

    pub(crate) fn wait(&mut self, millis: u64) -> Result<()> {
        match &mut self.logbook {
            Some(logbook) => logbook.watch_for(&mut self.drill, Millis(millis)),
            None => Ok(self.drill.wait(Millis(millis))?),
        }
    }

    fn wait_until(&mut self, at: u64) -> Result<()> {
        match at.checked_sub(self.drill.now().0).with_context(|| format!("{at} ms have passed already"))? {
            0 => Ok(()),
            left => self.wait(left),
        }
    }

    /// Lets time pass until a new line of the journal matches the pattern.
    pub(crate) fn wait_for(&mut self, pattern: &str) -> Result<()> {
        let wanted = Patterns::parse([pattern])?;
        for _ in 0..LONGEST_WAIT {
            let read = self.trace().events.len();
            self.wait(1)?;
            if wanted.first_in(&self.trace().events[read..]).is_some() {
                return Ok(());
            }
        }
        bail!("`{pattern}` does not come")
    }

    /// Cuts the trace at the figure's beginning. There and in the logbook, names replace the IDs and addresses of hosts.
    pub(super) fn end(mut self) -> Option<Logbook> {
        let is_cluster = self.hosts.count(Role::ClusterMaster) > 0;
        let mut names = Vec::new();
        for (name, id) in with_ids(&self.hosts) {
            names.extend([id.clone(), format!("{}..", &id[..8]), id[..8].into()].map(|id| (id, name)));
            names.extend(is_cluster.then(|| (self.drill.world.ip(self.drill.id(name)).into(), name)));
        }
        let rename = |text: &mut String| {
            *text = names.iter().fold(std::mem::take(text), |text, (long, name)| text.replace(long, name));
        };
        let begin = self.drill.begin();
        self.trace().begin_at(begin);
        self.trace().events.iter_mut().filter_map(|event| label_mut(&mut event.kind)).for_each(rename);
        self.logbook.iter_mut().flat_map(Logbook::texts).for_each(rename);
        self.logbook
    }
}

/// Repeats the last word of a command.
pub(super) fn enlarge(command: String, times: Option<usize>) -> String {
    match (command.rsplit_once(' '), times) {
        (Some((start, value)), Some(times)) => format!("{start} {}", value.repeat(times)),
        _ => command,
    }
}

impl Values for Run<'_> {
    fn value(&self, name: &str) -> Option<String> {
        let node = |host| self.drill.node(self.hosts.find(host).ok()?);
        match name.split_once('.') {
            None if name == "n" => Some(self.round.to_string()),
            Some(("offset", host)) => Some(node(host)?.replication_offset().0.to_string()),
            Some(("keys", host)) => Some(node(host)?.keyspace().len(0).to_string()),
            _ => None,
        }
    }
}

//! A run in the simulator: advances time, and performs each act at its time.

use std::cell::{Ref, RefCell};
use std::collections::BTreeMap;
use std::rc::Rc;

use core_types::{ArgsBuf, Broken, Millis};
use sim::nodes::NodeHost;
use sim::nodes::clusters::Mover;
use sim::nodes::schedules::{Playback, ScriptedClient};
use sim::{Fault, Trace, World};

use crate::action::Action;
use crate::clients::ClusterClients;
use crate::keys::Keys;
use crate::observer::{Client, Observer};
use crate::request::{RunRequest, TimedAct, Unsynced};
use crate::roster::Roster;
use crate::scenes::Setup;
use crate::terminal;

/// The event budget of a run: an initial amount, and more for each second. Correct nodes stay far below it.
const BURST_OF_EVENTS: u64 = 20_000;
const EVENTS_A_SECOND: u64 = 4000;

/// Ends a run in which a wrong answer floods the network, before the trace fills the page's memory.
fn limit_events(world: &World<'static>) -> Result<(), Broken> {
    // One step can send many messages, so trace events count, too.
    let events = world.steps() + world.recorded().map_or(0, |trace| trace.events.len() as u64);
    if events > BURST_OF_EVENTS + EVENTS_A_SECOND * world.now().as_secs() {
        return Err(Broken::new(
            "the nodes flood the network",
            format!("more than {EVENTS_A_SECOND} events a second"),
        ));
    }
    Ok(())
}

/// A scene that is being played.
pub(crate) struct Simulation {
    pub(crate) setup: Setup,
    /// The reader's actions so far.
    pub(crate) acts: Vec<TimedAct>,
    /// The current time of the run.
    now: Millis,
    pub(crate) playback: Playback<'static>,
    observer: Rc<RefCell<Observer>>,
    /// The clients under steady load: the interval of each, and the time of its next write.
    loads: BTreeMap<String, (Millis, Millis)>,
    writes: u64,
}

impl Simulation {
    /// Starts the scene. `trace` must be empty, and [`Simulation::end`] returns it. Without a trace the run
    /// is much faster, and the nodes' states are recorded only by [`Simulation::look`].
    pub(crate) fn start(setup: &Setup, trace: Option<&'static mut Trace>) -> Result<Simulation, Broken> {
        let mut playback = setup.start(trace)?;
        let keys = setup.records_keys.then(Keys::default);
        let mut observer =
            Observer::new(playback.begin(), Roster::of(setup, &playback), keys, &playback.world);
        observer.moments.slots_move = setup.moves_slots();
        observer.clients = setup.clients;
        let observer = Rc::new(RefCell::new(observer));
        let shared = Rc::clone(&observer);
        playback.world.always(move |world| {
            let id = world.last_stepped();
            if world.recorded().is_some() || world.get::<NodeHost>(id).is_none() {
                shared.borrow_mut().look(world, id);
            }
            Ok(())
        });
        for (host, mistakes) in &setup.mistakes {
            playback.world.set_mistakes(playback.id(host), *mistakes);
        }
        if !setup.mistakes.is_empty() {
            playback.world.always(limit_events);
        }
        Ok(Simulation {
            setup: setup.clone(),
            acts: Vec::new(),
            now: Millis::ZERO,
            playback,
            observer,
            loads: BTreeMap::new(),
            writes: 0,
        })
    }

    /// Ends the run, and gives the trace back.
    pub(crate) fn end(self) -> Option<&'static mut Trace> {
        self.playback.world.end()
    }

    /// Whether the requested run is a prefix or a continuation of this one.
    pub(crate) fn leads_to(&self, play: &RunRequest) -> bool {
        let by = |acts: &[TimedAct], until: Millis| acts.iter().take_while(|act| act.at <= until).count();
        let known = by(&self.acts, play.until);
        let same = play.acts.get(..known) == Some(&self.acts[..known]);
        let next = play.acts.get(known).filter(|next| next.at <= play.until);
        self.setup == play.setup
            && same
            && next.is_none_or(|next| known == self.acts.len() && next.at >= self.now)
    }

    /// Plays to `until`. `acts` includes those that are already performed.
    pub(crate) fn play(&mut self, acts: &[TimedAct], until: Millis) -> Result<(), Broken> {
        while let Some(act) = acts.get(self.acts.len()).filter(|act| act.at <= until) {
            self.apply(act)?;
        }
        self.pass(until)
    }

    /// Records the current state of all hosts.
    pub(crate) fn look(&self) {
        self.playback.world.hosts().for_each(|id| self.observer.borrow_mut().look(&self.playback.world, id));
    }

    /// Plays to the time of an act, and performs it.
    pub(crate) fn apply(&mut self, timed: &TimedAct) -> Result<(), Broken> {
        self.pass(timed.at)?;
        self.acts.push(timed.clone());
        match (&timed.act, timed.unsynced) {
            (Action::Fault(drill::Event::Kill(host)), Some(unsynced)) => self.kill(host, unsynced)?,
            (act, _) => self.act(self.acts.len() - 1, act)?,
        }
        self.observer.borrow_mut().look_at_all(&self.playback.world);
        Ok(())
    }

    /// The time of the next event that is not an act.
    pub(crate) fn next_event(&self) -> Option<Millis> {
        let in_world = self.playback.world.next_event().map(|at| at.since(self.playback.begin()));
        self.loads.values().map(|(_, next)| *next).chain(in_world).min()
    }

    pub(crate) fn seen(&self) -> Ref<'_, Observer> {
        self.observer.borrow()
    }

    /// The trace, and the trace time at which the scene's setup ended.
    pub(crate) fn recorded(&self) -> (Option<&Trace>, Millis) {
        (self.playback.world.recorded(), self.playback.begin())
    }

    /// Advances time to `until`. Meanwhile, the clients with a steady load keep writing.
    pub(crate) fn pass(&mut self, until: Millis) -> Result<(), Broken> {
        loop {
            let next = self.loads.iter().map(|(client, (_, next))| (*next, client.clone())).min();
            let Some((next, client)) = next.filter(|(next, _)| *next <= until) else { break };
            self.playback.world.run_until(self.playback.begin() + next)?;
            self.now = self.now.max(next);
            if let Some((every, next)) = self.loads.get_mut(&client) {
                *next += *every;
            }
            // In a cluster a client waits for one answer before it writes again.
            self.write(&client, true)?;
        }
        self.playback.world.run_until(self.playback.begin() + until)?;
        self.now = self.now.max(until);
        Ok(())
    }

    fn act(&mut self, index: usize, act: &Action) -> Result<(), Broken> {
        match act {
            Action::Fault(event) => {
                if let drill::Event::Kill(host) = event {
                    self.observer.borrow_mut().before_kill(&self.playback.world, host);
                }
                self.playback.happen(event)
            }
            Action::Stop(host) => match self.playback.id(host) {
                id if self.playback.world.is_paused(id) => Ok(()),
                id => self.playback.world.order(id, "SHUTDOWN").map(drop),
            },
            Action::LoseData(host) => {
                let (id, world) = (self.playback.id(host), &mut self.playback.world);
                world.inflict(Fault::Kill(id))?;
                world.delete_files(id, |name| !name.ends_with(".conf"));
                world.inflict_as(&format!("{host} loses its data files"), Vec::new())?;
                self.observer.borrow_mut().data_deleted(self.now, world, id);
                Ok(())
            }
            Action::NewAddress(host) => {
                self.observer.borrow_mut().before_kill(&self.playback.world, host);
                self.playback.world.inflict(Fault::ChangeAddress(self.playback.id(host)))
            }
            Action::FillDisk(host, full) => {
                self.change_disk(host, if *full { "is full" } else { "has room again" }, &|node| {
                    node.fill_disk(*full);
                })
            }
            Action::SlowDisk(host, each) => {
                self.change_disk(host, &format!("takes {} ms to sync", each.0), &|node| {
                    node.slow_syncs(*each);
                })
            }
            Action::Write(client) => self.write(client, false),
            Action::Load(client, None) => {
                self.loads.remove(client);
                Ok(())
            }
            Action::Load(client, Some(every)) => {
                self.loads.insert(client.clone(), (*every, self.now));
                Ok(())
            }
            Action::Ask(host, command, args) => self.ask(index, host, command, args),
        }
    }

    fn kill(&mut self, host: &str, unsynced: Unsynced) -> Result<(), Broken> {
        let (id, world) = (self.playback.id(host), &mut self.playback.world);
        let mut disk = world.disk(id).clone();
        if unsynced == Unsynced::Lost {
            disk.discard_unsynced();
        }
        world.inflict(Fault::Kill(id))?;
        *world.disk_mut(id) = disk;
        Ok(())
    }

    fn change_disk(&mut self, host: &str, how: &str, change: &dyn Fn(&mut NodeHost)) -> Result<(), Broken> {
        let (id, at) = (self.playback.id(host), self.playback.world.now());
        if let Some(trace) = self.playback.world.trace() {
            trace.fault(at, format!("the disk of {host} {how}"));
        }
        self.playback.world.act(id, |node: &mut NodeHost, _| change(node)).map(drop)
    }

    /// Makes the clients of a host write once, or an operator take its next step.
    fn write(&mut self, host: &str, only_idle: bool) -> Result<(), Broken> {
        let id = self.playback.id(host);
        if self.playback.world.get::<Mover>(id).is_some() {
            return self.playback.world.act(id, |mover: &mut Mover, io| mover.step(io)).map(drop);
        }
        let Some(ClusterClients(all)) = self.playback.world.get(id) else { return self.set((id, 0), "") };
        let ready = all.iter().enumerate().filter(|(_, (_, client))| !only_idle || client.is_idle());
        let ready: Vec<_> = ready.map(|(index, (tag, _))| (index, tag.clone())).collect();
        ready.iter().try_for_each(|(index, tag)| self.set((id, *index), tag))
    }

    fn set(&mut self, client: Client, tag: &str) -> Result<(), Broken> {
        self.writes += 1;
        let (begin, bytes) = (&self.setup.keys, self.setup.value_bytes);
        let (key, number) = (format!("{tag}{begin}{}", self.writes), self.writes.to_string());
        let value = if bytes > 0 { "x".repeat(bytes) } else { number.clone() };
        self.send(client, &format!("SET {key} {number}"), ArgsBuf::from_parts(["SET", &key, &value]))?;
        let value = if bytes > 0 { format!("{bytes} bytes") } else { number };
        self.observer.borrow_mut().expect_write(self.now, &self.playback.world, client, &key, &value);
        Ok(())
    }

    fn send(&mut self, (id, index): Client, command: &str, args: ArgsBuf) -> Result<(), Broken> {
        let world = &mut self.playback.world;
        if world.get::<ScriptedClient>(id).is_some() {
            return world
                .act(id, |client: &mut ScriptedClient, io| client.say_words(io, command, args))
                .map(drop);
        }
        world.act(id, |all: &mut ClusterClients, io| all.0[index].1.say_words(io, command, args)).map(drop)
    }

    fn ask(&mut self, index: usize, host: &str, command: &str, args: &ArgsBuf) -> Result<(), Broken> {
        let id = self.playback.id(host);
        let is_client = self.setup.hosts.is_client(host);
        if let Some(text) = terminal::refusal(command, args, is_client) {
            self.observer.borrow_mut().answer(self.now, index, text.into());
            return Ok(());
        }
        self.observer.borrow_mut().expect_command(&self.playback.world, index, args);
        if is_client {
            self.send((id, 0), command, args.clone())?;
            self.observer.borrow_mut().expect_answer(self.now, &self.playback.world, id, index);
            return Ok(());
        }
        let text = if !self.playback.world.is_up(id) {
            format!("Could not connect to {host}: Connection refused")
        } else if self.playback.world.is_paused(id) {
            format!("{host} is frozen and does not answer.")
        } else {
            let interrupts = self.observer.borrow_mut().expect_reply(self.now, id, index, args);
            return self
                .playback
                .world
                .act(id, |node: &mut NodeHost, io| node.type_words(io, args, interrupts))
                .map(drop);
        };
        self.observer.borrow_mut().answer(self.now, index, text);
        Ok(())
    }
}

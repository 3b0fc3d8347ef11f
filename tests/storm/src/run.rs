//! One run of one design in one storm.

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use core_types::{Millis, Rng};
use design::{Actor, Call, Effect, Id, Launch, Place, Task};
use trace::Trace;

use crate::disruption::Described;
use crate::world::Intent;
use crate::{Act, Context, Disruption, FIRST_TARGETED, Line, Lost, Timed, World};

type RequestOf<W> = <<W as World>::Task as Task>::Request;
type ReportOf<W> = <<W as World>::Task as Task>::Report;

/// What a run has cost.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Meter {
    /// Messages sent.
    pub messages: u64,
    /// Bytes sent: each message also costs the [`HEADER`] that it has on a real wire.
    pub bytes: u64,
    /// Writes to a disk.
    pub saves: u64,
}

/// What a message costs beside its content.
const HEADER: u64 = 40;

/// A group that sends more than this in one run has a storm of its own making.
const MOST_MESSAGES: u64 = 100_000;

/// In a crash loop, so many of 100 calls end in a crash.
const LOOP_CRASHES: u64 = 25;

/// How a run ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum End {
    /// As it should.
    Kept,
    /// A star is lost.
    Lost(Lost),
    /// This member's code panicked.
    Panicked(Id),
    /// It was only wanted up to there.
    Stopped,
}

/// What came of a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// How it ended.
    pub end: End,
    /// As [`World::figures`] says.
    pub figures: Vec<u64>,
    /// As [`World::costly`] says, if the run is told.
    pub costly: String,
    /// Equal runs have equal sums.
    pub sum: u64,
    /// How often a member was called.
    pub calls: u64,
    /// Messages and their bytes, by the first word of their text. Only a run that is told has them.
    pub kinds: BTreeMap<String, (u64, u64)>,
}

/// Plays this schedule, up to call `until` if there is one. The same seed and schedule give the same run.
pub fn run<W: World>(
    launch: Launch<W::Task>,
    seed: u64,
    schedule: &[Timed<RequestOf<W>>],
    until: Option<u64>,
    trace: Option<&mut Trace>,
) -> Run {
    let names: Vec<String> = (0..W::MEMBERS).map(W::name).collect();
    let mut play = Play::<W> {
        launch,
        seed,
        until: until.unwrap_or(u64::MAX),
        world: W::default(),
        context: Context {
            now: Millis::ZERO,
            is_targeted: seed >= FIRST_TARGETED,
            up: vec![false; W::MEMBERS],
            still: vec![Millis::ZERO; W::MEMBERS],
            meter: Meter::default(),
            lines: vec![Line::default(); W::MEMBERS],
            rng: Rng::new(seed ^ 0x5ca1_ab1e),
            intents: Vec::new(),
        },
        hosts: (0..W::MEMBERS).map(|member| Host::new(seed, member)).collect(),
        links: vec![0; W::MEMBERS * W::MEMBERS],
        broken: Vec::new(),
        agenda: BTreeMap::new(),
        turns: 0,
        sum: 0,
        calls: 0,
        kinds: BTreeMap::new(),
        trace,
        names,
    };
    let end = match play.all(schedule) {
        Ok(()) => End::Kept,
        Err(end) => end,
    };
    let figures = play.world.figures(&play.context.meter);
    let costly = play.trace.map_or(String::new(), |_| play.world.costly());
    Run { end, figures, costly, sum: play.sum, calls: play.calls, kinds: play.kinds }
}

/// A member's machine.
struct Host<T: Task> {
    actor: Option<Box<dyn Actor<T>>>,
    disk: Option<Vec<u8>>,
    /// Alarms set so far: only the last one goes off.
    alarms: u64,
    calls: u64,
    /// The next call with more steps than that is its last: so many still happen. And when it starts again.
    doomed: Option<(usize, Millis)>,
    /// Until when it is in a crash loop.
    loops_until: Millis,
    paused: Millis,
    is_dead: bool,
    /// Its clock is so much ahead, and gains so many thousandths.
    ahead: u64,
    gain: u64,
}

impl<T: Task> Host<T> {
    fn new(seed: u64, member: Id) -> Host<T> {
        let mut rng = Rng::new(mix(&[seed, member as u64, 1]));
        Host {
            actor: None,
            disk: None,
            alarms: 0,
            calls: 0,
            doomed: None,
            loops_until: Millis::ZERO,
            paused: Millis::ZERO,
            is_dead: false,
            ahead: rng.below(100_000),
            gain: rng.below(10),
        }
    }

    fn clock(&self, now: Millis) -> Millis {
        Millis(self.ahead + now.0 + now.0 * self.gain / 1000)
    }

    /// How long a span of its clock lasts in truth.
    fn truly(&self, span: Millis) -> Millis {
        Millis((u128::from(span.0) * 1000 / u128::from(1000 + self.gain)) as u64)
    }
}

enum Event<R> {
    Act(Act<R>),
    Start(Id),
    /// A message, with its number in the trace.
    Deliver {
        from: Id,
        to: Id,
        bytes: Vec<u8>,
        trace_id: Option<u64>,
    },
    Alarm(Id, u64),
    Wake(u64),
    Calm,
    End,
}

struct Play<'t, W: World> {
    launch: Launch<W::Task>,
    seed: u64,
    until: u64,
    world: W,
    context: Context<RequestOf<W>>,
    hosts: Vec<Host<W::Task>>,
    /// Messages sent so far from each member to each.
    links: Vec<u64>,
    /// Links that are not as they should be, and until when.
    broken: Vec<(Millis, Disruption)>,
    agenda: BTreeMap<(Millis, u64), Event<RequestOf<W>>>,
    turns: u64,
    sum: u64,
    calls: u64,
    kinds: BTreeMap<String, (u64, u64)>,
    trace: Option<&'t mut Trace>,
    names: Vec<String>,
}

impl<W: World> Play<'_, W> {
    fn all(&mut self, schedule: &[Timed<RequestOf<W>>]) -> Result<(), End> {
        if let Some(trace) = &mut self.trace {
            self.names.iter().for_each(|name| trace.host(name));
        }
        for member in 0..W::MEMBERS {
            self.plan(Millis::ZERO, Event::Start(member));
        }
        self.plan(W::STORM, Event::Calm);
        let calm = if self.context.is_targeted { W::TARGETED_CALM } else { W::CALM };
        self.plan(W::STORM + calm, Event::End);
        for timed in schedule {
            self.plan(timed.at, Event::Act(timed.act.clone()));
        }
        while let Some(((at, _), event)) = self.agenda.pop_first() {
            self.context.now = at;
            match event {
                Event::Act(Act::Request(to, request)) => self.ask(to, request)?,
                Event::Act(Act::Disruption(disruption)) => self.disrupt(disruption)?,
                Event::Start(member) => self.start(member)?,
                Event::Deliver { from, to, bytes, trace_id } => self.deliver(from, to, bytes, trace_id)?,
                Event::Alarm(member, number) => self.ring(member, number)?,
                Event::Wake(token) => {
                    self.world.woken(token, &mut self.context).map_err(End::Lost)?;
                    self.perform()?;
                }
                Event::Calm => {
                    self.repair();
                    self.world.calm(&mut self.context);
                    self.perform()?;
                }
                Event::End => break,
            }
        }
        let result = self.world.end(&self.context);
        if let (Err(_), Some(trace)) = (&result, &mut self.trace) {
            trace.note(self.context.now, None, "the time is up");
        }
        result.map_err(End::Lost)
    }

    fn plan(&mut self, at: Millis, event: Event<RequestOf<W>>) {
        self.turns += 1;
        self.agenda.insert((at, self.turns), event);
    }

    /// Until when something lasts that lasts so long: never longer than the storm.
    fn until(&self, lasts: Millis) -> Millis {
        (self.context.now + lasts).min(W::STORM.max(self.context.now))
    }

    fn disrupt(&mut self, disruption: Disruption) -> Result<(), End> {
        let now = self.context.now;
        // A crash is recorded when it happens.
        let is_crash = matches!(disruption, Disruption::Crash { .. });
        if let Some(trace) = self.trace.as_deref_mut().filter(|_| !is_crash) {
            trace.fault(now, Described(&disruption, &self.names).to_string());
        }
        match disruption {
            Disruption::Crash { member, steps: 0, after } => self.crash(member, after)?,
            Disruption::Crash { member, steps, after } => self.hosts[member].doomed = Some((steps, after)),
            Disruption::CrashLoop { member, lasts } => self.hosts[member].loops_until = self.until(lasts),
            Disruption::Pause { member, lasts } => {
                let until = self.until(lasts);
                self.hosts[member].paused = until;
                self.context.still[member] = until;
            }
            Disruption::Cut { lasts, .. }
            | Disruption::Slow { lasts, .. }
            | Disruption::Double { lasts, .. } => {
                let until = self.until(lasts);
                self.broken.retain(|(until, _)| *until > now);
                self.broken.push((until, disruption));
            }
        }
        Ok(())
    }

    /// The storm is over. What is down starts by itself, at this moment at the latest.
    fn repair(&mut self) {
        self.broken.clear();
        self.hosts.iter_mut().for_each(|host| host.doomed = None);
        if let Some(trace) = &mut self.trace {
            trace.fault(self.context.now, "the storm is over: nothing breaks from now on");
        }
    }

    fn start(&mut self, member: Id) -> Result<(), End> {
        let host = &mut self.hosts[member];
        if host.actor.is_some() || host.is_dead {
            return Ok(());
        }
        host.actor = Some((self.launch)());
        self.context.up[member] = true;
        let disk = host.disk.take();
        if self.context.now > Millis::ZERO
            && let Some(trace) = &mut self.trace
        {
            trace.up(self.context.now, &self.names[member]);
        }
        let result = self.call(member, Call::Start(disk.as_deref()));
        let host = &mut self.hosts[member];
        host.disk = host.disk.take().or(disk);
        result
    }

    fn crash(&mut self, member: Id, after: Millis) -> Result<(), End> {
        let host = &mut self.hosts[member];
        if host.actor.take().is_none() {
            return Ok(());
        }
        host.alarms += 1;
        host.doomed = None;
        host.paused = Millis::ZERO;
        let is_dead = host.is_dead;
        self.context.up[member] = false;
        if let Some(trace) = &mut self.trace {
            trace.down(self.context.now, &self.names[member]);
        }
        if !is_dead {
            let at = self.until(after);
            self.plan(at, Event::Start(member));
        }
        self.world.crashed(member, &mut self.context);
        self.perform()
    }

    fn deliver(&mut self, from: Id, to: Id, bytes: Vec<u8>, trace_id: Option<u64>) -> Result<(), End> {
        let paused = self.hosts[to].paused;
        if paused > self.context.now {
            self.plan(paused, Event::Deliver { from, to, bytes, trace_id });
            return Ok(());
        }
        let is_up = self.context.up[to];
        if let (Some(trace), Some(id)) = (&mut self.trace, trace_id) {
            match is_up {
                true => trace.receive(self.context.now, id),
                false => trace.lose(self.context.now, id, "it is down"),
            }
        }
        if is_up { self.call(to, Call::Message(from, &bytes)) } else { Ok(()) }
    }

    fn ring(&mut self, member: Id, number: u64) -> Result<(), End> {
        let host = &self.hosts[member];
        if host.alarms != number {
            return Ok(());
        }
        if host.paused > self.context.now {
            self.plan(host.paused, Event::Alarm(member, number));
            return Ok(());
        }
        self.call(member, Call::Alarm)
    }

    fn ask(&mut self, to: Id, request: RequestOf<W>) -> Result<(), End> {
        let paused = self.hosts[to].paused;
        if paused > self.context.now {
            self.plan(paused, Event::Act(Act::Request(to, request)));
            return Ok(());
        }
        if let Some(trace) = &mut self.trace {
            trace.state(self.context.now, &self.names[to], format!("is told: {request:?}"));
        }
        if !self.context.up[to] {
            return Ok(());
        }
        self.world.asked(to, &request, &mut self.context);
        self.perform()?;
        self.call(to, Call::Request(request))
    }

    /// What the world wants.
    fn perform(&mut self) -> Result<(), End> {
        for intent in std::mem::take(&mut self.context.intents) {
            match intent {
                Intent::Ask(to, request) => {
                    let at = self.context.now;
                    self.plan(at, Event::Act(Act::Request(to, request)));
                }
                Intent::Wake(at, token) => self.plan(at, Event::Wake(token)),
                Intent::Kill(member) => {
                    self.hosts[member].is_dead = true;
                    self.crash(member, Millis::ZERO)?;
                }
                Intent::Restart(member) => self.crash(member, Millis::ZERO)?,
                Intent::Note(text) => {
                    if let Some(trace) = &mut self.trace {
                        trace.note(self.context.now, None, text);
                    }
                }
                Intent::Finish => {
                    let now = self.context.now;
                    self.agenda.insert((now, 0), Event::End);
                }
            }
        }
        Ok(())
    }

    fn call(&mut self, member: Id, call: Call<'_, RequestOf<W>>) -> Result<(), End> {
        let occasion = match call {
            Call::Start(_) => "as it starts",
            Call::Message(..) => "with this message",
            Call::Alarm => "when its alarm goes off",
            Call::Request(_) => "with this request",
        };
        if self.calls + 1 == self.until {
            self.remark(member, &format!("{occasion} it is called, and never comes back"));
            return Err(End::Stopped);
        }
        self.calls += 1;
        trace::happened();
        let host = &mut self.hosts[member];
        host.calls += 1;
        let place = Place {
            me: member,
            members: W::MEMBERS,
            now: host.clock(self.context.now),
            seed: mix(&[self.seed, member as u64, host.calls]),
            is_told: self.trace.is_some(),
        };
        let is_request = matches!(call, Call::Request(_));
        let Some(actor) = &mut host.actor else { return Ok(()) };
        let Ok(effects) = catch_unwind(AssertUnwindSafe(|| actor.call(place, call))) else {
            self.remark(member, &format!("{occasion} it panics"));
            return Err(End::Panicked(member));
        };
        let mut doomed = host.doomed.take_if(|(steps, _)| effects.len() > *steps);
        // What a member has sent outlives its crash. If it crashed while its line is busy, restarts alone would flood that.
        let is_idle = self.context.lines[member].busy <= self.context.now;
        if doomed.is_none() && host.loops_until > self.context.now && is_idle && !effects.is_empty() {
            let mut rng = Rng::new(mix(&[self.seed, member as u64, host.calls, 2]));
            // A request is never cut short here: a world counts it as received, so the member must be able to save it.
            let steps = if is_request || rng.chance(50) {
                effects.len()
            } else {
                rng.below(effects.len() as u64) as usize
            };
            doomed = rng.chance(LOOP_CRASHES).then(|| (steps, Millis(rng.between(1, 5))));
        }
        let steps = doomed.map_or(usize::MAX, |(steps, _)| steps);
        for effect in effects.into_iter().take(steps) {
            self.happen(member, effect)?;
        }
        match doomed {
            Some((_, after)) => self.crash(member, after),
            None => Ok(()),
        }
    }

    fn remark(&mut self, member: Id, text: &str) {
        if let Some(trace) = &mut self.trace {
            trace.note(self.context.now, Some(&self.names[member]), text);
        }
    }

    fn happen(&mut self, member: Id, effect: Effect<ReportOf<W>>) -> Result<(), End> {
        match effect {
            Effect::Send { to, bytes, text } => self.send(member, to, bytes, text),
            Effect::Alarm { after } => {
                let host = &mut self.hosts[member];
                host.alarms += 1;
                // A clock does not stand still: an alarm at once is an alarm in a moment.
                let at = self.context.now + host.truly(after).max(Millis(1));
                let number = host.alarms;
                self.plan(at, Event::Alarm(member, number));
                Ok(())
            }
            Effect::Save { bytes, text } => {
                self.context.meter.saves += 1;
                if self.trace.is_some() {
                    self.remark(member, &format!("saves {text}"));
                }
                self.count(&bytes);
                self.hosts[member].disk = Some(bytes);
                Ok(())
            }
            Effect::Report(report) => {
                if let Some(trace) = &mut self.trace {
                    trace.state(self.context.now, &self.names[member], format!("reports {report:?}"));
                }
                self.world.reported(member, report, &mut self.context).map_err(End::Lost)?;
                self.perform()
            }
        }
    }

    fn send(&mut self, from: Id, to: Id, bytes: Vec<u8>, text: String) -> Result<(), End> {
        let size = HEADER + bytes.len() as u64;
        self.context.meter.messages += 1;
        self.context.meter.bytes += size;
        self.world.sent(from, to, size, self.context.now);
        if self.trace.is_some() {
            let end = text.find(|letter: char| !letter.is_alphanumeric()).unwrap_or(text.len());
            let (messages, bytes) = self.kinds.entry(text[..end].to_owned()).or_default();
            *messages += 1;
            *bytes += size;
        }
        if self.context.meter.messages > MOST_MESSAGES {
            let seen = format!("{MOST_MESSAGES} messages after {}", self.context.now);
            return Err(End::Lost(Lost::live("A group does not drown in its own messages.", seen)));
        }
        self.count(&bytes);
        let link = &mut self.links[from * W::MEMBERS + to];
        *link += 1;
        // What becomes of a message depends on its place on the link alone, so that a fault less elsewhere changes little.
        let mut rng = Rng::new(mix(&[self.seed, from as u64, to as u64, *link]));
        let now = self.context.now;
        let line = &mut self.context.lines[from];
        line.bytes += size;
        line.busy = line.busy.max(now) + Millis(W::LINE.map_or(0, |speed| size.div_ceil(speed)));
        let leaves = line.busy;
        let mut arrives = leaves + Millis(rng.between(1, 5));
        let mut is_lost = rng.chance(W::LOSS);
        let mut again = None;
        for (until, disruption) in &self.broken {
            if *until <= now {
                continue;
            }
            match disruption {
                Disruption::Cut { from: here, to: there, both, .. } => {
                    is_lost |= here.has(from) && there.has(to) || *both && here.has(to) && there.has(from);
                }
                Disruption::Slow { from: here, to: there, by, .. } if here.has(from) && there.has(to) => {
                    arrives += Millis(rng.between(0, by.0));
                }
                Disruption::Double { from: here, to: there, .. } if here.has(from) && there.has(to) => {
                    again = Some(leaves + Millis(rng.between(1, 300)));
                }
                _ => {}
            }
        }
        let record = |trace: &mut Option<&mut Trace>, names: &[String], text: &str| {
            trace.as_deref_mut().map(|trace| trace.send(now, &names[from], &names[to], text))
        };
        let id = record(&mut self.trace, &self.names, &text);
        if is_lost {
            if let (Some(trace), Some(id)) = (&mut self.trace, id) {
                trace.lose(now, id, "");
            }
            return Ok(());
        }
        if let Some(again) = again {
            let id = record(&mut self.trace, &self.names, &format!("{text} (again)"));
            self.plan(again, Event::Deliver { from, to, bytes: bytes.clone(), trace_id: id });
        }
        self.plan(arrives, Event::Deliver { from, to, bytes, trace_id: id });
        Ok(())
    }

    /// Adds to the sum by which two runs are compared.
    fn count(&mut self, bytes: &[u8]) {
        self.sum = add(self.sum ^ self.context.now.0, bytes);
    }
}

/// Some designs write a lot, so this takes eight bytes at a time. It is no method: those are compiled with a learner's design, which is
/// not optimised.
fn add(mut sum: u64, bytes: &[u8]) -> u64 {
    let mut add = |part: u64| sum = (sum ^ part).wrapping_mul(0x0100_0000_01b3).rotate_left(29);
    let (eights, rest) = bytes.as_chunks();
    eights.iter().for_each(|eight| add(u64::from_le_bytes(*eight)));
    rest.iter().for_each(|byte| add(u64::from(*byte)));
    sum
}

/// One number from several, for a generator that depends on all of them.
fn mix(parts: &[u64]) -> u64 {
    parts.iter().fold(0, |seed, part| Rng::new(seed ^ part).next_u64())
}

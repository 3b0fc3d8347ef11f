//! Simulates one design in one storm.

mod crashes;
pub(crate) mod fault_log;
mod network;
mod outcome;
pub(crate) mod variation;

use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

use core_types::{Millis, Rng};
use design::{Call, Effect, Id, Launch, Place, Task};
use trace::Trace;

use crate::cost::{Ledger, Trigger};
use crate::disruption::Described;
use crate::host::Host;
use crate::member_call;
use crate::prints::Print;
use crate::queue::Queue;
use crate::search::{CallKind, History};
use crate::summary::{Delay, LOADS, STORM_IS_OVER};
use crate::world::Intent;
use crate::{AIMED, Act, Context, Disruption, FIRST_TARGETED, LONG, Line, Lost, Star, Timed, World};
use fault_log::FaultLog;
use network::Packet;
use outcome::Causes;
pub use outcome::{End, Meter, Run};
use variation::{Matcher, Variation};

type RequestOf<W> = <<W as World>::Task as Task>::Request;
type ReportOf<W> = <<W as World>::Task as Task>::Report;

/// How long a run that should stop goes on, while the group has not settled.
const STOP_RETRY: Millis = Millis(100);

/// Runs the schedule, up to call number `until` if given. The same seed and schedule give the same run.
pub fn run<W: World>(
    launch: Launch<W::Task>,
    seed: u64,
    schedule: &[Timed<RequestOf<W>>],
    until: Option<u64>,
    trace: Option<&mut Trace>,
) -> Run {
    finish(Play::<W>::new(launch, seed, until, trace), schedule)
}

/// Like [`run`], but with a variation.
pub(crate) fn vary<W: World>(
    launch: Launch<W::Task>,
    seed: u64,
    schedule: &[Timed<RequestOf<W>>],
    variation: Variation<'_>,
) -> Run {
    let mut play = Play::<W>::new(launch, seed, variation.until, None);
    play.matcher = Matcher::new(variation);
    if let Some(end) = variation.end {
        play.plan(end + Millis(1), Event::Interrupt);
    }
    finish(play, schedule)
}

fn finish<W: World>(mut play: Play<'_, W>, schedule: &[Timed<RequestOf<W>>]) -> Run {
    let end = match play.all(schedule) {
        Ok(()) => End::Kept,
        Err(end) => end,
    };
    let figures = play.world.figures(&play.context.meter);
    let mut evidence = Vec::new();
    if play.trace.is_some() && end == End::Kept {
        for figure in 0..figures.len() {
            evidence.push(play.world.evidence(figure));
        }
    }
    let Play {
        sum,
        encoded,
        order,
        idle_since,
        calls,
        loop_crashes,
        ledger,
        delays,
        prints,
        fault_log,
        causes,
        history,
        context,
        ..
    } = play;
    let ended_at = context.now;
    Run {
        end,
        figures,
        evidence,
        sum,
        order,
        idle_since,
        calls,
        messages: context.meter.messages,
        encoded,
        ended_at,
        loop_crashes,
        ledger,
        delays,
        prints,
        misses: fault_log.misses(ended_at),
        causes,
        history,
    }
}

/// Runs the schedule until the time `now`, or until it fails, and returns the world in that state.
pub(crate) fn rehearse<W: World>(
    launch: Launch<W::Task>,
    seed: u64,
    schedule: &[Timed<RequestOf<W>>],
    until: Option<u64>,
    now: Millis,
) -> W {
    let mut play = Play::<W>::new(launch, seed, until, None);
    play.plan(now, Event::Interrupt);
    // The real run repeats any failure, and reports it.
    let _ = play.all(schedule);
    play.world
}

enum Event<R> {
    /// A request, with its index in the schedule unless the world has made it.
    Request(Option<usize>, Id, R),
    /// See [`Act::Stop`].
    Stop,
    /// The fault with this index in the schedule begins.
    Fault(usize, Disruption),
    Start(Id),
    Deliver(Packet),
    Alarm(Id, u64),
    Wake(u64),
    Calm,
    End,
    /// The end of a rehearsal or of a variation.
    Interrupt,
}

struct Play<'t, W: World> {
    launch: Launch<W::Task>,
    seed: u64,
    until: u64,
    world: W,
    context: Context<RequestOf<W>>,
    hosts: Vec<Host<W::Task>>,
    /// The number of messages sent so far for each pair of members.
    links: Vec<u64>,
    /// The active link faults, with their end times.
    broken: Vec<(Millis, Disruption)>,
    queue: Queue<Event<RequestOf<W>>>,
    sequence: u32,
    sum: u64,
    encoded: u64,
    order: u64,
    idle_since: Option<Millis>,
    calls: u64,
    loop_crashes: Vec<(Millis, Disruption)>,
    ledger: Ledger,
    delays: BTreeMap<u64, Delay>,
    prints: Vec<Print>,
    fault_log: FaultLog,
    causes: Causes,
    /// Numbers the calls and messages, if this run repeats another one.
    matcher: Option<Matcher<'t>>,
    history: History,
    /// The current call's step in the history.
    step: usize,
    trace: Option<&'t mut Trace>,
    names: Vec<String>,
}

impl<'t, W: World> Play<'t, W> {
    fn new(launch: Launch<W::Task>, seed: u64, until: Option<u64>, trace: Option<&'t mut Trace>) -> Self {
        let names: Vec<String> = (0..W::MEMBERS).map(W::name).collect();
        Play {
            launch,
            seed,
            until: until.unwrap_or(u64::MAX),
            world: W::default(),
            context: Context {
                now: Millis::ZERO,
                storm_end: if LONG.contains(&seed) { W::LONG_STORM } else { W::STORM },
                is_targeted: seed >= FIRST_TARGETED,
                is_aimed: AIMED.contains(&seed),
                up: vec![false; W::MEMBERS],
                still: vec![Millis::ZERO; W::MEMBERS],
                paused_at: vec![Millis::ZERO; W::MEMBERS],
                reports: 0,
                meter: Meter::default(),
                lines: vec![Line::default(); W::MEMBERS],
                rng: Rng::new(seed ^ 0x5ca1_ab1e),
                intents: Vec::new(),
            },
            hosts: (0..W::MEMBERS).map(|member| Host::new(seed, member)).collect(),
            links: vec![0; W::MEMBERS * W::MEMBERS],
            broken: Vec::new(),
            queue: Queue::new(),
            sequence: 0,
            sum: 0,
            encoded: 0,
            order: 0,
            idle_since: None,
            calls: 0,
            loop_crashes: Vec::new(),
            ledger: Ledger::default(),
            delays: BTreeMap::new(),
            prints: Vec::new(),
            fault_log: FaultLog::default(),
            causes: Causes::default(),
            matcher: None,
            history: History::default(),
            step: 0,
            trace,
            names,
        }
    }

    fn all(&mut self, schedule: &[Timed<RequestOf<W>>]) -> Result<(), End> {
        if let Some(trace) = &mut self.trace {
            self.names.iter().for_each(|name| trace.host(name));
        }
        let mut acts = Vec::with_capacity(schedule.len());
        for (index, timed) in schedule.iter().enumerate() {
            let event = match timed.act.clone() {
                Act::Request(to, request) => Event::Request(Some(index), to, request),
                Act::Disruption(disruption) => {
                    if self.trace.is_some() {
                        self.fault_log.schedule(index, timed.at, disruption);
                    }
                    Event::Fault(index, disruption)
                }
                Act::Stop => Event::Stop,
            };
            // Events of one millisecond keep their order, so these faults can affect the members' starts.
            let can_affect_start =
                matches!(event, Event::Fault(_, Disruption::CrashInCall { .. } | Disruption::Hold { .. }));
            if can_affect_start && timed.at == Millis::ZERO {
                self.plan(timed.at, event);
            } else {
                acts.push((timed.at, event));
            }
        }
        for member in 0..W::MEMBERS {
            self.plan(Millis::ZERO, Event::Start(member));
        }
        self.plan(self.context.storm_end, Event::Calm);
        let calm = if self.context.is_targeted { W::TARGETED_CALM } else { W::CALM };
        self.plan(self.context.storm_end + calm, Event::End);
        for (at, event) in acts {
            self.plan(at, event);
        }
        while let Some((at, event)) = self.queue.pop() {
            self.context.now = at;
            match event {
                Event::Request(index, to, request) => self.ask(index, to, request)?,
                Event::Fault(index, disruption) => {
                    self.fault_log.begin(index, self.context.storm_end, &self.context.up);
                    if self.is_recorded_at_once(disruption) {
                        self.record_action(index);
                    }
                    self.disrupt(disruption)?;
                }
                Event::Stop if self.world.is_settled() => return Err(End::Stopped),
                Event::Stop => self.plan(at + STOP_RETRY, event),
                Event::Start(member) => self.start(member)?,
                Event::Deliver(packet) => self.deliver(packet)?,
                Event::Alarm(member, number) => self.fire_alarm(member, number)?,
                Event::Wake(token) => {
                    self.world.woken(token, &mut self.context).map_err(|lost| self.failed_check(lost))?;
                    self.perform()?;
                }
                Event::Calm => {
                    self.repair();
                    self.world.calm(&mut self.context);
                    self.perform()?;
                }
                Event::End => break,
                Event::Interrupt => return Err(End::Stopped),
            }
        }
        self.world.end(&self.context).map_err(|lost| self.failed_check(lost))
    }

    /// Records a violation that the world found at a deadline, so that no unrelated event gets the blame.
    fn failed_check(&mut self, lost: Lost) -> End {
        if let Some(trace) = &mut self.trace {
            trace.note(self.context.now, None, "the time is up");
        }
        if lost.star == Star::Live && !W::NEEDS_NO_ALARM_OR_MESSAGE {
            self.idle_since = self.ledger.last_call().filter(|_| self.is_idle());
        }
        End::Lost(lost)
    }

    /// Whether no alarm, message or restart is pending, so that the group would never act again by itself.
    fn is_idle(&self) -> bool {
        self.queue.pending().all(|event| match event {
            Event::Alarm(member, number) => self.hosts[*member].alarms != *number,
            Event::Start(_) | Event::Deliver(_) => false,
            Event::Request(..)
            | Event::Stop
            | Event::Fault(..)
            | Event::Wake(_)
            | Event::Calm
            | Event::End
            | Event::Interrupt => true,
        })
    }

    fn plan(&mut self, at: Millis, event: Event<RequestOf<W>>) {
        self.sequence += 1;
        self.queue.push(at, self.sequence, event);
    }

    /// Whether a fault that begins now gets an event now. A crash in a call gets one only when it strikes.
    fn is_recorded_at_once(&self, disruption: Disruption) -> bool {
        match disruption {
            Disruption::Crash { member, steps: 0, .. } => self.context.up[member],
            _ => !disruption.counts_effects(),
        }
    }

    /// Records that the next event of the trace shows the action with this index in the schedule.
    fn record_action(&mut self, index: usize) {
        if let Some(trace) = &self.trace {
            self.causes.actions.push((index, trace.events.len()));
        }
    }

    /// The end time of a fault that starts now. No fault outlasts the storm.
    fn until(&self, lasts: Millis) -> Millis {
        (self.context.now + lasts).min(self.context.storm_end.max(self.context.now))
    }

    fn disrupt(&mut self, disruption: Disruption) -> Result<(), End> {
        let now = self.context.now;
        // A crash is recorded when it happens.
        let is_crash = matches!(disruption, Disruption::Crash { .. } | Disruption::CrashInCall { .. });
        if let Some(trace) = self.trace.as_deref_mut().filter(|_| !is_crash) {
            trace.fault(
                now,
                Described(&disruption.within(self.context.storm_end.since(now)), &self.names).to_string(),
            );
        }
        match disruption {
            Disruption::Crash { member, steps: 0, after } => self.crash(member, after, &[])?,
            Disruption::CrashInCall { member, skip, steps, after } => {
                self.hosts[member].loop_crash = Some((skip, steps, after));
            }
            Disruption::Crash { member, steps, after } => self.hosts[member].crash = Some((steps, after)),
            Disruption::CrashRepeatedly { member, lasts } => {
                self.hosts[member].loops_until = self.until(lasts);
            }
            Disruption::Pause { member, lasts } => {
                let until = self.until(lasts);
                self.hosts[member].paused = until;
                self.context.still[member] = until;
                self.context.paused_at[member] = now;
            }
            Disruption::Cut { lasts, .. }
            | Disruption::Slow { lasts, .. }
            | Disruption::Double { lasts, .. }
            | Disruption::Hold { lasts, .. } => {
                let until = self.until(lasts);
                self.broken.retain(|(until, _)| *until > now);
                self.broken.push((until, disruption));
            }
        }
        Ok(())
    }

    /// Ends all faults. Crashed members need no action, because their restarts are due by now.
    fn repair(&mut self) {
        self.broken.clear();
        self.hosts.iter_mut().for_each(|host| (host.crash, host.loop_crash) = (None, None));
        if let Some(trace) = &mut self.trace {
            trace.fault(self.context.now, STORM_IS_OVER);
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
            let loaded = if disk.is_some() { &host.disk_text } else { "nothing" };
            trace.note(self.context.now, Some(&self.names[member]), format!("{LOADS}{loaded}"));
        }
        let result = self.call(member, Call::Start(disk.as_deref()), None);
        let host = &mut self.hosts[member];
        host.disk = host.disk.take().or(disk);
        result
    }

    fn fire_alarm(&mut self, member: Id, number: u64) -> Result<(), End> {
        let host = &self.hosts[member];
        if host.alarms != number {
            return Ok(());
        }
        if host.paused > self.context.now {
            self.plan(host.paused, Event::Alarm(member, number));
            return Ok(());
        }
        self.call(member, Call::Alarm, None)
    }

    fn ask(&mut self, index: Option<usize>, to: Id, request: RequestOf<W>) -> Result<(), End> {
        let paused = self.hosts[to].paused;
        if paused > self.context.now {
            self.plan(paused, Event::Request(index, to, request));
            return Ok(());
        }
        if let Some(index) = index {
            self.record_action(index);
        }
        if let Some(trace) = &mut self.trace {
            trace.state(self.context.now, &self.names[to], format!("is told: {request:?}"));
        }
        if !self.context.up[to] {
            return Ok(());
        }
        self.world.asked(to, &request, &mut self.context);
        self.perform()?;
        self.call(to, Call::Request(request), None)
    }

    /// Performs the actions that the world has requested.
    fn perform(&mut self) -> Result<(), End> {
        for intent in std::mem::take(&mut self.context.intents) {
            match intent {
                Intent::Ask(to, request) => {
                    let at = self.context.now;
                    self.plan(at, Event::Request(None, to, request));
                }
                Intent::Wake(at, token) => self.plan(at, Event::Wake(token)),
                Intent::Kill(member) => {
                    self.hosts[member].is_dead = true;
                    self.crash(member, Millis::ZERO, &[])?;
                }
                Intent::Restart(member) => self.crash(member, Millis::ZERO, &[])?,
                Intent::Note(text) => {
                    if let Some(trace) = &mut self.trace {
                        trace.note(self.context.now, None, text);
                    }
                }
                Intent::Finish => self.queue.push(self.context.now, 0, Event::End),
            }
        }
        Ok(())
    }

    /// Calls a member. For a message, `cause` is the step of the history that sent it.
    fn call(&mut self, member: Id, call: Call<'_, RequestOf<W>>, cause: Option<usize>) -> Result<(), End> {
        let (trigger, occasion) = match call {
            Call::Start(_) => (Trigger::Start, "at startup"),
            Call::Message(..) => (Trigger::Message, "on this message"),
            Call::Alarm => (Trigger::Alarm, "when its alarm goes off"),
            Call::Request(_) => (Trigger::Request, "on this request"),
        };
        if self.calls + 1 == self.until {
            self.remark(member, &format!("{occasion} it never returns"));
            return Err(End::Stopped);
        }
        self.calls += 1;
        trace::happened();
        if let Some(trace) = &self.trace {
            self.ledger.called(self.context.now, member, trigger, trace.events.len());
        }
        let host = &mut self.hosts[member];
        host.calls = match &mut self.matcher {
            Some(matcher) => matcher.call(member, self.context.now),
            None => host.calls + 1,
        };
        let place = Place {
            me: member,
            members: W::MEMBERS,
            now: host.clock(self.context.now),
            seed: mix(&[self.seed, member as u64, host.calls]),
            is_traced: self.trace.is_some(),
        };
        let is_request = matches!(call, Call::Request(_));
        let kind = self.context.is_aimed.then(|| CallKind::of(&call));
        let Some(actor) = &mut host.actor else { return Ok(()) };
        let (mut call, mut effects) = (Some(call), None);
        let mut run = || {
            member_call::set_running(true);
            effects =
                call.take().and_then(|call| catch_unwind(AssertUnwindSafe(|| actor.call(place, call))).ok());
            member_call::set_running(false);
        };
        if let Some(trace) = &self.trace {
            let output = design::prints::capture(&mut run);
            self.prints.extend(Print::lines(
                &output,
                trace.events.len(),
                self.context.now,
                &self.names[member],
            ));
        } else {
            run();
        }
        let Some(mut effects) = effects else {
            self.remark(member, &format!("{occasion} it panics"));
            return Err(End::Panicked(member));
        };
        if let Some(kind) = kind {
            self.step = self.history.record(self.context.now, member, kind, cause, &effects);
        }
        let crash = self.crash_in_call(member, effects.len(), is_request);
        let undone = effects.split_off(crash.map_or(usize::MAX, |(steps, _)| steps).min(effects.len()));
        for effect in effects {
            self.apply(member, effect)?;
        }
        match crash {
            Some((_, after)) => {
                if let Some(index) = self.fault_log.take_struck().filter(|_| self.context.up[member]) {
                    self.record_action(index);
                }
                self.crash(member, after, &undone)
            }
            None => Ok(()),
        }
    }

    fn remark(&mut self, member: Id, text: &str) {
        if let Some(trace) = &mut self.trace {
            trace.note(self.context.now, Some(&self.names[member]), text);
        }
    }

    fn apply(&mut self, member: Id, effect: Effect<ReportOf<W>>) -> Result<(), End> {
        match effect {
            Effect::Send { to, bytes, text } => self.send(member, to, bytes, text),
            Effect::Alarm { after } => {
                self.ledger.alarm_set();
                let host = &mut self.hosts[member];
                host.alarms += 1;
                // An alarm takes at least 1 ms, so that time always advances.
                let at = self.context.now + host.to_real_time(after).max(Millis(1));
                let number = host.alarms;
                self.plan(at, Event::Alarm(member, number));
                Ok(())
            }
            Effect::Save { bytes, text } => {
                self.context.meter.saves += 1;
                if self.trace.is_some() {
                    self.remark(member, &format!("saves {text}"));
                    self.hosts[member].disk_text = text;
                }
                self.count(&bytes);
                self.world.saved(member, &bytes);
                self.hosts[member].disk = Some(bytes);
                Ok(())
            }
            Effect::Report(report) => {
                if let Some(trace) = &mut self.trace {
                    self.ledger.reported(trace.events.len());
                    trace.state(self.context.now, &self.names[member], format!("reports {report:?}"));
                }
                self.world.reported(member, report, &mut self.context).map_err(End::Lost)?;
                self.context.reports += 1;
                self.perform()
            }
        }
    }

    /// Adds `bytes` to the run's checksum and total.
    fn count(&mut self, bytes: &[u8]) {
        self.encoded += bytes.len() as u64;
        self.sum = add(self.sum ^ self.context.now.0, bytes);
    }
}

/// Hashes eight bytes at a time, because some designs write a lot. This is a free function because generic
/// methods are compiled with the learner's design, without optimisation.
fn add(mut sum: u64, bytes: &[u8]) -> u64 {
    let mut add = |part: u64| sum = (sum ^ part).wrapping_mul(0x0100_0000_01b3).rotate_left(29);
    let (eights, rest) = bytes.as_chunks();
    eights.iter().for_each(|eight| add(u64::from_le_bytes(*eight)));
    rest.iter().for_each(|byte| add(u64::from(*byte)));
    sum
}

/// Combines several numbers into one seed.
pub(crate) fn mix(parts: &[u64]) -> u64 {
    parts.iter().fold(0, |seed, part| Rng::new(seed ^ part).next_u64())
}

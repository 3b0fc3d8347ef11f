//! The messages of a run: how faults lose, delay and copy them, and how they are delivered.

use core_types::{Millis, Rng};
use design::{Call, Id};
use trace::Trace;

use super::variation::Fate;
use super::{End, Event, Play, mix};
use crate::cost::{Message, flood};
use crate::summary::{AGAIN, Delay};
use crate::{AIMED, Disruption, Lost, World};

/// The overhead of a message, in bytes.
const HEADER: u64 = 40;

/// A run fails if the group sends more messages than this. A long storm allows more, in proportion.
const MAX_MESSAGES: u64 = 100_000;

/// A message in transit.
#[derive(Clone)]
pub(super) struct Packet {
    from: Id,
    to: Id,
    bytes: Vec<u8>,
    trace_id: Option<u64>,
    /// The step of the history that sent it.
    step: usize,
}

impl<W: World> Play<'_, W> {
    pub(super) fn send(&mut self, from: Id, to: Id, bytes: Vec<u8>, text: String) -> Result<(), End> {
        let size = HEADER + bytes.len() as u64;
        self.context.meter.messages += 1;
        self.context.meter.bytes += size;
        let limit = MAX_MESSAGES * self.context.storm_end.0.div_ceil(W::STORM.0.max(1)).max(1);
        if self.context.meter.messages > limit {
            self.remark(from, "exceeds the limit on messages");
            let seen = format!("the run was stopped at {}, after {limit} messages", self.context.now);
            return Err(End::Lost(Lost::live(flood::RULE, seen)));
        }
        self.count(&bytes);
        self.order = self.order.wrapping_mul(31).wrapping_add((from * W::MEMBERS + to) as u64);
        let now = self.context.now;
        let link = &mut self.links[from * W::MEMBERS + to];
        *link += 1;
        let fate = match &mut self.matcher {
            Some(matcher) => matcher.message(from, to, now),
            None => Fate { number: *link, is_known: true, is_spared: false, is_copy_spared: false },
        };
        // Seed by the message's number on its link, so that removing an unrelated fault changes little.
        let mut rng = Rng::new(mix(&[self.seed, from as u64, to as u64, fate.number]));
        let line = &mut self.context.lines[from];
        if let Some(trace) = &self.trace {
            let (id, queued, lacked) =
                (trace.events.len(), line.busy.since(now), self.world.lacked(from, to));
            self.ledger.sent(Message { id, at: now, from, to, bytes: size, queued, lacked });
        }
        line.bytes += size;
        line.busy = line.busy.max(now) + Millis(W::LINE.map_or(0, |speed| size.div_ceil(speed)));
        let leaves = line.busy;
        let on_time = leaves + Millis(rng.between(1, 5));
        let mut arrives = on_time;
        let is_unlucky = rng.chance(loss::<W>(self.seed)) && fate.is_known;
        let (mut is_cut, mut again, mut held) = (false, None, None);
        if self.trace.is_some() {
            self.fault_log.sent(now, from, to);
        }
        for (until, disruption) in &self.broken {
            if *until <= now || !disruption.affects_link(from, to) {
                continue;
            }
            match disruption {
                Disruption::Cut { .. } => is_cut = true,
                Disruption::Slow { by, .. } => arrives += Millis(rng.between(0, by.0)),
                Disruption::Double { .. } => again = Some(leaves + Millis(rng.between(1, 300))),
                Disruption::Hold { until, .. } => held = Some(arrives.max(*until)),
                _ => {}
            }
        }
        let mut is_lost = is_unlucky || is_cut;
        match held {
            Some(held) if is_lost => (is_lost, arrives, again) = (false, held, None),
            _ => again = held.or(again),
        }
        if fate.is_spared {
            (is_lost, arrives) = (false, on_time);
        }
        if fate.is_copy_spared {
            again = None;
        }
        let record = |trace: &mut Option<&mut Trace>, names: &[String], text: &str| {
            trace.as_deref_mut().map(|trace| trace.send(now, &names[from], &names[to], text))
        };
        let id = record(&mut self.trace, &self.names, &text);
        if is_lost {
            if let (Some(trace), Some(id)) = (&mut self.trace, id) {
                trace.lose(now, id, "");
                if !is_cut {
                    self.causes.random_losses.push(id);
                }
            }
            return Ok(());
        }
        if arrives > on_time {
            self.delayed(id, Delay::Late);
        }
        let packet = Packet { from, to, bytes, trace_id: id, step: self.step };
        if let Some(again) = again {
            let trace_id = record(&mut self.trace, &self.names, &format!("{text}{AGAIN}"));
            self.delayed(trace_id, Delay::Copy);
            self.plan(again, Event::Deliver(Packet { trace_id, ..packet.clone() }));
        }
        self.plan(arrives, Event::Deliver(packet));
        Ok(())
    }

    pub(super) fn deliver(&mut self, packet: Packet) -> Result<(), End> {
        let Packet { from, to, trace_id, step, .. } = packet;
        let paused = self.hosts[to].paused;
        if paused > self.context.now {
            self.delayed(trace_id, Delay::Late);
            self.plan(paused, Event::Deliver(packet));
            return Ok(());
        }
        let is_up = self.context.up[to];
        if let (Some(trace), Some(id)) = (&mut self.trace, trace_id) {
            match is_up {
                true => trace.receive(self.context.now, id),
                false => trace.lose(self.context.now, id, "it is down"),
            }
        }
        if is_up { self.call(to, Call::Message(from, &packet.bytes), Some(step)) } else { Ok(()) }
    }

    fn delayed(&mut self, trace_id: Option<u64>, delay: Delay) {
        if let Some(id) = trace_id {
            self.delays.entry(id).or_insert(delay);
        }
    }
}

/// The percentage of messages that are lost at random. An aimed storm loses none, so that its thousands of
/// runs cannot fail a design by bad luck alone.
fn loss<W: World>(seed: u64) -> u64 {
    if AIMED.contains(&seed) { 0 } else { W::LOSS }
}

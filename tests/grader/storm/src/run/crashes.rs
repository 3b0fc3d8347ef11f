//! The crashes of a run: when one interrupts a call, and what it does to the member.

use std::fmt::Debug;

use core_types::{Millis, Rng};
use design::{Effect, Id};

use super::fault_log::PendingCrash;
use super::{End, Event, Play, ReportOf, mix};
use crate::summary::BEFORE;
use crate::{Disruption, World};

/// The percentage of calls that crash during a crash loop.
const LOOP_CRASHES: u64 = 25;

impl<W: World> Play<'_, W> {
    /// Decides whether the member crashes in its current call, which has this many `effects`. Returns how
    /// many of them still happen, and the delay until the restart.
    pub(super) fn crash_in_call(
        &mut self,
        member: Id,
        effects: usize,
        is_request: bool,
    ) -> Option<(usize, Millis)> {
        let now = self.context.now;
        let host = &mut self.hosts[member];
        if host.crash.is_some() {
            self.fault_log.examined(now, member, PendingCrash::AfterEffects, effects);
        }
        if let Some(crash) = host.crash.take_if(|(steps, _)| effects > *steps) {
            self.fault_log.struck(now, member, PendingCrash::AfterEffects);
            return Some(crash);
        }

        if effects == 0 {
            return None;
        }
        let skip = host.last_active.filter(|(at, _)| *at == now).map_or(0, |(_, earlier)| earlier + 1);
        host.last_active = Some((now, skip));
        let mut due = None;
        if let Some((skip, steps, after)) = host.loop_crash.take() {
            self.fault_log.examined(now, member, PendingCrash::InCall, effects);
            match skip {
                0 => due = Some((if is_request && steps == 0 { effects } else { steps }, after)),
                _ => host.loop_crash = Some((skip - 1, steps, after)),
            }
        }
        // A loop crashes a member only while its link is idle. Queued messages survive a crash, so repeated
        // restarts would flood a busy link.
        if host.loops_until <= now || self.context.lines[member].busy > now {
            return due.inspect(|_| self.fault_log.struck(now, member, PendingCrash::InCall));
        }

        // During a crash loop, the loop alone decides.
        if due.is_some() {
            self.fault_log.replaced(now, member, PendingCrash::InCall);
        }
        self.fault_log.examined(now, member, PendingCrash::Repeatedly, effects);
        let mut rng = Rng::new(mix(&[self.seed, member as u64, host.calls, 2]));
        // A loop lets a request finish. Only a single crash, such as an aimed one, can interrupt a request.
        let steps = if is_request || rng.chance(50) { effects } else { rng.below(effects as u64) as usize };
        let after = rng.chance(LOOP_CRASHES).then(|| Millis(rng.between(1, 5)))?;
        self.fault_log.struck(now, member, PendingCrash::Repeatedly);
        self.loop_crashes.push((now, Disruption::CrashInCall { member, skip, steps, after }));
        Some((steps, after))
    }

    /// Crashes a member. `undone` are the effects of its call that no longer happen.
    pub(super) fn crash(
        &mut self,
        member: Id,
        after: Millis,
        undone: &[Effect<ReportOf<W>>],
    ) -> Result<(), End> {
        let host = &mut self.hosts[member];
        if host.actor.take().is_none() {
            return Ok(());
        }
        host.alarms += 1;
        host.crash = None;
        host.paused = Millis::ZERO;
        let is_dead = host.is_dead;
        self.context.up[member] = false;
        self.fault_log.crashed(self.context.now, member);
        if let Some(trace) = &mut self.trace {
            trace.down(self.context.now, &self.names[member]);
            if let Some(text) = describe_undone(undone, &self.names) {
                trace.note(self.context.now, Some(&self.names[member]), format!("{BEFORE}{text}"));
            }
        }
        if !is_dead {
            let at = self.until(after);
            self.plan(at, Event::Start(member));
        }
        self.world.crashed(member, &mut self.context);
        self.perform()
    }
}

/// Names the effect that a crash has prevented. Of several, a save matters most, and then a report.
fn describe_undone<R: Debug>(undone: &[Effect<R>], names: &[String]) -> Option<String> {
    let described = undone.iter().filter_map(|effect| match effect {
        Effect::Save { text, .. } => Some((0, format!("saving {text}"))),
        Effect::Report(report) => Some((1, format!("reporting {report:?}"))),
        Effect::Send { to, text, .. } => Some((2, format!("sending {} to {}", abridged(text), names[*to]))),
        Effect::Alarm { .. } => None,
    });
    let (rank, text) = described.min_by_key(|(rank, _)| *rank)?;
    let sends = undone.iter().filter(|effect| matches!(effect, Effect::Send { .. })).count();
    Some(if rank == 2 && sends > 1 { format!("{text}, and {} more", sends - 1) } else { text })
}

/// The beginning of a long value, so that its row fits on one line.
fn abridged(text: &str) -> String {
    const MAX_CHARS: usize = 36;
    text.char_indices().nth(MAX_CHARS).map_or_else(|| text.into(), |(end, _)| format!("{}…", &text[..end]))
}

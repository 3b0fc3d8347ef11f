//! The faults that can be aimed at one call.

use core_types::Millis;

use super::CallKind;
use super::history::{Gap, History, Old};
use super::plan::{Plan, Position, Stage};
use crate::run::mix;

/// What happens to the member that is called, and to its links.
#[derive(Clone, Copy)]
pub(super) struct Aim {
    pub(super) event: Event,
    pub(super) links: Links,
}

/// What happens to the member.
#[derive(Clone, Copy)]
pub(super) enum Event {
    Nothing,
    /// It crashes during the call, in this gap, and restarts at once.
    CrashIn(Gap),
    /// It crashes right after the call, and restarts at once.
    CrashAfter,
    /// So do all members that may crash.
    PowerFailure,
    /// It receives one round of recent messages, which were held back.
    Late(Old),
    /// It receives a [backlog](History::backlog) of any age, which begins with a message of this shape.
    Backlog(u64),
    /// It receives the next scheduled request at once, whichever member that was meant for.
    NextRequest,
    /// The same, and then it crashes, so that it must recover what both calls have changed.
    NextRequestAndCrash,
    /// It receives the last scheduled request, whichever member has had that already.
    LastRequest,
}

/// Whom the member can reach afterwards.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Links {
    Unchanged,
    /// All links work again.
    Healed,
    /// Its messages are lost, beginning with those of this call. All other links work.
    Muted,
    /// The replies to this call are lost.
    RepliesLost,
    /// The same, and the others lose their links to each other. So no other member can reach a majority, and
    /// this one repeats its round.
    SoleCandidate,
    /// It loses the link to one of the call's peers, and with it this call's message.
    OneCut,
    /// It is cut off from all others.
    Alone,
    /// It is cut off together with one other member.
    InPair,
    /// It forms a bare majority with those that it could not reach before, and that therefore know nothing
    /// of its promises. The others keep running.
    OtherSide,
    /// The same, but the others are paused, so that they stay in the past.
    OtherSideOnly,
}

impl Aim {
    /// The faults that the task allows at this step.
    pub(super) fn all(plan: &Plan, history: &History, step: usize, stage: Stage) -> Vec<Aim> {
        use Links::{
            Alone, Healed, InPair, Muted, OneCut, OtherSide, OtherSideOnly, RepliesLost, SoleCandidate,
            Unchanged,
        };
        let member = history.member(step);
        let mut aims = Vec::with_capacity(64);
        let mut add = |event: Event, links: &[Links]| {
            let possible = links.iter().filter(|links| plan.allows(**links, history, step));
            aims.extend(possible.map(|links| Aim { event, links: *links }));
        };
        if history.changes_state(step) {
            for shape in history.sender_shapes(step, plan.holdable(history.time(step))) {
                add(Event::Backlog(shape), &[Unchanged]);
            }
        }
        if stage == Stage::AfterStorm {
            return aims;
        }
        if plan.faulty.has(member) {
            for gap in history.gaps(step) {
                add(Event::CrashIn(gap), &[Unchanged, OtherSide]);
            }
        }
        // A member that has just started has no state to lose, and the others have yet to start.
        if history.time(step) == Millis::ZERO && history.kind(step) == CallKind::StartWithoutDisk {
            return aims;
        }
        if plan.faulty.has(member) {
            add(Event::CrashAfter, &[Unchanged, Muted, OtherSide]);
            add(Event::PowerFailure, &[Unchanged, OtherSide]);
        }
        if history.has_effects(step) {
            add(
                Event::Nothing,
                &[Healed, Muted, RepliesLost, SoleCandidate, OneCut, Alone, InPair, OtherSide, OtherSideOnly],
            );
            for old in history.old_messages(step, plan.space.limits.max_delay) {
                add(Event::Late(old), &[Unchanged, Healed, Muted]);
            }
        }
        let is_request = matches!(history.kind(step), CallKind::Request(_));
        if history.changes_state(step) || is_request {
            add(Event::NextRequest, &[Unchanged, Muted]);
            add(Event::LastRequest, &[Unchanged]);
        }
        if plan.faulty.has(member) && is_request {
            add(Event::NextRequestAndCrash, &[Unchanged, Muted]);
        }
        aims
    }

    /// Identifies the fault among those at one site.
    pub(super) fn id(self) -> u64 {
        let event = match self.event {
            Event::Nothing => 0,
            Event::CrashAfter => 1,
            Event::PowerFailure => 2,
            Event::Late(Old::Replies) => 3,
            Event::NextRequest => 4,
            Event::LastRequest => 5,
            Event::NextRequestAndCrash => 6,
            Event::CrashIn(gap) => 7 + gap.id,
            Event::Late(Old::SentBy(shape)) => mix(&[shape]),
            Event::Backlog(shape) => mix(&[shape, 1]),
        };
        event << 4 | self.links as u64
    }

    /// Whether the fault is tried once at each site before any other, whatever its cost. A task with
    /// expensive runs has time for only a few of the other faults.
    pub(super) fn is_urgent(self) -> bool {
        matches!(
            (self.event, self.links),
            (Event::CrashIn(_), Links::Unchanged) | (Event::NextRequestAndCrash, _)
        )
    }

    /// How much one try counts. A fault with half the cost is tried twice as often, and the cheap ones are
    /// those that most often reveal a mistake.
    pub(super) fn cost(self, position: Position, stage: Stage, history: &History, step: usize) -> u64 {
        use Links::{Alone, Muted, OtherSide, OtherSideOnly, RepliesLost, SoleCandidate};
        let is_partitioned = position != Position::Connected;
        match (self.event, self.links) {
            (Event::CrashIn(Gap { is_exposed: true, .. }), OtherSide) if is_partitioned => 20,
            (Event::CrashIn(Gap { is_exposed: true, .. }), _) => 100,
            (Event::Late(Old::Replies), Muted) => 40,
            (Event::Late(Old::Replies), _) => 100,
            (Event::CrashAfter, OtherSide) if is_partitioned => 200,
            (Event::Nothing, RepliesLost | SoleCandidate) => 200,
            (Event::Nothing, Alone | OtherSide | OtherSideOnly) => 400,
            (Event::CrashAfter, Links::Unchanged) => 400,
            // After the storm, this is the only possible fault.
            (Event::Backlog(_), _) if history.saves(step) && stage == Stage::AfterStorm => 200,
            (Event::Backlog(_), _) if history.saves(step) => 800,
            (Event::NextRequest, _) if matches!(history.kind(step), CallKind::Request(_)) => 800,
            (Event::Late(_) | Event::Backlog(_) | Event::NextRequest | Event::LastRequest, _) => 3200,
            _ => 1600,
        }
    }
}

//! What the search sees of a run: who was called when and why, and the kinds of the effects.

use std::collections::BTreeMap;
use std::ops::Range;

use core_types::{Millis, Rng};
use design::{Effect, Id};

use super::CallKind;
use crate::Members;
use crate::run::mix;

/// Only this many changes between kinds of effect distinguish two calls. Otherwise, a loop that alternates
/// between two kinds would be a new site for each number of iterations.
const SHAPE_LENGTH: usize = 6;
/// In a call with many gaps, crashes are aimed at this many of the first and of the last.
const FIRST_GAPS: usize = 6;
const LAST_GAPS: usize = 3;
/// Messages that are sent within this time count as one round.
pub(super) const ROUND: Millis = Millis(10);
/// How far back to look for a member's recent messages, in calls of the whole group.
const LOOK_BACK: usize = 400;
/// The most messages in a [backlog](History::backlog). More could congest the links of a correct design.
const BACKLOG: usize = 8;

/// The calls of an aimed storm, in order. A *step* is an index into them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct History {
    calls: Vec<Call>,
    actions: Vec<Action>,
    /// For each member, the steps that have sent it a message, once for each message.
    inboxes: Vec<Vec<usize>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Call {
    at: Millis,
    member: Id,
    kind: CallKind,
    /// The step that sent the message which this call handles.
    cause: Option<usize>,
    /// The effects, including those that a crash prevented.
    actions: Range<usize>,
    /// A hash of the kinds of the call and of its effects.
    shape: u64,
    /// The ID of the call's [`Site`].
    site: u64,
}

/// An effect without its content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Action {
    Send(Id),
    Alarm,
    Save,
    Report,
}

/// Calls that probably take the same path through the design's code: they have the same shape, and so do the
/// calls that sent their messages.
pub(super) struct Site {
    pub(super) id: u64,
    pub(super) steps: Vec<usize>,
    /// The members that have been called here, also before these steps.
    members: Members,
    /// The first step in which a member begins a round that it has begun before.
    later_round: Option<usize>,
}

/// A place between two effects of a call.
#[derive(Clone, Copy)]
pub(super) struct Gap {
    /// Identifies the gap among those of a site, whose calls differ in the number of messages and reports.
    pub(super) id: u64,
    /// The number of effects before it.
    pub(super) effects: usize,
    /// Whether a message or a report comes before it, and a save after it.
    pub(super) is_exposed: bool,
}

/// The messages that some members have sent to others, from the time `first` to `last`.
#[derive(Clone, Copy)]
pub(super) struct Batch {
    pub(super) from: Members,
    pub(super) to: Members,
    pub(super) first: Millis,
    pub(super) last: Millis,
}

/// Which of a member's old messages to deliver after one of its calls.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Old {
    /// The replies to an earlier call at the same site.
    Replies,
    /// Messages that calls with this shape have sent.
    SentBy(u64),
}

impl Site {
    /// One of the calls. The first is preferred, because it is the reaction to the last fault. So is a later
    /// round, because old replies can arrive in it.
    pub(super) fn pick(&self, rng: &mut Rng) -> usize {
        match self.later_round {
            Some(step) if rng.chance(60) => step,
            _ if rng.chance(50) => self.steps[0],
            _ => self.steps[rng.below(self.steps.len() as u64) as usize],
        }
    }
}

impl History {
    /// Adds a call, and returns its step.
    pub(crate) fn record<R>(
        &mut self,
        at: Millis,
        member: Id,
        kind: CallKind,
        cause: Option<usize>,
        effects: &[Effect<R>],
    ) -> usize {
        let first = self.actions.len();
        self.actions.extend(effects.iter().map(|effect| match effect {
            Effect::Send { to, .. } => Action::Send(*to),
            Effect::Alarm { .. } => Action::Alarm,
            Effect::Save { .. } => Action::Save,
            Effect::Report(_) => Action::Report,
        }));
        self.add_call(at, member, kind, cause, first)
    }

    /// Adds the call whose actions begin at the index `first`. Unlike `record`, this is not generic, so it is
    /// compiled only once.
    fn add_call(
        &mut self,
        at: Millis,
        member: Id,
        kind: CallKind,
        cause: Option<usize>,
        first: usize,
    ) -> usize {
        let step = self.calls.len();
        for action in &self.actions[first..] {
            if let Action::Send(to) = *action {
                if self.inboxes.len() <= to {
                    self.inboxes.resize(to + 1, Vec::new());
                }
                self.inboxes[to].push(step);
            }
        }
        let shape = shape(kind, &self.actions[first..], cause.map(|cause| self.member(cause)));
        let site = mix(&[shape, cause.map_or(0, |cause| self.calls[cause].shape)]);
        self.calls.push(Call { at, member, kind, cause, actions: first..self.actions.len(), shape, site });
        step
    }

    pub(super) fn time(&self, step: usize) -> Millis {
        self.calls[step].at
    }

    pub(super) fn member(&self, step: usize) -> Id {
        self.calls[step].member
    }

    fn actions(&self, step: usize) -> &[Action] {
        &self.actions[self.calls[step].actions.clone()]
    }

    pub(super) fn has_effects(&self, step: usize) -> bool {
        !self.actions(step).is_empty()
    }

    pub(super) fn kind(&self, step: usize) -> CallKind {
        self.calls[step].kind
    }

    pub(super) fn saves(&self, step: usize) -> bool {
        self.actions(step).contains(&Action::Save)
    }

    /// Whether this call visibly changes the member's state: it saves or reports something.
    pub(super) fn changes_state(&self, step: usize) -> bool {
        self.actions(step).iter().any(|action| matches!(action, Action::Report | Action::Save))
    }

    /// The number of calls with effects that this step's member has had earlier in the same millisecond.
    pub(super) fn earlier_calls_at_once(&self, step: usize) -> usize {
        let Call { at, member, .. } = self.calls[step];
        let simultaneous = (0..step).rev().take_while(|earlier| self.time(*earlier) == at);
        simultaneous.filter(|earlier| self.member(*earlier) == member && self.has_effects(*earlier)).count()
    }

    /// Whether this call sends to a member that it does not just reply to.
    pub(super) fn begins_round(&self, step: usize) -> bool {
        let sender = self.calls[step].cause.map(|cause| self.member(cause));
        self.actions(step).iter().any(|action| matches!(action, Action::Send(to) if Some(*to) != sender))
    }

    /// The steps in this period that begin a member's last round before it reports or saves something. The
    /// decision probably rests on the replies. Sites cannot single these out, because a poll that reaches
    /// its quorum has the same shape as one that does not.
    pub(super) fn decisive_rounds(&self, period: Range<Millis>, members: Members) -> Vec<usize> {
        let (mut latest, mut decisive) = (BTreeMap::new(), Vec::new());
        let calls = self.calls.iter().enumerate().take_while(|(_, call)| call.at < period.end);
        for (step, call) in calls.filter(|(_, call)| call.at >= period.start && members.has(call.member)) {
            if self.changes_state(step) {
                decisive.extend(latest.remove(&call.member));
            }
            if self.begins_round(step) {
                latest.insert(call.member, step);
            }
        }
        decisive
    }

    /// The sites of the calls in this period. A call without effects counts too: it may have changed only
    /// what is in memory.
    pub(super) fn sites(&self, period: Range<Millis>) -> Vec<Site> {
        let mut sites: Vec<Site> = Vec::new();
        let end = self.calls.partition_point(|call| call.at < period.end);
        // Most runs stop early, and so have no call in a late period.
        if self.calls[..end].last().is_none_or(|call| call.at < period.start) {
            return sites;
        }
        for (step, call) in self.calls[..end].iter().enumerate() {
            let id = call.site;
            let index = sites.iter().position(|site| site.id == id).unwrap_or_else(|| {
                sites.push(Site { id, steps: Vec::new(), members: Members::NONE, later_round: None });
                sites.len() - 1
            });
            let site = &mut sites[index];
            if call.at >= period.start {
                site.steps.push(step);
                if site.later_round.is_none() && site.members.has(call.member) && self.begins_round(step) {
                    site.later_round = Some(step);
                }
            }
            site.members = site.members.with(call.member);
        }
        sites.retain(|site| !site.steps.is_empty());
        sites
    }

    /// The members that a call has heard from or has sent to.
    pub(super) fn peers(&self, step: usize) -> Vec<Id> {
        let mut peers = Vec::from_iter(self.calls[step].cause.map(|cause| self.member(cause)));
        for action in self.actions(step) {
            if let Action::Send(to) = action {
                peers.push(*to);
            }
        }
        peers
    }

    /// The places in a call where a crash makes a difference. A lost alarm makes none, because a crash
    /// cancels it anyway. A series of messages or reports is interrupted only after its first.
    pub(super) fn gaps(&self, step: usize) -> Vec<Gap> {
        let actions = self.actions(step);
        let last_save = actions.iter().rposition(|action| *action == Action::Save);
        let mut gaps: Vec<Gap> = Vec::new();
        let (mut boundaries, mut is_visible) = (0, false);
        for (index, action) in actions.iter().enumerate().filter(|(_, action)| **action != Action::Alarm) {
            let effects = index + 1;
            let Some(next) = actions[effects..].iter().find(|next| **next != Action::Alarm) else { break };
            is_visible |= *action != Action::Save;
            let is_exposed = is_visible && last_save.is_some_and(|save| save >= effects);
            if matches!((action, next), (Action::Send(_), Action::Send(_)) | (Action::Report, Action::Report))
            {
                let id = 2 * boundaries;
                if gaps.last().is_none_or(|gap| gap.id != id) {
                    gaps.push(Gap { id, effects, is_exposed });
                }
            } else {
                gaps.push(Gap { id: 2 * boundaries + 1, effects, is_exposed });
                boundaries += 1;
            }
        }
        // The gaps in the middle of a long call are those of a loop. Its end may hold the only save.
        if gaps.len() > FIRST_GAPS + LAST_GAPS {
            gaps.drain(FIRST_GAPS..gaps.len() - LAST_GAPS);
            for (id, gap) in (2 * FIRST_GAPS as u64..).zip(&mut gaps[FIRST_GAPS..]) {
                gap.id = id;
            }
        }
        gaps
    }

    /// The steps that sent a message to this step's member at most `max_delay` ago, the latest first.
    fn senders(&self, step: usize, max_delay: Millis) -> impl Iterator<Item = usize> {
        let after = self.time(step) + Millis(1);
        let inbox = self.inbox(step, after.since(max_delay)..after);
        let senders = inbox.chunk_by(|one, next| one == next).rev().map(|messages| messages[0]);
        senders.take_while(move |sender| step - sender <= LOOK_BACK)
    }

    fn is_kind(&self, sender: usize, old: Old, step: usize) -> bool {
        let Call { cause, shape, .. } = self.calls[sender];
        match old {
            Old::SentBy(wanted) => shape == wanted,
            Old::Replies => cause.is_some_and(|cause| {
                self.member(cause) == self.member(step) && self.calls[cause].shape == self.calls[step].shape
            }),
        }
    }

    /// The kinds of old message that can be delivered after this step.
    pub(super) fn old_messages(&self, step: usize, max_delay: Millis) -> Vec<Old> {
        let mut kinds = Vec::new();
        for sender in self.senders(step, max_delay) {
            for old in [Old::Replies, Old::SentBy(self.calls[sender].shape)] {
                if !kinds.contains(&old) && self.is_kind(sender, old, step) {
                    kinds.push(old);
                }
            }
        }
        kinds
    }

    /// Picks one round of old messages of a kind that [`History::old_messages`] has listed.
    pub(super) fn batch(&self, step: usize, old: Old, max_delay: Millis, rng: &mut Rng) -> Option<Batch> {
        let senders = self.senders(step, max_delay).filter(|sender| self.is_kind(*sender, old, step));
        let senders: Vec<usize> = senders.collect();
        let at = self.time(*rng.pick(&senders)?);
        let to = Members::one(self.member(step));
        let mut batch = Batch { from: Members::NONE, to, first: at, last: at };
        for sender in senders {
            let sent = self.time(sender);
            if sent.since(at).max(at.since(sent)) < ROUND {
                batch.from = batch.from.with(self.member(sender));
                (batch.first, batch.last) = (batch.first.min(sent), batch.last.max(sent));
            }
        }
        Some(batch)
    }

    /// The steps before this one that sent a message to its member in the period, the earliest first.
    fn inbox(&self, step: usize, period: Range<Millis>) -> &[usize] {
        let inbox = self.inboxes.get(self.member(step)).map_or(&[][..], Vec::as_slice);
        let end = inbox.partition_point(|sender| *sender < step && self.time(*sender) < period.end);
        let start = inbox[..end].partition_point(|sender| self.time(*sender) < period.start);
        &inbox[start..end]
    }

    /// The shapes of the calls that sent a message to this step's member in the period.
    pub(super) fn sender_shapes(&self, step: usize, period: Range<Millis>) -> Vec<u64> {
        let mut shapes = Vec::new();
        for sender in self.inbox(step, period) {
            let shape = self.calls[*sender].shape;
            if !shapes.contains(&shape) {
                shapes.push(shape);
            }
        }
        shapes
    }

    /// Picks a few successive messages that this step's member was sent in the period. The first is from a
    /// call with this shape, often the earliest, which is the most outdated. The others raise the chance that
    /// one concerns the same key or term as this step.
    pub(super) fn backlog(
        &self,
        step: usize,
        shape: u64,
        period: Range<Millis>,
        rng: &mut Rng,
    ) -> Option<Batch> {
        let inbox = self.inbox(step, period);
        let starts: Vec<usize> =
            (0..inbox.len()).filter(|index| self.calls[inbox[*index]].shape == shape).collect();
        let start = *if rng.chance(50) { starts.first() } else { rng.pick(&starts) }?;
        // A later message can repair what an earlier one has broken, so some backlogs have only one. If that
        // was a broadcast, all receivers get it again, since a stale request may need a majority to do harm.
        let (length, to) =
            if rng.chance(30) { (1, Members::ALL) } else { (BACKLOG, Members::one(self.member(step))) };
        let senders = &inbox[start..inbox.len().min(start + length)];
        Some(Batch {
            from: senders.iter().map(|sender| self.member(*sender)).collect(),
            to,
            first: self.time(*senders.first()?),
            last: self.time(*senders.last()?),
        })
    }
}

/// Hashes the kinds of a call and of its effects. A series of one kind counts as one effect, and a
/// reply to `sender` differs from other messages.
fn shape(call: CallKind, actions: &[Action], sender: Option<Id>) -> u64 {
    let (mut shape, mut last, mut length) = (call.id(), 0, 0);
    for action in actions {
        let kind = match action {
            Action::Send(to) if Some(*to) == sender => 1,
            Action::Send(_) => 2,
            Action::Alarm => 3,
            Action::Save => 4,
            Action::Report => 5,
        };
        if kind != last && length < SHAPE_LENGTH {
            (shape, last, length) = (shape << 3 | kind, kind, length + 1);
        }
    }
    shape
}

#[cfg(test)]
mod tests {
    use super::*;

    /// For each gap of a call with these actions, whether it is exposed.
    fn exposed_gaps(actions: &[Action]) -> Vec<bool> {
        let mut history = History { actions: actions.to_vec(), ..History::default() };
        let step = history.add_call(Millis::ZERO, 0, CallKind::Alarm, None, 0);
        history.gaps(step).iter().map(|gap| gap.is_exposed).collect()
    }

    #[test]
    fn a_gap_within_a_series_is_exposed_only_if_a_save_follows() {
        use Action::{Report, Save, Send};
        assert_eq!(exposed_gaps(&[Send(1), Send(2), Save]), [true, true]);
        assert_eq!(exposed_gaps(&[Report, Report, Save]), [true, true]);
        assert_eq!(exposed_gaps(&[Save, Send(1), Send(2)]), [false, false]);
    }
}

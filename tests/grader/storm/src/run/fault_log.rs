//! Finds the faults of a storm that had no effect: a crash that never happened, or a fault of the network
//! that met no message. A learner's test would otherwise pass without having tested anything.

use core_types::Millis;
use design::Id;

use crate::Disruption;

/// A fault that had no effect on a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Miss {
    /// The fault's index in the schedule.
    pub(crate) index: usize,
    pub(crate) fault: Disruption,
    pub(crate) start: Millis,
    /// When the fault could no longer strike, and why.
    pub(crate) end: (Millis, Ending),
    /// For a crash in a call: the number of calls that it has examined.
    pub(crate) calls: usize,
    /// The largest number of effects in one of those calls.
    pub(crate) most_effects: usize,
}

/// Why a fault could no longer strike.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    /// Its duration was over, or the storm was.
    Expired,
    /// The member that it should crash at once was not running.
    MemberDown,
    /// The member crashed for another reason, which cancels a crash that waits for a number of effects.
    OtherCrash,
    /// Another crash step for the same member took its place.
    Replaced,
    /// The run ended before the fault began, or while it could still strike.
    RunEnded,
}

/// The kinds of crash that wait for a call. A member can have one of each pending.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PendingCrash {
    AfterEffects,
    InCall,
    Repeatedly,
}

impl PendingCrash {
    fn of(fault: Disruption) -> Option<(Id, PendingCrash)> {
        match fault {
            Disruption::Crash { member, steps: 1.., .. } => Some((member, PendingCrash::AfterEffects)),
            Disruption::CrashInCall { member, .. } => Some((member, PendingCrash::InCall)),
            Disruption::CrashRepeatedly { member, .. } => Some((member, PendingCrash::Repeatedly)),
            _ => None,
        }
    }
}

/// The faults that have not struck so far. It is empty unless the run is traced, so other runs do not pay.
#[derive(Default)]
pub(super) struct FaultLog {
    /// Those that have not begun.
    scheduled: Vec<Miss>,
    /// Those that have begun. Each can strike until its `end`.
    begun: Vec<Miss>,
    /// The index of the single crash that strikes in the current call.
    struck: Option<usize>,
}

impl FaultLog {
    pub(super) fn schedule(&mut self, index: usize, start: Millis, fault: Disruption) {
        // A pause needs no message or call, so it always has its effect.
        if !matches!(fault, Disruption::Pause { .. }) {
            let end = (start, Ending::RunEnded);
            self.scheduled.push(Miss { index, fault, start, end, calls: 0, most_effects: 0 });
        }
    }

    /// Records that the fault with this index begins. `up` says which members are running.
    pub(super) fn begin(&mut self, index: usize, storm_end: Millis, up: &[bool]) {
        let Some(position) = self.scheduled.iter().position(|miss| miss.index == index) else { return };
        let mut miss = self.scheduled.remove(position);
        let now = miss.start;
        if let Some((member, kind)) = PendingCrash::of(miss.fault) {
            self.replaced(now, member, kind);
        }
        miss.end = match miss.fault {
            Disruption::Crash { member, steps: 0, .. } if up[member] => return,
            Disruption::Crash { steps: 0, .. } => (now, Ending::MemberDown),
            // The end of the storm cancels these, unless they begin after it.
            fault if fault.counts_effects() && now >= storm_end => (Millis(u64::MAX), Ending::RunEnded),
            fault if fault.counts_effects() => (storm_end, Ending::Expired),
            mut fault => ((now + *fault.duration()).min(storm_end), Ending::Expired),
        };
        self.begun.push(miss);
    }

    /// The crashes of this kind that are waiting for a call of this member.
    fn pending(&mut self, now: Millis, member: Id, kind: PendingCrash) -> impl Iterator<Item = &mut Miss> {
        self.begun.iter_mut().filter(move |miss| miss.is_pending(now, member, kind))
    }

    /// Records that another crash takes the place of the pending one of this kind.
    pub(super) fn replaced(&mut self, now: Millis, member: Id, kind: PendingCrash) {
        self.pending(now, member, kind).for_each(|miss| miss.end = (now, Ending::Replaced));
    }

    /// Records a call in which a crash of this kind has looked for its moment.
    pub(super) fn examined(&mut self, now: Millis, member: Id, kind: PendingCrash, effects: usize) {
        for miss in self.pending(now, member, kind) {
            miss.calls += 1;
            miss.most_effects = miss.most_effects.max(effects);
        }
    }

    /// Records that a crash of this kind strikes in the member's current call.
    pub(super) fn struck(&mut self, now: Millis, member: Id, kind: PendingCrash) {
        if kind != PendingCrash::Repeatedly {
            let index = self.pending(now, member, kind).next().map(|miss| miss.index);
            self.struck = index;
        }
        self.begun.retain(|miss| !miss.is_pending(now, member, kind));
    }

    /// The index in the schedule of the crash that has just struck, unless that belongs to a loop.
    pub(super) fn take_struck(&mut self) -> Option<usize> {
        self.struck.take()
    }

    /// Records a crash of the member, whatever its cause.
    pub(super) fn crashed(&mut self, now: Millis, member: Id) {
        let cancelled = self.pending(now, member, PendingCrash::AfterEffects);
        cancelled.for_each(|miss| miss.end = (now, Ending::OtherCrash));
    }

    pub(super) fn sent(&mut self, now: Millis, from: Id, to: Id) {
        self.begun.retain(|miss| now >= miss.end.0 || !miss.fault.affects_link(from, to));
    }

    /// The faults that never struck in a run that has ended `now`, in the order of the schedule.
    pub(super) fn misses(self, now: Millis) -> Vec<Miss> {
        let mut misses = self.scheduled;
        for mut miss in self.begun {
            if miss.end.0 > now {
                miss.end = (now, Ending::RunEnded);
            }
            misses.insert(misses.partition_point(|other| other.index < miss.index), miss);
        }
        misses
    }
}

impl Miss {
    fn is_pending(&self, now: Millis, member: Id, kind: PendingCrash) -> bool {
        now < self.end.0 && PendingCrash::of(self.fault) == Some((member, kind))
    }
}

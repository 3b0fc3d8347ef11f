//! The faults that a storm injects, and their descriptions.

use std::fmt;

use core_types::{Millis, Rng};
use design::Id;

/// A set of up to 128 members.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Members(u128);

impl Members {
    /// The set of all members.
    pub const ALL: Members = Members(u128::MAX);

    /// The empty set.
    pub(crate) const NONE: Members = Members(0);

    /// The set that contains only this member.
    pub const fn one(member: Id) -> Members {
        Members(1 << member)
    }

    /// Whether the set contains this member.
    pub const fn has(self, member: Id) -> bool {
        self.0 >> member & 1 == 1
    }

    /// The set with one more member.
    pub(crate) const fn with(self, member: Id) -> Members {
        Members(self.0 | 1 << member)
    }

    /// The members of the set, in a group of this size.
    pub(crate) fn among(self, members: usize) -> impl Iterator<Item = Id> {
        (0..members).filter(move |member| self.has(*member))
    }

    /// Adds random `candidates` from a group of `members`, until the set has this size or none are left.
    pub(crate) fn grown(
        mut self,
        size: usize,
        candidates: Members,
        members: usize,
        rng: &mut Rng,
    ) -> Members {
        while self.among(members).count() < size {
            let left: Vec<Id> = Members(candidates.0 & !self.0).among(members).collect();
            let Some(member) = rng.pick(&left) else { break };
            self = self.with(*member);
        }
        self
    }

    /// Splits the set into two halves. Returns no sets if it has fewer than two members.
    fn halves(self) -> Vec<Members> {
        let count = self.0.count_ones() as usize;
        let first: Members = (0..128).filter(|member| self.has(*member)).take(count / 2).collect();
        if count > 1 { vec![first, Members(self.0 & !first.0)] } else { Vec::new() }
    }

    /// The complement of the set.
    #[must_use]
    pub const fn others(self) -> Members {
        Members(!self.0)
    }
}

impl FromIterator<Id> for Members {
    fn from_iter<I: IntoIterator<Item = Id>>(members: I) -> Members {
        Members(members.into_iter().fold(0, |all, member| all | 1 << member))
    }
}

/// A temporary fault.
#[derive(Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the comment on each variant describes its fields")]
pub enum Disruption {
    /// The member crashes in its next call that has more than `steps` effects, once `steps` of them have
    /// happened. `after` is the delay until it restarts.
    Crash { member: Id, steps: usize, after: Millis },
    /// The member crashes repeatedly, during or right after its calls, and restarts at once each time.
    CrashRepeatedly { member: Id, lasts: Millis },
    /// The member crashes in its next call with effects, after `skip` such calls. Unlike with `Crash`, all
    /// effects may happen first. This singles out one call, for an aimed crash or one crash of a loop.
    CrashInCall { member: Id, skip: usize, steps: usize, after: Millis },
    /// The member is paused.
    Pause { member: Id, lasts: Millis },
    /// Messages from `from` to `to` are lost. With `both`, so are those in the other direction.
    Cut { from: Members, to: Members, both: bool, lasts: Millis },
    /// Messages from `from` to `to` are delayed by up to `by`.
    Slow { from: Members, to: Members, by: Millis, lasts: Millis },
    /// Messages from `from` to `to` arrive twice.
    Double { from: Members, to: Members, lasts: Millis },
    /// Messages from `from` to `to` arrive again at the time `until`. If a cut would lose one, it arrives
    /// only then.
    Hold { from: Members, to: Members, lasts: Millis, until: Millis },
}

impl Disruption {
    /// How long the fault lasts. For a crash, that is the delay until the restart.
    pub(crate) fn duration(&mut self) -> &mut Millis {
        match self {
            Disruption::Crash { after: time, .. }
            | Disruption::CrashInCall { after: time, .. }
            | Disruption::CrashRepeatedly { lasts: time, .. }
            | Disruption::Pause { lasts: time, .. }
            | Disruption::Cut { lasts: time, .. }
            | Disruption::Slow { lasts: time, .. }
            | Disruption::Double { lasts: time, .. }
            | Disruption::Hold { lasts: time, .. } => time,
        }
    }

    /// Whether this is a crash whose moment depends on the effects of the design's calls.
    pub(crate) fn counts_effects(self) -> bool {
        matches!(self, Disruption::Crash { steps: 1.., .. } | Disruption::CrashInCall { .. })
    }

    /// This fault with another duration.
    pub(crate) fn lasting(mut self, time: Millis) -> Disruption {
        *self.duration() = time;
        self
    }

    /// This fault as it happens if the storm ends after `left`, because no fault outlasts the storm.
    pub(crate) fn within(mut self, left: Millis) -> Disruption {
        let time = left.min(*self.duration());
        self.lasting(time)
    }

    /// Returns this fault with half its duration, unless that would be under 20 ms.
    pub(crate) fn shorter(mut self) -> Vec<Disruption> {
        let half = Millis(self.duration().0 / 2);
        if half.0 >= 20 { vec![self.lasting(half)] } else { Vec::new() }
    }

    /// Returns the variants of this fault in which one side has only half of its members.
    pub(crate) fn narrower(mut self) -> Vec<Disruption> {
        let mut narrower = Vec::new();
        for side in 0..self.sides().len() {
            for half in self.sides()[side].halves() {
                let mut disruption = self;
                *disruption.sides()[side] = half;
                narrower.push(disruption);
            }
        }
        narrower
    }

    /// The members on both sides of a link.
    fn sides(&mut self) -> Vec<&mut Members> {
        match self {
            Disruption::Crash { .. }
            | Disruption::CrashInCall { .. }
            | Disruption::CrashRepeatedly { .. }
            | Disruption::Pause { .. } => Vec::new(),
            Disruption::Cut { from, to, .. }
            | Disruption::Slow { from, to, .. }
            | Disruption::Double { from, to, .. }
            | Disruption::Hold { from, to, .. } => vec![from, to],
        }
    }
}

/// A scheduled action.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Act<R> {
    /// A member receives a request.
    Request(Id, R),
    /// A fault begins.
    Disruption(Disruption),
    /// The run ends as soon as the group has settled, without the checks that follow the storm.
    Stop,
}

/// An action and its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timed<R> {
    /// When the action happens.
    pub at: Millis,
    /// The action.
    pub act: Act<R>,
}

impl<R> Timed<R> {
    /// The action's request, if it is one.
    pub(crate) fn request(&self) -> Option<&R> {
        if let Act::Request(_, request) = &self.act { Some(request) } else { None }
    }

    /// The same action, with its request converted.
    pub(crate) fn map<S>(&self, convert: impl FnOnce(&R) -> S) -> Timed<S> {
        let act = match &self.act {
            Act::Request(to, request) => Act::Request(*to, convert(request)),
            Act::Disruption(disruption) => Act::Disruption(*disruption),
            Act::Stop => Act::Stop,
        };
        Timed { at: self.at, act }
    }
}

/// Sorts a schedule by time, and keeps the order of simultaneous actions. Schedules are short, and the
/// standard library's sort would be compiled again for each caller and each request type.
pub(crate) fn sort_by_time<R>(schedule: &mut Vec<Timed<R>>) {
    for timed in std::mem::take(schedule) {
        schedule.insert(schedule.partition_point(|other| other.at <= timed.at), timed);
    }
}

/// Formats a fault with the names of the members. Several members on one side of a link are put in braces.
pub(crate) struct Described<'a>(pub(crate) &'a Disruption, pub(crate) &'a [String]);

impl fmt::Display for Described<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = |members: &Members| {
            let among: Vec<_> = (0..self.1.len())
                .filter(|member| members.has(*member))
                .map(|member| &*self.1[member])
                .collect();
            match among.len() {
                count if count == self.1.len() => "everybody".to_owned(),
                1 => among[0].to_owned(),
                count if count > 6 => format!("{{{} and {} more}}", among[..4].join(", "), count - 4),
                _ => format!("{{{}}}", among.join(", ")),
            }
        };
        match self.0 {
            Disruption::Crash { member, steps: 0, after } => {
                write!(f, "{} crashes, and starts again after {after}", self.1[*member])
            }
            Disruption::Crash { member, steps, after }
            | Disruption::CrashInCall { member, steps, after, .. } => {
                let uses = if *steps == 1 { "one use" } else { "a few uses" };
                write!(
                    f,
                    "{} crashes in the middle of a call, after {uses} of `io`, and starts again after {after}",
                    self.1[*member]
                )
            }
            Disruption::CrashRepeatedly { member, lasts } => {
                write!(f, "for {lasts}, {} crashes repeatedly, and restarts at once", self.1[*member])
            }
            Disruption::Pause { member, lasts } => write!(f, "{} pauses for {lasts}", self.1[*member]),
            Disruption::Cut { from, to, both: true, lasts } => {
                write!(f, "for {lasts}, all messages are lost between {} and {}", names(from), names(to))
            }
            Disruption::Cut { from, to, lasts, .. } => {
                write!(f, "for {lasts}, messages from {} to {} are lost", names(from), names(to))
            }
            Disruption::Slow { from, to, by, lasts } => {
                write!(
                    f,
                    "for {lasts}, messages from {} to {} take up to {by} longer",
                    names(from),
                    names(to)
                )
            }
            Disruption::Double { from, to, lasts } => {
                write!(f, "for {lasts}, messages from {} to {} arrive twice", names(from), names(to))
            }
            Disruption::Hold { from, to, lasts, until } => {
                let (from, to) = (names(from), names(to));
                let when = if lasts.0 > 1 { format!("in the next {lasts}") } else { "now".into() };
                write!(f, "a copy of each message sent {when} from {from} to {to} is held back until {until}")
            }
        }
    }
}

impl fmt::Debug for Disruption {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names: Vec<String> = (0..8).map(|member| member.to_string()).collect();
        write!(f, "{}", Described(self, &names))
    }
}

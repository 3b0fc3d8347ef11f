//! What happens to a group, and how one would tell it.

use std::fmt;

use core_types::Millis;
use design::Id;

/// Some of at most 128 members.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct Members(u128);

impl Members {
    /// All of them.
    pub const ALL: Members = Members(u128::MAX);

    /// Only this one.
    pub const fn one(member: Id) -> Members {
        Members(1 << member)
    }

    /// Whether this one is among them.
    pub const fn has(self, member: Id) -> bool {
        self.0 >> member & 1 == 1
    }

    /// One half of them, and the other; nothing, if there is no half.
    fn halves(self) -> Vec<Members> {
        let count = self.0.count_ones() as usize;
        let first: Members = (0..128).filter(|member| self.has(*member)).take(count / 2).collect();
        if count > 1 { vec![first, Members(self.0 & !first.0)] } else { Vec::new() }
    }

    /// Everybody who is not among them.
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

/// Something that breaks, and is whole again after a while.
#[derive(Clone, Copy, PartialEq, Eq)]
#[expect(missing_docs, reason = "the words above a variant say what its fields are")]
pub enum Disruption {
    /// The member crashes in the middle of its next call that has more `steps` than that: so many still happen. It starts again `after` that.
    Crash { member: Id, steps: usize, after: Millis },
    /// The member crashes again and again, during or right after its calls, and each time restarts at once.
    CrashLoop { member: Id, lasts: Millis },
    /// The member stands still.
    Pause { member: Id, lasts: Millis },
    /// What these send to those is lost; and if `both`, what those send to these.
    Cut { from: Members, to: Members, both: bool, lasts: Millis },
    /// What these send to those takes up to so much longer.
    Slow { from: Members, to: Members, by: Millis, lasts: Millis },
    /// What these send to those arrives twice.
    Double { from: Members, to: Members, lasts: Millis },
}

impl Disruption {
    /// The same, but half as long; nothing, if that is no difference worth a try.
    pub(crate) fn shorter(self) -> Vec<Disruption> {
        let mut disruption = self;
        let time = match &mut disruption {
            Disruption::Crash { after: time, .. }
            | Disruption::CrashLoop { lasts: time, .. }
            | Disruption::Pause { lasts: time, .. }
            | Disruption::Cut { lasts: time, .. }
            | Disruption::Slow { lasts: time, .. }
            | Disruption::Double { lasts: time, .. } => time,
        };
        *time = Millis(time.0 / 2);
        if time.0 >= 20 { vec![disruption] } else { Vec::new() }
    }

    /// The same, but between fewer members: one half of those on one side.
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
            Disruption::Crash { .. } | Disruption::CrashLoop { .. } | Disruption::Pause { .. } => Vec::new(),
            Disruption::Cut { from, to, .. }
            | Disruption::Slow { from, to, .. }
            | Disruption::Double { from, to, .. } => {
                vec![from, to]
            }
        }
    }
}

/// One thing that is going to happen to the group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Act<R> {
    /// The world asks a member for something.
    Request(Id, R),
    /// Something breaks.
    Disruption(Disruption),
}

/// An act and its time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Timed<R> {
    /// When.
    pub at: Millis,
    /// What.
    pub act: Act<R>,
}

/// A fault with the names of the members.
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
                count if count > 6 => format!("{} and {} more", among[..4].join(", "), count - 4),
                _ => among.join(", "),
            }
        };
        match self.0 {
            Disruption::Crash { member, steps: 0, after } => {
                write!(f, "{} crashes, and starts again after {after}", self.1[*member])
            }
            Disruption::Crash { member, steps, after } => {
                let uses = if *steps == 1 { "one use" } else { "a few uses" };
                write!(
                    f,
                    "{} crashes in the middle of a call, after {uses} of `io`, and starts again after {after}",
                    self.1[*member]
                )
            }
            Disruption::CrashLoop { member, lasts } => {
                write!(f, "for {lasts}, {} crashes again and again, and restarts at once", self.1[*member])
            }
            Disruption::Pause { member, lasts } => write!(f, "{} stands still for {lasts}", self.1[*member]),
            Disruption::Cut { from, to, both: true, lasts } => {
                write!(f, "for {lasts}, nothing comes through between {} and {}", names(from), names(to))
            }
            Disruption::Cut { from, to, lasts, .. } => {
                write!(f, "for {lasts}, what {} sends to {} is lost", names(from), names(to))
            }
            Disruption::Slow { from, to, by, lasts } => {
                write!(f, "for {lasts}, what {} sends to {} takes up to {by} longer", names(from), names(to))
            }
            Disruption::Double { from, to, lasts } => {
                write!(f, "for {lasts}, what {} sends to {} arrives twice", names(from), names(to))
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

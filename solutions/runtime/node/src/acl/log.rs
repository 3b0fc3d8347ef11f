//! The log of recent denials, for `ACL LOG`.

use std::collections::VecDeque;

use core_types::Millis;

/// The kind of thing to which access was denied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Database,
    Command,
    Key,
    Channel,
    Login,
}

impl Reason {
    pub(crate) fn word(self) -> &'static str {
        match self {
            Reason::Database => "database",
            Reason::Command => "command",
            Reason::Key => "key",
            Reason::Channel => "channel",
            Reason::Login => "auth",
        }
    }
}

/// Whether the command was inside a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Context {
    TopLevel,
    Transaction,
}

impl Context {
    pub(crate) fn word(self) -> &'static str {
        match self {
            Context::TopLevel => "toplevel",
            Context::Transaction => "multi",
        }
    }
}

/// A denial, which may have happened several times.
#[derive(Clone, Debug)]
pub(crate) struct Denial {
    pub(crate) count: u64,
    pub(crate) reason: Reason,
    pub(crate) context: Context,
    /// The command, key or channel.
    pub(crate) object: Vec<u8>,
    pub(crate) user: Vec<u8>,
    /// The time of the latest occurrence, and the client's line from `CLIENT LIST`.
    pub(crate) at: Millis,
    pub(crate) client: String,
}

/// The denials, newest first.
#[derive(Debug, Default)]
pub(crate) struct AclLog {
    pub(crate) entries: VecDeque<Denial>,
}

/// Equal denials within this time share an entry (`ACL_LOG_GROUPING_MAX_TIME_DELTA` in Redis's `acl.c`).
const GROUPING_TIME: Millis = Millis(60_000);
/// How many of the newest entries are searched for an equal denial.
const GROUPING_DEPTH: usize = 10;

impl AclLog {
    pub(crate) fn add(&mut self, denial: Denial, max_len: usize) {
        let same = |known: &Denial| {
            (known.reason, known.context) == (denial.reason, denial.context)
                && (&known.object, &known.user) == (&denial.object, &denial.user)
                && denial.at.since(known.at) <= GROUPING_TIME
        };
        let known = self.entries.iter().take(GROUPING_DEPTH).position(same);
        let count = known.and_then(|index| self.entries.remove(index)).map_or(0, |known| known.count);
        self.entries.push_front(Denial { count: count + 1, ..denial });
        self.entries.truncate(max_len);
    }
}

//! Which events of the trace are worth showing.

use std::collections::BTreeMap;

use core_types::Millis;
use sim::trace::Kind as Happened;

/// Whether an event is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Show {
    Not,
    /// It only shows that its sender is alive.
    Quietly,
    Fully,
}

/// Sorts the events of a trace, in their order.
#[derive(Default)]
pub(crate) struct Messages {
    /// For each event of the trace.
    pub(crate) shown: Vec<Show>,
    /// Messages that were sent and have not arrived.
    in_flight: BTreeMap<u64, Show>,
    /// When a keepalive was last shown between two hosts.
    keepalives: BTreeMap<(String, String), Millis>,
    last_keepalive: Option<Millis>,
    /// How many other messages have gone from one host to another in this second.
    counts: BTreeMap<(String, String), (u64, u32)>,
}

/// Only a few of the many keepalives are shown. Any two of them are this far apart, except for a question and its answer…
const APART: Millis = Millis(200);
/// … and from one host to another at most one is shown in this time.
const SELDOM: Millis = Millis(2000);

/// At most so many messages a second are shown from one host to another: a reader cannot follow more.
const FLOOD: u32 = 20;

/// How the labels of keepalives begin.
const KEEPALIVES: [&str; 12] = [
    "PING",
    "PONG",
    "+PONG",
    "INFO",
    "<INFO",
    "REPLCONF ACK",
    "PUBLISH __sentinel__",
    "message __sentinel__",
    // The answer to PUBLISH: how many subscribers got the message.
    ":",
    "\\n",
    // Other nodes try again and again to connect to a node that is down.
    "(connect",
    "(close",
];

/// How the log lines begin that are worth showing.
const SHOWN_LOG_LINES: [&str; 18] = [
    "+",
    "-",
    "Cluster state changed",
    "Connection with replica",
    "Connecting to MASTER",
    "Currently unable to failover",
    "FAIL message received",
    "Failover",
    "Full resync from master",
    "Manual failover",
    "Marking node",
    "MASTER MODE",
    "Partial resynchronization not accepted",
    "REPLICAOF",
    "Replica rank updated",
    "Start of election delayed",
    "Starting a failover election",
    "Successful partial resynchronization",
];

impl Messages {
    /// The next event of the trace; `begun` if the scene is set.
    pub(crate) fn sort(&mut self, at: Millis, event: &Happened, begun: bool) {
        let show = match event {
            _ if !begun => Show::Not,
            Happened::Send { id, from, to, label } => {
                let is_keepalive = KEEPALIVES.iter().any(|begin| label.starts_with(begin));
                let show =
                    if is_keepalive { self.keepalive(at, from, to) } else { self.message(at, from, to) };
                self.in_flight.insert(*id, show);
                show
            }
            Happened::Receive { id } | Happened::Drop { id, .. } => {
                self.in_flight.remove(id).unwrap_or(Show::Not)
            }
            Happened::Note { host: Some(_), label }
                if !SHOWN_LOG_LINES.iter().any(|begin| label.starts_with(begin)) =>
            {
                Show::Not
            }
            _ => Show::Fully,
        };
        self.shown.push(show);
    }

    /// Of a flood of messages from one host to another the first ones of each second are shown.
    fn message(&mut self, at: Millis, from: &str, to: &str) -> Show {
        let (second, count) = self.counts.entry((from.to_string(), to.to_string())).or_default();
        if *second != at.as_secs() {
            (*second, *count) = (at.as_secs(), 0);
        }
        *count += 1;
        if *count > FLOOD { Show::Not } else { Show::Fully }
    }

    /// Decides whether a keepalive is shown.
    fn keepalive(&mut self, at: Millis, from: &str, to: &str) -> Show {
        let since = |pair: (&str, &str)| {
            let last = self.keepalives.get(&(pair.0.to_string(), pair.1.to_string()));
            last.map_or(SELDOM, |last| at.since(*last))
        };
        let (same, opposite) = (since((from, to)), since((to, from)));
        let is_answer = opposite < APART && opposite < same;
        if !is_answer && (same < SELDOM || self.last_keepalive.is_some_and(|last| at.since(last) < APART)) {
            return Show::Not;
        }
        self.last_keepalive = Some(at);
        self.keepalives.insert((from.to_string(), to.to_string()), at);
        Show::Quietly
    }
}

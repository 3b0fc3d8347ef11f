//! Decides which events of the trace the page shows.

use std::collections::BTreeMap;

use core_types::Millis;
use sim::trace::Kind as Happened;

/// Whether an event is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Show {
    Not,
    /// The event is a keepalive.
    Quietly,
    Fully,
}

/// Classifies the events of a trace in order.
#[derive(Default)]
pub(crate) struct Messages {
    /// The decision for each event of the trace.
    pub(crate) shown: Vec<Show>,
    /// Messages that were sent and have not arrived.
    in_flight: BTreeMap<u64, Show>,
    /// When a keepalive was last shown between two hosts.
    keepalives: BTreeMap<(String, String), Millis>,
    last_keepalive: Option<Millis>,
    /// For each sender and receiver: the current second, and its number of non-keepalive messages.
    counts: BTreeMap<(String, String), (u64, u32)>,
}

/// The minimum time between two keepalives that are shown, unless one is the reply to the other.
const KEEPALIVE_GAP: Millis = Millis(200);
/// The minimum time between two keepalives that are shown for the same sender and receiver.
const PAIR_GAP: Millis = Millis(2000);

/// The maximum number of messages shown per second for one sender and receiver. A reader cannot follow more.
const MAX_PER_SECOND: u32 = 20;

/// The prefixes of keepalive labels.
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
    // Repeated attempts to connect to a node that is down.
    "(connect",
    "(close",
];

/// The prefixes of the log lines that are shown.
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
    /// Classifies the next event of the trace. `begun` is false during the scene's setup.
    pub(crate) fn classify(&mut self, at: Millis, event: &Happened, begun: bool) {
        let show = match event {
            _ if !begun => Show::Not,
            Happened::Send { id, from, to, label } => {
                let is_keepalive = KEEPALIVES.iter().any(|prefix| label.starts_with(prefix));
                let show =
                    if is_keepalive { self.keepalive(at, from, to) } else { self.message(at, from, to) };
                self.in_flight.insert(*id, show);
                show
            }
            Happened::Receive { id } | Happened::Drop { id, .. } => {
                self.in_flight.remove(id).unwrap_or(Show::Not)
            }
            Happened::Note { host: Some(_), label }
                if !SHOWN_LOG_LINES.iter().any(|prefix| label.starts_with(prefix)) =>
            {
                Show::Not
            }
            _ => Show::Fully,
        };
        self.shown.push(show);
    }

    /// Shows only the first messages of each second from one host to another.
    fn message(&mut self, at: Millis, from: &str, to: &str) -> Show {
        let (second, count) = self.counts.entry((from.to_string(), to.to_string())).or_default();
        if *second != at.as_secs() {
            (*second, *count) = (at.as_secs(), 0);
        }
        *count += 1;
        if *count > MAX_PER_SECOND { Show::Not } else { Show::Fully }
    }

    /// Decides whether a keepalive is shown.
    fn keepalive(&mut self, at: Millis, from: &str, to: &str) -> Show {
        let since = |pair: (&str, &str)| {
            let last = self.keepalives.get(&(pair.0.to_string(), pair.1.to_string()));
            last.map_or(PAIR_GAP, |last| at.since(*last))
        };
        let (same, opposite) = (since((from, to)), since((to, from)));
        let is_answer = opposite < KEEPALIVE_GAP && opposite < same;
        if !is_answer
            && (same < PAIR_GAP || self.last_keepalive.is_some_and(|last| at.since(last) < KEEPALIVE_GAP))
        {
            return Show::Not;
        }
        self.last_keepalive = Some(at);
        self.keepalives.insert((from.to_string(), to.to_string()), at);
        Show::Quietly
    }
}

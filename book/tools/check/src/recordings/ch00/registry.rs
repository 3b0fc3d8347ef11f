//! A service registry with heartbeats: the smallest system that raises all four questions of the foundations.

use core_types::Millis;
use sim::Trace;

/// The time between two heartbeats of an instance.
const HEARTBEAT_INTERVAL: u64 = 1000;
/// An instance without a heartbeat for longer than this is removed.
const HEARTBEAT_TIMEOUT: Millis = Millis(2500);
/// The one-way latency between hosts.
const LATENCY: u64 = 5;
/// How long the caller waits for a reply before it tries another instance.
const CALL_TIMEOUT: u64 = 400;

/// The registered instances, each with the time of its last heartbeat.
#[derive(Default)]
struct Registry {
    seen: Vec<(&'static str, Millis)>,
    turn: usize,
}

impl Registry {
    /// Records a heartbeat. Returns true if the instance was not listed before.
    fn beat(&mut self, now: Millis, name: &'static str) -> bool {
        match self.seen.iter_mut().find(|(known, _)| *known == name) {
            Some((_, last)) => {
                *last = now;
                false
            }
            None => {
                self.seen.push((name, now));
                true
            }
        }
    }

    /// Removes the instances that have timed out, and returns their names.
    fn sweep(&mut self, now: Millis) -> Vec<&'static str> {
        let silent = |last: Millis| now.since(last) > HEARTBEAT_TIMEOUT;
        let gone = self.seen.iter().filter(|(_, last)| silent(*last)).map(|(name, _)| *name).collect();
        self.seen.retain(|(_, last)| !silent(*last));
        gone
    }

    /// Picks the next instance, round robin.
    fn pick(&mut self) -> &'static str {
        let (name, _) = self.seen[self.turn % self.seen.len()];
        self.turn += 1;
        name
    }
}

/// A scheduled event: a timer, or the arrival of a message.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Due {
    Beat(&'static str),
    BeatArrives(&'static str, u64),
    Sweep,
    Ask,
    AskArrives(u64),
    AddressArrives(&'static str, u64),
    CallArrives(&'static str, u64),
    Pay(&'static str, u32),
    Answered(u64),
    TimedOut(&'static str),
    Pause,
    Resume,
}

/// Two instances of a service, one of which pauses for a while.
pub(super) fn registry() -> Trace {
    let mut trace = Trace::new("A service registry");
    for host in ["caller", "registry", "billing-1", "billing-2"] {
        trace.host(host);
    }
    let mut registry = Registry::default();
    let mut due: std::collections::BTreeSet<(u64, Due)> = std::collections::BTreeSet::new();
    due.extend((0..8).map(|n| (n * HEARTBEAT_INTERVAL, Due::Beat("billing-1"))));
    due.extend((0..8).map(|n| (n * HEARTBEAT_INTERVAL + 100, Due::Beat("billing-2"))));
    due.extend((0..16).map(|n| (n * 500 + 50, Due::Sweep)));
    due.extend([1500, 2500, 5500, 7500].map(|at| (at, Due::Ask)));
    due.extend([(2300, Due::Pause), (6600, Due::Resume)]);
    let mut paused = false;
    // The caller's current bill, and the bills that wait in the paused instance's socket.
    let mut bill = 15;
    let mut unread = Vec::new();
    while let Some((at, event)) = due.pop_first() {
        let now = Millis(at);
        let mut then = |delay: u64, event| due.insert((at + delay, event));
        match event {
            Due::Beat("billing-2") if paused => {}
            Due::Beat(name) => {
                let id = trace.send(now, name, "registry", "beat");
                then(LATENCY, Due::BeatArrives(name, id));
            }
            Due::BeatArrives(name, id) => {
                trace.receive(now, id);
                if registry.beat(now, name) {
                    trace.state(now, "registry", format!("lists {name}"));
                }
            }
            Due::Sweep => {
                for name in registry.sweep(now) {
                    trace.state(now, "registry", format!("removes {name}"));
                }
            }
            Due::Ask => {
                bill += 1;
                let id = trace.send(now, "caller", "registry", "who does billing?");
                then(LATENCY, Due::AskArrives(id));
            }
            Due::AskArrives(id) => {
                trace.receive(now, id);
                let name = registry.pick();
                let id = trace.send(now, "registry", "caller", name);
                then(LATENCY, Due::AddressArrives(name, id));
            }
            Due::AddressArrives(name, id) => {
                trace.receive(now, id);
                let id = trace.send(now, "caller", name, format!("bill {bill}"));
                then(LATENCY, Due::CallArrives(name, id));
            }
            Due::CallArrives(name, id) if paused && name == "billing-2" => {
                trace.receive(now, id);
                unread.push(bill);
                then(CALL_TIMEOUT, Due::TimedOut("billing-1"));
            }
            Due::CallArrives(name, id) => {
                trace.receive(now, id);
                then(0, Due::Pay(name, bill));
            }
            Due::Pay(name, bill) => {
                trace.state(now, name, format!("pays bill {bill}"));
                let id = trace.send(now, name, "caller", "done");
                then(LATENCY, Due::Answered(id));
            }
            Due::Answered(id) => trace.receive(now, id),
            Due::TimedOut(other) => {
                trace.note(now, Some("caller"), "no answer: tries another one");
                let id = trace.send(now, "caller", other, format!("bill {bill}"));
                then(LATENCY, Due::CallArrives(other, id));
            }
            Due::Pause => {
                paused = true;
                trace.note(now, Some("billing-2"), "pauses, but is still alive");
            }
            Due::Resume => {
                paused = false;
                trace.note(now, Some("billing-2"), "resumes");
                due.extend(unread.drain(..).map(|bill| (at, Due::Pay("billing-2", bill))));
            }
        }
    }
    trace
}

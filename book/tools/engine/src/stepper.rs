//! Plays a run event by event, for a program that chooses its next act by what has happened.
//!
//! A request with the same acts at the same times gives the same run.

use std::collections::BTreeMap;

use core_types::Millis;
use serde_json::Value;
use sim::trace::Kind as Happened;

use crate::act::Act;
use crate::fields::Fields;
use crate::request::{self, MOST_ACTS};
use crate::simulation::Simulation;

/// Something that has happened, as one text: `s1 log: +sdown master shop`.
#[derive(Clone, Debug)]
pub struct Entry {
    /// Milliseconds since the scene was set.
    pub at: u64,
    /// Who and what.
    pub text: String,
    /// For a reply: the place of the act that asked.
    pub reply_to: Option<usize>,
}

/// Why a run does not go on.
#[derive(Debug)]
pub enum Stop {
    /// The caller has asked for something that cannot be done.
    Invalid(String),
    /// The nodes have broken a rule of the simulator.
    Broken(String),
}

impl From<String> for Stop {
    fn from(wrong: String) -> Stop {
        Stop::Invalid(wrong)
    }
}

impl From<core_types::Broken> for Stop {
    fn from(broken: core_types::Broken) -> Stop {
        Stop::Broken(format!("{}: {}", broken.rule, broken.detail))
    }
}

/// See the [module](self).
pub struct Stepper {
    simulation: Simulation,
    /// How many events, moments and answers [`Stepper::news`] has read.
    read: (usize, usize, usize),
    /// The entry for each message's arrival, by the message's id.
    in_flight: BTreeMap<u64, String>,
}

impl Stepper {
    /// Sets the scene of a request, with its seed and its wrong answers.
    pub fn new(request: &Value) -> Result<Stepper, String> {
        let setup = request::read_setup(&Fields::of(request, "The request")?)?;
        let simulation =
            Simulation::start(&setup, Box::leak(Box::default())).map_err(|broken| broken.to_string())?;
        let events = simulation.recorded().0.map_or(0, |trace| trace.events.len());
        Ok(Stepper { simulation, read: (events, 0, 0), in_flight: BTreeMap::new() })
    }

    /// Milliseconds since the scene was set.
    pub fn now(&self) -> u64 {
        self.simulation.drill.now().0
    }

    /// Plays the next millisecond in which something happens, but stops at `limit`.
    pub fn advance(&mut self, limit: u64) -> Result<(), Stop> {
        let next = self.simulation.next_event().map_or(limit, |next| next.0.min(limit));
        Ok(self.simulation.pass(Millis(next))?)
    }

    /// Does an act, which is written as in a request.
    pub fn act(&mut self, act: &Value) -> Result<(), Stop> {
        if self.simulation.acts.len() == MOST_ACTS {
            return Err(format!("a run has at most {MOST_ACTS} actions").into());
        }
        Ok(self.simulation.apply(&request::read_timed_act(&self.simulation.setup, act)?)?)
    }

    /// What has happened since the last call. Most of it is `messages`, which take time to write down.
    pub fn news(&mut self, messages: bool) -> Vec<Entry> {
        let (seen, at) = (self.simulation.seen(), self.now());
        let events = self.simulation.recorded().0.map_or(&[][..], |trace| &trace.events);
        let mut news = Vec::new();
        let mut add = |text: String, reply_to| news.push(Entry { at, text, reply_to });
        for event in &events[self.read.0..] {
            let text = match &event.kind {
                Happened::Note { host: Some(host), label } => format!("{host} log: {label}"),
                Happened::State { host, label } => format!("{host} state: {label}"),
                Happened::Send { id, from, to, label } if messages => {
                    self.in_flight.insert(*id, format!("{to} <- {from}: {label}"));
                    format!("{from} -> {to}: {label}")
                }
                Happened::Receive { id } => match self.in_flight.remove(id) {
                    Some(text) => text,
                    None => continue,
                },
                _ => continue,
            };
            add(seen.roster.named(&text).into_owned(), None);
        }
        for moment in &seen.moments.all[self.read.1..] {
            let host = moment.host.as_ref().map_or(String::new(), |host| format!(" {host}"));
            add(format!("moment {}{host}: {}", moment.name, moment.text), None);
        }
        for answer in &seen.answers[self.read.2..] {
            if let Act::Ask(host, ..) = &self.simulation.acts[answer.act].act {
                add(format!("{host} reply: {}", answer.text), Some(answer.act));
            }
        }
        self.read = (events.len(), seen.moments.all.len(), seen.answers.len());
        news
    }

    /// A letter for each write: acknowledged and `k`ept, acknowledged and `l`ost, `r`efused, `u`nanswered.
    pub fn writes(&self) -> String {
        let seen = self.simulation.seen();
        let letters = seen.ledger.writes.iter().map(|write| match write.answer {
            None => 'u',
            Some((_, _, Some(_))) => 'r',
            Some(_) if write.lost.is_some() => 'l',
            Some(_) => 'k',
        });
        letters.collect()
    }

    /// Measures the run as it is now. `None` for an unknown name, and for a node that is down.
    pub fn measure(&self, name: &str) -> Option<String> {
        let node = |host| self.simulation.drill.node(self.simulation.setup.hosts.find(host).ok()?);
        let writes = |letters: &[char]| self.writes().matches(letters).count();
        let count = match name.split('.').collect::<Vec<_>>()[..] {
            ["acknowledged"] => writes(&['k', 'l']),
            ["lost"] => writes(&['l']),
            ["refused"] => writes(&['r']),
            ["unanswered"] => writes(&['u']),
            ["masters"] => {
                self.simulation.seen().last.iter().flatten().filter(|state| state.takes_writes()).count()
            }
            ["id", host] => return Some(node(host)?.cluster_view()?.me().to_string()),
            ["keys", host] => node(host)?.keyspace().len(0),
            ["differ", one, other] => {
                let (one, other) = (node(one)?.keyspace(), node(other)?.keyspace());
                let changed = one.iter().filter(|(db, key, entry)| {
                    other.db(*db).get(key).is_none_or(|theirs| theirs.value != entry.value)
                });
                changed.count() + other.iter().filter(|(db, key, _)| one.db(*db).get(key).is_none()).count()
            }
            _ => return None,
        };
        Some(count.to_string())
    }
}

impl Drop for Stepper {
    fn drop(&mut self) {
        // The trace is leaked, so its events are freed here.
        self.simulation.drill.world.trace().map(std::mem::take);
    }
}

//! Turns notable events into *moments*: a name, a time, and one sentence for the reader.

use core_types::Millis;
use serde::Serialize;

use crate::roster::Roster;
use crate::state::State;

/// A notable event.
#[derive(Serialize)]
pub(crate) struct Moment {
    pub(crate) at: u64,
    pub(crate) name: &'static str,
    pub(crate) host: Option<String>,
    pub(crate) text: String,
}

/// All moments so far, and the conditions that still hold, so that none is reported twice.
#[derive(Default)]
pub(crate) struct Moments {
    pub(crate) all: Vec<Moment>,
    holds: Vec<(&'static str, String)>,
    /// Whether a slot moves in this scene. Redirections are reported only then.
    pub(crate) slots_move: bool,
}

impl Moments {
    fn report(&mut self, now: Millis, name: &'static str, host: Option<&str>, text: String) {
        self.all.push(Moment { at: now.0, name, host: host.map(str::to_string), text });
    }

    /// Reports a condition that begins to hold for the host `about`, unless it holds already.
    fn begins(&mut self, now: Millis, name: &'static str, about: &str, text: String) {
        if self.is_new(name, about) {
            self.report(now, name, Some(about), text);
        }
    }

    fn is_new(&mut self, name: &'static str, about: &str) -> bool {
        let is_known = self.holds.iter().any(|(held, other)| *held == name && other == about);
        if !is_known {
            self.holds.push((name, about.into()));
        }
        !is_known
    }

    fn ends(&mut self, names: &[&str], about: &str) {
        self.holds.retain(|(name, other)| !names.contains(name) || other != about);
    }

    /// Reports acknowledged writes that no node has any more.
    pub(crate) fn lost(&mut self, now: Millis, keys: &[String]) {
        let text = match keys {
            [] => return,
            [one] => format!("The write {one} is gone: its client was told OK, and no node has it any more."),
            [first, .., last] => format!(
                "{} writes are gone, {first} to {last}: their client was told OK, and no node has them any more.",
                keys.len()
            ),
        };
        self.report(now, "acknowledged-lost", None, text);
    }

    /// Reports that a node refuses a write. Of several refusals in a row only the first is reported.
    pub(crate) fn answered(&mut self, now: Millis, node: &str, refusal: Option<&str>) {
        match refusal {
            None => self.ends(&["refused"], node),
            Some(why) => self.begins(now, "refused", node, format!("{node} refuses a write: {why}")),
        }
    }

    /// Reports that a node redirects a client with `-MOVED slot address` or `-ASK slot address`.
    pub(crate) fn redirected(&mut self, now: Millis, roster: &Roster, from: &str, to: &str, label: &str) {
        let words = || label.split(' ').collect::<Vec<_>>();
        let Some(words) = (self.slots_move && label.starts_with('-')).then(words) else { return };
        let [flag @ ("-MOVED" | "-ASK"), slot, address] = words[..] else { return };
        let other = roster.host_at(address.split(':').next().unwrap_or(address));
        let (name, text) = match flag {
            "-MOVED" => (
                "moved",
                format!("{from} redirects {to} to {other}, for good: slot {slot} belongs to {other}."),
            ),
            _ => (
                "ask",
                format!("{from} redirects {to} to {other} for this one key: slot {slot} is moving there."),
            ),
        };
        if self.is_new(name, &other) {
            self.report(now, name, Some(from), text);
        }
    }

    /// Reports the moments that a host's change of state causes. `all` has the current state of every host.
    pub(crate) fn changed(&mut self, now: Millis, last: &State, state: &State, all: &[Option<State>]) {
        let host = state.host;
        let of = state.of.as_deref().unwrap_or("its master");
        if last.role == Some("replica") && state.role == Some("master") && state.serves.is_none() {
            self.report(now, "promoted", Some(host), format!("{host} is a master now."));
        }
        if (last.link, state.link) == (Some("down"), Some("up")) {
            self.ends(&["full-sync"], host);
            self.report(now, "caught-up", Some(host), format!("{host} has caught up, and follows {of}."));
        }
        let mut served = all.iter().flatten().filter(|one| one.up).filter_map(|one| one.serves);
        let was_down = self.holds.iter().any(|(name, _)| *name == "cluster-down");
        if was_down && served.all(|serves| serves) {
            self.holds.retain(|(name, _)| *name != "cluster-down");
            self.report(now, "cluster-up", None, "Every node that is up serves its clients again.".into());
        }
        self.failure_flags(now, last, state, all);
        if (last.serves, state.serves) == (Some(true), Some(false)) {
            self.stops(now, state);
        }
        self.two_masters(now, all);
    }

    /// Reports that a cluster master starts to refuse all commands, and why.
    fn stops(&mut self, now: Millis, state: &State) {
        let (host, (reached, of)) = (state.host, state.masters_reached);
        let why = if 2 * reached > of {
            "reaches a majority of the masters, but some slots have no master that is up".to_string()
        } else {
            format!("reaches only {reached} of {of} masters, itself included")
        };
        if state.slots.is_some() {
            self.begins(now, "cluster-down", host, format!("{host} {why}. It refuses all commands."));
        }
    }

    /// Reports the nodes that this cluster node has newly flagged as PFAIL or FAIL.
    fn failure_flags(&mut self, now: Millis, last: &State, state: &State, all: &[Option<State>]) {
        let host = state.host;
        for (other, flag) in state.sees.iter().filter(|(other, flag)| last.sees.get(*other) != Some(*flag)) {
            match *flag {
                "pfail" => {
                    let text = format!(
                        "{host} has not heard from {other} for too long, and suspects that it is down."
                    );
                    self.begins(now, "pfail", other, text);
                }
                "fail" => {
                    let text = format!(
                        "A majority of the masters suspects {other}. {host} tells all nodes that {other} has failed."
                    );
                    self.begins(now, "fail", other, text);
                    let mut others = all
                        .iter()
                        .flatten()
                        .filter(|one| one.up && one.serves.is_some() && one.host != *other);
                    if others.all(|one| one.sees.get(other) == Some(&"fail")) {
                        let text = format!("Every node that is up knows now that {other} has failed.");
                        self.begins(now, "all-know", other, text);
                    }
                }
                _ => {}
            }
        }
        for other in last.sees.keys().filter(|other| !state.sees.contains_key(*other)) {
            if !all.iter().flatten().any(|one| one.sees.contains_key(other)) {
                self.ends(&["pfail", "fail", "all-know"], other);
            }
        }
    }

    /// Reports two masters that take writes for the same keys.
    fn two_masters(&mut self, now: Millis, all: &[Option<State>]) {
        let masters: Vec<&State> = all.iter().flatten().filter(|state| state.takes_writes()).collect();
        let pair = |(address, one): (usize, &&State)| {
            let other = masters[address + 1..].iter().find(|other| other.slots == one.slots)?;
            Some((one.host, other.host))
        };
        match masters.iter().enumerate().find_map(pair) {
            None => self.ends(&["two-masters"], ""),
            Some((one, other)) if self.is_new("two-masters", "") => {
                let text = format!("Two masters: {one} and {other} both take writes for the same keys.");
                self.report(now, "two-masters", None, text);
            }
            Some(_) => {}
        }
    }

    /// Reports the events that appear only in a node's log: votes, elections and synchronisations.
    pub(crate) fn logged(&mut self, now: Millis, roster: &Roster, host: &str, label: &str) {
        let words: Vec<&str> = label.split_whitespace().collect();
        let (name, text) = match words[..] {
            ["+sdown", "master", _, master, ..] => {
                let text =
                    format!("{host} has not heard from {master} for too long, and thinks that it is down.");
                return self.begins(now, "sdown", master, text);
            }
            ["-sdown", "master", _, master, ..] => return self.ends(&["sdown", "odown"], master),
            ["+odown", "master", _, master, .., votes] => {
                let (agree, quorum) = votes.split_once('/').unwrap_or((votes, votes));
                let text = format!(
                    "Enough sentinels agree that {master} is down: {agree}, and the quorum is {quorum}."
                );
                return self.begins(now, "odown", master, text);
            }
            ["+try-failover", ..] => (
                "election-started",
                format!("{host} wants to replace the master, and asks the other sentinels for their votes."),
            ),
            ["-failover-abort-not-elected", ..] => (
                "no-majority",
                format!("{host} did not get the votes of a majority, so it cannot replace the master."),
            ),
            ["Starting", "a", "failover", "election", ..] => {
                ("election-started", format!("{host} asks all masters for their votes."))
            }
            ["Failover", "auth", "denied", "to", other, ..] => {
                let other = roster.named(other.trim_end_matches(':')).into_owned();
                ("vote-refused", format!("{host} does not vote for {other}."))
            }
            ["Failover", "election", "won:", ..] => {
                ("promoted", format!("{host} has the votes of a majority, and is a master now."))
            }
            ["Full", "resync", "from", "master:", ..] => ("full-sync", {
                let is_first = self.is_new("full-sync", host);
                let before = if is_first { "" } else { "The copy was interrupted and begins again: " };
                format!("{before}{host} receives everything that its master has, a full synchronisation.")
            }),
            ["Successful", "partial", "resynchronization", ..] => (
                "partial-sync",
                format!("{host} receives only what it has missed, a partial synchronisation."),
            ),
            _ => return,
        };
        self.report(now, name, Some(host), text);
    }
}

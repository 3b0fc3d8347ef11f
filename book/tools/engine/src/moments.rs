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

/// All moments so far, and the conditions that still hold, so that no condition is reported twice.
#[derive(Default)]
pub(crate) struct Moments {
    pub(crate) all: Vec<Moment>,
    holds: Vec<(&'static str, String)>,
    /// Whether a slot migrates in this scene. Other scenes do not report redirections.
    pub(crate) slots_move: bool,
    /// Whether the last `SENTINEL FAILOVER` had the option `COORDINATED`. The log does not say so.
    pub(crate) is_coordinated: bool,
}

impl Moments {
    pub(crate) fn report(&mut self, now: Millis, name: &'static str, host: Option<&str>, text: String) {
        self.all.push(Moment { at: now.0, name, host: host.map(str::to_string), text });
    }

    /// Reports a condition of the host `about`, unless it was already reported and still holds.
    fn begins(&mut self, now: Millis, name: &'static str, about: &str, text: String) {
        if self.is_new(name, about) {
            self.report(now, name, Some(about), text);
        }
    }

    fn is_known(&self, name: &str, about: &str) -> bool {
        self.holds.iter().any(|(held, other)| *held == name && other == about)
    }

    fn is_new(&mut self, name: &'static str, about: &str) -> bool {
        let is_known = self.is_known(name, about);
        if !is_known {
            self.holds.push((name, about.into()));
        }
        !is_known
    }

    fn ends(&mut self, names: &[&str], about: &str) {
        self.holds.retain(|(name, other)| !names.contains(name) || other != about);
    }

    /// Reports acknowledged writes that no node has any more. Each has its index in the ledger, and its key.
    pub(crate) fn lost(&mut self, now: Millis, writes: &[(usize, String)]) {
        let count = writes.len();
        let text = match writes {
            [] => return,
            [(_, one)] => format!("The write {one} is lost: it was acknowledged, but no node has it now."),
            [(start, first), .., (end, last)] if end - start + 1 == count => format!(
                "{count} writes are lost, {first} to {last}: they were acknowledged, but no node has them now."
            ),
            [(_, first), .., (_, last)] => format!(
                "{count} of the writes from {first} to {last} are lost: they were acknowledged, but no node has them now."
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
                format!("{from} redirects {to} to {other} with MOVED: slot {slot} belongs to {other}."),
            ),
            _ => (
                "ask",
                format!(
                    "{from} redirects {to} to {other} with ASK, for one command: slot {slot} is moving there."
                ),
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
            self.report(now, "promoted", Some(host), format!("{host} is now a master."));
        }
        if (last.link, state.link) == (Some("down"), Some("up")) {
            self.ends(&["full-sync"], host);
            self.report(now, "caught-up", Some(host), format!("{host} has caught up, and follows {of}."));
        }
        let mut served = all.iter().flatten().filter(|one| one.up).filter_map(|one| one.serves);
        let was_down = self.holds.iter().any(|(name, _)| *name == "cluster-down");
        if was_down && served.all(|serves| serves) {
            self.holds.retain(|(name, _)| *name != "cluster-down");
            self.report(now, "cluster-up", None, "Every running node serves its clients again.".into());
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
            "reaches a majority of the masters, but some slots have no working master".to_string()
        } else {
            format!("reaches only {reached} of {of} masters, including itself")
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
                        "{host} has no reply from {other} within the node timeout, and flags it as PFAIL."
                    );
                    self.begins(now, "pfail", other, text);
                }
                "fail" => {
                    let text = format!(
                        "A majority of the masters suspects {other}. {host} tells all nodes to flag it as FAIL."
                    );
                    self.begins(now, "fail", other, text);
                    let mut others = all
                        .iter()
                        .flatten()
                        .filter(|one| one.up && one.serves.is_some() && one.host != *other);
                    if others.all(|one| one.sees.get(other) == Some(&"fail")) {
                        let text = format!("Every other running node has now flagged {other} as FAIL.");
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
                let text = format!("Split brain: {one} and {other} both accept writes for the same keys.");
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
                let text = format!(
                    "{host} has had no valid reply from {master} for too long, and considers it down (SDOWN)."
                );
                return self.begins(now, "sdown", master, text);
            }
            ["-sdown", "master", _, master, ..] => return self.ends(&["sdown", "odown"], master),
            ["+odown", "master", _, master, .., votes] => {
                let quorum = votes.split_once('/').map_or(votes, |(_, quorum)| quorum);
                let text =
                    format!("The quorum of {quorum} is reached: {master} is objectively down (ODOWN).");
                return self.begins(now, "odown", master, text);
            }
            // Only a coordinated failover needs an election.
            ["Executing", "user", "requested", "FAILOVER", ..] if !self.is_coordinated => {
                let text = format!("{host} starts the requested failover. It needs no election.");
                return self.begins(now, "failover-forced", host, text);
            }
            ["+try-failover", ..] if self.is_known("failover-forced", host) => {
                return self.ends(&["failover-forced"], host);
            }
            ["+try-failover", ..] => (
                "election-started",
                format!("{host} starts a failover, and asks the other sentinels for their votes."),
            ),
            ["-failover-abort-not-elected", ..] => (
                "no-majority",
                format!("{host} did not win a majority of the votes, so it abandons the failover."),
            ),
            ["Starting", "a", "failover", "election", ..] => {
                ("election-started", format!("{host} asks all masters for their votes."))
            }
            ["Failover", "auth", "denied", "to", other, ..] => {
                let other = roster.named(other.trim_end_matches(':')).into_owned();
                ("vote-refused", format!("{host} refuses to vote for {other}."))
            }
            ["Failover", "election", "won:", ..] => {
                ("promoted", format!("{host} wins a majority of the votes, and is now a master."))
            }
            ["Full", "resync", "from", "master:", ..] => ("full-sync", {
                let is_first = self.is_new("full-sync", host);
                let before = if is_first { "" } else { "The transfer was interrupted. " };
                format!("{before}{host} starts a full synchronisation: it copies all of its master's data.")
            }),
            ["Successful", "partial", "resynchronization", ..] => (
                "partial-sync",
                format!("{host} receives only the writes that it missed: a partial resynchronisation."),
            ),
            _ => return,
        };
        self.report(now, name, Some(host), text);
    }
}

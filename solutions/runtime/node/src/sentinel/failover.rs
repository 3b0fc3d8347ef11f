//! The failover: executes the decisions of chapter 5's layer.

use core_types::{Endpoint, LogLevel, Millis};

use super::date::ctime;
use super::links::Asked;
use super::replica_selection::Trigger;
use super::{Instance, Key, Output, Sentinel};
use crate::layers::failover::{
    Act, Attempt, Facts, Failover, Reconfiguration, Stage, Timing, all_reconfigured, election_timed_out,
    may_start, next_to_reconfigure,
};
use crate::layers::safeguards::sentinel::{HandoverStep, ends_early};

impl Sentinel {
    fn timing(&self, name: &str) -> Timing {
        Timing { failover_timeout: self.masters[name].settings.failover_timeout, periods: self.periods }
    }

    /// Starts a failover if one is due, and returns whether it did.
    pub(super) fn start_if_needed(&mut self, name: &str) -> bool {
        self.retry_if_informed(name);
        let master = &self.masters[name];
        let down = master.odown_since.is_some();
        let due = may_start(self.now, down, master.failover.is_some(), master.attempt, &self.timing(name));
        if due {
            self.start_failover(name, false);
        } else if down && master.failover.is_none() && master.attempt.at != master.delay_logged {
            self.log_delay(name);
        }
        due
    }

    /// Allows a new attempt at once if the last one lacked an `INFO` that has now arrived. Redis would have
    /// used the old one, so the group must not wait for two failover timeouts.
    fn retry_if_informed(&mut self, name: &str) {
        if self.masters[name].lacked_info && self.choose_replica(name, Trigger::Automatic).is_some() {
            let master = self.master_mut(name);
            (master.lacked_info, master.attempt) = (false, Attempt::default());
        }
    }

    /// Logs once how long the next failover is delayed.
    fn log_delay(&mut self, name: &str) {
        let wait = Millis(self.timing(name).failover_timeout.0.saturating_mul(2));
        let master = self.master_mut(name);
        master.delay_logged = master.attempt.at;
        let Some(at) = master.attempt.at else { return };
        let text = format!("Next failover delay: I will not start a failover before {}", ctime(at + wait));
        self.log(LogLevel::Warning, text);
    }

    /// Starts a failover in a new epoch. A `forced` one comes from an operator, and needs no votes.
    pub(crate) fn start_failover(&mut self, name: &str, forced: bool) {
        let now = self.now;
        let saves_data = !forced && self.survivor(name).is_some();
        let master = self.master_mut(name);
        master.failover_saves_data = saves_data;
        master.failover_began = now;
        self.take_next_epoch(name);
        self.begin_attempt(name, forced);
    }

    pub(super) fn take_next_epoch(&mut self, name: &str) {
        self.current_epoch = self.current_epoch.next();
        self.save();
        self.new_epoch(name);
    }

    /// Becomes a candidate in the current epoch.
    pub(super) fn begin_attempt(&mut self, name: &str, forced: bool) {
        let attempt = Attempt::begins(self.now, &mut self.rng);
        let failover = Failover::new(self.now, self.current_epoch, forced);
        let master = self.master_mut(name);
        (master.lacked_info, master.attempt) = (false, attempt);
        master.failover = Some(failover);
        let key = master.key;
        self.event(LogLevel::Warning, "+try-failover", key, "");
    }

    /// Takes one step of the failover, if there is one.
    pub(super) fn drive_failover(&mut self, name: &str) {
        self.watch_handover(name);
        let Some(mut failover) = self.masters.get(name).and_then(|master| master.failover.clone()) else {
            return;
        };
        let facts = self.facts(name, &failover);
        if failover.stage == Stage::SelectReplica {
            let lacks_choice = facts.best_replica.is_none() && self.awaits_info(name, &failover);
            if lacks_choice || self.awaits_fresh_info(name, failover.since) {
                return;
            }
        }
        if ends_early(failover.stage == Stage::ReconfigureReplicas, facts.promoted_down) {
            return self.end_failover(name, true);
        }
        let act = failover.step(self.now, &facts, &self.timing(name));
        let stage = failover.stage;
        self.master_mut(name).failover = Some(failover);
        if let Some(act) = act {
            self.carry_out(name, act, stage);
        }
    }

    /// Whether a lone sentinel should keep waiting for the replicas' `INFO`. The request is sent only once
    /// the sentinel's vote is durable. Redis blocks during that write, but our ticks continue. Without this
    /// wait, a slow disk would abort the failover.
    fn awaits_info(&self, name: &str, failover: &Failover) -> bool {
        const MAX_WAIT: Millis = Millis::from_secs(2);
        let master = &self.masters[name];
        master.sentinels.is_empty()
            && self.now.since(failover.since) < MAX_WAIT
            && master.replicas.iter().any(|key| self.instance(*key).commands.awaits_info())
    }

    /// Collects the inputs of the failover's next step. During the election, this also casts our own vote.
    fn facts(&mut self, name: &str, failover: &Failover) -> Facts {
        let mut facts = Facts::default();
        match failover.stage {
            Stage::WaitElection => {
                facts.elected = self.is_elected(name, failover);
                facts.election_timed_out =
                    election_timed_out(self.now, self.masters[name].attempt, &self.timing(name));
            }
            Stage::SelectReplica if !self.is_needless(name) => {
                facts.best_replica = self.choice(name, failover);
            }
            _ => {}
        }
        let Some(promoted) = self.masters[name].promoted else { return facts };

        // Without an `INFO` from its current process, the replica may have restarted and lost its data. A
        // coordinated failover also needs the master, which gets the command.
        let instance = self.instance(promoted);
        let needs_master = self.next_handover_step(name) == Some(HandoverStep::Send);
        facts.promoted_connected = instance.connected()
            && instance.has_current_info()
            && (!needs_master || self.instance(self.masters[name].key).connected());

        // `promoted_is_master` stays false here. Only an `INFO` that arrives while we wait for the
        // promotion counts (see `promoted`), not an earlier one or one received in TILT.
        facts.promoted_down = instance.is_down();
        facts.all_reconfigured = self.are_others_reconfigured(name);
        facts
    }

    /// The index of the replica to promote, if one qualifies.
    fn choice(&self, name: &str, failover: &Failover) -> Option<usize> {
        let master = &self.masters[name];
        let trigger = match master.handover {
            _ if failover.forced => Trigger::Forced,
            Some(_) => Trigger::Coordinated,
            None => Trigger::Automatic,
        };
        let chosen = self.choose_replica(name, trigger)?;
        master.replicas.iter().position(|key| *key == chosen)
    }

    /// Whether the failover has no replica left to wait for. One that has timed out counts as done.
    fn are_others_reconfigured(&self, name: &str) -> bool {
        let state = |other: &Instance| match other.is_reconfigured() {
            true => Reconfiguration::Done,
            false => other.reconf,
        };
        let others = self.others(name).into_iter().map(|key| self.instance(key));
        let others: Vec<(Reconfiguration, bool)> =
            others.map(|other| (state(other), other.is_down())).collect();
        all_reconfigured(&others)
    }

    /// Whether the failover began in order to save data that no replica holds any more. The master is up, so
    /// Redis would have kept it, and replacing it could only lose its new writes.
    fn is_needless(&self, name: &str) -> bool {
        let master = &self.masters[name];
        master.failover_saves_data && master.handover.is_none() && !self.instance(master.key).is_down()
    }

    fn carry_out(&mut self, name: &str, act: Act, stage: Stage) {
        let key = self.masters[name].key;
        match act {
            Act::Elected => {
                self.event(LogLevel::Warning, "+elected-leader", key, "");
                if self.failures.after_election {
                    return self.out.push(Output::Crash);
                }
                self.event(LogLevel::Warning, "+failover-state-select-slave", key, "");
            }

            Act::Selected(index) => {
                let chosen = self.masters[name].replicas[index];
                self.master_mut(name).promoted = Some(chosen);
                self.log_other_choice(name, chosen);
                self.event(LogLevel::Warning, "+selected-slave", chosen, "");
                self.event(LogLevel::Notice, "+failover-state-send-slaveof-noone", chosen, "");
            }
            Act::SendReplicaOfNoOne => self.send_promotion(name),
            // `promoted` has already handled this, when the `INFO` arrived.
            Act::Promoted => {}

            // Clients may already write to the promoted replica, so from here on a timeout only makes the
            // failover hurry. It can no longer abort.
            Act::ReconfigureNext => self.reconfigure_next(name),
            Act::ReconfigureAll => {
                self.event(LogLevel::Warning, "+failover-end-for-timeout", key, "");
                self.event(LogLevel::Warning, "+failover-end", key, "");
                self.reconfigure_rest(name);
            }
            Act::SwitchMaster => {
                if stage == Stage::SwitchMaster && self.masters[name].promoted.is_some() {
                    self.end_failover(name, false);
                }
            }

            Act::NotElected => self.give_up(name, "-failover-abort-not-elected"),
            Act::NoReplica => {
                // A replica may lack only its `INFO`. Then `retry_if_informed` need not wait for the next
                // regular attempt.
                let is_unknown = |replica: &Instance| replica.connected() && !replica.has_current_info();
                let lacked_info = self.replicas(name).any(is_unknown);
                self.master_mut(name).lacked_info = lacked_info;
                self.give_up(name, "-failover-abort-no-good-slave");
            }
            Act::ReplicaTimeout => self.give_up(name, "-failover-abort-slave-timeout"),
        }
    }

    /// Promotes the chosen replica: through its master in a coordinated failover, and otherwise directly.
    fn send_promotion(&mut self, name: &str) {
        let Some(promoted) = self.masters[name].promoted else { return };
        if self.next_handover_step(name) == Some(HandoverStep::Send) {
            self.send_handover(name, promoted);
        } else {
            self.cancel_handover(name);
            self.send_replicaof(promoted, None);
        }
        self.event(LogLevel::Notice, "+failover-state-wait-promotion", promoted, "");
    }

    /// Handles an `INFO` in which the chosen replica reports the master role.
    pub(super) fn promoted(&mut self, key: Key) {
        let name = self.instance(key).master.clone();
        let now = self.now;
        let timing = self.timing(&name);
        let had_lost_data = self.survivor(&name).is_some();

        let master = self.master_mut(&name);
        let Some(failover) = &mut master.failover else { return };
        let facts = Facts { promoted_connected: true, promoted_is_master: true, ..Facts::default() };
        if failover.step(now, &facts, &timing) != Some(Act::Promoted) {
            return;
        }

        // From here on this configuration is newer than any other.
        master.config_epoch = failover.epoch;
        let old = master.key;
        self.save();
        self.event(LogLevel::Warning, "+promoted-slave", key, "");
        if self.failures.after_promotion {
            return self.out.push(Output::Crash);
        }

        // Until they get a hello with the new epoch, the other sentinels send clients to the old master.
        self.event(LogLevel::Warning, "+failover-state-reconf-slaves", old, "");
        let from = self.instance(old).at.clone();
        let to = self.instance(key).at.clone();
        self.call_reconfig_script(&name, "leader", &from, &to);
        self.send_hello_to_all(&name);

        // An old master that lost its data still accepts writes. Demote it now, or those are lost too.
        if had_lost_data {
            self.send_replicaof(old, Some(&to));
        }
    }

    /// All replicas but the promoted one.
    fn others(&self, name: &str) -> Vec<Key> {
        let master = &self.masters[name];
        master.replicas.iter().copied().filter(|key| Some(*key) != master.promoted).collect()
    }

    fn reconfigure_next(&mut self, name: &str) {
        let others = self.others(name);
        let states: Vec<(Reconfiguration, bool)> = others
            .iter()
            .map(|key| self.instance(*key))
            .map(|other| (other.reconf, other.connected() && !other.is_down() && !other.given_up))
            .collect();
        let parallel = self.masters[name].settings.parallel_syncs;
        self.give_up_on_late_replicas(&others, parallel);
        for index in next_to_reconfigure(self.now, parallel, &states, &self.periods) {
            let key = others[index];
            if matches!(states[index].0, Reconfiguration::Sent(_)) && !self.instance(key).given_up {
                self.event(LogLevel::Notice, "-slave-reconf-sent-timeout", key, "");
            }
            self.reconfigure_replica(name, key, "+slave-reconf-sent");
        }
    }

    /// Stops waiting for replicas whose reconfiguration has timed out. They get `SLAVEOF` once more, and are
    /// later corrected like any misconfigured replica. As in Redis (`sentinelFailoverReconfNextSlave`), this
    /// happens only below the `parallel-syncs` limit, so with `parallel-syncs 1` the failover keeps waiting.
    fn give_up_on_late_replicas(&mut self, others: &[Key], parallel: usize) {
        let in_progress = |key: &&Key| {
            matches!(self.instance(**key).reconf, Reconfiguration::Sent(_) | Reconfiguration::InProgress)
        };
        if others.iter().filter(in_progress).count() >= parallel {
            return;
        }
        for key in others {
            let (now, timeout) = (self.now, self.periods.reconf_timeout);
            let other = self.instance_mut(*key);
            let is_late = matches!(other.reconf, Reconfiguration::Sent(at) if now.since(at) > timeout);
            if is_late && !std::mem::replace(&mut other.given_up, true) {
                self.event(LogLevel::Notice, "-slave-reconf-sent-timeout", *key, "");
            }
        }
    }

    /// After the failover timeout, reconfigures all remaining replicas that are reachable.
    fn reconfigure_rest(&mut self, name: &str) {
        for key in self.others(name) {
            if self.instance(key).reconf == Reconfiguration::Waiting {
                self.reconfigure_replica(name, key, "+slave-reconf-sent-be");
            }
        }
    }

    fn reconfigure_replica(&mut self, name: &str, key: Key, event: &'static str) {
        let Some(promoted) = self.masters[name].promoted else { return };
        let new = self.instance(promoted).at.clone();
        if self.send_replicaof(key, Some(&new)) {
            let now = self.now;
            self.instance_mut(key).reconf = Reconfiguration::Sent(now);
            self.event(LogLevel::Notice, event, key, "");
        }
    }

    /// Ends the failover. If `early` is set, the other replicas are not reconfigured.
    fn end_failover(&mut self, name: &str, early: bool) {
        let master = &self.masters[name];
        let key = master.key;
        let timed_out = self.others(name).iter().any(|other| {
            let other = self.instance(*other);
            !other.is_down() && !other.is_reconfigured()
        });
        // After a timeout, `Act::ReconfigureAll` has already logged `+failover-end`.
        if early || !timed_out {
            self.event(LogLevel::Warning, "+failover-end", key, "");
        }
        if let Some(promoted) = self.masters[name].promoted {
            let to = self.instance(promoted).at.clone();
            self.switch_master(name, to, "");
        }
    }

    /// Aborts the failover. The group keeps its master, although the chosen replica may have got `SLAVEOF NO
    /// ONE`.
    pub(super) fn give_up(&mut self, name: &str, event: &'static str) {
        self.cancel_handover(name);
        let key = self.masters[name].key;
        self.event(LogLevel::Warning, event, key, "");
        let master = self.master_mut(name);
        master.failover = None;
        master.promoted = None;
    }

    /// Switches to the master at `to`. The replicas and the old master are added again as replicas, with
    /// fresh state. A non-empty `role` is passed to the reconfiguration script.
    pub(super) fn switch_master(&mut self, name: &str, to: Endpoint, role: &str) {
        // If this switch reverts our own promotion, the address that clients use is the promoted replica's.
        let master = &self.masters[name];
        let old = self.instance(master.key).at.clone();
        let promoted = master.promoted_master().map(|key| self.instance(key).at.clone());
        let from = promoted.filter(|_| self.same_address(&old, &to)).unwrap_or(old);

        let old_shown = self.announced(&from);
        let new_shown = self.announced(&to);
        let text =
            format!("{name} {} {} {} {}", old_shown.host, old_shown.port, new_shown.host, new_shown.port);
        self.event_about(LogLevel::Warning, "+switch-master", name, text);

        self.rebuild_group(name, &to);
        self.save();
        if !role.is_empty() {
            self.call_reconfig_script(name, role, &from, &to);
        }
    }

    /// Replaces the instances of a master and its replicas with new ones, whose master is at `to`.
    fn rebuild_group(&mut self, name: &str, to: &Endpoint) {
        // The old master is listed as a replica, so that it is reconfigured when it comes back.
        let master = &self.masters[name];
        let nodes = master.replicas.iter().chain([&master.key]).map(|key| self.instance(*key));
        let (new, others): (Vec<&Instance>, _) = nodes.partition(|node| self.same_address(&node.at, to));

        // What we know about the nodes' data outlives the switch. Otherwise a restart of the new master could
        // go unnoticed, and a replica with other data could be promoted next.
        let replicas: Vec<_> = others.iter().map(|node| (node.at.clone(), node.origin)).collect();
        let (run_id, storage) = new.first().map(|new| (new.run_id, new.storage)).unwrap_or_default();
        self.master_mut(name).run_id = run_id;

        for key in self.masters[name].replicas.clone() {
            self.remove_instance(key);
        }
        let key = self.renew_master(name, to.clone());
        self.instance_mut(key).storage = storage;
        for (at, origin) in replicas {
            if let Some(found) = self.add_replica(name, at) {
                self.instance_mut(found).origin = origin;
                self.event(LogLevel::Notice, "+slave", found, "");
            }
        }
    }

    fn call_reconfig_script(&mut self, name: &str, role: &str, from: &Endpoint, to: &Endpoint) {
        if let Some(path) = self.masters[name].settings.reconfig_script.clone() {
            let (from, to) = (self.announced(from), self.announced(to));
            let (from_port, to_port) = (from.port.to_string(), to.port.to_string());
            let args = [name, role, "start", &from.host, &from_port, &to.host, &to_port];
            self.schedule_script(path, args.map(String::from).to_vec());
        }
    }

    /// Sets an instance's master (`None` promotes it), in one transaction that also saves the change and
    /// disconnects clients, so that they notice the new role. Returns false if the instance is unreachable.
    pub(super) fn send_replicaof(&mut self, key: Key, master: Option<&Endpoint>) -> bool {
        if !self.instance(key).connected() {
            return false;
        }
        let (host, port) = match master {
            Some(master) => (self.announced(master).host, master.port.to_string()),
            None => ("NO".into(), "ONE".into()),
        };
        let replicaof: &[&str] = &["SLAVEOF", &host, &port];
        // A node that is stuck in its own `FAILOVER` refuses `SLAVEOF`. Send `FAILOVER ABORT` only to such a
        // node, because the sentinels' ACL user may not be allowed to run it.
        match self.instance(key).failing_over {
            Some(true) => self.reconfigure(key, &[&["FAILOVER", "ABORT"], replicaof], &[]),
            _ => self.reconfigure(key, &[replicaof], &[]),
        }
        true
    }

    /// Sends one transaction that rewrites the instance's configuration file and disconnects its clients.
    pub(super) fn reconfigure(&mut self, key: Key, before: &[&[&str]], after: &[&[&str]]) {
        let common: &[&[&str]] = &[
            &["CONFIG", "REWRITE"],
            &["CLIENT", "KILL", "TYPE", "normal"],
            &["CLIENT", "KILL", "TYPE", "pubsub"],
        ];
        for command in [&[&["MULTI"][..]], before, common, after, &[&["EXEC"]]].concat() {
            self.send(key, Asked::Nothing, command);
        }
    }
}

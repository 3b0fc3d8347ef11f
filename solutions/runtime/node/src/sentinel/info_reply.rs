//! Handles the `INFO` reply of a master or replica.

use core_types::{Endpoint, History, LogLevel, Millis, Offset, Position, ReplId, RunId};

use super::instance::{HandoverStage, Role};
use super::restart_info::{RestartInfo, Storage};
use super::{Key, Sentinel};
use crate::layers::failover::{
    self, Correction, CorrectionContext, Reconfiguration, Reported, Stage, correction, state_after_info,
};
use crate::layers::safeguards::sentinel::{Dataset, needs_fresh_info};
use crate::layers::watching::Kind;

/// The lines of an `INFO` that a sentinel reads.
#[derive(Debug, Default)]
struct InfoReply {
    run_id: Option<RunId>,
    role: Option<Role>,
    replicas: Vec<Endpoint>,
    master_host: Option<String>,
    master_port: Option<u16>,
    link_up: Option<bool>,
    link_down: i64,
    priority: Option<u32>,
    offset: Option<Offset>,
    announced: Option<bool>,
    writable: bool,
    id: Option<ReplId>,
    second_id: Option<ReplId>,
    /// The last offset that belongs to `second_id`.
    second_offset: Option<Offset>,
    master_offset: Offset,
    keys: u64,
    loading: bool,
    failing_over: Option<bool>,
    storage: RestartInfo,
}

impl InfoReply {
    fn read(text: &str) -> InfoReply {
        let mut report = InfoReply::default();
        for line in text.lines() {
            let Some((name, value)) = line.split_once(':') else { continue };
            report.storage.read(name, value);

            match name {
                "run_id" => report.run_id = RunId::parse(value.as_bytes()).ok(),
                "role" if value == "master" => report.role = Some(Role::Master),
                "role" if value == "slave" => report.role = Some(Role::Replica),

                "master_host" => report.master_host = Some(value.to_string()),
                "master_port" => report.master_port = value.parse().ok(),
                "master_link_status" => report.link_up = Some(value == "up"),
                "master_link_down_since_seconds" => {
                    // -1 means that the link was never up.
                    report.link_down = value.parse().unwrap_or(0i64).saturating_mul(1000);
                }
                "slave_priority" => report.priority = value.parse().ok(),
                "slave_repl_offset" => report.offset = value.parse().ok().map(Offset),
                "replica_announced" => report.announced = Some(value != "0"),
                "slave_read_only" => report.writable = value == "0",

                "master_replid" => report.id = ReplId::parse(value.as_bytes()).ok(),
                "master_replid2" => report.second_id = ReplId::parse(value.as_bytes()).ok(),
                "second_repl_offset" => {
                    // `INFO` shows the first offset that no longer belongs to the secondary replication ID.
                    report.second_offset = value.parse().ok().map(|next: u64| Offset(next.saturating_sub(1)));
                }
                "master_repl_offset" => report.master_offset = Offset(value.parse().unwrap_or(0)),

                "loading" => report.loading = value == "1",
                "master_failover_state" => report.failing_over = Some(value != "no-failover"),

                // These names contain a number: `db0`, `slave0`.
                _ if name.starts_with("db") => report.keys = report.keys.saturating_add(key_count(value)),
                _ => report.replicas.extend(listed_replica(name, value)),
            }
        }
        report
    }

    fn dataset(&self) -> Dataset {
        let secondary = self.second_id.zip(self.second_offset).map(|(id, offset)| Position { id, offset });
        // A replica without a replication position reports offset 1 and a meaningless replication ID.
        let has_position = self.offset != Some(Offset(1));
        // One that has restarted from the snapshot of a new, empty master has that master's ID, but no data.
        let has_restarted_empty = self.offset == Some(Offset(0)) && self.keys == 0 && self.link_down < 0;
        let id = self.id.filter(|_| has_position && !has_restarted_empty);
        let history = id.map(|id| History { id, secondary });
        Dataset { history, offset: self.offset.unwrap_or(self.master_offset), keys: self.keys }
    }
}

/// `keys=12,expires=0,avg_ttl=0`
fn key_count(value: &str) -> u64 {
    let count = value.split(',').find_map(|field| field.strip_prefix("keys="));
    count.and_then(|count| count.parse().ok()).unwrap_or(0)
}

/// The address in a field of `INFO` that lists a replica: `slave0:ip=127.0.0.1,port=7001,state=online,…`.
pub fn listed_replica(name: &str, value: &str) -> Option<Endpoint> {
    let number = name.strip_prefix("slave")?;
    number.parse::<u32>().ok()?;
    let field = |wanted: &str| {
        let mut fields = value.split(',').filter_map(|field| field.split_once('='));
        fields.find(|(field, _)| *field == wanted).map(|(_, value)| value)
    };
    Some(Endpoint::new(field("ip")?, field("port")?.parse().ok().filter(|port| *port != 0)?))
}

impl Sentinel {
    /// Handles an `INFO` reply.
    pub(super) fn process_info(&mut self, key: Key, text: String) {
        let report = InfoReply::read(&text);
        self.store_info(key, text, &report);
        if let Some(id) = report.run_id {
            self.note_run_id(key, id);
        }

        if self.instance(key).kind == Kind::Master {
            let name = self.instance(key).master.clone();
            self.master_mut(&name).advance_handover(HandoverStage::Answered, HandoverStage::Observed);
            self.discover_replicas(&name, &report.replicas);
        }

        let Some(role) = report.role else { return };
        if role == Role::Replica {
            self.note_replica(key, &report);
        }
        self.note_role(key, role);

        // A node that is still loading reports only part of its data, which would look like a loss.
        if !report.loading {
            self.note_restart(key);
            self.note_lineage(key);
        }

        // In TILT our timers cannot be trusted, so we record the reply but do not act on it. A master that
        // reports the replica role is flagged down later, by `update_sdown`.
        if self.tilt.is_on() || self.instance(key).kind != Kind::Replica {
            return;
        }
        if role == Role::Master && self.is_awaited(key) {
            return self.promoted(key);
        }
        self.correct(key, role);
        self.track_reconfiguration(key, role);
    }

    /// Stores an `INFO`, and the fields that are read whatever role it reports.
    fn store_info(&mut self, key: Key, text: String, report: &InfoReply) {
        let now = self.now;
        let instance = self.instance_mut(key);
        instance.info = text;
        instance.contact.record_info(now);
        instance.commands.informed = !report.loading;
        instance.link_down = report.link_down;
        instance.data = report.dataset();
        instance.loading = report.loading;
        instance.failing_over = report.failing_over;

        // What the previous process loaded at its start says nothing about this one.
        if report.run_id != instance.run_id {
            instance.storage = Storage::default();
        }
        instance.storage.update(now, &report.storage, report.keys, report.loading);
    }

    /// Records an instance's run ID. A new one reveals a restart, even one that was too quick to miss a
    /// `PING`.
    fn note_run_id(&mut self, key: Key, id: RunId) {
        let now = self.now;
        let settings = &self.masters[&self.instance(key).master].settings;
        let watches_reboots = settings.reboot_down_after > Millis::ZERO;

        let instance = self.instance_mut(key);
        let before = instance.run_id.replace(id);
        if before.is_some_and(|before| before != id) {
            if instance.kind == Kind::Master && watches_reboots {
                instance.rebooted_at = Some(now);
            }
            self.event(LogLevel::Notice, "+reboot", key, "");
            self.rebooted(key);
        }
    }

    /// Adds the replicas that a master lists and that we do not know yet.
    fn discover_replicas(&mut self, name: &str, listed: &[Endpoint]) {
        for at in listed {
            if self.check_host(&at.host)
                && let Some(found) = self.add_replica(name, at.clone())
            {
                // A master lists a replica before its first synchronisation ends, so it may hold other data.
                self.instance_mut(found).origin.is_new = true;
                self.event(LogLevel::Notice, "+slave", found, "");
                self.save();
            }
        }
    }

    /// Handles a restart. A chosen replica that has not been announced yet is dropped: it may have lost its
    /// data.
    fn rebooted(&mut self, key: Key) {
        let name = self.instance(key).master.clone();
        let master = &self.masters[&name];
        let is_chosen = master.promoted == Some(key) && master.promoted_master().is_none();
        // The replica was chosen by an `INFO` from before the restart, on another connection.
        if !is_chosen || !needs_fresh_info(false, self.instance(key).contact.info_at, None) {
            return;
        }
        if master.is_handing_over() {
            self.give_up(&name, "-failover-abort-slave-timeout");
        } else {
            self.choose_again(&name);
        }
    }

    fn note_replica(&mut self, key: Key, report: &InfoReply) {
        let now = self.now;
        let reported = report.master_host.clone().zip(report.master_port);
        let reported = reported.map(|(host, port)| self.as_known(key, Endpoint::new(host, port)));
        let instance = self.instance_mut(key);
        if let Some(its_master) = reported.filter(|reported| instance.its_master.as_ref() != Some(reported)) {
            instance.its_master = Some(its_master);
            instance.its_master_since = now;
        }
        instance.link_up = report.link_up.unwrap_or(instance.link_up);
        instance.priority = report.priority.unwrap_or(instance.priority);
        instance.offset = report.offset.unwrap_or(instance.offset);
        instance.writable = report.writable;
        instance.announced = report.announced.unwrap_or(instance.announced);
    }

    /// If `at` resolves to the master or the chosen replica, returns the address that we store for that node.
    fn as_known(&self, key: Key, at: Endpoint) -> Endpoint {
        let master = &self.masters[&self.instance(key).master];
        let known = std::iter::once(master.key).chain(master.promoted).map(|key| self.instance(key));
        known.into_iter().find(|known| self.same_address(&known.at, &at)).map_or(at, |known| known.at.clone())
    }

    fn note_role(&mut self, key: Key, role: Role) {
        let now = self.now;
        let instance = self.instance_mut(key);
        if instance.role == role {
            return;
        }
        instance.role = role;
        instance.role_since = now;
        if role == Role::Replica {
            instance.its_master_since = now;
        }
        let as_configured = (instance.kind == Kind::Master) == (role == Role::Master);
        let name = if as_configured { "+role-change" } else { "-role-change" };
        let role_name = if role == Role::Master { "master" } else { "slave" };
        self.event(LogLevel::Verbose, name, key, &format!(" new reported role is {role_name}"));
    }

    /// Whether the failover is waiting for this replica's promotion.
    fn is_awaited(&self, key: Key) -> bool {
        let master = &self.masters[&self.instance(key).master];
        let waits = master.failover.as_ref().is_some_and(|failover| failover.stage == Stage::WaitPromotion);
        waits && master.promoted == Some(key) && master.handover.is_none()
    }

    /// Reconfigures a replica that has had the wrong role or master for long enough.
    fn correct(&mut self, key: Key, role: Role) {
        let now = self.now;
        let instance = self.instance(key);
        let name = instance.master.clone();
        let master = &self.masters[&name];

        let reported = match (role, &instance.its_master) {
            (Role::Master, _) => Reported::Master { since: instance.role_since },
            (Role::Replica, Some(its_master)) => {
                Reported::ReplicaOf { master: its_master.clone(), since: instance.its_master_since }
            }
            (Role::Replica, None) => return,
        };
        let standing = CorrectionContext {
            master: self.instance(master.key).at.clone(),
            master_is_sane: self.is_sane(&name),
            being_promoted: master.promoted == Some(key),
            went_down_at: instance.went_down_at,
            failover_timeout: master.settings.failover_timeout,
            hello_period: self.periods.hello,
        };

        // The mismatch may come from another sentinel's failover, whose hello has not reached us yet. An
        // immediate correction would undo that failover.
        let event = match correction(now, &reported, &standing) {
            Correction::NoAction => return,
            Correction::Convert => "+convert-to-slave",
            Correction::Fix => "+fix-slave-config",
        };
        if self.send_replicaof(key, Some(&standing.master)) {
            self.event(LogLevel::Notice, event, key, "");
        }
    }

    /// Whether the master is up, has recently reported the master role, and has not lost its data.
    fn is_sane(&self, name: &str) -> bool {
        let master = &self.masters[name];
        let instance = self.instance(master.key);
        let fresh = Millis(self.periods.info.0 * 2);
        instance.role == Role::Master
            && !instance.is_down()
            && master.odown_since.is_none()
            // The `INFO` that is being handled may be the proof of a loss. The down flag follows only at the
            // next tick, and by then the last copy would have been told to replicate the emptied master.
            && self.survivor(name).is_none()
            && instance.contact.info_at.is_some_and(|at| self.now.since(at) < fresh)
    }

    /// Tracks the progress of a replica's reconfiguration during a failover.
    fn track_reconfiguration(&mut self, key: Key, role: Role) {
        let master = &self.masters[&self.instance(key).master];
        let Some(promoted) = master.promoted.filter(|_| role == Role::Replica) else { return };
        let new = self.instance(promoted).at.clone();
        let instance = self.instance_mut(key);
        let before = instance.reconf;
        let info = failover::InfoReply {
            follows_new: instance.its_master.as_ref() == Some(&new),
            link_up: instance.link_up,
        };
        instance.reconf = state_after_info(before, info);
        let after = instance.reconf;
        if matches!(before, Reconfiguration::Sent(_)) && after > before {
            self.event(LogLevel::Notice, "+slave-reconf-inprog", key, "");
        }
        if before != Reconfiguration::Done && after == Reconfiguration::Done {
            self.event(LogLevel::Notice, "+slave-reconf-done", key, "");
        }
    }
}

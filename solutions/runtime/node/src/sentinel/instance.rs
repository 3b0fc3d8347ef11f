//! One instance, as a sentinel knows it.

use core_types::{Endpoint, Epoch, Millis, Offset, RunId};

use super::data_lineage::DataOrigin;
use super::links::Link;
use super::master_restart::LastSeen;
use super::restart_info::Storage;
use crate::layers::failover::{Attempt, Ballot, Failover, Reconfiguration, Stage};
use crate::layers::safeguards::sentinel::{Dataset, Lineage, needs_fresh_info};
use crate::layers::watching::{Contact, Kind, Opinions};

/// Identifies an instance for as long as the sentinel runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Key(pub(crate) u64);

/// The role that an instance last reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Role {
    Master,
    Replica,
}

/// A master, a replica or another sentinel.
#[derive(Debug)]
pub(crate) struct Instance {
    pub(crate) kind: Kind,
    /// The name of the monitored master whose group this instance is in.
    pub(crate) master: String,
    /// The address or host name, as an operator or another sentinel gave it.
    pub(crate) at: Endpoint,
    pub(crate) run_id: Option<RunId>,
    /// For a peer, the instance in another group whose link, `tried_at` and `PING` times apply instead.
    pub(crate) shares: Option<Key>,
    pub(crate) contact: Contact,
    /// The command link.
    pub(crate) commands: Link,
    /// The pub/sub link for hellos. It is never opened to a sentinel.
    pub(crate) hellos: Link,
    /// The time of the last attempt to connect.
    pub(crate) tried_at: Option<Millis>,
    /// Subjectively down, since this time.
    pub(crate) down_since: Option<Millis>,
    /// When the instance last went down, even if it is up again.
    pub(crate) went_down_at: Option<Millis>,
    /// The full text of the last `INFO` reply.
    pub(crate) info: String,
    pub(crate) role: Role,
    pub(crate) role_since: Millis,
    /// When a master restarted. `master-reboot-down-after-period` counts from here.
    pub(crate) rebooted_at: Option<Millis>,
    /// The instance's data set, according to its last `INFO`.
    pub(crate) data: Dataset,
    pub(crate) storage: Storage,
    /// The instance was still loading at its last `INFO`, so `data` is incomplete.
    pub(crate) loading: bool,
    /// Whether the instance is running a `FAILOVER` command. `None` if unknown or unsupported.
    pub(crate) failing_over: Option<bool>,
    pub(crate) origin: DataOrigin,
    // Reported by a replica.
    pub(crate) its_master: Option<Endpoint>,
    pub(crate) its_master_since: Millis,
    pub(crate) link_up: bool,
    /// How many milliseconds the replication link has been down: 0 if it is up, negative if it was never up.
    pub(crate) link_down: i64,
    pub(crate) priority: u32,
    pub(crate) offset: Offset,
    pub(crate) announced: bool,
    pub(crate) writable: bool,
    // A replica's state in a failover.
    pub(crate) reconf: Reconfiguration,
    /// The replica's reconfiguration has timed out, and the failover no longer waits for it.
    pub(crate) given_up: bool,
    // Reported by another sentinel.
    pub(crate) greeted_at: Millis,
    pub(crate) vote: Option<(RunId, Epoch)>,
    pub(crate) last_answer: Option<Answer>,
    pub(crate) asked_to_end_script: bool,
}

/// Another sentinel's reply to `is-master-down-by-addr`. A refusal does not say which request it refuses.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Answer {
    /// The epoch in the request.
    pub(crate) epoch: Epoch,
    /// When the reply arrived.
    pub(crate) at: Millis,
}

impl Instance {
    pub(crate) fn new(
        kind: Kind,
        master: &str,
        at: Endpoint,
        run_id: Option<RunId>,
        now: Millis,
    ) -> Instance {
        Instance {
            kind,
            master: master.to_string(),
            at,
            run_id,
            shares: None,
            contact: Contact::new(now),
            commands: Link::default(),
            hellos: Link::default(),
            tried_at: None,
            down_since: None,
            went_down_at: None,
            info: String::new(),
            role: if kind == Kind::Master { Role::Master } else { Role::Replica },
            role_since: now,
            rebooted_at: None,
            data: Dataset::default(),
            storage: Storage::default(),
            loading: false,
            failing_over: None,
            origin: DataOrigin::default(),
            its_master: None,
            its_master_since: now,
            link_up: false,
            link_down: 0,
            priority: 100,
            offset: Offset(0),
            announced: true,
            writable: false,
            reconf: Reconfiguration::Waiting,
            given_up: false,
            greeted_at: now,
            vote: None,
            last_answer: None,
            asked_to_end_script: false,
        }
    }

    /// Whether the command link is up. For a peer, ask its [`link_owner`](super::Sentinel::link_owner).
    pub(crate) fn connected(&self) -> bool {
        self.commands.up
    }

    /// Whether the last `INFO` is known to come from the current process.
    pub(crate) fn has_current_info(&self) -> bool {
        !needs_fresh_info(self.commands.informed, self.contact.info_at, None)
    }

    /// How long a replica's link to its master has been down.
    pub(crate) fn link_down_time(&self) -> Millis {
        Millis(self.link_down.max(0).unsigned_abs())
    }

    /// Whether the replica's reconfiguration is done or has timed out.
    pub(crate) fn is_reconfigured(&self) -> bool {
        self.given_up || self.reconf == Reconfiguration::Done
    }

    pub(crate) fn is_down(&self) -> bool {
        self.down_since.is_some()
    }

    /// False if the port is 0, which marks an address that another instance has taken.
    pub(crate) fn has_address(&self) -> bool {
        self.at.port != 0
    }
}

/// What an operator can set for a master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Settings {
    pub(crate) quorum: usize,
    pub(crate) down_after: Millis,
    pub(crate) failover_timeout: Millis,
    pub(crate) parallel_syncs: usize,
    pub(crate) reboot_down_after: Millis,
    pub(crate) auth_user: Option<String>,
    pub(crate) auth_pass: Option<String>,
    pub(crate) notification_script: Option<String>,
    pub(crate) reconfig_script: Option<String>,
    /// The commands that `rename-command` has renamed on the monitored instances.
    pub(crate) renamed: Vec<(String, String)>,
}

impl Settings {
    /// Redis's defaults (`sentinel.c`).
    pub(crate) fn new(quorum: usize) -> Settings {
        Settings {
            quorum,
            down_after: Millis::from_secs(30),
            failover_timeout: Millis::from_secs(180),
            parallel_syncs: 1,
            reboot_down_after: Millis::ZERO,
            auth_user: None,
            auth_pass: None,
            notification_script: None,
            reconfig_script: None,
            renamed: Vec::new(),
        }
    }
}

/// The stage of a coordinated failover.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum HandoverStage {
    /// The sentinel has not contacted the master yet.
    Requested,
    /// The sentinel has sent `FAILOVER`.
    Sent,
    /// The master has replied.
    Answered,
    /// The master has sent an `INFO` since its reply.
    Observed,
}

/// A monitored master with its replicas, sentinels and failover state.
#[derive(Debug)]
pub(crate) struct Master {
    pub(crate) key: Key,
    pub(crate) settings: Settings,
    pub(crate) replicas: Vec<Key>,
    /// The other sentinels that monitor this master.
    pub(crate) sentinels: Vec<Key>,
    /// The epoch of the failover that promoted the current master.
    pub(crate) config_epoch: Epoch,
    /// Objectively down, since this time.
    pub(crate) odown_since: Option<Millis>,
    pub(crate) opinions: Opinions,
    /// This sentinel's vote. The ballot's current epoch is synchronised with the sentinel's for each request.
    pub(crate) ballot: Ballot,
    pub(crate) failover: Option<Failover>,
    /// When the failover began. A candidate that stands again keeps this time.
    pub(crate) failover_began: Millis,
    /// The last failover began because the master had restarted without its data.
    pub(crate) failover_saves_data: bool,
    /// Set in a coordinated failover, until the new master is announced.
    pub(crate) handover: Option<HandoverStage>,
    /// The replica chosen by the failover.
    pub(crate) promoted: Option<Key>,
    pub(crate) attempt: Attempt,
    /// The failover attempt after which the retry delay was last logged.
    pub(crate) delay_logged: Option<Millis>,
    pub(crate) lineage: Lineage,
    /// The run ID of the master's process. A failover sets it to the promoted replica's run ID.
    pub(crate) run_id: Option<RunId>,
    /// When the master's run ID last changed.
    pub(crate) restarted_at: Option<Millis>,
    /// The last replies of the master's current process.
    pub(crate) last_seen: Option<LastSeen>,
    /// The last replies of the process before it.
    pub(crate) before_restart: Option<LastSeen>,
    /// The last failover was aborted while a connected replica had no current `INFO`.
    pub(crate) lacked_info: bool,
}

impl Master {
    pub(crate) fn new(key: Key, settings: Settings) -> Master {
        Master {
            key,
            settings,
            replicas: Vec::new(),
            sentinels: Vec::new(),
            config_epoch: Epoch(0),
            odown_since: None,
            opinions: Opinions::new(),
            ballot: Ballot::default(),
            failover: None,
            failover_began: Millis::ZERO,
            failover_saves_data: false,
            handover: None,
            promoted: None,
            attempt: Attempt::default(),
            delay_logged: None,
            lineage: Lineage::default(),
            run_id: None,
            restarted_at: None,
            last_seen: None,
            before_restart: None,
            lacked_info: false,
        }
    }

    /// Whether the master was asked to hand over, and the outcome is still unknown.
    pub(crate) fn is_handing_over(&self) -> bool {
        self.handover > Some(HandoverStage::Requested)
    }

    pub(crate) fn advance_handover(&mut self, from: HandoverStage, to: HandoverStage) {
        if self.handover == Some(from) {
            self.handover = Some(to);
        }
    }

    /// The promoted replica, between its promotion and the end of the failover.
    pub(crate) fn promoted_master(&self) -> Option<Key> {
        let failover = self.failover.as_ref()?;
        self.promoted.filter(|_| failover.stage >= Stage::ReconfigureReplicas)
    }
}

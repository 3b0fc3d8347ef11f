//! Sentinel mode (`--sentinel`): replaces a failed master with one of its replicas.
//!
//! A sentinel holds no data. It monitors masters, their replicas and other sentinels. On its own it cannot
//! tell a dead master from a broken link, and two sentinels that both acted could promote two replicas. So
//! the sentinels first agree that the master is down, and then elect one leader to run the failover.
//!
//! The [`Sentinel`] is a state machine: ticks, connection events and replies go in, and [`Output`]s come out.
//! The node executes them in order, and handles the sockets, the file and the clients (see `host::sentinel`),
//! so all of this also runs in the simulator. The layers of chapters 4 and 5 make the decisions, which are
//! the learner's exercises, and this module applies them. The links to the chapters work while `cargo
//! workbook start` serves the book.
//!
//! - [`crate::layers::watching`], exercises 4.1 to 4.9: probes, discovery, SDOWN, ODOWN and TILT. See
//!   [chapter 4].
//! - [`crate::layers::failover`], exercises 5.1 to 5.8: votes, the choice of a replica, the stages and the
//!   configuration epochs. See [chapter 5].
//!
//! The [`safeguards`](crate::layers::safeguards) add decisions that Redis does not make, and are not
//! exercises.
//!
//! # States
//!
//! Each monitored process is an [`Instance`], and a [`Master`] holds the state of one master's group. An
//! instance that gives no valid reply for `down-after-milliseconds` is subjectively down (SDOWN,
//! `down_since`). A master in SDOWN is also objectively down (ODOWN, `odown_since`) while a quorum of
//! sentinels, including this one, considers it down. ODOWN starts a failover in a new epoch, unless this
//! sentinel has recently started one or voted for another candidate. The failover then goes through each
//! [`Stage`]:
//!
//! | stage | ends when | otherwise |
//! |---|---|---|
//! | `WaitElection` | a majority, and at least the quorum, has voted for us | aborts after a timeout |
//! | `SelectReplica` | a replica qualifies | aborts |
//! | `SendReplicaOfNoOne` | the replica is connected, and is sent `SLAVEOF NO ONE` | aborts after a timeout |
//! | `WaitPromotion` | the replica's `INFO` reports the master role | aborts after a timeout |
//! | `ReconfigureReplicas` | the other live replicas follow it | tells all at once after a timeout |
//! | `SwitchMaster` | `switch_master` has rebuilt the group around the new master | |
//!
//! Chapter 5 explains [the stages]. An operator's `SENTINEL FAILOVER` needs
//! neither ODOWN nor votes. With `COORDINATED` it does need the votes, and asks the master to hand over.
//!
//! # A failover
//!
//! The simulator recorded this run in `book/src/traces/ch05-failover.json` (the messages, in words) and
//! `ch05-log.json` (the events). It is shortened here, with the stages of s3 added. Times are in
//! milliseconds.
//!
//! ```text
//!  700  redis-1       crashes
//! 1770  s3 → s1       is redis-1 down?                 +sdown
//! 1771  s1 → s3       yes
//! 1822  s3 → s1, s2   vote for me, epoch 1             +odown, +try-failover   WaitElection
//! 1823  s1, s2 → s3   my vote is for s3
//! 1905  s3                                             +elected-leader         SelectReplica
//! 1967  s3                                             +selected-slave         SendReplicaOfNoOne
//! 2022  s3 → redis-3  become a master                                          WaitPromotion
//! 2994  redis-3 → s3  I am a master
//! 2995  s3 → s1, s2   redis-3 is the master, epoch 1   +promoted-slave         ReconfigureReplicas
//! 3055  s3 → redis-2  replicate redis-3                +slave-reconf-sent
//! 4010  redis-2 → s3  my link to redis-3 is up
//! 4099  s3                                             +switch-master          SwitchMaster
//! ```
//!
//! The question and the vote request are both `SENTINEL is-master-down-by-addr`. The message at 2995 is a
//! hello, and s1 and s2 switch to redis-3 as soon as it arrives, a second before their leader has finished.
//!
//! # Invariants
//!
//! The names are those of the chapters' promises.
//!
//! - **One vote per epoch**, for each master. A vote that is forgotten in a crash could be cast again, so
//!   `vote` in `down_state` emits [`Output::Save`], and the node holds the reply until the file is durable.
//!   If the save fails, the reply is an error instead of the vote, but a failover of this sentinel's own
//!   continues.
//! - **A majority of all.** `is_elected` in `election` needs a majority of all known sentinels, including the
//!   unreachable ones. Otherwise each side of a partition could elect a leader.
//! - **Only forward after the promotion.** `SLAVEOF NO ONE` may be lost, so `master_address` names the
//!   replica only from `ReconfigureReplicas` on. Clients may then write to it, so a timeout no longer aborts
//!   the failover. A hello with a newer configuration can still end it.
//! - **The greater epoch wins.** `promoted` in `failover` gives the new configuration the failover's epoch,
//!   and `compare_claims` in `hello` adopts a configuration only if its epoch is greater. So a sentinel that
//!   has missed a failover learns the new master, and its own hellos cannot bring back the old one.
//! - **Patience before a correction.** A replica with the wrong role or master may be the work of a leader
//!   whose hello has not arrived yet, so `correct` in `info_reply` waits before it reconfigures that replica.
//! - **No judgement after a time jump.** After a pause or a clock jump, healthy instances can look silent. So
//!   in [`Tilt`] mode, `tick_master` keeps probing, but changes no down state and advances no failover. The
//!   sentinel still votes, and still adopts newer configurations.
//!
//! # Files
//!
//! | files | subject |
//! |---|---|
//! | `instance`, `links`, `shared_links`, `hostnames` | an instance, and the links to it |
//! | `info_reply`, `hello` | discovery, reported roles, and other sentinels' configurations |
//! | `down_state`, `election` | SDOWN, ODOWN and votes, and how a candidate counts them |
//! | `failover`, `manual_failover`, `coordinated_failover` | the stages, and `SENTINEL FAILOVER` |
//! | `replica_selection`, `data_lineage` | which replica to promote, and which ones hold the group's data |
//! | `master_restart`, `restart_info` | a master that has restarted without its data |
//! | `commands`, `instance_fields` | the subcommands of `SENTINEL`, and their replies |
//! | `settings`, `own_settings` | the settings, and their lines in the file |
//! | `events`, `scripts`, `date` | events, notification and reconfiguration scripts, and dates in the log |
//!
//! [chapter 4]: http://localhost:3000/ch04-is-the-master-down.html
//! [chapter 5]: http://localhost:3000/ch05-failing-over.html
//! [the stages]: http://localhost:3000/ch05-failing-over.html#step-by-step
//!
//! # Differences from Redis
//!
//! - **Offsets are compared only within one history.** A sentinel remembers the replication IDs of its
//!   masters, and among replicas of equal priority it prefers the newest. The IDs are not in the file, so a
//!   sentinel that starts while the master is down prefers the replicas whose link was up last.
//! - **A replica that is known to lack the group's data ranks last**, whatever its priority. This is a
//!   replica that is empty, or has reported another group's data. If no other replica is suitable, it is
//!   promoted, as in Redis. A replica that has restarted from its own files keeps its priority.
//! - **A master that restarts without loading any data** is subjectively down for up to 30 seconds, while a
//!   read-only replica that followed it to the end still has keys and can be promoted. The sentinel may not
//!   notice that a link broke in the master's last three seconds, or stalled after its last `INFO`. If both
//!   nodes are `ha-server`, such a replica refuses the master's snapshot for 10 seconds. Otherwise it is
//!   saved only if the failover is faster than its synchronisation, which `repl-diskless-sync-delay` holds
//!   back for 5 seconds by default. A Redis master does not report what it has loaded from an AOF, so with an
//!   AOF it counts as empty only if it still has no keys when the sentinel reconnects. A master that has
//!   loaded an older snapshot is kept, as in Redis, because that may be a restored backup. If the replicas
//!   copy the empty master before one is chosen, the failover is aborted.
//! - **Sentinels of Redis read no replication IDs.** For them, an `ha-server` replica reports
//!   `slave_priority:2147483647` while a new master has not accepted its offset, and at least 100 from a
//!   start without data until its first synchronisation. As with Redis's replicas, they still prefer an empty
//!   replica to one that has synchronised at offset 0 and has received nothing since.
//! - **`SENTINEL FAILOVER name COORDINATED`** exists, as in Valkey 9. The sentinels' user needs `+failover`,
//!   `+client|pause` and `+client|unpause` for it. Writes wait for at most `down-after-milliseconds` until
//!   the replica has caught up.
//! - **A candidate asks for votes only in its attempt's epoch.** Elections for other masters raise the shared
//!   epoch. The voters then refuse, and as in Redis, votes of an older epoch no longer count. After a second,
//!   the candidate stands again in the newer epoch, with another `+try-failover`, unless the votes show that
//!   a rival is ahead. Redis asks again in its current epoch and counts those votes, but promotes under the
//!   attempt's epoch, which may have another leader.
//! - A sentinel asks for `INFO` on each new connection, at the start of a failover, and right after a
//!   promotion while the old master is still reachable. If the chosen replica restarts before its promotion,
//!   the leader chooses again. If it fails afterwards, the leader ends its failover, so that the next one can
//!   begin.
//! - The time in the log line `Next failover delay` is in UTC. Redis uses the local time zone.
//! - A sentinel that announces different addresses in different groups gets one link for each address. Redis
//!   uses one for all of them.
//! - A sentinel that cannot save its file refuses to vote for others. Redis votes, and forgets the vote in a
//!   restart. Both still announce an unsaved epoch, and lead a failover in it.
//! - The sentinel starts even if its file lists one replica under two names. Redis refuses such a file.
//! - With `resolve-hostnames yes`, the driver resolves a name on every connect, and the name is shown until
//!   then. Redis also resolves it when reading it, and blocks meanwhile. So `SENTINEL MONITOR` accepts a name
//!   that does not resolve, which Redis refuses, and `Failed to resolve hostname` follows in the log. If a
//!   name stops resolving, new connections fail, while Redis falls back to the last address.
//! - If a sentinel has promoted a replica and then receives a newer configuration with the *old* master, it
//!   aborts its failover and switches back. Redis continues, and announces its own master with the other
//!   epoch, so two sentinels disagree until the next failover (see `solutions/runtime/sim`, family
//!   `sentinels`).
//! - Directives about data are checked and have no effect. Redis obeys some: with `replicaof` in its file,
//!   its sentinel copies the data of that master, and replaces the `dump.rdb` of its folder.
//! - A sentinel without masters leaves its file unchanged. Redis writes its ID at once, and a data node whose
//!   file was given by mistake then no longer starts.
//! - If no file can be created in the directory, a sentinel overwrites its file in place. Redis does not
//!   save.
//! - Smaller differences in commands, files and hellos are listed at the top of
//!   `tests/system/tests/sentinels/sentinel_*.rs`.

mod commands;
mod coordinated_failover;
mod data_lineage;
mod date;
mod down_state;
mod election;
mod events;
mod failover;
mod hello;
mod hostnames;
mod info_reply;
mod instance;
mod instance_fields;
mod links;
mod manual_failover;
mod master_restart;
mod own_settings;
mod replica_selection;
mod restart_info;
mod scripts;
mod settings;
mod shared_links;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use core_types::{ArgsBuf, Endpoint, Epoch, LogLevel, Millis, Periods, Rng, RunId};
use foldhash::fast::FixedState;
use indexmap::IndexMap;

use crate::effect::ConnId;
use crate::layers::failover::Stage;
use crate::layers::watching::{Kind, Tilt, TiltStep};

pub(crate) use hostnames::{UNRESOLVED_HOST, failed_to_resolve};
pub use info_reply::listed_replica;
pub(crate) use instance::{Instance, Key, Master, Role, Settings};
pub(crate) use links::{HELLO_CHANNEL, LinkId};

/// What a sentinel asks of its node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Output {
    /// Open a connection.
    Connect { link: LinkId, to: Endpoint },
    /// Send a command on a connection.
    Send { link: LinkId, command: ArgsBuf },
    /// Close a connection, and report nothing more from it.
    Close { link: LinkId },
    /// Log an event, and publish it on the channel with its name.
    Event { level: LogLevel, name: &'static str, text: String },
    /// Write to the log only.
    Log { level: LogLevel, text: String },
    /// Write the configuration file. Later outputs wait until it is durable.
    Save,
    /// Reply to a client that waits, with `OK` or an error.
    Answer { client: ConnId, error: Option<String> },
    /// Run a notification or reconfiguration script.
    Script { id: u64, path: String, args: Vec<String> },
    /// Kill a script that has timed out.
    EndScript { id: u64 },
    /// Crash at once (`SENTINEL SIMULATE-FAILURE`).
    Crash,
}

/// Default timeouts for new masters and for scripts. `SENTINEL DEBUG` changes them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Defaults {
    down_after: Millis,
    failover_timeout: Millis,
    script_max_runtime: Millis,
    script_retry_delay: Millis,
}

impl Default for Defaults {
    fn default() -> Defaults {
        Defaults {
            down_after: Millis::from_secs(30),
            failover_timeout: Millis::from_secs(180),
            script_max_runtime: Millis::from_secs(60),
            script_retry_delay: Millis::from_secs(30),
        }
    }
}

/// The crashes requested by `SENTINEL SIMULATE-FAILURE`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SimulatedFailures {
    after_election: bool,
    after_promotion: bool,
}

/// A sentinel without its sockets, its file and its clock.
#[derive(Debug)]
pub(crate) struct Sentinel {
    /// The ID used in votes. It survives restarts.
    pub(crate) id: RunId,
    /// Whether the ID was read from the file rather than generated.
    pub(crate) named: bool,
    /// The greatest epoch that this sentinel has seen.
    pub(crate) current_epoch: Epoch,
    pub(crate) periods: Periods,
    /// The monitored masters, sorted by name. Hashed, because every tick looks each one up many times.
    pub(crate) masters: IndexMap<String, Master, FixedState>,
    instances: IndexMap<Key, Instance, FixedState>,
    pub(crate) tilt: Tilt,
    /// The address to announce instead of the socket's own.
    pub(crate) announce_ip: Option<String>,
    announce_port: Option<u16>,
    /// The port that this sentinel listens on.
    pub(crate) port: u16,
    /// The credentials for other sentinels.
    peer_user: Option<String>,
    peer_password: Option<String>,
    /// The password for our own clients. Also sent to other sentinels if `peer_password` is unset.
    pub(crate) own_password: Option<String>,
    /// Whether host names are accepted. They are resolved on every connect.
    resolve_hostnames: bool,
    announce_hostnames: bool,
    /// The IP address that each host name last resolved to.
    addresses: BTreeMap<String, String>,
    /// Forbids setting scripts at run time, so that clients cannot run programs.
    deny_scripts_reconfig: bool,
    pub(crate) defaults: Defaults,
    pub(crate) failures: SimulatedFailures,
    scripts: scripts::Scripts,
    /// The `SENTINEL FAILOVER` commands that wait for `INFO` replies, at most one for each master.
    requests: Vec<manual_failover::Request>,
    /// The last write of the file has failed.
    unsaved: bool,
    rng: Rng,
    /// The time of the event that is being handled.
    now: Millis,
    next_key: u64,
    next_link: u64,
    /// Which instance a connection belongs to.
    owners: BTreeMap<LinkId, Key>,
    /// The instances that share the link to each other sentinel.
    peers: BTreeMap<shared_links::PeerAddress, BTreeSet<Key>>,
    out: Vec<Output>,
}

impl Sentinel {
    /// Creates a sentinel that monitors no master yet.
    pub(crate) fn new(id: RunId, port: u16, seed: u64, now: Millis) -> Sentinel {
        Sentinel {
            id,
            named: false,
            current_epoch: Epoch(0),
            periods: Periods::default(),
            masters: IndexMap::default(),
            instances: IndexMap::default(),
            tilt: Tilt::new(now),
            announce_ip: None,
            announce_port: None,
            port,
            peer_user: None,
            peer_password: None,
            own_password: None,
            resolve_hostnames: false,
            announce_hostnames: false,
            addresses: BTreeMap::new(),
            deny_scripts_reconfig: true,
            defaults: Defaults::default(),
            failures: SimulatedFailures::default(),
            scripts: scripts::Scripts::default(),
            requests: Vec::new(),
            unsaved: false,
            rng: Rng::new(seed),
            now,
            next_key: 0,
            next_link: 0,
            owners: BTreeMap::new(),
            peers: BTreeMap::new(),
            out: Vec::new(),
        }
    }

    /// Takes the pending outputs, in order.
    pub(crate) fn take_outputs(&mut self) -> Vec<Output> {
        std::mem::take(&mut self.out)
    }

    /// Runs ten times a second.
    pub(crate) fn tick(&mut self, now: Millis) {
        self.now = now;
        match self.tilt.tick(now, &self.periods) {
            TiltStep::Enter => self.event_plain(LogLevel::Warning, "+tilt", "#tilt mode entered".into()),
            TiltStep::Leave => self.event_plain(LogLevel::Warning, "-tilt", "#tilt mode exited".into()),
            TiltStep::Same => {}
        }
        self.answer_requests();
        let names: Vec<String> = self.masters.keys().cloned().collect();
        for name in names {
            self.tick_master(&name);
        }
        self.tick_scripts();
    }

    /// Ticks one master's group. A failover that ends here may replace its instances.
    fn tick_master(&mut self, name: &str) {
        self.note_last_seen(name);
        for key in self.family(name) {
            self.keep_links(key);
            self.probe(key);
            if !self.tilt.is_on() {
                self.update_sdown(key);
            }
        }
        if self.tilt.is_on() {
            return;
        }
        self.update_odown(name);
        let started = self.start_if_needed(name);
        if started {
            self.ask_others(name, true);
        }
        self.drive_failover(name);
        if started {
            self.request_replica_info(name);
        }
        self.stand_again_if_overtaken(name);
        self.ask_others(name, false);
    }

    /// Requests `INFO` from the replicas now. A sentinel that needs no other vote chooses a replica in the
    /// next tick, and accepts only one with a fresh `INFO`.
    fn request_replica_info(&mut self, name: &str) {
        let master = &self.masters[name];
        if master.failover.as_ref().is_some_and(|failover| failover.stage == Stage::SelectReplica) {
            for key in master.replicas.clone() {
                if !self.instance(key).commands.awaits_info() {
                    self.probe(key);
                }
            }
        }
    }

    /// The master, its replicas and the other sentinels, in this order.
    fn family(&self, name: &str) -> Vec<Key> {
        let Some(master) = self.masters.get(name) else { return Vec::new() };
        let mut keys = vec![master.key];
        keys.extend(&master.replicas);
        keys.extend(&master.sentinels);
        keys
    }

    /// Starts monitoring a master. Returns `Err` if the name is taken.
    pub(crate) fn monitor(
        &mut self,
        now: Millis,
        name: &str,
        at: Endpoint,
        settings: Settings,
    ) -> Result<(), ()> {
        self.now = now;
        if self.masters.contains_key(name) {
            return Err(());
        }
        let key = self.add_instance(Kind::Master, name, at, None);
        self.masters.insert_sorted(name.to_string(), Master::new(key, settings));
        Ok(())
    }

    /// Adds a discovered or configured replica. Returns `None` if it is already known.
    pub(crate) fn add_replica(&mut self, master: &str, at: Endpoint) -> Option<Key> {
        let known = &self.masters.get(master)?.replicas;
        if known.iter().any(|key| self.same_address(&self.instances[key].at, &at)) {
            return None;
        }
        let key = self.add_instance(Kind::Replica, master, at, None);
        self.masters.get_mut(master)?.replicas.push(key);
        Some(key)
    }

    /// Adds a discovered or configured sentinel.
    pub(crate) fn add_sentinel(&mut self, master: &str, at: Endpoint, id: RunId) -> Option<Key> {
        let key = self.add_instance(Kind::Sentinel, master, at, Some(id));
        self.masters.get_mut(master)?.sentinels.push(key);
        self.share_link(key);
        Some(key)
    }

    fn add_instance(&mut self, kind: Kind, master: &str, at: Endpoint, id: Option<RunId>) -> Key {
        self.next_key += 1;
        let key = Key(self.next_key);
        self.instances.insert(key, Instance::new(kind, master, at, id, self.now));
        key
    }

    /// Forgets an instance, and closes the connections that no other instance uses.
    pub(crate) fn remove_instance(&mut self, key: Key) {
        self.release_links(key);
        if let Some(gone) = self.instances.swap_remove(&key)
            && let Some(master) = self.masters.get_mut(&gone.master)
        {
            master.replicas.retain(|other| *other != key);
            master.sentinels.retain(|other| *other != key);
            if let Some(id) = gone.run_id.filter(|_| gone.kind == Kind::Sentinel) {
                master.opinions.forget(&id);
            }
        }
    }

    /// Replaces a master's instance with a fresh one at this address.
    fn renew_master(&mut self, name: &str, at: Endpoint) -> Key {
        self.remove_instance(self.masters[name].key);
        let key = self.add_instance(Kind::Master, name, at, None);
        let master = self.master_mut(name);
        master.key = key;
        master.odown_since = None;
        master.failover = None;
        master.handover = None;
        master.promoted = None;
        master.restarted_at = None;
        master.last_seen = None;
        master.lacked_info = false;
        master.attempt = Default::default();
        key
    }

    /// The master address to announce. Once a failover has promoted a replica, this is the replica's address.
    pub(crate) fn master_address(&self, name: &str) -> Option<Endpoint> {
        let master = self.masters.get(name)?;
        let key = master.promoted_master().unwrap_or(master.key);
        Some(self.announced(&self.instances.get(&key)?.at))
    }

    pub(crate) fn instance(&self, key: Key) -> &Instance {
        self.instances.get(&key).expect("a key that is in use names an instance")
    }

    fn save(&mut self) {
        self.out.push(Output::Save);
    }
}

//! This node as a replica whose master is gone, or that an operator wants to be master: it stands for election, and takes
//! over when it has won. What is to be done, and when, is [`Candidate`]'s to say; here it is done.
//!
//! ```text
//! FAIL of my master ─▶ Schedule ─▶ (siblings ahead: Postpone) ─▶ Ask ─▶ votes ─▶ Win ─▶ takeover
//!                      PONG to       log                         epoch           slots, epoch on disk,
//!                      the siblings                              on disk,        PONG to all
//!                                                                request to all
//! ```
//!
//! It is looked at ten times a second, when its delay is over, and at the end of every event that may have changed the
//! picture: a master is marked as failed, a vote has come, an operator's wish is ready
//! ([`Todo::election`](super::state::Todo)).
//!
//! # Differences from Redis
//!
//! - An election's delay ends when it ends, and not at the next look around.
//! - `CLUSTER FAILOVER` begins an election of its own. In Redis 7.0 an earlier attempt may stay in its way for four
//!   node timeouts, and an earlier victory may be taken for the new one.
//! - Votes for one master's place are void when the replica follows another.
//! - `TAKEOVER` takes a new epoch in any case. In Redis 7.0 a replica that has restarted takes its master's epoch for its
//!   own, and claims the slots in that.
//! - A replica that has not synchronised with its present shard announces offset 0 and does not stand for election, unless
//!   an operator forces it. In Redis it can win with the offset of its old shard, and the shard loses all its data.
//! - Replicas with equal offsets are ranked by ID. In Redis they have the same rank, and may split the votes.
//! - A replica that was refused by voters which it can reach holds another election after about a second, and then at
//!   growing intervals. Redis waits for four node timeouts.

use core_types::{Epoch, LogLevel, Millis, NodeId, Offset};

use super::{Cluster, Context, Flag, Member};
use crate::layers::election::age::{Validity, too_old};
use crate::layers::election::candidate::{Act, ByHand, Candidate, Reason, View};
use crate::layers::election::manual::{Manual, Pause};
use crate::layers::election::rank::{RANDOM_DELAY, delay, rank};
use crate::layers::election::takeover::{Step, takeover};
use crate::layers::safeguards::history::{Turn, break_tie};

/// The same reason is logged so often (`CLUSTER_CANT_FAILOVER_RELOG_PERIOD` in Redis's `cluster.h`).
const RELOG: Millis = Millis::from_secs(5 * 60);

/// A replica says why it does not take over when its master has been down for the node timeout and this long.
const PATIENCE: Millis = Millis(5_000);

/// What a node keeps of elections and manual failovers. Nothing of it survives a restart; what must is in
/// [`Cluster::current_epoch`] and [`Cluster::last_vote_epoch`].
#[derive(Debug, Default)]
pub(crate) struct Election {
    pub(super) candidate: Candidate,
    /// From when on it checks whether the election is lost: see `retry`.
    pub(super) check: Option<Millis>,
    /// How many elections it has lost in a row.
    pub(super) lost: u32,
    /// The log has said that this replica lacks its shard's data.
    said_no_data: bool,
    /// When its delay is over.
    delayed_until: Option<Millis>,
    /// As a replica: an operator wants it to take over.
    pub(super) manual: Option<Manual>,
    /// As a master: a replica takes over by hand, and clients may not write.
    pub(super) pause: Option<Pause>,
    /// Why it could not take over when it was last looked at.
    reason: Option<Reason>,
    /// When the log last said so.
    said_at: Option<Millis>,
}

impl Election {
    /// How far a manual failover is.
    pub(super) fn by_hand(&self) -> ByHand {
        self.manual.as_ref().map_or(ByHand::No, Manual::by_hand)
    }

    /// Whatever was scheduled or asked for is void: another election begins.
    pub(super) fn begin_anew(&mut self) {
        self.candidate = Candidate::default();
        (self.check, self.lost) = (None, 0);
    }

    /// A vote. Does it count?
    pub(super) fn receive_vote(&mut self, voter: NodeId, is_voter: bool, epoch: Epoch) -> bool {
        self.candidate.hear_vote(voter, is_voter, epoch)
    }

    /// As a master: clients' writes wait for a replica to take over.
    pub(crate) fn is_pausing(&self) -> bool {
        self.pause.is_some()
    }

    /// Is it worth a line in the log that this is the reason why we wait? (`clusterLogCantFailover`)
    fn shall_say(
        &mut self,
        now: Millis,
        reason: Reason,
        failed_for: Option<Millis>,
        timeout: Millis,
    ) -> bool {
        let said_lately = self.said_at.is_some_and(|at| now.since(at) < RELOG);
        if self.reason == Some(reason) && said_lately {
            return false;
        }
        self.reason = Some(reason);
        let soon = failed_for.is_some_and(|failed_for| failed_for < timeout + PATIENCE);
        if !soon {
            self.said_at = Some(now);
        }
        !soon
    }
}

impl Context<'_> {
    /// Ten times a second.
    pub(crate) fn tick_election(&mut self) {
        self.end_late_failover();
        self.catch_up_by_hand();
        self.stand_for_election();
        self.consider_migration();
    }

    /// An event is over that may concern the election.
    pub(super) fn settle_election(&mut self) {
        let cluster = &mut *self.cluster;
        let asked_for = std::mem::take(&mut cluster.todo.election);
        if cluster.election.by_hand() == ByHand::Begun {
            self.catch_up_by_hand();
            self.stand_for_election();
        } else if asked_for {
            self.stand_for_election();
        }
    }

    /// A scheduled election that is due is not left until the next look around.
    pub(crate) fn end_election_delay(&mut self) {
        let now = self.now;
        if self.cluster.election.delayed_until.take_if(|at| now >= *at).is_some() {
            self.stand_for_election();
        }
    }

    fn stand_for_election(&mut self) {
        self.say_if_no_data();
        // By hand there is no delay: one thing follows the other.
        while let Some(view) = self.election_view() {
            let now = self.now;
            let cluster = &mut *self.cluster;
            let act = cluster.election.candidate.step(now, &view);
            if let Some(Act::Schedule { .. } | Act::Postpone { .. }) = act {
                cluster.election.delayed_until = cluster.election.candidate.at.filter(|at| *at > now);
            }
            if let Some(Act::Schedule { .. } | Act::Postpone { .. } | Act::Ask { .. }) = act {
                self.schedule_check();
            }
            let cluster = &mut *self.cluster;
            match act {
                None => {
                    cluster.election.reason = None;
                    // An election whose cause is gone must not delay the next one.
                    if cluster.election.check.is_some() {
                        cluster.election.begin_anew();
                    }
                    return;
                }
                Some(Act::Schedule { at, rank }) => {
                    let (wait, offset) = (at.since(now).0, self.ranked_offset());
                    let text = format!(
                        "Start of election delayed for {wait} milliseconds (rank #{rank}, offset {offset})."
                    );
                    self.log(LogLevel::Warning, text);
                    self.broadcast_to_siblings();
                    if at > now {
                        return;
                    }
                }
                Some(Act::Postpone { by, rank }) => {
                    let text =
                        format!("Replica rank updated to #{rank}, added {} milliseconds of delay.", by.0);
                    self.log(LogLevel::Warning, text);
                    return;
                }
                Some(Act::Ask { epoch, forced }) => {
                    cluster.current_epoch = epoch;
                    cluster.todo.update_health = true;
                    cluster.must_sync();
                    self.log(LogLevel::Warning, format!("Starting a failover election for epoch {epoch}."));
                    self.request_votes(forced);
                    return;
                }
                Some(Act::Win(epoch)) => {
                    self.log(LogLevel::Warning, "Failover election won: I'm the new master.");
                    return self.take_over(epoch);
                }
                Some(Act::Wait(reason)) => {
                    let lacks_votes = matches!(reason, Reason::Votes | Reason::Expired);
                    if !(lacks_votes && self.abandon_lost_election()) {
                        return self.say_why_not(reason);
                    }
                }
            }
        }
    }

    /// What a replica knows when it looks at its election; `None`: we are no replica of a known master.
    fn election_view(&mut self) -> Option<View> {
        self.cluster.my_master()?;
        let random = Millis(self.rng.below(RANDOM_DELAY.0));
        let (cluster, config) = (&*self.cluster, self.config);
        let master = cluster.my_master()?;
        let Turn { rank, random } = self.turn(master, random);
        let validity = Validity {
            node_timeout: config.cluster_node_timeout,
            ping_period: config.repl_ping_replica_period,
            factor: u64::from(config.cluster_replica_validity_factor),
        };
        Some(View {
            has_cause: !master.slots().is_empty() || self.imports_first_slot(),
            master_failed: master.has_failed(),
            abstains: config.cluster_replica_no_failover
                || self.data.is_incomplete
                || !self.may_replace(master),
            too_old: too_old(self.now, self.data.master_link, &validity),
            by_hand: cluster.election.by_hand(),
            rank,
            delay: delay(rank, random),
            current_epoch: cluster.current_epoch,
            voters: cluster.voters().count(),
            node_timeout: config.cluster_node_timeout,
        })
    }

    /// The offset by which this replica is ranked.
    fn ranked_offset(&self) -> Offset {
        if self.has_shard_data() { self.data.offset } else { Offset(0) }
    }

    /// Our place among the replicas of this master.
    fn turn(&self, master: &Member, random: Millis) -> Turn {
        let mine = self.ranked_offset();
        let siblings = || self.cluster.replicas_of(master.id).filter(|replica| !replica.is_myself());
        let abstains = |sibling: &Member| sibling.flags.has(Flag::NoFailover);
        let rank = rank(mine, siblings().map(|sibling| (sibling.offset, abstains(sibling))));
        let is_up =
            |sibling: &Member| !sibling.is_failing() && sibling.link.is_some_and(|link| link.connected);
        let rivals = siblings().filter(|sibling| is_up(sibling) && !abstains(sibling));
        let rivals: Vec<_> = rivals.map(|sibling| (sibling.id, sibling.offset)).collect();
        break_tie(Turn { rank, random }, (self.cluster.me(), mine), &rivals)
    }

    /// Once for each failure of our master.
    fn say_if_no_data(&mut self) {
        let failed = self.cluster.my_master().filter(|master| master.has_failed() && master.is_voter());
        let lacks_data = failed.is_some_and(|master| !self.may_replace(master));
        if !std::mem::replace(&mut self.cluster.election.said_no_data, lacks_data) && lacks_data {
            let text = "Currently unable to failover: This replica has not synchronized with its shard, and would \
                        replace the shard's data with its own. CLUSTER FAILOVER FORCE overrides this.";
            self.log(LogLevel::Warning, text);
        }
    }

    fn say_why_not(&mut self, reason: Reason) {
        let (now, timeout) = (self.now, self.config.cluster_node_timeout);
        let cluster = &mut *self.cluster;
        let master = cluster.myself().master.and_then(|id| cluster.member(&id));
        let failed_for =
            master.filter(|master| master.has_failed()).map(|master| now.since(master.failed_at));
        if cluster.election.shall_say(now, reason, failed_for, timeout) {
            self.log(LogLevel::Warning, format!("Currently unable to failover: {reason}"));
        }
    }

    /// Takes the master's place, in a configuration of this epoch. (`clusterFailoverReplaceYourMaster`)
    pub(super) fn take_over(&mut self, epoch: Epoch) {
        if !self.has_shard_data() {
            self.cluster.replicated.clear();
        }
        let cluster = &*self.cluster;
        let (mine, head) = (cluster.myself().config_epoch, cluster.head_of(cluster.myself()));
        for step in takeover(mine, epoch, head.slots()) {
            let cluster = &mut *self.cluster;
            match step {
                Step::TakeEpoch(epoch) => {
                    cluster.myself_mut().config_epoch = epoch;
                    let text = format!("configEpoch set to {epoch} after successful failover");
                    self.log(LogLevel::Warning, text);
                }
                Step::BecomeMaster => self.become_master("failover"),
                Step::Claim(slots) => {
                    let me = cluster.me();
                    slots.iter().for_each(|slot| cluster.assign(slot, me));
                    self.continue_migrations();
                }
                // Packets from here on wait until the change is on the disk.
                Step::Save => cluster.must_sync_takeover(),
                Step::TellAll => {
                    self.check_health();
                    self.tell_all();
                }
            }
        }
        self.forget_failover_by_hand();
    }
}

impl Cluster {
    /// When an election wants to be looked at, if that is not at the next cron tick.
    pub(crate) fn election_deadline(&self) -> Option<Millis> {
        self.election.delayed_until
    }

    /// No client may write: a replica takes over.
    pub(crate) fn holds_writes(&self, now: Millis) -> bool {
        self.election.pause.is_some_and(|pause| now < pause.writes_until)
    }
}

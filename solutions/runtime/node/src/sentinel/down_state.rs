//! Subjective and objective down states, and votes.

use core_types::{Endpoint, Epoch, Frame, LogLevel, Millis, RunId, learner};

use super::instance::{Answer, HandoverStage, Role};
use super::links::Asked;
use super::{Instance, Key, Sentinel};
use crate::layers::failover::{Attempt, Ballot, VoteReply, VoteRequest};
use crate::layers::watching::{
    Kind, PeerStatus, is_master_down_by_addr, objectively_down, subjectively_down, whom_to_ask,
};

impl Sentinel {
    /// Updates an instance's subjectively down state.
    pub(super) fn update_sdown(&mut self, key: Key) {
        let now = self.now;
        let instance = self.instance(key);
        let settings = &self.masters[&instance.master].settings;
        let has_reported = instance.contact.info_at.is_some();
        let claims_replica = (has_reported && instance.role == Role::Replica).then_some(instance.role_since);

        // A master that has restarted answers `PING`, so no timeout detects that it has come back without its
        // data. Its replicas would copy the empty data set.
        let rebooted = instance.rebooted_at.is_some_and(|at| now.since(at) > settings.reboot_down_after);
        let loss = self.data_loss_warning(instance);
        let is_down_by_restart = rebooted || loss.is_some();
        let down = is_down_by_restart
            || subjectively_down(
                now,
                instance.kind,
                &self.link_owner(instance).contact,
                claims_replica,
                settings.down_after,
                &self.periods,
            );
        if down == instance.is_down() {
            return;
        }

        if is_down_by_restart {
            learner::bypassed((4, 5));
        }
        if let Some(text) = loss {
            self.log(LogLevel::Warning, text);
        }

        let instance = self.instance_mut(key);
        if down {
            instance.down_since = Some(now);
            instance.went_down_at = Some(now);
            self.event(LogLevel::Warning, "+sdown", key, "");
        } else {
            instance.down_since = None;
            instance.asked_to_end_script = false;
            self.event(LogLevel::Warning, "-sdown", key, "");
        }
    }

    /// The warning to log if this is a master that has restarted without data that a replica still holds.
    fn data_loss_warning(&self, instance: &Instance) -> Option<String> {
        if instance.kind != Kind::Master {
            return None;
        }
        let name = &instance.master;
        let at = &self.survivor(name)?.at;
        Some(format!(
            "Master {name} has restarted without data that its replica {at} still holds, and counts as down. \
             Redis would have kept this master and its new writes, and let the replicas copy it"
        ))
    }

    /// Updates a master's objectively down state.
    pub(super) fn update_odown(&mut self, name: &str) {
        let now = self.now;
        let master = &self.masters[name];
        let key = master.key;
        let own = self.instance(key).is_down();
        let others = master.opinions.down_count(now, &self.periods);
        let quorum = master.settings.quorum;
        let down = objectively_down(Kind::Master, own, others, quorum);
        if down == master.odown_since.is_some() {
            return;
        }
        self.master_mut(name).odown_since = down.then_some(now);
        if down {
            let text = format!(" #quorum {}/{quorum}", others + 1);
            self.event(LogLevel::Warning, "+odown", key, &text);
        } else {
            self.event(LogLevel::Warning, "-odown", key, "");
        }
    }

    /// Asks the other sentinels whether the master is down, and for their votes during a failover.
    pub(super) fn ask_others(&mut self, name: &str, at_once: bool) {
        let now = self.now;
        let Some(master) = self.masters.get(name) else { return };
        let peers = master.sentinels.clone();
        let questions: Vec<PeerStatus> = peers
            .iter()
            .map(|key| self.instance(*key))
            .map(|peer| PeerStatus {
                connected: self.link_owner(peer).connected(),
                answered_at: peer.run_id.and_then(|id| master.opinions.reply_at(&id)),
            })
            .collect();
        let instance = self.instance(master.key);
        let at = self.announced(&instance.at);
        let (ip, port) = (at.host, at.port.to_string());
        let candidate = if master.failover.is_some() { self.id.to_string() } else { "*".into() };
        // A vote in a newer epoch than our attempt's would not count, but would delay the voter's own start.
        let epoch = master.failover.as_ref().map_or(self.current_epoch, |failover| failover.epoch);
        // A coordinated failover needs votes although the master is up.
        let asks = instance.is_down() || master.handover == Some(HandoverStage::Requested);
        for index in whom_to_ask(now, asks, at_once, &questions, &self.periods) {
            self.send(
                peers[index],
                Asked::Opinion(epoch),
                &["SENTINEL", "is-master-down-by-addr", &ip, &port, &epoch.to_string(), &candidate],
            );
        }
    }

    /// Handles a reply to `is-master-down-by-addr` for the epoch `asked_in`. It may include a vote.
    pub(super) fn process_opinion(&mut self, key: Key, asked_in: Epoch, frame: &Frame) {
        let now = self.now;
        let Frame::Array(parts) = frame else { return };
        let [Frame::Integer(down), leader, Frame::Integer(epoch)] = &parts[..] else { return };
        let instance = self.instance(key);
        let (Some(who), name) = (instance.run_id, instance.master.clone()) else { return };
        self.master_mut(&name).opinions.record(now, who, *down == 1);
        self.instance_mut(key).last_answer = Some(Answer { epoch: asked_in, at: now });
        let leader = leader.as_bytes().and_then(|leader| RunId::parse(leader).ok());
        if let (Some(leader), Ok(epoch)) = (leader, u64::try_from(*epoch)) {
            let vote = (leader, Epoch(epoch));
            if self.instance(key).vote.is_none_or(|(_, known)| known != vote.1) {
                let text = format!("{} voted for {leader} {epoch}", self.name_of(key));
                self.log(LogLevel::Warning, text);
            }
            self.instance_mut(key).vote = Some(vote);
        }
    }

    /// Answers `SENTINEL is-master-down-by-addr`. A `candidate` also asks for our vote. The reply must not be
    /// sent before the vote is durable.
    pub(crate) fn give_opinion(
        &mut self,
        now: Millis,
        host: &str,
        port: u16,
        epoch: Epoch,
        candidate: Option<RunId>,
    ) -> (bool, Option<VoteReply>) {
        self.now = now;
        let asked = Endpoint::new(host, port);
        let found =
            self.masters.iter().find(|(_, master)| self.same_address(&self.instance(master.key).at, &asked));
        let Some((name, master)) = found else {
            // A sentinel that has missed a failover asks about the old master, which is a replica here.
            let mut replicas = self.masters.keys().flat_map(|name| self.replicas(name));
            let replica = replicas.find(|replica| self.same_address(&replica.at, &asked));
            let own = replica.is_some_and(Instance::is_down);
            return (
                is_master_down_by_addr(replica.map(|replica| replica.kind), own, self.tilt.is_on()),
                None,
            );
        };
        let name = name.clone();
        let own = self.instance(master.key).is_down();
        let opinion = is_master_down_by_addr(Some(Kind::Master), own, self.tilt.is_on());
        let vote = candidate.map(|candidate| self.vote(&name, VoteRequest { epoch, candidate }));
        (opinion, vote)
    }

    /// Handles a vote request from another sentinel or from this one.
    pub(super) fn vote(&mut self, name: &str, vote: VoteRequest) -> VoteReply {
        let current = self.current_epoch;
        let master = self.master_mut(name);
        master.ballot.current_epoch = current;
        let answer = answer_without_vote(&master.ballot, vote).unwrap_or_else(|| master.ballot.request(vote));
        self.current_epoch = self.masters[name].ballot.current_epoch;
        if answer.must_be_saved() || self.unsaved {
            self.save();
        }
        if answer.new_epoch {
            self.new_epoch(name);
        }
        if answer.voted {
            let text = format!("{} {}", vote.candidate, answer.leader_epoch);
            self.event_about(LogLevel::Warning, "+vote-for-leader", name, text);
            if vote.candidate != self.id {
                // Delay our own failover attempt, because it would compete with the candidate's.
                let attempt = Attempt::begins(self.now, &mut self.rng);
                let master = self.master_mut(name);
                (master.lacked_info, master.attempt) = (false, attempt);
            }
        }
        answer
    }

    pub(super) fn master_mut(&mut self, name: &str) -> &mut super::Master {
        self.masters.get_mut(name).expect("the name of a master that is watched")
    }

    pub(super) fn log(&mut self, level: LogLevel, text: String) {
        self.out.push(super::Output::Log { level, text });
    }
}

/// The answer to a request for epoch 0, which no sentinel sends: a candidate increments the epoch before it
/// asks. As in Redis, such a request changes nothing, and gets the last vote. `None` for any other request.
pub(super) fn answer_without_vote(ballot: &Ballot, vote: VoteRequest) -> Option<VoteReply> {
    let Ballot { leader, leader_epoch, .. } = *ballot;
    (vote.epoch == Epoch(0)).then_some(VoteReply { leader, leader_epoch, new_epoch: false, voted: false })
}

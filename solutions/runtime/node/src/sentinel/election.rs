//! A candidate's election: counting the votes, and standing again when other elections have got in the way.
//!
//! All groups share one current epoch, and a sentinel gives no vote in an older one. Suppose that 50 masters
//! die together, and that s1 stands for one of them in epoch 7. If s2 and s3 have reached epoch 30 in
//! elections for other masters, both refuse, although s1 has no rival. Redis then asks again in its current
//! epoch and counts those votes, but promotes under epoch 7, which may have another leader. Our candidate
//! asks and counts only in its attempt's epoch, so it has to begin a new attempt instead.
//!
//! The refusal has a second effect. Suppose that s2 has given its vote, and only s3 has refused. Then nothing
//! delays s3, so it stands for the same master in epoch 31, and gets s2's next vote. If s1 still counted the
//! votes of epoch 7, both would promote a replica. So, as in Redis (`sentinelGetLeader`), the other
//! sentinels' votes elect a candidate only while their epoch is its current one.

use core_types::{Epoch, RunId};

use super::Sentinel;
use crate::layers::failover::{Failover, Stage, VoteRequest, leader, votes_needed, whom_to_vote_for};

impl Sentinel {
    /// Casts our own vote, for the leading candidate or else for ourselves, and counts the votes.
    pub(super) fn is_elected(&mut self, name: &str, failover: &Failover) -> bool {
        let candidate = whom_to_vote_for(failover.epoch, self.id, &self.peer_votes(name));
        self.vote(name, VoteRequest { epoch: failover.epoch, candidate });
        failover.epoch == self.current_epoch && self.leader_of(name, failover.epoch) == Some(self.id)
    }

    /// Begins a new attempt at once, if a newer epoch has overtaken our election and no rival is ahead.
    pub(super) fn stand_again_if_overtaken(&mut self, name: &str) {
        let master = &self.masters[name];
        let Some(failover) = &master.failover else { return };
        let is_overtaken = failover.stage == Stage::WaitElection && failover.epoch < self.current_epoch;
        let is_still_needed = master.odown_since.is_some() || master.handover.is_some();
        if !is_overtaken
            || !is_still_needed
            || !self.knows_outcome(name, failover)
            || self.is_rival_ahead(name)
        {
            return;
        }

        // Each group has its own votes, so all overtaken groups can share the current epoch. If each took a
        // new one, they would overtake each other again. But a first attempt that waits in the current epoch
        // may have split its vote, and can stand again only once it is overtaken too.
        if self.has_first_attempt_in_current_epoch() {
            self.take_next_epoch(name);
        }
        self.begin_attempt(name, false);
        self.ask_others(name, true);

        // Cast our own vote now, before another group's attempt raises the epoch.
        self.drive_failover(name);
    }

    fn has_first_attempt_in_current_epoch(&self) -> bool {
        self.masters.values().any(|master| {
            master.failover.as_ref().is_some_and(|failover| {
                let is_first = failover.since == master.failover_began;
                failover.stage == Stage::WaitElection && is_first && failover.epoch == self.current_epoch
            })
        })
    }

    /// Whether enough sentinels to elect a leader have answered the request of this attempt. Only answers
    /// after the first ask period count, because earlier ones may not show a rival's votes yet.
    fn knows_outcome(&self, name: &str, failover: &Failover) -> bool {
        let master = &self.masters[name];
        let earliest = failover.since + self.periods.ask;
        let answers = master.sentinels.iter().filter_map(|key| self.instance(*key).last_answer);
        let answered =
            answers.filter(|answer| answer.epoch == failover.epoch && answer.at >= earliest).count();
        answered + 1 >= votes_needed(master.sentinels.len() + 1, master.settings.quorum)
    }

    /// Whether the known votes show that another sentinel should replace this master.
    fn is_rival_ahead(&self, name: &str) -> bool {
        let mut votes = self.peer_votes(name);
        votes.extend(self.own_vote(name));
        let epochs = || votes.iter().map(|(_, epoch)| *epoch);

        // A candidate with a majority may be promoting a replica right now, unless its configuration has
        // arrived. If its epoch was overtaken first, it is the one to stand again.
        let majority_holder = epochs()
            .filter(|epoch| *epoch > self.masters[name].config_epoch)
            .find_map(|epoch| self.leader_of(name, epoch));

        // If all overtaken candidates stood again, they could split the vote, or be elected one after the
        // other. They see the same votes, so they agree on one: the front-runner of the newest epoch.
        let front_runner = epochs().max().map(|newest| whom_to_vote_for(newest, self.id, &votes));
        majority_holder.or(front_runner) != Some(self.id)
    }

    /// The leader of an epoch, as far as the known votes show one.
    fn leader_of(&self, name: &str, epoch: Epoch) -> Option<RunId> {
        let master = &self.masters[name];
        let known = master.sentinels.len() + 1;
        leader(epoch, self.own_vote(name), &self.peer_votes(name), known, master.settings.quorum)
    }

    fn own_vote(&self, name: &str) -> Option<(RunId, Epoch)> {
        let ballot = &self.masters[name].ballot;
        ballot.leader.map(|candidate| (candidate, ballot.leader_epoch))
    }

    /// The last vote that each other sentinel has reported.
    fn peer_votes(&self, name: &str) -> Vec<(RunId, Epoch)> {
        self.masters[name].sentinels.iter().filter_map(|key| self.instance(*key).vote).collect()
    }
}

//! Checks that a leader has chosen an eligible replica, and that there was no better one.

use std::cmp::Reverse;

use core_types::{Broken, Millis};
use node::{Watched, WatchedReplica};

use super::audit::Audit;
use super::outage::Outage;
use super::{BEST, LEGAL};
use crate::nodes::rules;
use crate::world::{HostId, World};

/// The tolerance for link downtimes: a node counts them in whole seconds, and its `INFO` arrives late.
const SLACK: Millis = Millis(2500);

impl Audit {
    /// Checks a choice. Call this in the step that made the choice, while the sentinel's view is unchanged.
    pub(super) fn check_choice(
        &self,
        world: &World<'_>,
        sentinel: HostId,
        watched: &Watched<'_>,
        outage: Outage,
    ) -> Result<(), Broken> {
        let Some(chosen) = watched.promoted() else { return Ok(()) };
        let replicas: Vec<WatchedReplica> = watched.replicas().collect();
        let Some(replica) = replicas.iter().find(|replica| replica.at == *chosen) else {
            return Err(Broken::new(LEGAL, format!("{chosen} is no replica")));
        };
        let now = world.clock(sentinel);
        let objection = self.objection(now, outage.earliest(), watched, replica);
        if let Some(why) = objection.or_else(|| self.truth_against(world, sentinel, outage, replica)) {
            return Err(Broken::new(LEGAL, format!("{chosen} was chosen: {why}")));
        }
        let rank = |replica: &WatchedReplica| {
            let id = self.true_id(world, replica);
            (replica.priority, Reverse(replica.offset), id.is_none(), id)
        };
        // A coordinated failover uses Redis's `FAILOVER TO`, which needs a replica that is attached to the
        // master, and lets that replica catch up. So the ranks do not apply, and `CAUGHT_UP` does.
        let is_able = |other: &&WatchedReplica| {
            self.objection(now, outage.flagged, watched, other).is_none() && !watched.is_coordinated()
        };
        let able: Vec<&WatchedReplica> = replicas.iter().filter(is_able).collect();
        self.data.check_choice(world, sentinel, watched, replica, &able)?;
        // In Redis, an offset counts the bytes of one replication ID, and `PSYNC` rejects it under any other.
        // Redis Sentinel compares offsets of different IDs anyway, and so can promote a replica without the
        // data. `HAS_DATA` and `ONE_HISTORY` judge such a choice. Within one ID, Redis's order applies.
        let id = |replica: &WatchedReplica| replica.history.map(|history| history.id);
        let comparable = able.into_iter().filter(|other| id(other).is_some() && id(other) == id(replica));
        // A master reports no `slave_repl_offset`, so its `offset` is left over from another history.
        let comparable = comparable.filter(|other| other.says_master == replica.says_master);
        match comparable.min_by_key(|other| rank(other)) {
            Some(best) if rank(best) < rank(replica) => {
                let detail =
                    format!("{chosen} {:?} was chosen, not {} {:?}", rank(replica), best.at, rank(best));
                Err(Broken::new(BEST, detail))
            }
            _ => Ok(()),
        }
    }

    /// Why a replica is ineligible in the sentinel's view, if it is. The master has been down since `outage`.
    fn objection(
        &self,
        now: Millis,
        outage: Option<Millis>,
        watched: &Watched<'_>,
        replica: &WatchedReplica,
    ) -> Option<String> {
        let periods = &self.roster.periods;
        let fresh = match outage {
            Some(_) => Millis(periods.ping.0 * 5),
            None => Millis(periods.info.0 * 3),
        };
        let apart =
            Millis(self.roster.down_after.0 * 10) + outage.map_or(Millis::ZERO, |since| now.since(since));
        let age = replica.info_at.map(|at| now.since(at));
        let silence = watched.valid_reply_at(&replica.at).map_or(Millis::ZERO, |at| now.since(at));
        if replica.down || !replica.connected {
            Some("it is down or cannot be reached".into())
        } else if replica.priority == 0 {
            Some("its priority is 0".into())
        } else if !replica.is_current || age.is_none_or(|age| age > fresh) {
            Some(format!("what is known of it is {age:?} old"))
        } else if replica.link_down_time > apart {
            Some(format!("it was without its master for {}, the limit is {apart}", replica.link_down_time))
        } else if silence > periods.ping * 5 {
            Some(format!("its last valid reply to PING is {silence} old"))
        } else {
            None
        }
    }

    /// Why a replica is ineligible by its real state, allowing for the delay of the sentinel's view.
    fn truth_against(
        &self,
        world: &World<'_>,
        sentinel: HostId,
        outage: Outage,
        replica: &WatchedReplica,
    ) -> Option<String> {
        let index = self.roster.nodes.iter().position(|id| world.host_at(&replica.at.host) == Some(*id))?;
        let running = rules::node(world, self.roster.nodes[index]).map(|node| node.run_id().to_string());
        if replica.has_reconnected && running.is_some() && running != replica.run_id.map(|id| id.to_string())
        {
            return Some("it has restarted since its last INFO, and the connection is new".into());
        }
        // A master's `INFO` has no priority. As in Redis, a returning old master has priority 100 until it
        // becomes a replica, so it may be promoted although its configured priority is 0.
        if self.roster.priorities[index] == 0 && !replica.says_master {
            return Some("its priority is 0, in truth".into());
        }
        let apart = world.now().since(self.nodes[index].apart_since?);
        let down = outage.earliest().map_or(Millis::ZERO, |since| world.clock(sentinel).since(since));
        let old = Millis(self.roster.periods.ping.0 * 5).max(Millis(self.roster.periods.info.0 * 3));
        let limit = down + Millis(self.roster.down_after.0 * 10) + old + SLACK;
        let clocks_are_exact =
            world.clock_error(sentinel) == 0 && world.clock_error(self.roster.nodes[index]) == 0;
        let lost = format!("it lost its master {apart} ago, in truth; the limit is {limit}");
        (clocks_are_exact && apart > limit).then_some(lost)
    }

    /// The replica's real run ID, even if the sentinel has recorded a wrong one.
    fn true_id(&self, world: &World<'_>, replica: &WatchedReplica) -> Option<String> {
        let believed = replica.run_id.map(|id| id.as_str().to_string());
        let index = self.roster.nodes.iter().position(|id| world.host_at(&replica.at.host) == Some(*id))?;
        let known = &self.nodes[index].run_ids;
        if believed.as_ref().is_some_and(|id| known.contains(id)) {
            return believed;
        }
        rules::node(world, self.roster.nodes[index]).map(|node| node.run_id().to_string())
    }
}

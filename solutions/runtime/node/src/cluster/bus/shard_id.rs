//! The shard ID, which a master and its replicas announce in their heartbeats since Redis 7.2.
//!
//! This node decides nothing by it, but newer servers can be harmed without it:
//!
//! - If a replica sends no ID, Redis follows its chain of masters to find one. Before Redis 8.12, a stale
//!   packet can turn that chain into a cycle for a moment, and Redis then hangs forever.
//! - If a replica's ID differs from its master's, Redis 7.2.0 to 7.2.7 and 7.4.0 to 7.4.2 save both, and then
//!   refuse their own `nodes.conf`. Valkey logs each such heartbeat.
//!
//! So we do what Redis 7.2 does. A new master starts a shard, and its replicas take its ID. They keep that ID
//! through failovers and restarts.

use bus::{Beat, Extension, Header, message_flag};
use core_types::NodeId;

use crate::cluster::{Cluster, Context, LinkId};

impl Cluster {
    /// The shard ID for a heartbeat on `link`.
    pub(super) fn shard_id_for(&self, link: LinkId) -> Option<NodeId> {
        // Redis 7.0 logs a warning for each extension that it does not know.
        if self.bus.links.get(&link)?.peer_is_redis_7_0 {
            return None;
        }
        let myself = self.myself();
        if myself.shard_id.is_some() {
            return myself.shard_id;
        }

        // A master of Redis 7.0 has no ID to give, so its node ID stands in. Valkey needs no substitute. If
        // we are promoted, we announce none, because a new ID would look like a move to another shard.
        let is_valkey = self.member_of_link(link).is_some_and(|receiver| receiver.is_valkey);
        myself.master.filter(|_| !is_valkey)
    }

    /// Takes the shard ID of a member that is about to become our master, unless we are in its shard already.
    pub(in crate::cluster) fn inherit_shard_id(&mut self, master: NodeId) {
        let Some(master) = self.member(&master) else { return };
        if master.shard != self.myself().shard {
            self.myself_mut().shard_id = master.shard_id;
        }
    }
}

impl Context<'_> {
    /// Notes whether the peer on `link` understands shard IDs.
    ///
    /// This is known for each link, because a member may have been upgraded when it connects again.
    pub(super) fn note_peer_version(&mut self, link: LinkId, header: &Header<'_>, beat: &Beat<'_>) {
        let Some(link) = self.cluster.bus.links.get_mut(&link) else { return };

        // A newer server always sets this flag, and sends either no extension or its shard ID among them.
        // Redis 7.0 sets the flag only when it sends its host name.
        let has_flag = header.message_flags & message_flag::EXTENSIONS != 0;
        let has_extensions = beat.extensions.iter().next().is_some();
        link.peer_is_redis_7_0 = !has_flag || (has_extensions && shard_id_in(beat).is_none());
    }

    /// Records the shard ID that a master announces, and takes it if that is our master.
    pub(super) fn receive_shard_id(&mut self, sender: NodeId, header: &Header<'_>, beat: &Beat<'_>) {
        let Some(shard_id) = shard_id_in(beat).filter(|_| header.master.is_none()) else { return };
        let Some(member) = self.cluster.member_mut(&sender) else { return };
        member.shard_id = Some(shard_id);

        let myself = self.cluster.myself_mut();
        if myself.master == Some(sender) && myself.shard_id != Some(shard_id) {
            myself.shard_id = Some(shard_id);
            self.cluster.must_save();
        }
    }
}

fn shard_id_in(beat: &Beat<'_>) -> Option<NodeId> {
    beat.extensions.iter().find_map(|extension| match extension {
        Extension::ShardId(id) => Some(id),
        _ => None,
    })
}

//! One member of the cluster, as this node knows it.

use bus::{Bitmap, node_flag};
use core_types::{Epoch, Millis, NodeId, Offset, Slot, SlotSet};

use super::{LinkId, bitmaps};
use crate::layers::fix_the_bug::address::{Entry, is_watched};
use crate::layers::gossip::reports::Reports;
use crate::layers::safeguards::history::ShardId;
use crate::layers::sharding::to_bitmap;

#[derive(Debug)]
pub(crate) struct Member {
    pub(crate) id: NodeId,
    /// When this node learned of the member.
    pub(crate) since: Millis,
    pub(crate) flags: Flags,
    /// The IP address; empty while unknown.
    pub(crate) ip: String,
    /// The port for clients.
    pub(crate) port: u16,
    /// The port for other nodes.
    pub(crate) bus_port: u16,
    /// The announced host name; empty if there is none.
    pub(crate) hostname: String,
    /// A replica's master; `None` if unknown.
    pub(crate) master: Option<NodeId>,
    /// The configuration epoch. For a replica, its master's epoch is shown.
    pub(crate) config_epoch: Epoch,
    /// The configuration epoch in which the member took its current role, and when we learned that epoch.
    pub(super) role_epoch: (Epoch, Millis),
    /// The shard, first set by `Cluster::add`. A replica is in its master's shard, also after a promotion.
    pub(super) shard: ShardId,
    /// The shard ID on the bus: our own, or the last one that another member has announced as a master.
    pub(super) shard_id: Option<NodeId>,
    /// When the member last announced that it is our replica, with an offset that is not ahead of ours.
    pub(super) followed_us_at: Option<Millis>,
    /// The member was named in `CLUSTER MEET`, and may not have completed its handshake with us yet.
    pub(super) is_invited: bool,
    /// When the member's link to us was last closed.
    pub(super) inbound_lost_at: Option<Millis>,
    /// The member was a replica and has taken a new epoch as a master, and we have yet to act on that.
    pub(super) is_promoted: bool,
    /// The member's last packet showed that it is Valkey 8 or later.
    pub(super) is_valkey: bool,
    slots: SlotSet,
    /// The slots in wire format, cached by [`bitmap`](Member::bitmap).
    cached_bitmap: Option<Box<Bitmap>>,
    /// When the pending ping was sent; zero if there is none.
    pub(crate) ping_sent: Millis,
    /// When the last pong arrived; zero if none has.
    pub(crate) pong_received: Millis,
    /// When the last answered ping was sent, and when its pong arrived.
    pub(super) last_answer: (Millis, Millis),
    /// When the last packet of any type arrived.
    pub(crate) data_received: Millis,
    /// When the member was flagged `FAIL`.
    pub(crate) failed_at: Millis,
    /// The replication offset in the member's last packet.
    pub(crate) offset: Offset,
    /// When `offset` was received.
    pub(crate) offset_at: Millis,
    pub(crate) link: Option<Link>,
    /// The inbound link.
    pub(crate) inbound: Option<Link>,
    /// The failure reports that masters have sent about this member. (`fail_reports`)
    pub(crate) fail_reports: Reports,
    /// For a master: when we last voted for one of its replicas, and that replica's ID. (`voted_time`)
    pub(crate) last_vote: Option<(Millis, NodeId)>,
    /// For a master: since when it has had no working replica. (`orphaned_time`)
    pub(crate) orphan_since: Option<Millis>,
}

/// One connection of the bus.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(crate) struct Link {
    pub(crate) id: LinkId,
    pub(crate) created: Millis,
    /// False while connecting.
    pub(crate) connected: bool,
}

impl Member {
    /// Creates a member with an ID and no other information.
    pub(crate) fn new(id: NodeId, now: Millis) -> Member {
        Member {
            id,
            since: now,
            flags: Flags::default(),
            ip: String::new(),
            port: 0,
            bus_port: 0,
            hostname: String::new(),
            master: None,
            config_epoch: Epoch(0),
            role_epoch: (Epoch(0), now),
            shard: ShardId(0),
            shard_id: None,
            followed_us_at: None,
            is_invited: false,
            inbound_lost_at: None,
            is_promoted: false,
            is_valkey: false,
            slots: SlotSet::new(),
            cached_bitmap: None,
            ping_sent: Millis::ZERO,
            pong_received: Millis::ZERO,
            last_answer: (Millis::ZERO, Millis::ZERO),
            data_received: Millis::ZERO,
            failed_at: Millis::ZERO,
            offset: Offset(0),
            offset_at: Millis::ZERO,
            link: None,
            inbound: None,
            fail_reports: Reports::new(),
            last_vote: None,
            orphan_since: None,
        }
    }

    pub(crate) fn slots(&self) -> &SlotSet {
        &self.slots
    }

    /// Only `Cluster` may call this, because it must update its table of slot owners too.
    pub(super) fn slots_mut(&mut self) -> &mut SlotSet {
        self.cached_bitmap = None;
        &mut self.slots
    }

    /// Like extending [`slots_mut`](Member::slots_mut), but encodes only the new slots, because the target of
    /// a resharding gains thousands of slots one by one.
    pub(super) fn add_slots(&mut self, slots: &[Slot]) {
        self.slots.extend(slots.iter().copied());
        if let Some(bitmap) = self.cached_bitmap.as_deref_mut() {
            *bitmap = bitmaps::union(bitmap, &to_bitmap(&slots.iter().copied().collect()));
        }
    }

    /// The slots in wire format. The bitmap is cached, because every heartbeat is compared with it.
    pub(crate) fn bitmap(&mut self) -> &Bitmap {
        self.cached_bitmap.get_or_insert_with(|| Box::new(to_bitmap(&self.slots)))
    }

    pub(crate) fn is_master(&self) -> bool {
        self.flags.has(Flag::Master)
    }

    /// Whether this is a master with slots. Only such masters vote and report failures.
    pub(crate) fn is_voter(&self) -> bool {
        self.is_master() && !self.slots.is_empty()
    }

    pub(crate) fn is_myself(&self) -> bool {
        self.flags.has(Flag::Myself)
    }

    /// Whether the member is flagged `FAIL`.
    pub(crate) fn has_failed(&self) -> bool {
        self.flags.has(Flag::Fail)
    }

    /// Whether the member is flagged `PFAIL`.
    pub(crate) fn may_have_failed(&self) -> bool {
        self.flags.has(Flag::MaybeFail)
    }

    /// Whether the member is flagged `PFAIL` or `FAIL`.
    pub(crate) fn is_failing(&self) -> bool {
        self.has_failed() || self.may_have_failed()
    }

    /// Whether failure detection applies to the member.
    pub(super) fn is_watched(&self) -> bool {
        let (in_handshake, no_address) = (self.flags.has(Flag::Handshake), self.flags.has(Flag::NoAddress));
        !self.is_myself() && is_watched(Entry { is_master: self.is_master(), in_handshake, no_address })
    }

    /// Records the epoch of the member's current role.
    pub(super) fn set_role_epoch(&mut self, epoch: Epoch, now: Millis) {
        if self.role_epoch.0 != epoch {
            self.role_epoch = (epoch, now);
        }
    }
}

/// A member flag, with its value on the bus.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[repr(u16)]
pub(crate) enum Flag {
    Master = node_flag::MASTER,
    Replica = node_flag::REPLICA,
    /// `PFAIL`
    MaybeFail = node_flag::MAYBE_FAIL,
    Fail = node_flag::FAIL,
    Myself = node_flag::MYSELF,
    /// The address is known, but the ID is not.
    Handshake = node_flag::HANDSHAKE,
    NoAddress = node_flag::NO_ADDRESS,
    /// Send `MEET` instead of `PING`, so that the node adds us.
    Meet = node_flag::MEET,
    /// A master that other masters' spare replicas may move to.
    MigrateTo = node_flag::MIGRATE_TO,
    /// A replica that never fails over automatically.
    NoFailover = node_flag::NO_FAILOVER,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) struct Flags(u16);

impl Flags {
    pub(crate) fn has(self, flag: Flag) -> bool {
        self.0 & flag as u16 != 0
    }

    pub(crate) fn set(&mut self, flag: Flag) {
        self.0 |= flag as u16;
    }

    pub(crate) fn clear(&mut self, flag: Flag) {
        self.0 &= !(flag as u16);
    }

    /// The flags in wire format.
    pub(crate) fn bits(self) -> u16 {
        self.0
    }

    /// Reads flags in wire format. Unknown bits are kept, as in Redis.
    pub(crate) fn from_bits(bits: u16) -> Flags {
        Flags(bits)
    }

    /// The flags as `CLUSTER NODES` and `nodes.conf` list them (`redisNodeFlagsTable` in Redis).
    pub(crate) fn names(self) -> String {
        let names: Vec<&str> =
            FLAG_NAMES.iter().filter(|(flag, _)| self.has(*flag)).map(|(_, name)| *name).collect();
        if names.is_empty() { "noflags".into() } else { names.join(",") }
    }
}

impl std::fmt::Debug for Flags {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.names())
    }
}

pub(crate) const FLAG_NAMES: [(Flag, &str); 8] = [
    (Flag::Myself, "myself"),
    (Flag::Master, "master"),
    (Flag::Replica, "slave"),
    (Flag::MaybeFail, "fail?"),
    (Flag::Fail, "fail"),
    (Flag::Handshake, "handshake"),
    (Flag::NoAddress, "noaddr"),
    (Flag::NoFailover, "nofailover"),
];

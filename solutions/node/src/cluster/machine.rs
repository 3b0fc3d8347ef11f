//! The cluster as a state machine: packets, cron ticks and an operator's commands go in, [`Output`]s come out.
//!
//! It knows nothing of [`Node`](crate::node::Node), of connections or of files. [`Context`] is one event: the state, and the little
//! that a decision may look at besides. `host` carries the outputs out, in order.

use bytes::BytesMut;
use core_types::{Endpoint, LogLevel, Millis, NodeId, Offset, Rng, Slot, SlotSet};

use super::Cluster;
use crate::config::Config;
use crate::layers::election::age::MasterLink;

/// A connection of the bus. Never used again for another one.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) struct LinkId(pub(crate) u64);

/// One event: the cluster, and what surrounds it at this moment.
pub(crate) struct Context<'a> {
    pub(crate) cluster: &'a mut Cluster,
    pub(crate) now: Millis,
    pub(crate) config: &'a Config,
    pub(crate) rng: &'a mut Rng,
    pub(crate) data: Data,
    /// The address that this node replicates from, if it does.
    pub(crate) upstream: Option<&'a Endpoint>,
    /// How many keys there are in a slot.
    pub(crate) keys_in: &'a dyn Fn(Slot) -> usize,
    /// Does a packet that we have sent on this connection still wait for our own disk?
    pub(crate) is_waiting: &'a dyn Fn(LinkId) -> bool,
}

/// What the cluster must know of this node's copy of the data.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Data {
    pub(crate) keys: usize,
    pub(crate) offset: Offset,
    /// A snapshot is being received. Others hear of offset 0 meanwhile, so that no client is sent to this replica.
    pub(crate) is_receiving: bool,
    pub(crate) is_loading: bool,
    /// Something that its master has could not be applied.
    pub(crate) is_incomplete: bool,
    /// `MIGRATE` has sent keys away, and they have not arrived yet.
    pub(crate) is_migrating: bool,
    pub(crate) master_link: MasterLink,
}

/// What the cluster asks its node to do.
#[derive(Debug)]
pub(crate) enum Output {
    Log {
        level: LogLevel,
        text: String,
    },
    Connect {
        link: LinkId,
        to: Endpoint,
    },
    /// A packet. It must not leave before `nodes.conf` is on the disk with the change of this number.
    Send {
        link: LinkId,
        packet: BytesMut,
        after: u64,
    },
    Close {
        link: LinkId,
    },
    /// Replicate the data of the master at this address.
    Follow(Endpoint),
    /// The replication link leads to our master, and may begin its handshake.
    MasterVerified,
    /// Follow no master any more; the log says why.
    Lead(&'static str),
    /// Clients that listen to channels of these slots are told that they are served elsewhere.
    DropChannels(SlotSet),
    /// The keys of these slots belong to another master.
    DeleteKeys(SlotSet),
    DeleteAllKeys,
    /// Clients' writes were held back for a manual failover, and may go on.
    ResumeWrites,
    /// Ask again for this pause when the keys that are on their way have arrived.
    PauseLater {
        link: LinkId,
        replica: NodeId,
    },
}

impl Context<'_> {
    pub(super) fn log(&mut self, level: LogLevel, text: impl Into<String>) {
        self.ask(Output::Log { level, text: text.into() });
    }

    pub(super) fn ask(&mut self, output: Output) {
        self.cluster.outputs.push_back(output);
    }
}

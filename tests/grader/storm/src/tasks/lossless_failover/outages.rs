//! Long storms in which one node loses its links in the middle of a sale, while clients ask all nodes.
//!
//! They find a design that stops waiting for a majority after some time, or when its buffer is full. The
//! links return while the clients still buy, when that node's history may differ by hundreds of sales.

use core_types::{Millis, Rng};
use design::Id;
use design::lossless_failover::Incr;

use super::{LONG_CLIENTS, LosslessFailoverWorld};
use crate::disruption::sort_by_time;
use crate::targeted::{fault, time_out};
use crate::{Act, Disruption, Members, Timed, World};

/// The messages that a node loses.
#[derive(Clone, Copy)]
enum Loss {
    Incoming,
    Outgoing,
    Both,
}

/// One of these storms.
pub(super) struct Outage {
    node: Id,
    loss: Loss,
    /// The numbers of clients that ask this node, and that ask the other two.
    clients: (u64, u64),
}

/// This node times out first, so most designs make it the owner. Each of the others has its turn too, for a
/// design that prefers another node.
const OWNER: Id = 0;

pub(super) const OUTAGES: [Outage; 7] = [
    Outage { node: OWNER, loss: Loss::Both, clients: (300, 60) },
    Outage { node: OWNER, loss: Loss::Both, clients: (50, 120) },
    Outage { node: OWNER, loss: Loss::Incoming, clients: (50, 50) },
    Outage { node: OWNER, loss: Loss::Outgoing, clients: (50, 50) },
    Outage { node: 1, loss: Loss::Both, clients: (100, 60) },
    Outage { node: 1, loss: Loss::Incoming, clients: (50, 50) },
    Outage { node: 2, loss: Loss::Both, clients: (100, 60) },
];

/// A time after which every lean design has begun an election.
const TIMEOUT: Millis = Millis(1500);
const FIRST_SALE: Millis = Millis(2000);
const INTERRUPTED_SALE: Millis = Millis(2500);
/// When the links work again.
const HEALED: Millis = Millis(55_000);

impl Outage {
    pub(super) fn schedule(&self, rng: &mut Rng) -> Vec<Timed<Incr>> {
        const MEMBERS: usize = LosslessFailoverWorld::MEMBERS;
        let [successor, third] = [1, 2].map(|next| (self.node + next) % MEMBERS);
        let mut schedule = time_out(Members::one(OWNER), 0..MEMBERS, Millis(10), TIMEOUT);

        let (node, others) = (Members::one(self.node), Members::one(self.node).others());
        let cut_at = INTERRUPTED_SALE + Millis(1);
        let (from, to, both) = match self.loss {
            Loss::Incoming => (others, node, false),
            Loss::Outgoing => (node, others, false),
            Loss::Both => (node, others, true),
        };
        schedule.push(fault(cut_at, Disruption::Cut { from, to, both, lasts: HEALED - cut_at }));

        // The node that gets the first request is killed after the storm. If that is not the new owner, the
        // owner can sell only with the node that has returned.
        let mut requests = vec![(FIRST_SALE, third), (INTERRUPTED_SALE, self.node)];
        if self.node == OWNER {
            let at = cut_at + Millis(20);
            schedule.extend(time_out(Members::one(successor), [successor, third], at, TIMEOUT));
        }

        let period = LosslessFailoverWorld::LONG_STORM - cut_at;
        for (count, nodes) in [(self.clients.0, [self.node; 2]), (self.clients.1, [successor, third])] {
            let pace = period / count;
            for index in 0..count {
                let at = cut_at + pace * index + Millis(rng.below(pace.0));
                requests.push((at, nodes[index as usize % 2]));
            }
        }
        for ((at, node), client) in requests.into_iter().zip(LONG_CLIENTS.start..) {
            schedule.push(Timed { at, act: Act::Request(node, Incr(client)) });
        }
        sort_by_time(&mut schedule);
        schedule
    }
}

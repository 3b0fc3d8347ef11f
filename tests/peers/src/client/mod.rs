//! The stages of the cluster client. At first, `bar` belongs to the seed node, `c` to the second master, and
//! `foo` to the third.

mod cluster;
mod failover;
mod model;
mod routing;
mod session;
mod topology;
mod unknown;

use crate::Stage;

/// The stages, in order.
pub const STAGES: &[Stage] = &[
    Stage {
        name: "slots",
        rule: "KEYSLOT prints the CRC16 of the key, or of its hash tag, modulo 16384.",
        play: routing::slots,
    },
    Stage {
        name: "routing",
        rule: "Cache the slot table, send each command straight to its slot's master, and print the reply.",
        play: routing::routing,
    },
    Stage {
        name: "moved",
        rule: "After MOVED, send this command and later ones for its slot to the new owner.",
        play: routing::moved,
    },
    Stage {
        name: "ask",
        rule: "After ASK, send ASKING and this one command to the target, and leave the table unchanged.",
        play: routing::ask,
    },
    Stage {
        name: "failover",
        rule: "While a slot is unavailable, pause, reload the table and retry, until --give-up-after.",
        play: failover::failover,
    },
    Stage {
        name: "unknown outcome",
        rule: "If a write was sent but not answered, print (unknown), and never send it again.",
        play: unknown::unknown_outcome,
    },
];

const HEALTHY: &str = "In a healthy cluster";
const CLUSTERDOWN: &str = "CLUSTERDOWN The cluster is down";
const LOADING: &str = "LOADING Redis is loading the dataset in memory";

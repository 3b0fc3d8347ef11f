//! The stages of the sentinel.
//!
//! On a slow machine, a correct program may consider any node down for a moment, or run out of time in any
//! attempt. So a stage that forbids something either sets the timer in question to an hour, or lets the other
//! sentinels withhold their agreement.

mod audit;
mod failover;
mod group;
mod model;
mod monitoring;
mod session;

use crate::Stage;

/// The stages, in order.
pub const STAGES: &[Stage] = &[
    Stage {
        name: "sdown",
        rule: "The master is down while it has given no valid reply to PING for --down-after.",
        play: monitoring::sdown,
    },
    Stage {
        name: "replicas",
        rule: "A sentinel monitors every replica that the master has ever listed in INFO.",
        play: monitoring::replicas,
    },
    Stage {
        name: "hello",
        rule: "A sentinel sends its hello to every node and sentinel, and learns of the others from theirs.",
        play: monitoring::hello,
    },
    Stage {
        name: "quorum",
        rule: "A sentinel becomes a candidate in a new epoch when a quorum considers the master down.",
        play: monitoring::quorum,
    },
    Stage {
        name: "vote",
        rule: "A sentinel votes once per epoch, and saves the vote before it replies.",
        play: failover::vote,
    },
    Stage {
        name: "election",
        rule: "A leader needs the quorum and a majority in one epoch, and a voter waits before it competes.",
        play: failover::election,
    },
    Stage {
        name: "promotion",
        rule: "The leader promotes the best replica, and only then announces it and reconfigures the others.",
        play: failover::promotion,
    },
    Stage {
        name: "configuration",
        rule: "A sentinel adopts, saves and announces the configuration with the greatest epoch.",
        play: failover::configuration,
    },
];

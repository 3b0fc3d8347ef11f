//! The stages of the sentinel.
//!
//! Each stage plays several scenes at once. On a slow machine, a correct program may consider any node down
//! for a moment, or run out of time in any attempt. So a scene that forbids something sets the timer in
//! question to a long time, lets the other sentinels withhold their agreement, or is repeated after a stall.

mod audit;
mod configuration;
mod discovery;
mod election;
mod group;
mod info;
mod model;
mod promotion;
mod quorum;
mod scene;
mod sdown;
mod session;
mod steps;
mod vote;

use crate::Stage;

/// The stages, in order.
pub const STAGES: &[Stage] = &[
    Stage {
        name: "sdown",
        rule: "The master is down while it has given no valid reply to PING for --down-after.",
        play: sdown::play,
    },
    Stage {
        name: "replicas",
        rule: "A sentinel monitors every replica that the master has ever listed in INFO.",
        play: discovery::replicas,
    },
    Stage {
        name: "hello",
        rule: "A sentinel sends its hello to every node and sentinel, and learns of the others from theirs.",
        play: discovery::hello,
    },
    Stage {
        name: "quorum",
        rule: "A sentinel becomes a candidate in a new epoch when a quorum considers the master down.",
        play: quorum::play,
    },
    Stage {
        name: "vote",
        rule: "A sentinel votes once per epoch, and saves the vote before it replies.",
        play: vote::play,
    },
    Stage {
        name: "election",
        rule: "A leader needs the quorum and a majority in one epoch, and a voter waits before it competes.",
        play: election::play,
    },
    Stage {
        name: "promotion",
        rule: "The leader promotes the best replica, and only then announces it and reconfigures the others.",
        play: promotion::play,
    },
    Stage {
        name: "configuration",
        rule: "A sentinel adopts, saves and announces the configuration with the greatest epoch.",
        play: configuration::play,
    },
];

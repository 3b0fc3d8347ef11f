//! The stages of the replica.

mod acknowledge;
mod audit;
mod history;
mod master;
mod plan;
mod rdb;
mod resume;
mod scene;
mod snapshot;
mod stream;

use crate::{Result, Run, Stage};
use history::History;
use plan::Plan;
use scene::Scene;

/// The stages, in order.
pub const STAGES: &[Stage] = &[
    Stage {
        name: "handshake",
        rule: "A new replica announces its port and the capability psync2, and then sends PSYNC ? -1.",
        play: snapshot::handshake,
    },
    Stage {
        name: "snapshot",
        rule: "The replica loads the master's snapshot, and answers its clients' PING and GET.",
        play: snapshot::snapshot,
    },
    Stage {
        name: "stream",
        rule: "The replica applies the stream in order and without replies, and never skips a write.",
        play: stream::stream,
    },
    Stage {
        name: "read-only",
        rule: "The replica refuses a client's writes with READONLY, and unknown commands by name.",
        play: stream::read_only,
    },
    Stage {
        name: "acknowledge",
        rule: "The replica reports the offset that it has applied, in every period and after each GETACK.",
        play: acknowledge::acknowledge,
    },
    Stage {
        name: "resume",
        rule: "After a failure, the replica waits one period, and asks for the first byte that it has not applied.",
        play: resume::resume,
    },
    Stage {
        name: "promotion",
        rule: "The replica adopts the replication ID of a promoted master, and follows its history.",
        play: resume::promotion,
    },
];

const FIRST_ID: &str = "aaaa5d0c7e3f41b9a2c86d1e0f7b3a954c2e8d61";
const SECOND_ID: &str = "bbbb19e4c07a5f23d8b6e1c94a0d7f358e2b6c40";
const THIRD_ID: &str = "cccc72a8f1d05b3e96c4a7d20e8f1b635d9c0a47";

/// Values of `--period`. The long one never ends, so only `GETACK` can cause an acknowledgement.
const PERIOD: &str = "50";
const SHORT_PERIOD: &str = "25";
const LONG_PERIOD: &str = "3600000";
const DEFAULT_PERIOD: &str = "";

const BINARY: &[u8] = b"caf\xC3\xA9 \r\n\0\xFF";

/// A master that has had replicas before, so its offset is not 0.
fn shop() -> History {
    shop_at(5000)
}

fn shop_at(offset: usize) -> History {
    let mut history = History::new(FIRST_ID, offset);
    history.keys.extend([("greeting".into(), "hello".into()), ("visits".into(), "10".into())]);
    history
}

/// Starts a replica whose acknowledgements are checked, and waits until it follows the stream.
fn following(run: &Run, period: &str) -> Result<Scene> {
    let mut scene = Scene::start(run, period, shop(), Plan { checks_acks: true, ..Plan::default() })?;
    scene.replicate(&["SELECT 0"], "the snapshot")?;
    Ok(scene)
}

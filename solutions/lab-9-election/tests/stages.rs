//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/9.11-stage-1.rs"]
mod stage_1;
#[path = "../exercises/9.11-stage-2.rs"]
mod stage_2;
#[path = "../exercises/9.11-stage-3.rs"]
mod stage_3;
#[path = "../exercises/9.11-stage-4.rs"]
mod stage_4;
#[path = "../exercises/9.11.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::lossless_failover::LosslessFailoverWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<LosslessFailoverWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
        launch::<stage_4::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<LosslessFailoverWorld>(
        "9.11",
        1,
        launch::<starter::Process>,
        &[
            pick("node 0 is told: a ticket for client 1", "INCR").client("client"),
            pick("node 0 reports client 1 has ticket 1", "ticket 1").client("client"),
            pick("node 0 -> node 1: Heartbeat { tickets: 1 }", "counter: 1"),
            pick("node 0 -> node 2: Heartbeat { tickets: 1 }", "counter: 1"),
            pick("node 0 crashes", ""),
            pick("crashes", ""),
            pick("crashes", ""),
            pick("node 0 starts again", ""),
            pick("starts again", ""),
            pick("starts again", ""),
            pick("node 0 is told: a ticket for client 2", "INCR").client("client"),
            pick("node 0 reports client 2 has ticket 1", "ticket 1").client("client").mark("sold twice"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<LosslessFailoverWorld>(
        "9.11",
        2,
        launch::<stage_1::Process>,
        &[
            pick("node 0 is told: a ticket for client 2", "INCR").client("client"),
            pick("node 0 saves 2", "saves 2"),
            pick("node 0 reports client 2 has ticket 2", "ticket 2")
                .client("client")
                .mark("only node 0 knows of this sale"),
            pick("node 0 -> node 1: Heartbeat { tickets: 2 }", "counter: 2"),
            pick("node 0 -> node 2: Heartbeat { tickets: 2 }", "counter: 2"),
            pick("node 0 crashes", ""),
            pick("node 1 is told: a ticket for client 3", "INCR").client("client"),
            pick("node 1 saves 2", "saves 2"),
            pick("node 1 reports client 3 has ticket 2", "ticket 2").client("client"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<LosslessFailoverWorld>(
        "9.11",
        3,
        launch::<stage_2::Process>,
        &[
            pick(
                "all messages are lost between node 0 and node 1",
                "the link between node 0 and node 1 breaks",
            ),
            pick("node 0 is told: a ticket for client 2", "INCR").client("client"),
            pick("node 0 -> node 2: Heartbeat { tickets: 2 }", "counter: 2"),
            pick("node 1 is told: a ticket for client 3", "INCR").client("client"),
            pick("node 1 -> node 2: Heartbeat { tickets: 2 }", "counter: 2"),
            pick("node 2 -> node 0: Ack { tickets: 2 }", "I have saved 2"),
            pick("node 2 -> node 1: Ack { tickets: 2 }", "I have saved 2")
                .mark("node 2 confirms the same number to both"),
            pick("node 1 reports client 3 has ticket 2", "ticket 2").client("client"),
            pick("node 0 reports client 2 has ticket 2", "ticket 2 again").client("client"),
        ],
    );
}

#[test]
fn the_figure_of_stage_4_is_up_to_date() {
    record::<LosslessFailoverWorld>(
        "9.11",
        4,
        launch::<stage_3::Process>,
        &[
            pick("all messages are lost between node 2 and {node 0, node 1}", "node 2 is cut off"),
            pick("node 0 -> node 1: Heartbeat { epoch: 0, tickets: 2 }", "epoch 0, counter: 2"),
            pick("node 0 -> node 2: Heartbeat { epoch: 0, tickets: 2 }", "epoch 0, counter: 2"),
            pick("node 1 -> node 0: Ack { epoch: 0, tickets: 2 }", "I have saved 2"),
            pick("node 0 reports client 2 has ticket 2", "ticket 2").client("client"),
            pick("node 0 crashes", ""),
            pick("node 2 is told: a ticket for client 3", "INCR")
                .client("client")
                .mark("node 2 has taken over, and its counter is still 1"),
            pick("node 2 -> node 1: Heartbeat { epoch: 2, tickets: 2 }", "epoch 2, counter: 2"),
            pick("node 1 -> node 2: Ack { epoch: 2, tickets: 2 }", "I have saved 2"),
            pick("node 2 reports client 3 has ticket 2", "ticket 2").client("client"),
        ],
    );
}

//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/5.9-stage-1.rs"]
mod stage_1;
#[path = "../exercises/5.9-stage-2.rs"]
mod stage_2;
#[path = "../exercises/5.9-stage-3.rs"]
mod stage_3;
#[path = "../exercises/5.9.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::one_leader::OneLeaderWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<OneLeaderWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<OneLeaderWorld>(
        "5.9",
        1,
        launch::<starter::Process>,
        &[
            pick("node 1 reports Leader { epoch: 1, id: 0 }", "epoch 1: node 0 leads"),
            pick("node 2 reports Leader { epoch: 1, id: 0 }", "epoch 1: node 0 leads"),
            pick("between node 0 and {node 1, node 2, node 3, node 4}", "node 0 is cut off"),
            pick("between {node 1, node 4} and {node 2, node 3}", "nodes 1 and 4 cannot reach nodes 2 and 3"),
            pick("node 0 -> node 1: Heartbeat", "heartbeat"),
            pick("node 1 -> node 2: Heartbeat", "heartbeat"),
            pick("node 2 -> node 1: Heartbeat", "heartbeat"),
            pick("node 1 reports Leader { epoch: 2, id: 1 }", "epoch 2: node 1 leads"),
            pick("node 2 reports Leader { epoch: 2, id: 2 }", "epoch 2: node 2 leads")
                .mark("two leaders in epoch 2"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<OneLeaderWorld>(
        "5.9",
        2,
        launch::<stage_1::Process>,
        &[
            pick("between {node 2, node 4} and {node 0, node 1}", "nodes 0 and 1 cannot reach nodes 2 and 4"),
            pick("node 4 -> node 2: RequestVote { epoch: 2 }", "vote for me in epoch 2"),
            pick("node 4 -> node 2: RequestVote { epoch: 2 } (again)", "a copy"),
            pick("node 2 -> node 4: Vote { epoch: 2 }", "yes"),
            pick("node 2 -> node 4: Vote { epoch: 2 }", "yes, again").after(2951),
            pick("node 4 reports Leader { epoch: 2, id: 4 }", "leads epoch 2")
                .mark("three votes, from two sentinels"),
            pick("node 1 -> node 0: RequestVote { epoch: 2 }", "vote for me in epoch 2"),
            pick("node 1 -> node 0: RequestVote { epoch: 2 } (again)", "a copy"),
            pick("node 0 -> node 1: Vote { epoch: 2 }", "yes"),
            pick("node 0 -> node 1: Vote { epoch: 2 }", "yes, again").after(3000),
            pick("node 1 reports Leader { epoch: 2, id: 1 }", "leads epoch 2"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<OneLeaderWorld>(
        "5.9",
        3,
        launch::<stage_2::Process>,
        &[
            pick("node 0 -> node 3: Vote { epoch: 1 }", "my vote in epoch 1"),
            pick("node 2 -> node 3: Vote { epoch: 1 }", "my vote in epoch 1"),
            pick("node 3 reports Leader { epoch: 1, id: 3 }", "leads epoch 1"),
            pick("node 3 crashes", ""),
            pick("node 2 crashes", ""),
            pick("node 4 crashes", ""),
            pick("node 0 crashes", ""),
            pick("node 2 starts again", ""),
            pick("node 4 starts again", ""),
            pick("node 0 starts again", ""),
            pick("node 0 -> node 4: Vote { epoch: 1 }", "my vote in epoch 1"),
            pick("node 2 -> node 4: Vote { epoch: 1 }", "my vote in epoch 1")
                .mark("nodes 0 and 2 have voted twice"),
            pick("node 4 reports Leader { epoch: 1, id: 4 }", "leads epoch 1"),
        ],
    );
}

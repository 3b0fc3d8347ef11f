//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/3.9-stage-1.rs"]
mod stage_1;
#[path = "../exercises/3.9-stage-2.rs"]
mod stage_2;
#[path = "../exercises/3.9-stage-3.rs"]
mod stage_3;
#[path = "../exercises/3.9.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::thirty_replicas::ThirtyReplicasWorld;
use storm::{DEFAULT_SEEDS, Request, judge};

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<ThirtyReplicasWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
    ]);
}

#[test]
fn a_restarted_replica_that_has_saved_nothing_is_told_to_fetch() {
    let first_run_of_stage_3 = Request { seeds: DEFAULT_SEEDS, only: Some(3_300_000), until: None };
    let judgement =
        judge::<ThirtyReplicasWorld>(launch::<stage_2::Process>, first_run_of_stage_3, &mut |_| ());

    let evidence = judgement.shown.expect("the run fails").evidence().join("\n");
    assert!(evidence.contains("it must fetch every write from another node"), "{evidence}");
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<ThirtyReplicasWorld>(
        "3.9",
        1,
        launch::<starter::Process>,
        &[
            pick("master is told: w103", "write 6").client("client"),
            pick("master -> node 2: Append { write: w103 }", "write 6"),
            pick("node 2 -> node 9: Append { write: w103 }", "write 6"),
            pick("node 9 -> node 28: Append { write: w103 }", "write 6"),
            pick("node 28 reports w103", "adds write 6"),
            pick("node 9 crashes", ""),
            pick("master is told: w104", "write 7").client("client"),
            pick("master -> node 2: Append { write: w104 }", "write 7"),
            pick("node 2 -> node 9: Append { write: w104 }", "write 7")
                .mark("only node 9 would send this write to node 28"),
            pick("the time is up", "node 28 still lacks write 7"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<ThirtyReplicasWorld>(
        "3.9",
        2,
        launch::<stage_1::Process>,
        &[
            pick("master is told: w1", "write 1").client("client"),
            pick("master -> node 1: Append { writes: [w1] }", "write 1"),
            pick("node 1 reports w1", "adds write 1"),
            pick("for 30ms, all messages are lost between node 1 and", "node 1 is cut off for 30 ms"),
            pick("master is told: w2", "write 2").client("client"),
            pick("master -> node 1: Append { writes: [w2] }", "write 2"),
            pick("master is told: w3", "write 3").client("client"),
            pick("master -> node 1: Append { writes: [w3] }", "write 3"),
            pick("node 1 reports w3", "adds write 3").mark("write 2 is missing"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<ThirtyReplicasWorld>(
        "3.9",
        3,
        launch::<stage_2::Process>,
        &[
            pick("node 9 -> node 29: Append { offset: 0, writes: [w1] }", "offset 0: write 1"),
            pick("node 29 reports w1", "adds write 1"),
            pick("node 29 crashes", ""),
            pick("node 29 starts again", ""),
            pick("node 9 -> node 29: Append { offset: 1,", "offset 1: write 2")
                .mark("the log of node 29 is empty"),
            pick("node 9 -> node 29: Append { offset: 2,", "offset 2: write 3"),
            pick("node 9 -> node 29: Append { offset: 3,", "offset 3: write 4"),
            pick("node 9 -> node 29: Append { offset: 31,", "offset 31: write 32"),
            pick("the time is up", "node 29 still has no write"),
        ],
    );
}

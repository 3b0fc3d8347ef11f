//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/1.10-stage-1.rs"]
mod stage_1;
#[path = "../exercises/1.10-stage-2.rs"]
mod stage_2;
#[path = "../exercises/1.10-stage-3.rs"]
mod stage_3;
#[path = "../exercises/1.10.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::replica_sync::ReplicaSyncWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<ReplicaSyncWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<ReplicaSyncWorld>(
        "1.10",
        1,
        launch::<starter::Process>,
        &[
            pick("master -> replica: Set('a', 1)", "SET a 1"),
            pick("master -> replica: Set('a', 1)", "a copy of SET a 1"),
            pick("replica reports {'a': 1}", "a = 1"),
            pick("master -> replica: Set('a', 2)", "SET a 2"),
            pick("master -> replica: Set('b', 3)", "SET b 3"),
            pick("replica reports {'a': 2, 'b': 3}", "a = 2, b = 3"),
            pick("replica reports {'a': 1, 'b': 3}", "a = 1, b = 3").mark("the copy has arrived"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<ReplicaSyncWorld>(
        "1.10",
        2,
        launch::<stage_1::Process>,
        &[
            pick("version: 1, request: Set('a', 1)", "write 1: SET a 1"),
            pick("version: 1, request: Set('a', 1)", "a copy of write 1"),
            pick("version: 2, request: Set('a', 2)", "write 2: SET a 2"),
            pick("version: 3, request: Set('b', 3)", "write 3: SET b 3"),
            pick("replica saves {'a': 2, 'b': 3}", "saves a = 2, b = 3"),
            pick("replica crashes", ""),
            pick("replica starts again", ""),
            pick("replica reports {'a': 2, 'b': 3}", "a = 2, b = 3"),
            pick("replica reports {'a': 1, 'b': 3}", "a = 1, b = 3").mark("the copy has arrived"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<ReplicaSyncWorld>(
        "1.10",
        3,
        launch::<stage_2::Process>,
        &[
            pick("version: 1, request: Set('a', 1)", "write 1: SET a 1"),
            pick("replica reports {'a': 1}", "a = 1"),
            pick("version: 2, request: Set('b', 2)", "write 2: SET b 2"),
            pick("version: 3, request: Set('c', 3)", "write 3: SET c 3"),
            pick("version: 4, request: Set('d', 4)", "write 4: SET d 4"),
            pick("the storm is over", "the faults stop"),
            pick("the time is up", "two seconds later").mark("the replica still waits for write 2"),
        ],
    );
}

//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/8.11-stage-1.rs"]
mod stage_1;
#[path = "../exercises/8.11-stage-2.rs"]
mod stage_2;
#[path = "../exercises/8.11-stage-3.rs"]
mod stage_3;
#[path = "../exercises/8.11.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::live_migration::LiveMigrationWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<LiveMigrationWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<LiveMigrationWorld>(
        "8.11",
        1,
        launch::<starter::Process>,
        &[
            pick("node 0 is told: client 8 increments key 0", "INCR key 0").client("client"),
            pick("node 0 reports 8 to client 8", "the value is 8").client("client"),
            pick("node 0 is told: the slot should move to node 1", "move to node 1").client("operator"),
            pick("node 0 -> node 1: Restore { key: 0, value: 8 }", "key 0, value 8"),
            pick("node 0 saves [None, None, None, None, None, None]", "deletes its keys")
                .mark("no disk has key 0 any more"),
            pick("node 1 crashes", ""),
            pick("node 1 starts again", ""),
            pick("node 0 is told: client 301 increments key 0", "INCR key 0").client("client"),
            pick("node 0 reports client 301 should ask node 1", "ask node 1").client("client"),
            pick("node 1 is told: client 301 increments key 0", "INCR key 0").client("client"),
            pick("the time is up", "no reply"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<LiveMigrationWorld>(
        "8.11",
        2,
        launch::<stage_1::Process>,
        &[
            pick("node 1 -> node 0: Fetch { key: 0 }", "fetch key 0"),
            pick("node 0 -> node 1: Restore { key: 0, value: 0 }", "key 0, value 0"),
            pick("node 0 -> node 1: Restore { key: 0, value: 0 } (again)", "a copy of that message"),
            pick("node 1 saves [Owned { value: 0 }", "saves 0"),
            pick("node 1 is told: client 1 increments key 0", "INCR key 0").client("client"),
            pick("node 1 reports 1 to client 1", "the value is 1").client("client"),
            pick("node 1 saves [Owned { value: 0 }", "saves 0")
                .after(1600)
                .mark("the copy overwrites the newer value"),
            pick("node 1 is told: client 7 increments key 0", "INCR key 0").client("client"),
            pick("node 1 reports 1 to client 7", "the value is 1 again").client("client"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<LiveMigrationWorld>(
        "8.11",
        3,
        launch::<stage_2::Process>,
        &[
            pick("node 1 -> node 0: Fetch { key: 0 }", "fetch key 0"),
            pick("node 0 -> node 1: Restore { key: 0, value: 0 }", "key 0, value 0"),
            pick("node 0 is told: client 1 increments key 0", "INCR key 0").client("client"),
            pick("node 0 reports client 1 should ask node 1", "ask node 1").client("client"),
            pick("node 1 is told: client 1 increments key 0", "INCR key 0").client("client"),
            pick("node 1 reports 1 to client 1", "the value is 1").client("client"),
            pick("node 0 crashes", ""),
            pick("node 0 starts again", "").mark("both nodes now own key 0"),
            pick("node 0 is told: client 7 increments key 0", "INCR key 0").client("client"),
            pick("node 0 reports 1 to client 7", "the value is 1 again").client("client"),
        ],
    );
}

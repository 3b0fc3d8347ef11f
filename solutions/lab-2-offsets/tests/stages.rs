//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/2.10-stage-1.rs"]
mod stage_1;
#[path = "../exercises/2.10-stage-2.rs"]
mod stage_2;
#[path = "../exercises/2.10-stage-3.rs"]
mod stage_3;
#[path = "../exercises/2.10.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::catch_up::CatchUpWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<CatchUpWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<CatchUpWorld>(
        "2.10",
        1,
        launch::<starter::Process>,
        &[
            pick("all messages are lost between node 0 and", "node 0 is cut off"),
            pick("node 0 reports [a, b, c]", "list: a b c"),
            pick("node 2 is told: Lead", "promoted"),
            pick("node 2 reports [a, x]", "list: a x"),
            pick("node 0 is told: Follow(2)", "follows node 2"),
            pick("node 0 -> node 2: Heartbeat { count: 3 }", "I have 3 writes")
                .after(3750)
                .mark("the link is back, but node 2 has only 2 writes, and sends nothing"),
            pick("node 0 -> node 2: Heartbeat { count: 3 }", "I still have 3 writes").after(9800),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<CatchUpWorld>(
        "2.10",
        2,
        launch::<stage_1::Process>,
        &[
            pick("all messages are lost between node 0 and", "node 0 is cut off"),
            pick("node 0 reports [a, b, c]", "list: a b c"),
            pick("node 2 is told: Lead", "promoted"),
            pick("node 0 is told: Follow(2)", "follows node 2"),
            pick("node 2 reports [a, x, c]", "list: a x c"),
            pick("node 2 reports [a, x, c, y]", "list: a x c y"),
            pick("node 0 -> node 2: Heartbeat { count: 3 }", "I have 3 writes"),
            pick("node 2 -> node 0: Append { count: 3, writes: [y] }", "after 3 writes: y"),
            pick("node 0 reports [a, b, c, y]", "list: a b c y").mark("no master ever had this list"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<CatchUpWorld>(
        "2.10",
        3,
        launch::<stage_2::Process>,
        &[
            pick("all messages are lost between node 1 and", "node 1 is cut off"),
            pick("node 1 saves Process { master: 1, history: History { id: 1,", "promoted: ID 1"),
            pick("node 1 reports [a, b, c]", "list: a b c"),
            pick("node 2 saves Process { master: 2, history: History { id: 1,", "promoted: ID 1")
                .mark("two histories have the same ID"),
            pick("node 2 reports [a, x, c]", "list: a x c"),
            pick("node 1 is told: Follow(2)", "follows node 2"),
            pick("node 2 reports [a, x, c, y]", "list: a x c y"),
            pick("node 1 -> node 2: Heartbeat { history: History { id: 1, length: 3 } }", "ID 1, 3 writes"),
            pick(
                "node 2 -> node 1: Append { history: History { id: 1, length: 4 }, suffix: [y] }",
                "after 3 writes: y",
            ),
            pick("node 1 reports [a, b, c, y]", "list: a b c y"),
        ],
    );
}

//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/7.10-stage-1.rs"]
mod stage_1;
#[path = "../exercises/7.10-stage-2.rs"]
mod stage_2;
#[path = "../exercises/7.10-stage-3.rs"]
mod stage_3;
#[path = "../exercises/7.10.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::failure_gossip::FailureGossipWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<FailureGossipWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<FailureGossipWorld>(
        "7.10",
        1,
        launch::<starter::Process>,
        &[
            pick("node 96 is told: Dead(11)", "notices that node 11 is dead"),
            pick("node 96 -> node 5: Fail { node: 11 }", "11 is dead"),
            pick("node 96 -> node 32: Fail { node: 11 }", "11 is dead"),
            pick("node 96 -> node 5: Fail { node: 11 }", "second try"),
            pick("node 96 -> node 32: Fail { node: 11 }", "second try"),
            pick("node 96 -> node 5: Fail { node: 11 }", "third try"),
            pick("node 96 -> node 32: Fail { node: 11 }", "third try")
                .mark("all three messages to node 32 are lost"),
            pick("node 5 reports Dead(11)", "reports the death"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<FailureGossipWorld>(
        "7.10",
        2,
        launch::<stage_1::Process>,
        &[
            pick("all messages are lost between node 67 and", "node 67 is cut off"),
            pick("node 26 is told: Dead(11)", "notices that node 11 is dead"),
            pick("node 26 -> node 25: Fail { node: 11 }", "11 is dead"),
            pick("node 26 -> node 47: Fail { node: 11 }", "11 is dead"),
            pick("node 25 -> node 67: Fail { node: 11 }", "11 is dead"),
            pick("node 47 -> node 67: Fail { node: 11 }", "11 is dead"),
            pick("the storm is over", "node 67 is connected again").mark("nobody sends the news any more"),
            pick("the time is up", "the time is up"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<FailureGossipWorld>(
        "7.10",
        3,
        launch::<stage_2::Process>,
        &[
            pick("all messages are lost between node 70 and", "node 70 is cut off"),
            pick("node 70 is told: Dead(52)", "notices that node 52 is dead"),
            pick("node 70 -> node 93: Gossip { dead: [52] }", "dead: 52"),
            pick("node 70 -> node 99: Gossip { dead: [52] }", "dead: 52"),
            pick("node 70 crashes", "").mark("no node knows of the death now"),
            pick("node 70 starts again", ""),
            pick("node 70 loads nothing", "loads nothing"),
            pick("node 70 -> node 36: Gossip { dead: [] }", "dead: none"),
        ],
    );
}

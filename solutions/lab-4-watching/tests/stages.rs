//! Tests the worked designs of the design task's stages, and records the book's figures from them.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../exercises/4.10-stage-1.rs"]
mod stage_1;
#[path = "../exercises/4.10-stage-2.rs"]
mod stage_2;
#[path = "../exercises/4.10-stage-3.rs"]
mod stage_3;
#[path = "../exercises/4.10-stage-4.rs"]
mod stage_4;
#[path = "../exercises/4.10.rs"]
mod starter;

use design::launch;
use storm::answers::figure::{pick, record};
use storm::answers::stages::each_passes_one_more;
use storm::tasks::failure_detection::FailureDetectionWorld;

#[test]
fn each_worked_design_passes_its_stage_and_fails_the_next() {
    each_passes_one_more::<FailureDetectionWorld>(&[
        launch::<starter::Process>,
        launch::<stage_1::Process>,
        launch::<stage_2::Process>,
        launch::<stage_3::Process>,
        launch::<stage_4::Process>,
    ]);
}

#[test]
fn the_figure_of_stage_1_is_up_to_date() {
    record::<FailureDetectionWorld>(
        "4.10",
        1,
        launch::<starter::Process>,
        &[
            pick("sentinel 4 -> master: Ping", "ping 1").after(1900),
            pick("master -> sentinel 4: Pong", "reply 1"),
            pick("sentinel 4 -> master: Ping", "ping 2"),
            pick("master -> sentinel 4: Pong", "reply 2"),
            pick("sentinel 4 -> master: Ping", "ping 3"),
            pick("master -> sentinel 4: Pong", "reply 3"),
            pick("sentinel 4 reports Down", "reports Down").mark("the master has answered every ping"),
        ],
    );
}

#[test]
fn the_figure_of_stage_2_is_up_to_date() {
    record::<FailureDetectionWorld>(
        "4.10",
        2,
        launch::<stage_1::Process>,
        &[
            pick("master -> sentinel 4: Heartbeat", "heartbeat").after(900),
            pick("all messages are lost between sentinel 4 and", "sentinel 4 is cut off"),
            pick("1497ms master -> sentinel 1: Heartbeat", "next heartbeat"),
            pick("1497ms master -> sentinel 4: Heartbeat", "next heartbeat"),
            pick("4990ms master -> sentinel 1: Heartbeat", "seven heartbeats later"),
            pick("4990ms master -> sentinel 4: Heartbeat", "seven heartbeats later"),
            pick("sentinel 4 reports Down", "reports Down").mark("only sentinel 4 has timed out"),
        ],
    );
}

#[test]
fn the_figure_of_stage_3_is_up_to_date() {
    record::<FailureDetectionWorld>(
        "4.10",
        3,
        launch::<stage_2::Process>,
        &[
            pick("master pauses for 6000ms", "the master pauses for 6 s"),
            pick("sentinel 5 -> sentinel 2: FailureReport", "failure report"),
            pick("sentinel 2 reports Down", "reports Down"),
            pick("master -> sentinel 5: Heartbeat", "heartbeat"),
            pick("master -> sentinel 2: Heartbeat", "heartbeat").after(7400),
            pick("sentinel 2 reports Up", "reports Up"),
            pick("all messages are lost between sentinel 2 and", "sentinel 2 is cut off"),
            pick("master -> sentinel 2: Heartbeat", "heartbeat"),
            pick("sentinel 2 reports Down", "reports Down")
                .mark("it counts the failure reports of the first outage"),
        ],
    );
}

#[test]
fn the_figure_of_stage_4_is_up_to_date() {
    record::<FailureDetectionWorld>(
        "4.10",
        4,
        launch::<stage_3::Process>,
        &[
            pick(
                "messages from master to sentinel 3 are lost",
                "the link from the master to sentinel 3 breaks",
            ),
            pick("sentinel 3 pauses for 10000ms", "sentinel 3 pauses for 10 s"),
            pick("master pauses for 6000ms", "the master pauses for 6 s"),
            pick("sentinel 2 -> sentinel 3: FailureReport", "failure report").after(4800),
            pick("master -> sentinel 2: Heartbeat", "heartbeat"),
            pick("master -> sentinel 3: Heartbeat", "heartbeat"),
            pick("sentinel 2 reports Up", "reports Up"),
            pick("sentinel 3 reports Down", "reports Down").mark("the master has been back for four seconds"),
        ],
    );
}

//! A drill tells its own failures from those of the learner's code.

use crate::workbook::Workbook;

#[test]
#[ignore = "uses the book's ports"]
fn a_fault_that_cannot_be_injected_gives_no_verdict() {
    let workbook = Workbook::new();
    // Without the PID file, the drill cannot kill the replica. The client runs in target/cluster/clients.
    workbook.install("ha-cli", r#"rm ../replica.pid; exec ../../../tools/real/ha-cli "$@""#);
    let screen = workbook.expect("! cargo workbook drill 1", &["No verdict.", "replica restarts", "Logs:"]);
    assert!(!screen.contains("Not recovered") && !screen.contains("exercises"), "{screen}");
}

#[test]
#[ignore = "uses the book's ports"]
fn a_failed_start_counts_only_if_the_learners_code_may_have_run() {
    let workbook = Workbook::new();
    workbook.install("ha-server", "echo panicked; exit 101");
    workbook.expect("! cargo workbook drill 1", &["Not recovered.", "panicked", "exercises"]);
    workbook
        .expect("! cargo workbook drill client --server tools/ha-server cat", &["No verdict.", "panicked"]);
    let no_folder = "rm -rf target/cluster/master; touch target/cluster/master; ! cargo workbook drill 1";
    workbook.expect(no_folder, &["No verdict.", "cannot prepare"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn an_endless_loop_fails_the_drill_in_a_starting_node_and_in_the_client() {
    for (program, name) in [("ha-server", "master"), ("ha-cli", "The client")] {
        let workbook = Workbook::new();
        workbook.install(program, "while :; do :; done");
        workbook.expect("! cargo workbook drill 1", &[&format!("{name} stopped answering")]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn down_ends_the_nodes_that_an_experiment_has_left() {
    let script = r#"
        node=target/cluster/experiments/1-promise-1/master
        mkdir -p $node
        (cd $node; exec ha-server --port 7000) &
        await PONG ha-cli -p 7000 PING
        kill -STOP $!
        cargo workbook cluster down
        ! wait $!"#;
    Workbook::new().expect(script, &["of a drill"]);
}

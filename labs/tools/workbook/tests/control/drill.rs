//! A drill tells its own failures from those of the learner's code.

use crate::workbook::Workbook;

#[test]
#[ignore = "uses the book's ports"]
fn a_fault_that_cannot_be_injected_gives_no_verdict() {
    let workbook = Workbook::new();
    // With a file in place of its folder, the replica cannot restart. The client runs in
    // target/cluster/clients.
    workbook.install(
        "ha-cli",
        r#"mv ../replica ../moved; touch ../replica; exec ../../../tools/real/ha-cli "$@""#,
    );
    let screen = workbook.expect("! cargo workbook drill 1", &["No verdict.", "replica restarts", "Logs:"]);
    assert!(!screen.contains("Not recovered") && !screen.contains("exercises"), "{screen}");
}

#[test]
#[ignore = "uses the book's ports"]
fn a_drill_replaces_running_nodes_and_ends_with_the_next_step() {
    let workbook = Workbook::new();
    let script = r#"
        ln -s "$(readlink labs)/../tests" tests
        cargo workbook cluster up --shape star > log; cargo workbook drill 1"#;
    workbook.expect(script, &["to make room", "Recovered.", "Next  1.1 "]);
}

#[test]
#[ignore = "uses the book's ports"]
fn neither_a_riddle_nor_another_drill_replaces_the_nodes_of_a_drill() {
    let script = r#"
        "$WORKBOOK" drill 1 > drill.log & await PONG ha-cli -p 7000 PING; kill -STOP $!
        cargo workbook riddle 1 || cargo workbook drill 1 || ha-cli -p 7000 PING"#;
    Workbook::new().expect(script, &["a drill is running", "a drill is running", "PONG"]);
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
#[ignore = "uses the book's ports, and waits for two timeouts"]
fn nightly_a_node_or_a_client_that_is_silent_fails_the_drill() {
    for (program, name, script) in
        [("ha-server", "master", "exec sleep 600"), ("ha-cli", "The client", "while :; do :; done")]
    {
        let workbook = Workbook::new();
        workbook.install(program, script);
        workbook.expect("! cargo workbook drill 1", &["still running", &format!("{name} stopped answering")]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_build_has_colours_only_where_they_are_wanted() {
    let workbook = Workbook::new();
    workbook.install("cargo", r#"echo "cargo got $*" >&2; exit 1"#);
    for (settings, has_colours) in [("TERM=xterm", true), ("NO_COLOR=1", false), ("TERM=dumb", false)] {
        // `script` provides a terminal. Its arguments differ between Linux and macOS.
        let drill = format!(r#"env -u NO_COLOR {settings} "$WORKBOOK" drill 1"#);
        let script = match cfg!(target_os = "linux") {
            true => format!("script -qc '{drill}' /dev/null || true"),
            false => format!("script -q /dev/null {drill} || true"),
        };
        let screen = workbook.expect(&script, &["cargo got build"]);
        assert_eq!(screen.contains("--color always"), has_colours, "{screen}");
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_build_shows_the_same_progress_whether_cargo_is_set_to_quiet_or_verbose() {
    for setting in ["quiet", "verbose"] {
        let workbook = Workbook::new();
        // The real cargo builds an empty crate, with the rustc beside it: rustup finds none in our `HOME`.
        let cargo = env!("CARGO");
        let build = format!(r#"PATH="$(dirname '{cargo}'):$PATH" exec '{cargo}' build"#);
        workbook.install("cargo", &format!("cat tools/messages.json; cd empty; {build}"));
        let script = format!(
            r#"unset ${{!CARGO_@}}; mkdir -p empty/{{src,.cargo}}; touch empty/src/lib.rs
            echo 'package = {{ name = "empty", edition = "2024" }}
                  workspace = {{}}' > empty/Cargo.toml
            echo 'term.{setting} = true' > empty/.cargo/config.toml
            "$WORKBOOK" scratch --keep"#
        );
        let screen = workbook.expect(&script, &["Building the", "Built the"]);
        assert!(!screen.contains("Running"), "{screen}");
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn status_says_how_to_resume_a_suspended_drill() {
    let script = "
        set -m; cargo workbook drill 1 > drill.log & set +m
        await PONG ha-cli -p 7001 PING; kill -STOP -- -$!; cargo workbook cluster status";
    Workbook::new().expect(script, &["Ctrl-Z", ": fg"]);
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

#[test]
#[ignore = "uses the book's ports"]
fn the_nodes_end_if_the_drill_is_killed() {
    let script = r#"
        "$WORKBOOK" drill 1 > drill.log & await PONG ha-cli -p 7001 PING
        kill -9 $!; for port in 7000 7001; do await refused ha-cli -p $port PING; done"#;
    Workbook::new().expect(script, &[]);
}

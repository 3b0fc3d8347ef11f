//! Whatever deletes the nodes' keys first copies them.

use crate::workbook::Workbook;

/// `begin` runs `start` as a job with its own process group, as a terminal's shell does. `fill` writes a key
/// to a pair, and `crash` leaves that key only in the master's snapshot.
const FUNCTIONS: &str = "
    begin() {
        set -m; cargo workbook start --shape pair --book-port 7099 > start.log 2>&1 & start=$!
        set +m; await 'Ctrl-C stops' cat start.log
    }
    fill() { ha-cli -p 7000 SET key kept; }
    crash() { fill; ha-cli -p 7000 SAVE; cargo workbook cluster kill master replica; }
";

const COPIED: &str = "Copied all nodes to target/cluster/copies/1";
const DELETED: &str = "Deleted the";

/// Checks that the first copy has the key, and that there is no second one.
const HAS_KEY: &str = "grep -rq kept target/cluster/copies/1; test ! -e target/cluster/copies/2";

#[track_caller]
fn expect(script: &str, expected: &[&str]) -> String {
    Workbook::new().expect(&format!("{FUNCTIONS}{script}"), expected)
}

#[test]
#[ignore = "uses the book's ports"]
fn a_signal_to_the_whole_job_of_start_copies_the_keys() {
    for signal in ["INT", "TERM", "HUP"] {
        let script = format!("begin; fill; kill -{signal} -- -$start; wait $start; cat start.log; {HAS_KEY}");
        expect(&script, &[&format!("{COPIED}\n"), DELETED]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn the_end_of_the_input_of_start_copies_the_keys() {
    let script = format!(
        "{{ await 'Ctrl-C stops' cat start.log; fill; }} |
            HA_EXIT_WITH_PARENT=1 cargo workbook start --shape pair --book-port 7099 > start.log
        cat start.log; {HAS_KEY}"
    );
    expect(&script, &[COPIED, DELETED]);
}

#[test]
#[ignore = "uses the book's ports"]
fn start_copies_the_keys_and_stops_the_nodes_although_its_terminal_is_closed() {
    let script = format!(
        "script -qfc 'exec cargo workbook start --shape pair --book-port 7099' screen > /dev/null &
        await 'Ctrl-C stops' cat screen; fill; kill -KILL $!; await refused ha-cli -p 7000 PING
        {HAS_KEY}; await 'No node is running' cargo workbook cluster status"
    );
    expect(&script, &[]);
}

#[test]
#[ignore = "uses the book's ports"]
fn each_command_that_deletes_running_nodes_copies_them() {
    for (up, command) in [
        ("cluster up", "cargo workbook cluster down"),
        ("cluster up", "rm target/cluster/shape.toml; cargo workbook cluster down"),
        ("cluster up", r#"(eval "$(cargo workbook scratch)")"#),
        ("riddle 1", "cargo workbook riddle 1"),
        ("cluster up", "cargo workbook riddle 1"),
        ("cluster up", "touch broken; ! cargo workbook drill 4"),
        ("riddle 1", "! cargo workbook drill client --server /bin/false cat"),
    ] {
        expect(&format!("cargo workbook {up} > log; fill; {command}; {HAS_KEY}"), &[COPIED, DELETED]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn each_command_that_deletes_the_files_of_crashed_nodes_copies_them() {
    for command in [
        "cargo workbook cluster down",
        "cargo workbook cluster up --shape star",
        "begin; cat start.log",
        "cargo workbook riddle 1",
        "! cargo workbook drill client --server /bin/false cat",
        "touch broken; ! cargo workbook drill 1",
    ] {
        expect(&format!("cargo workbook cluster up > log; crash; {command}; {HAS_KEY}"), &[COPIED, DELETED]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_node_that_does_not_tell_whether_it_has_keys_is_copied() {
    let script = format!(
        "cargo workbook cluster up > log; fill; ha-cli -p 7000 SAVE
        kill -STOP $(cat target/cluster/*.pid); cargo workbook cluster down; {HAS_KEY}"
    );
    expect(&script, &[COPIED, "master (suspended)", DELETED]);
}

#[test]
#[ignore = "uses the book's ports"]
fn nodes_without_keys_do_not_displace_an_older_copy() {
    let script = "
        begin; kill -INT -- -$start; wait $start
        cargo workbook cluster up --shape sentinel; cargo workbook cluster kill sentinel-1
        cargo workbook cluster down; test ! -e target/cluster/copies";
    expect(script, &[DELETED]);
}

#[test]
#[ignore = "uses the book's ports"]
fn no_key_is_deleted_if_the_copy_fails() {
    let script = r#"
        begin; fill; touch target/cluster/copies
        cargo workbook cluster down || eval "$(cargo workbook scratch)" || ha-cli -p 7000 GET key
        kill -INT -- -$start; wait $start || cat start.log
        rm target/cluster/copies; cargo workbook cluster up > log; ha-cli -p 7000 GET key"#;
    expect(script, &["cannot copy", "cannot copy", "\nkept", "cannot copy", "\nkept"]);
}

//! `cluster status`, `kill` and `down` with the servers of a scratch folder.

use crate::workbook::Workbook;

#[test]
#[ignore = "uses the book's ports"]
fn a_second_terminal_finds_watches_kills_and_stops_the_servers() {
    let workbook = Workbook::new();
    let first_terminal = r#"
        eval "$(cargo workbook scratch)"
        echo 'sentinel monitor shop 127.0.0.1 7100 2' > s.conf
        ha-server --port 7100 --pidfile 7100.pid > 7100.log &
        ha-server --port 7101 --replicaof 127.0.0.1 7100 > 7101.log &
        ha-server --port 7102 --requirepass secret > 7102.log &
        ha-server --port 7103 --cluster-enabled yes > 7103.log &
        ha-server s.conf --sentinel --port 7110 > 7110.log &
        for port in 7100 7101 7103 7110; do await PONG ha-cli -p $port PING; done
        await master_link_status:up ha-cli -p 7101 INFO
        await NOAUTH ha-cli -p 7102 PING"#;
    workbook.expect(first_terminal, &[]);
    assert!(workbook.processes().len() >= 5, "the five servers are running");
    let folder = "cd target/scratch-1";
    let expected = ["7103  master", "└─ 7101", "requires a password", "watches 7100", folder, folder];
    workbook.expect("cargo workbook cluster status; cargo workbook scratch --keep", &expected);
    let script = "
        cargo workbook cluster status --watch > screen & await watches cat screen
        cargo workbook cluster kill master; await 'connect to 7100' cat screen; kill -INT $!; wait
        cargo workbook cluster status | grep '^  7100 .* down'
        cargo workbook cluster down; cargo workbook cluster status";
    workbook.expect(script, &["7100 (process", "Stopped 4 servers", "No node is running"]);
    assert_eq!(workbook.processes(), []);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_server_outside_the_scratch_folders_is_neither_shown_nor_stopped() {
    let script = r#"
        ha-server --port 7000 > log & outsider=$!; await PONG ha-cli -p 7000 PING
        cargo workbook cluster status
        eval "$(cargo workbook scratch 2> /dev/null)"; touch 7000.log; echo $outsider > 7000.pid
        ha-server --port 7101 > 7101.log & await PONG ha-cli -p 7101 PING
        cargo workbook cluster status; cargo workbook cluster kill 7000 2> /dev/null || echo refused
        cargo workbook cluster down; ha-cli -p 7000 PING"#;
    let screen =
        Workbook::new().expect(script, &["No node is running", ":7101", "refused", "Stopped 1", "PONG"]);
    assert!(!screen.contains(":7000"), "{screen}");
}

#[test]
#[ignore = "uses the book's ports"]
fn a_server_on_the_port_of_a_crashed_node_is_drawn_only_if_it_runs_in_a_scratch_folder() {
    let script = r#"
        cargo workbook cluster up; cargo workbook cluster kill replica
        ha-server --port 7001 > log & await PONG ha-cli -p 7001 PING
        cargo workbook cluster status > screen; grep ':7001 .* down$' screen && echo hidden; cat screen
        kill $!; wait; mkdir -p target/scratch-1; cd target/scratch-1
        ha-server --port 7001 > 7001.log & await PONG ha-cli -p 7001 PING
        cargo workbook cluster status | grep ":7001 .* master.*(process $!)" && echo drawn"#;
    Workbook::new().expect(script, &["hidden", "replica is down, but another program", "drawn"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn the_clean_up_of_a_drill_or_a_test_leaves_the_servers_running() {
    let script = r#"
        eval "$(cargo workbook scratch)"; ha-server --port 7100 > 7100.log & await PONG ha-cli -p 7100 PING
        cargo workbook cluster down --after-input; WORKBOOK_NODES=elsewhere cargo workbook cluster down
        ha-cli -p 7100 PING"#;
    Workbook::new().expect(script, &["PONG"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_node_that_was_restarted_by_hand_is_shown_killed_and_stopped() {
    for folder in ["target/cluster/replica", "target/scratch-1"] {
        let workbook = Workbook::new();
        let script = format!(
            r#"by_hand() {{ ha-server --port 7001 --dir {folder} > log & await PONG ha-cli -p 7001 PING; }}
            cargo workbook cluster up; cargo workbook cluster kill replica; mkdir -p {folder}; by_hand
            cargo workbook cluster up | grep ":7001 .*(process $!)"
            cargo workbook cluster kill replica | grep "(process $!) has crashed"
            by_hand; cargo workbook cluster down"#
        );
        workbook.expect(&script, &[]);
        assert_eq!(workbook.processes(), []);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn the_child_that_saves_a_snapshot_is_stopped_but_is_not_a_server() {
    let workbook = Workbook::new();
    // Like Redis, this server has a child with the same name and folder, but without a port.
    let script = r#"
        mkdir -p target/scratch-1; cd target/scratch-1; ln -s "$(command -v bash)" redis-server; mkfifo pipe
        (./redis-server -c 'echo saving; read < pipe' & exec ha-server --port 7100) >> 7100.log &
        await PONG ha-cli -p 7100 PING; await saving cat 7100.log
        cargo workbook cluster status; cargo workbook cluster down"#;
    assert!(!workbook.expect(script, &["Stopped 1 server"]).contains("redis-server"));
    assert_eq!(workbook.processes(), []);
}

#[test]
#[ignore = "uses the book's ports"]
fn status_and_log_make_no_claim_about_the_members_of_ticket_server() {
    // `cargo test` at the root builds the test program, which has the same driver and needs no lab.
    let script = r#"
        ln -s "$(dirname "$WORKBOOK")/ticket-test-server" tools/ticket-server; test -e tools/ticket-server
        eval "$(cargo workbook scratch)"
        for member in 0 1 2; do ticket-server $member plain > 710$member.log & done
        for port in 7100 7101 7102; do await PONG ha-cli -p $port PING; done
        cargo workbook cluster status; cargo workbook cluster log
        cargo workbook cluster kill 7100; cargo workbook cluster status; cargo workbook cluster log
        ha-server --port 7110 > 7110.log & await Ready cat 7110.log
        cargo workbook cluster status; echo beside a node:; cargo workbook cluster log"#;
    let no_roles = "ticket-server does not log";
    let expected = [
        ["7100 (process", "is a member of ticket-server", no_roles],
        ["7101 (process", "7100 is down. To restart it", no_roles],
        ["Writes are accepted by 7110.", no_roles, "kill 7100"],
    ];
    let screen = Workbook::new().expect(script, expected.as_flattened());
    let (only_members, _) = screen.split_once("beside a node:").unwrap();
    for claim in ["Writes fail", "returns an error", "no failure", "No change of roles"] {
        assert!(!only_members.contains(claim), "{screen}");
    }
}

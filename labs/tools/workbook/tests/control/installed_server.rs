//! The reader's own Redis gets the flags that its release needs, and cannot break a drill.

use crate::workbook::Workbook;

/// Installs our node as a `redis-server` of this version. `check` is shell code that may refuse its flags.
fn install_redis(workbook: &Workbook, version: &str, check: &str) {
    let script = format!(
        r#"[ "$1" != --version ] || exec echo Redis server v={version}
        {check}
        exec ha-server "$@""#
    );
    workbook.install("redis-server", &script);
    workbook.install("redis-cli", r#"exec ha-cli "$@""#);
}

const NEEDS_FLAG: &str = r#"case "$*" in *bus-port-protected-mode\ no*) ;; *cluster-enabled*) exit 1;; esac"#;
const REFUSES_FLAG: &str = r#"case "$*" in *bus-port-protected-mode*) exit 1;; esac"#;
const REFUSES_CLUSTER: &str = r#"case "$*" in *cluster-enabled*) echo Bad directive; exit 1;; esac"#;

#[test]
#[ignore = "uses the book's ports"]
fn only_the_releases_that_need_it_get_the_flag_for_an_unprotected_bus() {
    for (version, check) in [("8.12.2", NEEDS_FLAG), ("8.8.0", REFUSES_FLAG)] {
        let workbook = Workbook::new();
        install_redis(&workbook, version, check);
        let script = r#"
            cargo workbook cluster up --shape cluster --with-redis; ha-cli -p 7001 CLUSTER INFO
            eval "$(cargo workbook scratch graduation-cluster)"; ha-cli -p 7211 PING"#;
        workbook.expect(script, &["cluster_state:ok", "PONG"]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_drill_replaces_an_installed_server_that_does_not_start() {
    let workbook = Workbook::new();
    install_redis(&workbook, "99.0.0", REFUSES_CLUSTER);
    let script = "! cargo workbook drill client --shape cluster true; cat target/cluster/trial.log";
    let notice = "The installed Redis 99.0.0 does not start (see target/cluster/trial.log), so the nodes run ha-server.\n";
    let screen = workbook.expect(script, &[notice, "Your program with ha-server", "Bad directive"]);
    assert!(!screen.contains("The drill itself failed"), "{screen}");

    // The same server still takes the roles in which it starts.
    workbook.expect("! cargo workbook drill client true", &["Your program with redis-server"]);
    assert_eq!(workbook.processes(), []);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_drill_replaces_an_installed_server_that_is_too_old_or_broken() {
    let workbook = Workbook::new();
    for (script, reason) in [
        ("echo Redis server v=6.2.6", "Redis 6.2.6 is older than version 7"),
        ("exit 1", "reports no version"),
    ] {
        workbook.install("redis-server", script);
        workbook.expect("! cargo workbook drill client true", &[reason, "Your program with ha-server"]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_server_that_the_reader_has_asked_for_is_never_replaced() {
    let workbook = Workbook::new();
    install_redis(&workbook, "99.0.0", REFUSES_CLUSTER);
    for command in [
        "drill client --shape cluster --server tools/redis-server true",
        "cluster up --shape cluster --with-redis",
    ] {
        let screen = workbook
            .expect(&format!("! cargo workbook {command}"), &["exited during startup", "Bad directive"]);
        assert!(!screen.contains("so the nodes run ha-server"), "{screen}");
    }
}

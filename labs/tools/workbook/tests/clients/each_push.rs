//! What each push checks: redis-py, lab 12's client, and wrappers that must not pass.

use std::assert_matches;
use std::fs;
use std::io::Read;
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};

use crate::drills::{self, Drill, Outcome};
use crate::{
    IOREDIS, PYTHON, SHAPES, Symptom, assert_passes_all, installed, rows, run_pattern_tests, start,
    start_node_script,
};

/// Redis, if redis-py is installed too.
fn server() -> Option<PathBuf> {
    installed(PYTHON).and(drills::redis())
}

/// Drills a Python script that has imported `fixed.py`.
fn start_script(server: &Path, shape: &str, faults: &str, script: &str) -> Drill {
    let script =
        format!("import sys; sys.path.append('labs/clients/redis-py')\nfrom fixed import *\n{script}");
    Drill::start("client", server, &["--shape", shape, "--fault", faults, PYTHON, "-c", &script])
}

/// Drills `fixed.py` with another `increment(key)`, whose body is `lines`.
fn start_with_increment(server: &Path, faults: &str, lines: &[&str]) -> Drill {
    let script = format!(
        "import socket\nclient = connect(connect_sentinel, connect_cluster)\n\
         def increment(key):\n {}\n\
         serve(client.get, increment)",
        lines.join("\n ")
    );
    start_script(server, "sentinel", faults, &script)
}

/// Drills `fixed.mjs` with `old` replaced by `new`.
fn start_changed_ioredis(server: &Path, faults: &str, old: &str, new: &str) -> Drill {
    let source = fs::read_to_string(drills::root().join("labs/clients/ioredis/fixed.mjs")).unwrap();
    assert!(source.contains(old), "{old}");
    start_node_script(server, faults, &source.replace(old, new))
}

fn assert_fails_with(Outcome { passes, screen }: Outcome, texts: &[&str]) {
    assert!(!passes && texts.iter().all(|text| screen.contains(text)), "expected {texts:?} in:\n{screen}");
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn fixed_redis_py_passes() {
    let Some(server) = server() else { return };
    let drill = |shape| start(&server, &format!("--shape {shape} {PYTHON} labs/clients/redis-py/fixed.py"));
    for (shape, outcome) in SHAPES.iter().zip(SHAPES.map(drill).map(Drill::finish)) {
        assert_passes_all(shape, &outcome);
    }
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn the_page_shows_the_report_of_default_redis_py() {
    let Some(server) = server() else { return };
    let args = format!("--shape cluster {PYTHON} labs/clients/redis-py/default.py");
    let Outcome { passes, screen } = start(&server, &args).finish();
    let page = fs::read_to_string(drills::root().join("book/src/application.md")).unwrap();
    let (_, shown) = page.split_once(&format!("$ cargo workbook drill client {args}\n…\n")).unwrap();
    let (shown, _) = shown.split_once("…\n```").unwrap();
    // Times and the number of errors differ between runs.
    let without_numbers = |text: &str| text.replace(|ch: char| ch.is_ascii_digit() || ch == ' ', "");
    assert!(!passes && without_numbers(&screen).contains(&without_numbers(shown)), "{screen}");
    assert_eq!(Vec::from_iter(rows(&screen).iter().map(|row| row.twice)), [1, 1, 0, 0, 0, 0, 0], "{screen}");
}

#[test]
#[ignore = "waits for real failovers"]
fn the_client_of_lab_12_lacks_only_a_second_seed() {
    let program = "target/debug/mini-client";
    let Some(server) = installed(program).and(drills::redis()) else { return };
    let screen = start(&server, &format!("--shape cluster {program}")).finish().screen;
    let rows = rows(&screen);
    let failed: Vec<&str> = rows.iter().filter(|row| !row.passes).map(|row| row.fault.as_str()).collect();
    assert_eq!((rows.len(), failed), (7, vec!["dead-seed"]), "{screen}");
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn a_safe_retry_hides_a_lost_reply_and_a_stall() {
    let Some(server) = server() else { return };
    let program = format!("{PYTHON} labs/clients/redis-py/safe_retry.py");
    let drill = |shape| start(&server, &format!("--shape {shape} --fault lost-reply,stall {program}"));
    for Outcome { passes, screen } in SHAPES.map(drill).map(Drill::finish) {
        assert!(passes, "{screen}");
        assert_eq!(Vec::from_iter(rows(&screen).iter().map(|row| row.errors)), [0, 0], "{screen}");
    }
}

#[test]
#[ignore = "needs redis-py and ioredis, and waits for real failovers"]
fn the_patterns_work_on_real_servers() {
    let Some(server) = installed(IOREDIS).and(server()) else { return };
    run_pattern_tests(&server);
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn false_replies_do_not_pass() {
    let Some(server) = server() else { return };
    let never_writes = start_with_increment(&server, "crash", &["return 1"]);
    let always_fails = start_with_increment(&server, "crash", &["return '(error) no'"]);
    let hides_errors = start_with_increment(
        &server,
        "crash",
        &["try: return client.incr(key)", "except Exception: return 1"],
    );
    let logs = start_with_increment(&server, "crash", &["print('sending')", "return client.incr(key)"]);
    assert_fails_with(never_writes.finish(), &["none of the drill's nodes has that key"]);
    assert_fails_with(always_fails.finish(), &["answers INCR with `(error) no`"]);
    assert_fails_with(hides_errors.finish(), &["✗ crash", "acknowledged, but never applied"]);
    assert_fails_with(logs.finish(), &["`sending`", "Logs belong on standard error"]);
}

#[test]
#[ignore = "needs redis-py, and waits for a stall"]
fn retries_that_would_give_up_during_a_long_stall_count_twice() {
    let Some(server) = server() else { return };
    let script = "import redis; SETTINGS['retry'] = Retry(NoBackoff(), 3, (redis.TimeoutError,))\n\
        client = connect(connect_sentinel, connect_cluster, connect_endpoint); serve(client.get, client.incr)";
    for drill in SHAPES.map(|shape| start_script(&server, shape, "stall", script)) {
        assert_fails_with(drill.finish(), &["✗ stall", "applied more than once"]);
    }
}

#[test]
#[ignore = "needs ioredis, and waits for real failovers"]
fn ioredis_must_turn_off_its_offline_queue_and_wait_for_a_connection() {
    let Some(server) = installed(IOREDIS).and(drills::redis()) else { return };
    let queues = start_changed_ioredis(&server, "stall,crash", "enableOfflineQueue: false,", "");
    let does_not_wait = start_changed_ioredis(&server, "crash", "return ready(", "return (");
    // The stalled master also applies a write that has failed, but it had received that before the error.
    assert_fails_with(queues.finish(), &["✓ stall", "✗ crash", "but was applied later"]);
    let Outcome { passes, screen } = does_not_wait.finish();
    assert!(passes && screen.contains("Errors before the fault"), "{screen}");
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn a_client_without_a_timeout_for_the_sentinels_hangs_when_a_machine_dies() {
    let Some(server) = server() else { return };
    let script = "group = connect(lambda addresses: Sentinel(addresses, 0, {'socket_timeout': None}), None)\n\
        client = group.master_for('mymaster', **SETTINGS); serve(client.get, client.incr)";
    let outcome = start_script(&server, "sentinel", "freeze,machine", script).finish();
    assert_fails_with(outcome, &["✓ freeze", "✗ machine", "printed no reply", "on each sentinel"]);
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn an_open_connection_to_an_endpoint_stays_with_the_old_master() {
    let Some(server) = server() else { return };
    let args = format!("--shape endpoint --fault planned {PYTHON} labs/clients/redis-py/default.py");
    assert_fails_with(start(&server, &args).finish(), &["✗ planned", "ReadOnlyError", "not within 20 s"]);
}

#[test]
#[ignore = "needs redis-py, and waits for a real failover"]
fn writes_that_are_queued_while_an_endpoint_refuses_connections_do_not_pass() {
    let Some(server) = server() else { return };
    // Like node-redis, this keeps its queue while connections are refused, and empties it once one opens.
    let script = "import socket\n\
        address = connect(None, None, lambda addresses: addresses[0]); queue = []\n\
        def increment(key):\n queue.append(key)\n \
        try: socket.create_connection(address).close()\n \
        except ConnectionRefusedError: return '(error) queued'\n \
        keys = queue.copy(); queue.clear()\n \
        with connect_endpoint([address]) as client: return [client.incr(key) for key in keys][-1]\n\
        serve(connect_endpoint([address]).get, increment)";
    let outcome = start_script(&server, "endpoint", "crash", script).finish();
    assert_fails_with(outcome, &["✗ crash", "but was applied later"]);
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn a_frozen_master_that_is_resumed_gives_no_verdict() {
    let Some(server) = server() else { return };
    let script = "import os, signal\n\
        client = connect(None, None, connect_endpoint); pid = client.info()['process_id']\n\
        def increment(key):\n try: return client.incr(key)\n except Exception: os.kill(pid, signal.SIGCONT); raise\n\
        serve(client.get, increment)";
    assert_fails_with(
        start_script(&server, "endpoint", "freeze", script).finish(),
        &["Run this fault again"],
    );
}

#[test]
fn a_wrong_command_line_is_refused_before_any_node_starts() {
    for (args, message) in [
        ("--shape cluster", "name your program"),
        ("--fault migration app", "it needs --shape cluster"),
        ("--shape cluster --fault machine app", "it needs --shape sentinel"),
        ("--shape endpoint --fault dead-seed app", "an endpoint has only one address"),
        ("app --fault=crash", "--fault=crash comes after your command"),
    ] {
        assert_fails_with(start(Path::new("no-such-server"), args).finish(), &[message]);
    }
}

#[test]
#[ignore = "needs Redis"]
fn a_program_that_reads_another_server_gets_no_write() {
    let Some(server) = drills::redis() else { return };
    for (reply, message) in [
        ("(nil)", "may be connected to another server"),
        ("(error) no", "keeps answering"),
        ("Connected to Redis", "Logs belong on standard error"),
    ] {
        let script = format!("while read -r command key; do echo \"got $command\" >&2; echo '{reply}'; done");
        let outcome = Drill::start("client", &server, &["sh", "-c", &script]).finish();
        assert!(!outcome.screen.contains("INCR"), "{}", outcome.screen);
        assert_fails_with(outcome, &[message, "got GET"]);
    }
}

#[test]
#[ignore = "needs redis-py, and waits for real failovers"]
fn a_program_that_exits_or_hangs_is_a_result_and_is_started_again() {
    let Some(server) = server() else { return };
    let on_error = |action: &str| {
        let lines = ["try: return client.incr(key)", &format!("except Exception: {action}")];
        start_with_increment(&server, "lost-reply,dead-seed", &lines)
    };
    let (exits, hangs) = (on_error("sys.exit('I give up')"), on_error("sys.stdin.read()"));
    let missing_library = Drill::start("client", &server, &[PYTHON, "-c", "import no_such_library"]);
    assert_fails_with(missing_library.finish(), &["before the fault", "No module named 'no_such_library'"]);
    for (drill, symptom, text) in [
        (exits, Symptom::Exits, "I give up"),
        (hangs, Symptom::Hangs, "no reply for 20 s.\n    It may recover later, but not within 20 s"),
    ] {
        let outcome = drill.finish();
        let rows = rows(&outcome.screen);
        assert!(rows.len() == 2 && rows[0].recovery == Err(symptom) && rows[1].passes, "{}", outcome.screen);
        assert_fails_with(outcome, &[text]);
    }
}

#[test]
#[ignore = "needs redis-py"]
fn neither_a_frozen_master_nor_the_program_outlives_the_drill() {
    let Some(server) = server() else { return };
    for signal in ["-INT", "-KILL"] {
        // At its first error, the program connects to this listener, and hangs.
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let port = listener.local_addr().unwrap().port();
        let hang = format!("except Exception: socket.create_connection(('127.0.0.1', {port})).recv(1)");
        let mut drill = start_with_increment(&server, "freeze", &["try: return client.incr(key)", &hang]);
        let mut connections = vec![listener.accept().unwrap().0];
        let nodes = drill.ports.clone().take(6);
        connections.extend(nodes.map(|port| TcpStream::connect(("127.0.0.1", port)).unwrap()));
        assert!(supervisor::signal(drill.child.id(), signal));
        drill.child.wait().unwrap();
        for mut connection in connections {
            connection.set_read_timeout(Some(std::time::Duration::from_secs(60))).unwrap();
            let end = connection.read_to_end(&mut Vec::new()).map_err(|error| error.kind());
            assert_matches!(end, Ok(0) | Err(std::io::ErrorKind::ConnectionReset), "{signal}");
        }
    }
}

//! Lines that Redis 8.12 and Valkey 9.2 have added or reworded, and the ways in which a start can fail.

use super::{account, log, read};
use crate::Reader;

const BUS_REFUSED: &str = "\n*** FATAL CONFIG FILE ERROR (Redis 8.12.2) ***\n\
                           cluster-bus-port-protected-mode is enabled but tls-cluster is disabled, which …\n";

const BAD_DIRECTIVE: &str = "\n*** FATAL CONFIG FILE ERROR (Version 9.2.2) ***\n\
                             Reading the configuration file, at line 4\n\
                             >>> 'requirepas s3cret'\n\
                             Bad directive or wrong number of arguments\n";

fn warnings(role: char, lines: &[(u32, &str)]) -> String {
    log(role, lines).replace(" * ", " # ")
}

#[test]
fn a_refused_configuration_is_reported_although_its_lines_have_no_time() {
    let logs = [("7000.log", BUS_REFUSED.repeat(3)), ("7001.log", BUS_REFUSED.to_owned())];
    assert!(read(&logs).has_lines());
    let text = account(&logs);
    assert!(
        text.contains("7000.log and 7001.log") && text.contains("troubleshooting.html#bus-port"),
        "{text}"
    );
    assert_eq!(text.matches("cluster-bus-port-protected-mode is enabled").count(), 1, "{text}");
    assert!(!text.contains("could not be read") && !text.contains("no failure"), "{text}");
}

#[test]
fn each_container_keeps_its_own_reason_and_no_value_is_shown() {
    let wrappers: [fn(&str, &str) -> String; 4] = [
        |name, line| format!("{name}  | {line}\n"),
        |name, line| format!("Jan 02 21:03:28 {name} redis-server[812]: {line}\n"),
        |name, line| format!("[pod/{name}/redis] 2027-01-02T21:03:28.472554652Z {line}\n"),
        |name, line| format!("{}\n", serde_json::json!({ "log": line, "pod_name": name })),
    ];
    for wrap in wrappers {
        let mut lines: Vec<_> = BAD_DIRECTIVE.lines().map(|line| wrap("cache-0", line)).collect();
        for (index, line) in BUS_REFUSED.lines().enumerate() {
            lines.insert(2 * index + 1, wrap("cache-10", line));
        }
        let text = account(&[("-", lines.concat())]);
        let sentence_of = |name| text.lines().find(|line| line.contains(name)).expect(&text);
        assert!(sentence_of("cache-0").contains("requirepas: “Bad directive"), "{text}");
        assert!(sentence_of("cache-10").contains("“cluster-bus-port"), "{text}");
        assert!(!text.contains("s3cret"), "{text}");
    }
}

#[test]
fn a_report_that_is_cut_off_takes_no_later_line_for_its_reason() {
    let later = log('M', &[(1, "Configuration loaded")]) + "Starting the container\n";
    let text = account(&[("a", format!("*** FATAL CONFIG FILE ERROR (Redis 8.12.2) ***\n{later}"))]);
    assert!(text.contains("an error in its configuration.") && !text.contains("container"), "{text}");
}

#[test]
fn a_failed_start_is_an_exit() {
    for message in [
        "Sentinel config dir /conf is not writable: Permission denied. Exiting...",
        "Sentinel config dir /conf cannot be synced: Invalid argument. Exiting...",
        "Sentinel needs config file on disk to save state. Exiting...",
        "FATAL: Data file was created with a Redis server configured to handle more than 1 databases. Exiting",
        "FATAL: pre-load from AOF failed! (/backup/a.manifest) No such file or directory",
        "Invalid preload-file configuration: x. Exiting.",
        "Critical error while loading ACL roles. Exiting.",
        "Aborting Valkey startup because of ACL errors: users.acl:1: Syntax error",
        "Module Configuration detected without loadmodule directive or no ApplyConfig call: aborting",
        "Can't load module from /a.so: failed to open the module library. Server aborting.",
        "Failed opening Unix socket: Unix socket /run/a.sock is already in use",
    ] {
        let text = account(&[("a", warnings('M', &[(1, message)]))]);
        assert!(text.contains("exited with an error"), "{text}");
    }
}

#[test]
fn the_warnings_of_a_healthy_node_are_not_shown() {
    let lines = [
        (1, "WARNING: the cluster bus port is not authenticated: 'tls-cluster' is disabled"),
        (2, "Missing implement of connection type tls"),
        (3, "Event loop cycle off-CPU (blocked): took 38893us, 37970us off-CPU, 0 commands"),
        (4, "Slow command off-CPU: took 40918us, at least 37419us off-CPU (up to 37441us)"),
    ];
    let text = account(&[("a", warnings('M', &lines))]);
    assert!(text.contains("These logs show no failure") && !text.contains("Warnings"), "{text}");
}

#[test]
fn a_long_stall_is_shown_with_its_entry() {
    for stall in [
        "Event loop cycle off-CPU: took 6100000us, 6090000us off-CPU, 0 commands, \
         0 involuntary / 0 voluntary context switches",
        "Slow command off-CPU (starvation): took 6100000us, at least 6090000us off-CPU (up to 6090100us), \
         41 involuntary / 0 voluntary context switches",
    ] {
        let text = account(&[("a", warnings('M', &[(7, stall)]))]);
        assert!(text.contains(stall) && text.contains("troubleshooting.html#off-cpu"), "{text}");
    }
}

#[test]
fn a_node_that_has_preloaded_a_file_is_not_empty() {
    let start = |loaded| {
        account(&[(
            "a",
            log('M', &[(1, "Server initialized"), (1, loaded), (1, "Ready to accept connections")]),
        )])
    };
    assert!(start("RDB age 5 seconds").contains("without data"));
    assert!(!start("DB pre-loaded from rdb file: /backup/a.rdb: 0.001 seconds").contains("without data"));
}

#[test]
fn a_reworded_failure_still_breaks_the_link() {
    for failure in [
        "Error writing the received RDB to the DB dump file needed for PRIMARY <-> REPLICA synchronization",
        "Error finalizing the received RDB on disk during PRIMARY <-> REPLICA sync",
        "Primary connection lost while streaming local replication buffer: Broken pipe",
    ] {
        let mut reader = Reader::default();
        reader.read("a", warnings('S', &[(1, failure)]).as_bytes()).unwrap();
        assert!(reader.entries[0].event.is_link_failure(), "{failure}");
    }
}

#[test]
fn a_notice_that_explains_a_failure_is_shown() {
    for notice in [
        "Failover election for epoch 7 cannot reach quorum 2 (ACKs 0, NACKs 1, dead voters 1)",
        "Disconnecting from primary to renegotiate replication compression (now lz4)",
        "Import task 1f is not retried, not enough good replicas",
    ] {
        let text = account(&[("a", log('S', &[(1, notice)]))]);
        assert!(text.contains(notice), "{text}");
    }
}

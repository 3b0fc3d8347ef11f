//! The files in `pasted` are the output and the configuration files of real servers.

use core_types::Rng;
use serde_json::{Value, json};

use crate::requests::{fresh, read, text};

const SERVERS: [&str; 3] = ["redis-7", "redis-8", "valkey-9"];
const PASSWORD: &str = "s3cret-word";

fn sample(server: &str, kind: &str) -> String {
    let path = format!("{}/tests/play/pasted/{server}-{kind}.txt", env!("CARGO_MANIFEST_DIR"));
    std::fs::read_to_string(path).expect("a sample")
}

fn paste(texts: &[&str]) -> String {
    let answer = fresh(&json!({ "version": 1, "paste": texts }));
    assert!(!answer.contains(PASSWORD), "{answer}");
    answer
}

fn hosts(deployment: &Value) -> Vec<String> {
    let hosts = deployment["hosts"].as_array().expect("a list").iter();
    hosts.map(|host| format!("{}: {}", text(host, "name"), text(host, "role"))).collect()
}

#[test]
fn the_files_of_real_servers_become_scenes_however_they_are_pasted() {
    let save = "3600 1 300 100 60 10000";
    let cluster = "redis-1: cluster master, redis-2: cluster master, redis-3: cluster master, \
                   redis-4: cluster replica of redis-2";
    let group = "redis-1: master, redis-2: replica of redis-1, s1: sentinel, s2: sentinel, s3: sentinel";
    let group_settings = json!({ "quorum": "2", "down-after-milliseconds": "5000", "appendonly": "yes",
                                 "min-replicas-to-write": "1", "save": save });
    let cluster_settings = json!({ "cluster-node-timeout": "5000", "save": save });
    for (kind, expected, settings) in
        [("cluster", cluster, cluster_settings), ("sentinel", group, group_settings)]
    {
        let scene = json!({ "production": true, "hosts": expected.split(", ").collect::<Vec<_>>() });
        read(&fresh(&json!({ "version": 1, "scene": scene, "settings": settings, "until": 0 })));
        for seed in 0..30 {
            let (mut rng, clean) = (Rng::new(seed), sample(SERVERS[seed as usize % 3], kind));
            let noise = ["", " ", "\r", "\n", "\n# a comment", "\ns3cret-word", "\nloadmodule /x.so", "\n\t"];
            let noisy = |line| format!("{line}{}\n", rng.pick(&noise).expect("some noise"));
            let noisy: String = clean.lines().map(noisy).collect();
            let deployment = read(&paste(&[noisy.as_str(), &clean][..=seed as usize % 2]));
            assert_eq!(hosts(&deployment).join(", "), expected, "seed {seed}");
            assert_eq!(
                (text(&deployment, "kind"), &deployment["settings"]),
                (kind, &settings),
                "seed {seed}"
            );
        }
    }
}

#[test]
fn ambiguous_and_damaged_text_gets_an_error_that_names_the_cause() {
    let (cluster, group) = (sample("redis-8", "cluster"), sample("redis-8", "sentinel"));
    let many: String = (1..=30).map(|port| format!("slave{port}:ip=::1,port={port}\n")).collect();
    let cases: [(&[&str], &str); 10] = [
        (&["hello"], "No line"),
        (&[&"\n".repeat(1 << 20), "x"], "1 MB"),
        (&[&many], "more than 30"),
        (&[&cluster, &group], "mixes"),
        (&[&cluster.replace(" 5461-10922", "")], "10922 slots"),
        (&[&cluster[..70]], "Line 1 is not a valid line of CLUSTER NODES"),
        (&["appendonly yes\nappendonly no", "appendonly yes"], "Lines 2 and 3 disagree about appendonly"),
        (&["\nappendonly s3cret-word"], "Line 2 is not a valid line of redis.conf"),
        (&[&group, "sentinel monitor other ::1 6379 2"], "second master"),
        (&["role:master\nconnected_slaves:0\nsentinel monitor shop redis.example 6379 2"], "not listed"),
    ];
    for (texts, expected) in cases {
        let answer = paste(texts);
        assert!(answer.contains("\"error\"") && answer.contains(expected), "{expected}: {answer}");
    }
}

#[test]
fn a_later_paste_overrides_an_earlier_one() {
    let answer = read(&paste(&["appendonly no", "#paste earlier\nappendonly yes\nappendfsync always"]));
    assert_eq!(answer["settings"], json!({ "appendonly": "no", "appendfsync": "always" }));
    assert_eq!(answer["warnings"], json!([{ "code": "corrected", "names": ["appendonly"] }]));
}

#[test]
fn a_password_in_a_reply_is_dropped_and_the_next_setting_is_read() {
    for reply in [
        "requirepass\ns3cret-word\nappendonly\nyes",
        "1) \"masterauth\"\n2) \"s3cret-word\"\n3) \"appendonly\"\n4) \"yes\"",
        "1# \"masterauth\" => \"s3cret-word\"\n2# \"appendonly\" => \"yes\"",
        r#"{"requirepass":"s3cret-word","appendonly":"yes"}"#,
    ] {
        assert_eq!(read(&paste(&[reply]))["settings"], json!({ "appendonly": "yes" }), "{reply}");
    }
}

/// A setting in a file, and in three forms of the reply to `CONFIG GET`, each followed by `appendonly yes`.
fn forms(name: &str, value: &str) -> [String; 4] {
    [
        format!("{name} {}\nappendonly yes", if value.is_empty() { "\"\"" } else { value }),
        format!("{name}\n{value}\nappendonly\nyes"),
        format!("1) \"{name}\"\n2) \"{value}\"\n3) \"appendonly\"\n4) \"yes\""),
        json!([name, value, "appendonly", "yes"]).to_string(),
    ]
}

#[test]
fn a_newer_setting_that_changes_a_failover_gets_a_warning() {
    for (name, value, warned) in [
        ("cluster-replica-no-failover", "if-empty", "cluster-replica-no-failover if-empty"),
        ("cluster-slave-no-failover", "IF-EMPTY", "cluster-replica-no-failover if-empty"),
        ("cluster-replica-priority", "5", "cluster-replica-priority"),
        ("cluster-manual-failover-timeout", "100", "cluster-manual-failover-timeout"),
        ("shutdown-on-sigterm", "nosave force now failover", "shutdown-on-sigterm failover"),
        ("preload-file", "rdb:/s3cret-word", "preload-file"),
    ] {
        for form in forms(name, value) {
            let answer = read(&paste(&[&form]));
            assert_eq!(answer["warnings"], json!([{ "code": "not-modelled", "names": [warned] }]), "{form}");
            assert_eq!(answer["settings"], json!({ "appendonly": "yes" }), "{form}");
        }
    }

    let nodes = sample("valkey-9", "cluster").replacen(",tls-port=0", ",replica-priority=5,tls-port=0", 1);
    assert!(paste(&[&nodes]).contains(r#"{"code":"not-modelled","names":["cluster-replica-priority"]}"#));
}

#[test]
fn a_newer_setting_without_that_effect_disturbs_nothing() {
    for (name, value) in [
        ("cluster-replica-priority", "0"),
        ("preload-file", ""),
        ("shutdown-on-sigterm", "save"),
        ("io-threads-client-types", "replica"),
        ("tls-alt-key-file-pass", PASSWORD),
    ] {
        for form in forms(name, value) {
            let answer = read(&paste(&[&form]));
            assert_eq!(answer["warnings"], json!([]), "{form}");
            assert_eq!(answer["settings"], json!({ "appendonly": "yes" }), "{form}");
            assert_eq!(answer["ignored"][0]["name"], name, "{form}");
        }
    }
}

#[test]
fn a_newer_directive_that_our_node_accepts_is_recognised() {
    let answer = read(&paste(&["appendonly yes\nset-max-listpack-entries 128"]));
    assert_eq!(answer["ignored"][0]["why"], "not-modelled");
}

#[test]
fn a_sample_that_is_cut_off_gets_either_hosts_or_an_error() {
    for kind in ["cluster", "sentinel"] {
        let whole = sample("valkey-9", kind);
        for end in (0..whole.len()).step_by(7) {
            let answer = paste(&[&whole[..end]]);
            assert!(answer.contains("\"error\"") != answer.contains("\"hosts\""), "{answer}");
        }
    }
}

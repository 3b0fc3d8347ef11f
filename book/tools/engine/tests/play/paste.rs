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

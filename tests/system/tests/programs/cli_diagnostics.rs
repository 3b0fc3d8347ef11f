//! Compares the inspection tools of `ha-cli` and `redis-cli` on the same data, on both kinds of server.

use std::process::Command;

use system::cluster::Cluster;
use system::fake_master::FakeMaster;
use system::{Kind, Server, both, ha_cli, redis_tool_or_skip, timeout, wait};

use crate::cli::{each_case, run_on};

/// A data set with one clearly biggest key of each type, and names that have to be quoted.
fn fill(server: &Server) {
    let (mut client, long) = (server.client(), "x".repeat(5000));
    for number in 0..300 {
        client.run(&format!("SET plain:{number} {number}"));
        client.run(&format!("RPUSH list:{} {number}", number % 7));
        client.run(&format!("SADD set:{} {number}", number % 11));
        client.run(&format!("HSET hash:{} f{number} {number}", number % 5));
        client.run(&format!("ZADD zset:{} {number} m{number}", number % 3));
    }
    client.run(&format!("SET long {long}"));
    client.run("RPUSH list:3 a b c d e f");
    client.run("SADD set:4 a b c d e f");
    client.run("HSET hash:2 a 1 b 2 c 3");
    client.run("ZADD zset:1 1 a 2 b 3 c");
    client.run(r#"SET "a \"name\"" 1"#);
}

#[test]
fn key_scans_match_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    for kind in [Kind::Ours, Kind::Redis] {
        // Count every access. By default, the counter grows at random, and decays between two runs.
        let exact = ["--maxmemory-policy", "allkeys-lfu", "--lfu-log-factor", "0", "--lfu-decay-time", "0"];
        let server = Server::start(kind, &exact);
        fill(&server);
        server.client().run_all(vec!["GET plain:77".to_owned(); 500]);
        each_case("key scans", |args, _| {
            let [ours, theirs] = [&ha_cli(), &real].map(|program| run_on(&server, program, args, ""));
            // Sort the lines, because redis-cli lists the types without keys in random order.
            let sorted = |text: &str| {
                let mut lines: Vec<String> = text.lines().map(str::to_string).collect();
                lines.sort();
                lines
            };
            assert_eq!(sorted(&ours.0), sorted(&theirs.0), "{kind:?} {args:?}");
            assert_eq!(ours.2, theirs.2, "{kind:?} {args:?}");
        });
        let (found, ..) = run_on(&server, &ha_cli(), &["--hotkeys"], "");
        let hottest = found.lines().find(|line| line.starts_with("hot key found")).expect("a hot key");
        assert!(hottest.ends_with("\"plain:77\""), "{found}");
    }
}

#[test]
fn the_hotkeys_option_requires_an_lfu_policy_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    server.run("SET k v");
    let [ours, theirs] = [&ha_cli(), &real].map(|program| run_on(&server, program, &["--hotkeys"], ""));
    assert_eq!((ours.0.trim_end(), ours.2), (theirs.0.trim_end(), false));
    assert!(!theirs.2);
}

#[test]
fn key_scans_count_the_keys_of_a_cluster_replica() {
    for kind in both() {
        let cluster = Cluster::with_replicas(&[kind; 3], &[kind], &["--maxmemory-policy", "allkeys-lfu"]);
        let (master, replica) = (&cluster.servers[0], &cluster.servers[3]);
        (0..50).for_each(|number| master.ok(&format!("SET {{b}}:{number} v")));
        replica.wait_for_offset_of(master);
        for option in ["--bigkeys", "--memkeys", "--hotkeys"] {
            let (output, errors, succeeded) = run_on(replica, &ha_cli(), &[option], "");
            assert!(succeeded && output.contains("Sampled 50 keys"), "{kind:?} {option}: {output}{errors}");
        }
    }
}

#[test]
fn a_refused_command_fails_the_tool_instead_of_yielding_a_result() {
    let server = Server::start(Kind::Ours, &[]);
    server.ok("SET k v");
    for (command, option) in [
        ("type", "--bigkeys"),
        ("strlen", "--bigkeys"),
        ("memory", "--memkeys"),
        ("dbsize", "--memkeys"),
        ("object", "--hotkeys"),
        ("scan", "--scan"),
        ("info", "--stat"),
        ("ping", "--latency"),
    ] {
        server.ok(&format!("ACL SETUSER default +@all -{command}"));
        let (output, errors, succeeded) = run_on(&server, &ha_cli(), &[option], "");
        let is_reported = !succeeded && errors.contains("NOPERM") && !output.contains("Sampled");
        assert!(is_reported, "{option} without {command}: {output}{errors}");
    }
}

#[test]
fn a_refused_handshake_stops_a_tool_as_in_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &["--databases", "1"]);
    server.ok("SET k v");
    for handshake in [&["-n", "3"][..], &["--user", "nobody", "--pass", "wrong", "--no-auth-warning"]] {
        for option in ["--scan", "--bigkeys", "--pipe"] {
            let args = [handshake, &[option]].concat();
            let [ours, theirs] =
                [&ha_cli(), &real].map(|program| run_on(&server, program, &args, "SET piped v\r\n"));
            assert_eq!(ours, theirs, "{args:?}");
            assert_eq!((ours.2, server.size()), (false, 1), "{args:?}");
        }
    }
}

#[test]
fn latency_mode_prints_one_line_when_piped() {
    let server = Server::start(Kind::Ours, &[]);
    let (line, _, succeeded) = run_on(&server, &ha_cli(), &["--latency", "-i", "0.2"], "");
    let numbers: Vec<f64> = line.split_whitespace().map(|word| word.parse().expect("a number")).collect();
    let [min, max, average, count] = numbers[..] else { panic!("{line:?}") };
    assert!(succeeded && min <= average && average <= max && count >= 1.0, "{line:?}");
}

#[test]
fn latency_mode_has_the_output_formats_of_redis_cli() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    for style in ["--raw", "--csv", "--json"] {
        let [ours, theirs] = [&ha_cli(), &real].map(|program| {
            run_on(&server, program, &["--latency", "-i", "0.01", style], "").0.replace(char::is_numeric, "")
        });
        assert_eq!(ours, theirs, "{style}");
    }
}

#[test]
fn scan_prints_binary_keys_as_redis_cli_does() {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    let server = Server::start(Kind::Ours, &[]);
    server.client().call(&[&b"SET"[..], b"key\xff", b"v"]);
    for style in ["--raw", "--no-raw"] {
        let args = ["-p", &server.port_text(), "--scan", style];
        let [ours, theirs] =
            [&ha_cli(), &real].map(|program| timeout::output(Command::new(program).args(args)));
        assert_eq!(ours, theirs, "{style}");
    }
}

#[test]
fn scan_pauses_between_any_two_batches() {
    let (sender, arrivals) = std::sync::mpsc::channel();
    let server = FakeMaster::start(move |command| {
        sender.send(wait::now()).ok()?;
        let cursor = if command == "SCAN 0" { 1 } else { 0 };
        Some(format!("*2\r\n$1\r\n{cursor}\r\n*0\r\n").into())
    });
    let (text, _) = timeout::run(&ha_cli(), &["-p", &server.port().to_string(), "--scan", "-i", "0.5"]);
    let [first, second] = Vec::from_iter(arrivals.try_iter())[..] else { panic!("{text}") };
    assert!((second - first).as_millis() >= 500);
}

//! `ha-cli --cluster` looks after clusters of real servers, and `redis-cli --cluster check` agrees with it.

use std::path::Path;
use std::process::{Child, Command};

use system::cluster::{as_seen_by, manage, try_manage};
use system::topology::together;
use system::{Cluster, Kind, Server, both, bounded, free_port, ha_cli, redis_tool_or_skip, wait};

/// Runs `ha-cli --cluster …`, which must succeed; what it printed.
fn succeed(line: &str) -> String {
    manage(&ha_cli(), line)
}

/// Runs `ha-cli --cluster …`, which must fail with these words.
fn fail(line: &str, complaint: &str) {
    let (text, well) = try_manage(&ha_cli(), line);
    assert!(!well && text.contains(complaint), "{line}: {text}");
}

/// Runs `--cluster …` of either program, and answers no question.
fn run(program: &Path, line: &str) -> (String, bool) {
    let (text, well) = bounded::run(program, &format!("--cluster {line}").split(' ').collect::<Vec<_>>());
    (without_colours(&text), well)
}

/// Both programs find nothing wrong, and all nodes serve: one that was alone for a moment serves again a little later.
fn is_in_order(nodes: &Cluster) {
    nodes.check();
    nodes.servers.iter().for_each(|server| server.wait_for_state("ok"));
}

/// The slots in `5` or `5-9`.
fn slots_in(range: &str) -> std::ops::RangeInclusive<usize> {
    let (first, last) = range.split_once('-').unwrap_or((range, range));
    first.parse().expect("a slot")..=last.parse().expect("a slot")
}

/// How many slots each server claims.
fn slots(nodes: &Cluster) -> Vec<usize> {
    let own = nodes.servers.iter().map(|server| as_seen_by(server, server).expect("it knows itself"));
    own.map(|node| node.slots.iter().flat_map(|range| slots_in(range)).count()).collect()
}

/// Writes keys with a line for each through `ha-cli -c`, which learns where they belong.
fn write(nodes: &Cluster, keys: usize) {
    let lines: String = (0..keys).map(|number| format!("SET key:{number} value:{number}\n")).collect();
    let (text, well) = feed(&["-c", "-p", &nodes.servers[0].port_text()], &lines);
    let wrong: Vec<&str> = text.lines().filter(|line| *line != "OK").take(5).collect();
    assert!(well && text.lines().count() == keys && wrong.is_empty(), "not all are OK: {wrong:?}");
}

/// Every key is there, once, with its value.
fn holds_all(nodes: &Cluster, keys: usize) {
    let masters = nodes.servers.iter().filter(|server| server.info("role") == "master");
    assert_eq!(masters.map(Server::size).sum::<i64>(), keys as i64, "keys are missing, or in two places");
    let lines: String = (0..keys).map(|number| format!("GET key:{number}\n")).collect();
    let (text, _) = feed(&["-c", "-p", &nodes.servers[0].port_text()], &lines);
    let expected: String = (0..keys).map(|number| format!("value:{number}\n")).collect();
    assert!(text == expected, "a value is not what was written");
}

/// `ha-cli` with this input.
fn feed(args: &[&str], input: &str) -> (String, bool) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(file.path(), input).expect("it can be written");
    let stdin = std::fs::File::open(file.path()).expect("it is there");
    let output = bounded::output(Command::new(ha_cli()).args(args).stdin(stdin));
    let text = String::from_utf8_lossy(&output.stdout).into_owned();
    // Where it was redirected to, before it knew better, is not what is asked here.
    let lines = text.split_inclusive('\n').filter(|line| !line.starts_with("-> "));
    (lines.collect(), output.status.success())
}

/// `redis-cli` colours its output wherever it goes.
fn without_colours(text: &str) -> String {
    let mut parts = text.split("\x1b[");
    let first = parts.next().unwrap_or_default().to_owned();
    parts.fold(first, |plain, part| plain + part.split_once('m').map_or("", |(_, rest)| rest))
}

/// Both kinds of server, as far as they can be had. `redis-cli` has to be there in any case.
fn each_kind(scenario: impl Fn(Kind, &Path) + Sync) {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    together(both(), |kind| scenario(*kind, &real));
}

#[test]
fn a_cluster_lives_its_life() {
    each_kind(|kind, real| {
        let mut nodes = Cluster::apart(&[kind; 6], &[]);
        let first = nodes.place(0);
        let text = succeed(&format!("create {} --cluster-replicas 1", nodes.places()));
        assert!(text.contains("Master[2] -> Slots 10923 - 16383"), "{text}");
        is_in_order(&nodes);
        write(&nodes, 1000);

        for command in ["check", "info"] {
            let line = format!("{command} {first}");
            assert_eq!(run(&ha_cli(), &line), (run(real, &line).0, true), "{command}");
        }

        let (third, from, to) = (nodes.place(2), nodes.id(0), &nodes.id(1)[..12]);
        let text =
            succeed(&format!("reshard {third} --cluster-from {from} --cluster-to {to} --cluster-slots 150"));
        assert!(text.contains("[OK] 150 slots and "), "{text}");
        is_in_order(&nodes);
        holds_all(&nodes, 1000);
        assert_eq!(slots(&nodes)[..3], [5311, 5612, 5461]);

        let text = succeed(&format!("rebalance {first}"));
        assert!(text.contains("Total weight = 3.00"), "{text}");
        is_in_order(&nodes);
        assert!(slots(&nodes)[..3].iter().all(|count| (5461..=5463).contains(count)), "{:?}", slots(&nodes));
        let text = succeed(&format!("rebalance {first}"));
        assert!(text.contains("No rebalancing needed!"), "{text}");

        for flag in ["", " --cluster-slave"] {
            nodes.servers.push(Server::start_member(kind, &[]));
            let text = succeed(&format!("add-node {} {first}{flag}", nodes.place(nodes.servers.len() - 1)));
            assert!(text.contains("[OK] New node added correctly."), "{text}");
            is_in_order(&nodes);
        }
        // The new replica went to the master that had none.
        let new_master = nodes.id(6);
        nodes.wait_until_all_report(7, |node| node.master.as_ref() == Some(&new_master));
        succeed(&format!("rebalance {first} --cluster-use-empty-masters --cluster-weight {new_master}=0.02"));
        is_in_order(&nodes);
        // 16384 slots, a fiftieth of a share out of 3.02, and perhaps what rounding left over.
        assert!((108..=110).contains(&slots(&nodes)[6]), "{:?}", slots(&nodes));
        holds_all(&nodes, 1000);

        fail(&format!("del-node {first} {new_master}"), "is not empty! Reshard data away and try again.");
        succeed(&format!("del-node {first} {}", nodes.id(7)));
        succeed(&format!("rebalance {first} --cluster-weight {new_master}=0"));
        succeed(&format!("del-node {first} {new_master}"));
        nodes.servers.truncate(6);
        is_in_order(&nodes);
        holds_all(&nodes, 1000);

        let text = succeed(&format!("call {first} --cluster-only-masters PING"));
        assert_eq!(text.matches(": PONG").count(), 3, "{text}");
    });
}

/// A master that has just joined refuses keys for about two seconds.
#[test]
fn a_reshard_right_after_add_node_waits_for_the_new_node() {
    let mut nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    let first = nodes.place(0);
    nodes.servers[0].ok("SET {06S}a 1");
    nodes.servers.push(Server::start_member(Kind::Ours, &[]));
    succeed(&format!("add-node {} {first}", nodes.place(3)));

    // An unfinished migration to a node without slots keeps it from being removed.
    nodes.servers[3].ok(&format!("CLUSTER SETSLOT 0 IMPORTING {}", nodes.id(0)));
    fail(&format!("del-node {first} {}", nodes.id(3)), "has open slots");
    nodes.servers[3].ok("CLUSTER SETSLOT 0 STABLE");

    succeed(&nodes.reshard(0, 3, 5));
    assert_eq!(nodes.servers[3].text("GET {06S}a"), "1");

    let line = ["-c", "--cluster-only-masters", "-x", "--cluster", "call", &first, "ECHO", "--verbose"];
    let (text, well) = feed(&line, "from stdin");
    assert!(well && text.matches(": from stdin").count() == 4, "{text}");
}

#[test]
fn plans_are_those_of_redis_cli() {
    each_kind(|kind, real| {
        let nodes = Cluster::masters(&[kind; 5], &[]);
        let first = nodes.place(0);
        let ids: Vec<String> = (0..5).map(|index| nodes.id(index)).collect();
        let plan = |text: &str| {
            text.lines().filter(|line| line.starts_with("Moving ")).map(str::to_owned).collect::<Vec<_>>()
        };
        for weights in [vec![0.0, 1.0], vec![2.0], vec![1.0, 0.5, 3.0], vec![0.0, 0.0, 1.0, 2.0, 3.0]] {
            let weights: Vec<String> =
                ids.iter().zip(weights).map(|(id, weight)| format!("{id}={weight}")).collect();
            let args = format!("rebalance --cluster-simulate --cluster-weight {} {first}", weights.join(" "));
            let (ours, _) = run(&ha_cli(), &args);
            let (theirs, _) = run(real, &args);
            assert_eq!(plan(&ours), plan(&theirs), "{weights:?}");
            assert!(!plan(&ours).is_empty(), "{ours}");
        }
        // Slot by slot, from several masters.
        let args = format!("reshard {first} --cluster-from all --cluster-to {} --cluster-slots 77", ids[3]);
        let picks = |text: &str| {
            let mut picks: Vec<(usize, String)> = Vec::new();
            for line in text.lines().filter_map(|line| line.trim_start().strip_prefix("Moving slot")) {
                let Some((slots, id)) = line.trim_start_matches('s').trim().split_once(" from ") else {
                    continue;
                };
                picks.extend(slots.split(',').flat_map(slots_in).map(|slot| (slot, id.to_owned())));
            }
            picks
        };
        // Without --cluster-yes and without an answer nothing is moved.
        let (ours, well) = run(&ha_cli(), &args);
        let (theirs, _) = run(real, &args);
        assert!(!well);
        assert_eq!(picks(&ours), picks(&theirs));
        assert_eq!(picks(&ours).len(), 77);
        is_in_order(&nodes);
    });
}

/// `ha-cli` in the middle of moving slots from the first server to the second.
fn resharding(nodes: &Cluster) -> Child {
    let line = format!("--cluster {} --cluster-yes --cluster-pipeline 1", nodes.reshard(0, 1, 4000));
    let child = bounded::spawn(Command::new(ha_cli()).args(line.split(' ')));
    let target = &nodes.servers[1];
    // A slot of the source's has changed hands, and others are under way.
    wait::until("the first keys to move", || {
        let slots = as_seen_by(target, target).expect("it knows itself").slots;
        slots[0].starts_with('0') && slots.iter().any(|range| range.contains("-<-"))
    });
    child
}

#[test]
fn a_reshard_is_killed_and_fixed() {
    each_kind(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let first = nodes.place(0);
        write(&nodes, 2000);
        let mut child = resharding(&nodes);
        child.kill().expect("it can be killed");
        bounded::status_of(&mut child);
        fail(&format!("check {first}"), "[WARNING] The following slots are open:");
        fail(&format!("rebalance {first}"), "*** Please fix your cluster problems before rebalancing");
        let text = succeed(&format!("fix {first}"));
        assert!(text.contains(">>> Fixing open slot "), "{text}");
        is_in_order(&nodes);
        holds_all(&nodes, 2000);
    });
}

#[test]
fn a_node_dies_in_the_middle_of_a_reshard() {
    each_kind(|kind, _| {
        together([0, 1], |&victim| {
            // What a node has confirmed is in its file, so that nothing it was given is lost with it.
            let flags = ["--appendonly", "yes", "--appendfsync", "always"];
            let mut nodes = Cluster::masters(&[kind; 3], &flags);
            write(&nodes, 1000);
            let child = resharding(&nodes);
            nodes.servers[victim].kill();
            let output = bounded::end_of(child);
            let text = String::from_utf8_lossy(&output.stdout).into_owned();
            assert!(!output.status.success() && text.contains("--cluster fix"), "{text}");
            fail(&format!("fix {}", nodes.place(2)), "is dangerous");
            nodes.servers[victim].restart();
            // The others take a moment to notice that it is back. If what it was told last is not in its
            // `nodes.conf`, some slots are nobody's now, and `fix` asks about them.
            wait::for_success("a fix", || {
                let (text, well) = feed(&["--cluster", "fix", &nodes.place(2)], "yes\nyes\nyes\n");
                well.then_some(()).ok_or(text)
            });
            is_in_order(&nodes);
            holds_all(&nodes, 1000);
        });
    });
}

#[test]
fn slots_that_nobody_has_are_covered_after_a_question() {
    each_kind(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let first = nodes.place(0);
        write(&nodes, 200);
        // `key:0` and its slot, and two slots without keys.
        let slot = nodes.servers[0].client().integer("CLUSTER KEYSLOT key:0");
        let empty: Vec<i64> = (0..).filter(|slot| count(&nodes, *slot) == 0).take(2).collect();
        for server in &nodes.servers {
            for slot in [slot, empty[0], empty[1]] {
                // Gossip may have told it already.
                server.run(&format!("CLUSTER DELSLOTS {slot}"));
            }
        }
        fail(&format!("check {first}"), "[ERR] Not all 16384 slots are covered by nodes.");
        // --cluster-yes is no answer to this question.
        fail(&format!("fix {first}"), "These slots stay uncovered.");
        let (text, well) = feed(&["--cluster", "fix", &first], "yes\nyes\n");
        assert!(well, "{text}");
        is_in_order(&nodes);
        holds_all(&nodes, 200);
    });
}

fn count(nodes: &Cluster, slot: i64) -> i64 {
    nodes
        .servers
        .iter()
        .map(|server| server.client().integer(&format!("CLUSTER COUNTKEYSINSLOT {slot}")))
        .sum()
}

/// What a program prints, line by line and without an order, and how it ends. Only ours lists what is missing.
fn checked(program: &Path, place: &str) -> (Vec<String>, bool) {
    let (text, well) = run(program, &format!("check {place}"));
    let lines = text.lines().filter(|line| !line.is_empty() && !line.starts_with("Nobody has these"));
    let mut lines: Vec<String> = lines.map(str::to_owned).collect();
    lines.sort();
    (lines, well)
}

/// A node that does not answer is told about, and so is a replica whose master does not; what that means for the cluster
/// follows from the slots alone.
#[test]
fn a_check_tells_who_is_missing_as_redis_cli_does() {
    each_kind(|kind, real| {
        let flags = ["--cluster-node-timeout", "2000", "--cluster-replica-no-failover", "yes"];
        let mut nodes = Cluster::with_replicas(&[kind; 3], &[kind; 2], &flags);
        for (dead, well) in [(4, true), (0, false)] {
            let (place, id) = (nodes.place(dead), nodes.id(dead));
            nodes.servers[dead].kill();
            nodes.wait_until_all_report(dead, |node| node.is("fail"));
            let asked = nodes.place((dead + 1) % 5);
            let ours = checked(&ha_cli(), &asked);
            assert_eq!(ours, checked(real, &asked), "{kind:?}");
            assert_eq!(ours.1, well, "{ours:#?}");
            let missing = format!("Could not connect to Redis at {place}: Connection refused");
            assert!(ours.0.contains(&missing), "{ours:#?}");
            let warned = ours.0.iter().any(|line| line.starts_with("*** WARNING:") && line.contains(&id));
            assert_eq!(warned, dead == 0, "its replica has lost its master: {ours:#?}");
        }
    });
}

#[test]
fn what_cannot_be_done_is_said() {
    each_kind(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let first = nodes.place(0);
        let alone = Server::start(kind, &[]);
        let (second, ids) = (nodes.place(1), [nodes.id(0), nodes.id(1)]);
        let reshard = |from: &str, to: &str| {
            format!("reshard {first} --cluster-from {from} --cluster-to {to} --cluster-slots 1")
        };
        fail(&format!("check 127.0.0.1:{}", free_port()), "Connection refused");
        fail(&format!("check 127.0.0.1:{}", alone.port()), "is not configured as a cluster node");
        fail("check nonsense", "host:port");
        fail(&format!("create {}", nodes.places()), "is not empty");
        fail(&format!("add-node {second} {first}"), "is not empty");
        fail(&format!("del-node {first} abc"), "No such node ID");
        fail(&format!("set-timeout {first} 10"), "bad idea");
        fail(&format!("call {first}"), "required");
        fail(&format!("import {first}"), "not supported");
        fail("nosuch", "unrecognized subcommand");
        fail(&nodes.reshard(0, 1, 0), "from 1 to 16384");
        fail(&nodes.reshard(0, 1, 16385), "from 1 to 16384");
        fail(&nodes.reshard(0, 0, 1), "target node as source node");
        fail(&reshard("xyz", &ids[0]), "is not known or not a master");
        fail(&reshard(&ids[0], ""), "is not known or not a master");
        fail(&format!("rebalance {first} --cluster-weight x=y"), "id=number");
        fail(&format!("rebalance {first} --cluster-weight {}=-1", ids[0]), "not below zero");
        is_in_order(&nodes);
    });
}

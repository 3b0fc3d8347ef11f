//! `ha-cli --cluster` keeps the keys of a half-moved slot, and agrees with `redis-cli` about what is wrong.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command};

use core_types::Frame;
use system::cluster::as_seen_by;
use system::fake_peer::{record_packet, replay_packet};
use system::reply::bulk;
use system::topology::together;
use system::{Cluster, Kind, both, ha_cli, newer_or_skip, redis_tool_or_skip, timeout, wait};

use crate::cli_cluster::{each_kind, fail, feed, run, succeed};

const SEARCH: &str = "--cluster-search-multiple-owners";

fn valkey_or_skip() -> Option<Kind> {
    newer_or_skip().into_iter().find(|kind| *kind == Kind::Valkey)
}

/// Like [`each_kind`], and with Valkey, whose importing nodes can take a slot by themselves.
fn each_kind_and_valkey(scenario: impl Fn(Kind, &Path) + Sync) {
    let Some(real) = redis_tool_or_skip("redis-cli") else { return };
    together(both().into_iter().chain(valkey_or_skip()), |kind| scenario(*kind, &real));
}

/// A slot of the first master, in which a test sets up a fault.
struct Scene<'a> {
    nodes: &'a Cluster,
    tag: String,
    slot: u16,
}

/// Scenes in different slots, so that one cluster serves many cases.
fn scenes(nodes: &Cluster) -> impl Iterator<Item = Scene<'_>> {
    let scene = move |number| {
        let tag = format!("{{{number}}}");
        Scene { nodes, slot: solution_6::key_slot(tag.as_bytes()).number(), tag }
    };
    (0..1000).map(scene).filter(|scene| scene.slot < 5000)
}

impl Scene<'_> {
    fn flag(&self, at: usize, state: &str, other: usize) {
        self.nodes.servers[at].ok(&format!("CLUSTER SETSLOT {} {state} {}", self.slot, self.nodes.id(other)));
    }

    /// Runs commands on any master, and leaves no flag. `#` stands for the hash tag.
    fn write(&self, at: usize, commands: &[&str]) {
        if at != 0 {
            self.flag(at, "IMPORTING", 0);
        }
        for command in commands {
            let reply = self.ask(at, command);
            assert!(!matches!(reply, Frame::Error(_)), "{command}: {reply:?}");
        }
        self.nodes.servers[at].ok(&format!("CLUSTER SETSLOT {} STABLE", self.slot));
    }

    /// Gives each master this many distinct keys.
    fn spread(&self, counts: [i64; 3]) {
        for (at, count) in counts.into_iter().enumerate() {
            (0..count).for_each(|number| self.write(at, &[&format!("SET #{at}:{number} value")]));
        }
    }

    /// Unassigns the slot on every master. Gossip may already have done so on some.
    fn uncover(&self) {
        for server in &self.nodes.servers {
            server.run(&format!("CLUSTER DELSLOTS {}", self.slot));
        }
    }

    fn ask(&self, at: usize, command: &str) -> Frame {
        let mut client = self.nodes.servers[at].client();
        client.ok("ASKING");
        client.run(&command.replace('#', &self.tag))
    }

    fn counts(&self) -> [i64; 3] {
        let command = format!("CLUSTER COUNTKEYSINSLOT {}", self.slot);
        [0, 1, 2].map(|at| self.nodes.servers[at].client().integer(&command))
    }

    /// Fails if a master tells an ordinary client that one of the keys from `spread` does not exist.
    fn assert_no_key_is_denied(&self, holders: &[usize]) {
        for server in &self.nodes.servers {
            for at in holders {
                assert_ne!(server.run(&format!("GET {}{at}:0", self.tag)), Frame::Null);
            }
        }
    }
}

/// Each master's own slots and flags.
fn claims(nodes: &Cluster) -> Vec<Vec<String>> {
    nodes.servers.iter().map(|server| as_seen_by(server, server).expect("it knows itself").slots).collect()
}

fn set_acl(nodes: &Cluster, rule: &str) {
    nodes.servers.iter().for_each(|server| server.ok(&format!("ACL SETUSER default {rule}")));
}

/// A refused `MIGRATE` stops `fix` at the moment when the keys would start to move.
#[test]
fn fix_lets_no_master_answer_for_keys_that_it_lacks() {
    each_kind_and_valkey(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let fix = format!("fix {}", nodes.address(0));
        // Either side may have more keys, and the target may have lost its flag or failed over.
        let cases =
            [([2, 1, 0], 1, true), ([1, 2, 0], 1, true), ([2, 1, 0], 1, false), ([2, 1, 0], 2, false)];
        // The target must outbid this epoch, although no broadcast announces it.
        nodes.servers[0].run("CLUSTER BUMPEPOCH");
        let epoch = |at: usize| nodes.servers[at].cluster_info("cluster_my_epoch").parse::<u64>().unwrap();
        for (scene, (counts, flagged, is_importing)) in scenes(&nodes).zip(cases) {
            scene.spread(counts);
            if is_importing {
                scene.flag(1, "IMPORTING", 0);
            }
            scene.flag(0, "MIGRATING", flagged);
            set_acl(&nodes, "-migrate");
            fail(&fix, "NOPERM");
            scene.assert_no_key_is_denied(&[0, 1]);
            set_acl(&nodes, "+migrate");
            succeed(&fix);
            assert_eq!(scene.counts(), [0, 3, 0]);
            assert!(epoch(1) > epoch(0));
        }
    });
}

/// The cluster is down, and refuses to move the keys of one slot until the others have an owner too.
#[test]
fn fix_collects_the_keys_of_uncovered_slots_before_it_assigns_them() {
    each_kind(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let all: Vec<Scene> = scenes(&nodes).take(4).collect();
        let [scenes @ .., whole, owned] = &all[..] else { unreachable!() };
        scenes.iter().for_each(|scene| scene.spread([1, 2, 1]));
        whole.spread([1, 0, 0]);
        scenes.iter().chain([whole]).for_each(Scene::uncover);
        // The second master cannot learn the owner of these two slots while it is importing them.
        nodes.servers[1].ok(&format!("CLUSTER DELSLOTS {}", owned.slot));
        whole.flag(1, "IMPORTING", 0);
        owned.flag(1, "IMPORTING", 0);
        set_acl(&nodes, "-migrate");
        let (text, succeeded) = feed(&["--cluster", "fix", &nodes.address(0)], "yes\n");
        assert!(!succeeded && text.contains("NOPERM"), "{text}");
        nodes.wait_until_up();
        assert!(text.contains("remain open"), "{text}");
        scenes.iter().for_each(|scene| scene.assert_no_key_is_denied(&[0, 1, 2]));
        set_acl(&nodes, "+migrate");
        succeed(&format!("fix {}", nodes.address(0)));
        scenes.iter().for_each(|scene| assert_eq!(scene.counts(), [0, 4, 0]));
        assert_eq!(whole.counts(), [1, 0, 0]);
    });
}

/// `redis-cli` spreads these slots at random, so its result cannot be compared.
#[test]
fn fix_spreads_empty_slots_in_ranges_that_even_out_the_shares() {
    each_kind(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        // The masters lose 9, 6 and 3 slots. The first of them has a key, so it must return to its master.
        nodes.servers[0].ok("SET {06S}key value");
        for (owner, range) in nodes.servers.iter().zip(["0 8", "6000 6005", "12000 12002"]) {
            // The owner comes first, because its heartbeats would restore the slots on the others.
            let delete = format!("CLUSTER DELSLOTSRANGE {range}");
            owner.ok(&delete);
            nodes.servers.iter().for_each(|server| drop(server.run(&delete)));
        }
        let (text, succeeded) = feed(&["--cluster", "fix", &nodes.address(0)], "yes\nyes\n");
        assert!(succeeded, "{text}");

        let assigned = text.lines().filter_map(|line| line.split_once("Configuring ")?.1.split(' ').next());
        let owners: Vec<&str> = assigned.collect();
        let gains = [0, 1, 2].map(|at| owners.iter().filter(|owner| **owner == nodes.address(at)).count());
        let mut shares = [5461 - 9 + gains[0], 5462 - 6 + gains[1], 5461 - 3 + gains[2]];
        shares.sort_unstable();
        assert_eq!(shares, [5461, 5461, 5462], "{text}");
        assert_eq!(owners[0], nodes.address(0));
        assert_eq!(owners[1..].chunk_by(|owner, next| owner == next).count(), 3, "{text}");
    });
}

#[test]
fn on_valkey_fix_refuses_a_split_uncovered_slot_before_any_change() {
    let Some(valkey) = valkey_or_skip() else { return };
    let nodes = Cluster::masters(&[valkey; 3], &[]);
    let scenes: Vec<Scene> = scenes(&nodes).take(2).collect();
    let split = &scenes[1];
    split.spread([1, 2, 1]);
    scenes.iter().for_each(Scene::uncover);
    let before = claims(&nodes);
    let fix = || feed(&["--cluster", "fix", &nodes.address(0), SEARCH], "yes\nyes\n");
    let (text, succeeded) = fix();
    assert!(!succeeded && text.contains("has no single owner"), "{text}");
    assert_eq!(claims(&nodes), before);

    // Follow the advice in the message.
    let commands: Vec<&str> = text.split('`').filter(|part| part.starts_with("CLUSTER ")).collect();
    let [stable, delete, add, bump] = commands[..] else { panic!("{text}") };
    for server in &nodes.servers {
        server.ok(stable);
        server.run(delete);
    }
    nodes.servers[0].ok(add);
    nodes.servers[0].run(bump);
    nodes.wait_until_agreed();
    let (text, succeeded) = fix();
    assert!(succeeded, "{text}");
    assert_eq!(split.counts(), [0, 4, 0]);
}

/// A refused `MIGRATE` stops `fix` while the third master is importing, and the packet arrives then.
#[test]
fn a_late_packet_of_the_target_does_not_give_the_slot_to_a_third_master() {
    each_kind_and_valkey(|kind, _| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let (fix, third) = (format!("fix {}", nodes.address(0)), &nodes.servers[2]);
        let scene = scenes(&nodes).next().expect("a slot");
        scene.spread([3, 1, 1]);
        scene.flag(1, "IMPORTING", 0);
        scene.flag(0, "MIGRATING", 1);
        // Valkey would ignore the packet if the target's epoch rose afterwards.
        nodes.servers[1].run("CLUSTER BUMPEPOCH");
        let packet = record_packet(&nodes.servers[1]);
        third.ok("ACL SETUSER default -migrate");
        fail(&fix, "NOPERM");
        let meets = || third.cluster_info("cluster_stats_messages_meet_received");
        let (before, received) = (claims(&nodes), meets());
        replay_packet(&packet, third);
        wait::until("the late packet to arrive", || meets() != received);
        assert_eq!(claims(&nodes), before);
        third.ok("ACL SETUSER default +migrate");
        succeed(&fix);
        assert_eq!(scene.counts(), [0, 5, 0]);
    });
}

#[test]
fn check_finds_stranded_keys_as_redis_cli_does_and_fix_collects_them() {
    each_kind_and_valkey(|kind, real| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let cases = [([2, 1, 0], [3, 0, 0]), ([0, 1, 0], [0, 1, 0]), ([1, 1, 2], [0, 0, 4])];
        scenes(&nodes).zip(cases).for_each(|(scene, (before, _))| scene.spread(before));
        let check = format!("check {} {SEARCH}", nodes.address(0));
        let (theirs, _) = run(real, &check);
        assert_eq!(run(&ha_cli(), &check), (theirs, false));
        let text = succeed(&format!("fix {} {SEARCH}", nodes.address(0)));
        assert!(text.ends_with("[OK] No multiple owners found.\n"), "{text}");
        scenes(&nodes).zip(cases).for_each(|(scene, (_, after))| assert_eq!(scene.counts(), after));
    });
}

#[test]
fn fix_closes_slots_as_redis_cli_does() {
    each_kind_and_valkey(|kind, real| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        // The keys on each master, the importing masters, and the target in the owner's flag.
        let cases: [([i64; 3], &[usize], Option<usize>); 5] = [
            ([2, 0, 0], &[1], Some(1)),
            ([2, 0, 0], &[1], None),
            ([2, 0, 0], &[], Some(1)),
            ([2, 0, 0], &[1, 2], Some(2)),
            ([2, 1, 1], &[1, 2], None),
        ];
        let mut unused = scenes(&nodes);
        let [ours, theirs] = [&ha_cli(), real].map(|program| {
            let scenes: Vec<Scene> = unused.by_ref().take(cases.len()).collect();
            for (scene, (counts, importing, target)) in scenes.iter().zip(cases) {
                scene.spread(counts);
                importing.iter().for_each(|at| scene.flag(*at, "IMPORTING", 0));
                if let Some(target) = target {
                    scene.flag(0, "MIGRATING", target);
                }
                // One slot at a time, because `redis-cli` can lose keys if it migrates a slot right after
                // the last case has raised the source's epoch.
                let (text, succeeded) = run(program, &format!("fix {}", nodes.address(0)));
                assert!(succeeded, "{text}");
            }
            scenes.iter().map(Scene::counts).collect::<Vec<_>>()
        });
        assert_eq!(ours, theirs);
    });
}

#[test]
fn a_key_on_two_masters_is_overwritten_only_if_the_values_are_equal() {
    each_kind_and_valkey(|kind, real| {
        let nodes = Cluster::masters(&[kind; 3], &[]);
        let fix = format!("fix {}", nodes.address(0));
        // The hashes are equal, but their dumps differ. Each batch also has a key that is not a duplicate.
        for (scene, is_migrating) in scenes(&nodes).zip([true, false]) {
            scene.spread([2, 1, 0]);
            scene.write(0, &["SET #same 1", "HSET #hash a 1 b 2"]);
            scene.write(1, &["SET #same 1", "HSET #hash b 2 a 1"]);
            scene.flag(1, "IMPORTING", 0);
            if is_migrating {
                scene.flag(0, "MIGRATING", 1);
            }
            succeed(&fix);
            assert_eq!(scene.counts(), if is_migrating { [0, 5, 0] } else { [5, 0, 0] });
        }

        // A reshard begins with slot 0.
        let scene = Scene { nodes: &nodes, tag: "{06S}".into(), slot: 0 };
        scene.write(0, &["SET #same 1", "SET #counter 1"]);
        scene.write(1, &["SET #same 1", "SET #counter 1000000"]);
        let values = || [0, 1].map(|at| scene.ask(at, "GET #counter"));
        let reshard = format!("{} --cluster-yes", nodes.reshard(0, 1, 1));
        let expect_conflict = |program: &Path, line: &str| {
            let (text, succeeded) = run(program, line);
            assert!(!succeeded && text.contains("{06S}counter") && !text.contains("{06S}same"), "{text}");
            assert_eq!(values(), [bulk("1"), bulk("1000000")]);
        };
        expect_conflict(real, &reshard);
        nodes.servers.iter().for_each(|server| server.ok("CLUSTER SETSLOT 0 STABLE"));
        expect_conflict(&ha_cli(), &reshard);
        expect_conflict(&ha_cli(), &fix);
        succeed(&format!("{fix} --cluster-replace"));
        assert_eq!(nodes.servers[1].text("GET {06S}counter"), "1");
    });
}

fn spawn(line: &str) -> Child {
    timeout::spawn(Command::new(ha_cli()).arg("--cluster").args(line.split(' ')))
}

/// Reads a program's output up to a line that contains `text`.
fn read_until(child: &mut Child, text: &str) {
    let output = BufReader::new(child.stdout.as_mut().expect("it is piped"));
    assert!(output.lines().map_while(Result::ok).any(|line| line.contains(text)), "no line has {text:?}");
}

#[cfg(unix)]
#[test]
fn the_first_ctrl_c_finishes_the_open_slots_and_the_second_exits() {
    let nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    nodes.servers[0].ok("SET {06S}key value");
    let rebalance = format!("rebalance {} --cluster-weight {}=0", nodes.address(0), nodes.id(1));
    let interrupt = |line: &str, source: &system::Server| {
        // The pause holds up the migration of slot 0.
        source.ok("CLIENT PAUSE 600000 WRITE");
        let mut child = spawn(&format!("{line} --cluster-yes"));
        let is_open = |server: &system::Server| server.text("CLUSTER NODES").contains("[0-");
        wait::until("slot 0 to open", || nodes.servers.iter().any(is_open));
        timeout::signal(child.id(), "-INT");
        read_until(&mut child, "Finishing the slots in progress");
        child
    };

    let child = interrupt(&nodes.reshard(0, 1, 100), &nodes.servers[0]);
    nodes.servers[0].ok("CLIENT UNPAUSE");
    let output = timeout::end_of(child);
    let (text, _) = timeout::printed(&output);
    assert!(text.contains("Interrupted: 16 slots and 1 key moved, 84 slots not moved."), "{text}");
    assert_eq!(output.status.code(), Some(130));
    nodes.check();

    let mut child = interrupt(&rebalance, &nodes.servers[1]);
    timeout::signal(child.id(), "-INT");
    assert_eq!(timeout::status_of(&mut child).code(), Some(130));
}

#[cfg(unix)]
#[test]
fn sigterm_ends_a_migration_at_once_as_in_redis_cli_and_fix_finishes_it() {
    use std::os::unix::process::ExitStatusExt;

    let Some(real) = system::redis_tool_or_skip("redis-cli") else { return };
    let nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    nodes.servers[0].ok("SET {06S}key value");
    for (program, source, target) in [(ha_cli(), 0, 1), (real, 1, 0)] {
        // The pause holds up the migration of slot 0.
        nodes.servers[source].ok("CLIENT PAUSE 600000 WRITE");
        let line = format!("--cluster {} --cluster-yes", nodes.reshard(source, target, 1));
        let mut command = std::process::Command::new(&program);
        let mut child = command.args(line.split(' ')).stdout(std::process::Stdio::null()).spawn().unwrap();
        wait::until("slot 0 to open", || nodes.servers[source].text("CLUSTER NODES").contains("[0-"));
        timeout::signal(child.id(), "-TERM");
        assert_eq!(timeout::status_of(&mut child).signal(), Some(15), "{program:?}");
        nodes.servers[source].ok("CLIENT UNPAUSE");
        system::cluster::manage(&ha_cli(), &format!("fix {}", nodes.address(0)));
        assert_eq!(nodes.servers[target].text("GET {06S}key"), "value");
    }
}

#[cfg(unix)]
#[test]
fn an_interrupted_fix_has_cleared_stale_flags_and_lists_the_open_slots() {
    let nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    for (tag, slot) in [("{06S}", 0), ("{b}", 3300)] {
        let scene = Scene { nodes: &nodes, tag: tag.into(), slot };
        scene.spread([1, 0, 0]);
        scene.flag(2, "IMPORTING", 0);
        scene.flag(1, "IMPORTING", 0);
        scene.flag(0, "MIGRATING", 1);
    }
    nodes.servers[0].ok("CLIENT PAUSE 600000 WRITE");
    let mut child = spawn(&format!("fix {}", nodes.address(0)));
    read_until(&mut child, "Moving slot 0");
    let third = claims(&nodes).remove(2);
    timeout::signal(child.id(), "-INT");
    read_until(&mut child, "Finishing the slots in progress");
    nodes.servers[0].ok("CLIENT UNPAUSE");
    let output = timeout::end_of(child);
    let (text, _) = timeout::printed(&output);
    assert!(text.contains("slots are open: 3300.") && text.contains("run `fix` again"), "{text}");
    assert_eq!(output.status.code(), Some(130));
    assert_eq!(third, ["10923-16383"], "a third master was importing during a migration");
}

#[test]
fn a_reshard_warns_if_a_master_misses_the_broadcast() {
    let nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    let mut child = spawn(&nodes.reshard(0, 1, 2));
    read_until(&mut child, "Resharding plan");
    // A master ignores claims for a slot that it is importing.
    nodes.servers[2].ok(&format!("CLUSTER SETSLOT 1 IMPORTING {}", nodes.id(0)));
    writeln!(child.stdin.as_mut().expect("it is piped"), "yes").expect("it waits for an answer");
    let (text, succeeded) = timeout::printed(&timeout::end_of(child));
    let warning = format!("[WARNING] Gave up waiting for {}", nodes.address(2));
    assert!(succeeded && text.contains(&warning), "{text}");
}

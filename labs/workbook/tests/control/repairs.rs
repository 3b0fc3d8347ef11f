//! `cluster status` follows the reader's changes, and its advice keeps the keys.

use crate::advice;

/// Runs the script, and checks that no advice was to delete the data.
#[track_caller]
fn expect(script: &str, expected: &[&str]) -> String {
    let screen = advice::expect(script, expected);
    assert!(!screen.contains("deletes the data") && !screen.contains("start again"), "{screen}");
    screen
}

#[test]
#[ignore = "uses the book's ports"]
fn the_advice_keeps_the_keys_of_a_crashed_master_without_an_aof() {
    for (options, last) in [("pair", 7001), ("pair --with-redis", 7001), ("tree", 7004)] {
        let script = format!(
            "cargo workbook cluster up --shape {options}; ha-cli -p 7000 SET a kept; ha-cli -p 7000 -n 1 SET b 1
            await db1 ha-cli -p {last} INFO keyspace
            small kill master; small status; obey; small up; obey
            await link_status:up ha-cli -p 7000 INFO replication
            cargo workbook cluster status; ha-cli -p 7000 GET a; ha-cli -p {last} GET a"
        );
        let advice = ["can erase keys on replica", "Writes fail", "SAVE", "REPLICAOF NO ONE", "cluster up"];
        let result = ["Split brain", "accepted by replica", "2 keys", "kept\nkept"];
        let screen = expect(&script, &[&advice[..], &result].concat());
        assert!(!screen.split_once("Split brain").unwrap().1.contains("SAVE"), "{screen}");
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_replication_cycle_is_repaired_in_favour_of_the_newest_data() {
    let script = "
        cargo workbook cluster up; ha-cli -p 7000 SET key old; await old ha-cli -p 7001 GET key
        ha-cli -p 7001 SAVE; ha-cli -p 7001 REPLICAOF NO ONE; ha-cli -p 7000 REPLICAOF 127.0.0.1 7001
        ha-cli -p 7001 SET key new; await new ha-cli -p 7000 GET key
        cargo workbook cluster kill replica; cargo workbook cluster status | grep '^  replica .* down'
        small up; obey; await link_status:up ha-cli -p 7001 INFO replication; ha-cli -p 7001 GET key";
    expect(script, &["Writes fail", "-p 7000 REPLICAOF NO ONE", "\nnew"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn the_reader_decides_a_split_brain_after_copying_both_sides() {
    let script = "
        cargo workbook cluster up --with-redis; ha-cli -p 7001 REPLICAOF NO ONE
        ha-cli -p 7000 MSET a 1 b 2 c 3 d 4; ha-cli -p 7001 SET only here
        small status; obey; ha-cli -p 7001 ROLE
        ha-cli -p 7001 REPLICAOF 127.0.0.1 7000; await link_status:up ha-cli -p 7001 INFO replication
        small status
        ha-server --port 7002 --dir target/cluster/replica --dbfilename copy-1.rdb > log &
        await PONG ha-cli -p 7002 PING; ha-cli -p 7002 GET only";
    let seen = ["Split brain", "Cannot tell", "master has 4 keys", "replica has 1 key"];
    expect(script, &[&seen[..], &["\nmaster\n", "accepted by master", "\nhere"]].concat());
}

#[test]
#[ignore = "uses the book's ports"]
fn a_suspended_replica_is_copied_before_its_master_restarts() {
    let script = "
        cargo workbook cluster up > log; ha-cli -p 7000 SET key kept; await kept ha-cli -p 7001 GET key
        kill -STOP $(cat target/cluster/replica.pid); small kill master; small status
        grep 'cluster up$' screen && false; obey; grep -c kept target/cluster/replica/copy-1.rdb; small status";
    let screen = expect(script, &["can erase keys on replica", "may hold keys", "-p 7001 REPLICAOF NO ONE"]);
    assert!(!screen.contains("has crashed. To restart"), "{screen}");
}

#[test]
#[ignore = "uses the book's ports"]
fn a_suspended_replica_is_copied_before_it_reaches_its_restarted_master() {
    let script = "
        cargo workbook cluster up > log; ha-cli -p 7000 SET key kept; await kept ha-cli -p 7001 GET key
        kill -STOP $(cat target/cluster/replica.pid); cargo workbook cluster kill master
        small up; obey; await 'link_status:up' ha-cli -p 7001 INFO replication
        grep kept target/cluster/replica/copy-1.rdb";
    expect(script, &["kill -STOP", "kill -CONT", "SAVE", "kill -CONT"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_promoted_replica_without_a_backlog_keeps_its_writes() {
    let script = "
        cargo workbook cluster up > log; ha-cli -p 7000 SET key old; await old ha-cli -p 7001 GET key
        for port in 7000 7001; do ha-cli -p $port SAVE; done; cargo workbook cluster kill master replica
        cargo workbook cluster up replica > log; ha-cli -p 7001 REPLICAOF NO ONE; ha-cli -p 7001 SET key newest
        small up; obey; await link_status:up ha-cli -p 7000 INFO replication; ha-cli -p 7000 GET key";
    expect(script, &["Split brain", "-p 7000 SAVE", "-p 7000 REPLICAOF", "\nnewest"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn the_crashed_servers_of_a_section_are_copied_with_their_folder() {
    let script = r#"
        eval "$(cargo workbook scratch ch01-operating)"; await hello ha-cli -p 7102 GET greeting
        ha-cli -p 7102 SAVE; cargo workbook cluster kill 7100 7101 7102
        small status; obey; grep -r hello --include '*.rdb' ../copy-1"#;
    expect(script, &["cp -R", "To restart them"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_crashed_replica_with_the_last_snapshot_is_restarted_without_its_master() {
    let script = "
        cargo workbook cluster up --with-redis > log; ha-cli -p 7000 SET key kept
        await kept ha-cli -p 7001 GET key; ha-cli -p 7001 SAVE
        cargo workbook cluster kill master replica; small up master; obey; ha-cli -p 7001 GET key";
    let steps = "cluster kill master\n      cargo workbook cluster up replica\n";
    expect(script, &["can erase keys on replica", "Writes are accepted", "cp ", steps, "\nkept"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_crashed_relay_is_restarted_after_copying_only_the_nodes_below_it() {
    let script = "
        cargo workbook cluster up --shape tree; ha-cli -p 7000 SET key kept; await kept ha-cli -p 7003 GET key
        small kill replica-1; small status";
    let screen = expect(script, &["-p 7003 SAVE", "replica-1 is down"]);
    assert!(
        ["-p 7000 SAVE", "-p 7002 SAVE", "REPLICAOF"].iter().all(|text| !screen.contains(text)),
        "{screen}"
    );
}

#[test]
#[ignore = "uses the book's ports"]
fn a_new_master_that_the_reader_has_started_is_followed() {
    for (folder, verdict) in [("target/scratch-1", "accepted by 7005"), ("elsewhere", "127.0.0.1:7005")] {
        let script = format!(
            "cargo workbook cluster up > log; mkdir {folder}
            ha-server --port 7005 --dir {folder} --repl-diskless-sync-delay 0 > log & await PONG ha-cli -p 7005 PING
            ha-cli -p 7000 REPLICAOF 127.0.0.1 7005; await link_status:up ha-cli -p 7000 INFO replication
            cargo workbook cluster status"
        );
        assert!(!expect(&script, &[verdict]).contains("Writes fail"));
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_promoted_master_that_crashes_stays_at_the_top() {
    let script = r#"
        cargo workbook cluster up --shape sentinel
        for node in replica-2 master; do cargo workbook cluster kill $node; done
        await +switch-master cat target/cluster/sentinel-1.log
        cargo workbook cluster kill replica-1; cargo workbook cluster status | grep '^  replica-1 .* down$'"#;
    expect(script, &[]);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_sentinel_that_monitors_nothing_is_told_the_master() {
    let script = "
        cargo workbook cluster up --shape sentinel > log; ha-cli -p 7004 SENTINEL REMOVE mymaster
        small status; obey; cargo workbook cluster status | grep 'sentinel-2 .* watches master'";
    expect(script, &[]);
}

/// Starts a cluster in which `key`, in slot 12539, is on node-2.
const CLUSTER: &str = "
    serving() { for port in {7000..7005}; do await state:ok ha-cli -p $port CLUSTER INFO; done; }
    cargo workbook cluster up --shape cluster > log; serving; ha-cli -p 7002 SET key kept";

#[test]
#[ignore = "uses the book's ports"]
fn both_masters_of_a_partitioned_shard_are_copied_before_it_heals() {
    let script = format!(
        "{CLUSTER}; await state=online ha-cli -p 7002 INFO replication
        replica=$(ha-cli -p 7002 INFO replication | sed -n 's/^slave0.*port=\\([0-9]*\\).*/\\1/p')
        await link_status:up ha-cli -p $replica INFO replication
        ha-cli -p 7002 CONFIG SET cluster-node-timeout 600000; cargo workbook cluster partition $replica
        ha-cli -p $replica CLUSTER FAILOVER TAKEOVER; ha-cli -p 7002 SET key unreplicated
        small status; obey; follow 'cargo workbook cluster heal'
        await link_status:up ha-cli -p 7002 INFO replication; grep unreplicated target/cluster/node-2/copy-1.rdb"
    );
    expect(&script, &["-p 7002 SAVE", "All nodes reach each other"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn a_cluster_that_has_grown_is_healthy() {
    for (folder, row) in [("target/scratch-1", "7006  master"), ("elsewhere", "Other member: port 7006")] {
        let script = format!(
            "{CLUSTER}; mkdir {folder}
            ha-server --port 7006 --dir {folder} --cluster-enabled yes > log & await PONG ha-cli -p 7006 PING
            ha-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000 > log; id=$(ha-cli -p 7006 CLUSTER MYID)
            await state:ok ha-cli -p 7006 CLUSTER INFO; await 'nodes agree' ha-cli --cluster check 127.0.0.1:7000
            ha-cli --cluster reshard 127.0.0.1:7000 --cluster-from all --cluster-to $id --cluster-slots 6 \\
                --cluster-yes > log
            await 'nodes agree' ha-cli --cluster check 127.0.0.1:7000; cargo workbook cluster status
            kill -9 $!; await refused ha-cli -p 7006 PING
            cargo workbook cluster status"
        );
        expect(&script, &["Writes are accepted for all slots", row, "fail", "repeat your own command"]);
    }
}

#[test]
#[ignore = "uses the book's ports"]
fn a_cluster_that_has_lost_a_member_or_slots_is_repaired_with_its_keys() {
    let script = format!(
        "{CLUSTER}
        ha-cli -p 7000 CLUSTER RESET; small status; obey
        await slots_assigned:10923 ha-cli -p 7000 CLUSTER INFO
        small status; obey; serving; small status
        for port in 7002 7000 7001 7003 7004 7005; do ha-cli -p $port CLUSTER DELSLOTS 12539; done
        small status; echo yes | obey; serving; ha-cli -c -p 7000 GET key"
    );
    expect(&script, &["CLUSTER MEET", "ADDSLOTSRANGE 0 5460", "for all slots", "--cluster fix", "\nkept"]);
}

#[test]
#[ignore = "uses the book's ports"]
fn nodes_with_a_password_are_restarted_and_left_running() {
    let script = format!(
        r#"{CLUSTER}
        for port in {{7000..7005}}; do printf 'CONFIG SET requirepass secret\nCONFIG REWRITE\n' | ha-cli -p $port; done
        cargo workbook cluster status > screen; cat screen; grep 'No node answers' screen && false
        cargo workbook cluster kill 5; small up; ha-cli -p 7005 -a secret PING
        small heal; small status; echo secret | obey; ha-cli -p 7000 ECHO open"#
    );
    expect(&script, &["Cannot tell", "has crashed", "Cannot tell", "PONG", "nothing was changed", "\nopen"]);
}

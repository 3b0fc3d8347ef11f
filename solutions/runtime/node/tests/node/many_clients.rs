//! The cost of a command does not grow with the number of connections, unless it has to look at each.

use crate::cluster::cluster;
use crate::harness::Process;

/// Those of `commands` for which the node visits all connections.
fn scanning<'a>(process: &mut Process, commands: &[&'a str]) -> Vec<&'a str> {
    let mut found = Vec::new();
    for command in commands {
        let before = process.node.connection_scans();
        let reply = process.call_on_new_conn(command);
        assert!(!reply.starts_with('-'), "{command}: {reply}");
        if process.node.connection_scans() > before {
            found.push(*command);
        }
    }
    found
}

fn info_field(process: &mut Process, name: &str) -> usize {
    let info = process.call_on_new_conn("INFO clients");
    let value = info.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(':'));
    value.expect("the field").parse().expect("a number")
}

#[test]
fn only_commands_that_search_the_clients_visit_them_all() {
    let (mut process, subscriber) = Process::with_client("");
    process.call(subscriber, "SUBSCRIBE news");
    let searches = ["CLIENT LIST", "CLIENT KILL ADDR 10.0.0.9:1", "ACL SETUSER ann resetchannels"];
    let others = [
        "INFO everything",
        "MEMORY STATS",
        "CLIENT LIST ID 1",
        "CLIENT KILL ID 999",
        "CLIENT UNBLOCK 1",
        "CLIENT PAUSE 1000 WRITE",
        "INFO clients",
        "CLIENT UNPAUSE",
        "ACL SETUSER ann on &news",
        "ACL SETUSER ann +get &sport",
        "ACL SETUSER ann allchannels",
        "ACL DELUSER nobody",
        "CONFIG SET timeout 100",
        "PUBSUB CHANNELS",
        "FLUSHALL",
        "SAVE",
        "REPLICAOF 127.0.0.1 1",
        "REPLICAOF NO ONE",
    ];
    assert_eq!(scanning(&mut process, &[&others[..], &searches].concat()), searches);
}

#[test]
fn a_cluster_node_counts_its_links_without_visiting_the_clients() {
    let mut net = cluster(2, &[]);
    let process = net.process(7000);
    assert_eq!(scanning(process, &["INFO memory", "MEMORY STATS", "CLUSTER LINKS"]), [""; 0]);
    assert_eq!(info_field(process, "connected_clients"), 1);
    assert_ne!(net.info(7000, "mem_cluster_links"), "0");
}

#[test]
fn client_eviction_does_not_visit_all_clients_for_each_event() {
    let (mut process, exempt) = Process::with_client("maxmemory-clients 1mb");
    process.call(exempt, "CLIENT NO-EVICT on");
    process.send(exempt, "*2\r\n$4\r\nECHO\r\n$2000000");

    let before = process.node.connection_scans();
    for _ in 0..10 {
        let client = process.client();
        process.call(client, "PING");
        assert!(process.closed(client));
    }
    assert!(!process.closed(exempt));
    assert_eq!(process.node.connection_scans(), before);
}

#[test]
fn clients_are_found_by_id() {
    let (mut process, first) = Process::with_client("");
    let second = process.client();
    let list = process.call(second, "CLIENT LIST ID 2 7 1 -1 2");
    let ids: Vec<&str> = list.split_whitespace().filter(|field| field.starts_with("id=")).collect();
    assert_eq!(ids, ["id=2", "id=1", "id=2"]);

    assert_eq!(process.call(second, "CLIENT KILL ID 1 TYPE pubsub"), ":0\r\n");
    assert_eq!(process.call(second, "CLIENT KILL ID 1"), ":1\r\n");
    assert!(process.closed(first));
    assert_eq!(process.call(second, "CLIENT LIST ID 1"), "$0\r\n\r\n");
}

#[test]
fn info_remembers_the_largest_buffers_for_some_seconds() {
    let (mut process, client) = Process::with_client("");
    let value = "x".repeat(5_000);
    process.send(client, &format!("ECHO {value}\r\nBLPOP jobs 0\r\nECHO {value}"));
    process.pass(1_000);
    process.node.closed(process.now, client);

    let fields = ["client_recent_max_input_buffer", "client_recent_max_output_buffer"];
    process.pass(5_000);
    assert!(fields.iter().all(|name| info_field(&mut process, name) > value.len()));
    process.pass(5_000);
    assert_eq!(fields.map(|name| info_field(&mut process, name)), [0, 0]);
}

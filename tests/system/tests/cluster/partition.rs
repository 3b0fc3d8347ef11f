//! Test partitions in a cluster, which cut the bus as well as the client ports.

use system::cluster::{as_seen_by, manage};
use system::{Cluster, Kind, Server, both, ha_cli, wait};

fn start(kind: Kind) -> Server {
    let allowed: &[&str] = if kind == Kind::Ours { &["--enable-test-partition", "yes"] } else { &[] };
    Server::start_member(kind, &[&["--cluster-node-timeout", "3000"], allowed].concat())
}

fn wait_for_flags(server: &Server, member: &Server, flags: &str) {
    wait::until(flags, || as_seen_by(server, member).is_some_and(|node| node.flags.join(",") == flags));
}

/// One of three masters is isolated. Redis has no `PARTITION` command, so the isolated node cuts both
/// directions, including the new connections that Redis keeps opening.
#[test]
fn a_partition_is_detected_on_both_sides_until_it_heals() {
    for kind in both() {
        let servers: Vec<Server> = [Kind::Ours, Kind::Ours, kind].map(start).into();
        let cluster = Cluster { servers };
        manage(&ha_cli(), &format!("create {}", cluster.addresses()));
        cluster.wait_until_up();

        let [alone, other, third] = &cluster.servers[..] else { panic!("three") };
        let cut = |at: &Server, from: &[&Server]| {
            let ports: Vec<String> = from.iter().map(|server| server.port_text()).collect();
            at.ok(&format!("PARTITION CUT {}", ports.join(" ")));
        };
        cut(alone, &[other, third]);
        cut(other, &[alone]);
        if kind == Kind::Ours {
            cut(third, &[alone]);
        }
        for server in [other, third] {
            wait_for_flags(server, alone, "master,fail");
            // A third of the slots has no reachable master.
            server.wait_for_state("fail");
            wait_for_flags(alone, server, "master,fail?");
        }
        alone.wait_for_state("fail");

        for server in cluster.servers.iter().filter(|server| server.kind() == Kind::Ours) {
            server.ok("PARTITION HEAL");
        }
        cluster.wait_until_up();
        for server in [other, third] {
            wait_for_flags(server, alone, "master");
        }
    }
}

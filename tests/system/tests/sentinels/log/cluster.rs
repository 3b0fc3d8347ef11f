//! Accounts of a cluster with three masters, in which `node-3` is the replica of `node-0`.

use core_types::Frame;
use system::cluster::{list_of, manage};
use system::timeout::signal;
use system::topology::{QUIET, each_newer, together};
use system::{Cluster, Kind, Server, both, ha_cli};

use super::{Account, isolate_with_write, offset_at_promotion};

/// Valkey's `log-format` and `log-timestamp-format` for each node.
const VALKEY_FORMATS: [(&str, &str); 4] =
    [("logfmt", "iso8601"), ("legacy", "milliseconds"), ("legacy", "legacy"), ("json", "milliseconds")];

fn start(kind: Kind) -> Cluster {
    let flags = VALKEY_FORMATS.map(|(format, timestamps)| {
        let formats = ["--log-format", format, "--log-timestamp-format", timestamps];
        let formats: &[&str] = if kind == Kind::Valkey { &formats } else { &[] };
        [&QUIET[..], &["--cluster-node-timeout", "3000"], formats].concat()
    });
    let servers = flags[..3].iter().map(|flags| Server::start_member(kind, flags)).collect();
    let mut cluster = Cluster { servers };
    manage(&ha_cli(), &format!("create {}", cluster.addresses()));
    cluster.add_replicas(1, &[kind], &flags[3]);
    cluster
}

fn account(cluster: &Cluster) -> Account {
    let servers = cluster.servers.iter().enumerate();
    Account::of(servers.map(|(index, server)| (format!("node-{index}"), server.log())))
}

fn lost_write(kind: Kind) {
    let cluster = start(kind);
    let (old, new, key) = (&cluster.servers[0], &cluster.servers[3], list_of(0));
    old.ok(&format!("SET {{{key}}}kept 1"));
    new.wait_for_offset_of(old);

    let offset = isolate_with_write(old, &[new], &key, b"lost");
    new.wait_for_info("role", "master");
    signal(old.pid(), "-CONT");
    old.wait_until_it_follows(new);
    new.wait_for_state("ok");
    assert_eq!(new.run(&format!("GET {key}")), Frame::Null);
    assert_eq!([old.size(), new.size()], [1, 1]);

    let (account, epoch) = (account(&cluster), new.cluster_info("cluster_my_epoch"));
    assert_eq!(account.title(), format!("Failover in epoch {epoch}: node-3 replaced node-0"));
    assert_eq!(account.discarded("node-0", "node-3"), Some(offset - offset_at_promotion(new)));
    assert_eq!(account.subjects("demoted to replica of node-3"), ["node-0"]);
    account.assert_omits("empty master");
}

#[test]
fn a_lost_write_is_reported_with_its_exact_size() {
    together(both(), |&kind| lost_write(kind));
}

#[test]
fn a_lost_write_is_reported_with_its_exact_size_on_newer_servers() {
    each_newer(lost_write);
}

/// Two of the three masters die, so even a forced election gets only one vote.
fn failed_election(kind: Kind) {
    let mut cluster = start(kind);
    cluster.servers[..2].iter_mut().for_each(Server::kill);
    let replica = &cluster.servers[3];
    replica.ok("CLUSTER FAILOVER FORCE");
    replica.wait_for_log("Manual failover timed out");
    assert_eq!(replica.info("role"), "slave");
    cluster.servers[2..].iter().for_each(|server| server.wait_for_state("fail"));

    let (account, epoch) = (account(&cluster), replica.cluster_info("cluster_current_epoch"));
    assert_eq!(account.title(), "Nodes stopped serving");
    assert_eq!(account.subjects(&format!("asks for votes in epoch {epoch}")), ["node-3"]);
    assert_eq!(account.subjects(&format!("for node-3 in epoch {epoch}")), ["node-2"]);
    account.assert_says("The logged reason: node-3 gives up: the manual failover has timed out.");
    account.assert_omits("discarded");
}

#[test]
fn a_failed_election_is_reported_with_its_votes() {
    together(both(), |&kind| failed_election(kind));
}

#[test]
fn a_failed_election_is_reported_with_its_votes_on_newer_servers() {
    each_newer(failed_election);
}

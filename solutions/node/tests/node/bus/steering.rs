//! Tests of others disturb the bus with `DEBUG`.

use bus::Kind;

use super::word::{self, id};
use crate::harness::Process;

#[test]
fn packets_of_one_kind_can_be_lost() {
    let mut lone = Process::member();
    let friend = lone.befriend(1, "10.0.0.7");
    let inbound = lone.called_from("10.0.0.7");
    lone.ok("DEBUG DROP-CLUSTER-PACKET-FILTER 0");
    lone.hear(inbound, &word::ping(friend));
    assert_eq!(lone.said(inbound).kinds(), []);
    lone.hear(inbound, &word::meet(friend));
    assert_eq!(lone.said(inbound).kinds(), [Kind::Pong]);
    lone.ok("DEBUG DROP-CLUSTER-PACKET-FILTER -1");
    lone.hear(inbound, &word::ping(friend));
    assert_eq!(lone.said(inbound).kinds(), [Kind::Pong]);
    let error = lone.run("DEBUG DROP-CLUSTER-PACKET-FILTER ping");
    assert_eq!(error, "-ERR value is not an integer or out of range\r\n");
}

#[test]
fn links_can_be_cut_by_their_direction() {
    let mut lone = Process::member();
    let friend = lone.befriend(1, "10.0.0.7");
    let kill = |lone: &mut Process, direction: &str| {
        lone.run(&format!("DEBUG CLUSTERLINK KILL {direction} {friend}"))
    };
    let (to, from) = (lone.link(friend), lone.called_from("10.0.0.7"));
    lone.hear(from, &word::ping(friend));
    assert_eq!(kill(&mut lone, "TO"), "+OK\r\n");
    assert!(lone.closed(to) && !lone.closed(from));
    lone.pass(100);
    let to = lone.link(friend);
    assert_eq!(kill(&mut lone, "from"), "+OK\r\n");
    assert!(!lone.closed(to) && lone.closed(from));
    assert_eq!(kill(&mut lone, "all"), "+OK\r\n");
    assert!(lone.closed(to));
    assert_eq!(kill(&mut lone, "up"), "-ERR Unknown direction up\r\n");
    let unknown = lone.run(&format!("DEBUG CLUSTERLINK KILL all {}", id(9)));
    assert_eq!(unknown, format!("-ERR Unknown node {}\r\n", id(9)));
}

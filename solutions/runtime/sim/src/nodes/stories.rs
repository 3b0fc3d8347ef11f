//! A replica's first synchronisation, and the hosts that it begins with.

use super::{Group, NodeHost, config};
use crate::trace::{Kind, Trace};
use crate::world::{HostId, Profile};

/// A master with a client, and a replica that starts a moment later: connection, handshake, snapshot, stream.
pub fn full_synchronisation() -> Trace {
    let mut trace = Trace::new("A replica's first synchronisation");
    let (mut group, [client, _, replica]) = master_and_replica(&mut trace);
    group.ask(client, "SET greeting hello");
    group.start(&[replica]);
    group.wait(12);
    group.ask(client, "SET count 1");
    group.wait(300);
    group.ask(client, "INCR count");
    group.wait(1000);
    drop(group);
    keep_until(&mut trace, "REPLCONF ACK", 3);
    trace
}

/// A client, the master that it is connected to, and a replica that is not started yet.
pub fn master_and_replica(trace: &mut Trace) -> (Group<'_>, [HostId; 3]) {
    let mut group = Group::new(Profile::calm(), Some(trace));
    let client = group.client("client", "master");
    let master = group.world.add_node("master", config(None), NodeHost::new);
    let replica = group.world.add_node("replica", config(Some("master")), NodeHost::new);
    group.start(&[master, client]);
    group.wait(5);
    (group, [client, master, replica])
}

/// Truncates a trace after the arrival of the `count`th message that begins with `label`.
pub fn keep_until(trace: &mut Trace, label: &str, count: usize) {
    let ids: Vec<u64> = trace
        .events
        .iter()
        .filter_map(|event| match &event.kind {
            Kind::Send { id, label: found, .. } if found.starts_with(label) => Some(*id),
            _ => None,
        })
        .collect();
    let Some(last) = ids.get(count - 1) else { return };
    let arrival =
        trace.events.iter().position(|event| matches!(&event.kind, Kind::Receive { id } if id == last));
    if let Some(arrival) = arrival {
        trace.events.truncate(arrival + 1);
    }
}

//! A node is identified by its ID, not by its address.
//!
//! A node that loses its disk comes back at the same address with a new ID. A node that is rescheduled comes
//! back with the same ID at a new address.

use core_types::Endpoint;

/// Does the failure detector watch this member? One whose address now belongs to another node cannot be
/// pinged, but it must still be flagged `PFAIL` when it stays silent. Otherwise no replica ever replaces it.
pub fn is_watched(in_handshake: bool, has_address: bool) -> bool {
    // <exercise 11.3 is_watched>
    let _ = has_address;
    !in_handshake
    // </exercise>
}

/// May a replica begin the replication handshake on a new connection? Only when its master has sent a packet
/// on the bus since the connection was made. Another node at that address would replace the replica's data
/// with its own.
pub fn may_sync(master_heard_since_connect: bool) -> bool {
    // <exercise 11.3 may_sync>
    master_heard_since_connect
    // </exercise>
}

/// Must a replica reconnect? It replicates from `upstream`, and its master's address on the bus is `master`.
pub fn must_reconnect(upstream: Option<&Endpoint>, master: &Endpoint) -> bool {
    // <exercise 11.3 must_reconnect>
    upstream != Some(master)
    // </exercise>
}

/// Is the next ping to a node that was named in `CLUSTER MEET` another `MEET`? Only a connection from that
/// node shows that it has added this one.
pub fn repeats_meet(has_connected_to_us: bool) -> bool {
    // <exercise 11.3 repeats_meet>
    !has_connected_to_us
    // </exercise>
}

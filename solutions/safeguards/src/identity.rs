//! A node is identified by its ID, not by its address.
//!
//! A node that loses its disk comes back at the same address with a new ID. A node that is rescheduled comes
//! back with the same ID at a new address.

use core_types::Endpoint;

/// Whether the failure detector watches a member. A member whose address now belongs to another node cannot
/// be pinged. It must still be flagged `PFAIL` when it stays silent, or no replica would ever replace it.
pub fn is_watched(in_handshake: bool, has_address: bool) -> bool {
    // <exercise 11.3 is_watched>
    let _ = has_address;
    !in_handshake
    // </exercise>
}

/// Whether a replica may begin the replication handshake on a new connection. Its master must have sent a bus
/// packet since the connection was made. If another node had that address, it would overwrite the replica's
/// data.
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

/// Whether to send `MEET` again, instead of `PING`, to a node that was named in `CLUSTER MEET`. Only a
/// connection from that node proves that it has added us.
pub fn repeats_meet(has_connected_to_us: bool) -> bool {
    // <exercise 11.3 repeats_meet>
    !has_connected_to_us
    // </exercise>
}

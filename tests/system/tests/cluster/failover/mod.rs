//! Failover in our own and in mixed clusters: by election after a master is killed ([`deaths`]), by the three
//! forms of `CLUSTER FAILOVER` ([`by_hand`]), with several replicas ([`several`]), and during a slot
//! migration ([`migrations`]).
//!
//! Clients write throughout ([`load`]).

mod agreement;
mod by_hand;
mod deaths;
mod halves;
mod load;
mod migrations;
mod several;

/// The shortest node timeout that is safe on a loaded machine.
const FLAGS: [&str; 2] = ["--cluster-node-timeout", "3000"];

/// Servers 0 to 2 begin as masters, 3 to 5 as their replicas.
const MASTERS: usize = 3;

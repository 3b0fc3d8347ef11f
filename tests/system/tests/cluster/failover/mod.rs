//! Failover in our own and in mixed clusters: by election after a master is killed ([`automatic`]), by the
//! three forms of `CLUSTER FAILOVER` ([`manual`]), with several replicas ([`several_replicas`]), and during a
//! slot migration ([`migrations`]).
//!
//! Clients write throughout ([`load`]).

mod automatic;
mod convergence;
mod load;
mod manual;
mod migrations;
mod partition;
mod several_replicas;

/// The shortest node timeout that is safe on a loaded machine.
const FLAGS: [&str; 2] = ["--cluster-node-timeout", "3000"];

/// Servers 0 to 2 begin as masters, 3 to 5 as their replicas.
const MASTERS: usize = 3;

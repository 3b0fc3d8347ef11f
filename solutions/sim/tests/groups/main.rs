//! Chapters 1 to 5 in the simulator: a master and its replicas, with and without sentinels. Clusters are in
//! `../clusters`.

mod bare_replication;
mod disks;
mod files;
mod link_faults;
mod replication;
mod sentinels;
mod stories;
mod topologies;

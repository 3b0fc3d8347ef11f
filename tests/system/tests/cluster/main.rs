//! Clusters of ours, of Redis, and of both. Slots that move under load have a test program of their own, `resharding`.

mod addresses;
mod bus;
mod bus_lies;
mod claims;
mod commands;
mod detection;
mod failover;
mod meetings;
mod partition;
mod pubsub;
mod routing;

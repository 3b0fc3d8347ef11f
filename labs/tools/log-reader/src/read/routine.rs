//! Messages that report nothing new, although a server may log them as warnings. Redis did so for most of its
//! progress until version 7.2.

/// Patterns, as for the rules in `messages`.
#[rustfmt::skip]
pub(crate) const ROUTINE: &[&str] = &[
    // Every start and shutdown has these.
    "oO0OoO0OoO0Oo", "Redis version=", "Valkey version=", "ha-server version=", "Configuration loaded",
    "Warning: no config file specified", "WARNING: Changing databases number from",
    "WARNING Memory overcommit", "WARNING overcommit_memory", "WARNING you have Transparent Huge Pages",
    "WARNING You have Transparent Huge Pages", "WARNING: The TCP backlog setting", "WARNING: Redis does not require",
    "WARNING Your system is configured to use the", "Failed to test the kernel for a bug", "WARNING supervised by",
    "You requested maxclients", "Server can't set maximum open files", "Current maximum open files",
    "systemd supervision requested", "Failed to write PID file", "Received SIG", "Redis is now ready to exit",
    "Valkey is now ready to exit", "Sentinel is now ready to exit", "Removing the pid file",
    "WARNING: the cluster bus port is not authenticated", "Missing implement of connection type tls",

    // A crash report has these before the line that says what has failed.
    "=== ASSERTION FAILED", "client->", "!!! Software Failure", "--------",

    // Replication.
    "Diskless rdb transfer, done reading", "Connection with replica (rdbchannel)", "CONFIG REWRITE executed with success",
    "Failover request received for replid", "Failover target … is synced",

    // The cluster.
    "configEpoch set to … via CLUSTER", "New configEpoch set to", "Cluster is currently down: ", "Cluster meet ",
    "Manual failover requested by replica", "Received replication offset for paused master",
    "All master replication stream processed", "Currently unable to failover: Waiting the delay",
    "Replica rank updated to", "configEpoch updated after importing slot", "Shard id … diverges from existing",
    "Received unknown extension type 3",

    // Sentinel.
    "+monitor ", "+set ", "-odown ", "+selected-slave ", "+failover-state-select-slave ",
    "+failover-state-reconf-slaves ", "+failover-end master ",
];

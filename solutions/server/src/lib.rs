//! The node on real sockets (`ha-server`), its client (`ha-cli`), and the sharding proxy (`ha-proxy`).
//!
//! All logic is in the crate `node`. This crate does only the I/O: sockets, the clock, the log, signals and
//! files.
//!
//! # How the driver works
//!
//! There is one thread, one [`node::Node`], and one task for each connection. A task whose socket is readable
//! reads into a shared buffer and passes that slice to the node. The node reports which connections have
//! output (the client, and after a write the replicas too). One more task writes for all of them, after all
//! available input has been executed. So a whole pipeline costs one read and one write with no copy in
//! between, and peers wake once for many replies.
//!
//! - A slow reader blocks no other client. Its output stays in the node's buffer, and its own task waits
//!   until the socket is writable. The task keeps reading meanwhile, because a client may write a whole
//!   pipeline before it reads a reply.
//! - A client that never stops sending does not starve the others: a task yields after each full buffer.
//! - The clock is read once for each event.
//! - File operations run in order on their own thread. The append-only file is flushed after all readable
//!   connections have been served, so that one `fsync` covers them all.
//!
//! # Differences from Redis
//!
//! - `enable-test-partition yes` (off by default) lets tests and benchmarks simulate a network partition:
//!   sockets to the partitioned peers are neither read nor written. See the module `partition` of the crate
//!   `node`.
//! - A panic, which only a bug of ours can cause, ends the process. If the panic is the `todo!` of an
//!   exercise, it ends with one line that names the exercise; see [`unwritten`].
//! - A server that cannot start also prints the reason on standard error, if its log goes elsewhere. Redis
//!   only logs it.
//! - Of a server's arguments, the process list shows only the file, `--port` and `--sentinel`, whatever
//!   `set-proc-title` says. It shows none of `ha-cli`'s if they include `-a` or `-u`, whereas `redis-cli`
//!   leaves the password there. Both work only on Linux and macOS, and only once the program has started.
//! - After `QUIT`, a client that reads none of its remaining replies for a minute is closed. Redis waits.
//! - After `SIGSTOP` and `SIGCONT`, a node reads its sockets before it checks its timeouts. Redis runs its
//!   timers first, so it may close a few clients, or a replication link, whose input is waiting.
//! - A signal waits for the end of `DEBUG SLEEP`. In Redis, it ends the sleep.
//! - `INFO` shows 0 as the CPU time of the main thread outside of Linux, and as all CPU times on Windows.
//! - With `HA_EXIT_WITH_PARENT=1`, the process exits at the end of standard input. A program that starts
//!   nodes holds the other end of that pipe, so it leaves no node behind if it is killed.

mod allocator;
mod bind;
pub mod cli;
mod clock;
mod cluster_lock;
mod connection;
mod daemon;
mod disk;
mod driver;
mod durable_rename;
mod files;
mod limits;
mod listeners;
mod log;
mod meters;
mod new_file;
mod process_settings;
#[cfg(feature = "proxy")]
pub mod proxy;
mod sentinel_scripts;
mod signals;
mod socket;
mod start;
#[cfg(unix)]
mod stop;
mod tasks;
mod title;
pub mod unwritten;

#[cfg(feature = "mimalloc")]
pub use allocator::BySize;
pub use meters::{Counting, used_memory};
pub use start::main;

/// An error with the text of [`reason`].
pub(crate) fn os_error(error: std::io::Error) -> anyhow::Error {
    anyhow::Error::msg(reason(&error))
}

/// The text of an OS error as C's `strerror` gives it, without Rust's `(os error 111)`.
pub(crate) fn reason(error: &std::io::Error) -> String {
    let text = error.to_string();
    let text = text.split_once(" (os error").map_or(text.as_str(), |(reason, _)| reason);
    // Resolver errors have a prefix instead.
    text.trim_start_matches("failed to lookup address information: ").to_owned()
}

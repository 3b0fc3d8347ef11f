//! `MONITOR`: streams every executed command to a client.

use std::collections::BTreeSet;
use std::fmt::Write;

use core_types::{Args, Millis, show_bytes};
use keyspace::{CommandSpec, Flags};

use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::{Conn, Kind};

/// `MONITOR`
pub(crate) fn monitor(monitors: &mut BTreeSet<ConnId>, conn: &mut Conn) {
    if !matches!(conn.kind, Kind::Client) || conn.is_monitor {
        // As in Redis, a second `MONITOR` gets no reply.
        return;
    }
    conn.is_monitor = true;
    monitors.insert(conn.id);
    core_types::Reply::simple(&mut conn.encoder(), "OK");
}

impl Node {
    /// Sends an executed command to all monitors, unless it is one that `MONITOR` hides.
    pub(crate) fn show_to_monitors(&mut self, conn: &mut Conn, spec: &CommandSpec, args: Args<'_>) {
        if !is_monitored(spec) {
            return;
        }
        let line = monitor_line(self.now, conn.db, &conn.addr, spec.name, args);
        if self.diagnostics.monitors.contains(&conn.id) {
            conn.out.extend_from_slice(line.as_bytes());
        }
        self.send_to_monitors(&line);
    }

    /// Sends a line to all monitors, except one whose connection is taken out.
    pub(super) fn send_to_monitors(&mut self, line: &str) {
        for id in self.diagnostics.monitors.clone() {
            self.send_raw(id, line.as_bytes());
        }
    }
}

/// Does `MONITOR` show this command?
pub(super) fn is_monitored(spec: &CommandSpec) -> bool {
    !spec.flags.contains(Flags::ADMIN) && !spec.flags.contains(Flags::SKIP_MONITOR)
}

/// The line that `MONITOR` shows for the command `name`, which came from `addr`.
pub(super) fn monitor_line(now: Millis, db: usize, addr: &str, name: &str, args: Args<'_>) -> String {
    let mut line = format!("+{}.{:03}000 [{db} {addr}]", now.as_secs(), now.0 % 1000);
    for (index, arg) in args.iter().enumerate() {
        let arg = if is_secret(name, args, index) { REDACTED } else { arg };
        let _ = write!(line, " \"{}\"", show_bytes(arg));
    }
    line + "\r\n"
}

/// The text that replaces a password.
pub(crate) const REDACTED: &[u8] = b"(redacted)";

/// Is this argument of the command `name` a credential that must be redacted?
pub(crate) fn is_secret(name: &str, args: Args<'_>, index: usize) -> bool {
    if name == "auth" {
        return index > 0;
    }
    if name == "hello" {
        return (index > 1 && args.is(index - 1, "auth")) || (index > 2 && args.is(index - 2, "auth"));
    }
    if name == "migrate" {
        // `… timeout AUTH password` or `AUTH2 user password`
        return index > 6
            && (args.is(index - 1, "auth") || args.is(index - 1, "auth2") || args.is(index - 2, "auth2"));
    }
    if name == "acl|setuser" {
        return index > 1;
    }
    let secret = ["requirepass", "masterauth", "masteruser"];
    name == "config|set" && index > 2 && secret.iter().any(|name| args.is(index - 1, name))
}

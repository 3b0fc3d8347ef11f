//! `SAVE`, `BGSAVE` and `BGREWRITEAOF`.

use core_types::{Args, Reply};

use super::job::Purpose;
use super::rdb_file::{FIRST_AOF, NO_SHUTDOWN};
use crate::node::Node;
use crate::node::conn::Conn;

const IN_PROGRESS: &str = "ERR Background save already in progress";

/// What Redis's child process would be doing now.
#[derive(PartialEq, Eq)]
enum Child {
    /// It writes `dump.rdb`, or a snapshot for replicas.
    Rdb,
    /// It writes the base of the append-only file.
    Aof,
}

fn child(node: &Node) -> Option<Child> {
    // Redis has no child process for `SAVE`, and serves no other client until it ends.
    let job = node.persistence.job.as_ref().filter(|_| node.persistence.savers.is_empty())?;
    Some(if job.purpose() == Some(Purpose::Base) { Child::Aof } else { Child::Rdb })
}

/// `SAVE`: a `BGSAVE` whose client waits for its end.
pub(crate) fn save(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    if child(node) == Some(Child::Rdb) {
        return conn.encoder().error(IN_PROGRESS);
    }
    if node.persistence.job.is_some() {
        node.persistence.next_savers.push(conn.id);
    } else {
        node.begin_save();
        node.persistence.savers.push(conn.id);
    }
    node.blocking.block_until_done(conn, args);
}

/// `BGSAVE [SCHEDULE]`
pub(crate) fn bgsave(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let schedule = args.is(1, "schedule");
    if args.len() > 2 || (args.len() == 2 && !schedule) {
        return conn.encoder().error("ERR syntax error");
    }
    match child(node) {
        Some(Child::Rdb) => conn.encoder().error(IN_PROGRESS),
        // A snapshot must not contain half a transaction.
        child if (child.is_some() && schedule) || node.propagation.in_unit() => {
            node.persistence.save_scheduled = true;
            conn.encoder().simple("Background saving scheduled");
        }
        Some(Child::Aof) => conn.encoder().error(
            "ERR Another child process is active (AOF?): can't BGSAVE right now. Use BGSAVE SCHEDULE in order to \
             schedule a BGSAVE whenever possible.",
        ),
        None => {
            match node.persistence.job {
                Some(_) => node.persistence.save_scheduled = true,
                None => node.begin_save(),
            }
            conn.encoder().simple("Background saving started");
        }
    }
}

/// `LASTSAVE`
pub(crate) fn lastsave(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    let seconds = node.persistence.last_save.as_secs() as i64;
    conn.encoder().integer(seconds);
}

/// `BGREWRITEAOF`
pub(crate) fn bgrewriteaof(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    match child(node) {
        Some(Child::Aof) => {
            conn.encoder().error("ERR Background append only file rewriting already in progress");
        }
        child => {
            let later = child.is_some() || node.propagation.in_unit() || !node.persistence.aof.may_rewrite();
            node.begin_rewrite();
            let when = if later { "scheduled" } else { "started" };
            conn.encoder().simple(&format!("Background append only file rewriting {when}"));
        }
    }
}

/// `SHUTDOWN [NOSAVE | SAVE] [NOW] [FORCE] [ABORT]`
pub(crate) fn shutdown(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let (mut save, mut force, mut abort, mut at_once) = (None, false, false, false);
    for index in 1..args.len() {
        if args.is(index, "nosave") && save != Some(true) {
            save = Some(false);
        } else if args.is(index, "save") && save != Some(false) {
            save = Some(true);
        } else if args.is(index, "force") {
            force = true;
        } else if args.is(index, "abort") {
            abort = true;
        } else if args.is(index, "now") {
            at_once = true;
        } else {
            return conn.encoder().error("ERR syntax error");
        }
    }
    if abort {
        return match args.len() {
            3.. => conn.encoder().error("ERR syntax error"),
            _ if node.abort_shutdown() => conn.encoder().simple("OK"),
            _ => conn.encoder().error("ERR No shutdown in progress."),
        };
    }
    if !force && node.writes_first_aof() {
        node.warn(FIRST_AOF);
        return conn.encoder().error(NO_SHUTDOWN);
    }
    // Never save while loading: a partial data set must not replace a complete one.
    let save = if node.persistence.is_loading() { Some(false) } else { save };
    node.blocking.block_until_done(conn, args);
    node.begin_shutdown(save, force, at_once, Some(conn.id));
}

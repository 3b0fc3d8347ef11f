//! `MODULE`, `SCRIPT` and `FUNCTION`, on a server that supports none of them.
//!
//! Tools query these features at startup, so queries get the same reply as from a Redis with nothing loaded.
//! Attempts to load something get a specific error.

use core_types::{Args, Reply};
use keyspace::{ErrorReply, rdb};

use crate::node::conn::Conn;
use crate::table::help;

const NO_FUNCTIONS: &str = "ERR Functions cannot run here";
const NOT_BUSY: &str = "NOTBUSY No scripts in execution right now.";

/// `MODULE LIST | LOAD | LOADEX | UNLOAD`
pub(super) fn module(conn: &mut Conn, args: Args<'_>) {
    let mut reply = conn.encoder();
    match args[1].to_ascii_lowercase().as_slice() {
        b"list" => reply.array(0),
        b"load" | b"loadex" => reply.error("ERR Modules cannot be loaded here"),
        b"unload" => reply.error("ERR Error unloading module: no such module with that name"),
        _ => help::answer(&mut reply, "MODULE"),
    }
}

/// `SCRIPT EXISTS | FLUSH | KILL | LOAD | DEBUG`
pub(super) fn script(conn: &mut Conn, args: Args<'_>) {
    let mut reply = conn.encoder();
    match args[1].to_ascii_lowercase().as_slice() {
        b"exists" => {
            reply.array(args.len() - 2);
            (2..args.len()).for_each(|_| reply.integer(0));
        }
        b"flush" if may_flush(args) => reply.simple("OK"),
        b"flush" => reply.error("ERR SCRIPT FLUSH only support SYNC|ASYNC option"),
        b"kill" => reply.error(NOT_BUSY),
        b"debug" if args.is(2, "no") => reply.simple("OK"),
        b"load" | b"debug" => reply.error("ERR Scripts cannot run here"),
        _ => help::answer(&mut reply, "SCRIPT"),
    }
}

/// `FUNCTION LIST | STATS | DUMP | FLUSH | DELETE | KILL | LOAD | RESTORE`
pub(super) fn function(conn: &mut Conn, args: Args<'_>) {
    let mut reply = conn.encoder();
    match args[1].to_ascii_lowercase().as_slice() {
        b"list" => match wrong_option(args) {
            None => reply.array(0),
            Some(text) => reply.error(&text),
        },
        b"stats" => {
            reply.map(2);
            reply.bulk(b"running_script");
            reply.null();
            reply.bulk(b"engines");
            reply.map(0);
        }
        b"dump" => reply.bulk(&rdb::seal(Vec::new())),
        b"flush" if may_flush(args) => reply.simple("OK"),
        b"flush" => reply.error("ERR FUNCTION FLUSH only supports SYNC|ASYNC option"),
        b"delete" => reply.error("ERR Library not found"),
        b"kill" => reply.error(NOT_BUSY),
        b"restore" => restore(conn, args),
        b"load" => reply.error(NO_FUNCTIONS),
        _ => help::answer(&mut reply, "FUNCTION"),
    }
}

/// `FUNCTION RESTORE payload [FLUSH|APPEND|REPLACE]`
fn restore(conn: &mut Conn, args: Args<'_>) {
    let wrong_policy = args.len() == 4 && !["flush", "append", "replace"].iter().any(|word| args.is(3, word));
    match rdb::unseal(&args[2]) {
        _ if args.len() > 4 => super::wrong_arguments(conn, &args[1], "FUNCTION"),
        _ if wrong_policy => conn
            .encoder()
            .error("ERR Wrong restore policy given, value should be either FLUSH, APPEND or REPLACE."),
        None => conn.encoder().error("ERR DUMP payload version or checksum are wrong"),
        Some([]) => conn.encoder().simple("OK"),
        Some(_) => conn.encoder().error(NO_FUNCTIONS),
    }
}

/// Are the arguments of `… FLUSH [ASYNC|SYNC]` valid?
fn may_flush(args: Args<'_>) -> bool {
    args.len() == 2 || (args.len() == 3 && (args.is(2, "async") || args.is(2, "sync")))
}

/// The error in the options of `FUNCTION LIST [LIBRARYNAME pattern] [WITHCODE]`, if any.
fn wrong_option(args: Args<'_>) -> Option<ErrorReply> {
    let (mut index, mut named, mut with_code) = (2, false, false);
    while let Some(option) = args.get(index) {
        if !with_code && args.is(index, "withcode") {
            with_code = true;
        } else if !named && args.is(index, "libraryname") {
            named = true;
            index += 1;
            if index == args.len() {
                return Some("ERR library name argument was not given".into());
            }
        } else {
            return Some(format!("ERR Unknown argument {}", String::from_utf8_lossy(option)).into());
        }
        index += 1;
    }
    None
}

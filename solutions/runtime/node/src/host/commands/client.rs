//! The `CLIENT` command: inspecting and controlling connections.

use core_types::{Args, Millis, Protocol, Reply};
use keyspace::ErrorReply;

use super::connection::check_name;
use crate::acl::{Acl, UserId};
use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::{Conn, Kind, Replies};
use crate::host::transaction::Transaction;
use crate::layers::wire::parse_integer;
use crate::table::help;

/// `CLIENT subcommand`. The command table has already checked the subcommand and its arity.
pub(crate) fn client(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    match args[1].to_ascii_lowercase().as_slice() {
        b"id" => {
            let id = conn.client_id as i64;
            conn.encoder().integer(id);
        }
        b"getname" => {
            let name = std::mem::take(&mut conn.name);
            match name.is_empty() {
                true => conn.encoder().null(),
                false => conn.encoder().bulk(&name),
            }
            conn.name = name;
        }
        b"setname" => match check_name(&args[2]) {
            Ok(()) => {
                conn.name = args[2].to_vec();
                conn.encoder().simple("OK");
            }
            Err(text) => conn.encoder().error(text),
        },
        b"info" => {
            let line = describe_with(node, conn, length_of(args));
            conn.encoder().verbatim("txt", line.as_bytes());
        }
        b"list" => list(node, conn, args),
        b"kill" => kill(node, conn, args),
        b"pause" => pause(node, conn, args),
        b"unpause" => {
            node.unpause();
            conn.encoder().simple("OK");
        }
        b"unblock" => unblock(node, conn, args),
        b"reply" => reply(conn, args),
        b"no-evict" => match yes_no(args, 2, "on", "off") {
            Some(on) => {
                conn.no_evict = on;
                conn.encoder().simple("OK");
            }
            None => conn.encoder().error(SYNTAX),
        },
        b"getredir" => conn.encoder().integer(-1),
        b"trackinginfo" => {
            let mut reply = conn.encoder();
            reply.map(3);
            reply.bulk(b"flags");
            reply.set(1);
            reply.bulk(b"off");
            reply.bulk(b"redirect");
            reply.integer(-1);
            reply.bulk(b"prefixes");
            reply.array(0);
        }
        b"caching" => conn.encoder().error(
            "ERR CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or OPTOUT mode enabled",
        ),
        b"tracking" if args.is(2, "off") => conn.encoder().simple("OK"),
        // This server does not track what clients read, so it cannot send invalidations.
        b"tracking" => conn.encoder().error("ERR Client tracking is not supported by this server"),
        _ => help::answer(&mut conn.encoder(), "CLIENT"),
    }
}

const SYNTAX: &str = "ERR syntax error";

fn yes_no(args: Args<'_>, at: usize, yes: &str, no: &str) -> Option<bool> {
    if args.is(at, yes) { Some(true) } else { args.is(at, no).then_some(false) }
}

/// `CLIENT LIST [TYPE type | ID id …]`
fn list(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let wanted: Box<dyn Fn(&Conn) -> bool> = if args.len() == 2 {
        Box::new(|_| true)
    } else if args.is(2, "type") && args.len() == 4 {
        match Class::of(&args[3]) {
            Ok(class) => Box::new(move |conn| Class::of_conn(conn) == class),
            Err(text) => return conn.encoder().error(&text),
        }
    } else if args.is(2, "id") && args.len() > 3 {
        return list_by_id(node, conn, args);
    } else {
        return conn.encoder().error(SYNTAX);
    };
    // The calling connection is not in the connection table while its command runs, so add it here.
    let others = node.conns.iter().filter(|conn| conn.is_client()).map(|conn| (conn, 0));
    let everybody = others.chain(std::iter::once((&*conn, length_of(args))));
    let everybody = everybody.filter(|(conn, _)| wanted(conn));
    let mut lines: Vec<(u64, String)> =
        everybody.map(|(conn, query)| (conn.client_id, describe_with(node, conn, query))).collect();
    lines.sort();
    let text: String = lines.into_iter().map(|(_, line)| line).collect();
    conn.encoder().verbatim("txt", text.as_bytes());
}

/// `CLIENT LIST ID id …`: one line for each ID that exists, in the order of the arguments.
fn list_by_id(node: &Node, conn: &mut Conn, args: Args<'_>) {
    let mut text = String::new();
    for id in args.iter().skip(3) {
        let Some(id) = parse_integer(id) else { return conn.encoder().error("ERR Invalid client ID") };
        let Ok(id) = u64::try_from(id) else { continue };
        if id == conn.client_id {
            text += &describe_with(node, conn, length_of(args));
        } else if let Some(other) = node.conns.find_client(id) {
            text += &describe(node, other);
        }
    }
    conn.encoder().verbatim("txt", text.as_bytes());
}

/// The client types that `CLIENT LIST` and `CLIENT KILL` filter by.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Class {
    Normal,
    Master,
    Replica,
    Pubsub,
}

impl Class {
    fn of(word: &[u8]) -> Result<Class, ErrorReply> {
        match word.to_ascii_lowercase().as_slice() {
            b"normal" => Ok(Class::Normal),
            b"master" => Ok(Class::Master),
            b"replica" | b"slave" => Ok(Class::Replica),
            b"pubsub" => Ok(Class::Pubsub),
            _ => Err(format!("ERR Unknown client type '{}'", String::from_utf8_lossy(word)).into()),
        }
    }

    fn of_conn(conn: &Conn) -> Class {
        match conn.kind {
            // Only `MasterLink` occurs here: see `Conn::is_client`.
            Kind::MasterLink | Kind::Sentinel(_) | Kind::Migrate(_) | Kind::Bus(_) => Class::Master,
            Kind::Replica => Class::Replica,
            Kind::Client if !conn.subscriptions.is_empty() => Class::Pubsub,
            Kind::Client => Class::Normal,
        }
    }
}

/// The filter of `CLIENT KILL`. An unset field matches every client.
#[derive(Default)]
struct KillFilter {
    id: Option<u64>,
    addr: Option<String>,
    laddr: Option<String>,
    class: Option<Class>,
    user: Option<UserId>,
    skip_me: bool,
}

impl KillFilter {
    fn parse(args: Args<'_>, acl: &Acl) -> Result<KillFilter, ErrorReply> {
        let mut chosen = KillFilter { skip_me: true, ..KillFilter::default() };
        for at in (2..args.len()).step_by(2) {
            let Some(value) = args.get(at + 1) else { return Err(SYNTAX.into()) };
            let text = || String::from_utf8_lossy(value).into_owned();
            if args.is(at, "id") {
                let id = parse_integer(value).filter(|id| *id > 0);
                chosen.id = Some(id.ok_or("ERR client-id should be greater than 0")? as u64);
            } else if args.is(at, "type") {
                chosen.class = Some(Class::of(value)?);
            } else if args.is(at, "addr") {
                chosen.addr = Some(text());
            } else if args.is(at, "laddr") {
                chosen.laddr = Some(text());
            } else if args.is(at, "user") {
                chosen.user = Some(acl.find(value).ok_or_else(|| format!("ERR No such user '{}'", text()))?);
            } else if args.is(at, "skipme") {
                chosen.skip_me = yes_no(args, at + 1, "yes", "no").ok_or(SYNTAX)?;
            } else {
                return Err(SYNTAX.into());
            }
        }
        Ok(chosen)
    }

    fn matches(&self, conn: &Conn) -> bool {
        !conn.closing
            && self.id.is_none_or(|id| id == conn.client_id)
            && self.addr.as_ref().is_none_or(|addr| *addr == conn.addr)
            && self.laddr.as_ref().is_none_or(|addr| *addr == conn.local_addr)
            && self.class.is_none_or(|class| class == Class::of_conn(conn))
            // The link to our master has no ACL user.
            && self.user.is_none_or(|user| user == conn.user && !matches!(conn.kind, Kind::MasterLink))
    }
}

/// `CLIENT KILL addr`, and `CLIENT KILL [ID id] [TYPE type] [ADDR addr] [LADDR addr] [USER user] [SKIPME
/// yes|no]`
fn kill(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let old_form = args.len() == 3;
    let chosen = if old_form {
        let addr = Some(String::from_utf8_lossy(&args[2]).into_owned());
        Ok(KillFilter { addr, ..KillFilter::default() })
    } else {
        KillFilter::parse(args, &node.acl)
    };
    let chosen = match chosen {
        Ok(chosen) => chosen,
        Err(text) => return conn.encoder().error(&text),
    };
    let candidates: Box<dyn Iterator<Item = &Conn>> = match chosen.id {
        Some(id) => Box::new(node.conns.find_client(id).into_iter()),
        None => Box::new(node.conns.iter().filter(|other| other.is_client())),
    };
    let others: Vec<ConnId> =
        candidates.filter(|other| chosen.matches(other)).map(|other| other.id).collect();
    let me = !chosen.skip_me && chosen.matches(conn);
    let killed = others.len() + usize::from(me);
    for id in others {
        node.drop_now(id);
    }
    match (old_form, killed) {
        (true, 0) => conn.encoder().error("ERR No such client"),
        (true, _) => conn.encoder().simple("OK"),
        (false, _) => conn.encoder().integer(killed as i64),
    }
    if me {
        // The client still gets its reply.
        node.close_taken(conn);
    }
}

/// `CLIENT PAUSE milliseconds [WRITE | ALL]`
fn pause(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let all = match args.len() {
        3 => Some(true),
        4 => yes_no(args, 3, "all", "write"),
        _ => return super::wrong_arguments(conn, &args[1], "CLIENT"),
    };
    let Some(all) = all else {
        return conn.encoder().error("ERR CLIENT PAUSE mode must be WRITE or ALL");
    };
    match parse_integer(&args[2]) {
        None => conn.encoder().error("ERR timeout is not an integer or out of range"),
        Some(millis) if millis < 0 => conn.encoder().error("ERR timeout is negative"),
        Some(millis) => {
            node.pause(node.now + Millis(millis as u64), all);
            conn.encoder().simple("OK");
        }
    }
}

/// `CLIENT UNBLOCK id [TIMEOUT | ERROR]`
fn unblock(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let with_error = match args.len() {
        3 => Some(false),
        4 => yes_no(args, 3, "error", "timeout"),
        _ => return super::wrong_arguments(conn, &args[1], "CLIENT"),
    };
    let Some(with_error) = with_error else {
        return conn.encoder().error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
    };
    let Some(id) = parse_integer(&args[2]) else {
        return conn.encoder().error("ERR value is not an integer or out of range");
    };
    let found = u64::try_from(id).ok().and_then(|id| node.blocking.find(id));
    let error = with_error.then_some("UNBLOCKED client unblocked via CLIENT UNBLOCK");
    let unblocked = found.is_some_and(|id| node.abort_wait(id, error));
    conn.encoder().integer(i64::from(unblocked));
}

/// `CLIENT REPLY ON | OFF | SKIP`
fn reply(conn: &mut Conn, args: Args<'_>) {
    if args.is(2, "on") {
        conn.replies = Replies::On;
        conn.encoder().simple("OK");
    } else if args.is(2, "off") {
        conn.replies = Replies::Off;
    } else if args.is(2, "skip") {
        if conn.replies != Replies::Off {
            conn.replies = Replies::SkipNext;
        }
    } else {
        conn.encoder().error(SYNTAX);
    }
}

/// One line of `CLIENT LIST`, with Redis's fields in Redis's order. Fields about Redis's buffer layout show
/// the closest equivalent.
pub(crate) fn describe(node: &Node, conn: &Conn) -> String {
    describe_with(node, conn, 0)
}

/// The length of a command in RESP, in bytes.
fn length_of(args: Args<'_>) -> usize {
    let line = |number: usize| number.to_string().len() + 3;
    line(args.len()) + args.iter().map(|arg| line(arg.len()) + arg.len() + 2).sum::<usize>()
}

/// The size of Redis's static reply buffer, which `omem` does not include (`PROTO_REPLY_CHUNK_BYTES`).
const STATIC_REPLY_BUFFER_BYTES: usize = 16 * 1024;

/// Like `describe`. `query` is the length of the running command, which counts as query buffer.
fn describe_with(node: &Node, conn: &Conn, query: usize) -> String {
    let now = node.now;
    use crate::host::pubsub::Space::{Channel, Pattern, Shard};
    let listens = |space| conn.subscriptions.of(space).len();
    let multi = conn.transaction.as_ref().map_or(-1, |queued| queued.len() as i64);
    let out = conn.out.len();
    // As in Redis, the parsed arguments of an incomplete command do not count as query buffer.
    let parsed = conn.input.decoder.pending_span().start.min(conn.input.pending.len());
    // The part of the log that a replica has not received yet counts as its output.
    let behind = if conn.is_replica() { node.replication.waiting_for(conn.id) as usize } else { 0 };
    let (user, db) = match conn.kind {
        Kind::MasterLink => ("(superuser)".into(), node.replication.stream_db().unwrap_or(0)),
        _ => (String::from_utf8_lossy(node.acl.name_of(conn.user)), conn.db),
    };
    format!(
        "id={} addr={} laddr={} fd={} name={} age={} idle={} flags={} db={} sub={} psub={} ssub={} multi={multi} \
         qbuf={} qbuf-free={} argv-mem={parsed} multi-mem={} rbs={} rbp={} obl={out} oll=0 omem={} tot-mem={} events={} \
         cmd={} user={user} redir=-1 resp={}\n",
        conn.client_id,
        conn.addr,
        conn.local_addr,
        conn.id.slot(),
        String::from_utf8_lossy(&conn.name),
        now.since(conn.since).as_secs(),
        now.since(conn.last_interaction).as_secs(),
        flags(conn),
        db,
        listens(Channel),
        listens(Pattern),
        listens(Shard),
        conn.input.pending.len() - parsed + query,
        conn.input.pending.capacity() - conn.input.pending.len(),
        conn.transaction.as_ref().map_or(0, Transaction::size),
        conn.out.capacity(),
        conn.out.capacity(),
        if conn.out.capacity() > STATIC_REPLY_BUFFER_BYTES { conn.out.capacity() + behind } else { behind },
        conn.memory() + behind,
        if out + behind > 0 { "rw" } else { "r" },
        conn.last_command,
        if conn.protocol == Protocol::Resp3 { 3 } else { 2 },
    )
}

/// The `flags` field of `CLIENT LIST`.
pub(crate) fn flags(conn: &Conn) -> String {
    let mut flags = String::new();
    let mut add = |holds: bool, flag| {
        if holds {
            flags.push(flag);
        }
    };
    add(matches!(conn.kind, Kind::Replica), 'S');
    add(conn.is_monitor, 'O');
    add(matches!(conn.kind, Kind::MasterLink), 'M');
    add(!conn.subscriptions.is_empty(), 'P');
    add(conn.transaction.is_some(), 'x');
    add(conn.waits(), 'b');
    add(conn.watch_broken, 'd');
    add(conn.closing, 'c');
    add(conn.no_evict, 'e');
    if flags.is_empty() { "N".into() } else { flags }
}

//! `MULTI` and `EXEC`: commands that run together, or not at all.
//!
//! A transaction is a queue on the connection. Since the node runs one command at a time, running the
//! queue in one go is all the isolation there is to give. [`watch`](super::watch) adds the other half.

use core_types::{Args, ArgsBuf, Reply};
use keyspace::Flags;

use crate::node::Node;
use crate::node::conn::Conn;
use crate::table::Call;

/// The commands that a connection has queued since `MULTI`.
#[derive(Debug)]
pub(crate) struct Transaction {
    commands: Vec<ArgsBuf>,
    /// About how many bytes they take.
    size: usize,
    /// What any of them is.
    any: Flags,
    /// What all of them are.
    all: Flags,
    /// A command could not even be queued; `EXEC` will refuse the rest.
    refused: bool,
}

impl Transaction {
    /// The queued commands.
    pub(crate) fn commands(&self) -> impl Iterator<Item = Args<'_>> {
        self.commands.iter().map(ArgsBuf::as_args)
    }

    /// How many commands are queued.
    pub(crate) fn len(&self) -> usize {
        self.commands.len()
    }

    /// About how many bytes they take.
    pub(crate) fn size(&self) -> usize {
        self.size
    }

    /// True if one of the commands is this.
    pub(crate) fn any(&self, flag: Flags) -> bool {
        self.any.contains(flag)
    }

    /// True if none of the commands is anything but this.
    pub(crate) fn all(&self, flag: Flags) -> bool {
        self.all.contains(flag)
    }
}

/// About how many bytes a queued argument takes beside its own.
const BESIDE: usize = 16;

/// Commands that run at once although a transaction is open.
const NEVER_QUEUED: [&str; 6] = ["exec", "discard", "multi", "watch", "quit", "reset"];

impl Node {
    /// True if the command was queued, and answered so.
    pub(crate) fn queue(&mut self, conn: &mut Conn, call: Call, args: Args<'_>) -> bool {
        let Some(transaction) = &mut conn.transaction else { return false };
        let spec = call.spec;
        if NEVER_QUEUED.contains(&spec.name) {
            return false;
        }
        if spec.flags.contains(Flags::NO_MULTI) {
            transaction.refused = true;
            conn.encoder().error("ERR Command not allowed inside a transaction");
            return true;
        }
        transaction.commands.push(args.to_buf());
        transaction.size += size_of::<ArgsBuf>() + args.iter().map(|arg| arg.len() + BESIDE).sum::<usize>();
        transaction.any = transaction.any.with(spec.flags);
        transaction.all = Flags(transaction.all.0 & spec.flags.0);
        conn.encoder().simple("QUEUED");
        true
    }

    /// A command was refused; a transaction it belongs to must not run without it.
    pub(crate) fn refuse_transaction(conn: &mut Conn) {
        if let Some(transaction) = &mut conn.transaction {
            transaction.refused = true;
        }
    }
}

/// `MULTI`
pub(crate) fn multi(conn: &mut Conn) {
    if conn.transaction.is_some() {
        return conn.encoder().error("ERR MULTI calls can not be nested");
    }
    let (any, all) = (Flags::NONE, Flags(u32::MAX));
    conn.transaction = Some(Transaction { commands: Vec::new(), size: 0, any, all, refused: false });
    conn.encoder().simple("OK");
}

/// `DISCARD`
pub(crate) fn discard(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    if conn.transaction.take().is_none() {
        return conn.encoder().error("ERR DISCARD without MULTI");
    }
    node.watches.unwatch_all(conn);
    conn.encoder().simple("OK");
}

/// `EXEC`
pub(crate) fn exec(node: &mut Node, conn: &mut Conn, _: Args<'_>) {
    let Some(transaction) = conn.transaction.take() else {
        return conn.encoder().error("ERR EXEC without MULTI");
    };
    let broken = super::watch::is_broken(conn, &node.keyspace, node.now);
    node.watches.unwatch_all(conn);
    if transaction.refused {
        return conn.encoder().error("EXECABORT Transaction discarded because of previous errors.");
    }
    if broken {
        return conn.encoder().null_array();
    }
    conn.encoder().array(transaction.commands.len());
    node.propagation.begin_unit();
    node.run_queue(conn, transaction.commands.into_iter());
}

impl Node {
    /// Runs what is left of a transaction, up to its end, or to a command that waits for another node.
    pub(crate) fn run_queue(&mut self, conn: &mut Conn, mut commands: std::vec::IntoIter<ArgsBuf>) {
        while let Some(command) = commands.next() {
            let args = command.as_args();
            // `EXEC` was admitted for all of them: what one of them changes (the role, a limit) is not held against the
            // others. The user's rules may have changed.
            let resolved = self.config.commands.resolve(args, self.sentinel.is_some());
            let allowed = resolved.and_then(|call| self.permit_queued(conn, call, args).map(|()| call));
            match allowed {
                Ok(call) => self.run(conn, call, args, false),
                Err(text) => conn.encoder().error(&text),
            }
            if self.put_aside(&mut commands) {
                return;
            }
        }
        self.end_unit();
        self.serve_waiting();
    }
}

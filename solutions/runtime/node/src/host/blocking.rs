//! Blocked clients: they wait for an element of a list or sorted set, or for replicas (`WAIT`).
//!
//! A command that finds no element sets [`Effects::wait`](keyspace::Effects) and does not reply. Its client
//! is blocked, and the command is saved. When one of its keys gets an element, the command runs again for
//! that key, so commands need no state of their own. Clients that wait for the same key are served in the
//! order in which they blocked.
//!
//! Blocked clients are indexed by key, by deadline and by client ID, so serving them needs no scan.

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use core_types::{Args, ArgsBuf, Millis, Offset, Reply, SlotSet};
use keyspace::{Keyspace, TimeoutReply, Value, Wait};

use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::{Conn, Kind, Replies};
use crate::layers::offsets;

/// A key, with its database.
pub(super) type Key = (usize, Box<[u8]>);

/// The range of all keys in one database. Keys sort by database first, and the empty name is the lowest.
pub(super) fn keys_of(db: usize) -> Range<Key> {
    (db, Box::default())..(db + 1, Box::default())
}

/// A sequence number that orders clients by when they blocked.
type Ticket = u64;

/// All blocked clients. Each is indexed under exactly the keys and the deadline in its [`Blocked`].
#[derive(Default)]
pub(super) struct Blocking {
    /// Indexed by `CLIENT ID`.
    clients: BTreeMap<u64, ConnId>,
    /// The clients that wait for each key, oldest first.
    waiting: BTreeMap<Key, BTreeMap<Ticket, ConnId>>,
    deadlines: BTreeMap<(Millis, Ticket), ConnId>,
    last_ticket: Ticket,
    /// In a cluster, the slots of the awaited keys. It may include slots that no client waits for any more.
    pub(super) slots: SlotSet,
    /// Keys that have received elements, and whose blocked clients have not been retried yet.
    ready: VecDeque<Key>,
    /// Unblocked clients whose buffered input has not been executed yet.
    resumed: VecDeque<ConnId>,
    /// `resume_clients` is running. This prevents recursion.
    resuming: bool,
}

/// The command that a client is blocked in.
#[derive(Debug)]
pub(crate) struct Blocked {
    ticket: Ticket,
    command: ArgsBuf,
    keys: Vec<Key>,
    deadline: Option<Millis>,
    on_timeout: OnTimeout,
}

/// The reply to a blocked command that times out.
#[derive(Debug)]
enum OnTimeout {
    /// The reply that the command specified.
    Fixed(TimeoutReply),
    /// The number of replicas that have acknowledged this offset.
    Acks(Offset),
}

impl Blocked {
    /// The keys that the client waits for.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &[u8]> {
        self.keys.iter().map(|(_, key)| &**key)
    }
}

impl Blocking {
    /// Blocks a client whose command found no element.
    pub(crate) fn block(&mut self, conn: &mut Conn, wait: Wait, args: Args<'_>) {
        let keys = wait.keys.into_iter().map(|key| (conn.db, key)).collect();
        self.add(conn, args, keys, wait.deadline, OnTimeout::Fixed(wait.on_timeout));
    }

    /// Blocks a client, without a timeout, until [`Node::answer_waiting`] delivers its command's result.
    pub(crate) fn block_until_done(&mut self, conn: &mut Conn, args: Args<'_>) {
        self.block(conn, Wait { keys: Vec::new(), deadline: None, on_timeout: TimeoutReply::Null }, args);
    }

    /// Blocks a client until replicas acknowledge its writes.
    pub(crate) fn block_for_acks(&mut self, conn: &mut Conn, wait: offsets::Wait, args: Args<'_>) {
        self.add(conn, args, Vec::new(), wait.deadline, OnTimeout::Acks(wait.offset));
    }

    fn add(
        &mut self,
        conn: &mut Conn,
        args: Args<'_>,
        keys: Vec<Key>,
        deadline: Option<Millis>,
        on_timeout: OnTimeout,
    ) {
        self.last_ticket += 1;
        let ticket = self.last_ticket;
        self.clients.insert(conn.client_id, conn.id);
        for key in &keys {
            self.waiting.entry(key.clone()).or_default().insert(ticket, conn.id);
        }
        if let Some(deadline) = deadline {
            self.deadlines.insert((deadline, ticket), conn.id);
        }
        conn.blocked = Some(Blocked { ticket, command: args.to_buf(), keys, deadline, on_timeout });
    }

    /// Removes a wait from the indexes by key and by deadline.
    fn dequeue(&mut self, blocked: &Blocked) {
        for key in &blocked.keys {
            if let Some(queue) = self.waiting.get_mut(key) {
                queue.remove(&blocked.ticket);
                if queue.is_empty() {
                    self.waiting.remove(key);
                }
            }
        }
        if let Some(deadline) = blocked.deadline {
            self.deadlines.remove(&(deadline, blocked.ticket));
        }
    }

    /// The first client after ticket `after` that waits for `key`.
    fn next_waiting(&self, key: &Key, after: Ticket) -> Option<(Ticket, ConnId)> {
        self.waiting.get(key)?.range(after + 1..).next().map(|(ticket, id)| (*ticket, *id))
    }

    pub(super) fn clients(&self) -> usize {
        self.clients.len()
    }

    /// The connection of the client with this ID, if it is blocked.
    pub(super) fn find(&self, client_id: u64) -> Option<ConnId> {
        self.clients.get(&client_id).copied()
    }

    /// Marks keys that have received elements.
    pub(super) fn keys_ready(&mut self, keys: impl IntoIterator<Item = Key>) {
        self.ready.extend(keys);
    }

    /// The number of blocked clients that have a timeout.
    pub(crate) fn clients_with_deadline(&self) -> usize {
        self.deadlines.len()
    }

    /// The earliest timeout.
    pub(crate) fn deadline(&self) -> Option<Millis> {
        self.deadlines.first_key_value().map(|((deadline, _), _)| *deadline)
    }

    /// After a database was replaced, marks each of its awaited keys as ready if it exists.
    pub(super) fn recheck(&mut self, keyspace: &Keyspace, db: usize) {
        let data = keyspace.db(db);
        if data.is_empty() {
            return;
        }
        for (key, _) in self.waiting.range(keys_of(db)) {
            if data.find(&key.1).is_some() {
                self.ready.push_back(key.clone());
            }
        }
    }

    /// Schedules the client's buffered input to run after the current command.
    pub(super) fn resume(&mut self, client: ConnId) {
        self.resumed.push_back(client);
    }
}

impl Node {
    /// The blocked clients, in the order of their IDs.
    pub(super) fn blocked_clients(&self) -> impl Iterator<Item = &Conn> {
        self.blocking.clients.values().filter_map(|id| self.conns.get(*id))
    }

    /// Retries the clients that are blocked on ready keys, until no more can be served.
    pub(crate) fn serve_waiting(&mut self) {
        if self.blocking.ready.is_empty() || self.propagation.in_unit() {
            return;
        }
        while let Some(key) = self.blocking.ready.pop_front() {
            let mut served = 0;
            // Stop as soon as the key is empty again.
            while let Some((ticket, id)) = self.blocking.next_waiting(&key, served)
                && self.keyspace.db(key.0).find(&key.1).is_some()
            {
                if self.with_conn(id, |node, conn| node.retry_blocked(conn, &key)) == Some(true) {
                    self.blocking.resume(id);
                }
                served = ticket;
            }
        }
    }

    /// Retries a blocked command for one ready key. The command's other keys are retried separately, in the
    /// order in which they become ready. Returns true if the client is no longer blocked.
    fn retry_blocked(&mut self, conn: &mut Conn, key: &Key) -> bool {
        let Some(blocked) = conn.blocked.take() else { return true };
        let args = blocked.command.as_args();
        let spec = self.config.commands.lookup(args.name()).map(|known| known.spec);
        let name = spec.map_or("", |spec| spec.name);
        let attempt = attempt(name, args, &key.1);
        let fits = self.keyspace.db(key.0).get(&key.1).is_some_and(|entry| {
            let sorted = name.starts_with("bz");
            matches!((&entry.value, sorted), (Value::List(_), false) | (Value::Zset(_), true))
        });
        let begin = conn.out.len();
        let tried = fits.then(|| self.config.commands.resolve(attempt.as_args(), false).ok()).flatten();
        if let Some(call) = tried {
            // The user's permissions may have changed while the client was blocked.
            match self.authorize(conn, call, args) {
                Ok(()) => self.run_unmonitored(conn, call, attempt.as_args(), true),
                Err(text) => self.refuse(conn, args, &text),
            }
        }
        if tried.is_none() || conn.blocked.is_some() {
            // Still blocked. The client keeps its position in all queues, and its deadline.
            if let Some(again) = conn.blocked.replace(blocked) {
                self.blocking.dequeue(&again);
            }
            return false;
        }
        conn.blocked = Some(blocked);
        self.unblock(conn);
        if conn.replies == Replies::Off {
            conn.out.truncate(begin);
        }
        true
    }

    /// Removes the client from all queues.
    pub(crate) fn unblock(&mut self, conn: &mut Conn) -> Option<Blocked> {
        let blocked = conn.blocked.take()?;
        // `timeout` applies again from now on, and its timer may run before the driver writes the reply.
        conn.last_interaction = self.now;
        self.blocking.clients.remove(&conn.client_id);
        self.blocking.dequeue(&blocked);
        if let OnTimeout::Acks(_) = blocked.on_timeout {
            self.replication.stop_waiting(conn.id);
        }
        Some(blocked)
    }

    /// Times out the clients whose deadline has passed.
    pub(crate) fn end_waits(&mut self) {
        let due = self.blocking.deadlines.range(..=(self.now, Ticket::MAX));
        let due: Vec<ConnId> = due.map(|(_, id)| *id).collect();
        for id in due {
            self.abort_wait(id, None);
        }
    }

    /// Unblocks a client with its timeout reply, or with `error`. Returns false if it was not blocked.
    pub(crate) fn abort_wait(&mut self, id: ConnId, error: Option<&str>) -> bool {
        self.end_wait(id, |node, conn, blocked| match (error, &blocked.on_timeout) {
            (Some(text), _) => {
                conn.encoder().error(text);
                node.stats.count_error(text.as_bytes());
                if let Ok(call) = node.config.commands.find(blocked.command.as_args(), false) {
                    node.stats.command(call.index).failed += 1;
                }
            }
            (None, OnTimeout::Fixed(answer)) => answer.write(&mut conn.encoder()),
            (None, OnTimeout::Acks(offset)) => {
                conn.encoder().integer(node.replication.replicas_at(*offset) as i64);
            }
        })
    }

    /// Unblocks a client with the given reply.
    pub(crate) fn answer_waiting(&mut self, id: ConnId, answer: impl FnOnce(&mut dyn Reply)) {
        self.end_wait(id, |_, conn, _| answer(&mut conn.encoder()));
    }

    /// Unblocks a client, lets `answer` reply, and schedules its buffered input. False if it was not blocked.
    pub(crate) fn end_wait(
        &mut self,
        id: ConnId,
        answer: impl FnOnce(&mut Node, &mut Conn, Blocked),
    ) -> bool {
        let unblock =
            |node: &mut Node, conn: &mut Conn| node.unblock(conn).map(|blocked| answer(node, conn, blocked));
        let Some(answered) = self.with_conn(id, unblock) else { return false };
        self.blocking.resume(id);
        answered.is_some()
    }

    /// Disconnects all blocked clients when the node becomes a replica.
    pub(crate) fn disconnect_blocked(&mut self) {
        let clients = self.blocked_clients().filter(|conn| matches!(conn.kind, Kind::Client));
        let waiting: Vec<ConnId> = clients.map(|conn| conn.id).collect();
        for id in waiting {
            self.abort_wait(id, Some("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"));
            self.close(id);
        }
    }

    /// Executes the input that unblocked clients sent while they were blocked.
    pub(crate) fn resume_clients(&mut self) {
        if std::mem::replace(&mut self.blocking.resuming, true) {
            return;
        }
        while !self.is_blocked()
            && let Some(id) = self.blocking.resumed.pop_front()
        {
            if self.conns.get(id).is_some_and(|conn| !conn.waits() && !conn.input.pending.is_empty()) {
                let now = self.now;
                self.receive(now, id, &[]);
            }
        }
        self.blocking.resuming = false;
    }
}

/// Rewrites a blocking command so that it names only `key`.
fn attempt(name: &str, command: Args<'_>, key: &[u8]) -> ArgsBuf {
    let args: Vec<&[u8]> = command.iter().collect();
    let last = args.len() - 1;
    match name {
        "blpop" | "brpop" | "bzpopmin" | "bzpopmax" => ArgsBuf::from_parts([args[0], key, args[last]]),
        "blmpop" | "bzmpop" => {
            // The key count was validated when the command first ran.
            let count =
                std::str::from_utf8(args[2]).ok().and_then(|count| count.parse().ok()).unwrap_or(1usize);
            let options = &args[3 + count.min(last - 2)..];
            ArgsBuf::from_parts([&[args[0], args[1], b"1", key], options].concat())
        }
        _ => command.to_buf(),
    }
}

//! Clients that wait: for an element of a list or of a sorted set, or for replicas (`WAIT`).
//!
//! A command that finds nothing to take says so by [`Effects::wait`](keyspace::Effects) and replies
//! nothing. Its client is put aside with the whole command. When one of its keys gets something, the
//! command simply runs again, for that key; clients that wait for the same key get their turn in the order
//! in which they began to wait. That keeps the commands free of any memory of having waited.
//!
//! Nothing here visits all blocked clients: they are indexed by key, by deadline and by client ID.

use std::collections::{BTreeMap, VecDeque};

use core_types::{Args, ArgsBuf, Millis, Offset, Reply, SlotSet};
use keyspace::{TimeoutReply, Value, Wait};

use crate::effect::ConnId;
use crate::layers::offsets;
use crate::node::Node;
use crate::node::conn::{Conn, Kind, Replies};

/// A key, with its database.
type Key = (usize, Box<[u8]>);

/// Numbers the waits in the order in which they began.
type Ticket = u64;

/// All clients that wait. Each is in exactly the indexes that its [`Blocked`] names.
#[derive(Default)]
pub(super) struct Blocking {
    /// By the ID that `CLIENT ID` shows.
    clients: BTreeMap<u64, ConnId>,
    /// Who waits for which key, first come first.
    waiting: BTreeMap<Key, BTreeMap<Ticket, ConnId>>,
    deadlines: BTreeMap<(Millis, Ticket), ConnId>,
    last_ticket: Ticket,
    /// In a cluster: the slots of the keys that clients wait for. It may also hold slots that nobody waits for any more.
    pub(super) slots: SlotSet,
    /// Keys that have got something, and no client that waits for them has had a try yet.
    ready: VecDeque<Key>,
    /// Clients that waited and may go on with what they sent meanwhile.
    resumed: VecDeque<ConnId>,
    /// They are being served.
    resuming: bool,
}

/// A command that waits on a connection.
#[derive(Debug)]
pub(crate) struct Blocked {
    ticket: Ticket,
    command: ArgsBuf,
    keys: Vec<Key>,
    deadline: Option<Millis>,
    on_timeout: OnTimeout,
}

/// What a client that has waited in vain is told.
#[derive(Debug)]
enum OnTimeout {
    /// What its command says.
    Fixed(TimeoutReply),
    /// How many replicas have acknowledged this offset.
    Acks(Offset),
}

impl Blocked {
    /// The keys it waits for.
    pub(crate) fn keys(&self) -> impl Iterator<Item = &[u8]> {
        self.keys.iter().map(|(_, key)| &**key)
    }
}

impl Blocking {
    /// The command has nothing to take: its client waits.
    pub(crate) fn block(&mut self, conn: &mut Conn, wait: Wait, args: Args<'_>) {
        let keys = wait.keys.into_iter().map(|key| (conn.db, key)).collect();
        self.add(conn, args, keys, wait.deadline, OnTimeout::Fixed(wait.on_timeout));
    }

    /// The client waits, without a deadline, for work that its command has begun. [`Node::answer_waiting`] ends that.
    pub(crate) fn block_until_done(&mut self, conn: &mut Conn, args: Args<'_>) {
        self.block(conn, Wait { keys: Vec::new(), deadline: None, on_timeout: TimeoutReply::Null }, args);
    }

    /// The client waits for replicas to acknowledge what it has written.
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

    /// The first client that waits for `key` and came after ticket `after`.
    fn next_waiting(&self, key: &Key, after: Ticket) -> Option<(Ticket, ConnId)> {
        self.waiting.get(key)?.range(after + 1..).next().map(|(ticket, id)| (*ticket, *id))
    }

    /// How many clients wait.
    pub(super) fn clients(&self) -> usize {
        self.clients.len()
    }

    /// The connection of the client with this ID, if it waits.
    pub(super) fn find(&self, client_id: u64) -> Option<ConnId> {
        self.clients.get(&client_id).copied()
    }

    /// These keys have got something.
    pub(super) fn keys_ready(&mut self, keys: impl IntoIterator<Item = Key>) {
        self.ready.extend(keys);
    }

    /// This client may go on with what it has sent, when the present command is over.
    pub(super) fn resume(&mut self, client: ConnId) {
        self.resumed.push_back(client);
    }
}

impl Node {
    /// Keys have got something: the clients that wait for them get a try, until none can be served any more.
    pub(crate) fn serve_waiting(&mut self) {
        if self.blocking.ready.is_empty() || self.propagation.in_unit() {
            return;
        }
        while let Some(key) = self.blocking.ready.pop_front() {
            let mut served = 0;
            // Once the key is empty again, the rest of its queue has nothing to try.
            while let Some((ticket, id)) = self.blocking.next_waiting(&key, served)
                && self.keyspace.db(key.0).find(&key.1).is_some()
            {
                self.try_again(id, &key);
                served = ticket;
            }
        }
    }

    /// Databases have been exchanged: what is waited for may be there now.
    pub(crate) fn recheck_waiting(&mut self) {
        let there =
            self.blocking.waiting.keys().filter(|(db, key)| self.keyspace.db(*db).find(key).is_some());
        self.blocking.ready.extend(there.cloned());
    }

    /// Runs the command of a waiting client again, for the one key that has got something. What another of
    /// its keys may hold by now came later, and has its own turn.
    fn try_again(&mut self, id: ConnId, key: &Key) {
        let Some(mut conn) = self.conns.take(id) else { return };
        if let Some(blocked) = conn.blocked.take() {
            let name = self
                .config
                .commands
                .lookup(blocked.command.as_args().name())
                .map_or("", |known| known.spec.name);
            let attempt = attempt(name, blocked.command.as_args(), &key.1);
            let later = self.pass_over(key.0, blocked.command.as_args(), key);
            let fits = !later
                && self.keyspace.db(key.0).get(&key.1).is_some_and(|entry| {
                    let sorted = name.starts_with("bz");
                    matches!((&entry.value, sorted), (Value::List(_), false) | (Value::Zset(_), true))
                });
            let begin = conn.out.len();
            let tried = fits.then(|| self.config.commands.resolve(attempt.as_args(), false).ok()).flatten();
            if let Some(call) = tried {
                self.run_unseen(&mut conn, call, attempt.as_args(), true);
            }
            if tried.is_none() || conn.blocked.is_some() {
                // In vain. It keeps its place in all queues, and its deadline.
                if let Some(again) = conn.blocked.replace(blocked) {
                    self.blocking.dequeue(&again);
                }
            } else {
                conn.blocked = Some(blocked);
                self.unblock(&mut conn);
                if conn.replies == Replies::Off {
                    conn.out.truncate(begin);
                }
            }
        }
        let resumed = conn.blocked.is_none();
        self.finish(conn);
        if resumed {
            self.blocking.resume(id);
        }
    }

    /// Takes the client out of all queues.
    pub(crate) fn unblock(&mut self, conn: &mut Conn) -> Option<Blocked> {
        let blocked = conn.blocked.take()?;
        self.blocking.clients.remove(&conn.client_id);
        self.blocking.dequeue(&blocked);
        if let OnTimeout::Acks(_) = blocked.on_timeout {
            self.replication.stop_waiting(conn.id);
        }
        Some(blocked)
    }

    /// Answers those whose deadline has come.
    pub(crate) fn end_waits(&mut self) {
        let due = self.blocking.deadlines.range(..=(self.now, Ticket::MAX));
        let due: Vec<ConnId> = due.map(|(_, id)| *id).collect();
        for id in due {
            self.give_up(id, None);
        }
    }

    /// How many clients wait no longer than to some moment.
    pub(crate) fn clients_with_deadline(&self) -> usize {
        self.blocking.deadlines.len()
    }

    /// When the next wait ends.
    pub(crate) fn wait_deadline(&self) -> Option<Millis> {
        self.blocking.deadlines.first_key_value().map(|((deadline, _), _)| *deadline)
    }

    /// Ends a wait: with the reply for a wait in vain, or with an error.
    pub(crate) fn give_up(&mut self, id: ConnId, error: Option<&str>) -> bool {
        let Some(mut conn) = self.conns.take(id) else { return false };
        let blocked = self.unblock(&mut conn);
        if let Some(blocked) = &blocked {
            let mut reply = conn.encoder();
            match (error, &blocked.on_timeout) {
                (Some(text), _) => reply.error(text),
                (None, OnTimeout::Fixed(answer)) => answer.write(&mut reply),
                (None, OnTimeout::Acks(offset)) => {
                    reply.integer(self.replication.replicas_at(*offset) as i64);
                }
            }
        }
        if let (Some(text), Some(blocked)) = (error, &blocked) {
            self.stats.count_error(text.as_bytes());
            if let Ok(call) = self.config.commands.find(blocked.command.as_args(), false) {
                self.stats.command(call.index).failed += 1;
            }
        }
        self.finish(conn);
        self.blocking.resume(id);
        blocked.is_some()
    }

    /// Ends a wait with a reply of its own.
    pub(crate) fn answer_waiting(&mut self, id: ConnId, answer: impl FnOnce(&mut dyn Reply)) {
        let Some(mut conn) = self.conns.take(id) else { return };
        if self.unblock(&mut conn).is_some() {
            answer(&mut conn.encoder());
        }
        self.finish(conn);
        self.blocking.resume(id);
    }

    /// A node that becomes a replica sends away the clients that wait for a write to happen here.
    pub(crate) fn send_waiting_away(&mut self) {
        let waiting: Vec<ConnId> = self
            .conns
            .iter()
            .filter(|conn| conn.blocked.is_some() && matches!(conn.kind, Kind::Client))
            // In Redis this comes after `MIGRATE`, so it has its answer.
            .filter(|conn| !self.is_migrating(conn.id))
            .map(|conn| conn.id)
            .collect();
        for id in waiting {
            self.give_up(id, Some("UNBLOCKED force unblock from blocking operation, instance state changed (master -> replica?)"));
            self.close(id);
        }
    }

    /// Goes on with what clients sent while they waited.
    pub(crate) fn resume_clients(&mut self) {
        if std::mem::replace(&mut self.blocking.resuming, true) {
            return;
        }
        while let Some(id) = self.blocking.resumed.pop_front() {
            if self.conns.get(id).is_some_and(|conn| !conn.waits() && !conn.input.pending.is_empty()) {
                let now = self.now;
                self.receive(now, id, &[]);
            }
        }
        self.blocking.resuming = false;
    }
}

/// The same command for one of its keys alone.
fn attempt(name: &str, command: Args<'_>, key: &[u8]) -> ArgsBuf {
    let words: Vec<&[u8]> = command.iter().collect();
    let last = words.len() - 1;
    match name {
        "blpop" | "brpop" | "bzpopmin" | "bzpopmax" => ArgsBuf::from_parts([words[0], key, words[last]]),
        "blmpop" | "bzmpop" => {
            // The command has run before, so the number is one, and the keys are there.
            let count =
                std::str::from_utf8(words[2]).ok().and_then(|count| count.parse().ok()).unwrap_or(1usize);
            let options = &words[3 + count.min(last - 2)..];
            ArgsBuf::from_parts([&[words[0], words[1], b"1", key], options].concat())
        }
        _ => command.to_buf(),
    }
}

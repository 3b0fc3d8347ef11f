//! Pub/Sub: messages are delivered to the current subscribers and are not stored.
//!
//! A client can subscribe to a channel, to a pattern, or to a shard channel, which in a cluster belongs to
//! the slot of its name. A RESP2 subscriber may send only a few commands, because it could not tell messages
//! from replies. In RESP3, messages have their own push type.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Args, Protocol, Reply, Slot};
use keyspace::{Classes, ErrorReply, Event};

use crate::effect::ConnId;
use crate::layers::sharding::key_slot;
use crate::layers::wire::Encoder;
use crate::node::Node;
use crate::node::conn::{Conn, Replies, size_of_name};
use crate::reply::ReplyExt;
use crate::table::help;

/// The kind of a subscription.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum Space {
    Channel,
    Pattern,
    Shard,
}

impl Space {
    const fn words(self) -> (&'static str, &'static str, &'static str) {
        match self {
            Space::Channel => ("subscribe", "unsubscribe", "message"),
            Space::Pattern => ("psubscribe", "punsubscribe", "pmessage"),
            Space::Shard => ("ssubscribe", "sunsubscribe", "smessage"),
        }
    }
}

/// The subscribers of each channel and pattern.
#[derive(Debug, Default)]
pub(crate) struct Listeners {
    by_name: BTreeMap<Subscription, BTreeSet<ConnId>>,
    /// Shard subscriptions that were lost while the subscriber's own command was running.
    lost: Vec<(ConnId, Subscription)>,
    /// Keyspace events that have not been published yet.
    pub(super) events: Vec<Event>,
}

impl Listeners {
    /// `SUBSCRIBE`, `PSUBSCRIBE` and `SSUBSCRIBE`
    pub(super) fn subscribe(&mut self, conn: &mut Conn, space: Space, args: Args<'_>) {
        for name in args.iter().skip(1) {
            let key: Subscription = (space, Box::from(name));
            if conn.subscriptions.insert(key.clone()) {
                conn.names += size_of_name(name);
                self.by_name.entry(key).or_default().insert(conn.id);
            }
            let count = count(conn, space);
            confirm(conn, space.words().0, Some(name), count);
        }
    }

    /// `UNSUBSCRIBE`, `PUNSUBSCRIBE` and `SUNSUBSCRIBE`
    pub(super) fn unsubscribe(&mut self, conn: &mut Conn, space: Space, args: Args<'_>) {
        let names: Vec<Box<[u8]>> = if args.len() > 1 {
            args.iter().skip(1).map(Box::from).collect()
        } else {
            conn.subscriptions.iter().filter(|(of, _)| *of == space).map(|(_, name)| name.clone()).collect()
        };
        if names.is_empty() {
            let count = count(conn, space);
            return confirm(conn, space.words().1, None, count);
        }
        for name in names {
            self.remove_listener(conn, &(space, name.clone()));
            let count = count(conn, space);
            confirm(conn, space.words().1, Some(&name), count);
        }
    }

    fn remove_listener(&mut self, conn: &mut Conn, key: &Subscription) {
        if !conn.subscriptions.remove(key) {
            return;
        }
        conn.names -= size_of_name(&key.1);
        if let Some(ids) = self.by_name.get_mut(key) {
            ids.remove(&conn.id);
            if ids.is_empty() {
                self.by_name.remove(key);
            }
        }
    }

    /// Removes all subscriptions of a connection that is closed or reset.
    pub(crate) fn unsubscribe_all(&mut self, conn: &mut Conn) {
        for key in conn.subscriptions.clone() {
            self.remove_listener(conn, &key);
        }
    }

    /// Applies the unsubscriptions that `drop_channels` had to defer, because `conn` was running a command.
    pub(crate) fn drop_own_channels(&mut self, conn: &mut Conn) {
        for (id, key) in std::mem::take(&mut self.lost) {
            debug_assert_eq!(id, conn.id, "only one connection is away at a time");
            self.drop_channel(conn, &key);
        }
    }

    fn drop_channel(&mut self, conn: &mut Conn, key: &Subscription) {
        self.remove_listener(conn, key);
        let count = count(conn, Space::Shard);
        confirm(conn, Space::Shard.words().1, Some(&key.1), count);
    }

    fn channels(&self, space: Space) -> impl Iterator<Item = (&[u8], usize)> {
        let all = self.by_name.iter().filter(move |((of, _), _)| *of == space);
        all.map(|((_, name), ids)| (&**name, ids.len()))
    }

    /// True if a client has subscribed to this channel by its name.
    pub(super) fn has_subscribers(&self, channel: &[u8]) -> bool {
        self.by_name.contains_key(&(Space::Channel, channel.into()))
    }

    /// The number of channels of this kind that have subscribers (`INFO stats`).
    pub(crate) fn subscribed_channels(&self, space: Space) -> usize {
        self.channels(space).count()
    }

    /// Queues a keyspace event, to be published after the current command.
    pub(super) fn announce(&mut self, event: Event) {
        self.events.push(event);
    }
}

/// The kind and the name of a channel or pattern.
pub(crate) type Subscription = (Space, Box<[u8]>);

/// The subscriptions of one connection.
pub(crate) type Subscriptions = BTreeSet<Subscription>;

impl Node {
    /// Delivers a message and returns the number of receivers. `publisher` is passed separately because it is
    /// taken out of the connection table, and may be a subscriber too.
    pub(crate) fn publish(
        &mut self,
        space: Space,
        channel: &[u8],
        message: &[u8],
        publisher: Option<&mut Conn>,
    ) -> usize {
        let mut deliveries: Vec<(ConnId, Option<Box<[u8]>>)> = Vec::new();
        if let Some(ids) = self.listeners.by_name.get(&(space, Box::from(channel))) {
            deliveries.extend(ids.iter().map(|id| (*id, None)));
        }
        if space == Space::Channel {
            let patterns = (Space::Pattern, Box::default())..(Space::Shard, Box::default());
            for ((_, pattern), ids) in self.listeners.by_name.range(patterns) {
                if keyspace::matches(pattern, channel) {
                    deliveries.extend(ids.iter().map(|id| (*id, Some(pattern.clone()))));
                }
            }
        }
        let mut publisher = publisher;
        let receivers = deliveries.len();
        for (id, pattern) in deliveries {
            let word = if pattern.is_some() { Space::Pattern.words().2 } else { space.words().2 };
            let own = publisher.as_deref_mut().filter(|conn| conn.id == id);
            if let Some(conn) = own {
                deliver(conn, word, pattern.as_deref(), channel, message);
            } else {
                self.with_conn(id, |_, conn| deliver(conn, word, pattern.as_deref(), channel, message));
            }
        }
        receivers
    }

    /// Publishes the queued keyspace events. `own` is the connection whose command is running.
    #[inline]
    pub(crate) fn publish_events(&mut self, own: Option<&mut Conn>) {
        if !self.listeners.events.is_empty() {
            self.publish_all_events(own);
        }
    }

    #[cold]
    fn publish_all_events(&mut self, mut own: Option<&mut Conn>) {
        let published = self.config.notify_keyspace_events;
        for Event { name, db, key, .. } in std::mem::take(&mut self.listeners.events) {
            if published.meets(Classes::KEYSPACE) {
                let channel = [format!("__keyspace@{db}__:").as_bytes(), &key].concat();
                self.publish(Space::Channel, &channel, name.as_bytes(), own.as_deref_mut());
            }
            if published.meets(Classes::KEYEVENT) {
                let channel = format!("__keyevent@{db}__:{name}");
                self.publish(Space::Channel, channel.as_bytes(), &key, own.as_deref_mut());
            }
        }
    }

    /// Unsubscribes all clients from the shard channels of slots that this node no longer serves.
    pub(crate) fn drop_channels(&mut self, gone: impl Fn(Slot) -> bool) {
        let shard = (Space::Shard, Box::default())..;
        let names = self.listeners.by_name.range(shard);
        let mut subscribers: Vec<_> = names
            .filter(|((_, name), _)| gone(key_slot(name)))
            .flat_map(|(key, ids)| ids.iter().map(|id| (*id, key.clone())))
            .collect();
        // Notify in slot order, as Redis does.
        subscribers.sort_by_key(|(_, (_, name))| key_slot(name));
        for (id, key) in subscribers {
            if self.with_conn(id, |node, conn| node.listeners.drop_channel(conn, &key)).is_none() {
                // The client whose command is running is notified together with its reply.
                self.listeners.lost.push((id, key));
            }
        }
    }
}

/// The connection's subscription count. As in Redis, shard channels are counted separately.
fn count(conn: &Conn, space: Space) -> usize {
    conn.subscriptions.iter().filter(|(of, _)| (*of == Space::Shard) == (space == Space::Shard)).count()
}

/// Writes a push message with `parts` elements. It is sent even if the client has turned replies off.
fn message(conn: &mut Conn, parts: usize, write: impl FnOnce(&mut Encoder<'_>)) {
    if conn.replies != Replies::On {
        conn.out.truncate(conn.reply_begins);
    }
    let mut reply = conn.encoder();
    reply.push(parts);
    write(&mut reply);
    if conn.reply_begins != usize::MAX {
        conn.reply_begins = conn.out.len();
    }
}

fn confirm(conn: &mut Conn, word: &str, name: Option<&[u8]>, count: usize) {
    message(conn, 3, |reply| {
        reply.bulk(word.as_bytes());
        match name {
            Some(name) => reply.bulk(name),
            None => reply.null(),
        }
        reply.integer(count as i64);
    });
}

fn deliver(conn: &mut Conn, word: &str, pattern: Option<&[u8]>, channel: &[u8], message: &[u8]) {
    self::message(conn, 3 + usize::from(pattern.is_some()), |reply| {
        reply.bulk(word.as_bytes());
        if let Some(pattern) = pattern {
            reply.bulk(pattern);
        }
        reply.bulk(channel);
        reply.bulk(message);
    });
}

/// Redis's error for a command that a RESP2 subscriber may not send.
pub(crate) fn subscriber_error(conn: &Conn, name: &str) -> Option<ErrorReply> {
    const ALLOWED: [&str; 9] = [
        "ping",
        "subscribe",
        "ssubscribe",
        "unsubscribe",
        "sunsubscribe",
        "psubscribe",
        "punsubscribe",
        "quit",
        "reset",
    ];
    if conn.protocol == Protocol::Resp3 || conn.subscriptions.is_empty() || ALLOWED.contains(&name) {
        return None;
    }
    Some(format!(
        "ERR Can't execute '{name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context").into())
}

/// `PUBLISH channel message`
pub(crate) fn publish(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    if node.sentinel.is_some() {
        return crate::node::sentinel::publish(node, conn, args);
    }
    publish_in(node, conn, args, Space::Channel);
}

/// `SPUBLISH shardchannel message`
pub(crate) fn spublish(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    publish_in(node, conn, args, Space::Shard);
}

fn publish_in(node: &mut Node, conn: &mut Conn, args: Args<'_>, space: Space) {
    node.publish_events(Some(conn));
    let receivers = node.publish(space, &args[1], &args[2], Some(conn));
    if node.cluster.is_some() {
        node.in_cluster(|context| context.publish(space == Space::Shard, &args[1], &args[2]));
    } else {
        // Subscribers on replicas also receive what is published on the master.
        node.propagate_message(conn.db, args);
    }
    conn.encoder().integer(receivers as i64);
}

/// `PUBSUB CHANNELS | NUMSUB | NUMPAT | SHARDCHANNELS | SHARDNUMSUB`
pub(crate) fn pubsub(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let sub = args[1].to_ascii_lowercase();
    match (sub.as_slice(), args.len()) {
        (b"channels" | b"shardchannels", 4..) => {
            crate::node::commands::wrong_arguments(conn, &args[1], "PUBSUB");
        }
        (b"channels" | b"shardchannels", _) => {
            let space = if sub[0] == b's' { Space::Shard } else { Space::Channel };
            let fits = |name: &[u8]| args.get(2).is_none_or(|pattern| keyspace::matches(pattern, name));
            let names: Vec<&[u8]> =
                node.listeners.channels(space).map(|(name, _)| name).filter(|name| fits(name)).collect();
            conn.encoder().list(&names);
        }
        (b"numsub" | b"shardnumsub", _) => {
            let space = if sub[0] == b's' { Space::Shard } else { Space::Channel };
            let mut reply = conn.encoder();
            reply.array((args.len() - 2) * 2);
            for name in args.iter().skip(2) {
                let subscribers = node.listeners.by_name.get(&(space, Box::from(name)));
                reply.bulk(name);
                reply.integer(subscribers.map_or(0, BTreeSet::len) as i64);
            }
        }
        (b"numpat", _) => conn.encoder().integer(node.listeners.subscribed_channels(Space::Pattern) as i64),
        _ => help::answer(&mut conn.encoder(), "PUBSUB"),
    }
}

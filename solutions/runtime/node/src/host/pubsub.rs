//! Pub/Sub: messages are delivered to the current subscribers and are not stored.
//!
//! A client can subscribe to a channel, to a pattern, or to a shard channel, which in a cluster belongs to
//! the slot of its name. A RESP2 subscriber may send only a few commands, because it could not tell messages
//! from replies. In RESP3, messages have their own push type.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use core_types::{Args, Protocol, Reply, Slot};
use keyspace::{Classes, ErrorReply, Event};

use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::{Conn, Replies, size_of_name};
use crate::layers::sharding::key_slot;
use crate::output_buffer::Encoder;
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
    const ALL: [Space; 3] = [Space::Channel, Space::Pattern, Space::Shard];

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
    /// Indexed by [`Space`].
    by_name: [BTreeMap<Name, BTreeSet<ConnId>>; 3],
    /// Shard subscriptions that were lost while the subscriber's own command was running.
    lost: Vec<(ConnId, Name)>,
    /// Keyspace events that have not been published yet.
    pub(super) events: Vec<Event>,
}

impl Listeners {
    /// `SUBSCRIBE`, `PSUBSCRIBE` and `SSUBSCRIBE`
    pub(super) fn subscribe(&mut self, conn: &mut Conn, space: Space, args: Args<'_>) {
        for name in args.iter().skip(1) {
            let name = Name::from(name);
            if conn.subscriptions.0[space as usize].insert(Arc::clone(&name)) {
                conn.names += size_of_name(&name);
                self.by_name[space as usize].entry(Arc::clone(&name)).or_default().insert(conn.id);
            }
            confirm(conn, space.words().0, Some(&name), conn.subscriptions.count(space));
        }
    }

    /// `UNSUBSCRIBE`, `PUNSUBSCRIBE` and `SUNSUBSCRIBE`
    pub(super) fn unsubscribe(&mut self, conn: &mut Conn, space: Space, args: Args<'_>) {
        if args.len() > 1 {
            return args.iter().skip(1).for_each(|name| self.unsubscribe_from(conn, space, name));
        }
        if conn.subscriptions.of(space).is_empty() {
            return confirm(conn, space.words().1, None, conn.subscriptions.count(space));
        }
        while let Some(name) = conn.subscriptions.0[space as usize].pop_first() {
            self.remove_listener(conn, space, &name);
            confirm(conn, space.words().1, Some(&name), conn.subscriptions.count(space));
        }
    }

    fn unsubscribe_from(&mut self, conn: &mut Conn, space: Space, name: &[u8]) {
        if let Some(name) = conn.subscriptions.0[space as usize].take(name) {
            self.remove_listener(conn, space, &name);
        }
        confirm(conn, space.words().1, Some(name), conn.subscriptions.count(space));
    }

    /// Forgets a subscription that has been removed from the connection.
    fn remove_listener(&mut self, conn: &mut Conn, space: Space, name: &Name) {
        conn.names -= size_of_name(name);
        if let Entry::Occupied(mut ids) = self.by_name[space as usize].entry(Arc::clone(name)) {
            ids.get_mut().remove(&conn.id);
            if ids.get().is_empty() {
                ids.remove();
            }
        }
    }

    /// Removes all subscriptions of a connection that is closed or reset.
    pub(crate) fn unsubscribe_all(&mut self, conn: &mut Conn) {
        for (space, name) in std::mem::take(&mut conn.subscriptions).iter() {
            self.remove_listener(conn, space, name);
        }
    }

    /// Applies the unsubscriptions that `drop_channels` had to defer, because `conn` was running a command.
    pub(crate) fn drop_own_channels(&mut self, conn: &mut Conn) {
        for (id, name) in std::mem::take(&mut self.lost) {
            debug_assert_eq!(id, conn.id, "only one connection is away at a time");
            self.unsubscribe_from(conn, Space::Shard, &name);
        }
    }

    fn of(&self, space: Space) -> &BTreeMap<Name, BTreeSet<ConnId>> {
        &self.by_name[space as usize]
    }

    /// True if no client has a subscription.
    pub(super) fn is_empty(&self) -> bool {
        self.by_name.iter().all(BTreeMap::is_empty)
    }

    /// True if a client has subscribed to this channel by its name.
    pub(super) fn has_subscribers(&self, channel: &[u8]) -> bool {
        self.of(Space::Channel).contains_key(channel)
    }

    /// The number of channels of this kind that have subscribers (`INFO stats`).
    pub(crate) fn subscribed_channels(&self, space: Space) -> usize {
        self.of(space).len()
    }

    /// Queues a keyspace event, to be published after the current command.
    pub(super) fn announce(&mut self, event: Event) {
        self.events.push(event);
    }
}

/// The name of a channel, or a pattern.
type Name = Arc<[u8]>;

/// The subscriptions of one connection, indexed by [`Space`].
#[derive(Debug, Default)]
pub(crate) struct Subscriptions([BTreeSet<Name>; 3]);

impl Subscriptions {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.0.iter().all(BTreeSet::is_empty)
    }

    pub(crate) fn of(&self, space: Space) -> &BTreeSet<Name> {
        &self.0[space as usize]
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (Space, &Name)> {
        Space::ALL.into_iter().flat_map(|space| self.of(space).iter().map(move |name| (space, name)))
    }

    /// The count in a confirmation. As in Redis, shard channels are counted separately.
    fn count(&self, space: Space) -> usize {
        match space {
            Space::Channel | Space::Pattern => self.of(Space::Channel).len() + self.of(Space::Pattern).len(),
            Space::Shard => self.of(Space::Shard).len(),
        }
    }
}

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
        let mut deliveries: Vec<(ConnId, Option<Name>)> = Vec::new();
        if let Some(ids) = self.listeners.of(space).get(channel) {
            deliveries.extend(ids.iter().map(|id| (*id, None)));
        }
        if space == Space::Channel {
            for (pattern, ids) in self.listeners.of(Space::Pattern) {
                if keyspace::matches(pattern, channel) {
                    deliveries.extend(ids.iter().map(|id| (*id, Some(Arc::clone(pattern)))));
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
        let mut subscribers: Vec<_> = (self.listeners.of(Space::Shard).iter())
            .filter(|(name, _)| gone(key_slot(name)))
            .flat_map(|(name, ids)| ids.iter().map(|id| (*id, Arc::clone(name))))
            .collect();
        // Notify in slot order, as Redis does.
        subscribers.sort_by_cached_key(|(_, name)| key_slot(name));
        for (id, name) in subscribers {
            let unsubscribe =
                |node: &mut Node, conn: &mut Conn| node.listeners.unsubscribe_from(conn, Space::Shard, &name);
            if self.with_conn(id, unsubscribe).is_none() {
                // The client whose command is running is notified together with its reply.
                self.listeners.lost.push((id, name));
            }
        }
    }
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
    // An earlier delivery of the same message may have exceeded the output limit.
    if conn.closing {
        return;
    }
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
        return crate::host::sentinel::publish(node, conn, args);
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
            crate::host::commands::wrong_arguments(conn, &args[1], "PUBSUB");
        }
        (b"channels" | b"shardchannels", _) => {
            let space = if sub[0] == b's' { Space::Shard } else { Space::Channel };
            let fits = |name: &[u8]| args.get(2).is_none_or(|pattern| keyspace::matches(pattern, name));
            let names: Vec<&Name> = node.listeners.of(space).keys().filter(|name| fits(name)).collect();
            conn.encoder().list(&names);
        }
        (b"numsub" | b"shardnumsub", _) => {
            let space = if sub[0] == b's' { Space::Shard } else { Space::Channel };
            let mut reply = conn.encoder();
            reply.array((args.len() - 2) * 2);
            for name in args.iter().skip(2) {
                let subscribers = node.listeners.of(space).get(name);
                reply.bulk(name);
                reply.integer(subscribers.map_or(0, BTreeSet::len) as i64);
            }
        }
        (b"numpat", _) => conn.encoder().integer(node.listeners.subscribed_channels(Space::Pattern) as i64),
        _ => help::answer(&mut conn.encoder(), "PUBSUB"),
    }
}

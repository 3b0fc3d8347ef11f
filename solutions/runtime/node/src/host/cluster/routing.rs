//! Routing: decides whether a command is served here or redirected. The decision is chapter 8's
//! [`route()`], and this module supplies its inputs.

use core_types::{Args, Endpoint, Millis, NodeId, Reply, Slot, SlotSet};
use keyspace::{CommandSpec, Flags, Keyspace};

use crate::cluster::{Cluster, preferred_name};
use crate::config::Config;
use crate::effect::ConnId;
use crate::host::Node;
use crate::host::conn::{Conn, Kind};
use crate::layers::redirection::{
    CommandInfo, KeyCounts, LastCommand, MigrationFlags, Route, Serving, View, route,
};
use crate::layers::sharding::key_slot;
use crate::layers::wire::parse_integer;
use crate::table::Call;

/// Commands whose "keys" are shard channels. Channels always count as present, even in a migrating slot.
const ON_CHANNELS: [&str; 3] = ["spublish", "ssubscribe", "sunsubscribe"];

/// The state that routing decisions depend on.
pub(crate) struct Router<'a> {
    cluster: &'a Cluster,
    config: &'a Config,
    keyspace: &'a Keyspace,
    now: Millis,
}

impl Router<'_> {
    /// The redirection or error for a command that cannot be served here.
    fn redirection(&self, conn: &Conn, call: Call, args: Args<'_>) -> Option<String> {
        let spec = call.spec;
        if spec.name == "exec" {
            let transaction = conn.transaction.as_ref()?;
            let commands = || {
                let resolved = |args| Some((self.config.commands.resolve(args, false).ok()?.spec, args));
                transaction.commands().filter_map(resolved)
            };
            let keys = || {
                commands()
                    .flat_map(|(spec, args)| spec.key_places(args).filter_map(move |index| args.get(index)))
            };
            let mut asked = asked_about(keys())?;
            asked.write = transaction.any(Flags::WRITE);
            return self.decide(conn, asked, false, keys());
        }
        if spec.keys.first == 0 && !spec.flags.contains(Flags::MOVABLE_KEYS) {
            return None;
        }
        let keys = || spec.key_places(args).filter_map(|index| args.get(index));
        let mut asked = asked_about(keys())?;
        asked.write = spec.flags.contains(Flags::WRITE);
        asked.migrate = spec.name == "migrate";
        asked.asking = spec.flags.contains(Flags::ASKING);
        self.decide(conn, asked, ON_CHANNELS.contains(&spec.name), keys())
    }

    fn decide<'a>(
        &self,
        conn: &Conn,
        mut asked: CommandInfo,
        channels: bool,
        keys: impl Iterator<Item = &'a [u8]>,
    ) -> Option<String> {
        let slot = asked.slot?;
        asked.asking |= conn.routing.asking;
        // A replica serves its master's channels without `READONLY`, because channels have no stale data.
        asked.read_only = conn.routing.read_only || channels;
        let held = || {
            let mut held = KeyCounts::default();
            for key in keys {
                let exists = self.keyspace.db(0).get(key).is_some_and(|entry| !entry.is_expired(self.now));
                match exists || channels {
                    true => held.present += 1,
                    false => held.missing += 1,
                }
            }
            held
        };
        let view = self.view(slot, channels);
        // Look up the member's address only for an error reply, to keep the common case cheap.
        let decision = route(&asked, &view, held);
        if decision == Route::Serve { None } else { decision.error(slot, |id| self.endpoint_of(id)) }
    }

    fn view(&self, slot: Slot, channels: bool) -> View<NodeId> {
        let me = self.cluster.myself();
        let serving = match self.cluster.health.ok {
            true => Serving::All,
            false if channels => match self.config.cluster_allow_pubsubshard_when_down {
                true => Serving::All,
                false => Serving::Nothing,
            },
            false if self.config.cluster_allow_reads_when_down => Serving::Reads,
            false => Serving::Nothing,
        };
        View {
            me: me.id,
            my_master: me.master.filter(|_| !me.is_master()),
            owner: self.cluster.owner(slot),
            migration: MigrationFlags {
                to: self.cluster.migrating.get(&slot).copied(),
                from: self.cluster.importing.get(&slot).copied(),
            },
            serving,
        }
    }

    /// The client address of a member, as it appears in redirections.
    fn endpoint_of(&self, id: &NodeId) -> Endpoint {
        let member = self.cluster.member(id);
        Endpoint::new(
            member.map_or("", |member| preferred_name(self.config, member)),
            member.map_or(0, |member| member.port),
        )
    }

    /// The error for a command that needs other databases or arbitrary keys, which a cluster does not allow.
    pub(crate) fn unsupported(&self, spec: &CommandSpec, args: Args<'_>) -> Option<&'static str> {
        match spec.name {
            "move" => Some("ERR MOVE is not allowed in cluster mode"),
            "swapdb" => Some("ERR SWAPDB is not allowed in cluster mode"),
            "copy" => self.refused_copy(args),
            "sort" | "sort_ro" => refused_sort(args),
            _ => None,
        }
    }

    fn refused_copy(&self, args: Args<'_>) -> Option<&'static str> {
        let chosen = (3..args.len().saturating_sub(1)).find(|index| args.is(*index, "db"))?;
        let db = usize::try_from(parse_integer(&args[chosen + 1])?).ok()?;
        let elsewhere = db > 0 && db < self.keyspace.databases();
        elsewhere.then_some("ERR Copying to another database is not allowed in cluster mode")
    }
}

impl Conn {
    /// Updates the `ASKING` and `READONLY` flags after a command has been answered.
    pub(crate) fn update_routing_flags(&mut self, call: Option<Call>) {
        let name = call.map_or("", |call| call.spec.name);
        let in_transaction = self.transaction.is_some();
        let failed = self.out.is_empty();
        let dealt = match () {
            () if in_transaction || failed => LastCommand::Other,
            () if name == "asking" => LastCommand::Asking,
            () if name == "readonly" => LastCommand::ReadOnly,
            () if name == "readwrite" => LastCommand::ReadWrite,
            () if name == "reset" => LastCommand::Reset,
            () => LastCommand::Other,
        };
        self.routing.after(dealt, in_transaction);
    }
}

impl Node {
    /// Returns `None` outside a cluster.
    #[inline]
    pub(crate) fn router(&self) -> Option<Router<'_>> {
        let cluster = self.cluster.as_deref()?;
        Some(Router { cluster, config: &self.config, keyspace: &self.keyspace, now: self.now })
    }

    /// Replies with a redirection, if the command needs one. Returns true if it did.
    pub(crate) fn redirect(&mut self, conn: &mut Conn, call: Call, args: Args<'_>) -> bool {
        let Some(text) = self.router().and_then(|router| router.redirection(conn, call, args)) else {
            return false;
        };
        self.reject_redirected(conn, call, &text);
        conn.update_routing_flags(Some(call));
        true
    }

    /// Rejects a redirected command, which makes an open transaction fail. A redirected `EXEC` discards it.
    #[cold]
    pub(crate) fn reject_redirected(&mut self, conn: &mut Conn, call: Call, text: &str) {
        self.stats.command(call.index).rejected += 1;
        if call.spec.name == "exec" {
            conn.transaction = None;
            self.watches.unwatch_all(conn);
        } else {
            conn.fail_transaction();
        }
        let begin = conn.out.len();
        conn.encoder().error(text);
        conn.out.error_at(begin).into_iter().for_each(|error| self.stats.count_error(error));
    }

    /// Records the slots of the keys that a client blocks on.
    pub(crate) fn note_awaited_slots(&mut self, keys: &[Box<[u8]>]) {
        if self.cluster.is_some() {
            for key in keys {
                self.blocking.slots.insert(key_slot(key));
            }
        }
    }

    /// Redirects clients that are blocked on slots we no longer serve, or all of them if the cluster is down
    /// (`clusterRedirectBlockedClientIfNeeded`).
    pub(super) fn redirect_waiting(&mut self) {
        if self.blocking.clients() == 0 {
            return;
        }
        let Some(router @ Router { cluster, .. }) = self.router() else { return };

        // Scan the clients only if a slot was lost.
        let is_served =
            |slot| cluster.owner(slot) == Some(cluster.me()) || cluster.importing.contains_key(&slot);
        let lost: SlotSet =
            self.blocking.slots.iter().filter(|slot| !cluster.health.ok || !is_served(*slot)).collect();
        if lost.is_empty() {
            return;
        }

        // No write to a lost slot will arrive here, so a client without a timeout would wait forever.
        let redirection = |conn: &Conn| {
            let mut keys = conn.blocked.as_ref()?.keys();
            let first = keys.next().filter(|_| matches!(conn.kind, Kind::Client))?;
            if !cluster.health.ok {
                return Route::Down.error(key_slot(first), |id| router.endpoint_of(id));
            }
            let slots = std::iter::once(first).chain(keys).map(key_slot);
            slots.filter(|slot| lost.contains(*slot)).find_map(|slot| {
                let route = cluster.owner(slot).map_or(Route::NoOwner, Route::Moved);
                route.error(slot, |id| router.endpoint_of(id))
            })
        };
        let redirected: Vec<(ConnId, String)> =
            self.blocked_clients().filter_map(|conn| Some((conn.id, redirection(conn)?))).collect();

        for slot in lost.iter() {
            self.blocking.slots.remove(slot);
        }
        for (id, text) in redirected {
            self.abort_wait(id, Some(&text));
        }
    }
}

/// Rejects the `SORT` patterns, because the keys that they name may be in any slot.
fn refused_sort(args: Args<'_>) -> Option<&'static str> {
    for index in 2..args.len().saturating_sub(1) {
        if args.is(index, "by") && args[index + 1].contains(&b'*') {
            return Some("ERR BY option of SORT denied in Cluster mode.");
        }
        if args.is(index, "get") {
            return Some("ERR GET option of SORT denied in Cluster mode.");
        }
    }
    None
}

/// The routing request for these keys; `None` if there are none.
fn asked_about<'a>(mut keys: impl Iterator<Item = &'a [u8]>) -> Option<CommandInfo> {
    let first = keys.next()?;
    let mut asked = CommandInfo::for_slots([key_slot(first)], false);
    for key in keys.filter(|key| *key != first) {
        asked.multiple_keys = true;
        asked.cross_slot |= Some(key_slot(key)) != asked.slot;
    }
    Some(asked)
}

/// The error for cluster commands outside a cluster.
pub(crate) const DISABLED: &str = "ERR This instance has cluster support disabled";

/// Handles `ASKING`, `READONLY` and `READWRITE`. The flags are set after this command has finished, because
/// `ASKING` applies to the next command.
pub(crate) fn set_routing_flag(in_cluster: bool, conn: &mut Conn) {
    match in_cluster {
        true => conn.encoder().simple("OK"),
        false => conn.encoder().error(DISABLED),
    }
}

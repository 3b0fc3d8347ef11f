//! Commands that change membership, roles and epochs, such as `CLUSTER MEET`, `FORGET` and `REPLICATE`.

use core_types::{Args, Endpoint, Epoch, LogLevel, Millis, NodeId, Slot};
use keyspace::ErrorReply;

use super::arguments::{integer_at, known_at, text_at};
use super::state::Forgotten;
use super::{Context, Flag, Output};
use crate::layers::election::epochs;
use crate::layers::safeguards::roles::announces_master;
use crate::layers::wire::parse_integer;

/// How long gossip cannot re-add a removed member (`CLUSTER_BLACKLIST_TTL` in Redis's `cluster.c`).
const FORGOTTEN_FOR: Millis = Millis::from_secs(60);

/// `CLUSTER MEET ip port [bus port]`
pub(crate) fn meet(context: &mut Context<'_>, args: Args<'_>) -> Result<(), ErrorReply> {
    let port = parse_integer(&args[3]);
    let port = port.ok_or_else(|| format!("ERR Invalid TCP base port specified: {}", text_at(args, 3)))?;
    let bus_port = match args.len() {
        4 => port.wrapping_add(10_000),
        _ => parse_integer(&args[4])
            .ok_or_else(|| format!("ERR Invalid TCP bus port specified: {}", text_at(args, 4)))?,
    };
    let ip: Option<std::net::IpAddr> = text_at(args, 2).parse().ok();
    let ports = u16::try_from(port).ok().zip(u16::try_from(bus_port).ok());
    match (ip, ports.filter(|(port, bus_port)| *port > 0 && *bus_port > 0)) {
        (Some(ip), Some((port, bus_port))) => {
            context.start_handshake(&ip.to_string(), port, bus_port, true);
            Ok(())
        }
        _ => {
            Err(format!("ERR Invalid node address specified: {}:{}", text_at(args, 2), text_at(args, 3))
                .into())
        }
    }
}

/// `CLUSTER FORGET id`
pub(crate) fn forget(context: &mut Context<'_>, args: Args<'_>) -> Result<(), ErrorReply> {
    let cluster = &*context.cluster;
    let is_relayed = |id| cluster.forgotten.get(&id).is_some_and(|gone| gone.relayed);
    if NodeId::parse(&args[2]).is_ok_and(|id| cluster.member(&id).is_none() && is_relayed(id)) {
        // Not an error: a node of Redis 7.2 or later has already relayed the same command to us.
        return Ok(());
    }
    let id = known_at(cluster, args, 2)?;
    if id == cluster.me() {
        return Err("ERR I tried hard but I can't forget myself...".into());
    }
    if !cluster.myself().is_master() && cluster.myself().master == Some(id) {
        return Err("ERR Can't forget my master!".into());
    }
    context.forget_member(id, FORGOTTEN_FOR, false);
    context.cluster.must_sync();
    Ok(())
}

/// `CLUSTER REPLICATE id`
pub(crate) fn replicate(context: &mut Context<'_>, args: Args<'_>) -> Result<(), ErrorReply> {
    let cluster = &*context.cluster;
    let id = known_at(cluster, args, 2)?;
    if id == cluster.me() {
        return Err("ERR Can't replicate myself".into());
    }
    if cluster.member(&id).is_some_and(|member| member.flags.has(Flag::Replica)) {
        return Err("ERR I can only replicate a master, not a replica.".into());
    }
    let myself = cluster.myself();
    if myself.is_master() && (!myself.slots().is_empty() || context.data.keys > 0) {
        return Err("ERR To set a master the node must be empty and without assigned slots.".into());
    }
    context.change_master(id);
    Ok(())
}

/// `CLUSTER RESET [HARD | SOFT]`
pub(crate) fn reset(context: &mut Context<'_>, args: Args<'_>) -> Result<(), ErrorReply> {
    let hard = match args.get(2) {
        None => false,
        Some(keyword) if keyword.eq_ignore_ascii_case(b"hard") => true,
        Some(keyword) if keyword.eq_ignore_ascii_case(b"soft") => false,
        Some(_) => return Err("ERR syntax error".into()),
    };

    // A master's keys may be the only copy, so it refuses. A replica's keys are a copy, and are deleted.
    if context.cluster.myself().is_master() && context.data.keys > 0 {
        return Err("ERR CLUSTER RESET can't be called with master nodes containing keys".into());
    }
    if !context.cluster.myself().is_master() {
        context.become_master("CLUSTER RESET");
        context.ask(Output::DeleteAllKeys);
    }

    context.reset_manual_failover();
    context.leave_cluster();
    if hard {
        context.reset_identity();
    }

    // The node starts a new shard. Its old node ID may be the ID of the shard that it has left.
    let shard_id = if hard { context.cluster.me() } else { NodeId::random(context.rng) };
    context.cluster.myself_mut().shard_id = Some(shard_id);

    context.cluster.todo.update_health = true;
    context.cluster.must_sync();
    context.ask(Output::DropChannels(Slot::all().collect()));
    Ok(())
}

/// `CLUSTER SET-CONFIG-EPOCH epoch`
pub(crate) fn set_config_epoch(context: &mut Context<'_>, args: Args<'_>) -> Result<(), ErrorReply> {
    let number = integer_at(args, 2)?;
    let epoch =
        Epoch(u64::try_from(number).map_err(|_| format!("ERR Invalid config epoch specified: {number}"))?);
    let cluster = &mut *context.cluster;
    if cluster.known() > 1 {
        return Err("ERR The user can assign a config epoch only when the node does not know any other \
                    node."
            .into());
    }
    if cluster.myself().config_epoch != Epoch(0) {
        return Err("ERR Node config epoch is already non-zero".into());
    }
    cluster.myself_mut().config_epoch = epoch;
    cluster.current_epoch = cluster.current_epoch.max(epoch);
    cluster.todo.update_health = true;
    cluster.must_sync();
    context.log(LogLevel::Warning, format!("configEpoch set to {epoch} via CLUSTER SET-CONFIG-EPOCH"));
    Ok(())
}

/// `CLUSTER BUMPEPOCH`. Returns the reply.
pub(crate) fn bump_epoch(context: &mut Context<'_>) -> String {
    let keyword = if context.bump_config_epoch() { "BUMPED" } else { "STILL" };
    format!("{keyword} {}", context.cluster.myself().config_epoch)
}

/// `CLUSTER COUNT-FAILURE-REPORTS id`
pub(crate) fn count_failure_reports(context: &mut Context<'_>, args: Args<'_>) -> Result<i64, ErrorReply> {
    let (now, timeout) = (context.now, context.config.cluster_node_timeout);
    let id = known_at(context.cluster, args, 2)?;
    let reports = context.cluster.member_mut(&id).map_or(0, |member| member.fail_reports.count(now, timeout));
    Ok(reports as i64)
}

impl Context<'_> {
    /// Handles the extension by which a node relays `CLUSTER FORGET`. `left` is the ban's remaining time.
    /// (`clusterProcessPingExtensions` in Redis 7.2)
    pub(super) fn receive_forgotten(&mut self, sender: NodeId, id: NodeId, left: Millis) {
        let cluster = &*self.cluster;
        let myself = cluster.myself();
        let my_master = myself.master.filter(|_| !myself.is_master());
        let ours_to_keep = id == cluster.me() || id == sender || Some(id) == my_master;
        if ours_to_keep || left == Millis::ZERO || cluster.member(&id).is_none() {
            return;
        }
        self.log(LogLevel::Notice, format!("Forgetting node {id}, as node {sender} has done"));
        // The sender repeats the extension in every heartbeat until its ban ends.
        self.forget_member(id, left.min(FORGOTTEN_FOR), true);
    }

    fn forget_member(&mut self, id: NodeId, time: Millis, relayed: bool) {
        let until = self.now + time;
        self.cluster.forgotten.insert(id, Forgotten { until, relayed });
        self.remove_member(id);
        self.cluster.todo.update_health = true;
        self.cluster.must_save();
    }

    /// Forgets all other members, our slots and our open migrations.
    fn leave_cluster(&mut self) {
        let cluster = &mut *self.cluster;
        let me = cluster.me();
        cluster.migrating.clear();
        cluster.importing.clear();
        cluster.replicated.clear();
        cluster.leave_shard(me);

        let others: Vec<NodeId> = cluster.members().map(|member| member.id).filter(|id| *id != me).collect();
        cluster.unassign_all(&me);
        for id in others {
            self.remove_member(id);
        }
    }

    /// Resets the epochs and takes a new ID. Under its old ID, the node could vote twice in one epoch.
    fn reset_identity(&mut self) {
        let cluster = &mut *self.cluster;
        cluster.current_epoch = Epoch(0);
        cluster.last_vote_epoch = Epoch(0);
        cluster.myself_mut().config_epoch = Epoch(0);

        let old_id = cluster.me();
        let id = NodeId::random(self.rng);
        cluster.rename(&old_id, id);
        self.log(LogLevel::Warning, "configEpoch set to 0 via CLUSTER RESET HARD");
        self.log(LogLevel::Notice, format!("Node hard reset, now I'm {id}"));
    }

    /// Takes a new configuration epoch without an election, unless ours is already the greatest known epoch.
    /// (`clusterBumpConfigEpochWithoutConsensus`)
    pub(crate) fn bump_config_epoch(&mut self) -> bool {
        let cluster = &mut *self.cluster;
        let epochs = cluster.members().map(|member| member.config_epoch);
        // Ignore a replica's own epoch: after a restart, it may be its master's epoch from `nodes.conf`.
        let mine = Some(cluster.myself()).filter(|myself| myself.is_master());
        let mine = mine.map_or(Epoch(0), |myself| myself.config_epoch);
        let fresh = epochs::bump_epoch(mine, cluster.current_epoch, epochs);
        let Some(epoch) = fresh else { return false };
        cluster.current_epoch = epoch;
        cluster.myself_mut().config_epoch = epoch;
        cluster.must_sync();
        self.log(LogLevel::Warning, format!("New configEpoch set to {epoch}"));
        true
    }

    /// Makes this node a replica of a member. (`clusterSetMaster`)
    pub(super) fn set_master(&mut self, id: NodeId) {
        let cluster = &mut *self.cluster;
        if cluster.myself().is_master() {
            cluster.migrating.clear();
            cluster.importing.clear();
            cluster.master_check.data = Some(cluster.myself().shard);
            let followed_us_at = cluster.member(&id).and_then(|successor| successor.followed_us_at);
            cluster.master_check.master_until = cluster.master_check.master_until.max(followed_us_at);
        }

        cluster.inherit_shard_id(id);
        let myself = cluster.myself_mut();
        myself.flags.clear(Flag::Master);
        myself.flags.clear(Flag::MigrateTo);
        myself.flags.set(Flag::Replica);
        let before = myself.master.replace(id);
        cluster.note_replicas_of(before);
        cluster.note_replicas_of(Some(id));
        cluster.join_shard(cluster.me());
        if before != Some(id) {
            // Votes to replace the old master do not count for the new one.
            cluster.election.reset();
        }
        cluster.todo.update_health = true;
        cluster.must_save();

        // If the master's address is not known yet, `follow_master` starts the replication later.
        let at = cluster.member(&id).map(|master| Endpoint::new(master.ip.clone(), master.port));
        if let Some(at) = at.filter(|at| !at.host.is_empty()) {
            self.ask(Output::Follow(at));
        }
        self.reset_manual_failover();
    }

    /// Like `set_master`, and also announces the change once it is durable.
    pub(super) fn change_master(&mut self, id: NodeId) {
        let before = self.cluster.myself().master;
        self.set_master(id);
        self.cluster.must_sync();
        if announces_master(before, id) {
            self.broadcast_pong();
        }
    }

    /// Makes this node a master, without slots so far. (`clusterSetNodeAsMaster`)
    pub(super) fn become_master(&mut self, why: &'static str) {
        let cluster = &mut *self.cluster;
        let myself = cluster.myself_mut();
        myself.flags.clear(Flag::Replica);
        myself.flags.set(Flag::Master);
        let before = myself.master.take();
        cluster.note_replicas_of(before);
        cluster.todo.update_health = true;
        cluster.must_save();
        if self.master_check.is_some() {
            self.ask(Output::Lead(why));
        }
    }
}

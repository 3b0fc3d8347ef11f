//! Writes that were acknowledged and are gone: each is traced to the event that lost it.
//!
//! Of every slot it is known who serves it: the last one that began to, in the greatest epoch. Whoever *begins* to serve is
//! looked at in that very moment (a replica that has taken over, a process that has read its files, a master that has got
//! the slot in a greater epoch): which of the writes that were acknowledged so far does it hold? Those that it holds are
//! its own from now on; the others are lost there, and why is decided there:
//!
//! - *unreceived*: it was a replica and has taken over. Then the write must come after what it had
//!   received ([`SUCCESSOR`]): both positions are traced back through earlier promotions, and compared under a replication
//!   ID that they share. Whether a successor that shares none may take over at all is for [`Lineage`](super::Lineage) to say.
//! - *overruled*: a master acknowledged the write without knowing that another master already served the slot.
//!   Or an operator has given the slot to another master, or has said whose epoch is greater.
//! - *restarted*: it began anew, and had been alive when the write was sent.
//!
//! Nobody hears of a takeover before the disk has it. A process that dies before that has never served: when the node begins
//! anew and does not know of it, all is as if there had been none.
//!
//! A write that was there when its present owner began, or that the present owner has acknowledged itself, can't be gone
//! at the end ([`EXPLAINED`]). With one exception. The keys of a slot on the move are in two places, and nobody has them
//! all; what is missed there is *moved* if one of those who had a part in it has been replaced or has begun
//! anew since the write.

use std::collections::{BTreeMap, BTreeSet};

use core_types::{Broken, Epoch, Millis, Position, ReplId, Slot, SlotSet};
use node::ClusterView;

use super::convergence::Shard;
use super::{Audit, ClusterClient, EXPLAINED, SUCCESSOR};
use crate::Tally;
use crate::nodes::rules;
use crate::world::{HostId, World};

/// In a [`Tally`]: acknowledged writes that are gone, whatever the reason.
pub const LOST: &str = "writes lost";
/// Those of them that a node acknowledged before it restarted without them.
pub const LOST_IN_RESTART: &str = "writes lost in a restart";

/// Who serves what, and what became of each write.
#[derive(Debug, Default)]
pub(super) struct Custody {
    /// By client, in the order in which they were acknowledged.
    writes: Vec<Vec<Fate>>,
    /// By slot.
    servers: Vec<Option<Server>>,
    seen: BTreeMap<HostId, Seen>,
    /// When a process last ended that had another one after it, or a master last became a replica.
    ends: BTreeMap<HostId, Millis>,
    /// Histories that continue another one, and where they branched off.
    origins: BTreeMap<ReplId, Position>,
    /// Slots on the move, now or earlier, and who had a part in it.
    travels: BTreeMap<Slot, BTreeSet<HostId>>,
}

/// What became of a write.
#[derive(Debug)]
struct Fate {
    number: u64,
    slot: Slot,
    /// Between these it was done.
    sent: Millis,
    at: Millis,
    /// Who answers for it.
    holder: Option<HostId>,
    /// Where it is in that one's history, at the latest.
    position: Option<Position>,
    lost: Option<Loss>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Loss {
    Unreceived { behind: bool },
    Overruled,
    Restarted,
}

#[derive(Clone, Copy, Debug)]
struct Server {
    host: HostId,
    epoch: Epoch,
    since: Millis,
    /// Who has served before it.
    before: Option<HostId>,
}

/// What was last seen of a node, by one who serves.
#[derive(Debug)]
struct Seen {
    starts: u32,
    master: bool,
    epoch: Epoch,
    slots: SlotSet,
    /// The name of its history, and since when it has written it.
    writes: Option<(ReplId, Millis)>,
}

/// How a node came to serve a slot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum How {
    /// It was a replica.
    Successor,
    /// A process that has read its files.
    Anew,
    /// It was a master already.
    Claim,
}

/// A node that may begin to serve.
#[derive(Debug)]
struct Beginning {
    host: HostId,
    slots: SlotSet,
    epoch: Epoch,
    how: How,
    /// An operator may take an epoch without votes.
    unvoted_epochs: bool,
}

impl Custody {
    pub(super) fn new(clients: usize) -> Custody {
        Custody {
            writes: (0..clients).map(|_| Vec::new()).collect(),
            servers: vec![None; usize::from(Slot::COUNT)],
            ..Custody::default()
        }
    }

    /// A node has died or stopped being a master at this time.
    pub(super) fn note_end(&mut self, host: HostId, at: Millis) {
        self.ends.insert(host, at);
    }

    /// A client has had answers.
    pub(super) fn note_writes(&mut self, world: &World<'_>, nodes: &[HostId], place: usize, id: HostId) {
        let Some(client) = world.get::<ClusterClient>(id) else { return };
        // Nobody sets a client's clock, but it does not begin at zero.
        let ahead = world.clock(id).since(world.now());
        for ack in &client.acknowledged()[self.writes[place].len()..] {
            let by = nodes.iter().copied().find(|id| world.ip(*id) == ack.by.host);
            let (sent, at) = (ack.sent.since(ahead), ack.at.since(ahead));
            let key = client.key(ack.write);
            let mut fate =
                Fate { number: ack.write, slot: ack.slot, sent, at, holder: by, position: None, lost: None };
            match self.servers[ack.slot.index()] {
                // It was replaced while the answer was on its way, or before: has its successor got the write?
                Some(server) if Some(server.host) != by => match has(world, server.host, &key) {
                    true => fate.holder = Some(server.host),
                    false => fate.lost = Some(Loss::Overruled),
                },
                _ => fate.position = by.and_then(|by| self.position(world, by, sent)),
            }
            self.writes[place].push(fate);
        }
    }

    /// How far a node is in a history that it writes itself, and has since `sent` or longer.
    fn position(&self, world: &World<'_>, host: HostId, sent: Millis) -> Option<Position> {
        let (id, since) = self.seen.get(&host)?.writes?;
        let node = rules::node(world, host)?;
        let same = node.replication_id() == id && world.starts(host) == self.seen[&host].starts;
        (same && since <= sent).then(|| Position { id, offset: node.replication_offset() })
    }

    /// A node, after each event: does it begin to serve?
    pub(super) fn look(
        &mut self,
        world: &World<'_>,
        clients: &[HostId],
        host: HostId,
        view: &ClusterView<'_>,
        unvoted_epochs: bool,
    ) -> Result<(), Broken> {
        let Some(node) = rules::node(world, host).filter(|node| !node.is_loading()) else { return Ok(()) };
        for (slot, _) in view.marks() {
            let server = self.servers[slot.index()].map(|server| server.host);
            self.travels.entry(slot).or_default().extend(server.into_iter().chain([host]));
        }
        let (myself, now, starts) = (view.myself(), world.now(), world.starts(host));
        let (master, epoch) = (myself.is_master(), myself.config_epoch());
        let before = self.seen.get(&host);
        let same_process = before.is_some_and(|before| before.starts == starts);
        let was_master = before.is_some_and(|before| before.master);
        let still = same_process
            && master == was_master
            && before.is_some_and(|before| before.epoch == epoch && before.slots == *myself.slots());
        let id = node.replication_id();
        let writes = before.and_then(|before| before.writes).filter(|_| same_process && was_master);
        let writes = writes.filter(|(writes, _)| *writes == id).or(Some((id, now))).filter(|_| master);
        if still {
            if let Some(seen) = self.seen.get_mut(&host) {
                seen.writes = writes;
            }
            return Ok(());
        }
        let how = match () {
            () if !same_process => How::Anew,
            () if !was_master => How::Successor,
            () => How::Claim,
        };
        let slots = if master { myself.slots().clone() } else { SlotSet::new() };
        self.seen.insert(host, Seen { starts, master, epoch, slots: slots.clone(), writes });
        if how == How::Anew {
            self.forget_what_it_forgot(world, clients, host, &slots, unvoted_epochs)?;
        }
        self.begin(world, clients, &Beginning { host, slots, epoch, how, unvoted_epochs })
    }

    /// A process begins that does not know of slots which the one before it served. The node that served them earlier has never
    /// stopped to, or has begun anew meanwhile.
    fn forget_what_it_forgot(
        &mut self,
        world: &World<'_>,
        clients: &[HostId],
        host: HostId,
        known: &SlotSet,
        unvoted_epochs: bool,
    ) -> Result<(), Broken> {
        let mut forgotten = SlotSet::new();
        for (slot, server) in Slot::all().zip(&mut self.servers) {
            let Some(Server { before, since, .. }) =
                server.take_if(|server| server.host == host && !known.contains(slot))
            else {
                continue;
            };
            forgotten.insert(slot);
            let fates = self.writes.iter_mut().flatten();
            for fate in fates.filter(|fate| fate.slot == slot && fate.holder == Some(host)) {
                match fate.at < since {
                    true => (fate.holder, fate.position) = (before, None),
                    // It may have answered clients before the disk had its takeover.
                    false => fate.lost = Some(Loss::Restarted),
                }
            }
        }
        let claims =
            self.seen.iter().filter(|(id, seen)| world.is_up(**id) && world.starts(**id) == seen.starts);
        let claims = claims.filter_map(|(id, seen)| {
            let slots: SlotSet = seen.slots.iter().filter(|slot| forgotten.contains(*slot)).collect();
            let beginning = Beginning { host: *id, slots, epoch: seen.epoch, how: How::Anew, unvoted_epochs };
            (!beginning.slots.is_empty()).then_some(beginning)
        });
        claims.collect::<Vec<_>>().iter().try_for_each(|beginning| self.begin(world, clients, beginning))
    }

    fn begin(&mut self, world: &World<'_>, clients: &[HostId], beginning: &Beginning) -> Result<(), Broken> {
        let Beginning { host, ref slots, epoch, how, unvoted_epochs } = *beginning;
        let mut begun = SlotSet::new();
        for slot in slots.iter() {
            let server = &mut self.servers[slot.index()];
            match server {
                // It goes on.
                Some(server) if server.host == host && how == How::Claim => server.epoch = epoch,
                // It does not know that it was replaced. (A node that begins anew may have forgotten its own last epoch, which
                // was not on the disk yet: nobody has replaced that one.)
                Some(server) if server.host != host && server.epoch > epoch => {}
                _ => {
                    let before = server.and_then(|server| match server.host == host {
                        true => server.before,
                        false => Some(server.host),
                    });
                    *server = Some(Server { host, epoch, since: world.now(), before });
                    begun.insert(slot);
                }
            }
            if let Some(travellers) = self.travels.get_mut(&slot) {
                travellers.insert(host);
            }
        }
        let Some(node) = rules::node(world, host).filter(|_| !begun.is_empty()) else { return Ok(()) };
        let history = node.history();
        let position = Position { id: history.id, offset: node.replication_offset() };
        self.origins.extend(history.earlier.map(|earlier| (history.id, earlier)));
        let (travels, origins) = (&self.travels, &self.origins);
        for (client, writes) in clients.iter().zip(&mut self.writes) {
            let Some(client) = world.get::<ClusterClient>(*client) else { continue };
            let writes = writes.iter_mut();
            for fate in writes.filter(|fate| begun.contains(fate.slot) && !travels.contains_key(&fate.slot)) {
                let key = client.key(fate.number);
                if node.keyspace().db(0).get(key.as_bytes()).is_some() {
                    (fate.holder, fate.position, fate.lost) = (Some(host), Some(position), None);
                    continue;
                }
                if fate.lost.is_some() {
                    continue;
                }
                let own = fate.holder == Some(host);
                let name = world.name(host);
                fate.lost = Some(match how {
                    How::Successor => {
                        // Its own history, and its master's up to where it took over.
                        let received = history.earlier.filter(|_| !own);
                        let both =
                            received.zip(fate.position).and_then(|(at, write)| align(origins, at, write));
                        if let Some((received, position)) = both
                            && position.offset <= received.offset
                        {
                            let detail = format!(
                                "{name} takes over at {}, and has no {key}, which was written up to {} of the same history",
                                received.offset, position.offset
                            );
                            return Err(Broken::new(SUCCESSOR, detail));
                        }
                        Loss::Unreceived { behind: both.is_some() }
                    }
                    How::Anew if own => {
                        if world.died_at(host).is_none_or(|died| died < fate.sent) {
                            let detail =
                                format!("{name} has begun anew before {key} was sent, and has it no more");
                            return Err(Broken::new(EXPLAINED, detail));
                        }
                        Loss::Restarted
                    }
                    How::Claim | How::Anew if unvoted_epochs => Loss::Overruled,
                    How::Claim | How::Anew => {
                        let detail = format!(
                            "{name} has got the slot of {key} in {epoch} without votes, and not the key"
                        );
                        return Err(Broken::new(EXPLAINED, detail));
                    }
                });
            }
        }
        Ok(())
    }
}

impl Audit {
    /// At the end: what became of each write that was acknowledged.
    ///
    /// # Errors
    /// If one is gone and no event has lost it.
    pub fn count_losses(&self, world: &World<'_>, shards: &[Shard]) -> Result<Tally, Broken> {
        let mut tally = Tally::default();
        for (id, writes) in self.roster.clients.iter().zip(&self.custody.writes) {
            let Some(client) = world.get::<ClusterClient>(*id) else { continue };
            for fate in writes {
                tally.count("writes acknowledged", 1);
                let key = client.key(fate.number);
                let owner = shards.iter().find(|shard| shard.slots.contains(fate.slot));
                if owner.is_some_and(|shard| has(world, shard.master, &key)) {
                    continue;
                }
                let reason = match (self.custody.travels.get(&fate.slot), fate.lost) {
                    (Some(travellers), _) if self.custody.has_any_ended(travellers, fate) => {
                        "writes lost while their slot moved"
                    }
                    (_, Some(Loss::Unreceived { behind: true })) => {
                        "writes lost after the successor's offset"
                    }
                    (_, Some(Loss::Unreceived { behind: false })) => "writes lost in another history",
                    (_, Some(Loss::Overruled)) => "writes lost with an overruled owner",
                    (_, Some(Loss::Restarted)) => LOST_IN_RESTART,
                    (travellers, None) => {
                        let server = self.custody.servers[fate.slot.index()];
                        let name = |host: Option<HostId>| host.map_or("nobody", |host| world.name(host));
                        let detail = format!(
                            "{key}, acknowledged at {}, was held by {}; {} has served its slot since {}{}",
                            fate.at,
                            name(fate.holder),
                            name(server.map(|server| server.host)),
                            server.map_or(Millis::ZERO, |server| server.since),
                            if travellers.is_some() { ", which was moved" } else { "" }
                        );
                        return Err(Broken::new(EXPLAINED, detail));
                    }
                };
                tally.count(LOST, 1);
                tally.count(reason, 1);
            }
        }
        Ok(tally)
    }
}

impl Custody {
    /// Has one of these been replaced or begun anew since the write was sent?
    fn has_any_ended(&self, travellers: &BTreeSet<HostId>, fate: &Fate) -> bool {
        let hosts = travellers.iter().chain(&fate.holder);
        hosts.filter_map(|host| self.ends.get(host)).any(|end| *end >= fate.sent)
    }
}

/// Expresses what a replica has `received` and the position of a `write` under one replication ID, if there is one.
fn align(
    origins: &BTreeMap<ReplId, Position>,
    received: Position,
    write: Position,
) -> Option<(Position, Position)> {
    // A position implies its history's origin, as far as the position itself reaches.
    let ancestors = |start: Position| {
        let parent = |at: &Position| {
            origins.get(&at.id).map(|origin| Position { id: origin.id, offset: origin.offset.min(at.offset) })
        };
        std::iter::successors(Some(start), parent).take(origins.len() + 1)
    };
    // A write is part of an earlier history only if it came before the branch.
    let mut names = ancestors(write).take_while(|at| at.offset == write.offset);
    names.find_map(|write| Some((ancestors(received).find(|at| at.id == write.id)?, write)))
}

/// Does this node hold the key?
fn has(world: &World<'_>, host: HostId, key: &str) -> bool {
    rules::node(world, host).is_some_and(|node| node.keyspace().db(0).get(key.as_bytes()).is_some())
}

#[cfg(test)]
mod tests {
    use core_types::{Offset, Rng};

    use super::*;

    #[test]
    fn positions_are_compared_across_promotions() {
        let mut rng = Rng::new(1);
        let [first, second, unrelated] = [(); 3].map(|()| ReplId::random(&mut rng));
        let at = |id, offset| Position { id, offset: Offset(offset) };
        let origins = BTreeMap::from([(second, at(first, 100))]);
        assert_eq!(align(&origins, at(first, 120), at(second, 100)), Some((at(first, 120), at(first, 100))));
        assert_eq!(align(&origins, at(second, 300), at(first, 110)), Some((at(first, 100), at(first, 110))));
        assert_eq!(align(&origins, at(first, 120), at(second, 110)), None, "written after the branch");
        assert_eq!(align(&origins, at(unrelated, 500), at(first, 1)), None);
    }
}

//! Turns the sections of a master, its replicas and their sentinels into hosts.
//!
//! A master lists only the replicas that are connected, while a sentinel also remembers the dead ones. A
//! replica's own file or `INFO` usually lacks its address, so it has to be matched with an entry of a list.

use std::collections::BTreeMap;

use super::address::{Address, are_mixed};
use super::error::Refusal;
use super::facts::{Facts, Form, Layout, Origin, Owner, Peer, Role, Section};
use super::reader::Outcome;
use super::sentinels;
use crate::scenes::MAX_SERVERS;

struct Group<'a> {
    sections: &'a [Section],
    master: Address,
    replicas: Vec<Peer>,
    /// How many of the replicas are in a list or a count. The others are known only from their own sections.
    listed: usize,
    layout: Layout,
}

fn is_master_info(section: &Section) -> bool {
    section.form == Form::Info && section.role == Some(Role::Master) && has_list(section)
}

fn has_list(section: &Section) -> bool {
    !section.replicas.is_empty() || section.replica_count.is_some()
}

/// A heading alone does not prove that a replica exists: a chart has a `replica.conf` in any case.
fn is_replica(section: &Section) -> bool {
    section.role == Some(Role::Replica)
        && !section.is_sentinel
        && (section.master.is_some() || section.seen.contains("role"))
}

fn conflict(one: Origin, other: Origin) -> Refusal {
    Refusal::TwoStates(one.line.min(other.line), one.line.max(other.line))
}

pub(super) fn layout(facts: &Facts, is_monitored: bool) -> Outcome<Layout> {
    let sections = &facts.sections[..];
    let mut group = Group {
        sections,
        master: Address::default(),
        replicas: Vec::new(),
        listed: 0,
        layout: Layout::default(),
    };
    group.find_master()?;
    group.merge_lists()?;
    group.apply_counts()?;
    group.find_owners()?;
    let Group { master, replicas, listed, mut layout, .. } = group;
    let has_nodes = !replicas.is_empty() || sections.iter().any(has_list);
    let has_role = sections.iter().any(|section| section.seen.contains("role"));
    if !has_nodes {
        layout.owners.clear();
        return match sections.iter().any(|section| !section.sentinels.is_empty()) {
            true => Err(Refusal::NoReplicas),
            false if has_role => Err(Refusal::OnlyRole),
            false => Ok(layout),
        };
    }
    layout.add("redis-1".into(), "master", &master, true);
    for (index, replica) in replicas.iter().enumerate() {
        let is_read = index < listed.max(1) || replica.address.is_global();
        let host =
            layout.add(format!("redis-{}", index + 2), "replica of redis-1", &replica.address, is_read);
        host.down = replica.down == Some(true);
    }
    if !sections.iter().any(|section| has_list(section) && !is_replica(section)) {
        layout.warn("replicas-not-listed", "");
    } else if replicas.iter().any(|replica| replica.down.is_none()) {
        layout.warn(if is_monitored { "no-sentinel-states" } else { "no-state" }, "");
    }
    if is_monitored {
        sentinels::add(sections, &mut layout)?;
    }
    if layout.hosts.len() > MAX_SERVERS { Err(Refusal::TooManyHosts) } else { Ok(layout) }
}

impl Group<'_> {
    /// All sections must name the same master.
    fn find_master(&mut self) -> Outcome {
        let mut named: Vec<_> =
            self.sections.iter().filter_map(|section| Some((section, section.master.as_ref()?))).collect();
        // The sentinels spell the master's address as they spell the other addresses.
        named.sort_by_key(|(section, (_, at))| (!at.is_global(), !section.is_sentinel, at.port == 0));
        for (index, (_, (origin, at))) in named.iter().enumerate() {
            if let Some((_, (other, _))) = named[..index].iter().find(|(_, (_, other))| !other.may_be(at)) {
                return Err(conflict(*origin, *other));
            }
            if index == 0 {
                self.master = at.clone();
            } else if !self.master.fits(at) {
                self.layout.warn("master-alias", "");
            }
        }
        let infos: Vec<_> = self.sections.iter().filter(|section| is_master_info(section)).collect();
        for pair in infos.windows(2) {
            let (one, other) = (pair[0], pair[1]);
            let view = |info: &Section| {
                let mut addresses: Vec<_> = info.replicas.iter().map(|peer| peer.address.clone()).collect();
                addresses.sort();
                (addresses, info.replica_count.map(|(_, count)| count))
            };
            let ids = [&one.replication_id, &other.replication_id];
            let is_other = ids[0] != ids[1] && ids.iter().all(|id| !id.is_empty());
            if is_other || view(one) != view(other) || !one.own.may_be(&other.own) {
                return Err(conflict(one.origin, other.origin));
            }
        }
        if let Some(info) = infos.iter().find(|info| info.own.is_global()).filter(|_| named.is_empty()) {
            self.master = info.address();
        }
        // A replica that connects from a loopback address runs on the master's machine.
        let mut replicas =
            infos.iter().flat_map(|info| info.replicas.iter().map(|peer| (info.own.port, peer)));
        if let Some((port, local)) = replicas.find(|(_, peer)| peer.address.is_loopback())
            && self.master.host.is_empty()
        {
            self.master = Address::new(&local.address.host, port);
        }
        Ok(())
    }

    fn merge_lists(&mut self) -> Outcome {
        let mut longest = 0;
        for (index, section) in self.sections.iter().enumerate().filter(|(_, section)| has_list(section)) {
            if section.role == Some(Role::Replica) && section.form == Form::Info {
                let counted = section.replica_count.filter(|(_, count)| *count > 0).map(|(origin, _)| origin);
                match section.replicas.first().map(|peer| peer.origin).or(counted) {
                    Some(origin) => return Err(Refusal::Chained(origin.line)),
                    None => continue,
                }
            }
            longest = longest.max(section.replicas.len());
            let mut occurrences: BTreeMap<&Address, usize> = BTreeMap::new();
            for peer in &section.replicas {
                let occurrence =
                    *occurrences.entry(&peer.address).and_modify(|count| *count += 1).or_default();
                self.merge(peer, occurrence, index)?;
            }
        }
        if self.replicas.len() > longest && are_mixed(self.replicas.iter().map(|peer| &peer.address)) {
            return Err(Refusal::NamesAndAddresses);
        }
        // A sentinel knows every replica, so another paste that has more of them shows another state.
        for section in
            self.sections.iter().filter(|section| section.is_sentinel && !section.replicas.is_empty())
        {
            let is_unknown =
                |known: &&Peer| section.replicas.iter().all(|peer| peer.address != known.address);
            match self.replicas.iter().find(is_unknown) {
                Some(known) if known.origin.age != section.origin.age => {
                    return Err(conflict(known.origin, section.origin));
                }
                Some(_) => self.layout.warn("views-differ", ""),
                None => {}
            }
        }
        self.replicas.sort_by(|one, other| one.address.cmp(&other.address));
        for section in self.sections.iter().filter(|section| is_master_info(section)) {
            let is_whole = section.replica_count.is_some_and(|(_, count)| count == section.replicas.len());
            let is_missing =
                |known: &&mut Peer| section.replicas.iter().all(|peer| peer.address != known.address);
            for known in self.replicas.iter_mut().filter(is_missing).filter(|_| is_whole) {
                known.add_state(section.origin, Some(true));
            }
        }
        for peer in self.sections.iter().flat_map(|section| &section.replicas) {
            let index = self.replicas.iter().position(|known| known.address == peer.address);
            if let (Some(index), Some(priority)) = (index, &peer.priority) {
                let twins = self.replicas[index..].iter().take_while(|known| known.address == peer.address);
                let twin = twins.into_iter().position(|known| known.id == peer.id).unwrap_or(0);
                self.layout.priorities.push((index + twin + 1, peer.origin, priority.clone()));
            }
        }
        Ok(())
    }

    /// Adds an entry of the section with this index. `occurrence` counts the equal addresses above it.
    fn merge(&mut self, peer: &Peer, occurrence: usize, index: usize) -> Outcome {
        if peer.address == self.master && !peer.address.is_unknown() {
            // Two sections may be from before and after a failover, but one section shows one moment.
            let section = &self.sections[index];
            let master = section.master.as_ref().map_or_else(|| section.address(), |(_, at)| at.clone());
            if master == peer.address {
                return Err(Refusal::OwnReplica(peer.origin.line));
            }
            let named = self.sections.iter().find_map(|section| section.master.as_ref());
            return Err(conflict(peer.origin, named.map_or(section.origin, |(origin, _)| *origin)));
        }
        if let Some(known) =
            self.replicas.iter_mut().filter(|known| known.address == peer.address).nth(occurrence)
        {
            known.add_state(peer.origin, peer.down);
            return Ok(());
        }
        if occurrence > 0 && !peer.address.is_unknown() {
            self.layout.warn("same-address", "");
        }
        self.replicas.push(peer.clone());
        if self.replicas.len() >= MAX_SERVERS { Err(Refusal::TooManyHosts) } else { Ok(()) }
    }

    /// Compares `connected_slaves`, `slaves=` and `num-slaves` with the lists.
    fn apply_counts(&mut self) -> Outcome {
        let has_sentinel_list =
            self.sections.iter().any(|section| section.is_sentinel && !section.replicas.is_empty());
        let has_master_info = self.sections.iter().any(is_master_info);
        let mut counting: Vec<_> =
            self.sections.iter().filter(|section| section.is_sentinel || is_master_info(section)).collect();
        counting.sort_by_key(|section| section.is_sentinel);
        for section in counting {
            let Some((origin, stated)) = section.replica_count else { continue };
            let (listed, own) = (self.replicas.len(), section.replicas.len());
            if stated >= MAX_SERVERS {
                return Err(Refusal::TooManyHosts);
            } else if section.is_sentinel && stated > listed && has_sentinel_list {
                return Err(Refusal::ShortList { stated, listed, command: "SENTINEL REPLICAS <name>" });
            } else if !section.is_sentinel && stated > listed && own > 0 {
                return Err(Refusal::ShortList { stated, listed, command: "INFO replication" });
            } else if stated < if section.is_sentinel { listed } else { own } {
                return Err(conflict(origin, self.replicas[listed - 1].origin));
            }
            // A replica that a sentinel counts, but the master does not, is disconnected.
            let down = (section.is_sentinel && has_master_info).then_some(true);
            self.replicas.resize(stated.max(listed), Peer { origin, down, ..Peer::default() });
            let working = self.replicas.iter().filter(|peer| peer.down != Some(true)).count();
            if !section.is_sentinel && stated < working {
                self.layout.warn("unknown-link-down", "");
            }
        }
        self.listed = self.replicas.len();
        Ok(())
    }

    /// The only node that fits the section's address or ID. The master is 0.
    fn node_at(&self, section: &Section) -> Option<usize> {
        let own = section.address();
        if let Some(index) =
            self.replicas.iter().position(|peer| peer.id == section.id && !peer.id.is_empty())
        {
            return Some(index + 1);
        }
        let nodes = || [&self.master].into_iter().chain(self.replicas.iter().map(|peer| &peer.address));
        let only = |fits: &dyn Fn(&Address) -> bool| {
            let mut fitting = nodes().enumerate().filter(|(_, at)| fits(at));
            fitting.next().filter(|(_, at)| fitting.next().is_none() && at.port != 0).map(|(index, _)| index)
        };
        match own.is_global() {
            true => only(&|at| at.host == own.host && own.fits(at)),
            // A port alone identifies a node only among several.
            false => only(&|at| own.fits(at)).filter(|_| own.port != 0 && self.listed > 0),
        }
    }

    fn find_owners(&mut self) -> Outcome {
        let mut unplaced = Vec::new();
        for (index, section) in self.sections.iter().enumerate() {
            if section.is_sentinel {
                continue;
            }
            // Only `INFO` and `replicaof` prove a role. A heading may date from before a failover.
            let is_proven = is_replica(section) || section.seen.contains("role");
            match (self.node_at(section), section.role) {
                (Some(0), Some(Role::Replica)) | (Some(1..), Some(Role::Master)) if is_proven => {
                    if let Some((origin, master)) = &section.master
                        && *master == section.address()
                    {
                        return Err(Refusal::OwnReplica(origin.line));
                    }
                    let other =
                        self.sections.iter().filter(|other| other.master.is_some() || has_list(other));
                    let mut origins = other.map(|other| other.origin);
                    let other = origins.find(|other| other.line != section.origin.line);
                    return Err(conflict(section.origin, other.unwrap_or(section.origin)));
                }
                (Some(node), _) => self.assign(index, Owner::Certain(node)),
                (None, Some(Role::Master)) => self.assign(index, Owner::Certain(0)),
                (None, Some(Role::Replica)) => unplaced.push(index),
                (None, None) => {}
            }
        }
        for (position, index) in unplaced.iter().enumerate() {
            self.place_replica(*index, &unplaced[..position])?;
        }
        // Other output from the same address belongs to the same node.
        for (index, section) in
            self.sections.iter().enumerate().filter(|(_, section)| section.own.is_global())
        {
            let twin = self.layout.owners.iter().find(|(other, _)| self.sections[**other].own == section.own);
            if let Some(owner) = twin.map(|(_, owner)| *owner).filter(|_| !section.is_sentinel) {
                self.layout.owners.entry(index).or_insert(owner);
            }
        }
        if self.replicas.len() == 1 {
            let guessed = self.layout.owners.values_mut().filter(|owner| **owner == Owner::Guessed(1));
            guessed.for_each(|owner| *owner = Owner::Certain(1));
        }
        Ok(())
    }

    /// Finds a replica for a section whose address is in no list. `above` are the earlier such sections.
    fn place_replica(&mut self, index: usize, above: &[usize]) -> Outcome {
        let (section, own) = (&self.sections[index], self.sections[index].address());
        let owner_of = |other: &usize| self.layout.owners.get(other).copied();
        let is_same = |other: &&usize| {
            let other = &self.sections[**other];
            own.is_global() && other.address() == own || !section.id.is_empty() && other.id == section.id
        };
        if let Some(owner) = above.iter().find(is_same).and_then(owner_of) {
            self.assign(index, owner);
            return Ok(());
        }
        // One replica has one `INFO` and one file, so two of a kind are taken for two replicas.
        let is_taken = |node: usize| {
            let mut owners = self.layout.owners.iter();
            owners.any(|(other, owner)| {
                owner.host() == Some(node) && self.sections[*other].form == section.form
            })
        };
        let is_down = |node: usize| self.replicas[node - 1].down == Some(true);
        // A master does not list a replica that is disconnected, so its address rules out the working ones.
        let is_unlisted = own.is_global() && !own.is_name() && section.link_down == Some(true);
        let is_possible =
            |node: usize| !is_unlisted || is_down(node) || own.may_be(&self.replicas[node - 1].address);
        let free = (1..=self.replicas.len()).filter(|node| !is_taken(*node) && is_possible(*node));
        let best = free.min_by_key(|node| is_down(*node) != (section.link_down == Some(true)));
        let has_no_replicas = self.listed == 0 && self.sections.iter().any(is_master_info);
        let owner = match best {
            Some(node) if own.is_global() && self.replicas[node - 1].address == Address::default() => {
                self.replicas[node - 1].address = own;
                Owner::Certain(node)
            }
            Some(node) => Owner::Guessed(node),
            None if self.listed > 0 && section.link_down != Some(true) => Owner::Guessed(self.listed),
            None if self.listed == 1 && self.sections.iter().any(|other| other.is_sentinel) => {
                Owner::Guessed(1)
            }
            None if !is_replica(section) => return Ok(()),
            None if has_no_replicas && section.link_down == Some(false) => {
                let master = self.sections.iter().find(|other| is_master_info(other));
                return Err(conflict(section.origin, master.unwrap_or(section).origin));
            }
            None if self.replicas.len() >= MAX_SERVERS => return Err(Refusal::TooManyHosts),
            None => {
                let address = match &section.master {
                    _ if own.is_global() => own,
                    Some((_, master)) if master.is_loopback() => Address::new(&master.host, own.port),
                    _ => Address::default(),
                };
                let down = has_no_replicas.then_some(true);
                self.replicas.push(Peer { origin: section.origin, address, down, ..Peer::default() });
                Owner::Certain(self.replicas.len())
            }
        };
        self.assign(index, owner);
        Ok(())
    }

    fn assign(&mut self, index: usize, owner: Owner) {
        self.layout.owners.insert(index, owner);
        let (section, count) = (&self.sections[index], self.replicas.len());
        if let Some(replica) = owner.host().and_then(|node| self.replicas.get_mut(node.checked_sub(1)?)) {
            let was_down = replica.down == Some(true);
            replica.add_state(section.origin, section.link_down);
            if was_down != (replica.down == Some(true)) && matches!(owner, Owner::Guessed(_)) && count > 1 {
                self.layout.warn("guessed-replica", "master_link_status");
            }
        }
    }
}

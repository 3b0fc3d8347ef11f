//! Turns the views of a cluster into its hosts: the masters in the order of their slots, then the replicas.

use std::collections::BTreeMap;

use core_types::Slot;

use super::address::Address;
use super::cluster_nodes::{CLUSTER_CHECK, CLUSTER_NODES};
use super::error::Refusal;
use super::facts::{Facts, Form, Layout, Member, Note, Owner};
use super::reader::Outcome;
use crate::scenes::MAX_SERVERS;

type Members = BTreeMap<String, Member>;

pub(super) fn layout(facts: &mut Facts) -> Outcome<Layout> {
    let mut layout = Layout::default();
    if facts.members.is_empty() {
        let has_info = facts.sections.iter().any(|section| section.form == Form::Info);
        return if has_info { Err(Refusal::NoMembers("INFO")) } else { Ok(layout) };
    }
    let known = merge(facts)?;
    let first_slot =
        |member: &Member| Some(known.get(member.master.as_ref().unwrap_or(&member.id))?.slots.first()?.0);
    let why_ignored = |member: &Member| match known.get(&member.id) {
        _ if member.in_handshake => Some("handshake"),
        Some(member) if first_slot(member).is_some() => None,
        _ if member.down => Some("dead"),
        _ => Some("no-slots"),
    };
    let mut members: Vec<_> = known.values().filter(|member| why_ignored(member).is_none()).collect();
    if members.len() > MAX_SERVERS {
        return Err(Refusal::TooManyHosts);
    }
    check_slots(&known)?;
    check_replicas(facts, &known)?;
    let note = |member: &Member| Note {
        line: member.origin.line,
        name: member.source.into(),
        why: why_ignored(member),
    };
    facts.notes.extend(facts.members.iter().map(note));
    if known.values().any(|member| why_ignored(member) == Some("no-slots")) {
        layout.warn("no-slots", "");
    }
    members.sort_by_key(|member| (member.master.is_some(), first_slot(member), &member.address));
    for (member, number) in members.iter().zip(1..) {
        let role = match members.iter().position(|master| Some(&master.id) == member.master.as_ref()) {
            None => "cluster master".into(),
            Some(index) => format!("cluster replica of redis-{}", index + 1),
        };
        add(&mut layout, member, format!("redis-{number}"), &role);
    }
    find_owners(facts, &members, &mut layout)?;
    Ok(layout)
}

fn add(layout: &mut Layout, member: &Member, name: String, role: &str) {
    if member.source == CLUSTER_NODES {
        layout.read.insert(format!("{name} cluster-replica-no-failover"));
    } else if member.source == CLUSTER_CHECK {
        layout.warn("cluster-check", "");
    } else {
        layout.warn("cluster-shards", "");
    }
    layout.read.extend((!member.zone.is_empty()).then(|| format!("{name} zone")));
    let host = layout.add(name, role, &member.address, true);
    (host.down, host.zone, host.hostname) = (member.down, member.zone.clone(), member.hostname.clone());
    host.config.extend(member.no_failover.then(|| "cluster-replica-no-failover yes".into()));
}

fn slot_count<'a>(members: impl Iterator<Item = &'a Member>) -> usize {
    members.flat_map(|member| &member.slots).map(|(first, last)| (*first..=*last).len()).sum()
}

/// Merges the views. Once a paste has listed the whole cluster, earlier pastes add only zones.
fn merge(facts: &Facts) -> Outcome<Members> {
    let mut known = Members::new();
    let mut is_complete = false;
    for paste in facts.members.chunk_by(|one, other| one.origin.age == other.origin.age) {
        if is_complete && !paste.iter().any(|member| known.contains_key(&member.id)) {
            return Err(Refusal::TwoStates(facts.members[0].origin.line, paste[0].origin.line));
        }
        for member in paste.iter().filter(|member| !member.in_handshake) {
            match known.get_mut(&member.id) {
                Some(first) if is_complete || first.origin.age != member.origin.age => {
                    add_places(first, member);
                }
                Some(first) => add_view(first, member)?,
                None if is_complete => {}
                None => drop(known.insert(member.id.clone(), member.clone())),
            }
        }
        is_complete |= slot_count(known.values()) >= usize::from(Slot::COUNT)
            && paste.iter().any(|member| !member.is_partial);
    }
    if facts.members.iter().all(|member| member.is_partial) {
        return Err(Refusal::MissingMembers);
    }
    Ok(known)
}

fn add_places(known: &mut Member, other: &Member) {
    // A node may not know its own address, and `--cluster check` prints the one that it was given.
    if !known.address.is_global() && !other.address.is_unknown() {
        known.address = other.address.clone();
    }
    if known.zone.is_empty() {
        known.zone.clone_from(&other.zone);
    }
}

fn add_view(known: &mut Member, other: &Member) -> Outcome {
    if (&known.master, &known.slots) != (&other.master, &other.slots) {
        return Err(Refusal::TwoStates(known.origin.line, other.origin.line));
    }
    add_places(known, other);
    if other.down && !known.down {
        (known.down, known.origin) = (true, other.origin);
    }
    known.no_failover |= other.no_failover;
    if other.source == CLUSTER_NODES {
        known.source = CLUSTER_NODES;
    }
    Ok(())
}

/// Each slot must have exactly one master, and that master must work.
fn check_slots(known: &Members) -> Outcome {
    if let Some(dead) = known.values().find(|member| member.down && !member.slots.is_empty()) {
        return Err(Refusal::DeadMaster(dead.origin.line));
    }
    let mut ranges = Vec::new();
    for member in known.values() {
        let is_wrong = |(first, last): &(u16, u16)| first > last || *last >= Slot::COUNT || member.is_replica;
        if member.slots.iter().any(is_wrong) {
            return Err(Refusal::Malformed(member.origin.line, member.source));
        }
        ranges.extend(member.slots.iter().map(|range| (*range, member)));
    }
    ranges.sort_by_key(|(range, _)| *range);
    match ranges.windows(2).find(|pair| pair[0].0.1 >= pair[1].0.0) {
        Some([(_, one), (_, other)]) if one.id == other.id => {
            Err(Refusal::Malformed(one.origin.line, one.source))
        }
        Some([(_, one), (_, other)]) => Err(Refusal::TwoStates(
            one.origin.line.min(other.origin.line),
            one.origin.line.max(other.origin.line),
        )),
        _ => match slot_count(known.values()) {
            slots if slots == usize::from(Slot::COUNT) => Ok(()),
            slots => Err(Refusal::MissingSlots(slots)),
        },
    }
}

fn check_replicas(facts: &Facts, known: &Members) -> Outcome {
    let mut counts: BTreeMap<&String, usize> = BTreeMap::new();
    for replica in known.values().filter(|member| member.is_replica) {
        match replica.master.as_ref().map(|id| known.get(id)) {
            None if replica.source == CLUSTER_CHECK => return Err(Refusal::MissingMembers),
            Some(Some(master)) if !master.is_replica => *counts.entry(&master.id).or_default() += 1,
            _ if replica.down => {}
            Some(Some(master)) if master.id == replica.id => {
                return Err(Refusal::OwnReplica(replica.origin.line));
            }
            Some(Some(_)) => return Err(Refusal::Chained(replica.origin.line)),
            Some(None) => return Err(Refusal::MissingMembers),
            None => {}
        }
    }
    if known.values().any(|master| master.replica_count > counts.get(&master.id).copied().unwrap_or(0)) {
        return Err(Refusal::MissingMembers);
    }
    let listed = known.len() + facts.members.iter().filter(|member| member.in_handshake).count();
    match facts.member_count {
        Some((origin, stated)) if stated > listed && origin.age <= facts.members[0].origin.age => {
            Err(Refusal::ShortList { stated, listed, command: CLUSTER_NODES })
        }
        _ => Ok(()),
    }
}

fn find_owners(facts: &Facts, members: &[&Member], layout: &mut Layout) -> Outcome {
    let listing = facts.members[0].origin;
    for (index, section) in facts.sections.iter().enumerate() {
        let own = section.address();
        let fits = |member: &Member| {
            let by_name = Address::new(&member.hostname, member.address.port);
            own.fits(&member.address) || by_name.is_global() && own.fits(&by_name)
        };
        let mut fitting = (0..members.len()).filter(|index| fits(members[*index]));
        if let (Some(host), None) = (fitting.next(), fitting.next()) {
            layout.owners.insert(index, Owner::Certain(host));
        }
        // The `INFO` of another paste may be that of a deployment which is not a cluster.
        let is_listed = |at: &Address, is_replica| {
            members.iter().any(|member| member.is_replica == is_replica && member.address.may_be(at))
        };
        let is_foreign = section.master.iter().any(|(_, at)| !is_listed(at, false))
            || section.replicas.iter().any(|replica| !is_listed(&replica.address, true));
        if is_foreign && section.origin.age != listing.age {
            return Err(Refusal::TwoStates(listing.line, section.origin.line));
        } else if is_foreign {
            layout.warn("views-differ", "");
        }
        // `CLUSTER NODES` does not show whether a replica is in sync.
        let syncing = section.replicas.iter().filter(|replica| replica.down == Some(true));
        let mut down: Vec<_> = syncing
            .map(|replica| members.iter().position(|member| member.address == replica.address))
            .collect();
        if section.link_down == Some(true) {
            down.push(layout.owners.get(&index).and_then(|owner| owner.host()));
        }
        for host in down.into_iter().filter(|_| section.origin.age <= listing.age) {
            match host.filter(|host| members[*host].is_replica) {
                Some(host) => layout.hosts[host].down = true,
                None => layout.warn("unknown-link-down", ""),
            }
        }
    }
    Ok(())
}

//! Counts the sentinels. Each one lists the others but not itself, so the owner of a list has to be added,
//! unless another list has it already.

use super::address::{Address, are_mixed};
use super::error::Refusal;
use super::facts::{Form, Layout, Peer, Section};
use super::reader::Outcome;
use crate::scenes::MAX_SERVERS;

/// A restarted sentinel may have a new ID at its old address, and a moved one its old ID at a new address.
fn is_same(one: &Peer, other: &Peer) -> bool {
    let is_known = !one.address.is_unknown() && one.address.port != 0;
    !one.id.is_empty() && one.id == other.id || is_known && one.address == other.address
}

fn owner(section: &Section, layout: &Layout) -> Peer {
    let mut address = section.address();
    // A name in a prompt may be that of a load balancer, or another name for the machine of a node.
    let is_listed = layout.hosts.iter().any(|node| node.address == address.host);
    if address.is_name() && section.announced.host.is_empty() && !is_listed {
        address.host.clear();
    }
    // A loopback address in a prompt says nothing about the machine, unless the whole deployment is on it.
    let is_local = section.master.iter().all(|(_, at)| at.is_loopback())
        && section.sentinels.iter().all(|peer| peer.address.is_loopback())
        && (section.master.is_some() || !section.sentinels.is_empty());
    if !address.is_global() {
        address.host = if is_local { "127.0.0.1".into() } else { String::new() };
    }
    if address.port == 0 && section.form == Form::File && !address.host.is_empty() {
        address.port = 26379;
    }
    Peer { origin: section.origin, id: section.id.clone(), address, ..Peer::default() }
}

/// Adds the sentinels to the nodes of `layout`.
pub(super) fn add(sections: &[Section], layout: &mut Layout) -> Outcome {
    let own: Vec<_> = sections.iter().filter(|section| section.is_sentinel).collect();
    let quorum = own.iter().find_map(|section| section.settings.get("quorum"));
    let has_list = |section: &&Section| !section.replicas.is_empty() || !section.sentinels.is_empty();
    if quorum.is_none() && own.iter().any(|section| section.form == Form::File && has_list(section)) {
        return Err(Refusal::NoMonitor);
    }
    if quorum.is_none() && !sections.iter().any(|section| has_list(&section) || section.role.is_some()) {
        return Err(Refusal::OnlyInfoSentinel);
    }
    let mut known = merge_lists(&own, layout)?;
    let is_listed = !known.is_empty();
    let stated = stated_count(&own)?;
    let mut read = known.len();
    for section in own.iter().filter(|section| section.sentinels.is_empty()) {
        let is_file = section.form == Form::File && section.seen.contains("monitor");
        add_unlisted(&mut known, owner(section, layout), is_listed, is_file && stated.is_none());
    }
    match stated {
        _ if known.len() > MAX_SERVERS => return Err(Refusal::TooManyHosts),
        Some((_, stated)) if is_listed && stated > read => {
            let (stated, listed) = (stated - 1, read - 1);
            return Err(Refusal::ShortList { stated, listed, command: "SENTINEL SENTINELS <name>" });
        }
        Some((line, stated)) if stated < known.len() => {
            let other = known[known.len() - 1].origin.line;
            return Err(Refusal::TwoStates(line.min(other), line.max(other)));
        }
        Some((_, stated)) => {
            known.resize(stated, Peer::default());
            read = stated;
        }
        None if is_listed => {}
        // A file that has never run lists no other sentinels, and one that lists none may be cut off.
        None if known.len() > 1
            || known.iter().any(|only| !only.id.is_empty())
                && quorum.is_some_and(|(_, quorum)| quorum == "1") =>
        {
            layout.warn("sentinels-not-listed", "");
        }
        None => return Err(Refusal::NoSentinels),
    }
    if known.iter().filter(|peer| peer.down.is_none()).count() > 1 {
        layout.warn("no-sentinel-states", "");
    }
    if is_listed && known.len() > read {
        layout.warn("views-differ", "");
    }
    let mut known: Vec<_> = known.into_iter().enumerate().collect();
    known.sort_by_key(|(_, peer)| (peer.address.is_unknown(), peer.address.clone()));
    for ((index, peer), number) in known.into_iter().zip(1..) {
        let is_read = index < read || !peer.id.is_empty() || peer.address.is_global();
        layout.add(format!("s{number}"), "sentinel", &peer.address, is_read).down = peer.down == Some(true);
    }
    Ok(())
}

/// The line and the value of `sentinels=` or `num-other-sentinels`, on which all sections must agree.
fn stated_count(sections: &[&Section]) -> Outcome<Option<(usize, usize)>> {
    let mut counts = sections.iter().filter_map(|section| section.sentinel_count);
    let Some((first, count)) = counts.next() else { return Ok(None) };
    match counts.find(|(_, other)| *other != count) {
        Some((other, _)) => Err(Refusal::TwoStates(first.line, other.line)),
        None if count >= MAX_SERVERS => Err(Refusal::TooManyHosts),
        None if count == 0 => Err(Refusal::Malformed(first.line, "INFO sentinel")),
        None => Ok(Some((first.line, count))),
    }
}

/// The sentinels in the lists, and the owners of the lists.
fn merge_lists(sections: &[&Section], layout: &mut Layout) -> Outcome<Vec<Peer>> {
    let lists: Vec<_> = sections.iter().filter(|section| !section.sentinels.is_empty()).collect();
    let mut known: Vec<Peer> = Vec::new();
    for section in &lists {
        // Two entries of one list are two votes, even if they have the same address.
        let before = known.len();
        for peer in &section.sentinels {
            match known[..before].iter_mut().find(|other| is_same(other, peer)) {
                Some(other) => other.add_state(peer.origin, peer.down),
                None => known.push(peer.clone()),
            }
        }
        if known.len() > MAX_SERVERS {
            return Err(Refusal::TooManyHosts);
        }
    }
    for section in &lists {
        let owner = owner(section, layout);
        let is_unlisted = |other: &Peer| {
            !section
                .sentinels
                .iter()
                .any(|peer| is_same(peer, other) || peer.origin.line == other.origin.line)
        };
        // The default port is only a guess if the file is an excerpt.
        let stated = Address { port: section.address().port, ..owner.address.clone() };
        let fits =
            |other: &Peer| (owner.id.is_empty() || other.id.is_empty()) && stated.may_be(&other.address);
        // A sentinel that lists its own address, or a copy of its ID, still counts that entry.
        let same = known.iter().position(|other| is_unlisted(other) && is_same(other, &owner));
        match same.or(known.iter().position(|other| is_unlisted(other) && fits(other))) {
            Some(index) => complete(&mut known[index], owner),
            None => known.push(owner),
        }
    }
    let Some(latest) = lists.first() else { return Ok(known) };
    if let Some(short) = lists.iter().find(|section| section.sentinels.len() + 1 < known.len()) {
        if are_mixed(known.iter().map(|peer| &peer.address)) {
            return Err(Refusal::NamesAndAddresses);
        }
        let other = lists.iter().find(|other| other.origin.line != short.origin.line).unwrap_or(latest);
        let lines = (short.origin.line, other.origin.line);
        return Err(Refusal::TwoStates(lines.0.min(lines.1), lines.0.max(lines.1)));
    }
    let addresses: Vec<&Address> =
        known.iter().map(|peer| &peer.address).filter(|at| !at.is_unknown()).collect();
    if addresses.iter().enumerate().any(|(index, at)| addresses[..index].contains(at)) {
        layout.warn("same-address", "");
    }
    Ok(known)
}

/// Adds the owner of a section without a list, unless it may be a sentinel that is known already.
fn add_unlisted(known: &mut Vec<Peer>, owner: Peer, is_listed: bool, counts_anyway: bool) {
    let has_identity = !owner.id.is_empty() || owner.address.is_global();
    let is_compatible =
        |other: &Peer| (owner.id.is_empty() || other.id.is_empty()) && owner.address.may_be(&other.address);
    let same = known.iter().position(|other| is_same(other, &owner) && has_identity);
    let candidates = known.iter().enumerate().filter(|(_, other)| is_compatible(other));
    let fitting = candidates.min_by_key(|(_, other)| other.address.is_unknown()).map(|(index, _)| index);
    match same.or(fitting.filter(|_| is_listed || !counts_anyway)) {
        Some(index) if has_identity => complete(&mut known[index], owner),
        None if has_identity || counts_anyway && !is_listed || known.is_empty() => known.push(owner),
        _ => {}
    }
}

fn complete(known: &mut Peer, other: Peer) {
    if known.id.is_empty() {
        known.id = other.id;
    }
    if known.address.is_unknown() && !other.address.is_unknown() {
        known.address = other.address;
    }
}

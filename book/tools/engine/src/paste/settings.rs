//! Decides which values hold for all hosts and which for one, and which of them the text really states.
//!
//! The master's value, or one from an unknown node, becomes the setting of the deployment. A node with
//! another value gets a directive of its own. If only replicas state a value, it is assumed for the others.

use std::collections::BTreeMap;

use super::error::Refusal;
use super::facts::{Facts, Form, Layout, Origin, Owner, Role};
use super::reader::Outcome;
use crate::scenes::SENTINEL_SETTINGS;

const PRIORITY: &str = "replica-priority";
const NO_FAILOVER: &str = "cluster-replica-no-failover";
const ZONE: &str = "availability-zone";
/// The directives that describe one node, with their defaults.
const PER_HOST: [(&str, &str); 3] = [(PRIORITY, "100"), (NO_FAILOVER, "no"), (ZONE, "")];

/// The values of one directive.
type Values = BTreeMap<Owner, (Origin, String)>;

pub(super) fn resolve(
    facts: &mut Facts,
    layout: &mut Layout,
    is_cluster: bool,
) -> Outcome<BTreeMap<&'static str, String>> {
    let mut settings = BTreeMap::new();
    // A directive that is missing from the master's file has its default there, whatever the replicas have.
    let has_master_file = facts.sections.iter().enumerate().any(|(index, section)| {
        let is_master = match layout.owners.get(&index) {
            Some(owner) => *owner == Owner::Certain(0),
            None => section.role.is_none() && !section.is_sentinel && section.seen.contains("port"),
        };
        section.form == Form::File && is_master && !is_cluster
    });
    for (name, values) in collect(facts, layout, is_cluster)? {
        if let Some((_, default)) = PER_HOST.iter().find(|(known, _)| *known == name) {
            set_per_host(facts, layout, name, default, &values);
            continue;
        }
        let is_general = |owner: Owner| {
            owner.host().is_none_or(|host| !layout.hosts[host].is_replica()) || name.starts_with("cluster-")
        };
        let general = values.iter().find(|(owner, _)| is_general(**owner)).map(|(_, (_, value))| value);
        let first = values.values().next().map(|(_, value)| value);
        let common = general
            .or(first.filter(|first| !has_master_file && values.values().all(|(_, value)| value == *first)));
        match (general, common) {
            (Some(_), _) => drop(layout.read.insert(name.into())),
            (None, Some(_)) => layout.warn("from-replica", name),
            (None, None) => {}
        }
        let nodes = layout.hosts.iter().filter(|host| host.role != "sentinel").count();
        let is_partly_known =
            general.is_some() && !values.contains_key(&Owner::Unknown) && values.len() < nodes;
        if is_partly_known && ["appendonly", "save"].contains(&name) {
            layout.warn("from-master", name);
        }
        for (owner, (_, value)) in &values {
            set_own(layout, &values, *owner, name, value, Some(value) != common);
        }
        settings.extend(common.map(|value| (name, value.clone())));
    }
    let needs_replicas = facts.sections.iter().any(|section| section.seen.contains("min_slaves_good_slaves"));
    if needs_replicas && !settings.contains_key("min-replicas-to-write") {
        layout.warn("min-replicas", "");
    }
    Ok(settings)
}

/// The latest value of each directive for each owner.
fn collect(facts: &Facts, layout: &mut Layout, is_cluster: bool) -> Outcome<BTreeMap<&'static str, Values>> {
    let mut stated = Vec::new();
    for (index, section) in facts.sections.iter().enumerate() {
        for (name, (origin, value)) in &section.settings {
            let owner = match layout.owners.get(&index) {
                _ if *name == "quorum" || SENTINEL_SETTINGS.contains(name) => Owner::Unknown,
                Some(owner) => *owner,
                None => Owner::Unknown,
            };
            if owner == Owner::Unknown
                && section.role == Some(Role::Replica)
                && !is_cluster
                && !section.is_sentinel
            {
                // The text has a `replica.conf`, but no replica to which it could apply.
                layout.warn("no-owner", name);
            } else if !(is_cluster && *name == PRIORITY || !is_cluster && *name == NO_FAILOVER) {
                stated.push((*name, owner, *origin, value.clone()));
            }
        }
    }
    let priorities = std::mem::take(&mut layout.priorities).into_iter();
    stated.extend(priorities.map(|(host, origin, value)| (PRIORITY, Owner::Certain(host), origin, value)));
    stated.sort_by_key(|(_, _, origin, _)| origin.line);
    let mut all: BTreeMap<_, Values> = BTreeMap::new();
    for (name, owner, origin, value) in stated {
        let values = all.entry(name).or_default();
        let is_per_host = PER_HOST.iter().any(|(known, _)| *known == name);
        let later = values.get(&Owner::Unknown).filter(|(later, _)| later.age < origin.age && !is_per_host);
        match values.get(&owner).or(later.filter(|(_, later)| *later != value)) {
            None => drop(values.insert(owner, (origin, value))),
            Some((_, known)) if *known == value => {}
            Some((first, _)) if first.age < origin.age => layout.warn("corrected", name),
            Some((first, _))
                if matches!(owner, Owner::Certain(_))
                    || name == "quorum"
                    || SENTINEL_SETTINGS.contains(&name) =>
            {
                return Err(Refusal::Disagreement(first.line, origin.line, name));
            }
            Some((first, _)) => return Err(Refusal::UnknownOwners(first.line, origin.line, name)),
        }
    }
    Ok(all)
}

/// Records the value of one node. It needs a directive if it `differs` from what the node would have.
fn set_own(layout: &mut Layout, values: &Values, owner: Owner, name: &str, value: &str, differs: bool) {
    let Some(index) = owner.host() else { return };
    let key = format!("{} {}", layout.hosts[index].name, if name == ZONE { "zone" } else { name });
    if let Owner::Guessed(_) = owner {
        if let Some((_, certain)) = values.get(&Owner::Certain(index)) {
            let is_explained =
                values.iter().any(|(other, (_, known))| matches!(other, Owner::Certain(_)) && known == value);
            if certain != value && !is_explained {
                layout.warn("no-owner", name);
            }
            return;
        }
        if differs {
            layout.warn("guessed-replica", name);
        }
    } else {
        layout.read.insert(key);
    }
    let host = &mut layout.hosts[index];
    if name == ZONE {
        host.zone = value.into();
    } else if differs && !host.config.iter().any(|line| line.split(' ').next() == Some(name)) {
        host.config.push(format!("{name} {}", if value.is_empty() { "\"\"" } else { value }));
    }
}

fn set_per_host(facts: &mut Facts, layout: &mut Layout, name: &'static str, default: &str, values: &Values) {
    for (owner, (_, value)) in values {
        set_own(layout, values, *owner, name, value, value != default);
    }
    let Some((origin, value)) = values.get(&Owner::Unknown).filter(|(_, value)| value != default) else {
        return;
    };
    let is_open = |layout: &Layout, index: usize| {
        let host = &layout.hosts[index];
        host.is_replica()
            && !layout.read.contains(&format!("{} {name}", host.name))
            && !values.contains_key(&Owner::Guessed(index))
    };
    let open: Vec<_> =
        (0..layout.hosts.len()).filter(|index| name != ZONE && is_open(layout, *index)).collect();
    // The file may be that of every replica. To assume less could promise a failover that will not happen.
    for index in &open {
        layout.hosts[*index].config.push(format!("{name} {value}"));
    }
    layout.warn(if open.is_empty() { "no-owner" } else { "all-replicas" }, name);
    for note in
        facts.notes.iter_mut().filter(|note| open.is_empty() && note.line == origin.line && note.name == name)
    {
        note.why = Some("per-host");
    }
}

//! Warns where the text suggests that its addresses are not machines. A host without a zone or a machine gets
//! one zone for each address, and a zone too many hides the failure of hosts that really share one.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::address::Address;
use super::facts::{Facts, Host, Layout};
use super::reader::{Reader, canonical};

impl Reader {
    /// Remembers the words of a line that is not read, because it may be the user's own list of zones.
    pub(super) fn note_unread(&mut self, line: &str) {
        let is_separator = |ch: char| !ch.is_ascii_alphanumeric() && !".:-_".contains(ch);
        let mut words = line.split(is_separator).filter(|word| !word.is_empty()).peekable();
        // A configuration file has examples with addresses in its comments.
        let first = words.peek().map(|word| canonical(word)).unwrap_or_default();
        if line.starts_with('#') && (first == "sentinel" || self.is_directive(&first)) {
            return;
        }
        for word in words.map(|word| word.trim_end_matches(['.', ':'])) {
            // A colon belongs to an IPv6 address, or else separates a port or a label.
            self.facts.unread_words.extend(word.split(':').chain([word]).map(str::to_ascii_lowercase));
        }
    }
}

pub(super) fn check(facts: &Facts, layout: &mut Layout) {
    let is_guessed = |host: &&Host| host.zone.is_empty() && host.machine.is_empty() && is_global(host);
    // A list of pods has its own warnings for what it lacks.
    let has_pod_list = !facts.pods.is_empty() || layout.warnings.contains_key("narrow-pods");
    let mut warnings = Vec::new();
    for host in layout.hosts.iter().filter(is_guessed) {
        let names = [&host.address, &host.hostname];
        let is_pod = facts.mentions_pods || names.iter().any(|name| is_kubernetes_name(name));
        let is_mentioned = names.iter().any(|name| !name.is_empty() && facts.unread_words.contains(*name));
        let signs = [
            ("pod-addresses", is_pod && !has_pod_list),
            ("container-addresses", facts.mentions_containers && !is_pod),
            ("unread-hosts", is_mentioned),
            ("own-address", is_self_reported(facts, host) && is_outlier(facts, &layout.hosts, host)),
        ];
        warnings.extend(signs.iter().filter(|(_, holds)| *holds).map(|(code, _)| (*code, host.name.clone())));
    }
    for (code, name) in warnings {
        layout.warn(code, &name);
    }
}

fn is_global(host: &Host) -> bool {
    Address::new(&host.address, host.port).is_global()
}

fn is_kubernetes_name(name: &str) -> bool {
    name.ends_with(".cluster.local") || name.split('.').skip(2).any(|label| label == "svc")
}

/// Is the host's address missing from all that the other hosts report?
fn is_self_reported(facts: &Facts, host: &Host) -> bool {
    let members = facts.members.iter().filter(|member| !member.is_myself).map(|member| &member.address);
    let peers = facts.sections.iter().flat_map(|section| {
        let listed = section.replicas.iter().chain(&section.sentinels).map(|peer| &peer.address);
        listed.chain(section.master.iter().map(|(_, address)| address)).chain([&section.announced])
    });
    members.chain(peers).all(|address| address.host != host.address)
}

/// Does the host's address break the pattern of the others, as a local address does behind NAT?
fn is_outlier(facts: &Facts, hosts: &[Host], host: &Host) -> bool {
    let others = hosts.iter().filter(|other| other.name != host.name && is_global(other));
    let others: Vec<_> = others.map(|other| other.address.as_str()).collect();
    let distinct = others.iter().collect::<BTreeSet<_>>().len();
    // A sentinel often has a machine to itself while the others share theirs. A cluster node rarely has.
    let others_share = distinct < others.len() && (distinct == 1 || !facts.members.is_empty());
    let others_are_public = distinct > 0 && others.iter().all(|other| is_private(other) == Some(false));
    others_share || others_are_public && is_private(&host.address) == Some(true)
}

/// Returns `None` for a host name.
fn is_private(address: &str) -> Option<bool> {
    Some(match address.parse().ok()? {
        IpAddr::V4(ip) => ip.is_private(),
        IpAddr::V6(ip) => ip.is_unique_local(),
    })
}

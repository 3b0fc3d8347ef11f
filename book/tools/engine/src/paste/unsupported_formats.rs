//! Recognises the formats that are not read, so that a refusal or a warning can name them.

use super::cluster_nodes::CLUSTER_CHECK;
use super::directives::MODELLED;
use super::error::Refusal;
use super::facts::{Facts, Layout};
use super::reader::{Outcome, Reader, canonical, find, is_number};

const HELM: &str = "Helm values";
const COMPOSE: &str = "Compose";
const KUBERNETES: &str = "Kubernetes";
const LOG: &str = "log";
const ROLE: &str = "ROLE";
const SLOTS: &str = "CLUSTER SLOTS";
const OPTIONS: &str = "redis-server --…";
const MASTER_ADDRESS: &str = "SENTINEL GET-MASTER-ADDR-BY-NAME";

/// These are interpreted by other programs, so a directive in them may not be the one that is in force.
const TEMPLATES: [&str; 3] = [KUBERNETES, COMPOSE, HELM];
const OF_A_CLUSTER: [&str; 4] = [SLOTS, "CLUSTER INFO", "--cluster info", CLUSTER_CHECK];
const HELM_KEYS: &str = "architecture replicacount commonconfiguration usepassword quorum \
    downaftermilliseconds failovertimeout down-after-milliseconds mastergroupname masterset hardantiaffinity \
    podantiaffinitypreset fullnameoverride storageclass existingsecret extraflags replicas enabled";
const COMPOSE_KEYS: &str = "services container_name depends_on network_mode";
const SENTINEL_EVENTS: [&str; 6] = ["+sdown", "+odown", "+monitor", "+switch-master", "+sentinel", "+slave"];

/// The value of a line of a reply, without its numbers, its type and its quotes.
fn item(line: &str) -> &str {
    line.rsplit(") ").next().unwrap_or_default().trim().trim_matches('"')
}

fn yaml(line: &str) -> Option<&'static str> {
    let (key, value) = line.trim_start_matches("- ").split_once(':')?;
    let key = canonical(key);
    match value.strip_prefix(' ').or(value.is_empty().then_some(""))?.trim() {
        "ConfigMap" | "Secret" | "List" => None,
        _ if key == "kind" => Some(KUBERNETES),
        _ if find(COMPOSE_KEYS, &key).is_some() => Some(COMPOSE),
        "" => None,
        _ => find(HELM_KEYS, &key).or(find(MODELLED, &key)).map(|_| HELM),
    }
}

/// Is this a line of a server's log: `1:M 02 Jan 2026 03:04:05.678 * …`?
fn is_log(line: &str) -> bool {
    let words: Vec<_> = line.split_whitespace().take(12).collect();
    let is_time =
        |word: &str| word.len() == 12 && word.split([':', '.']).filter(|part| is_number(part)).count() == 4;
    words.windows(2).any(|pair| is_time(pair[0]) && ["*", "#", "-", "."].contains(&pair[1]))
}

/// Recognises a reply that has no keys by its first three items.
fn reply(lines: &[&str]) -> Option<&'static str> {
    let items: Vec<_> = lines.iter().take(3).map(|line| item(line)).collect();
    let is_first = lines[0].starts_with("1) ");
    let is_host = |item: &str| item.contains(['.', ':']) && !item.contains(' ') && !item.starts_with("0-");
    match items[..] {
        ["master", offset, ..] if is_number(offset) => Some(ROLE),
        ["slave", host, port] if is_host(host) && is_number(port) => Some(ROLE),
        ["sentinel", ..] if is_first => Some(ROLE),
        ["0", last, host] if is_number(last) && is_host(host) => Some(SLOTS),
        [first, last, host] if is_first && is_number(first) && is_number(last) && is_host(host) => {
            Some(SLOTS)
        }
        [host, port, ..]
            if is_first && is_host(host) && is_number(port) && !lines[1].contains("(integer)") =>
        {
            Some(MASTER_ADDRESS)
        }
        _ => None,
    }
}

impl Reader {
    /// Returns false if the line has none of these formats.
    pub(super) fn take_foreign(&mut self, lines: &[&str]) -> bool {
        let line = lines[0];
        let is_option = |word: &str| {
            word.strip_prefix("--").is_some_and(|name| find(MODELLED, &canonical(name)).is_some())
        };
        let has_event = SENTINEL_EVENTS.iter().any(|event| line.contains(event)) && line.contains(' ');
        let format = yaml(line)
            .or((is_log(line) || has_event).then_some(LOG))
            .or(line.split([' ', '"', '\'', '=']).any(is_option).then_some(OPTIONS))
            .or_else(|| reply(lines).filter(|_| !self.replies.is_in_reply()));
        let Some(format) = format else { return false };
        self.facts.foreign.insert(format);
        self.facts.mentions_sentinel |= has_event || format == MASTER_ADDRESS || item(line) == "sentinel";
        self.note("", Some("unsupported"));
        true
    }
}

/// Refuses a text whose main content is not read, and warns if only a part is not.
pub(super) fn check(facts: &Facts, layout: &mut Layout, kind: &str, has_settings: bool) -> Outcome {
    let first =
        |formats: &[&'static str]| formats.iter().copied().find(|format| facts.foreign.contains(format));
    let has_hosts = !layout.hosts.is_empty();
    if let Some(format) = first(&TEMPLATES).filter(|_| !has_hosts) {
        return Err(Refusal::Unsupported(format));
    }
    if let Some(format) = first(&OF_A_CLUSTER).filter(|_| facts.members.is_empty()) {
        return Err(if kind == "sentinel" {
            Refusal::ClusterAndSentinel
        } else {
            Refusal::NoMembers(format)
        });
    }
    if has_hosts && kind == "replication" && facts.mentions_sentinel {
        return Err(Refusal::NoSentinels);
    }
    if !has_hosts && !has_settings && kind == "replication" {
        return Err(match facts.foreign.first() {
            _ if !facts.pods.is_empty() => Refusal::OnlyPods,
            Some(format) => Refusal::Unsupported(format),
            None if facts.sections.iter().any(|section| !section.settings.is_empty()) => Refusal::NoHosts,
            None if facts.comment_lines > 0 && facts.notes.is_empty() => Refusal::OnlyComments,
            None if facts.comment_lines > facts.notes.len() => Refusal::MostlyComments,
            None => Refusal::Nothing,
        });
    }
    for format in facts.foreign.iter().filter(|format| !OF_A_CLUSTER.contains(format)) {
        match *format {
            "kubectl get pods" if facts.pods.is_empty() => layout.warn("narrow-pods", ""),
            "kubectl get pods" => {}
            LOG => layout.warn("log", ""),
            HELM | COMPOSE | KUBERNETES => layout.warn("yaml", ""),
            _ => layout.warn("not-read", format),
        }
    }
    Ok(())
}

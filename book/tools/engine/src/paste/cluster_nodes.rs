//! Reads the lines of `CLUSTER NODES` and `nodes.conf`, and the tables of `redis-cli --cluster`.

use core_types::NodeId;
use node::ListedMember;

use super::address::{Address, is_plain};
use super::facts::Member;
use super::reader::{Outcome, Reader, is_number};

pub(super) const CLUSTER_NODES: &str = "CLUSTER NODES";
pub(super) const CLUSTER_CHECK: &str = "--cluster check";
/// The fields of a line before its slots.
const FIELDS: usize = 8;
/// A narrow terminal breaks those fields into at most this many lines.
const MAX_PIECES: usize = 5;

fn is_id(word: &str) -> bool {
    NodeId::parse(word.as_bytes()).is_ok() && word.bytes().all(|byte| byte.is_ascii_alphanumeric())
}

fn is_state(word: &str) -> bool {
    word == "connected" || word == "disconnected"
}

fn is_flags(word: &str) -> bool {
    word.split(',').any(|flag| ["master", "slave", "myself", "handshake", "noflags"].contains(&flag))
}

/// Parses `5`, `0-5460` or `[0-5460]`.
fn range(word: &str) -> Option<(u16, u16)> {
    let word = word.trim_matches(['[', ']']);
    let (first, last) = word.split_once('-').unwrap_or((word, word));
    Some((first.parse().ok()?, last.parse().ok()?))
}

fn is_slots(word: &str) -> bool {
    range(word).is_some() || word.starts_with('[') && (word.contains("->-") || word.contains("-<-"))
}

fn words(line: &str) -> Vec<&str> {
    line.split_whitespace().map(|word| word.trim_matches(['*', '`', '"'])).collect()
}

/// Parses the fields at the start of `words`, and the slots up to a remark.
fn member(words: &[&str]) -> Option<Member> {
    let fields = words.get(..FIELDS).filter(|fields| is_state(fields[7]) && is_number(fields[6]))?;
    let listed = ListedMember::read(&fields.join(" "))?;
    let has = |wanted| fields[2].split(',').any(|flag| flag == wanted);
    let mut extras = fields[1].split(',').skip(1);
    let hostname = extras.next().unwrap_or_default().into();
    let zone =
        extras.find_map(|extra| extra.strip_prefix("availability-zone=")).filter(|zone| is_plain(zone));
    Some(Member {
        source: CLUSTER_NODES,
        id: fields[0].into(),
        address: Address::new(&listed.address.host, listed.address.port),
        hostname,
        zone: zone.unwrap_or_default().into(),
        is_myself: has("myself"),
        is_replica: has("slave"),
        master: listed.master.map(|_| fields[3].into()).filter(|_| !has("master")),
        slots: words[FIELDS..]
            .iter()
            .take_while(|word| is_slots(word))
            .filter_map(|word| range(word))
            .collect(),
        down: has("fail") || has("fail?") || has("noaddr") || fields[7] == "disconnected" && !has("myself"),
        in_handshake: listed.in_handshake,
        no_failover: listed.no_failover,
        ..Member::default()
    })
}

/// Joins the pieces of a wrapped line. A break may be inside a field, or may have replaced a space.
fn unwrapped(start: &str, lines: &[&str], pieces: usize) -> Option<(String, usize)> {
    if member(&words(start)).is_some() {
        return Some((start.into(), pieces));
    }
    let next = lines.get(pieces).filter(|_| pieces < MAX_PIECES && words(start).len() <= FIELDS)?;
    ["", " "].iter().find_map(|gap| unwrapped(&format!("{start}{gap}{next}"), lines, pieces + 1))
}

impl Reader {
    /// Returns the number of lines that it has used, which is 0 if the first one lists no member.
    pub(super) fn take_members(&mut self, lines: &[&str], above: &str) -> Outcome<usize> {
        let first = words(lines[0]);
        let is_start = |three: &[&str]| is_id(three[0]) && three[1].contains(':') && is_flags(three[2]);
        let (mut text, mut used) = (lines[0].to_string(), 1);
        if let Some(whole) = is_id(first[0]).then(|| unwrapped(lines[0], lines, 1)).flatten() {
            (text, used) = whole;
        } else if is_id(first[0])
            && first.get(1).is_some_and(|next| next.contains([':', '.']) || is_number(next))
        {
            return Err(self.malformed(CLUSTER_NODES));
        } else if !first.windows(3).any(is_start) {
            // The rest of a line whose start is missing, or the start of a line whose rest is missing.
            let is_rest =
                first.windows(3).any(|end| is_number(end[0]) && is_number(end[1]) && is_state(end[2]));
            let is_in_list = |line: &str| words(line).into_iter().any(is_state);
            let is_hex = !first[0].is_empty() && first[0].bytes().all(|byte| byte.is_ascii_hexdigit());
            let is_stump = is_hex
                && first.len() <= 2
                && (is_in_list(above) || lines.get(1).is_some_and(|next| is_in_list(next)));
            let is_gap = (lines[0].contains("...") || lines[0].contains('…'))
                && !lines[0].contains(char::is_alphanumeric);
            self.context.is_partial |=
                is_gap && (is_in_list(above) || lines.get(1).is_some_and(|next| is_in_list(next)));
            return if is_rest || is_stump { Err(self.malformed(CLUSTER_NODES)) } else { Ok(0) };
        }
        let is_more_slots = |line: &str| line.split_whitespace().all(|word| is_slots(word.trim_matches('-')));
        let is_master =
            first.iter().any(|word| word.contains("master")) || used > 1 && text.contains("master");
        while let Some(next) =
            lines.get(used).filter(|next| is_master && !next.is_empty() && is_more_slots(next))
        {
            text.extend([if text.ends_with('-') || next.starts_with('-') { "" } else { " " }, next]);
            used += 1;
        }
        // A chat may have joined all lines into one.
        let (all, count) = (words(&text), self.facts.members.len());
        for (start, three) in all.windows(3).enumerate().filter(|(_, three)| is_start(three)) {
            self.take_address_extras(three[1]);
            let member = member(&all[start..]).ok_or_else(|| self.malformed(CLUSTER_NODES))?;
            self.facts.members.push(Member { origin: self.origin, ..member });
        }
        if self.facts.members.len() == count { Err(self.malformed(CLUSTER_NODES)) } else { Ok(used) }
    }

    /// Returns false if the line is not from `redis-cli --cluster` or `redis-trib.rb`.
    pub(super) fn take_table_line(&mut self, line: &str) -> Outcome<bool> {
        let (origin, wrong) = (self.origin, self.malformed(CLUSTER_CHECK));
        let members = &mut self.facts.members;
        let last =
            members[self.context.first_member..].last_mut().filter(|last| last.source == CLUSTER_CHECK);
        match (&words(line)[..], last) {
            ([role @ ("M:" | "S:"), id, address, ..], _) if is_id(id) => {
                let (id, address) = ((*id).into(), Address::parse(address).ok_or(wrong)?);
                let is_replica = *role == "S:";
                // The table begins with the node that was asked, under the address from the command line.
                let is_myself = members.len() == self.context.first_member;
                members.push(Member {
                    origin,
                    is_myself,
                    source: CLUSTER_CHECK,
                    id,
                    address,
                    is_replica,
                    ..Member::default()
                });
            }
            (["M:" | "S:", ..], Some(_)) | (["M" | "S"], Some(_)) => return Err(wrong),
            ([slots, ..], Some(last)) if slots.starts_with("slots:") => {
                let list = line.split_once(':').unwrap_or_default().1.split('(').next().unwrap_or_default();
                last.slots = list.split([',', ' ']).filter_map(range).collect();
            }
            (["replicates", id, ..], Some(last)) => {
                last.master = Some(is_id(id).then(|| (*id).into()).ok_or(wrong)?);
                (last.is_replica, last.slots) = (true, Vec::new());
            }
            ([count, "additional", ..], Some(last)) => {
                last.replica_count = count.parse().map_err(|_| wrong)?;
            }
            _ if line.contains("hash slots allocation")
                || line.contains("Waiting for the cluster to join") =>
            {
                self.context.has_plan = true;
            }
            _ if line.contains("Performing Cluster Check") => {
                if std::mem::take(&mut self.context.has_plan) {
                    members.truncate(self.context.first_member);
                }
                self.facts.foreign.insert(CLUSTER_CHECK);
            }
            _ if line.contains("...) -> ") && line.contains(" slots | ") => {
                self.facts.foreign.insert("--cluster info");
            }
            _ if line.starts_with("Could not connect to")
                || line.contains("Sorry, can't connect to node") =>
            {
                self.context.is_partial = true;
            }
            _ if ["New node added", "Moving slot", "Removing node"]
                .iter()
                .any(|step| line.contains(step)) =>
            {
                self.warn("changed", "");
            }
            _ => return Ok(false),
        }
        Ok(true)
    }
}

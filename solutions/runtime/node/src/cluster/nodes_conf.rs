//! The format of `nodes.conf` and of the reply to `CLUSTER NODES`.
//!
//! A line for each member:
//!
//! ```text
//! <id> <ip>:<port>@<bus port>[,<name>] <flags> <master or -> <ping> <pong> <epoch> <link> <slots…>
//! ```
//!
//! Our own line also has the migrating and importing slots, `[77->-<id>]` and `[77-<-<id>]`. The last line is
//! `vars currentEpoch 6 lastVoteEpoch 6 shardId <id>`, padded with spaces to whole disk blocks; see
//! `host::cluster::nodes_conf`. Redis skips `shardId`. Since 7.2 it writes `,shard-id=<id>` after the name
//! instead, which we read too, but which Redis 7.0 would take for a part of the name.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write;

use core_types::{Endpoint, Epoch, Millis, NodeId, Slot, SlotSet};

use super::member::{FLAG_NAMES, Flag, Flags, Member};
use super::state::Cluster;
use crate::layers::sharding::ranges;
use crate::layers::wire::split_inline;

/// Why the file cannot be parsed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Corrupt(pub(crate) &'static str);

/// The number of bytes that disks and file systems write atomically.
pub(crate) const BLOCK: usize = 4096;

/// Caches the text of each member's slot ranges, which is long and rarely changes.
#[derive(Debug, Default)]
pub(crate) struct SlotTexts(BTreeMap<NodeId, (SlotSet, String)>);

impl SlotTexts {
    fn get(&mut self, member: &Member) -> &str {
        let (slots, text) = self.0.entry(member.id).or_default();
        if slots != member.slots() {
            slots.clone_from(member.slots());
            text.clear();
            write_ranges(slots, text);
        }
        text
    }
}

fn write_ranges(slots: &SlotSet, text: &mut String) {
    for range in ranges(slots) {
        let _ = write!(text, " {range}");
    }
}

impl Cluster {
    /// Returns the text of the file, padded to whole blocks.
    pub(crate) fn to_file(&self, known: &mut SlotTexts) -> String {
        let mut text = String::with_capacity(BLOCK);
        known.0.retain(|id, _| self.member(id).is_some());
        for member in self.members().filter(|member| !member.flags.has(Flag::Handshake)) {
            self.describe_head(member, &mut text);
            text.push_str(known.get(member));
            self.describe_tail(member, &mut text);
            text.push('\n');
        }
        let _ =
            write!(text, "vars currentEpoch {} lastVoteEpoch {}", self.current_epoch, self.last_vote_epoch);
        if let Some(shard_id) = self.myself().shard_id {
            let _ = write!(text, " shardId {shard_id}");
        }
        let length = (text.len() + 1).next_multiple_of(BLOCK);
        text.extend(std::iter::repeat_n(' ', length - 1 - text.len()));
        text.push('\n');
        text
    }

    /// Writes one member's line, without the newline.
    pub(crate) fn describe(&self, member: &Member, text: &mut String) {
        self.describe_head(member, text);
        write_ranges(member.slots(), text);
        self.describe_tail(member, text);
    }

    /// Writes the fields before the slots.
    fn describe_head(&self, member: &Member, text: &mut String) {
        let Member { id, ip, port, bus_port, .. } = member;
        let _ = write!(text, "{id} {ip}:{port}@{bus_port}");
        if !member.hostname.is_empty() {
            let _ = write!(text, ",{}", member.hostname);
        }
        let _ = write!(text, " {} ", member.flags.names());
        let _ = match member.master.filter(|_| !member.is_master()) {
            Some(master) => write!(text, "{master}"),
            None => write!(text, "-"),
        };
        let link = if member.is_myself() || member.link.is_some() { "connected" } else { "disconnected" };
        let _ = write!(
            text,
            " {} {} {} {link}",
            member.ping_sent.0,
            member.pong_received.0,
            self.head_of(member).config_epoch
        );
    }

    /// Writes our own migrating and importing slots.
    fn describe_tail(&self, member: &Member, text: &mut String) {
        if !member.is_myself() {
            return;
        }
        let leaving = self.migrating.iter().map(|(slot, to)| (slot, (">", to)));
        let arriving = self.importing.iter().map(|(slot, from)| (slot, ("<", from)));
        // A slot in both states is shown as migrating.
        let moving: BTreeMap<&Slot, _> = arriving.chain(leaving).collect();
        for (slot, (arrow, other)) in moving {
            let _ = write!(text, " [{slot}-{arrow}-{other}]");
        }
    }

    /// Parses the file. Returns `Ok(None)` if it is empty. Unknown variables are added to `skipped`.
    ///
    /// # Errors
    /// If a line is malformed, as in most truncated files, or if no line has the `myself` flag.
    pub(crate) fn from_file(
        text: &[u8],
        now: Millis,
        skipped: &mut Vec<String>,
    ) -> Result<Option<Cluster>, Corrupt> {
        if text.is_empty() {
            return Ok(None);
        }

        let mut variables = Variables::default();
        let lines = read_lines(text, now, &mut variables, skipped)?;
        let Some(own_line) = lines.iter().find(|line| line.flags.has(Flag::Myself)) else {
            return Err(Corrupt("no line is about ourselves"));
        };

        let mut cluster = Cluster::alone(own_line.id, now);
        cluster.current_epoch = variables.current_epoch;
        cluster.last_vote_epoch = variables.last_vote_epoch;

        // Without a saved shard ID, a master starts a shard, and a replica waits for its master's heartbeat.
        let new_shard_id = own_line.master.is_none().then_some(own_line.id);
        cluster.myself_mut().shard_id = variables.shard_id.or(own_line.shard_id).or(new_shard_id);

        for line in lines {
            cluster.take_line(line, now)?;
        }
        cluster.link_shards();

        // A current epoch below a configuration epoch would let the next election reuse that epoch.
        let newest = cluster.members().map(|member| member.config_epoch).max().unwrap_or_default();
        cluster.current_epoch = cluster.current_epoch.max(newest);
        Ok(Some(cluster))
    }

    /// Restores what the file only implies: which masters have replicas, and each member's shard.
    fn link_shards(&mut self) {
        let followed: BTreeSet<NodeId> = self.members().filter_map(|member| member.master).collect();
        for master in followed {
            self.note_replicas_of(Some(master));
        }

        // Two passes, so that a replica of a replica also joins the right shard.
        let ids: Vec<NodeId> = self.members().map(|member| member.id).collect();
        for id in ids.iter().chain(&ids) {
            self.join_shard(*id);
        }
    }

    fn take_line(&mut self, line: Line, now: Millis) -> Result<(), Corrupt> {
        if line.flags.has(Flag::Myself) && line.id != self.me() {
            return Err(Corrupt("two lines are about ourselves"));
        }

        // A line can name a member whose own line comes later.
        self.known_or_new(line.id, now);
        for other in line.master.iter().chain(line.moving.iter().map(|(_, _, id)| id)) {
            self.known_or_new(*other, now);
        }

        if let Some(member) = self.member_mut(&line.id) {
            member.flags = line.flags;
            member.master = line.master;
            (member.ip, member.port, member.bus_port) = (line.ip, line.port, line.bus_port);
            member.hostname = line.hostname;
            (member.ping_sent, member.pong_received) = (line.ping_sent, line.pong_received);
            member.config_epoch = line.epoch;
            member.set_role_epoch(line.epoch, now);
            if member.has_failed() {
                member.failed_at = now;
            }
        }

        for (slot, is_migrating, other) in line.moving {
            let marks = if is_migrating { &mut self.migrating } else { &mut self.importing };
            marks.insert(slot, other);
        }
        for (first, last) in line.slots {
            // If two members list a slot, the first one keeps it.
            let free = (first..=last).filter_map(Slot::new).filter(|slot| self.owner(*slot).is_none());
            self.assign_all(&free.collect::<Vec<_>>(), line.id);
        }
        Ok(())
    }

    fn known_or_new(&mut self, id: NodeId, now: Millis) {
        if self.member(&id).is_none() {
            self.add(Member::new(id, now));
        }
    }
}

/// What a line of `nodes.conf` or `CLUSTER NODES` says about a member's place in the cluster.
#[derive(Clone, Debug)]
pub struct ListedMember {
    /// The node ID.
    pub id: NodeId,
    /// The address for clients. Its host is empty if it is not known.
    pub address: Endpoint,
    /// The master, if this is a replica.
    pub master: Option<NodeId>,
    /// The first and the last slot of each range.
    pub slots: Vec<(u16, u16)>,
    /// Only the address is known so far.
    pub in_handshake: bool,
    /// The replica never fails over automatically.
    pub no_failover: bool,
}

impl ListedMember {
    /// Parses a line. Returns `None` if it is malformed.
    pub fn read(line: &str) -> Option<ListedMember> {
        let fields: Vec<String> = line.split_whitespace().map(String::from).collect();
        let Line { id, ip, port, flags, master, slots, .. } =
            (fields.len() >= 8).then(|| read_member(&fields, Millis::ZERO))?.ok()?;
        let (in_handshake, no_failover) = (flags.has(Flag::Handshake), flags.has(Flag::NoFailover));
        Some(ListedMember { id, address: Endpoint::new(ip, port), master, slots, in_handshake, no_failover })
    }
}

struct Line {
    id: NodeId,
    ip: String,
    port: u16,
    bus_port: u16,
    hostname: String,
    shard_id: Option<NodeId>,
    flags: Flags,
    master: Option<NodeId>,
    ping_sent: Millis,
    pong_received: Millis,
    epoch: Epoch,
    slots: Vec<(u16, u16)>,
    /// Open migrations: the slot, true if migrating (false if importing), and the peer.
    moving: Vec<(Slot, bool, NodeId)>,
}

/// The values of the `vars` line.
#[derive(Default)]
struct Variables {
    current_epoch: Epoch,
    last_vote_epoch: Epoch,
    shard_id: Option<NodeId>,
}

/// Returns the members' lines, and reads the `vars` line into `variables`.
fn read_lines(
    text: &[u8],
    now: Millis,
    variables: &mut Variables,
    skipped: &mut Vec<String>,
) -> Result<Vec<Line>, Corrupt> {
    let mut lines = Vec::new();
    for line in text.split(|byte| *byte == b'\n').filter(|line| !line.is_empty()) {
        let fields = split_inline(line).map_err(|_| Corrupt("unbalanced quotes"))?;
        let fields: Result<Vec<&str>, _> = fields.as_args().iter().map(std::str::from_utf8).collect();
        let fields = fields.map_err(|_| Corrupt("a word is no text"))?;
        match fields.as_slice() {
            [name, pairs @ ..] if name.eq_ignore_ascii_case("vars") => {
                read_variables(pairs, variables, skipped)?;
            }
            fields if fields.len() < 8 => return Err(Corrupt("a line has fewer than eight words")),
            fields => lines.push(fields.iter().map(|field| field.to_string()).collect::<Vec<_>>()),
        }
    }
    lines.iter().map(|fields| read_member(fields, now)).collect()
}

fn read_variables(
    fields: &[&str],
    variables: &mut Variables,
    skipped: &mut Vec<String>,
) -> Result<(), Corrupt> {
    if !fields.len().is_multiple_of(2) {
        return Err(Corrupt("a variable has no value"));
    }
    for pair in fields.chunks(2) {
        match pair[0].to_ascii_lowercase().as_str() {
            "currentepoch" => variables.current_epoch = Epoch(leading(pair[1])),
            "lastvoteepoch" => variables.last_vote_epoch = Epoch(leading(pair[1])),
            "shardid" => variables.shard_id = Some(read_id(pair[1])?),
            _ => skipped.push(pair[0].to_string()),
        }
    }
    Ok(())
}

fn read_member(fields: &[String], now: Millis) -> Result<Line, Corrupt> {
    let (address, hostname) = fields[1].split_once(',').unwrap_or((&fields[1], ""));
    let (ip, ports) = address.rsplit_once(':').ok_or(Corrupt("an address without a port"))?;
    let (port, bus_port) = ports.split_once('@').map_or((ports, None), |(port, bus)| (port, Some(bus)));
    let port = leading(port) as u16;
    let shard_id = hostname.split(',').find_map(|field| field.strip_prefix("shard-id="));

    let mut line = Line {
        id: read_id(&fields[0])?,
        ip: ip.to_string(),
        port,
        bus_port: bus_port.map_or(port.wrapping_add(10_000), |bus| leading(bus) as u16),
        hostname: hostname.split(',').next().unwrap_or_default().to_string(),
        shard_id: shard_id.and_then(|id| read_id(id).ok()),
        flags: read_flags(&fields[2])?,
        master: if fields[3].starts_with('-') { None } else { Some(read_id(&fields[3])?) },
        // After a restart, the saved times only show whether a ping was pending and a pong had arrived.
        ping_sent: if leading(&fields[4]) == 0 { Millis::ZERO } else { now },
        pong_received: if leading(&fields[5]) == 0 { Millis::ZERO } else { now },
        epoch: Epoch(leading(&fields[6])),
        slots: Vec::new(),
        moving: Vec::new(),
    };

    for field in &fields[8..] {
        if let Some(inside) = field.strip_prefix('[') {
            line.moving.push(read_moving(inside)?);
        } else {
            let (first, last) = field.split_once('-').unwrap_or((field, field));
            line.slots.push((read_slot(first)?.number(), read_slot(last)?.number()));
        }
    }
    Ok(line)
}

/// `77->-<id>]` or `77-<-<id>]`
fn read_moving(inside: &str) -> Result<(Slot, bool, NodeId), Corrupt> {
    const BAD: Corrupt = Corrupt("a slot on the move that cannot be read");
    let (slot, rest) = inside.split_once('-').ok_or(BAD)?;
    let out = rest.starts_with('>');
    let id = rest.get(2..).and_then(|id| id.split_once(']')).ok_or(BAD)?.0;
    Ok((read_slot(slot)?, out, read_id(id)?))
}

fn read_slot(field: &str) -> Result<Slot, Corrupt> {
    u16::try_from(leading(field)).ok().and_then(Slot::new).ok_or(Corrupt("a slot that does not exist"))
}

fn read_id(field: &str) -> Result<NodeId, Corrupt> {
    let digits = field.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'));
    NodeId::parse(field.as_bytes()).ok().filter(|_| digits).ok_or(Corrupt("a name that is no node's"))
}

fn read_flags(fields: &str) -> Result<Flags, Corrupt> {
    let mut flags = Flags::default();
    for field in fields.split(',').filter(|field| !field.eq_ignore_ascii_case("noflags")) {
        let known = FLAG_NAMES.iter().find(|(_, name)| name.eq_ignore_ascii_case(field));
        flags.set(known.ok_or(Corrupt("a flag that does not exist"))?.0);
    }
    Ok(flags)
}

/// Parses the leading digits of a field. Returns zero if there are none, like C's `atoi`.
fn leading(field: &str) -> u64 {
    let digits = field.bytes().take_while(u8::is_ascii_digit).count();
    field[..digits].parse().unwrap_or(if digits == 0 { 0 } else { u64::MAX })
}

#[cfg(test)]
mod tests {
    use core_types::Rng;

    use super::*;

    fn id(digit: char) -> NodeId {
        NodeId::parse(digit.to_string().repeat(40).as_bytes()).unwrap()
    }

    fn read(text: &str) -> Result<Option<Cluster>, Corrupt> {
        Cluster::from_file(text.as_bytes(), Millis(5), &mut Vec::new())
    }

    fn sample() -> String {
        let (a, b, c) = (id('a'), id('b'), id('c'));
        format!(
            "{a} 127.0.0.1:7000@17000 myself,master - 0 0 3 connected 0-5460 7000 [5460->-{b}] [9000-<-{b}]\n\
             {b} 127.0.0.1:7001@17001,two.example master - 0 1700000000000 2 connected 5461-6999 7001-16383\n\
             {c} 127.0.0.1:7002@17002 slave,fail {a} 1700000000000 1700000000000 3 disconnected\n\
             vars currentEpoch 7 lastVoteEpoch 6\n"
        )
    }

    #[test]
    fn nodes_conf_round_trips() {
        let cluster = read(&sample()).unwrap().unwrap();
        cluster.check().unwrap();
        assert_eq!(cluster.me(), id('a'));
        assert_eq!((cluster.current_epoch, cluster.last_vote_epoch), (Epoch(7), Epoch(6)));
        assert_eq!(cluster.owner(Slot::new(7000).unwrap()), Some(id('a')));
        assert_eq!(cluster.migrating[&Slot::new(5460).unwrap()], id('b'));
        assert_eq!(cluster.importing[&Slot::new(9000).unwrap()], id('b'));
        assert_eq!(cluster.member(&id('b')).unwrap().hostname, "two.example");
        let text = cluster.to_file(&mut SlotTexts::default());
        let again = read(&text).unwrap().unwrap();
        assert_eq!(again.to_file(&mut SlotTexts::default()), text);
    }

    #[test]
    fn nodes_conf_stays_padded_and_current_when_slots_change() {
        let mut cluster = read(&sample()).unwrap().unwrap();
        let mut known = SlotTexts::default();
        assert_eq!(cluster.to_file(&mut known).len(), BLOCK);
        let mut rng = Rng::new(5);
        for step in 0..3_000 {
            let slot = Slot::new(rng.below(u64::from(Slot::COUNT)) as u16).unwrap();
            match rng.below(5) {
                0 => drop(cluster.unassign(slot)),
                1 => cluster.assign(slot, id('a')),
                2 => cluster.assign(slot, id('b')),
                3 => drop(cluster.migrating.insert(slot, id('b'))),
                _ => drop(cluster.importing.insert(slot, id('b'))),
            }
            if step % 100 == 0 {
                let text = cluster.to_file(&mut known);
                assert_eq!(text, cluster.to_file(&mut SlotTexts::default()));
                assert!(text.len().is_multiple_of(BLOCK) && text.ends_with('\n'));
                assert_eq!(read(&text).unwrap().unwrap().to_file(&mut known), text);
            }
        }
    }

    #[test]
    fn blank_lines_in_nodes_conf_are_skipped() {
        assert!(read("").unwrap().is_none());
        assert_eq!(read("\n\n").unwrap_err(), Corrupt("no line is about ourselves"));
        assert!(read(&format!("\n{}\n\n", sample())).unwrap().is_some());
    }

    #[test]
    fn a_corrupt_file_is_rejected_without_a_panic() {
        let a = id('a');
        for bad in [
            "hello\n".to_string(),
            format!("{a} 127.0.0.1:7000@17000 myself,master - 0 0 3\n"),
            format!("{a} 127.0.0.1 myself,master - 0 0 3 connected\n"),
            format!("{a} :7000@17000 myself,emperor - 0 0 3 connected\n"),
            format!("{a} :7000@17000 master - 0 0 3 connected\n"),
            format!("{a} :7000@17000 myself,master - 0 0 3 connected 16384\n"),
            format!("{a} :7000@17000 myself,master - 0 0 3 connected 5-99999\n"),
            format!("{a} :7000@17000 myself,master - 0 0 3 connected [5>{a}]\n"),
            format!("{a} :7000@17000 myself,master - 0 0 3 connected [5-<-{a}\n"),
            format!("{a} :7000@17000 myself,slave short 0 0 3 connected\n"),
            format!("{a} :7000@17000 myself,master - 0 0 3 connected\nvars currentEpoch\n"),
            "\"\n".to_string(),
        ] {
            assert!(read(&bad).is_err(), "{bad}");
        }
        let whole = sample();
        let mut rng = Rng::new(3);
        for _ in 0..5_000 {
            let mut bytes = whole.clone().into_bytes();
            let at = rng.below(bytes.len() as u64) as usize;
            match rng.below(3) {
                0 => bytes.truncate(at),
                1 => bytes[at] = rng.below(256) as u8,
                _ => drop(bytes.remove(at)),
            }
            if let Ok(Some(cluster)) = Cluster::from_file(&bytes, Millis(5), &mut Vec::new()) {
                cluster.check().unwrap();
            }
        }
    }
}

//! Reads the records in the replies to `SENTINEL MASTER`, `REPLICAS` and `SENTINELS`, and `CLUSTER SHARDS`.

use std::collections::BTreeMap;

use super::address::{Address, is_plain};
use super::error::Refusal;
use super::facts::{Form, Member, Origin, Peer};
use super::reader::{Outcome, Reader, find, is_number};

/// In canonical spelling. `port` and `replica-priority` are also directives.
pub(super) const SENTINEL_KEYS: &str = "name ip runid flags down-after-milliseconds role-reported \
    num-replicas num-other-sentinels quorum failover-timeout parallel-syncs master-link-status master-host \
    master-port";
pub(super) const SHARD_KEYS: &str = "slots nodes id tls-port endpoint hostname role health";
const MASTER_KEYS: [&str; 3] = ["down-after-milliseconds", "quorum", "failover-timeout"];
const SHARDS: &str = "CLUSTER SHARDS";
const SENTINEL: &str = "SENTINEL";
const DOWN_FLAGS: [&str; 4] = ["s_down", "o_down", "disconnected", "failover_in_progress"];

#[derive(Default)]
pub(super) struct Record {
    origin: Origin,
    fields: BTreeMap<&'static str, (Origin, String)>,
}

impl Record {
    pub(super) fn is_open(&self) -> bool {
        !self.fields.is_empty()
    }

    fn get(&self, key: &str) -> Option<&str> {
        self.fields.get(key).map(|(_, value)| value.as_str())
    }

    fn address(&self, host: &str, port: &str) -> Option<Address> {
        Address::from_parts(self.get(host)?, self.get(port)?)
    }

    /// Fails if the field is there, but is not a number.
    fn number(&self, key: &str) -> Outcome<Option<(Origin, usize)>> {
        let parse = |(origin, value): &(Origin, String)| match value.parse::<u32>() {
            Ok(number) => Ok((*origin, number as usize)),
            Err(_) => Err(Refusal::Malformed(origin.line, SENTINEL)),
        };
        self.fields.get(key).map(parse).transpose()
    }
}

#[derive(Default)]
pub(super) struct Shard {
    origin: Origin,
    bounds: Vec<u16>,
    has_all_slots: bool,
    members: Vec<Member>,
}

impl Shard {
    pub(super) fn expects_slots(&self) -> bool {
        !self.has_all_slots
    }

    pub(super) fn take_slot(&mut self, item: &str) {
        if self.expects_slots() && is_number(item) {
            self.bounds.push(item.parse().unwrap_or(u16::MAX));
        }
    }
}

impl Reader {
    /// Returns false if the key is a directive of `CONFIG GET`.
    pub(super) fn take_pair(&mut self, key: &'static str, value: &str) -> Outcome<bool> {
        let (record, in_shard) = (&self.replies.record, self.replies.shard.is_some());
        let is_new = !record.fields.contains_key(key);
        let is_field = match key {
            "port" => record.is_open() && is_new,
            "replica-priority" => is_new && record.get("flags").is_some_and(|flags| flags.contains("slave")),
            "availability-zone" => in_shard && record.is_open() && is_new,
            _ => find(SENTINEL_KEYS, key).or(find(SHARD_KEYS, key)).is_some(),
        };
        if !is_field {
            return Ok(false);
        }
        if !is_new || key == "name" {
            self.end_record()?;
        }
        if !self.replies.record.is_open() {
            self.replies.record.origin = self.origin;
        }
        self.replies.record.fields.insert(key, (self.origin, value.into()));
        Ok(true)
    }

    /// A second list of sentinels comes from another sentinel, or from another time.
    pub(super) fn begin_list(&mut self) -> Outcome {
        self.end_record()?;
        if self.section(Form::Reply).sentinels.is_empty() { Ok(()) } else { self.close(Form::Reply) }
    }

    pub(super) fn end_record(&mut self) -> Outcome {
        let record = std::mem::take(&mut self.replies.record);
        // One word proves little: a manifest has a `name`, and Valkey ends a shard with its `id`.
        if record.fields.keys().all(|key| ["name", "id", "ip", "role"].contains(key)) {
            let is_cut = record.get("name").is_some()
                && self.facts.master_name.is_some()
                && record.get("ip").is_some();
            return if is_cut { Err(Refusal::Malformed(record.origin.line, SENTINEL)) } else { Ok(()) };
        }
        let current = std::mem::replace(&mut self.origin, record.origin);
        match self.replies.shard {
            Some(_) => self.take_shard_node(&record)?,
            None => self.take_instance(&record)?,
        }
        self.origin = current;
        Ok(())
    }

    fn take_instance(&mut self, record: &Record) -> Outcome {
        let flags: Vec<_> = record.get("flags").unwrap_or_default().split(',').collect();
        let is_down = flags.iter().any(|flag| DOWN_FLAGS.contains(flag));
        let (origin, wrong) = (self.origin, self.malformed(SENTINEL));
        let peer = record.address("ip", "port").map(|address| {
            let id = record.get("runid").unwrap_or_default().into();
            Peer { origin, id, address, down: Some(is_down), priority: None }
        });
        if flags.contains(&"sentinel") {
            self.list_sentinel(Form::Reply, peer.ok_or(wrong)?)?;
        } else if flags.contains(&"slave") {
            self.take_replica(record, peer.ok_or(wrong)?)?;
        } else if is_down {
            return Err(Refusal::DeadMaster(origin.line));
        } else if flags == ["master"] || flags == ["primary"] || record.get("quorum").is_some() {
            record.get("name").map(|name| self.name_master(name)).transpose()?;
            if MASTER_KEYS.iter().any(|key| record.get(key).is_none()) {
                self.warn("cut-off", "");
            }
            let section = self.section_for(Form::Reply, "monitor")?;
            section.master = peer.map(|peer| (origin, peer.address));
            section.replica_count = record.number("num-replicas")?;
            section.sentinel_count =
                record.number("num-other-sentinels")?.map(|(at, others)| (at, others + 1));
        } else if record.fields.len() > 1 {
            return Err(wrong);
        }
        let section = self.section(Form::Reply);
        section.is_sentinel = true;
        for name in ["quorum", "down-after-milliseconds", "failover-timeout", "parallel-syncs"] {
            if let Some((origin, value)) = record.number(name)? {
                section.settings.entry(name).or_insert((origin, value.to_string()));
            }
        }
        self.note(SENTINEL, None);
        Ok(())
    }

    fn take_replica(&mut self, record: &Record, mut peer: Peer) -> Outcome {
        let is_down = peer.down == Some(true)
            || record.get("master-link-status").is_some_and(|status| status != "ok")
            || record.get("role-reported") == Some("master");
        peer.down = Some(is_down);
        peer.priority = record.number("replica-priority")?.map(|(_, priority)| priority.to_string());
        if peer.priority.is_none() && !is_down {
            self.warn("cut-off", "");
        }
        // A replica that is down may still name the master from before a failover.
        if let Some(master) = record.address("master-host", "master-port").filter(|_| !is_down) {
            let (first, known) =
                self.section(Form::Reply).master.get_or_insert((peer.origin, master.clone()));
            if !known.may_be(&master) {
                return Err(Refusal::TwoStates(first.line, peer.origin.line));
            }
        }
        self.list_replica(Form::Reply, peer)
    }

    pub(super) fn begin_shard(&mut self) -> Outcome {
        self.end_shard()?;
        self.end_record()?;
        self.replies.shard = Some(Shard { origin: self.origin, ..Shard::default() });
        Ok(())
    }

    pub(super) fn end_slots(&mut self) {
        self.replies.shard.iter_mut().for_each(|shard| shard.has_all_slots = true);
    }

    fn take_shard_node(&mut self, record: &Record) -> Outcome {
        let address = record.address("ip", "port").or(record.address("ip", "tls-port"));
        let (Some(id), Some(address), Some(role), Some(health @ ("online" | "fail" | "failed" | "loading"))) =
            (record.get("id"), address, record.get("role"), record.get("health"))
        else {
            return Err(self.malformed(SHARDS));
        };
        // A replica also counts as loading while its offset is 0, as in a cluster that has had no writes.
        let is_loading = health == "loading" && role == "replica";
        if is_loading {
            self.warn("loading", "");
        }
        let text = |key| record.get(key).filter(|text| is_plain(text)).unwrap_or_default().into();
        let member = Member {
            origin: self.origin,
            source: SHARDS,
            id: id.into(),
            address,
            hostname: text("hostname"),
            zone: text("availability-zone"),
            is_replica: role == "replica",
            down: health.starts_with("fail") || is_loading,
            ..Member::default()
        };
        self.replies.shard.get_or_insert_default().members.push(member);
        Ok(())
    }

    pub(super) fn end_shard(&mut self) -> Outcome {
        if self.replies.shard.is_some() {
            self.end_record()?;
        }
        let Some(Shard { origin, bounds, mut members, .. }) = self.replies.shard.take() else {
            return Ok(());
        };
        // After a failover, the shard still lists its dead master.
        members.sort_by_key(|member| (member.is_replica, member.down));
        let masters = members.iter().filter(|member| !member.is_replica && !member.down).count();
        let Some(master) = members.first_mut().filter(|_| bounds.len().is_multiple_of(2) && masters <= 1)
        else {
            return Err(Refusal::Malformed(origin.line, SHARDS));
        };
        if !master.is_replica {
            master.slots = bounds.chunks(2).map(|pair| (pair[0], pair[1])).collect();
        }
        let id = master.id.clone();
        for member in members.iter_mut().skip(1).filter(|member| member.is_replica) {
            member.master = Some(id.clone());
        }
        self.facts.members.append(&mut members);
        Ok(())
    }
}

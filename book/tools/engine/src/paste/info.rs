//! Reads the fields of `INFO` and `CLUSTER INFO`.

use super::address::{Address, is_plain};
use super::error::Refusal;
use super::facts::{Form, Peer, Role};
use super::reader::{Outcome, Reader, find, is_number};

const INFO: &str = "INFO";
const FIELDS: &str = "redis_mode server_mode run_id tcp_port availability_zone aof_enabled role master_host \
    master_port master_link_status slave_priority replica_priority connected_slaves master_replid \
    cluster_enabled min_slaves_good_slaves";
const SYNCING: [&str; 5] = ["wait_bgsave", "send_bulk", "send_bulk_and_stream", "bg_transfer", "bg_rdb_load"];

/// The value of `name` in `a=1,b=2`.
fn part<'a>(list: &'a str, name: &str) -> Option<&'a str> {
    list.split(',').find_map(|part| part.strip_prefix(name)?.strip_prefix('='))
}

impl Reader {
    /// Reads an `INFO` whose line breaks have become spaces, as happens in comments and chats.
    pub(super) fn take_joined_info(&mut self, line: &str) -> Outcome<bool> {
        let is_joined = line.contains("role:") && line.contains(" connected_slaves:")
            || line.contains("sentinel_masters:") && line.contains(" master0:");
        if is_joined {
            for word in line.split_whitespace() {
                self.take_field(word)?;
            }
        }
        Ok(is_joined)
    }

    /// Returns false if the line is not a field.
    pub(super) fn take_field(&mut self, line: &str) -> Outcome<bool> {
        let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        let Some((name, rest)) = line.split_once(':').filter(|(name, _)| is_name(name)) else {
            return Ok(false);
        };
        let value = rest.split_whitespace().next().unwrap_or_default();
        let is_entry =
            |prefix| name.strip_prefix(prefix).is_some_and(is_number) && value.contains([',', '=']);
        if is_entry("slave") {
            self.take_replica_entry(value)?;
        } else if is_entry("master") {
            self.take_master_entry(value)?;
        } else if let Some(name) = find(FIELDS, name) {
            self.take_known_field(name, value)?;
        } else if name == "cluster_state" || name == "cluster_known_nodes" {
            self.facts.foreign.insert("CLUSTER INFO");
            self.facts.member_count =
                self.facts.member_count.or(value.parse().ok().map(|n| (self.origin, n)));
        } else if name.contains('_') || !value.is_empty() && !rest.starts_with(' ') {
            if name == "redis_version" {
                self.close_started_info()?;
            }
            self.facts.mentions_sentinel |= name == "sentinel_masters";
            self.note(INFO, Some("not-modelled"));
            // `rack_1: 10.0.0.1` only looks like a field. Real fields have addresses in `name=value` pairs.
            if !value.contains('=') {
                self.note_unread(rest);
            }
            return Ok(true);
        } else {
            return Ok(false);
        }
        self.note(INFO, None);
        Ok(true)
    }

    fn close_started_info(&mut self) -> Outcome {
        if self.section(Form::Info).seen.is_empty() { Ok(()) } else { self.close(Form::Info) }
    }

    fn take_known_field(&mut self, name: &'static str, value: &str) -> Outcome {
        let (origin, wrong) = (self.origin, self.malformed(INFO));
        let section = self.section_for(Form::Info, name)?;
        let mut set = |name, value: &str| drop(section.settings.insert(name, (origin, value.into())));
        match (name, value) {
            ("aof_enabled", "0") => set("appendonly", "no"),
            ("aof_enabled", "1") => set("appendonly", "yes"),
            ("slave_priority" | "replica_priority", _) if is_number(value) => set("replica-priority", value),
            ("availability_zone", _) if is_plain(value) => set("availability-zone", value),
            ("redis_mode" | "server_mode", "sentinel") => section.is_sentinel = true,
            ("redis_mode" | "server_mode", "cluster") | ("cluster_enabled", "1") => {
                section.cluster_enabled = Some(true);
            }
            ("redis_mode" | "server_mode", "standalone") | ("cluster_enabled", "0") => {
                section.cluster_enabled = Some(false);
            }
            ("run_id", _) => section.id = value.into(),
            ("tcp_port", _) => section.own.port = value.parse().map_err(|_| wrong)?,
            ("role", "master" | "primary") => section.role = Some(Role::Master),
            ("role", "slave" | "replica") => section.role = Some(Role::Replica),
            ("master_host", _) => {
                section.role = Some(Role::Replica);
                section.master = Some((origin, Address::new(value, 0)));
            }
            ("master_port", _) => {
                section.master.get_or_insert_default().1.port = value.parse().map_err(|_| wrong)?;
            }
            ("master_link_status", "up" | "down") => section.link_down = Some(value == "down"),
            ("connected_slaves", _) => {
                section.replica_count = Some((origin, value.parse().map_err(|_| wrong)?));
            }
            ("master_replid", _) => section.replication_id = value.into(),
            ("availability_zone" | "min_slaves_good_slaves", _) => {}
            _ => return Err(wrong),
        }
        Ok(())
    }

    fn take_replica_entry(&mut self, value: &str) -> Outcome {
        let (host, port, state) = match value.split(',').collect::<Vec<_>>()[..] {
            // Redis 2.6 has no names.
            [host, port, state] if !value.contains('=') => (Some(host), Some(port), Some(state)),
            _ => (part(value, "ip"), part(value, "port"), part(value, "state")),
        };
        let address = host.zip(port).and_then(|(host, port)| Address::from_parts(host, port));
        let address = address.ok_or_else(|| self.malformed(INFO))?;
        match state {
            None => self.warn("no-state", ""),
            Some(state) if state == "online" || SYNCING.contains(&state) => {}
            Some(_) => return Err(self.malformed(INFO)),
        }
        // During a dual-channel synchronisation, Valkey lists a replica's two connections.
        if part(value, "type") == Some("rdb-channel") {
            let count = &mut self.section(Form::Info).replica_count;
            *count = count.map(|(origin, count)| (origin, count.saturating_sub(1)));
            return Ok(());
        }
        let section = self.section(Form::Info);
        if !section.seen.contains("role") && section.master.is_none() {
            section.role = Some(Role::Master);
        }
        let down = state.map(|state| state != "online");
        self.list_replica(Form::Info, Peer { origin: self.origin, address, down, ..Peer::default() })
    }

    fn take_master_entry(&mut self, value: &str) -> Outcome {
        let count = |name| part(value, name)?.parse::<usize>().ok();
        let (Some(name), Some(status), Some(address), Some(replicas), Some(sentinels)) = (
            part(value, "name"),
            part(value, "status"),
            part(value, "address").and_then(Address::parse),
            count("slaves").or(count("replicas")),
            count("sentinels"),
        ) else {
            return Err(self.malformed("INFO sentinel"));
        };
        self.name_master(name)?;
        if status != "ok" {
            return Err(Refusal::DeadMaster(self.origin.line));
        }
        if self.section(Form::Info).seen.iter().any(|key| ["role", "connected_slaves"].contains(key)) {
            self.close(Form::Info)?;
        }
        let origin = self.origin;
        let section = self.section(Form::Info);
        (section.is_sentinel, section.role, section.master) = (true, None, Some((origin, address)));
        (section.replica_count, section.sentinel_count) =
            (Some((origin, replicas)), Some((origin, sentinels)));
        self.close(Form::Info)
    }
}

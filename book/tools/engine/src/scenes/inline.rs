//! Reads a scene that a request describes. Its limits keep a run within the memory of a page.

use std::cell::RefCell;

use drill::Settings;

use super::Setup;
use crate::error::{Error, invalid};
use crate::hosts::{Hosts, Kind, Role};
use crate::request_fields::{Fields, quoted};

const FIELDS: [&str; 8] =
    ["hosts", "config", "quorum", "keys", "value-bytes", "data-bytes", "rates", "production"];
/// The limit for nodes and sentinels together. Clients may be added, up to [`MAX_HOSTS`].
pub(crate) const MAX_SERVERS: usize = 30;
const MAX_HOSTS: usize = 40;
/// A sentinel's ID repeats one hexadecimal digit.
const MAX_SENTINELS: usize = 15;
const MAX_NAME_LEN: usize = 16;
const MAX_NAMES: usize = 1000;
const MAX_LINES: usize = 32;
const MAX_LINE_LEN: usize = 200;
const MAX_VALUE_BYTES: u64 = 64 * 1024;
const MAX_DATA_BYTES: u64 = 4 * 1024 * 1024;
const MAX_RATE: u64 = 1 << 30;

impl Setup {
    pub(crate) fn read(scene: &Fields<'_>, settings: &[(&str, String)]) -> Result<Setup, Error> {
        if let Some(other) = scene.0.keys().find(|name| !FIELDS.contains(&name.as_str())) {
            return Err(invalid!("there is no field {}, only {}.", quoted(other), FIELDS.join(", ")));
        }
        let quorum = scene.number_up_to("quorum", MAX_HOSTS as u64)? as usize;
        let mut setup = Setup {
            hosts: Hosts::read(&scene.texts("hosts", MAX_HOSTS)?, intern)?,
            production: scene.0.get("production").is_some_and(|value| value == true),
            quorum: (quorum > 0).then_some(quorum),
            keys: if scene.0.contains_key("keys") { one_line(scene.text("keys")?)? } else { "order:" }.into(),
            value_bytes: scene.number_up_to("value-bytes", MAX_VALUE_BYTES)? as usize,
            data_bytes: scene.number_up_to("data-bytes", MAX_DATA_BYTES)?,
            ..Setup::default()
        };
        setup.check_hosts()?;
        if let Some(config) = scene.object("config")? {
            (setup.config, setup.own_config) = setup.read_config(&config)?;
        }
        if settings.len() > MAX_LINES {
            return Err(invalid!("it has at most {MAX_LINES} settings."));
        }
        for (name, value) in settings {
            setup = setup.set(one_line(name)?, one_line(value)?)?;
        }
        if let Some(rates) = scene.object("rates")? {
            for name in rates.0.keys() {
                match (setup.hosts.find(name)?, rates.number_up_to(name, MAX_RATE)?) {
                    (host, 0) => return Err(invalid!("the rate of {host} is 0: cut its links instead.")),
                    rate => setup.rates.push(rate),
                }
            }
        }
        Ok(setup)
    }

    /// Returns the common lines, and those of single hosts.
    fn read_config(&self, config: &Fields<'_>) -> Result<(Settings, Settings), Error> {
        let (mut common, mut own) = (Settings::new(), Settings::new());
        for target in config.0.keys() {
            for line in config.texts(target, MAX_LINES)? {
                let line = one_line(line)?;
                match target.as_str() {
                    "nodes" => common = common.nodes(line),
                    "sentinels" => common = common.sentinels(line),
                    host => own = own.of(self.hosts.find(host)?, line),
                }
            }
        }
        Ok((common, own))
    }

    fn check_hosts(&self) -> Result<(), Error> {
        let shards = self.hosts.count(Role::ClusterMaster);
        if shards + self.hosts.count(Role::Master) == 0 {
            return Err(invalid!("it needs a master."));
        }
        let servers = self.hosts.kinds().filter(|(_, kind)| *kind != Kind::Client).count();
        if servers > MAX_SERVERS || self.hosts.count(Role::Sentinel) > MAX_SENTINELS {
            return Err(invalid!(
                "it has at most {MAX_SERVERS} servers, and {MAX_SENTINELS} sentinels among them."
            ));
        }
        if shards > 0 && self.data_bytes > 0 {
            return Err(invalid!("a cluster starts empty: leave out \"data-bytes\"."));
        }
        for (index, &(name, role)) in self.hosts.0.iter().enumerate() {
            let earlier = || self.hosts.kinds().take(index);
            let of_cluster = matches!(
                role,
                Role::ClusterMaster | Role::ClusterReplicaOf(_) | Role::ClusterClient | Role::Operator
            );
            let why = match role {
                _ if earlier().any(|(other, _)| other == name) => "is there twice",
                _ if of_cluster != (shards > 0) => "does not fit: all hosts belong to a cluster, or none",
                Role::ReplicaOf(node) | Role::ClientOf(node)
                    if !earlier().any(|host| host == (node, Kind::Node)) =>
                {
                    "must name a node that is earlier in the list"
                }
                Role::ClusterReplicaOf(master) if !self.hosts.0.contains(&(master, Role::ClusterMaster)) => {
                    "must name a cluster master"
                }
                Role::Sentinel if !self.is_star() => "needs one master that all other nodes follow",
                Role::Operator if shards < 2 => "needs two cluster masters",
                _ => continue,
            };
            return Err(invalid!("{name} {why}."));
        }
        Ok(())
    }
}

fn one_line(text: &str) -> Result<&str, Error> {
    if text.len() > MAX_LINE_LEN || text.contains(['\r', '\n']) {
        return Err(invalid!("a text is one line of at most {MAX_LINE_LEN} bytes."));
    }
    Ok(text)
}

/// Leaks each host name once, because every recorded state refers to it.
fn intern(name: &str) -> Result<&'static str, Error> {
    thread_local! {
        static NAMES: RefCell<Vec<&'static str>> = const { RefCell::new(Vec::new()) };
    }
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if !is_plain || !(1..=MAX_NAME_LEN).contains(&name.len()) {
        return Err(invalid!(
            "a host's name has 1 to {MAX_NAME_LEN} letters, digits or hyphens, unlike {}.",
            quoted(name)
        ));
    }
    NAMES.with_borrow_mut(|names| match names.iter().find(|known| **known == name) {
        Some(known) => Ok(*known),
        None if names.len() == MAX_NAMES => {
            Err(invalid!("this engine has seen too many hosts: reload the page."))
        }
        None => {
            let name = &*String::from(name).leak();
            names.push(name);
            Ok(name)
        }
    })
}

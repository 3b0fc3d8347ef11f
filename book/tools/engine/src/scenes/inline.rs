//! Reads a scene that a request describes. Its limits keep a run within the memory of a page.

use std::cell::RefCell;

use drill::Settings;

use super::Setup;
use crate::fields::{Fields, Invalid, quoted};
use crate::hosts::{Hosts, Kind, Role};

const FIELDS: [&str; 7] = ["hosts", "config", "quorum", "keys", "value-bytes", "data-bytes", "rates"];
const MOST_HOSTS: usize = 12;
const LONGEST_NAME: usize = 16;
const MOST_NAMES: usize = 1000;
const MOST_LINES: usize = 32;
const LONGEST_LINE: usize = 200;
const LARGEST_VALUE: u64 = 64 * 1024;
const MOST_DATA: u64 = 4 * 1024 * 1024;
const FASTEST_RATE: u64 = 1 << 30;

impl Setup {
    pub(crate) fn read(scene: &Fields<'_>) -> Result<Setup, Invalid> {
        if let Some(other) = scene.0.keys().find(|name| !FIELDS.contains(&name.as_str())) {
            return Err(format!("there is no field {}, only {}.", quoted(other), FIELDS.join(", ")));
        }
        let quorum = scene.number_up_to("quorum", MOST_HOSTS as u64)? as usize;
        let mut setup = Setup {
            name: "",
            seed: 1,
            hosts: Hosts::read(&scene.texts("hosts", MOST_HOSTS)?, intern)?,
            config: Settings::new(),
            quorum: (quorum > 0).then_some(quorum),
            keys: if scene.0.contains_key("keys") { one_line(scene.text("keys")?)? } else { "order:" }.into(),
            value_bytes: scene.number_up_to("value-bytes", LARGEST_VALUE)? as usize,
            data_bytes: scene.number_up_to("data-bytes", MOST_DATA)?,
            rates: Vec::new(),
            mistakes: Vec::new(),
        };
        setup.check_hosts()?;
        if let Some(config) = scene.object("config")? {
            setup.config = setup.read_config(&config)?;
        }
        if let Some(rates) = scene.object("rates")? {
            for name in rates.0.keys() {
                match (setup.hosts.find(name)?, rates.number_up_to(name, FASTEST_RATE)?) {
                    (host, 0) => return Err(format!("the rate of {host} is 0: cut its links instead.")),
                    rate => setup.rates.push(rate),
                }
            }
        }
        Ok(setup)
    }

    /// A host's own lines come last, so that they win.
    fn read_config(&self, config: &Fields<'_>) -> Result<Settings, Invalid> {
        let (mut common, mut own) = (Settings::new(), Settings::new());
        for whose in config.0.keys() {
            for line in config.texts(whose, MOST_LINES)? {
                let line = one_line(line)?;
                match whose.as_str() {
                    "nodes" => common = common.nodes(line),
                    "sentinels" => common = common.sentinels(line),
                    host => own = own.of(self.hosts.find(host)?, line),
                }
            }
        }
        Ok(common.and(&own))
    }

    fn check_hosts(&self) -> Result<(), Invalid> {
        let shards = self.hosts.count(Role::ClusterMaster);
        if shards + self.hosts.count(Role::Master) == 0 {
            return Err("it needs a master.".into());
        }
        if shards > 0 && self.data_bytes > 0 {
            return Err("a cluster starts empty: leave out \"data-bytes\".".into());
        }
        for (place, &(name, role)) in self.hosts.0.iter().enumerate() {
            let earlier = || self.hosts.kinds().take(place);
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
                Role::Sentinel if !self.is_star() => "needs a host \"master\" that all other nodes follow",
                Role::Operator if shards < 2 => "needs two cluster masters",
                _ => continue,
            };
            return Err(format!("{name} {why}."));
        }
        Ok(())
    }
}

fn one_line(text: &str) -> Result<&str, Invalid> {
    if text.len() > LONGEST_LINE || text.contains(['\r', '\n']) {
        return Err(format!("a text is one line of at most {LONGEST_LINE} bytes."));
    }
    Ok(text)
}

/// Keeps each host's name once and for ever, because every recorded state refers to it.
fn intern(name: &str) -> Result<&'static str, Invalid> {
    thread_local! {
        static NAMES: RefCell<Vec<&'static str>> = const { RefCell::new(Vec::new()) };
    }
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
    if !is_plain || !(1..=LONGEST_NAME).contains(&name.len()) {
        return Err(format!(
            "a host's name has 1 to {LONGEST_NAME} letters, digits or hyphens, unlike {}.",
            quoted(name)
        ));
    }
    NAMES.with_borrow_mut(|names| match names.iter().find(|known| **known == name) {
        Some(known) => Ok(*known),
        None if names.len() == MOST_NAMES => {
            Err("this engine has seen too many hosts: reload the page.".into())
        }
        None => {
            let name = &*String::from(name).leak();
            names.push(name);
            Ok(name)
        }
    })
}

//! A cluster to be broken: whole nodes by name, formed from files, and everything that an exercise asks about them.
//!
//! - [`Cluster`] sets it up and asks who serves what.
//! - [`stop`] plays a partition and sees who goes on (10.7); [`racks`] takes one rack after the other (10.8); [`fixes`]
//!   lets a master die in a cluster with wrong lines in its files (10.9); [`survey`] is a cluster full of uneven data
//!   (10.10).
//!
//! Nodes here have no client of their own that could be cut off: whoever asks sits on the node's own machine, so that a
//! node that would still take a write cannot hide.

pub mod fixes;
pub mod racks;
pub mod stop;
pub mod survey;

use core_types::{Broken, LogLevel, Millis, Rng};
use drill::{Map, Settings};
use node::config::Config;

use super::Drill;
use super::deployment::read_config;
use crate::Trace;
use crate::nodes::clusters::{self, Layout};
use crate::nodes::{NODES_FILE, NodeHost, PORT};
use crate::world::{Profile, World};

/// The rule that lines break which a node does not take.
pub const READABLE: &str = "Every line of a configuration file is one that the node takes.";
/// The rule of the workbook itself: before anything breaks, there is a cluster.
const FORMED: &str = "before anything breaks, the cluster serves (a fault of the workbook)";

/// What is to be set up.
#[derive(Clone, Debug)]
pub struct Plan {
    /// Who there is.
    pub map: Map,
    /// `cluster-node-timeout` of all nodes, unless a line says otherwise.
    pub timeout: Millis,
    /// Lines that stand in the nodes' files besides.
    pub settings: Settings,
    /// The longest time that a message takes.
    pub latency: Millis,
}

impl Plan {
    /// A healthy cluster with a fast network, and a `cluster-node-timeout` of two seconds.
    pub fn new(map: Map) -> Plan {
        Plan { map, timeout: Millis(2000), settings: Settings::new(), latency: Millis(3) }
    }
}

/// A cluster that is being played with.
pub struct Cluster<'t> {
    /// Who plays schedules, and has the world.
    pub drill: Drill<'t>,
    map: Map,
    /// In the order of [`Map::nodes`].
    layout: Layout,
    /// For each shard, what makes a key its own.
    tags: Vec<String>,
    writes: u64,
}

impl<'t> Cluster<'t> {
    /// Puts all nodes into a world; none of them runs yet. With a trace the run is recorded.
    ///
    /// # Errors
    /// [`READABLE`] for a line that a node does not take; or a fault of the workbook.
    pub fn new(plan: &Plan, seed: u64, trace: Option<&'t mut Trace>) -> Result<Cluster<'t>, Broken> {
        let mut rng = Rng::new(seed);
        let mut world =
            World::new(rng.next_u64(), Profile { split_percent: 0, ..Profile::lan(plan.latency) }, trace);
        let shards = &plan.map.shards;
        let replicas = shards.iter().enumerate().flat_map(|(place, shard)| vec![place; shard.replicas.len()]);
        let layout = Layout::draw(&mut rng, shards.len(), replicas);
        for (place, name) in plan.map.nodes().into_iter().enumerate() {
            let file = layout.file(place);
            world.add_node(name, config(plan, name)?, move |config, boot| {
                // What a node checks about itself after each step is not what a drill is about.
                let host = NodeHost::with_files(config, boot).with_log(LogLevel::Notice).without_checks();
                if boot.disk.read(NODES_FILE).is_some() { host } else { host.with_file(NODES_FILE, &file) }
            });
        }
        let tags = (0..shards.len()).map(|shard| layout.tag(shard)).collect();
        let mut drill = Drill::around(world);
        drill.nodes = drill.world.hosts().collect();
        Ok(Cluster { drill, map: plan.map.clone(), layout, tags, writes: 0 })
    }

    /// Starts everybody and waits until all agree and serve.
    ///
    /// # Errors
    /// A fault of the workbook.
    pub fn form(&mut self) -> Result<(), Broken> {
        self.drill.world.start_all()?;
        self.wait_to(Millis::from_secs(60), |cluster| {
            clusters::settled(&cluster.drill.world, &cluster.drill.nodes).is_ok()
        })?
        .ok_or_else(|| {
            let why = clusters::settled(&self.drill.world, &self.drill.nodes).err().unwrap_or_default();
            Broken::new(FORMED, why)
        })?;
        self.drill.begin_now();
        Ok(())
    }

    /// Who is who.
    pub fn map(&self) -> &Map {
        &self.map
    }

    /// Lets time pass until something is so, looked at four times a second. `None` if it never is.
    ///
    /// # Errors
    /// A rule of the simulator that broke.
    pub fn wait_to(
        &mut self,
        limit: Millis,
        mut condition: impl FnMut(&mut Cluster<'t>) -> bool,
    ) -> Result<Option<Millis>, Broken> {
        let begin = self.drill.world.now();
        loop {
            if condition(self) {
                return Ok(Some(self.drill.world.now().since(begin)));
            }
            if self.drill.world.now().since(begin) >= limit {
                return Ok(None);
            }
            self.drill.world.run_for(Millis(250))?;
        }
    }

    /// An operator on a node's own machine gives it an order. Returns the reply in RESP; empty if the node is down or paused.
    pub fn order(&mut self, name: &str, command: &str) -> String {
        let host = self.drill.id(name);
        if self.drill.world.is_paused(host) {
            return String::new();
        }
        // A rule of the simulator would show in the next step, too.
        self.drill.world.order(host, command).unwrap_or_default()
    }

    /// Writes to a key of a shard, on a node's own machine. True if the node takes the write.
    pub fn write(&mut self, name: &str, shard: usize) -> bool {
        self.writes += 1;
        self.order(name, &format!("SET {}probe {}", self.tags[shard], self.writes)) == "+OK\r\n"
    }

    /// A key of a shard: with `name` behind what makes it the shard's own.
    pub fn key(&self, shard: usize, name: &str) -> String {
        format!("{}{name}", self.tags[shard])
    }

    /// Who takes a write to this shard, if anybody does.
    pub fn server(&mut self, shard: usize) -> Option<String> {
        let names: Vec<String> = self.map.nodes().iter().map(|name| (*name).to_string()).collect();
        names.into_iter().find(|name| self.write(name, shard))
    }

    /// The masters of the first hour whose slots nobody serves now.
    pub fn unserved(&mut self) -> Vec<String> {
        let masters: Vec<String> = self.map.masters().iter().map(|name| (*name).to_string()).collect();
        let mut without = Vec::new();
        for (shard, master) in masters.into_iter().enumerate() {
            if self.server(shard).is_none() {
                without.push(master);
            }
        }
        without
    }
}

/// How a node is set: the lines that every node needs, then the plan's. What comes later wins.
fn config(plan: &Plan, name: &str) -> Result<Config, Broken> {
    let mut text = format!(
        "port {PORT}\ndatabases 1\ncluster-enabled yes\ncluster-config-file {NODES_FILE}\ncluster-node-timeout {}\n\
         repl-diskless-sync-delay 0\nprotected-mode no\n",
        plan.timeout.0
    );
    for line in plan.settings.lines_of(name) {
        // One line is one line: what stands behind a break in it would not be counted.
        text += &line.replace(['\n', '\r'], " ");
        text.push('\n');
    }
    read_config(name, &["node.conf"], &text).map_err(|why| Broken::new(READABLE, why))
}

//! The hosts of a drill and their configuration files.

use core_types::{Broken, Endpoint, LogLevel, Millis};
use drill::{Settings, Whose};
use node::config::{Config, LoadError};

use super::ScriptedClient;
use crate::Trace;
use crate::nodes::setup::sentinel_directives;
use crate::nodes::{NodeHost, PORT, SENTINEL_PORT, SHOP};
use crate::world::{HostId, Profile, World};

/// What a host is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Part {
    /// A data node; it follows another one, or nobody.
    Node {
        /// The other one's name.
        follows: Option<String>,
    },
    /// A sentinel that watches [`SHOP`], whose master is at the host `master`.
    Sentinel {
        /// How many must agree that a master is down.
        quorum: usize,
    },
    /// A client of a node.
    Client {
        /// The node's name.
        of: String,
    },
}

/// Hosts and their files. Hosts start in the order in which they were added, sentinels last.
#[derive(Clone, Debug)]
pub struct Deployment {
    /// The longest time that a message takes.
    latency: Millis,
    parts: Vec<(String, Part)>,
    /// What stands in the files before anybody adds lines.
    given: Settings,
    settings: Settings,
    /// What a host can send in a second, where that is limited.
    wires: Vec<(String, u64)>,
    /// The first node's data set, in bytes, before anybody follows it.
    pub(super) data: u64,
    /// The replicas are started, and nobody waits for them.
    pub(super) alone: bool,
}

/// A line that the node does not take.
const UNDERSTOOD: &str = "A node takes the lines of its configuration file, or it does not start.";

impl Deployment {
    /// Nobody yet. Messages take between one and `latency` milliseconds.
    pub fn new(latency: Millis) -> Deployment {
        Deployment {
            latency: latency.max(Millis(1)),
            parts: Vec::new(),
            given: Settings::new(),
            settings: Settings::new(),
            wires: Vec::new(),
            data: 0,
            alone: false,
        }
    }

    /// `master`, its replicas `replica-1`, `replica-2`, …, and `client`, a client of the first master.
    pub fn star(replicas: usize, latency: Millis) -> Deployment {
        let deployment = Deployment::new(latency).part("master", Part::Node { follows: None });
        let follows = || Part::Node { follows: Some("master".into()) };
        let deployment = (1..=replicas)
            .fold(deployment, |deployment, number| deployment.part(&format!("replica-{number}"), follows()));
        deployment.part("client", Part::Client { of: "master".into() })
    }

    /// A star, and sentinels `s1`, `s2`, … of which a majority must agree. Every node keeps an append-only file that is
    /// synced with each write, so that what is lost is not lost by a disk.
    pub fn watched(replicas: usize, sentinels: usize, latency: Millis) -> Deployment {
        let mut deployment = Deployment::star(replicas, latency);
        deployment.given = deployment
            .given
            .nodes("appendonly yes")
            .nodes("appendfsync always")
            .sentinels(format!("sentinel down-after-milliseconds {SHOP} 5000"))
            .sentinels(format!("sentinel failover-timeout {SHOP} 60000"));
        let quorum = sentinels / 2 + 1;
        (1..=sentinels).fold(deployment, |deployment, number| {
            deployment.part(&format!("s{number}"), Part::Sentinel { quorum })
        })
    }

    /// Adds a host.
    #[must_use]
    pub fn part(mut self, name: &str, part: Part) -> Deployment {
        self.parts.push((name.into(), part));
        self
    }

    /// Adds lines that the exercise gives.
    #[must_use]
    pub fn given(mut self, lines: impl FnOnce(Settings) -> Settings) -> Deployment {
        self.given = lines(self.given);
        self
    }

    /// These lines stand in the files, after the given ones.
    #[must_use]
    pub fn settings(mut self, settings: Settings) -> Deployment {
        self.settings = settings;
        self
    }

    /// A host can send no more than so many bytes a second.
    #[must_use]
    pub fn wire(mut self, host: &str, bytes_a_second: u64) -> Deployment {
        self.wires.push((host.into(), bytes_a_second));
        self
    }

    /// The master holds a data set of so many bytes before anybody follows it.
    #[must_use]
    pub fn filled(mut self, bytes: u64) -> Deployment {
        self.data = bytes;
        self
    }

    /// The drill begins as soon as everybody runs: the replicas' first synchronisation is a part of the drill.
    #[must_use]
    pub fn from_the_start(mut self) -> Deployment {
        self.alone = true;
        self
    }

    /// The hosts, by name.
    pub fn hosts(&self) -> Vec<&str> {
        self.parts.iter().map(|(name, _)| name.as_str()).collect()
    }

    /// The hosts that play a certain part, as [`build`](Deployment::build) numbers them.
    pub(super) fn ids(&self, wanted: impl Fn(&Part) -> bool) -> Vec<HostId> {
        (0..self.parts.len()).filter(|place| wanted(&self.parts[*place].1)).map(HostId).collect()
    }

    /// Puts all hosts into a world. None of them runs yet.
    ///
    /// # Errors
    /// The first line that a host does not take, in the node's own words; or a line for a host that is not there.
    pub(super) fn build<'t>(&self, seed: u64, trace: Option<&'t mut Trace>) -> Result<World<'t>, Broken> {
        self.check_names()?;
        // What is counted in whole seconds begins anywhere in one.
        let epoch = Profile::WALL_CLOCK + Millis(seed.wrapping_mul(373) % 1000);
        let mut world = World::new(seed, Profile { epoch, ..Profile::lan(self.latency) }, trace);
        for (place, (name, part)) in self.parts.iter().enumerate() {
            let (port, args, text): (_, &[&str], _) = match part {
                Part::Node { follows } => (PORT, &["redis.conf"], self.node_file(name, follows.as_deref())),
                Part::Sentinel { quorum } => (
                    SENTINEL_PORT,
                    &["sentinel.conf", "--sentinel"],
                    self.sentinel_file(name, place, *quorum),
                ),
                Part::Client { of } => {
                    let target = Endpoint::new(of.clone(), PORT);
                    world.add(name, &[], move |boot| ScriptedClient::new(target.clone(), boot));
                    continue;
                }
            };
            read_config(name, args, &text).map_err(|why| Broken::new(UNDERSTOOD, why))?;
            world.add(name, &[port], move |boot| {
                let host = NodeHost::configured(boot, args[0], &text, port == SENTINEL_PORT);
                host.with_log(LogLevel::Notice).without_checks()
            });
        }
        for (name, rate) in &self.wires {
            world.set_bandwidth(world.id(name), Some(*rate));
        }
        Ok(world)
    }

    /// Does each host that the settings name have a file?
    fn check_names(&self) -> Result<(), Broken> {
        let hosts = self.parts.iter().filter(|(_, part)| !matches!(part, Part::Client { .. }));
        let hosts: Vec<&str> = hosts.map(|(name, _)| name.as_str()).collect();
        for (whose, line) in self.settings.lines() {
            if let Whose::Of(name) = whose
                && !hosts.contains(&name.as_str())
            {
                let detail = format!("{line:?} is for {name:?}; there are {}", hosts.join(", "));
                return Err(Broken::new("A line stands in the file of a host that is there.", detail));
            }
        }
        Ok(())
    }

    fn node_file(&self, name: &str, follows: Option<&str>) -> String {
        let mut lines = vec![
            format!("port {PORT}"),
            "repl-diskless-sync-delay 0".into(),
            format!("replica-announce-ip {name}"),
        ];
        lines.extend(follows.map(|master| format!("replicaof {master} {PORT}")));
        let more = self.given.lines_of(name).chain(self.settings.lines_of(name));
        lines.extend(more.map(String::from));
        lines.join("\n")
    }

    fn sentinel_file(&self, name: &str, place: usize, quorum: usize) -> String {
        let sentinels =
            self.parts.iter().take(place).filter(|(_, part)| matches!(part, Part::Sentinel { .. }));
        let fixed =
            sentinel_directives(name, sentinels.count(), quorum).map(|line| format!("sentinel {line}"));
        let mut lines = vec![format!("port {SENTINEL_PORT}")];
        lines.extend(fixed);
        let more = self.given.lines_of_sentinel(name).chain(self.settings.lines_of_sentinel(name));
        lines.extend(more.map(String::from));
        lines.join("\n")
    }
}

/// Reads the configuration file of the host `name`. The error is what the node prints when it refuses to start.
pub(super) fn read_config(name: &str, args: &[&str], text: &str) -> Result<Config, String> {
    Config::from_args(args, &mut |_| Ok(text.to_string().into())).map_err(|error| match &error {
        LoadError::Lines(lines) => {
            format!("{name} does not start:\n>>> '{}'\n{}", lines[0].text, lines[0].why)
        }
        LoadError::File { .. } | LoadError::Users(_) => format!("{name} does not start: {error}"),
    })
}

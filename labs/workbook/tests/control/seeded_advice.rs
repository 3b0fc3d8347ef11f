//! Breaks running nodes at random, and then types what `cluster status` advises until the nodes are healthy.
//! Every value that a node had before the advice must end on a node or in a copy.
//!
//! - `HA_SEED`: the first seed. Without `HA_SEEDS`, only this one is played.
//! - `HA_SEEDS`: the number of seeds.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::Duration;
use std::{env, fs, thread};

use client::{Connection, Reply, info};
use core_types::Rng;

use crate::workbook::Workbook;

/// The seeds of a push: a pair with real Redis, and sentinels that demote a promoted replica.
const FIXED_SEEDS: [u64; 2] = [5, 36];

/// How many seeds are played at once, each on its own ports. They mostly wait for the nodes' timers.
const CONCURRENCY: u16 = 6;

/// The options of `up`, and the names of the data nodes in the order of their ports.
const SHAPES: [(&str, &[&str]); 5] = [
    ("pair", &["master", "replica"]),
    ("pair --with-redis", &["master", "replica"]),
    ("tree", &["master", "replica-1", "replica-2", "replica-3", "replica-4"]),
    ("chain", &["master", "replica-1", "replica-2", "replica-3", "replica-4"]),
    ("sentinel", &["master", "replica-1", "replica-2"]),
];

/// How often the reader follows advice before we call it a loop.
const MAX_ROUNDS: usize = 8;

/// How often a condition is polled, with a pause of 0.1 s.
const MAX_POLLS: usize = 1200;

/// What the transcript shows after a command that has failed.
const FAILED: &str = "COMMAND-FAILED";

#[test]
#[ignore = "uses the book's ports"]
fn following_the_advice_loses_no_value() {
    let setting = |name| env::var(name).ok().map(|text| text.parse::<u64>().expect(name));
    let seeds = match (setting("HA_SEED"), setting("HA_SEEDS")) {
        (None, None) => FIXED_SEEDS.to_vec(),
        (first, count) => (first.unwrap_or(1)..).take(count.unwrap_or(1) as usize).collect(),
    };

    let workbook = Workbook::new();
    let pending = Mutex::new(seeds.into_iter());
    let next_seed = || pending.lock().unwrap().next();
    let failures = Mutex::new(Vec::new());
    thread::scope(|scope| {
        for worker in 0..CONCURRENCY {
            let (workbook, next_seed, failures) = (&workbook, &next_seed, &failures);
            scope.spawn(move || {
                while let Some(seed) = next_seed() {
                    let failure = Run::new(workbook, seed, 7000 + 10 * worker).play().err();
                    failures.lock().unwrap().extend(failure);
                }
            });
        }
    });

    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n\n"));
}

/// The nodes of one seed.
struct Run<'w> {
    workbook: &'w Workbook,
    seed: u64,
    rng: Rng,
    shape: &'static str,
    names: &'static [&'static str],
    first_port: u16,
    /// The node that a partition cuts off from all others.
    isolated: Option<usize>,
    /// Each write creates a key of its own, named by its number.
    writes: usize,
    transcript: String,
}

impl<'w> Run<'w> {
    fn new(workbook: &'w Workbook, seed: u64, first_port: u16) -> Run<'w> {
        let mut rng = Rng::new(seed);
        let (shape, names) = *rng.pick(&SHAPES).unwrap();
        let transcript = String::new();
        Run { workbook, seed, rng, shape, names, first_port, isolated: None, writes: 0, transcript }
    }

    fn play(mut self) -> Result<(), String> {
        let result = self.break_nodes().and_then(|screen| self.follow_advice(screen));
        let (seed, transcript) = (self.seed, self.transcript.clone());
        self.shell("cargo workbook cluster down");

        let replay = format!("env HA_SEED={seed} cargo test --test control -- --ignored seeded_advice");
        result.map_err(|error| format!("Seed {seed}: {error}\n{transcript}To replay it: {replay}"))
    }

    /// Takes random steps, and returns what the last one has printed.
    fn break_nodes(&mut self) -> Result<String, String> {
        self.shell(&format!("cargo workbook cluster up --shape {} --port {}", self.shape, self.first_port));
        // Running sentinels would overwrite nodes at any time, without our advice. So they act only once the
        // advice has restarted them.
        if self.has_sentinels() {
            self.shell("cargo workbook cluster kill sentinel-1 sentinel-2 sentinel-3");
        }

        let mut screen = String::new();
        for _ in 0..self.rng.between(4, 14) {
            self.write_to_some_nodes();
            self.await_replication()?;
            screen = self.random_step();
            self.await_replication()?;
        }

        // Advice that was printed before a write cannot know of it.
        if self.rng.chance(50) {
            self.write_to_some_nodes();
            self.await_replication()?;
            screen.clear();
        }
        Ok(screen)
    }

    fn write_to_some_nodes(&mut self) {
        for node in self.running() {
            if self.rng.chance(50) {
                self.writes += 1;
                self.send(node, &format!("SET {} 1", key(self.writes)));
            }
        }
    }

    fn random_step(&mut self) -> String {
        let node = self.rng.below(self.names.len() as u64) as usize;
        let (name, other) = (self.names[node], self.rng.below(self.names.len() as u64) as usize);
        if !self.running().contains(&node) {
            return self.shell(&format!("cargo workbook cluster up {name}"));
        }

        match self.rng.below(10) {
            0 | 1 => self.shell(&format!("cargo workbook cluster kill {name}")),
            2 | 3 => self.send(node, "SAVE") + &self.shell(&format!("cargo workbook cluster kill {name}")),
            4 => self.send(node, "SAVE"),
            5 | 6 => self.send(node, "REPLICAOF NO ONE"),
            7 if other != node => self.send(node, &format!("REPLICAOF 127.0.0.1 {}", self.port(other))),
            7 | 8 => self.send(node, "CONFIG SET replica-read-only no"),
            _ if self.isolated.is_some() => self.shell("cargo workbook cluster heal"),
            _ => {
                self.isolated = Some(node);
                self.shell(&format!("cargo workbook cluster partition {name}"))
            }
        }
    }

    /// Follows the advice on this screen, and then that of `status`.
    fn follow_advice(&mut self, mut screen: String) -> Result<(), String> {
        let values = self.surviving_values();
        for _ in 0..MAX_ROUNDS {
            for command in self.commands(&screen) {
                if self.shell(&command).contains(FAILED) {
                    return Err(format!("the advice `{command}` fails"));
                }
            }
            self.await_replication()?;
            screen = self.await_advice_or_health()?;

            let kept = self.surviving_values();
            let lost = Vec::from_iter(values.difference(&kept).map(|number| key(*number)));
            if !lost.is_empty() {
                return Err(format!("the advice has erased the only copy of {}", lost.join(" ")));
            }
            if is_healthy(&screen) {
                return Ok(());
            }
        }
        Err("the advice does not lead back to healthy nodes".into())
    }

    /// The commands on a screen, from the top. Where it leaves the choice to the reader, any node is chosen.
    fn commands(&mut self, screen: &str) -> Vec<String> {
        let mut commands = Vec::new();
        for line in screen.lines().take_while(|line| !line.contains(" 127.0.0.1:")) {
            let suffixes = ["cargo workbook cluster up", "cargo workbook cluster heal"];
            if let Some(command) = line.strip_prefix("      ") {
                commands.push(command.to_owned());
            } else if let Some(command) = suffixes.iter().find(|command| line.ends_with(**command)) {
                commands.push(command.to_string());
            } else if line.contains("choose the master") {
                let ports = Vec::from_iter(self.running().into_iter().map(|node| self.port(node)));
                let Some(&master) = self.rng.pick(&ports) else { continue };
                let others = ports.iter().filter(|port| **port != master);
                commands.push(format!("ha-cli -p {master} REPLICAOF NO ONE"));
                commands.extend(others.map(|port| format!("ha-cli -p {port} REPLICAOF 127.0.0.1 {master}")));
            }
        }
        commands
    }

    /// Repeats `status` while it only says to wait for the sentinels.
    fn await_advice_or_health(&mut self) -> Result<String, String> {
        let start = self.transcript.len();
        self.poll("status neither advises anything nor finds the nodes healthy", |run| {
            run.transcript.truncate(start);
            let screen = run.shell("cargo workbook cluster status");
            let has_advice = !screen.contains("--watch") && !run.commands(&screen).is_empty();
            (has_advice || is_healthy(&screen)).then_some(screen)
        })
    }

    /// Waits until no replica is about to be overwritten, so that a loss is blamed on the right step.
    fn await_replication(&mut self) -> Result<(), String> {
        self.poll("a replica does not synchronise", |run| {
            run.running().into_iter().all(|node| run.is_settled(node)).then_some(())
        })
    }

    /// Whether this node has all that its master can send it.
    fn is_settled(&self, node: usize) -> bool {
        let field = |node, name| {
            let text = self.ask(node, "INFO replication")?.into_text().ok()?;
            info::field(&text, name).map(String::from)
        };
        let offset = |node| field(node, "master_repl_offset").and_then(|text| text.parse::<u64>().ok());
        let Some(port) = field(node, "master_port") else { return true };
        let master = usize::from(port.parse::<u16>().unwrap() - self.first_port);

        let is_cut_off = self.isolated.is_some_and(|isolated| isolated == node || isolated == master);
        let can_serve = self.running().contains(&master)
            && field(master, "master_link_status").is_none_or(|link| link == "up");
        if is_cut_off || !can_serve {
            return true;
        }
        field(node, "master_link_status").is_some_and(|link| link == "up")
            && field(node, "master_replid") == field(master, "master_replid")
            && offset(master) <= offset(node)
    }

    fn poll<T>(&mut self, error: &str, attempt: impl Fn(&mut Self) -> Option<T>) -> Result<T, String> {
        for _ in 0..MAX_POLLS {
            if let Some(result) = attempt(self) {
                return Ok(result);
            }
            #[expect(clippy::disallowed_methods, reason = "the pause between two polls of a condition")]
            thread::sleep(Duration::from_millis(100));
        }
        Err(error.into())
    }

    /// The numbers of the writes that are in a copy, in a running node's memory, or in the files that a
    /// crashed node will load. RDB and AOF both store a short key verbatim.
    fn surviving_values(&self) -> BTreeSet<usize> {
        let mut text = String::new();
        for (node, name) in self.names.iter().enumerate() {
            let folder = self.workbook.root.join(self.folder()).join(name);
            let own_files = if self.has_sentinels() { "appendonlydir" } else { "dump.rdb" };
            text += &match self.ask(node, "KEYS *") {
                Some(reply) => reply.into_list().unwrap_or_default().concat(),
                None => contents(&folder.join(own_files)),
            };

            let is_copy = |path: &PathBuf| path.file_name().unwrap().to_string_lossy().starts_with("copy-");
            text.extend(entries(&folder).filter(is_copy).map(|path| contents(&path)));
        }
        (1..=self.writes).filter(|number| text.contains(&key(*number))).collect()
    }

    fn has_sentinels(&self) -> bool {
        self.shape == "sentinel"
    }

    fn folder(&self) -> String {
        format!("target/seed-{}", self.seed)
    }

    fn port(&self, node: usize) -> u16 {
        self.first_port + node as u16
    }

    fn running(&self) -> Vec<usize> {
        (0..self.names.len()).filter(|node| self.ask(*node, "PING").is_some()).collect()
    }

    /// `None` if the node is down.
    fn ask(&self, node: usize, command: &str) -> Option<Reply> {
        let address = (Ipv4Addr::LOCALHOST, self.port(node));
        Connection::open(address, Duration::from_secs(60)).ok()?.ask(command).ok()
    }

    /// Like [`Run::shell`] with `ha-cli`, but without starting a process.
    fn send(&mut self, node: usize, command: &str) -> String {
        let reply = self.ask(node, command).unwrap().into_text().unwrap_or_else(|error| error.to_string());
        self.transcript += &format!("$ ha-cli -p {} {command}\n{reply}\n", self.port(node));
        reply + "\n"
    }

    fn shell(&mut self, command: &str) -> String {
        if command == "cargo workbook cluster heal" {
            self.isolated = None;
        }
        let script = format!("export WORKBOOK_NODES={}\n{command} || echo {FAILED}", self.folder());
        let screen = self.workbook.expect(&script, &[]);
        self.transcript += &format!("$ {command}\n{screen}");
        screen
    }
}

fn key(number: usize) -> String {
    format!("<{number}>key")
}

/// Whether the screen has only the verdict above the nodes, and all replicas are connected.
fn is_healthy(screen: &str) -> bool {
    let headline = Vec::from_iter(screen.lines().skip(1).take_while(|line| !line.is_empty()));
    matches!(headline[..], [verdict] if verdict.contains("Writes are accepted"))
        && !screen.contains("link down")
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> {
    fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path())
}

/// The text of a file, or of all files in a folder.
fn contents(path: &Path) -> String {
    match fs::read(path) {
        Ok(bytes) => String::from_utf8_lossy(&bytes).into_owned(),
        Err(_) => entries(path).map(|path| contents(&path)).collect(),
    }
}

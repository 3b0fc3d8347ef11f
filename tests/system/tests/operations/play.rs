//! Plays a plan on one kind of server, and records what clients can see.

use std::collections::BTreeMap;
use std::fs;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::process::Command;

use core_types::Frame;
use system::reply::{info_field, ok};
use system::{Kind, Sentinel, Server, data, free_port, timeout};

use crate::plan::{Plan, Roles, Shape, Signal, bus_port, port};
use crate::settle::{self, require};
use crate::steps::{Step, steps};
use crate::verdict::{Fact, Record, Topic};

/// Plays the plan until its end, or until a step fails.
pub(crate) fn play(kind: Kind, plan: &Plan) -> Record {
    play_steps(kind, &steps(plan))
}

/// Like [`play`], for steps that need not come from a plan.
pub(crate) fn play_steps(kind: Kind, steps: &[Step]) -> Record {
    let mut run = Run {
        kind,
        servers: Vec::new(),
        sentinel: None,
        ports: BTreeMap::new(),
        backup: Vec::new(),
        step: 0,
        record: Record::new(),
    };
    for step in steps {
        // The harness panics if a server drops a connection. That is a result of this run, and must not end
        // the other seeds.
        let result = catch_unwind(AssertUnwindSafe(|| run.execute(step)));
        if let Err(error) = result.unwrap_or_else(|_| Err("a server does not reply as expected".into())) {
            run.note(Topic::Progress, 0, error);
            break;
        }
        run.step += 1;
    }
    run.note_panics();
    run.record
}

struct Run {
    kind: Kind,
    servers: Vec<Server>,
    sentinel: Option<Sentinel>,
    /// The real port for each port that the steps name.
    ports: BTreeMap<String, String>,
    backup: Vec<u8>,
    step: usize,
    record: Record,
}

impl Run {
    fn execute(&mut self, step: &Step) -> Result<(), String> {
        match *step {
            Step::Start(node, ref flags) => self.start(node, flags)?,
            Step::Stop(node, Signal::Kill) => self.servers[node].kill(),
            Step::Stop(node, Signal::Term) => {
                timeout::signal(self.servers[node].pid(), "-TERM");
                let status = self.servers[node].wait_for_exit();
                require(status.success(), node, &format!("ends with {status}"))?;
            }
            Step::Freeze(node) => self.freeze(node)?,
            Step::Resume(node) => timeout::signal(self.servers[node].pid(), "-CONT"),
            Step::Send(node, ref commands) => self.send(node, commands),
            Step::DeleteFiles(node) => {
                // Either may be missing.
                let _ = fs::remove_file(self.servers[node].dir().join("dump.rdb"));
                let _ = fs::remove_dir_all(self.servers[node].dir().join("appendonlydir"));
            }
            Step::CopyToBackup(node) => {
                let file = fs::read(self.servers[node].dir().join("dump.rdb"));
                self.backup = file.map_err(|error| format!("dump.rdb: {error}"))?;
            }
            Step::CopyFromBackup(node) => {
                fs::write(self.servers[node].dir().join("dump.rdb"), &self.backup)
                    .expect("a writable folder");
            }
            Step::StartSentinel(ref lines) => {
                let file: String = lines.iter().map(|line| self.with_real_ports(line) + "\n").collect();
                self.sentinel = Some(Sentinel::with_lines(self.kind, &file));
            }
            Step::SendToSentinel(ref command) => {
                let reply = self.sentinel.as_ref().expect("it was started").run(command);
                if reply != ok() {
                    return Err(format!("{command}: {}", self.show(&reply)));
                }
            }
            Step::StopSentinel => self.sentinel = None,
            Step::Replicate => {
                let command = format!("CLUSTER REPLICATE {}", self.servers[0].member_id());
                settle::retry(|| require(self.servers[1].run(&command) == ok(), 1, "does not replicate"))?;
            }
            Step::Settle(ref roles) => {
                settle::retry(|| settle::check(roles, &self.servers, self.sentinel.as_ref()))?;
                roles.running().for_each(|node| self.observe(node, roles));
            }
        }
        Ok(())
    }

    fn start(&mut self, node: usize, flags: &[String]) -> Result<(), String> {
        let bus = bus_port(node).to_string();
        if flags.contains(&bus) {
            self.ports.entry(bus).or_insert_with(|| free_port().to_string());
        }
        let flags: Vec<String> = flags.iter().map(|flag| self.with_real_ports(flag)).collect();
        let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
        if let Some(server) = self.servers.get_mut(node) {
            return require(server.try_restart_with(&flags), node, "does not start");
        }
        self.servers.push(Server::start(self.kind, &flags));
        self.ports.insert(port(node).to_string(), self.servers[node].port_text());
        Ok(())
    }

    /// Waits for the signal to take effect, because until then another thread of the server can still reply.
    fn freeze(&self, node: usize) -> Result<(), String> {
        let pid = self.servers[node].pid();
        timeout::signal(pid, "-STOP");
        settle::retry(|| {
            let state = timeout::output(Command::new("ps").args(["-o", "stat=", "-p", &pid.to_string()]));
            require(state.stdout.contains(&b'T'), node, "does not freeze")
        })
    }

    fn send(&mut self, node: usize, commands: &[String]) {
        let commands: Vec<_> =
            commands.iter().map(|line| system::unquote(&self.with_real_ports(line))).collect();
        // In a pipeline, no save point can fall between two of the commands.
        let replies = self.servers[node].client().pipeline(&commands);
        self.note(Topic::Replies, node, self.show(&Frame::Array(replies)));
    }

    /// Roles need no record, because a run whose roles differ does not settle.
    fn observe(&mut self, node: usize, roles: &Roles) {
        let mut client = settle::connect(node, roles, &self.servers).expect("the node has just replied");
        let info = client.run("INFO replication stats");
        self.note(Topic::Link, node, info_field(&info, "master_link_status"));
        self.note(Topic::FullSyncs, node, info_field(&info, "sync_full"));
        if roles.shape == Shape::Cluster {
            client.ok("READONLY");
        }
        let keys = data::read_through(client).into_iter().map(|((db, key), value)| {
            let expiry = if value.expires < 0 { String::new() } else { format!(" until {}", value.expires) };
            format!("db{db} {key}: {} {}{expiry}", value.kind, value.parts.join(" "))
        });
        self.note(Topic::Data, node, format!("[{}]", keys.collect::<Vec<_>>().join(", ")));
    }

    fn note_panics(&mut self) {
        for node in 0..self.servers.len() {
            if let Some((_, message)) = self.servers[node].log().split_once("panicked at ") {
                self.note(Topic::Panic, node, message.lines().take(2).collect::<Vec<_>>().join(" "));
            }
        }
    }

    fn note(&mut self, topic: Topic, node: usize, value: String) {
        self.record.insert(Fact { step: self.step, topic, node }, value);
    }

    fn with_real_ports(&self, text: &str) -> String {
        let words = text.split(' ').map(|word| self.ports.get(word).map_or(word, String::as_str));
        words.collect::<Vec<_>>().join(" ")
    }

    fn show(&self, reply: &Frame) -> String {
        match reply {
            Frame::Array(all) => {
                format!("[{}]", all.iter().map(|one| self.show(one)).collect::<Vec<_>>().join(", "))
            }
            Frame::Error(text) => {
                // `MOVED` ends with a real port.
                let mut ports = self.ports.iter();
                let renamed =
                    ports.find_map(|(name, real)| Some(format!("{}{name}", text.strip_suffix(real)?)));
                format!("-{}", renamed.as_ref().unwrap_or(text))
            }
            Frame::Simple(text) => text.clone(),
            Frame::Integer(number) => number.to_string(),
            other => format!("{other:?}"),
        }
    }
}

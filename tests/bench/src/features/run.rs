//! Runs the steps of one case against one side.

use std::io::{Seek, Write};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use system::{Client, Kind, Server, redis_tool, wait};

use super::cases::Case;
use super::connection::{Connection, time_left};
use super::requests::{Template, Variables};
use super::testbed::Testbed;
use super::usage::{self, Usage};
use crate::measure::{memory_field, reset_peak, resident};

/// The depth of an ordinary pipeline.
const PIPELINE: usize = 500;

/// Runs a case at one size on fresh processes.
pub(super) fn run(case: &Case, kind: Kind, size: usize, limit: Duration) -> Result<Usage> {
    let attempt = || {
        let testbed = Testbed::start(case.testbed, kind, size)?;
        let deadline = wait::now() + limit;
        let usage = Run::new(testbed, kind, size, deadline)?.measure(case);
        usage.map_err(|error| time_left(deadline).err().unwrap_or(error))
    };
    // The harness of the system tests panics if a program does not start or reply.
    let usage = std::panic::catch_unwind(attempt).unwrap_or_else(|_| Err(anyhow!("no reply")));
    usage.map_err(|error| anyhow!("{kind:?} at {size}: {error}"))
}

struct Run {
    testbed: Testbed,
    kind: Kind,
    variables: Variables,
    deadline: Instant,
    /// Where commands go, and the connection for them.
    port: u16,
    connection: Connection,
    /// The connections of `open`.
    clients: Vec<Connection>,
    buffer: Vec<u8>,
    /// The length of the replies so far.
    received: usize,
    /// What the last `cli` step has cost.
    cli: Option<Usage>,
}

impl Run {
    fn new(testbed: Testbed, kind: Kind, size: usize, deadline: Instant) -> Result<Run> {
        let port = testbed.port();
        let other = testbed.servers.last().map_or(port, Server::port);
        let even_slots = (0..size.min(8192)).map(|index| (2 * index).to_string().into());
        let named = [
            ("$port", vec![port.to_string().into()]),
            ("$address", vec![format!("127.0.0.1:{port}").into()]),
            ("$other", vec![other.to_string().into()]),
            ("$even-slots", even_slots.collect()),
        ];
        let variables = Variables { size, named: named.into() };
        let (connection, buffer) = (Connection::open(port, deadline)?, vec![0; 1 << 18]);
        let clients = Vec::new();
        Ok(Run {
            testbed,
            kind,
            variables,
            deadline,
            port,
            connection,
            clients,
            buffer,
            received: 0,
            cli: None,
        })
    }

    fn measure(mut self, case: &Case) -> Result<Usage> {
        let pid = self.testbed.pid()?;
        let idle = resident(pid)?;
        case.setup.iter().try_for_each(|step| self.step(step))?;
        self.received = 0;
        reset_peak(pid)?;
        let before = self.testbed.children_millis() + usage::cpu_millis(pid)?;
        let children =
            usage::peak_of_children(pid, || case.measured.iter().try_for_each(|step| self.step(step)))?;
        // After `restart`, all that the new process has done counts.
        let (pid, before) = self.testbed.pid().map(|now| (now, if now == pid { before } else { 0.0 }))?;
        let cpu_millis = usage::cpu_millis(pid)? + self.testbed.children_millis() - before;
        let mebibytes = memory_field(pid, "status", "VmHWM:")? + children - idle;
        Ok(self.cli.unwrap_or(Usage { cpu_millis, mebibytes, output: self.received }))
    }

    fn step(&mut self, words: &[&str]) -> Result<()> {
        match words {
            ["other"] => self.talk_to(self.testbed.servers[1].port())?,
            ["back"] => self.talk_to(self.testbed.port())?,
            ["open", count, command @ ..] => {
                let template = Template::new(command, &self.variables)?;
                for number in 0..self.variables.number(count)? {
                    // The round trip keeps the queue of the listening socket from overflowing.
                    let mut client = Connection::open(self.port, self.deadline)?;
                    client.send_batch(Vec::new())?;
                    client.receive_batch(&mut self.buffer)?;
                    client.send(&template.render(number, 1, self.variables.size))?;
                    self.clients.push(client);
                }
            }
            ["post", step @ ..] => {
                let (count, _, command) = self.repetitions(step)?;
                let requests = Template::new(command, &self.variables)?.render(0, count, self.variables.size);
                self.clients.iter_mut().try_for_each(|client| client.send(&requests))?;
            }
            ["close"] => self.clients.clear(),
            ["each", command @ ..] => self.send(command, true)?,
            ["until", text, command @ ..] => self.poll(text, command)?,
            ["idle", millis] => {
                let time = Duration::from_millis(millis.parse()?);
                wait::find_within(time, || None::<()>);
            }
            ["dump", key] => {
                let reply = Client::connect(self.port)?.try_call(&["DUMP", key])?;
                self.variables.named.insert("$dump", vec![reply.as_bytes().context("no payload")?.to_vec()]);
            }
            ["append", count, line @ ..] => {
                let line = line.join(" ") + "\n";
                self.testbed.append_config(&line.repeat(self.variables.number(count)?))?;
            }
            ["restart"] => {
                self.testbed.servers[0].restart();
                self.talk_to(self.port)?;
            }
            ["cli", line @ ..] => self.cli = Some(self.run_cli(line)?),
            command => self.send(command, false)?,
        }
        Ok(())
    }

    fn talk_to(&mut self, port: u16) -> Result<()> {
        (self.port, self.connection) = (port, Connection::open(port, self.deadline)?);
        Ok(())
    }

    /// Splits `n* GET key` into the number of requests, the number in one batch, and the command.
    fn repetitions<'a>(&self, words: &'a [&'a str]) -> Result<(usize, usize, &'a [&'a str])> {
        let Some((first, command)) = words.split_first() else { return Ok((1, 1, words)) };
        let (count, sign) = first.split_at(first.len() - 1);
        let depth = match sign {
            "x" => 1,
            "*" => PIPELINE,
            "!" => usize::MAX,
            _ => return Ok((1, 1, words)),
        };
        Ok((self.variables.number(count)?, depth, command))
    }

    /// Sends a step's requests on the main connection, or on each one of `open`, and reads the replies.
    fn send(&mut self, words: &[&str], on_each: bool) -> Result<()> {
        let (count, depth, command) = self.repetitions(words)?;
        let template = Template::new(command, &self.variables)?;
        let connections =
            if on_each { &mut self.clients[..] } else { std::slice::from_mut(&mut self.connection) };
        for first in (0..count).step_by(depth) {
            for (index, connection) in connections.iter_mut().enumerate() {
                let batch =
                    template.render(index * count + first, depth.min(count - first), self.variables.size);
                connection.send_batch(batch)?;
            }
            for connection in connections.iter_mut() {
                self.received += connection.receive_batch(&mut self.buffer)?;
            }
        }
        Ok(())
    }

    /// Repeats a command until its reply contains `text`. It does so seldom, because that costs CPU time too.
    fn poll(&self, text: &str, command: &[&str]) -> Result<()> {
        let (mut client, command) = (Client::connect(self.port)?, self.variables.texts(command)?);
        let parts: Vec<&str> = text.split_inclusive([':', '=']).collect();
        let text = self.variables.texts(&parts)?.concat();
        loop {
            client.send_command(&command)?;
            if String::from_utf8_lossy(&client.next_bytes()).contains(&text) {
                return Ok(());
            }
            std::thread::park_timeout(time_left(self.deadline)?.min(Duration::from_millis(25)));
        }
    }

    fn run_cli(&self, line: &[&str]) -> Result<Usage> {
        let mut parts = line.splitn(3, |word| matches!(*word, "<resp" | "<lines"));
        let arguments = self.variables.texts(parts.next().unwrap_or_default())?;
        let mut input = tempfile::tempfile()?;
        if let Some(words) = parts.next() {
            let (count, _, command) = self.repetitions(words)?;
            if line.contains(&"<resp") {
                input.write_all(&Template::new(command, &self.variables)?.render(
                    0,
                    count,
                    self.variables.size,
                ))?;
            } else {
                input
                    .write_all((self.variables.texts(command)?.join(" ") + "\n").repeat(count).as_bytes())?;
            }
            input.rewind()?;
        }
        let program = if self.kind == Kind::Ours { Some(system::ha_cli()) } else { redis_tool("redis-cli") };
        let mut command = Command::new(program.context("redis-cli is not installed")?);
        let output = tempfile::tempfile()?;
        command.args(["-e", "-p", &self.port.to_string()]).args(arguments).env_remove("REDISCLI_AUTH");
        command.stdin(input).stdout(output.try_clone()?).stderr(Stdio::null());
        let usage = usage::of_program(&mut command, self.deadline)?;
        Ok(Usage { output: output.metadata()?.len().try_into()?, ..usage })
    }
}

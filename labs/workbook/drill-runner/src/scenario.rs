//! What the drills of whole programs share: the real nodes, the learner's program, named steps, and waiting.

mod program;
mod request;
pub(super) mod sharding;

use std::path::{self, Path, PathBuf};
use std::process::ExitStatus;
use std::{fmt, fs};

use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use colored::Colorize;
use core_types::Frame;
use node_control::client::{self, Reply};
use node_control::discovery::pid_files;
use node_control::folders::nodes_folder;
use node_control::lifecycle::{self, storage};
use node_control::process::{self, Signal, program_log_tail};
use node_control::topology::{FIRST_PORT, Node, Plan, Shape};
use node_control::wait::{now, pause};
use node_control::{ports, programs};
use repository::repo::Repo;
use terminal::say;

pub(crate) use self::program::Executable;
use self::program::Running;
pub(crate) use self::request::ask;
use crate::driver::{LIMIT, MIN_POLLS};
use crate::narration::announce;
use crate::{health, is_interrupted, verdict};

/// Like [`ports::choose`], but fails if other nodes are running.
pub(crate) fn choose_port(
    repo: &Repo,
    requested: Option<u16>,
    nodes_at: impl Fn(u16) -> Vec<Node>,
) -> Result<u16> {
    if let Some(running) = Plan::load(repo).filter(|plan| pid_files::is_running(repo, plan)) {
        bail!(
            "{} is running. If it belongs to another drill, wait for that to finish. Otherwise stop it first: \
             cargo workbook cluster down",
            running.describe()
        );
    }
    ports::choose(repo, requested, FIRST_PORT, nodes_at)
}

/// The program of the real nodes: the `requested` one, an installed one, or else `ha-server`.
pub(crate) fn choose_server(repo: &Repo, requested: Option<&Path>) -> Result<PathBuf> {
    let installed = || ["redis-server", "valkey-server"].into_iter().find_map(programs::find_in_path);
    match requested.map(Path::to_path_buf).or_else(installed) {
        // Each node has its own working directory.
        Some(server) => Ok(path::absolute(server)?),
        None => {
            say!("  Neither redis-server nor valkey-server is in PATH, so the nodes run ha-server.");
            Ok(programs::build_reference(repo)?.0)
        }
    }
}

/// The context of an error that the learner's program cannot have caused.
#[derive(Debug)]
pub(crate) enum DrillError {
    Start,
    Command,
    Inject,
}

impl fmt::Display for DrillError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            DrillError::Start => "cannot start the nodes",
            DrillError::Command => "a server has failed a command of the drill",
            DrillError::Inject => "cannot inject the fault",
        })
    }
}

pub(crate) struct Testbed<'a> {
    pub(crate) repo: &'a Repo,
    executable: &'a Executable,
    server: &'a Path,
    /// The first node's port.
    port: u16,
    running: Option<Running>,
    step: &'static str,
}

impl<'a> Testbed<'a> {
    pub(crate) fn new(repo: &'a Repo, executable: &'a Executable, server: &'a Path, port: u16) -> Self {
        let testbed = Testbed { repo, executable, server, port, running: None, step: "start" };
        let _ = fs::remove_file(testbed.file("log"));
        testbed
    }

    /// Begins a step, and says what happens in it.
    pub(crate) fn step(&mut self, name: &'static str, text: &str) {
        self.step = name;
        announce(&format!("    {name:<11}{text}"));
    }

    /// Says what the current step has shown.
    pub(crate) fn observe(&self, text: &str) {
        announce(&format!("    {:<11}{}", "", text.green()));
    }

    /// A file of the learner's program, beside the nodes' logs.
    pub(crate) fn file(&self, extension: &str) -> PathBuf {
        nodes_folder(self.repo).join(&self.executable.name).with_extension(extension)
    }

    /// The nodes of a shape, not yet started. The plan is saved, so that the cleanup process finds them.
    pub(crate) fn plan(&self, shape: Shape) -> Result<Vec<Node>> {
        let plan = Plan { shape, port: self.port, ..Plan::default() };
        plan.save(self.repo)?;
        // `ha-server` accepts Redis's options, so it is started in the same way. These drills restart no
        // node, so an AOF would only let a slow disk cause timeouts in the learner's program.
        let adapt = |node| Node { is_redis: true, is_durable: false, ..node };
        let nodes: Vec<Node> = plan.nodes().into_iter().map(adapt).collect();
        lifecycle::forget_logs(self.repo, &nodes);
        Ok(nodes)
    }

    pub(crate) fn start_nodes(&self, nodes: &[Node]) -> Result<()> {
        for node in nodes {
            ensure!(!is_interrupted(), "interrupted");
            storage::delete(self.repo, node);
            lifecycle::start(self.repo, self.server, node).context(DrillError::Start)?;
        }
        Ok(())
    }

    pub(crate) fn crash(&self, node: &Node) -> Result<()> {
        lifecycle::crash(self.repo, node).map(drop).context(DrillError::Inject)
    }

    pub(crate) fn signal(&self, node: &Node, signal: Signal) -> Result<()> {
        process::signal(self.pid(node)?, signal).context(DrillError::Inject)
    }

    /// The process ID of a node that is to get a signal.
    pub(crate) fn pid(&self, node: &Node) -> Result<u32> {
        let pid = pid_files::running(self.repo, node).with_context(|| format!("{} has exited", node.name));
        pid.context(DrillError::Inject)
    }

    /// Starts a program that replies on standard output, and must flush it itself.
    pub(crate) fn start_program(&mut self, options: &[[&str; 2]]) -> Result<()> {
        self.spawn(options, &[])
    }

    /// Starts a program whose output is only a log.
    pub(crate) fn start_server_program(&mut self, options: &[[&str; 2]]) -> Result<()> {
        // Python buffers what it prints to a pipe, and that would be lost when the program is killed.
        self.spawn(options, &[("PYTHONUNBUFFERED", "1")])
    }

    fn spawn(&mut self, options: &[[&str; 2]], variables: &[(&str, &str)]) -> Result<()> {
        let running = Running::start(self.executable, options.as_flattened(), variables, &self.file("log"));
        self.running = Some(running.with_context(|| format!("cannot start {}", self.executable.command[0]))?);
        Ok(())
    }

    pub(crate) fn program(&self) -> &Running {
        self.running.as_ref().expect("the scenario has started the program")
    }

    /// `None` while the program is running, or if none was started.
    pub(crate) fn exit_status(&mut self) -> Option<ExitStatus> {
        self.running.as_mut().and_then(Running::exit_status)
    }

    /// Fails if the program is a script, and has exited with this status because it could not be run.
    pub(crate) fn check_interpreter(&self, status: ExitStatus) -> Result<()> {
        let Executable { command, directory, .. } = self.executable;
        match supervisor::why_script_did_not_run(&command[0], directory, status) {
            Some(cause) => bail!("cannot start {}: {cause}", command[0]),
            None => Ok(()),
        }
    }

    pub(crate) fn stop_program(&mut self) {
        self.running = None;
    }

    /// Stops the program first, so that its log does not end in connection errors.
    pub(crate) fn stop(&mut self) {
        self.stop_program();
        lifecycle::stop_all(self.repo, |_| ());
    }

    /// Repeats `check` until it succeeds. After a generous timeout, returns its last error.
    pub(crate) fn wait<T>(&mut self, mut check: impl FnMut(&Self) -> Result<T>) -> Result<T> {
        let (began, mut polls) = (now(), 0);
        loop {
            ensure!(!is_interrupted(), "interrupted");
            if let Some(status) = self.exit_status() {
                self.check_interpreter(status)?;
                bail!("your program has exited ({status})");
            }
            let result = check(self);
            polls += 1;
            // Each poll of a program that hangs takes seconds, so the minimum number cannot always be met.
            let limit = if polls < MIN_POLLS { 2 * LIMIT } else { LIMIT };
            if result.is_ok() || now() - began > limit {
                return result;
            }
            pause();
        }
    }

    pub(crate) fn wait_for_reply(&mut self, node: &Node, command: &str, expected: &str) -> Result<()> {
        self.wait(|_| {
            let reply = ask(node, command)?.to_string();
            ensure!(reply == expected, "{} answers `{command}` with `{reply}`, not `{expected}`", node.name);
            Ok(())
        })
    }

    /// Writes a key, and waits until one replica has acknowledged it, and therefore all earlier writes.
    pub(crate) fn wait_for_replica(&mut self, master: &Node, key: &str) -> Result<()> {
        self.wait(|_| {
            // `WAIT` refers to the writes of its own connection.
            let count = client::request(master.port, &[&format!("SET {key} yes"), "WAIT 1 500"])?;
            ensure!(
                count.0 == Frame::Integer(1),
                "{} answers `WAIT 1 500` with `{count}`, not `1`",
                master.name
            );
            Ok(())
        })
    }

    pub(crate) fn wait_until_healthy(&mut self, nodes: &[Node]) -> Result<()> {
        self.wait(|_| health::check(nodes).map(drop).map_err(|problem| anyhow!("{problem}")))
    }

    pub(crate) fn print_failure(&self, error: &Error) {
        if error.is::<DrillError>() {
            say!("{}", verdict::no_verdict(self.step, &format!("{error:#}")).trim_end());
            return;
        }
        say!("\n  {} in the step \"{}\": {error:#}", "Failed".red().bold(), self.step);
        if self.file("log").exists() {
            say!("\n{}", program_log_tail(&self.file("log")).trim_end());
        }
    }
}

pub(crate) fn address(node: &Node) -> String {
    format!("127.0.0.1:{}", node.port)
}

/// Sends a command that must succeed to one of the drill's own servers.
pub(crate) fn execute(node: &Node, command: &str) -> Result<Reply> {
    let reply = ask(node, command).context(DrillError::Command)?;
    if matches!(reply.0, Frame::Error(_)) {
        return Err(anyhow!("{} answers `{command}` with `{reply}`", node.name).context(DrillError::Command));
    }
    Ok(reply)
}

/// A field of a node's `INFO`. Empty if the node does not report it.
pub(crate) fn info(node: &Node, section: &str, field: &str) -> Result<String> {
    let info = execute(node, &format!("INFO {section}"))?.into_text()?;
    Ok(client::field(&info, field).unwrap_or_default().to_owned())
}

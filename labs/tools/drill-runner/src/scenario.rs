//! What the drills of whole programs share: someone's program among real nodes, in named steps.
//!
//! An error that is a [`Problem`] comes from the drill or its nodes. Any other error is the program's.

mod program;
mod request;
pub(super) mod sharding;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::ExitStatus;

use anyhow::{Context, Error, Result, anyhow, bail, ensure};
use colored::Colorize;
use core_types::Frame;
use log_reader::program_log_tail;
use node_control::{Lifetime, Node, Plan, Servers, Shape, nodes_folder};
use repository::Repo;
use supervisor::client::{Reply, info, local};
use terminal::say;

pub(crate) use self::program::Executable;
use self::program::Running;
pub(crate) use self::request::ask;
use crate::narration::{self, announce};
use crate::testbed::{LIMIT, Problem, Testbed, health};

/// The real nodes of a scenario, not yet started.
pub(crate) fn testbed<'a>(repo: &'a Repo, shape: Shape, server: &'a Path, port: u16) -> Testbed<'a> {
    Testbed::new(repo, Plan { shape, port, ..Plan::default() }, Servers::Real(server), Lifetime::UntilStopped)
}

pub(crate) struct Scenario<'a> {
    pub(crate) testbed: &'a Testbed<'a>,
    executable: &'a Executable,
    running: Option<Running>,
    step: &'static str,
}

impl<'a> Scenario<'a> {
    pub(crate) fn new(testbed: &'a Testbed<'a>, executable: &'a Executable) -> Self {
        let scenario = Scenario { testbed, executable, running: None, step: "start" };
        let _ = fs::remove_file(scenario.file("log"));
        scenario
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
        nodes_folder(self.testbed.repo).join(&self.executable.name).with_extension(extension)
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
    pub(crate) fn exit_status(&self) -> Option<ExitStatus> {
        self.running.as_ref().and_then(Running::exit_status)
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
        self.testbed.group.stop();
    }

    /// Waits like the testbed, but ends at once if the program exits.
    pub(crate) fn wait<T>(&self, mut condition: impl FnMut() -> Result<T>) -> Result<T> {
        self.testbed.wait(LIMIT, || match self.exit_status() {
            None => condition().map(Ok),
            Some(status) => {
                Ok(self.check_interpreter(status).and(Err(anyhow!("your program has exited ({status})"))))
            }
        })?
    }

    pub(crate) fn wait_for_reply(&self, node: &Node, command: &str, expected: &str) -> Result<()> {
        self.wait(|| {
            let reply = ask(node, command)?.to_string();
            ensure!(reply == expected, "{} answers `{command}` with `{reply}`, not `{expected}`", node.name);
            Ok(())
        })
    }

    /// Writes a key, and waits until one replica has acknowledged it, and therefore all earlier writes.
    pub(crate) fn wait_for_replica(&self, master: &Node, key: &str) -> Result<()> {
        self.wait(|| {
            // `WAIT` refers to the writes of its own connection.
            let count = local::request(master.port, &[&format!("SET {key} yes"), "WAIT 1 500"])?;
            ensure!(
                count.0 == Frame::Integer(1),
                "{} answers `WAIT 1 500` with `{count}`, not `1`",
                master.name
            );
            Ok(())
        })
    }

    pub(crate) fn wait_until_healthy(&self, nodes: &[Node]) -> Result<()> {
        self.wait(|| health::check(nodes).map(drop).map_err(|problem| anyhow!("{problem}")))
    }

    pub(crate) fn print_failure(&self, error: &Error) {
        if error.is::<Problem>() {
            say!("{}", narration::no_verdict(self.step, &format!("{error:#}")).trim_end());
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
    let problem = || Problem::Operation("a server has failed a command of the drill".into());
    let reply = ask(node, command).with_context(problem)?;
    if matches!(reply.0, Frame::Error(_)) {
        return Err(anyhow!("{} answers `{command}` with `{reply}`", node.name).context(problem()));
    }
    Ok(reply)
}

/// A field of a node's `INFO`. Empty if the node does not report it.
pub(crate) fn info(node: &Node, section: &str, field: &str) -> Result<String> {
    let info = execute(node, &format!("INFO {section}"))?.into_text()?;
    Ok(info::field(&info, field).unwrap_or_default().to_owned())
}

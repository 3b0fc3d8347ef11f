//! Plays one file of the suite in a copy of its tests, with our programs in the place of Redis's.

use std::fs::File;
use std::os::unix::fs::symlink;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use anyhow::Context;
use rustix::process::{Pid, Signal, kill_process_group};
use tempfile::TempDir;

use crate::events::Played;
use crate::source::Source;

/// Ports for one file. Each has another one for the cluster bus, 10,000 above it; both are below those that the system
/// gives to outgoing connections.
const PORTS: usize = 600;
const FIRST_PORT: usize = 12_000;
/// So many files can be played at a time.
pub(crate) const LANES: usize = 15;

/// Process groups of what is being played, and their folders.
static GROUPS: Mutex<Vec<(Pid, PathBuf)>> = Mutex::new(Vec::new());

/// How files are played.
#[derive(Debug)]
pub(crate) struct Stage {
    pub(crate) source: Source,
    /// What stands in the place of `redis-server`.
    pub(crate) server: PathBuf,
    /// What stands in the place of `redis-cli` where it is not installed.
    pub(crate) cli: PathBuf,
    /// Where the output of each file is kept.
    pub(crate) logs: PathBuf,
    /// A file that takes longer is ended.
    pub(crate) patience: Duration,
    /// The folders of the servers are kept.
    pub(crate) keep: bool,
}

/// What became of a file.
#[derive(Debug)]
pub(crate) struct Outcome {
    pub(crate) played: Played,
    /// The file ended early, and why.
    pub(crate) ended: Option<String>,
    /// Its output.
    pub(crate) log: PathBuf,
    /// The folders of its servers, if they are kept.
    pub(crate) kept: Option<PathBuf>,
}

impl Stage {
    /// Plays a file, without the cases in `left_out` and, if `only` names some, without all others.
    pub(crate) fn play(
        &self,
        file: &str,
        lane: usize,
        left_out: &[&str],
        only: &[String],
    ) -> anyhow::Result<Outcome> {
        let dir = self.copy().context("the tests cannot be copied")?;
        let events = dir.path().join("events");
        let log_path = self.logs.join(format!("{file}.log"));
        std::fs::create_dir_all(log_path.parent().unwrap_or(&self.logs))?;
        let log = File::create(&log_path)?;
        let first_port = FIRST_PORT + lane * PORTS;

        let mut command = Command::new("tclsh");
        match file.split_once('/') {
            Some((group @ ("cluster" | "sentinel"), name)) => {
                command.args([&format!("tests/{group}/run.tcl"), "--dont-clean", "--single", name]);
            }
            _ => {
                // Its own server takes a port below the first.
                let (first, ports) = ((first_port + 32).to_string(), (PORTS - 32).to_string());
                // An error in one case is no reason not to play the others: `--durable`.
                command.args(["tests/test_helper.tcl", "--durable", "--dont-clean", "--clients", "1"]);
                command.args(["--baseport", &first, "--portcount", &ports, "--single", file]);
                for case in only {
                    command.args(["--only", case]);
                }
            }
        }
        command.env("HA_SUITE_EVENTS", &events).env("HA_SUITE_LEFT_OUT", left_out.join("\n"));
        command.env("HA_SUITE_PORT", first_port.to_string()).env("HA_SUITE_PORTS", PORTS.to_string());
        // Without colours.
        command.env("TERM", "dumb").current_dir(dir.path()).process_group(0);
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log);
        let ended = self.run(command, dir.path())?;

        let output = String::from_utf8_lossy(&std::fs::read(&log_path)?).into_owned();
        let exception =
            output.lines().find_map(|line| line.strip_prefix("[exception]: Executing test client: "));
        let played = Played::parse(&std::fs::read_to_string(&events).unwrap_or_default());
        let kept = self.keep.then(|| dir.keep());
        Ok(Outcome { played, ended: ended.or(exception.map(str::to_owned)), log: log_path, kept })
    }

    /// Runs to the end, or until patience does. Why it ended early, if it did.
    fn run(&self, mut command: Command, dir: &Path) -> anyhow::Result<Option<String>> {
        let mut child = command.spawn().context("`tclsh` does not start")?;
        let group = Pid::from_child(&child);
        GROUPS.lock().expect("nobody panics with it").push((group, dir.to_owned()));
        let (done, is_done) = mpsc::channel();
        let waiting = std::thread::spawn(move || {
            let _ = done.send(child.wait());
        });
        let ended = match is_done.recv_timeout(self.patience) {
            Err(RecvTimeoutError::Timeout) => {
                Some(format!("still running after {} s, and ended", self.patience.as_secs()))
            }
            // Somebody else has ended it: then nobody knows of the rest of its cases.
            Ok(Ok(status)) => status.signal().map(|signal| format!("ended by signal {signal}")),
            Ok(Err(_)) | Err(RecvTimeoutError::Disconnected) => None,
        };
        // Servers that a failed case has left behind, too.
        let _ = kill_process_group(group, Signal::KILL);
        let _ = waiting.join();
        GROUPS.lock().expect("nobody panics with it").retain(|(other, _)| *other != group);
        Ok(ended)
    }

    /// A copy of the tests, which tell what they do, with links to programs where they look for them.
    fn copy(&self) -> anyhow::Result<TempDir> {
        let dir = tempfile::Builder::new().prefix("suite-").tempdir()?;
        let tests = dir.path().join("tests");
        copy_folder(&self.source.tests(), &tests)?;
        for folder in ["tmp", "cluster/tmp", "sentinel/tmp"] {
            std::fs::create_dir_all(tests.join(folder))?;
        }
        append(
            &tests.join("support/test.tcl"),
            concat!(include_str!("events.tcl"), include_str!("events_units.tcl")),
        )?;
        append(&tests.join("instances.tcl"), include_str!("events_instances.tcl"))?;

        let programs = dir.path().join("src");
        std::fs::create_dir(&programs)?;
        symlink(&self.server, programs.join("redis-server"))?;
        symlink(&self.server, programs.join("redis-sentinel"))?;
        symlink(system::redis_tool("redis-cli").as_ref().unwrap_or(&self.cli), programs.join("redis-cli"))?;
        for name in ["redis-benchmark", "redis-check-aof", "redis-check-rdb"] {
            if let Some(path) = system::redis_tool(name) {
                symlink(path, programs.join(name))?;
            }
        }
        Ok(dir)
    }
}

/// Ends all that is being played, and leaves nothing of it behind.
pub(crate) fn end_all() {
    for (group, dir) in GROUPS.lock().expect("nobody panics with it").iter() {
        let _ = kill_process_group(*group, Signal::KILL);
        let _ = std::fs::remove_dir_all(dir);
    }
}

fn copy_folder(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        let to = to.join(entry.file_name());
        match entry.file_type()?.is_dir() {
            true => copy_folder(&entry.path(), &to)?,
            false => drop(std::fs::copy(entry.path(), to)?),
        }
    }
    Ok(())
}

fn append(path: &Path, text: &str) -> anyhow::Result<()> {
    let old = std::fs::read_to_string(path)?;
    Ok(std::fs::write(path, old + "\n" + text)?)
}

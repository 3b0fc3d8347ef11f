//! A session's own file systems, which it can really fill, and its own network.
//!
//! Each `#disk` is a tmpfs in a mount namespace of the session. A user namespace permits that without root,
//! and the mounts vanish with the session's last process.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use supervisor::Deadline;

use super::process::Process;

/// An address that servers take for another machine's. It exists only in a session's own network, which has
/// no route to any other.
pub(super) const REMOTE_ADDRESS: &str = "192.0.2.1";

pub(super) struct Namespaces {
    /// Keeps the namespaces alive until its input is closed.
    owner: Process,
    mounted: BTreeSet<PathBuf>,
    /// If so, the runner itself cannot connect to the session's servers.
    pub(super) has_network: bool,
}

impl Namespaces {
    /// `None` if this system has no such namespaces, or does not let this user mount in them.
    pub(super) fn new(has_network: bool, limit: Duration) -> Option<Namespaces> {
        let mut unshare = Command::new("unshare");
        unshare.args(["--map-root-user", "--mount"]).args(has_network.then_some("--net")).arg("cat");
        let mut owner = Process::start(unshare, Stdio::piped(), None).ok()?;
        // The namespaces exist once `cat` echoes a line.
        owner.type_line("ready").ok()?;
        if owner.output(Deadline::after(limit), |lines| !lines.is_empty()) != ["ready"] {
            return None;
        }

        let mut namespaces = Namespaces { owner, mounted: BTreeSet::new(), has_network };
        namespaces.set_free_space(tempfile::tempdir().ok()?.path(), 4).ok()?;
        if has_network {
            namespaces.run(Command::new("ip").args(["link", "set", "lo", "up"])).ok()?;
            namespaces.run(Command::new("ip").args(["address", "add", REMOTE_ADDRESS, "dev", "lo"])).ok()?;
        }
        Some(namespaces)
    }

    /// Mounts an empty file system on `folder`, or resizes the one that is there.
    pub(super) fn set_free_space(&mut self, folder: &Path, free_kb: u64) -> Result<()> {
        let options = if self.mounted.insert(folder.into()) {
            std::fs::create_dir_all(folder)?;
            format!("size={free_kb}k")
        } else {
            let table = self.run(Command::new("df").args(["-k", "--output=used"]).arg(folder))?;
            let used_kb: u64 = table.split_whitespace().last().context("`df` prints nothing")?.parse()?;
            format!("remount,rw,size={}k", used_kb + free_kb)
        };
        self.run(Command::new("mount").args(["-t", "tmpfs", "-o", &options, "tmpfs"]).arg(folder))?;
        Ok(())
    }

    /// Makes a mounted file system read-only. Permissions would not do, because they do not stop root.
    pub(super) fn set_read_only(&self, folder: &Path) -> Result<()> {
        self.run(Command::new("mount").args(["-t", "tmpfs", "-o", "remount,ro", "tmpfs"]).arg(folder))?;
        Ok(())
    }

    /// The same command inside the namespaces. Neither wrapper forks, so signals reach the program itself.
    pub(super) fn enter(&self, command: &Command) -> Command {
        let mut inside = Command::new("nsenter");
        inside.args(self.has_network.then_some("--net"));
        inside.args(["--user", "--mount", "--preserve-credentials", "--target"]);
        inside.arg(self.owner.id().to_string());
        inside.args(["env", "--chdir"]).arg(command.get_current_dir().unwrap_or(Path::new("/")));
        inside.arg(command.get_program()).args(command.get_args());
        for (name, value) in command.get_envs() {
            match value {
                Some(value) => inside.env(name, value),
                None => inside.env_remove(name),
            };
        }
        inside
    }

    /// The path at which a process outside the namespaces sees `folder` with its mounts.
    pub(super) fn outside_path(&self, folder: &Path) -> PathBuf {
        format!("/proc/{}/root{}", self.owner.id(), folder.display()).into()
    }

    /// Runs a command inside the namespaces, and returns its output.
    pub(super) fn run(&self, command: &Command) -> Result<String> {
        let output = self.enter(command).output().context("cannot run `nsenter`")?;
        ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr).trim_end());
        Ok(String::from_utf8(output.stdout)?)
    }
}

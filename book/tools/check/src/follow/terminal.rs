//! An interactive shell on a pseudo-terminal.

use std::fs::File;
use std::io::{Read, Write};
use std::os::fd::AsFd;
use std::process::Child;
use std::sync::mpsc::{self, Receiver};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use supervisor::Deadline;

use super::output;
use super::workbook_copy::Tree;

/// The shell prints this before it runs what was entered, which separates the output from the echo.
const RUNNING: &str = "<running>";

/// The prompt is this, the last exit status and `>`.
const PROMPT: &str = "<status ";

/// The timeout for starting the shell, and for a command to end after Ctrl-C.
const TIMEOUT: Duration = Duration::from_secs(60);

/// A shell that readers have.
#[derive(Clone, Copy, Debug, ValueEnum)]
pub enum Shell {
    /// The default on Linux; this check needs version 5.1 or newer
    Bash,
    /// The default on a Mac
    Zsh,
    /// Version 3.4 or newer
    Fish,
}

impl Shell {
    /// The command that starts the shell without the user's configuration, and a line that sets its markers.
    /// Quotes divide each marker, so that the echo of this line contains none.
    fn setup(self) -> (&'static [&'static str], &'static str) {
        match self {
            Shell::Bash => {
                (&["bash", "--norc", "--noprofile"], "unset HISTFILE; PS0='<'running'>' PS1='<'status' $?>'")
            }
            Shell::Zsh => (
                &["zsh", "-f"],
                "unsetopt prompt_sp prompt_cr; preexec() { printf '<'running'>'; }; PS1='<'status' %?>'",
            ),
            Shell::Fish => (
                &["fish", "--no-config", "--private"],
                "function running -e fish_preexec; printf '<'running'>'; end; \
                 function fish_prompt; printf '<'status' %s>' $status; end",
            ),
        }
    }
}

pub(super) struct Terminal {
    shell: Child,
    keyboard: File,
    output: Receiver<Vec<u8>>,
    /// What the terminal has received since the last input.
    received: Vec<u8>,
}

impl Terminal {
    /// Opens a terminal in the workbook's folder. All that it shows is also written to `target/NAME.log`.
    pub(super) fn open(shell: Shell, tree: &Tree, name: &str) -> Result<Terminal> {
        let (mut pty, pts) = pty_process::blocking::open()?;
        pty.resize(pty_process::Size::new(60, 200))?;
        let (words, markers) = shell.setup();
        let path = std::env::var_os("PATH").unwrap_or_default();
        let path = std::env::join_paths([tree.installed()].into_iter().chain(std::env::split_paths(&path)))?;
        // A reader has none of the settings of our tests, and the author's password is not for these nodes.
        let is_ours = |name: &str| {
            ["HA_", "WORKBOOK_", "SCORE_", "CARGO_TARGET_DIR"].iter().any(|start| name.starts_with(start))
                || name.ends_with("CLI_AUTH")
        };
        let shell = pty_process::blocking::Command::new(words[0])
            .args(&words[1..])
            .current_dir(&tree.root)
            .env_clear()
            .envs(std::env::vars_os().filter(|(name, _)| !is_ours(&name.to_string_lossy())))
            .envs([("TERM", "xterm"), ("LC_ALL", "C.UTF-8")])
            .env("PATH", path)
            .spawn(pts)
            .with_context(|| format!("cannot start {}", words[0]))?;
        let keyboard = File::from(pty.as_fd().try_clone_to_owned()?);
        let mut log = File::create(tree.root.join(format!("target/{name}.log")))?;
        let (sender, output) = mpsc::channel();
        std::thread::spawn(move || {
            let mut chunk = [0; 16 * 1024];
            while let Ok(count @ 1..) = pty.read(&mut chunk) {
                let _ = (log.write_all(&chunk[..count]), sender.send(chunk[..count].to_vec()));
            }
        });
        let mut terminal = Terminal { shell, keyboard, output, received: Vec::new() };
        terminal.type_text(markers)?;
        terminal.wait(TIMEOUT, "the first prompt", Terminal::is_idle)?;
        Ok(terminal)
    }

    /// Pastes text at the shell's prompt, as a terminal does (bracketed paste), and presses Enter.
    pub(super) fn paste(&mut self, text: &str) -> Result<()> {
        self.received.clear();
        self.keyboard.write_all(format!("\x1b[200~{}\x1b[201~\r", text.replace('\n', "\r")).as_bytes())?;
        self.wait(TIMEOUT, "the shell to accept the text", |terminal| terminal.text().is_some())
    }

    /// Types text for the running program, and presses Enter.
    pub(super) fn type_text(&mut self, text: &str) -> Result<()> {
        self.received = RUNNING.into();
        Ok(self.keyboard.write_all(format!("{text}\n").as_bytes())?)
    }

    /// Presses Ctrl-C if a command is running, and waits for the prompt.
    pub(super) fn interrupt(&mut self) -> Result<()> {
        if !self.is_idle() {
            self.keyboard.write_all(b"\x03")?;
        }
        self.wait(TIMEOUT, "the prompt after Ctrl-C", Terminal::is_idle)
    }

    /// Only reads output for a while, as a slow reader does.
    pub(super) fn pause(&mut self, duration: Duration) {
        let _ = self.wait(duration, "", |_| false);
    }

    /// Reads output until `is_done`.
    pub(super) fn wait(
        &mut self,
        limit: Duration,
        what: &str,
        is_done: impl Fn(&Terminal) -> bool,
    ) -> Result<()> {
        let deadline = Deadline::after(limit);
        loop {
            self.received.extend(self.output.try_iter().flatten());
            if is_done(self) {
                return Ok(());
            }
            let more = deadline.left().and_then(|left| self.output.recv_timeout(left).ok());
            ensure!(more.is_some(), "timed out waiting for {what}: {}", self.tail());
            self.received.extend(more.into_iter().flatten());
        }
    }

    fn text(&self) -> Option<String> {
        Some(String::from_utf8_lossy(&self.received).split_once(RUNNING)?.1.replace(RUNNING, ""))
    }

    /// The exit status of the last command, once the prompt is back.
    pub(super) fn status(&self) -> Option<u8> {
        self.text()?.split_once(PROMPT)?.1.split_once('>')?.0.parse().ok()
    }

    pub(super) fn is_idle(&self) -> bool {
        self.status().is_some()
    }

    /// What programs have printed since the last input.
    pub(super) fn lines(&self) -> Vec<String> {
        let prompt = format!("{PROMPT}{}>", self.status().unwrap_or_default());
        output::lines(&self.text().unwrap_or_default().replace(&prompt, "\n"))
    }

    /// The last lines, for an error message.
    pub(super) fn tail(&self) -> String {
        let lines = self.lines();
        lines[lines.len().saturating_sub(15)..].join(" / ")
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        let _ = self.interrupt();
        let _ = self.shell.kill();
        let _ = self.shell.wait();
    }
}

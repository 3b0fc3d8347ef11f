use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use std::{fmt, io};

use anyhow::{Result, anyhow, bail};
use core_types::{Endpoint, Frame};

use super::super::args::Login;
use super::super::client::Client;
use super::super::socket;
use super::args::Moving;
use crate::reason;

/// A command name and its arguments.
pub(super) type Argv = Vec<Vec<u8>>;

/// Splits a command at spaces.
pub(super) fn argv(text: impl AsRef<str>) -> Argv {
    text.as_ref().split(' ').map(|arg| arg.as_bytes().to_vec()).collect()
}

/// Why a command has no reply.
#[derive(Clone, Debug)]
pub(super) enum LinkError {
    /// Connecting or logging in failed, so the command was not executed.
    Unsent(String),
    /// The command may have been executed.
    Unanswered(String),
}

impl LinkError {
    /// The error for the user, which names the node.
    pub(super) fn for_node(&self, node: &Endpoint) -> anyhow::Error {
        match self {
            LinkError::Unsent(why) => anyhow!("Could not connect to Redis at {node}: {why}"),
            LinkError::Unanswered(why) => anyhow!("No answer from Redis at {node}: {why}"),
        }
    }
}

impl fmt::Display for LinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LinkError::Unsent(why) => f.write_str(why),
            LinkError::Unanswered(why) => write!(f, "{why}. The outcome of the command is unknown."),
        }
    }
}

/// Connections to the nodes, opened on first use.
pub(super) struct Links {
    /// Our credentials. `MIGRATE` passes them on to the target.
    pub(super) login: Login,
    pub(super) moving: Moving,
    /// How long a node may take to accept a connection. `None`: no limit.
    connect_timeout: Option<Duration>,
    open: BTreeMap<Endpoint, Client>,
}

impl Links {
    pub(super) fn new(login: Login, moving: Moving, connect_timeout: Duration) -> Links {
        let connect_timeout = Some(connect_timeout).filter(|timeout| !timeout.is_zero());
        Links { login, moving, connect_timeout, open: BTreeMap::new() }
    }

    /// Closes all connections. Call this after a prompt: while the user was thinking, a node may have
    /// restarted, or closed its idle clients.
    pub(super) fn disconnect(&mut self) {
        self.open.clear();
    }

    fn client(&mut self, at: &Endpoint) -> io::Result<&mut Client> {
        if !self.open.contains_key(at) {
            let stream = socket::tcp(&at.host, at.port, self.connect_timeout)?;
            // `MIGRATE` replies only when it has finished.
            let timeout = Duration::from_millis(self.moving.timeout) + Duration::from_secs(5);
            stream.set_read_timeout(Some(timeout))?;
            let mut client = Client::new(stream);
            let reply = client.log_in(self.login.user.as_deref(), self.login.password.as_deref())?;
            if let Frame::Error(why) = reply {
                return Err(io::Error::other(format!("AUTH failed: {why}")));
            }
            self.open.insert(at.clone(), client);
        }
        Ok(self.open.get_mut(at).expect("it has just been put there"))
    }

    /// Sends one command and returns its reply, which may be an error reply.
    pub(super) fn call(&mut self, at: &Endpoint, command: impl AsRef<str>) -> Result<Frame> {
        self.call_argv(at, argv(command))
    }

    /// Like `call`, for binary arguments.
    pub(super) fn call_argv(&mut self, at: &Endpoint, command: Argv) -> Result<Frame> {
        let [reply] = self.round(vec![(at.clone(), command)]).try_into().expect("one reply for one command");
        reply.map_err(|error| error.for_node(at))
    }

    /// Sends one command, and fails on an error reply.
    pub(super) fn must(&mut self, at: &Endpoint, command: impl AsRef<str>) -> Result<Frame> {
        match self.call(at, command.as_ref())? {
            Frame::Error(why) => bail!("{at} refuses `{}`: {why}", command.as_ref()),
            reply => Ok(reply),
        }
    }

    /// Sends one command and returns its reply as text.
    pub(super) fn text(&mut self, at: &Endpoint, command: &str) -> Result<String> {
        Ok(crate::cli::text(&self.must(at, command)?))
    }

    /// Runs commands in one database of a node, then selects database 0 again.
    pub(super) fn call_in(&mut self, at: &Endpoint, db: u32, commands: Vec<Argv>) -> Result<Vec<Frame>> {
        if db != 0 {
            self.must(at, format!("SELECT {db}"))?;
        }
        let replies = self.round(commands.into_iter().map(|command| (at.clone(), command)).collect());
        // No `SELECT 0` is needed after an I/O error: the next connection starts in database 0.
        let replies = replies.into_iter().collect::<Result<_, _>>().map_err(|error| error.for_node(at))?;
        if db != 0 {
            self.must(at, "SELECT 0")?;
        }
        Ok(replies)
    }

    /// Pipelines commands to several nodes, which then work in parallel. Returns the replies in the order of
    /// the commands. A broken connection is reopened on its next use, but no command is sent again.
    pub(super) fn round(&mut self, commands: Vec<(Endpoint, Argv)>) -> Vec<Result<Frame, LinkError>> {
        let mut broken = BTreeMap::new();
        let mut used = BTreeSet::new();
        for (at, command) in &commands {
            if broken.contains_key(at) {
                continue;
            }
            match self.client(at) {
                Ok(client) => {
                    client.queue(command);
                    used.insert(at.clone());
                }
                Err(error) => {
                    broken.insert(at.clone(), LinkError::Unsent(describe(&error)));
                }
            }
        }
        for at in &used {
            if let Some(client) = self.open.get_mut(at)
                && let Err(error) = client.flush()
            {
                broken.insert(at.clone(), LinkError::Unanswered(describe(&error)));
            }
        }
        let mut replies = Vec::with_capacity(commands.len());
        for (at, _) in &commands {
            if let Some(error) = broken.get(at) {
                replies.push(Err(error.clone()));
                continue;
            }
            let reply = self.open.get_mut(at).expect("a command was sent to it").next_reply();
            let reply = reply.map_err(|error| LinkError::Unanswered(describe(&error)));
            if let Err(error) = &reply {
                broken.insert(at.clone(), error.clone());
            }
            replies.push(reply);
        }
        for at in broken.keys() {
            self.open.remove(at);
        }
        replies
    }
}

/// The text of an error. Unix would report a read timeout as "Resource temporarily unavailable".
fn describe(error: &io::Error) -> String {
    if error.kind() == io::ErrorKind::WouldBlock { "Timed out".into() } else { reason(error) }
}

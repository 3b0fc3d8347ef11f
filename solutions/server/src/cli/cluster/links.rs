use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::time::Duration;

use core_types::{Endpoint, Frame};

use super::super::args::Login;
use super::super::client::Client;
use super::super::stream;
use super::args::Moving;
use super::console::Failure;
use crate::reason;

/// A command name and its arguments.
pub(super) type Argv = Vec<Vec<u8>>;

/// Splits a command at spaces.
pub(super) fn argv(text: impl AsRef<str>) -> Argv {
    text.as_ref().split(' ').map(|arg| arg.as_bytes().to_vec()).collect()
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

    fn client(&mut self, at: &Endpoint) -> io::Result<&mut Client> {
        if !self.open.contains_key(at) {
            let stream = stream::tcp(&at.host, at.port, self.connect_timeout)?;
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
    pub(super) fn call(&mut self, at: &Endpoint, command: impl AsRef<str>) -> Result<Frame, Failure> {
        self.call_argv(at, argv(command))
    }

    /// Like `call`, for binary arguments.
    pub(super) fn call_argv(&mut self, at: &Endpoint, command: Argv) -> Result<Frame, Failure> {
        let [reply] = self.round(vec![(at.clone(), command)]).try_into().expect("one reply for one command");
        reply.map_err(|error| unreachable_text(at, &error).into())
    }

    /// Sends one command, and fails on an error reply.
    pub(super) fn must(&mut self, at: &Endpoint, command: impl AsRef<str>) -> Result<Frame, Failure> {
        match self.call(at, command.as_ref())? {
            Frame::Error(why) => Err(format!("{at} refuses `{}`: {why}", command.as_ref()).into()),
            reply => Ok(reply),
        }
    }

    /// Sends one command and returns its reply as text.
    pub(super) fn text(&mut self, at: &Endpoint, command: &str) -> Result<String, Failure> {
        let reply = self.must(at, command)?;
        Ok(String::from_utf8_lossy(reply.as_bytes().unwrap_or_default()).into_owned())
    }

    /// Runs commands in one database of a node, then selects database 0 again.
    pub(super) fn call_in(
        &mut self,
        at: &Endpoint,
        db: u32,
        commands: Vec<Argv>,
    ) -> Result<Vec<Frame>, Failure> {
        if db != 0 {
            self.must(at, format!("SELECT {db}"))?;
        }
        let replies = self.round(commands.into_iter().map(|command| (at.clone(), command)).collect());
        // No `SELECT 0` is needed after an I/O error: the next connection starts in database 0.
        let replies =
            replies.into_iter().collect::<io::Result<_>>().map_err(|error| unreachable_text(at, &error))?;
        if db != 0 {
            self.must(at, "SELECT 0")?;
        }
        Ok(replies)
    }

    /// Pipelines commands to several nodes, which then work in parallel. Returns the replies in the order of
    /// the commands. A broken connection is reopened on its next use.
    pub(super) fn round(&mut self, commands: Vec<(Endpoint, Argv)>) -> Vec<io::Result<Frame>> {
        let mut broken: BTreeMap<Endpoint, (io::ErrorKind, String)> = BTreeMap::new();
        let mut used = BTreeSet::new();
        let note = |broken: &mut BTreeMap<_, _>, at: &Endpoint, error: &io::Error| {
            broken.insert(at.clone(), (error.kind(), error.to_string()));
        };
        for (at, command) in &commands {
            if broken.contains_key(at) {
                continue;
            }
            match self.client(at) {
                Ok(client) => {
                    client.queue(command);
                    used.insert(at.clone());
                }
                Err(error) => note(&mut broken, at, &error),
            }
        }
        for at in &used {
            if let Some(client) = self.open.get_mut(at)
                && let Err(error) = client.flush()
            {
                note(&mut broken, at, &error);
            }
        }
        let mut replies = Vec::with_capacity(commands.len());
        for (at, _) in &commands {
            if let Some((kind, text)) = broken.get(at) {
                replies.push(Err(io::Error::new(*kind, text.clone())));
                continue;
            }
            let reply = self.open.get_mut(at).expect("a command was sent to it").next_reply();
            if let Err(error) = &reply {
                note(&mut broken, at, error);
            }
            replies.push(reply);
        }
        for at in broken.keys() {
            self.open.remove(at);
        }
        replies
    }
}

/// The error message for a node that cannot be reached.
pub(super) fn unreachable_text(at: &Endpoint, error: &io::Error) -> String {
    match error.kind() {
        // The command was sent, but the read timed out.
        io::ErrorKind::WouldBlock => format!("No answer from Redis at {at}"),
        _ => format!("Could not connect to Redis at {at}: {}", reason(error)),
    }
}

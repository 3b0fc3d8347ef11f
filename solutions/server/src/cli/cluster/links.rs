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

/// A command as its words.
pub(super) type Words = Vec<Vec<u8>>;

/// The words of a text, split at blanks.
pub(super) fn words(text: impl AsRef<str>) -> Words {
    text.as_ref().split(' ').map(|word| word.as_bytes().to_vec()).collect()
}

/// A connection to each node that was spoken to.
pub(super) struct Links {
    /// How we log in, and so do those who log in in our place (`MIGRATE`).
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
            // A node that moves keys answers when it is done.
            let patience = Duration::from_millis(self.moving.timeout) + Duration::from_secs(5);
            stream.set_read_timeout(Some(patience))?;
            let mut client = Client::new(stream);
            let reply = client.log_in(self.login.user.as_deref(), self.login.password.as_deref())?;
            if let Frame::Error(why) = reply {
                return Err(io::Error::other(format!("AUTH failed: {why}")));
            }
            self.open.insert(at.clone(), client);
        }
        Ok(self.open.get_mut(at).expect("it has just been put there"))
    }

    /// One command and its reply, which may be an error.
    pub(super) fn call(&mut self, at: &Endpoint, command: impl AsRef<str>) -> Result<Frame, Failure> {
        self.call_words(at, words(command))
    }

    /// The same for a command whose words may be any bytes.
    pub(super) fn call_words(&mut self, at: &Endpoint, command: Words) -> Result<Frame, Failure> {
        let [reply] = self.round(vec![(at.clone(), command)]).try_into().expect("one reply for one command");
        reply.map_err(|error| unreachable_text(at, &error).into())
    }

    /// One command that has to succeed.
    pub(super) fn must(&mut self, at: &Endpoint, command: impl AsRef<str>) -> Result<Frame, Failure> {
        match self.call(at, command.as_ref())? {
            Frame::Error(why) => Err(format!("{at} refuses `{}`: {why}", command.as_ref()).into()),
            reply => Ok(reply),
        }
    }

    /// One command whose reply is a text.
    pub(super) fn text(&mut self, at: &Endpoint, command: &str) -> Result<String, Failure> {
        let reply = self.must(at, command)?;
        Ok(String::from_utf8_lossy(reply.as_bytes().unwrap_or_default()).into_owned())
    }

    /// Commands for one database of a node, and their replies. Afterwards the connection is in database 0
    /// again.
    pub(super) fn call_in(
        &mut self,
        at: &Endpoint,
        db: u32,
        commands: Vec<Words>,
    ) -> Result<Vec<Frame>, Failure> {
        if db != 0 {
            self.must(at, format!("SELECT {db}"))?;
        }
        let replies = self.round(commands.into_iter().map(|command| (at.clone(), command)).collect());
        // A connection that broke is opened anew, in database 0.
        let replies =
            replies.into_iter().collect::<io::Result<_>>().map_err(|error| unreachable_text(at, &error))?;
        if db != 0 {
            self.must(at, "SELECT 0")?;
        }
        Ok(replies)
    }

    /// Many commands at once: each node gets all of its own in one piece and works while the others do, too.
    /// The replies are in the order of the commands. A connection that breaks is made anew the next time.
    pub(super) fn round(&mut self, commands: Vec<(Endpoint, Words)>) -> Vec<io::Result<Frame>> {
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

/// That a node cannot be talked to.
pub(super) fn unreachable_text(at: &Endpoint, error: &io::Error) -> String {
    match error.kind() {
        // It took the command, and then our patience came to its end.
        io::ErrorKind::WouldBlock => format!("No answer from Redis at {at}"),
        _ => format!("Could not connect to Redis at {at}: {}", reason(error)),
    }
}

//! Runs the user's commands, and reconnects between them.
//!
//! A connection that breaks after a command was sent does not reveal whether the command ran. So the session
//! looks for closed connections *before* it sends, and sends again only after `MOVED` or `ASK`.

mod exchange;
mod routing;
mod state;

use std::collections::BTreeMap;

use core_types::{Endpoint, Frame};

use super::client::Client;
use super::cluster_routing::ClusterRouting;
use super::connection::Connection;
use super::docs::Docs;
use super::interrupt::Interrupt;
use super::output;
use super::settings::Settings;
use crate::clock::{pause, seconds};
use crate::reason;
use exchange::Outcome;
use state::Transaction;

/// A client session that survives reconnects. In cluster mode it spans several servers.
pub(super) struct Session {
    pub(super) settings: Settings,
    pub(super) interrupt: Interrupt,
    /// The last command was ended by Ctrl-C.
    interrupted: bool,
    /// Print redirections. Off for a single command, whose output must be only its reply.
    pub(super) print_redirects: bool,
    /// Counts connections and logins. After either, a server may accept a request that it has refused.
    pub(super) logins: u64,
    /// The server that got the last command. It also gets the next one, unless the slot table says otherwise.
    here: Endpoint,
    connections: BTreeMap<Endpoint, Connection>,
    cluster_routing: Option<ClusterRouting>,
    transaction: Transaction,
    /// The connection that carried the last command is gone.
    has_lost_connection: bool,
    /// `MONITOR` or a subscription has lost its reader. It would never have ended, so no command follows it.
    has_abandoned_stream: bool,
    /// An attempt to connect has failed since the last call of [`Session::take_unreachable`].
    has_failed_to_connect: bool,
}

impl Session {
    pub(super) fn new(settings: Settings) -> Session {
        let here = settings.start.clone();
        Session {
            cluster_routing: settings.cluster_mode.then(|| ClusterRouting::new(here.clone())),
            settings,
            interrupt: Interrupt::default(),
            interrupted: false,
            print_redirects: false,
            logins: 0,
            here,
            connections: BTreeMap::new(),
            transaction: Transaction::default(),
            has_lost_connection: false,
            has_abandoned_stream: false,
            has_failed_to_connect: false,
        }
    }

    /// The prompt, which shows the server, the database and the state of the transaction.
    pub(super) fn prompt(&self) -> String {
        let server = match self.connections.get(&self.here).map(|connection| connection.db) {
            None => "not connected".into(),
            Some(0) => self.settings.show(&self.here),
            Some(db) => format!("{}[{db}]", self.settings.show(&self.here)),
        };
        format!("{server}{}> ", self.transaction.label())
    }

    /// Connects to another server, dropping all connections, the transaction and the slot table.
    pub(super) fn go_to(&mut self, address: Endpoint) -> bool {
        self.connections.clear();
        self.transaction = Transaction::default();
        self.has_lost_connection = false;
        self.settings.socket = None;
        self.cluster_routing = self.settings.cluster_mode.then(|| ClusterRouting::new(address.clone()));
        self.here = address;
        self.connect()
    }

    /// Connects if necessary. If the server is unreachable, prints an error and returns false.
    pub(super) fn connect(&mut self) -> bool {
        let connected = self.connect_to(&self.here.clone());
        if let Err(error) = &connected {
            errln!("Could not connect to Redis at {}: {}", self.settings.show(&self.here), reason(error));
            self.has_failed_to_connect = true;
        }
        connected.is_ok()
    }

    /// Whether a server was unreachable since the last call, and no other one has taken its place.
    pub(super) fn take_unreachable(&mut self) -> bool {
        std::mem::take(&mut self.has_failed_to_connect) && !self.connections.contains_key(&self.here)
    }

    fn connect_to(&mut self, address: &Endpoint) -> std::io::Result<()> {
        if !self.connections.contains_key(address) {
            self.connections.insert(address.clone(), Connection::open(address, &self.settings)?);
            self.logins += 1;
        }
        Ok(())
    }

    /// Drops a connection, and aborts the transaction if it depends on that connection.
    fn disconnect(&mut self, address: &Endpoint) {
        self.connections.remove(address);
        self.has_lost_connection |= *address == self.here;
        self.transaction.connection_lost(address);
    }

    fn disconnect_if(&mut self, condition: impl Fn(&Endpoint, &mut Client) -> bool) {
        let addresses = self.connections.iter_mut().filter_map(|(address, connection)| {
            condition(address, &mut connection.client).then(|| address.clone())
        });
        for address in addresses.collect::<Vec<_>>() {
            self.disconnect(&address);
        }
    }

    /// Connects and returns the connection. If that or the handshake fails, prints an error and returns
    /// `None`, because a tool would otherwise read or write as the wrong user, or in the wrong database.
    pub(super) fn into_client(mut self) -> Option<Client> {
        self.connect();
        let connection = self.connections.remove(&self.here)?;
        connection.is_ready.then_some(connection.client)
    }

    /// Runs the command of the command line as often as `-r` says, or until nobody reads the replies. So
    /// `-r 60 -i 1 INFO | grep -q …` ends soon after the match.
    pub(super) fn poll(&mut self, command: &[Vec<u8>]) -> bool {
        let times = self.settings.repeat;
        // After another output error, such as a full disk, only an endless repetition has to be ended.
        self.repeat_unless(command, times, || {
            output::has_lost_reader() || (times.is_none() && !output::is_open())
        })
    }

    /// Runs a line such as `3 INCR n`. It is part of a script, so it needs no reader.
    pub(super) fn repeat(&mut self, command: &[Vec<u8>], times: u32) -> bool {
        self.repeat_unless(command, Some(times.into()), || false)
    }

    /// Repeats a command at the interval of `-i`. Returns false if it fails, is interrupted, or is cut short
    /// by `must_stop`.
    fn repeat_unless(
        &mut self,
        command: &[Vec<u8>],
        times: Option<u64>,
        must_stop: impl Fn() -> bool,
    ) -> bool {
        let mut done = 0;
        while times.is_none_or(|times| done < times) {
            if done > 0 {
                if must_stop() {
                    return false;
                }
                pause(seconds(self.settings.interval));
            }
            if !self.run(command) || self.interrupted {
                return false;
            }
            done += 1;
        }
        true
    }

    /// Runs one command and prints the reply. Returns false if the command was not sent or got no reply, or
    /// for an error reply under `-e`.
    fn run(&mut self, command: &[Vec<u8>]) -> bool {
        if self.has_abandoned_stream {
            return false;
        }
        self.interrupted = false;
        self.disconnect_if(|_, client| client.is_closed());
        let outcome = self.intercept(command).unwrap_or_else(|| self.route(command));
        let succeeded = match outcome {
            Outcome::Reply(reply) => {
                let succeeded = self.show_reply(command, &reply);
                self.remember(command, &reply);
                succeeded
            }
            Outcome::Finished => true,
            Outcome::NotSent | Outcome::Lost => {
                self.remember_failure(command);
                false
            }
        };
        if self.interrupted {
            // Ctrl-C has closed the connection. Reconnect for the prompt.
            self.connect();
        }
        succeeded
    }

    /// Fetches `COMMAND DOCS`. The result is empty if there is no connection or the server refuses, and
    /// inside `MULTI`, where the request would become part of the transaction.
    pub(super) fn fetch_docs(&mut self) -> Docs {
        let connection = self.connections.get_mut(&self.here).filter(|_| !self.transaction.is_in_multi());
        let reply = connection.map(|connection| connection.client.call(&["COMMAND", "DOCS"]));
        Docs::read(&reply.unwrap_or(Ok(Frame::Null)).unwrap_or_else(|_| {
            self.disconnect(&self.here.clone());
            Frame::Null
        }))
    }
}

//! Tracks the state that a server keeps for each connection.
//!
//! A new connection can restore the login, the database and the protocol. It cannot restore a transaction, or
//! the offset that `WAIT` waits for, so the session refuses the commands that depend on those.

use std::collections::BTreeSet;

use core_types::{Endpoint, Frame, Protocol};

use super::{Outcome, Session};
use crate::cli::reply_mode::is_queued;

const CONNECTION_LOST: &str = "its connection was lost";

/// A transaction, from the first `WATCH` or `MULTI` to its end.
#[derive(Default)]
pub(super) struct Transaction {
    /// The servers that have accepted `WATCH` or `MULTI`.
    servers: BTreeSet<Endpoint>,
    /// The commands since `MULTI`, or `None` before it.
    queued: Option<Vec<Vec<Vec<u8>>>>,
    /// Why the transaction cannot continue. Its remaining commands, which may already have been pasted, are
    /// refused until the user ends it.
    abort_reason: Option<&'static str>,
}

impl Transaction {
    pub(super) fn is_in_multi(&self) -> bool {
        self.queued.is_some()
    }

    /// What the prompt shows.
    pub(super) fn label(&self) -> &'static str {
        match self.abort_reason {
            Some(_) => "(aborted)",
            None if self.is_in_multi() => "(TX)",
            None => "",
        }
    }

    pub(super) fn connection_lost(&mut self, address: &Endpoint) {
        if self.servers.remove(address) {
            self.abort_reason = Some(CONNECTION_LOST);
        }
    }
}

impl Session {
    /// Handles a command that must not reach the server. Returns `None` for all others.
    pub(super) fn intercept(&mut self, command: &[Vec<u8>]) -> Option<Outcome> {
        let name = command[0].to_ascii_lowercase();
        if name == b"multi" && self.transaction.servers.iter().any(|server| *server != self.here) {
            self.transaction.abort_reason = Some("it watches a key on another node");
        }
        let is_in_multi = self.transaction.is_in_multi();
        match (name.as_slice(), self.transaction.abort_reason) {
            (b"wait" | b"waitaof", None) if self.has_lost_connection => {
                errln!("Error: The connection was lost, so its writes can no longer be confirmed.");
            }
            (_, None) | (b"reset", _) => return None,
            (b"discard" | b"unwatch", _) if name == b"discard" || !is_in_multi => {
                self.abandon_transaction();
                return Some(Outcome::Reply(Frame::Simple("OK".into())));
            }
            (_, Some(reason)) => {
                errln!("Error: The transaction was aborted, because {reason}.");
                if name != b"exec" {
                    errln!("This command was not sent. DISCARD ends the transaction.");
                }
            }
        }
        Some(Outcome::NotSent)
    }

    /// Updates the state after a command that got no reply.
    pub(super) fn remember_failure(&mut self, command: &[Vec<u8>]) {
        match command[0].to_ascii_lowercase().as_slice() {
            b"exec" | b"discard" | b"reset" => self.abandon_transaction(),
            name @ (b"multi" | b"watch") => {
                self.transaction.abort_reason.get_or_insert(CONNECTION_LOST);
                if name == b"multi" {
                    self.transaction.queued = Some(Vec::new());
                }
            }
            _ => {}
        }
    }

    /// Updates the state after a reply.
    pub(super) fn remember(&mut self, command: &[Vec<u8>], reply: &Frame) {
        let name = command[0].to_ascii_lowercase();
        match (name.as_slice(), &mut self.transaction.queued) {
            (_, Some(queued)) if is_queued(reply) => queued.push(command.to_vec()),
            // Even an error reply to `EXEC` ends the transaction.
            (b"exec", Some(queued)) => {
                let queued = std::mem::take(queued);
                self.end_transaction();
                if let Frame::Array(replies) = reply {
                    queued.iter().zip(replies).for_each(|(command, reply)| self.remember(command, reply));
                }
            }
            _ if matches!(reply, Frame::Error(_)) => {}
            (b"multi" | b"watch", queued) => {
                *queued = (name == b"multi").then(Vec::new);
                self.transaction.servers.insert(self.here.clone());
                // Ctrl-C can close the connection just as the reply arrives.
                if self.interrupted {
                    self.transaction.connection_lost(&self.here);
                }
            }
            (b"discard" | b"unwatch", _) => self.end_transaction(),
            (b"quit", _) => self.disconnect(&self.here.clone()),
            _ => self.remember_settings(&name, &command[1..]),
        }
    }

    /// Forgets a transaction that the current server has ended.
    fn end_transaction(&mut self) {
        self.transaction.servers.remove(&self.here);
        self.abandon_transaction();
    }

    /// Forgets the transaction, and closes its connections so that the servers forget it too.
    fn abandon_transaction(&mut self) {
        for server in std::mem::take(&mut self.transaction).servers {
            self.disconnect(&server);
        }
    }

    /// Records what a successful command has changed, for the handshake of later connections.
    fn remember_settings(&mut self, name: &[u8], args: &[Vec<u8>]) {
        match (name, args) {
            (b"select", [db]) => self.remember_db(text(db).parse().unwrap_or(self.settings.db)),
            (b"auth", [password]) => self.remember_login(None, password),
            (b"auth", [user, password]) => self.remember_login(Some(user), password),
            (b"hello", [version, options @ ..]) => {
                self.settings.protocol =
                    Some(if version == b"3" { Protocol::Resp3 } else { Protocol::Resp2 });
                if let Some((user, password)) = login_of_hello(options) {
                    self.remember_login(Some(user), password);
                }
            }
            (b"reset", _) => {
                self.end_transaction();
                self.remember_db(0);
                (self.settings.user, self.settings.password, self.settings.protocol) = (None, None, None);
            }
            _ => return,
        }
        // Connections to other nodes still have the old settings.
        let here = self.here.clone();
        self.disconnect_if(|address, _| *address != here);
    }

    fn remember_db(&mut self, db: u64) {
        self.settings.db = db;
        if let Some(connection) = self.connections.get_mut(&self.here) {
            connection.db = db;
        }
    }

    fn remember_login(&mut self, user: Option<&[u8]>, password: &[u8]) {
        self.settings.user = user.map(text);
        self.settings.password = Some(text(password));
        self.logins += 1;
        if let Some(connection) = self.connections.get_mut(&self.here)
            && !connection.is_ready
            && connection.finish_handshake(&self.settings).is_err()
        {
            self.disconnect(&self.here.clone());
        }
    }
}

/// Finds the user and the password in `[AUTH user password] [SETNAME name]`, which may come in either order.
fn login_of_hello(options: &[Vec<u8>]) -> Option<(&[u8], &[u8])> {
    match options {
        [option, user, password, ..] if option.eq_ignore_ascii_case(b"auth") => Some((user, password)),
        [_setname, _name, rest @ ..] => login_of_hello(rest),
        _ => None,
    }
}

fn text(bytes: &[u8]) -> String {
    String::from_utf8_lossy(bytes).into_owned()
}

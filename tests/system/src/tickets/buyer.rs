//! A client that buys tickets, and follows `MOVED` as `redis-cli -c` does.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;

use core_types::Frame;
use supervisor::client::Connection;

/// During a failover, two nodes may redirect to each other.
const MAX_REDIRECTIONS: usize = 3;

/// A ticket that a client has received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sale {
    /// The ticket's number.
    pub ticket: i64,
    /// The port of the node that sold it.
    pub seller: u16,
}

/// A client with one connection to each node that it has asked.
#[derive(Debug)]
pub struct Buyer {
    connections: BTreeMap<u16, Connection>,
    timeout: Duration,
    /// How many replicas must confirm a ticket.
    replicas: i64,
}

impl Buyer {
    /// A client that waits up to `timeout` for each reply.
    pub fn new(timeout: Duration) -> Buyer {
        Buyer { connections: BTreeMap::new(), timeout, replicas: 0 }
    }

    /// Like [`Buyer::new`], but a ticket counts only once `WAIT` has reported this many replicas.
    pub fn with_wait(timeout: Duration, replicas: i64) -> Buyer {
        Buyer { replicas, ..Buyer::new(timeout) }
    }

    /// Buys one ticket, beginning at the node on `port`.
    pub fn buy(&mut self, mut port: u16) -> io::Result<Sale> {
        for _ in 0..=MAX_REDIRECTIONS {
            match self.ask(port, "INCR tickets")? {
                Frame::Integer(ticket) => {
                    if self.replicas > 0 {
                        self.wait_for_replicas(port)?;
                    }
                    return Ok(Sale { ticket, seller: port });
                }
                reply => port = moved_to(&reply).ok_or_else(|| io::Error::other(format!("{reply:?}")))?,
            }
        }
        Err(io::Error::other("too many redirections"))
    }

    fn wait_for_replicas(&mut self, port: u16) -> io::Result<()> {
        match self.ask(port, &format!("WAIT {} 0", self.replicas))? {
            Frame::Integer(count) if count >= self.replicas => Ok(()),
            reply => Err(io::Error::other(format!("WAIT replied {reply:?}"))),
        }
    }

    fn ask(&mut self, port: u16, command: &str) -> io::Result<Frame> {
        let connection = match self.connections.entry(port) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => {
                entry.insert(Connection::open((Ipv4Addr::LOCALHOST, port), self.timeout)?)
            }
        };
        let reply = connection.ask(command);
        // After a timeout, the late reply would be taken for the reply to the next command.
        if reply.is_err() {
            self.connections.remove(&port);
        }
        Ok(reply?.0)
    }
}

/// The port in a `MOVED` error, or `None` for any other reply.
fn moved_to(reply: &Frame) -> Option<u16> {
    let Frame::Error(error) = reply else { return None };
    let (_, port) = error.strip_prefix("MOVED ")?.rsplit_once(':')?;
    port.parse().ok()
}

//! A TCP proxy between a replica and its master, which a test can cut or stall.

use std::io::{Read, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Condvar, Mutex, MutexGuard};

/// Forwards every connection on its port to a local server, until it is dropped.
#[derive(Debug)]
pub struct LinkProxy {
    port: u16,
    shared: Arc<Shared>,
}

#[derive(Debug)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Debug)]
struct State {
    condition: Condition,
    /// The two ends of each connection that is forwarded.
    ends: Vec<TcpStream>,
    /// How many connections have been forwarded.
    forwarded: usize,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Condition {
    Whole,
    /// Connections stay open, but nothing is forwarded, not even a close.
    Pinched,
    /// All connections are closed, including new ones.
    Cut,
    /// The cable has been dropped.
    Removed,
}

impl LinkProxy {
    /// Creates a cable to the server on `port`.
    ///
    /// # Panics
    /// If this machine has no free port.
    pub fn to(port: u16) -> LinkProxy {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
        let here = listener.local_addr().expect("it is bound").port();
        let state = State { condition: Condition::Whole, ends: Vec::new(), forwarded: 0 };
        let shared = Arc::new(Shared { state: Mutex::new(state), changed: Condvar::new() });
        let worker = Arc::clone(&shared);
        std::thread::spawn(move || {
            for near in listener.incoming().flatten() {
                if worker.state().condition == Condition::Removed {
                    return;
                }
                worker.forward(near, port);
            }
        });
        LinkProxy { port: here, shared }
    }

    /// The port that the cable listens on.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// How many connections the cable has forwarded.
    pub fn forwarded(&self) -> usize {
        self.shared.state().forwarded
    }

    /// Closes all connections, and rejects new ones.
    pub fn cut(&self) {
        self.shared.set_condition(Condition::Cut);
    }

    /// Keeps the connections open, but holds back all data.
    pub fn pinch(&self) {
        self.shared.set_condition(Condition::Pinched);
    }

    /// Resumes forwarding, including the data held back by [`pinch`](LinkProxy::pinch).
    pub fn repair(&self) {
        self.shared.set_condition(Condition::Whole);
    }
}

impl Drop for LinkProxy {
    fn drop(&mut self) {
        self.shared.set_condition(Condition::Removed);
        // Wake the accepting thread so that it exits.
        let _ = TcpStream::connect(("127.0.0.1", self.port));
    }
}

impl Shared {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().expect("no thread panics while it holds this")
    }

    fn set_condition(&self, condition: Condition) {
        let mut state = self.state();
        state.condition = condition;
        if matches!(condition, Condition::Cut | Condition::Removed) {
            for end in state.ends.drain(..) {
                let _ = end.shutdown(Shutdown::Both);
            }
        }
        self.changed.notify_all();
    }

    /// Forwards a new connection, unless the cable is cut or the server is down.
    fn forward(self: &Arc<Shared>, near: TcpStream, port: u16) -> Option<()> {
        let far = TcpStream::connect(("127.0.0.1", port)).ok()?;
        for stream in [&near, &far] {
            stream.set_nodelay(true).ok()?;
        }
        let mut state = self.state();
        if state.condition == Condition::Cut {
            return None;
        }
        state.forwarded += 1;
        state.ends.extend([near.try_clone().ok()?, far.try_clone().ok()?]);
        drop(state);
        let directions = [(near.try_clone().ok()?, far.try_clone().ok()?), (far, near)];
        for (from, to) in directions {
            let shared = Arc::clone(self);
            std::thread::spawn(move || {
                let _ = shared.pump(&from, &to);
                // When one end closes, close the other too.
                let _ = from.shutdown(Shutdown::Both);
                let _ = to.shutdown(Shutdown::Both);
            });
        }
        Some(())
    }

    fn pump(&self, mut from: &TcpStream, mut to: &TcpStream) -> std::io::Result<()> {
        let mut chunk = [0; 16 * 1024];
        loop {
            let count = from.read(&mut chunk)?;
            let mut state = self.state();
            while state.condition == Condition::Pinched {
                state = self.changed.wait(state).expect("no thread panics while it holds this");
            }
            drop(state);
            if count == 0 {
                return Ok(());
            }
            // After a cut, both sockets are shut down and this write fails.
            to.write_all(&chunk[..count])?;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Client, Kind, Server};

    #[test]
    fn a_relayed_connection_can_be_stalled_cut_and_repaired() {
        let server = Server::start(Kind::Ours, &[]);
        let link_proxy = LinkProxy::to(server.port());
        let mut client = Client::connect(link_proxy.port()).expect("it listens");
        let pong = core_types::Frame::Simple("PONG".into());
        assert_eq!(client.run("PING"), pong);
        link_proxy.pinch();
        client.send(b"PING\r\n").expect("it is taken");
        assert!(client.is_silent());
        link_proxy.repair();
        assert_eq!(client.next_reply().expect("the answer of before"), pong);
        link_proxy.cut();
        assert!(client.try_call(&["PING"]).is_err(), "the connection has ended");
        let refused = Client::connect(link_proxy.port()).and_then(|mut client| client.try_call(&["PING"]));
        assert!(refused.is_err(), "nothing comes through");
        link_proxy.repair();
        let mut client = Client::connect(link_proxy.port()).expect("it listens");
        assert_eq!(client.run("PING"), pong);
        assert_eq!(link_proxy.forwarded(), 2);
    }
}

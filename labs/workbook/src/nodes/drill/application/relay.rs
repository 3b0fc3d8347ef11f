//! A TCP proxy in front of a master, which can lose the reply to one write.
//!
//! It does not parse commands. It asks the master whether the key exists yet, so it loses the right reply
//! however the library writes: with `INCR`, `INCRBY`, a transaction or a script.

use std::io::{self, Read, Write};
use std::net::{Ipv4Addr, Shutdown, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, OnceLock};
use std::thread::{self, JoinHandle};

use crate::nodes::talk;

/// Forwards connections until it is dropped.
pub(super) struct Relay {
    port: u16,
    state: Arc<State>,
    acceptor: Option<JoinHandle<()>>,
}

#[derive(Default)]
struct State {
    master_port: u16,
    /// The key whose write gets no reply.
    key: OnceLock<String>,
    has_lost_reply: AtomicBool,
    is_closed: AtomicBool,
}

impl Relay {
    pub(super) fn start(port: u16, master_port: u16) -> io::Result<Relay> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port))?;
        let state = Arc::new(State { master_port, ..State::default() });
        let shared = Arc::clone(&state);
        let acceptor = thread::spawn(move || {
            for client in listener.incoming().take_while(|_| !shared.is_closed.load(SeqCst)).flatten() {
                let state = Arc::clone(&shared);
                thread::spawn(move || state.forward(&client));
            }
        });
        Ok(Relay { port, state, acceptor: Some(acceptor) })
    }

    /// Closes the connection that creates `key`, instead of forwarding the reply. This happens only once.
    pub(super) fn lose_reply_to(&self, key: String) {
        self.state.key.get_or_init(|| key);
    }

    pub(super) fn has_lost_reply(&self) -> bool {
        self.state.has_lost_reply.load(SeqCst)
    }
}

impl Drop for Relay {
    /// Frees the port for the next fault's node. The connections end when the master is stopped.
    fn drop(&mut self) {
        self.state.is_closed.store(true, SeqCst);
        if TcpStream::connect((Ipv4Addr::LOCALHOST, self.port)).is_ok() {
            self.acceptor.take().map(JoinHandle::join);
        }
    }
}

impl State {
    fn forward(&self, client: &TcpStream) -> io::Result<()> {
        let master = &TcpStream::connect((Ipv4Addr::LOCALHOST, self.master_port))?;
        // Replicas and sentinels connect through the relay too, but never send the key.
        let has_sent_key = AtomicBool::new(false);
        let inspect_request = |bytes: &[u8]| {
            let is_in_request = |key: &String| bytes.windows(key.len()).any(|part| part == key.as_bytes());
            has_sent_key.fetch_or(self.key.get().is_some_and(is_in_request), SeqCst);
            true
        };
        thread::scope(|scope| {
            scope.spawn(|| copy_while(client, master, inspect_request));
            copy_while(master, client, |_| !(has_sent_key.load(SeqCst) && self.takes_reply()));
        });
        Ok(())
    }

    /// True once: at the first call after the key has been written.
    fn takes_reply(&self) -> bool {
        let exists = |key| talk::request(self.master_port, &[&format!("EXISTS {key}")]);
        let is_written = self.key.get().is_some_and(|key| exists(key).is_ok_and(|count| count == "1"));
        is_written && !self.has_lost_reply.swap(true, SeqCst)
    }
}

/// Copies until one side closes or `accepts` refuses a chunk, and then closes both sides.
fn copy_while(mut from: &TcpStream, mut to: &TcpStream, accepts: impl Fn(&[u8]) -> bool) {
    let _ = to.set_nodelay(true);
    let mut chunk = [0; 16 * 1024];
    while let Ok(length @ 1..) = from.read(&mut chunk) {
        if !accepts(&chunk[..length]) || to.write_all(&chunk[..length]).is_err() {
            break;
        }
    }
    for stream in [from, to] {
        let _ = stream.shutdown(Shutdown::Both);
    }
}

//! A fake master that sends scripted replies, valid or not.

use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use crate::Client;

/// The bytes to send in reply to one command.
pub type Answer = Vec<u8>;

/// Listens on its own port, and runs the same script for every connection.
#[derive(Debug)]
pub struct ScriptedMaster {
    port: u16,
    attempts: Arc<AtomicUsize>,
}

impl ScriptedMaster {
    /// `script` gets each command, joined with spaces, and returns the reply, or `None` to close the
    /// connection. The master runs until the test process ends.
    pub fn start(script: impl Fn(&str) -> Option<Answer> + Send + Sync + 'static) -> ScriptedMaster {
        ScriptedMaster::start_and_hang_up(script, "never")
    }

    /// Like `start`, but closes the connection after replying to a command that starts with `last`.
    pub fn start_and_hang_up(
        script: impl Fn(&str) -> Option<Answer> + Send + Sync + 'static,
        last: &'static str,
    ) -> ScriptedMaster {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
        let port = listener.local_addr().expect("it is bound").port();
        let attempts = Arc::new(AtomicUsize::new(0));
        let counter = Arc::clone(&attempts);
        let script = Arc::new(script);
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                counter.fetch_add(1, Ordering::SeqCst);
                let script = Arc::clone(&script);
                std::thread::spawn(move || serve(stream, &*script, last));
            }
        });
        ScriptedMaster { port, attempts }
    }

    /// The port that the master listens on.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// How many connections the master has accepted.
    pub fn attempts(&self) -> usize {
        self.attempts.load(Ordering::SeqCst)
    }

    /// The replies of a correct master to the handshake. `psync` is the reply to `PSYNC`.
    pub fn handshake(command: &str, psync: &[u8]) -> Option<Answer> {
        let answer: &[u8] = match command.split(' ').next().unwrap_or_default() {
            "PING" => b"+PONG\r\n",
            "REPLCONF" if command.contains("ACK") => b"",
            "REPLCONF" | "AUTH" => b"+OK\r\n",
            "PSYNC" => psync,
            _ => return None,
        };
        Some(answer.to_vec())
    }
}

fn serve(stream: TcpStream, script: &dyn Fn(&str) -> Option<Answer>, last: &str) -> Option<()> {
    let mut peer = Client::over(stream).ok()?;
    loop {
        let command = peer.next_command()?;
        peer.send(&script(&command)?).ok()?;
        if command.starts_with(last) {
            return None;
        }
    }
}

//! A fake master that sends scripted replies, valid or not.

use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

use crate::Client;

/// The bytes to send in reply to one command.
pub type Answer = Vec<u8>;

/// Listens on its own port, and runs the same script for every connection.
#[derive(Debug)]
pub struct FakeMaster {
    port: u16,
    commands: Arc<Mutex<Vec<String>>>,
}

impl FakeMaster {
    /// `script` gets each command, joined with spaces, and returns the reply, or `None` to close the
    /// connection. The master runs until the test process ends.
    pub fn start(script: impl FnMut(&str) -> Option<Answer> + Send + 'static) -> FakeMaster {
        FakeMaster::start_and_hang_up(script, "never")
    }

    /// Like `start`, but closes the connection after replying to a command that starts with `last`.
    pub fn start_and_hang_up(
        script: impl FnMut(&str) -> Option<Answer> + Send + 'static,
        last: &'static str,
    ) -> FakeMaster {
        let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
        let port = listener.local_addr().expect("it is bound").port();
        let master = FakeMaster { port, commands: Arc::default() };
        let (commands, script) = (Arc::clone(&master.commands), Arc::new(Mutex::new(script)));
        let answer = move |command: &str| {
            commands.lock().ok()?.push(command.to_owned());
            script.lock().ok()?(command)
        };
        std::thread::spawn(move || {
            for stream in listener.incoming().flatten() {
                let answer = answer.clone();
                std::thread::spawn(move || serve(stream, &answer, last));
            }
        });
        master
    }

    /// The port that the master listens on.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The commands that contain `text`, from all connections so far.
    pub fn received(&self, text: &str) -> Vec<String> {
        let commands = self.commands.lock().expect("no thread panics while it holds this");
        commands.iter().filter(|command| command.contains(text)).cloned().collect()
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

use std::io::{self, BufRead, ErrorKind, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::Duration;

use core_types::{Frame, show_bytes};
use supervisor::client::{Connection, read_frame};

use crate::reply::{info_field, ok, text_of};
use crate::wait::Deadline;

/// Sends one command to a local port on a new connection. Returns `None` if there is no reply.
pub fn ask(port: u16, command: &str) -> Option<Frame> {
    Client::connect(port).ok()?.try_call(&words(command)).ok()
}

/// True if the program on this port has finished loading and replies, even with an error.
pub(crate) fn serves(port: u16) -> bool {
    ask(port, "PING").is_some_and(|reply| !matches!(reply, Frame::Error(text) if text.starts_with("LOADING")))
}

/// Splits a command at spaces.
pub fn words(command: &str) -> Vec<Vec<u8>> {
    command.split(' ').map(|word| word.as_bytes().to_vec()).collect()
}

/// A test client that can also send malformed input, and return the raw bytes of a reply.
#[derive(Debug)]
pub struct Client(Connection);

impl Client {
    /// The timeout of one read or write.
    const TIMEOUT: Duration = Duration::from_secs(60);

    /// The timeout of a whole reply, even while bytes keep arriving.
    const REPLY_TIMEOUT: Duration = Duration::from_secs(300);

    /// Connects to a server of this machine.
    pub fn connect(port: u16) -> io::Result<Client> {
        Connection::open((Ipv4Addr::LOCALHOST, port), Client::TIMEOUT).map(Client)
    }

    /// Uses an existing connection, such as one that the test has accepted.
    pub fn over(stream: TcpStream) -> io::Result<Client> {
        Connection::over(stream, Client::TIMEOUT).map(Client)
    }

    /// The port at this end of the connection.
    pub fn local_port(&self) -> u16 {
        self.0.socket.get_ref().local_addr().expect("it is connected").port()
    }

    /// Sends a command and waits for its reply.
    ///
    /// # Panics
    /// If the connection breaks.
    pub fn call<A: AsRef<[u8]>>(&mut self, command: &[A]) -> Frame {
        self.try_call(command).expect("the server answers")
    }

    /// Like `call`, for a command that is split at spaces.
    pub fn run(&mut self, command: &str) -> Frame {
        self.call(&words(command))
    }

    /// Runs a command that must answer `OK`.
    pub fn ok(&mut self, command: &str) {
        assert_eq!(self.run(command), ok(), "{command}");
    }

    /// Runs a command that must answer with text.
    pub fn text(&mut self, command: &str) -> String {
        text_of(&self.run(command)).trim_end().to_owned()
    }

    /// Runs a command that must answer with a number.
    pub fn integer(&mut self, command: &str) -> i64 {
        match self.run(command) {
            Frame::Integer(number) => number,
            other => panic!("{command}: {other:?}"),
        }
    }

    /// Sets a key to any bytes, and returns the reply.
    pub fn set(&mut self, key: &str, value: &[u8]) -> Frame {
        self.call(&[b"SET".as_slice(), key.as_bytes(), value])
    }

    /// Sends a command and waits for its reply, or for the connection's end.
    pub fn try_call<A: AsRef<[u8]>>(&mut self, command: &[A]) -> io::Result<Frame> {
        self.send_command(command)?;
        self.next_reply()
    }

    /// Sends a command without waiting for its reply.
    pub fn send_command<A: AsRef<[u8]>>(&mut self, command: &[A]) -> io::Result<()> {
        self.0.send(&[command])
    }

    /// Like `pipeline`, for commands that are split at spaces.
    pub fn run_all(&mut self, commands: impl IntoIterator<Item = String>) -> Vec<Frame> {
        self.pipeline(&commands.into_iter().map(|command| words(&command)).collect::<Vec<_>>())
    }

    /// Sends many commands at once, then reads all their replies.
    pub fn pipeline(&mut self, commands: &[Vec<Vec<u8>>]) -> Vec<Frame> {
        let mut replies = Vec::with_capacity(commands.len());
        // Send in batches, so that the socket buffers cannot fill up in both directions.
        for part in commands.chunks(500) {
            self.0.send(part).expect("the server reads");
            replies.extend(part.iter().map(|_| self.next_reply().expect("the server answers")));
        }
        replies
    }

    /// Sends bytes as they are.
    pub fn send(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.0.socket.get_ref().write_all(bytes)
    }

    /// Waits for the next reply.
    pub fn next_reply(&mut self) -> io::Result<Frame> {
        let deadline = Deadline::after(Client::REPLY_TIMEOUT);
        read_frame(&mut self.0.socket, &mut |_| deadline.check("a reply"))
    }

    /// The bytes of the next reply. Returns `<closed>` at EOF, and `<no reply…` on timeout.
    ///
    /// # Panics
    /// If the input is not RESP.
    pub fn next_bytes(&mut self) -> Vec<u8> {
        let mut bytes = Vec::new();
        match self.skip_keepalives().and_then(|input| read_frame(input, &mut |part| bytes.extend(part))) {
            Ok(_) => bytes,
            Err(error) if is_closed(&error) => b"<closed>".to_vec(),
            Err(error) if error.kind() == ErrorKind::InvalidData => panic!("{error}: {}", show_bytes(&bytes)),
            Err(error) => format!("<no reply: {error}; so far: {}>", show_bytes(&bytes)).into(),
        }
    }

    /// The next command that a server sends to the test, joined with spaces. `None` at EOF.
    pub fn next_command(&mut self) -> Option<String> {
        let command = read_frame(&mut &self.next_bytes()[..], &mut |_| ()).ok()?;
        let Frame::Array(words) = command else { return None };
        Some(words.iter().map(text_of).collect::<Vec<_>>().join(" "))
    }

    /// All bytes up to and including `end`, or up to the connection's end. An empty `end` is never found.
    pub fn read_until(&mut self, end: &[u8]) -> Vec<u8> {
        let (deadline, mut bytes) = (Deadline::after(Client::REPLY_TIMEOUT), Vec::new());
        while end.is_empty() || !bytes.ends_with(end) {
            deadline.check("bytes before those that are waited for");
            match self.0.socket.read_until(*end.last().unwrap_or(&b'\n'), &mut bytes) {
                Ok(1..) => {}
                Err(error) if !is_closed(&error) => panic!("the connection stays open and silent: {error}"),
                _ => break,
            }
        }
        bytes
    }

    /// The next line with its CRLF. Skips the bare newlines that a master sends as keepalives before a
    /// snapshot.
    pub fn read_line(&mut self) -> Vec<u8> {
        let line = self.read_until(b"\r\n");
        let begin = line.iter().position(|byte| *byte != b'\n').unwrap_or(line.len());
        line[begin..].to_vec()
    }

    /// The next `count` bytes, or fewer if the connection ends before.
    pub(crate) fn read_exactly(&mut self, count: usize) -> Vec<u8> {
        let mut bytes = Vec::new();
        (&mut self.0.socket).take(count as u64).read_to_end(&mut bytes).expect("bytes, or the end");
        bytes
    }

    /// All bytes up to the connection's end.
    pub fn read_to_end(&mut self) -> Vec<u8> {
        self.read_until(b"")
    }

    /// True if nothing arrives within 200 ms, even if a reply comes later.
    pub fn is_silent(&mut self) -> bool {
        self.0
            .socket
            .get_ref()
            .set_read_timeout(Some(Duration::from_millis(200)))
            .expect("a timeout can be set");
        let read = self.peek();
        self.0.socket.get_ref().set_read_timeout(Some(Client::TIMEOUT)).expect("a timeout can be set");
        read.is_err_and(|error| matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut))
    }

    /// One field of `INFO`, all sections; empty if there is none.
    pub fn info(&mut self, field: &str) -> String {
        info_field(&self.run("INFO"), field)
    }

    /// One field of `INFO` that must be a number.
    pub fn number(&mut self, field: &str) -> u64 {
        self.info(field).parse().unwrap_or_else(|_| panic!("{field} is no number"))
    }

    /// Skips the bare newlines that master and replica send as keepalives during a full sync.
    fn skip_keepalives(&mut self) -> io::Result<&mut impl BufRead> {
        while self.peek()? == Some(b'\n') {
            self.0.socket.consume(1);
        }
        Ok(&mut self.0.socket)
    }

    fn peek(&mut self) -> io::Result<Option<u8>> {
        match self.0.socket.fill_buf() {
            // Linux does not restart a read that has a timeout, even after a signal without a handler.
            Err(error) if error.kind() == ErrorKind::Interrupted => self.peek(),
            result => result.map(|bytes| bytes.first().copied()),
        }
    }
}

/// A server that closes a socket with unread input resets the connection. That counts as EOF.
fn is_closed(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::UnexpectedEof | ErrorKind::ConnectionReset | ErrorKind::BrokenPipe)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use std::net::TcpListener;
    use std::path::Path;

    use super::*;
    use crate::timeout::{join, run};

    #[test]
    fn a_signal_does_not_end_the_wait_for_a_reply() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut client = Client::connect(listener.local_addr().unwrap().port()).unwrap();
        let mut server = Client::over(listener.accept().unwrap().0).unwrap();
        let caller = std::thread::spawn(move || client.run("SAVE"));
        assert_eq!(server.next_command().unwrap(), "SAVE");
        // Suspending this process interrupts all its threads, unless an early CONT cancels the STOP.
        let suspend = "kill -STOP $PPID
                       for try in $(seq 1000); do grep -q stopped /proc/$PPID/status && break; done
                       kill -CONT $PPID";
        // The read may not have begun at the first signal.
        for _ in 0..10 {
            assert!(run(Path::new("sh"), &["-c", suspend]).1);
        }
        server.send(b"+OK\r\n").unwrap();
        assert_eq!(join(caller), ok());
    }
}

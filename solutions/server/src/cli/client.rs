use std::io::{self, Read, Write};

use bytes::BytesMut;
use core_types::{Frame, NotRedis, Protocol, write_command};
use socket2::Socket;
use solution_0::{FrameDecoder, FrameError};

/// A blocking connection to a server.
#[derive(Debug)]
pub(super) struct Client {
    stream: Socket,
    decoder: FrameDecoder,
    received: BytesMut,
    unsent: BytesMut,
}

impl Client {
    pub(super) fn new(stream: Socket) -> Client {
        Client { stream, decoder: FrameDecoder::new(), received: BytesMut::new(), unsent: BytesMut::new() }
    }

    pub(super) fn stream(&self) -> &Socket {
        &self.stream
    }

    /// Appends a command to the send buffer.
    pub(super) fn queue<A: AsRef<[u8]>>(&mut self, command: &[A]) {
        write_command(&mut self.unsent, command.iter().map(AsRef::as_ref));
    }

    pub(super) fn flush(&mut self) -> io::Result<()> {
        let result = self.stream.write_all(&self.unsent);
        self.unsent.clear();
        result
    }

    pub(super) fn send<A: AsRef<[u8]>>(&mut self, command: &[A]) -> io::Result<()> {
        self.queue(command);
        self.flush()
    }

    /// Waits for the next frame, which may be a push.
    pub(super) fn next_frame(&mut self) -> io::Result<Frame> {
        loop {
            let frame = self.decoder.decode(&mut self.received);
            let frame = frame.map_err(|error| self.protocol_error(&error))?;
            if let Some(frame) = frame {
                super::until::report_reply();
                return Ok(frame);
            }
            self.receive()?;
        }
    }

    /// Reads from the socket once. The end of the stream is an error.
    fn receive(&mut self) -> io::Result<()> {
        let mut chunk = [0; 16 * 1024];
        match self.stream.read(&mut chunk) {
            Ok(0) => {
                return Err(io::Error::new(io::ErrorKind::UnexpectedEof, "Server closed the connection"));
            }
            Ok(count) => self.received.extend_from_slice(&chunk[..count]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }

    /// Checks, without sending or waiting, whether the server has closed an idle connection. Pushes may
    /// precede the end of the stream, so this buffers all that has arrived.
    pub(super) fn is_closed(&mut self) -> bool {
        let mut result = self.stream.set_nonblocking(true);
        while result.is_ok() {
            result = self.receive();
        }
        self.stream.set_nonblocking(false).is_err()
            || result.is_err_and(|error| error.kind() != io::ErrorKind::WouldBlock)
    }

    /// Builds the error for input that is not RESP, with a guess at what kind of server sent it.
    fn protocol_error(&self, error: &FrameError) -> io::Error {
        let address = self.stream.peer_addr().ok().and_then(|address| address.as_socket());
        let found = address.and_then(|address| NotRedis::of(&self.received, address.port()));
        let hint = found.map_or_else(String::new, |found| format!(": {found}. {}", found.advice()));
        io::Error::new(io::ErrorKind::InvalidData, format!("{error}{hint}"))
    }

    /// Waits for the next reply; pushes are dropped.
    pub(super) fn next_reply(&mut self) -> io::Result<Frame> {
        loop {
            match self.next_frame()? {
                Frame::Push(_) => {}
                reply => return Ok(reply),
            }
        }
    }

    /// Sends a command and waits for its reply.
    pub(super) fn call<A: AsRef<[u8]>>(&mut self, command: &[A]) -> io::Result<Frame> {
        self.send(command)?;
        self.next_reply()
    }

    /// Sends a command, preceded by `ASKING` if `asking` is set. The caller reads only the command's reply.
    pub(super) fn send_asking<A: AsRef<[u8]>>(&mut self, command: &[A], asking: bool) -> io::Result<()> {
        if !asking {
            return self.send(command);
        }
        self.queue(&["ASKING"]);
        self.call(command).map(drop)
    }

    /// Sends `AUTH` if there is a password.
    pub(super) fn log_in(&mut self, user: Option<&str>, password: Option<&str>) -> io::Result<Frame> {
        let Some(password) = password else { return Ok(Frame::Simple("OK".into())) };
        let mut auth = vec!["AUTH"];
        auth.extend(user);
        auth.push(password);
        self.call(&auth)
    }
}

/// The `HELLO` command that selects a protocol.
pub(super) fn hello(protocol: Protocol) -> [&'static str; 2] {
    match protocol {
        Protocol::Resp2 => ["HELLO", "2"],
        Protocol::Resp3 => ["HELLO", "3"],
    }
}

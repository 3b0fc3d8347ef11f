//! A connection that checks replies for errors without parsing them. A `PING` marks the end of each batch.

use std::io::{BufRead, Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use system::wait;

/// The replies to `PING`: the usual one, and a subscriber's.
const PONGS: [&[u8]; 2] = [b"+PONG\r\n", b"pong\r\n$0\r\n\r\n"];

/// How many bytes of one read are kept for the next, so that a `PONG` or an error may span both.
const OVERLAP: usize = 16;

/// The time until `deadline`, or an error if it has passed.
pub(super) fn time_left(deadline: Instant) -> Result<Duration> {
    deadline.checked_duration_since(wait::now()).filter(|left| !left.is_zero()).context("time limit")
}

pub(super) struct Connection {
    socket: TcpStream,
    deadline: Instant,
}

impl Connection {
    pub(super) fn open(port: u16, deadline: Instant) -> Result<Connection> {
        let socket = TcpStream::connect_timeout(&(Ipv4Addr::LOCALHOST, port).into(), time_left(deadline)?)?;
        socket.set_nodelay(true)?;
        Ok(Connection { socket, deadline })
    }

    pub(super) fn send(&mut self, mut bytes: &[u8]) -> Result<()> {
        while !bytes.is_empty() {
            self.socket.set_write_timeout(Some(time_left(self.deadline)?))?;
            bytes = &bytes[self.socket.write(bytes)?..];
        }
        Ok(())
    }

    /// Sends requests and a `PING`.
    pub(super) fn send_batch(&mut self, mut requests: Vec<u8>) -> Result<()> {
        requests.extend_from_slice(b"*1\r\n$4\r\nPING\r\n");
        self.send(&requests)
    }

    /// Reads the replies to a batch, and returns their length.
    pub(super) fn receive_batch(&mut self, buffer: &mut [u8]) -> Result<usize> {
        buffer[..OVERLAP].fill(b'\n');
        let mut total = 0;
        loop {
            self.socket.set_read_timeout(Some(time_left(self.deadline)?))?;
            let length = self.socket.read(&mut buffer[OVERLAP..])?;
            ensure!(length > 0, "the connection was closed");
            total += length;
            let received = &buffer[..OVERLAP + length];
            check(received)?;
            if PONGS.iter().any(|pong| received.ends_with(pong)) {
                return Ok(total);
            }
            buffer.copy_within(length..length + OVERLAP, 0);
        }
    }
}

/// Fails at a line that begins with a minus sign and an error code.
fn check(replies: &[u8]) -> Result<()> {
    let mut rest = replies;
    while rest.skip_until(b'-')? > 0 {
        let is_code = || rest.get(..3).is_some_and(|code| code.iter().all(u8::is_ascii_uppercase));
        if replies[..replies.len() - rest.len()].ends_with(b"\n-") && is_code() {
            bail!("{}", String::from_utf8_lossy(rest).lines().next().unwrap_or_default());
        }
    }
    Ok(())
}

//! The runner's own connection to a server, for what it checks independently of the page's commands.

use std::io::{ErrorKind, Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use anyhow::{Result, bail, ensure};
use bytes::BytesMut;
use core_types::Frame;
use solution_0::FrameDecoder;

pub(super) struct Connection {
    stream: TcpStream,
}

impl Connection {
    /// Connects. `limit` is also the timeout of each reply.
    pub(super) fn open(address: &SocketAddr, limit: Duration) -> Result<Connection> {
        let stream = TcpStream::connect_timeout(address, limit)?;
        stream.set_read_timeout(Some(limit))?;
        Ok(Connection { stream })
    }

    /// Sends an inline command, and returns the text of its reply. An error reply begins with `-`.
    pub(super) fn text(&mut self, command: &str) -> Result<String> {
        self.request(command).map(|reply| text(&reply))
    }

    /// Sends an inline command, and returns the elements of its reply. Fails unless that is an array.
    pub(super) fn list(&mut self, command: &str) -> Result<Vec<String>> {
        match self.request(command)? {
            Frame::Array(elements) => Ok(elements.iter().map(text).collect()),
            other => bail!("`{command:.40}` replies `{}`", text(&other)),
        }
    }

    /// Sends an inline command. Fails unless its reply is `OK`.
    pub(super) fn run(&mut self, command: &str) -> Result<()> {
        let reply = self.text(command)?;
        ensure!(reply == "OK", "`{command}` replies `{reply}`");
        Ok(())
    }

    fn request(&mut self, command: &str) -> Result<Frame> {
        self.stream.write_all(format!("{command}\r\n").as_bytes())?;
        let (mut decoder, mut buffer, mut chunk) = (FrameDecoder::new(), BytesMut::new(), [0; 16 * 1024]);
        loop {
            let count = match self.stream.read(&mut chunk) {
                Err(error) if error.kind() == ErrorKind::Interrupted => continue,
                count => count?,
            };
            ensure!(count > 0, "the server has closed the connection");
            buffer.extend_from_slice(&chunk[..count]);
            if let Some(reply) = decoder.decode(&mut buffer)? {
                return Ok(reply);
            }
        }
    }
}

fn text(reply: &Frame) -> String {
    match reply {
        Frame::Error(error) => format!("-{error}"),
        other => String::from_utf8_lossy(other.as_bytes().unwrap_or_default()).into_owned(),
    }
}

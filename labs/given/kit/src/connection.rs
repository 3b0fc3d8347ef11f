//! A TCP connection that reads and writes RESP.

use std::io;
use std::net::SocketAddr;

use bytes::{Buf, Bytes, BytesMut};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use crate::frame::{Frame, take_line};

/// A buffered connection to a server or from a client.
///
/// Every method fails if the peer has closed the connection, and none has a timeout. The `read_` methods are
/// cancel safe: if `select!` or `timeout` interrupts one, no input is lost.
#[derive(Debug)]
pub struct Connection {
    stream: TcpStream,
    input: BytesMut,
}

impl Connection {
    /// Wraps a connection that a listener has accepted.
    pub fn new(stream: TcpStream) -> Connection {
        // Without this option, small messages are merely sent later.
        let _ = stream.set_nodelay(true);
        Connection { stream, input: BytesMut::new() }
    }

    /// Connects to a server.
    pub async fn connect(address: SocketAddr) -> io::Result<Connection> {
        TcpStream::connect(address).await.map(Connection::new)
    }

    /// Sends a command, and reads its reply. An error reply is `Ok(Frame::Error(…))`. If you interrupt this
    /// call, drop the connection, because the reply may still arrive.
    pub async fn call(&mut self, command: &[impl AsRef<[u8]>]) -> io::Result<Frame> {
        self.write_frame(&Frame::strings(command)).await?;
        self.read_frame().await
    }

    /// Sends a reply, or a command that gets none.
    pub async fn write_frame(&mut self, frame: &Frame) -> io::Result<()> {
        self.stream.write_all(&frame.encode()).await
    }

    /// Reads a reply or a published message.
    pub async fn read_frame(&mut self) -> io::Result<Frame> {
        Ok(self.read_with(Frame::decode).await?.0)
    }

    /// Reads a command. Returns its words, of which there is at least one, and its length on the wire.
    pub async fn read_command(&mut self) -> io::Result<(Vec<Bytes>, usize)> {
        let (frame, length) = self.read_with(Frame::decode).await?;
        Ok((frame.into_command()?, length))
    }

    /// Reads a line that ends with `\r\n` or `\n`, and returns it without that end.
    pub async fn read_line(&mut self) -> io::Result<String> {
        let decode = |input: &[u8]| {
            let mut rest = input;
            Ok(take_line(&mut rest)?.map(|line| (line, input.len() - rest.len())))
        };
        Ok(self.read_with(decode).await?.0)
    }

    /// Reads exactly `count` bytes.
    pub async fn read_bytes(&mut self, count: usize) -> io::Result<Bytes> {
        while self.input.len() < count {
            self.receive().await?;
        }
        Ok(self.input.split_to(count).freeze())
    }

    async fn read_with<T>(
        &mut self,
        decode: impl Fn(&[u8]) -> io::Result<Option<(T, usize)>>,
    ) -> io::Result<(T, usize)> {
        loop {
            if let Some((value, length)) = decode(&self.input)? {
                self.input.advance(length);
                return Ok((value, length));
            }
            self.receive().await?;
        }
    }

    async fn receive(&mut self) -> io::Result<()> {
        // An incomplete frame is decoded again after each read, so the reads grow with it.
        self.input.reserve(self.input.len().max(4096));
        match self.stream.read_buf(&mut self.input).await? {
            0 => Err(io::Error::new(io::ErrorKind::UnexpectedEof, "the peer has closed the connection")),
            _ => Ok(()),
        }
    }
}

//! One type for TCP and Unix sockets.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpStream, tcp};
#[cfg(unix)]
use tokio::net::{UnixStream, unix};

pub(crate) enum Socket {
    Tcp(TcpStream),
    #[cfg(unix)]
    Unix(UnixStream),
}

impl Socket {
    pub(crate) fn into_split(self) -> (Reader, Writer) {
        match self {
            Socket::Tcp(stream) => {
                let (reader, writer) = stream.into_split();
                (Reader::Tcp(reader), Writer::Tcp(writer))
            }
            #[cfg(unix)]
            Socket::Unix(stream) => {
                let (reader, writer) = stream.into_split();
                (Reader::Unix(reader), Writer::Unix(writer))
            }
        }
    }
}

pub(crate) enum Reader {
    Tcp(tcp::OwnedReadHalf),
    #[cfg(unix)]
    Unix(unix::OwnedReadHalf),
}

impl Reader {
    /// Reads once and returns the number of bytes. EOF is an error.
    pub(crate) fn poll_read(&mut self, cx: &mut Context<'_>, into: &mut [u8]) -> Poll<io::Result<usize>> {
        let mut buffer = ReadBuf::new(into);
        // Unlike `try_read`, `poll_read` treats a partly filled buffer as a drained socket, which saves one
        // system call.
        ready!(match self {
            Reader::Tcp(reader) => Pin::new(reader).poll_read(cx, &mut buffer),
            #[cfg(unix)]
            Reader::Unix(reader) => Pin::new(reader).poll_read(cx, &mut buffer),
        })?;
        Poll::Ready(match buffer.filled().len() {
            0 => Err(io::ErrorKind::UnexpectedEof.into()),
            length => Ok(length),
        })
    }
}

pub(crate) enum Writer {
    Tcp(tcp::OwnedWriteHalf),
    #[cfg(unix)]
    Unix(unix::OwnedWriteHalf),
}

impl Writer {
    pub(crate) fn poll_write(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<io::Result<usize>> {
        match self {
            Writer::Tcp(writer) => Pin::new(writer).poll_write(cx, bytes),
            #[cfg(unix)]
            Writer::Unix(writer) => Pin::new(writer).poll_write(cx, bytes),
        }
    }

    /// Writes as much as the socket accepts without blocking.
    pub(crate) fn try_write(&self, bytes: &[u8]) -> io::Result<usize> {
        match self {
            Writer::Tcp(writer) => writer.try_write(bytes),
            #[cfg(unix)]
            Writer::Unix(writer) => writer.try_write(bytes),
        }
    }
}

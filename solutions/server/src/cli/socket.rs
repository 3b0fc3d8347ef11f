//! Connects to TCP and Unix sockets.

use std::io;
use std::net::{TcpStream, ToSocketAddrs};
use std::time::Duration;

use socket2::Socket;

/// Connects by host name or address. The timeout applies to each address of the host.
pub(super) fn tcp(host: &str, port: u16, timeout: Option<Duration>) -> io::Result<Socket> {
    let stream = match timeout {
        None => TcpStream::connect((host, port))?,
        Some(timeout) => {
            let mut last = None;
            let found = (host, port).to_socket_addrs()?.find_map(|address| {
                TcpStream::connect_timeout(&address, timeout).map_err(|error| last = Some(error)).ok()
            });
            let nothing = || io::Error::new(io::ErrorKind::NotFound, "the name has no address");
            found.ok_or_else(|| last.unwrap_or_else(nothing))?
        }
    };
    stream.set_nodelay(true)?;
    Ok(stream.into())
}

#[cfg(unix)]
pub(super) fn unix(path: &str) -> io::Result<Socket> {
    Ok(std::os::unix::net::UnixStream::connect(path)?.into())
}

#[cfg(not(unix))]
pub(super) fn unix(_: &str) -> io::Result<Socket> {
    Err(io::Error::new(io::ErrorKind::Unsupported, "this system has no Unix sockets"))
}

/// Whether a read failed because it timed out.
pub(super) fn is_timeout(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut)
}

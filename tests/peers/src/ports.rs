//! Chooses the ports of the program and its peers.

use std::net::{Ipv4Addr, SocketAddr, TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::{Mutex, MutexGuard, PoisonError};

use socket2::{Domain, Socket, Type};

/// Below the ephemeral range, so that no outgoing connection can take a port while its owner is down. The
/// book's sessions use the ports below, and the system tests those above.
const PORTS: Range<u16> = 10_000..12_000;

/// How many ports are tried before one with closed connections will do. Only many scores at once get there.
const FRESH_TRIES: usize = 500;

/// How many ports this process has tried.
static TRIED: Mutex<usize> = Mutex::new(0);

/// Hold this while starting a process. Until `exec`, a child shares the sockets that probe the ports.
pub(crate) fn lock() -> MutexGuard<'static, usize> {
    TRIED.lock().unwrap_or_else(PoisonError::into_inner)
}

/// A free port, and a UDP socket with the same port, which makes other runs avoid it.
pub(crate) fn reserve() -> Option<(u16, UdpSocket)> {
    let mut tried = lock();
    // Scores that follow each other begin far apart.
    let first = std::process::id() as usize % PORTS.len() * 211;
    (0..FRESH_TRIES + PORTS.len()).find_map(|attempt| {
        *tried += 1;
        let port = PORTS.start + ((first + *tried) % PORTS.len()) as u16;
        let address = SocketAddr::from((Ipv4Addr::LOCALHOST, port));
        let reservation = UdpSocket::bind(address).ok()?;
        let is_free =
            if attempt < FRESH_TRIES { is_fresh(address) } else { TcpListener::bind(address).is_ok() };
        is_free.then_some((port, reservation))
    })
}

/// Whether a program can listen here without `SO_REUSEADDR`. A closed connection prevents that for a minute.
fn is_fresh(address: SocketAddr) -> bool {
    Socket::new(Domain::IPV4, Type::STREAM, None).is_ok_and(|socket| socket.bind(&address.into()).is_ok())
}

//! Allocates server ports that are unique across tests and test processes.
//!
//! A free port is not enough: a test may have killed its server while replicas still connect to that port. So
//! each process reserves blocks of ports by binding the block's first number as a UDP port, which the system
//! releases at exit.

use std::io;
use std::net::{Ipv4Addr, SocketAddr, UdpSocket};
use std::ops::Range;
use std::sync::Mutex;

use socket2::{Domain, Socket, Type};

/// Below the ephemeral range, so that no outgoing connection can take one of them.
const PORTS: Range<u16> = 12_000..32_000;
const BLOCK: u16 = 100;

/// The cluster bus ports of the book's terminal sessions, which restart their servers too.
const OF_THE_BOOK: Range<u16> = 18_000..20_000;

/// A free local port that no other running test has been given.
pub fn free_port() -> u16 {
    static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::new());
    RESERVED.lock().expect("ports have not run out").take()
}

/// Whether a server can listen on this local port.
pub fn is_port_free(port: u16) -> bool {
    probe(port).is_ok()
}

/// Binds the port, but does not listen. If another thread starts a process meanwhile, that process holds a
/// copy of the socket until its `exec`. A copy of a listener would keep our server from binding the port.
fn probe(port: u16) -> io::Result<Socket> {
    let socket = Socket::new(Domain::IPV4, Type::STREAM, None)?;
    // On Windows, this option would allow binding a port that is in use.
    socket.set_reuse_address(cfg!(unix))?;
    socket.bind(&SocketAddr::from((Ipv4Addr::LOCALHOST, port)).into())?;
    Ok(socket)
}

struct Reserved {
    locks: Vec<UdpSocket>,
    unused: Range<u16>,
}

impl Reserved {
    const fn new() -> Reserved {
        Reserved { locks: Vec::new(), unused: 0..0 }
    }

    fn take(&mut self) -> u16 {
        loop {
            match self.unused.find(|port| is_port_free(*port)) {
                Some(port) => return port,
                None => self.reserve_block(),
            }
        }
    }

    fn reserve_block(&mut self) {
        let mut blocks: Vec<u16> =
            PORTS.step_by(BLOCK.into()).filter(|first| !OF_THE_BOOK.contains(first)).collect();
        // Each process starts at a different block, because an earlier process may have left connections.
        let start = std::process::id() as usize % blocks.len();
        blocks.rotate_left(start);
        let lock = |first| Some((first, UdpSocket::bind(("127.0.0.1", first)).ok()?));
        let (first, lock) = blocks.into_iter().find_map(lock).expect("a block of ports is free");
        self.locks.push(lock);
        // Skip round numbers: tests mask ports in replies, and would also mask equal values that are not
        // ports.
        self.unused = first + 1..first + BLOCK;
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn two_processes_never_get_the_same_port() {
        let (mut one, mut other) = (Reserved::new(), Reserved::new());
        let ports: BTreeSet<u16> = (0..150).flat_map(|_| [one.take(), other.take()]).collect();
        assert_eq!(ports.len(), 300);
    }

    #[test]
    #[cfg(target_os = "linux")]
    fn a_probe_that_is_still_open_does_not_block_the_server() {
        let port = free_port();
        let _inherited = probe(port).expect("the port is free");
        let _server = std::net::TcpListener::bind(("127.0.0.1", port)).expect("the port is still free");
        assert!(!is_port_free(port));
    }
}

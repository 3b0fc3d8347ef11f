//! Ports for servers, of which no two tests get the same, even if they run in different processes.
//!
//! A port that is merely free will not do: a test may have killed its server, and its replicas still call there. So a process
//! reserves ports in blocks. It holds the UDP port with a block's first number, which the system releases when the process ends.

use std::net::{TcpListener, UdpSocket};
use std::ops::Range;
use std::sync::Mutex;

/// Below the ports that the system hands out to clients, so that no connection takes one a moment later.
const PORTS: Range<u16> = 12_000..32_000;
const BLOCK: u16 = 100;

/// A port of this machine that nobody listens on, and that no other running test has been given.
pub fn free_port() -> u16 {
    static RESERVED: Mutex<Reserved> = Mutex::new(Reserved::new());
    RESERVED.lock().expect("ports have not run out").take()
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
            match self.unused.find(|port| TcpListener::bind(("127.0.0.1", *port)).is_ok()) {
                Some(port) => return port,
                None => self.reserve_block(),
            }
        }
    }

    fn reserve_block(&mut self) {
        let mut blocks: Vec<u16> = PORTS.step_by(BLOCK.into()).collect();
        // Each process starts elsewhere: connections of the one before it may still linger.
        let start = std::process::id() as usize % blocks.len();
        blocks.rotate_left(start);
        let lock = |first| Some((first, UdpSocket::bind(("127.0.0.1", first)).ok()?));
        let (first, lock) = blocks.into_iter().find_map(lock).expect("a block of ports is free");
        self.locks.push(lock);
        // Tests mask ports in replies, where round numbers stand for other things, too.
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
}

//! The listening sockets: TCP ports and the Unix socket. They may change while the server runs.

use std::cell::{Cell, RefCell};
use std::io;
use std::net::TcpListener;
use std::task::{Context, Poll};

use node::Peer;

use crate::bind::Opened;
use crate::socket::Socket;
use crate::tasks::TaskWaker;

/// The kind of peer that a port accepts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PortKind {
    /// Clients, replicas, sentinels.
    Clients,
    /// Other nodes of the cluster.
    Nodes,
}

enum Listener {
    Tcp(tokio::net::TcpListener),
    #[cfg(unix)]
    Unix(tokio::net::UnixListener, String),
}

impl Listener {
    fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<io::Result<(Socket, Peer)>> {
        match self {
            Listener::Tcp(listener) => listener.poll_accept(cx).map_ok(|(stream, addr)| {
                let peer = Peer {
                    addr: addr.to_string(),
                    local_addr: stream.local_addr().map(|addr| addr.to_string()).unwrap_or_default(),
                    loopback: addr.ip().to_canonical().is_loopback(),
                };
                (Socket::Tcp(stream), peer)
            }),
            #[cfg(unix)]
            Listener::Unix(listener, path) => listener.poll_accept(cx).map_ok(|(stream, _)| {
                // Redis shows the path as both the peer address and the local address.
                let addr = format!("{path}:0");
                (Socket::Unix(stream), Peer { local_addr: addr.clone(), addr, loopback: true })
            }),
        }
    }
}

#[derive(Default)]
pub(crate) struct Listeners {
    open: RefCell<Vec<(Listener, PortKind)>>,
    /// The listener to poll first, so that a busy one does not starve the others.
    next: Cell<usize>,
    /// Wakes the accepting task.
    waker: TaskWaker,
}

impl Listeners {
    /// Registers the sockets opened at startup.
    pub(crate) fn open(&self, opened: Opened) -> io::Result<()> {
        self.add(opened.clients, PortKind::Clients)?;
        self.add(opened.nodes, PortKind::Nodes)?;
        #[cfg(unix)]
        if let Some((listener, path)) = opened.unix {
            let listener = tokio::net::UnixListener::from_std(listener)?;
            self.open.borrow_mut().push((Listener::Unix(listener, path), PortKind::Clients));
        }
        Ok(())
    }

    pub(crate) fn add(&self, listeners: Vec<TcpListener>, kind: PortKind) -> io::Result<()> {
        for listener in listeners {
            let listener = tokio::net::TcpListener::from_std(listener)?;
            self.open.borrow_mut().push((Listener::Tcp(listener), kind));
        }
        self.waker.wake();
        Ok(())
    }

    /// Closes the ports for clients. Accepted connections stay open.
    pub(crate) fn close_ports(&self) {
        let mut open = self.open.borrow_mut();
        open.retain(|(listener, kind)| *kind == PortKind::Nodes || !matches!(listener, Listener::Tcp(_)));
    }

    /// Leaves new connections in the kernel's backlog, until [`wake`](Self::wake) is called.
    pub(crate) fn pause<T>(&self, cx: &Context<'_>) -> Poll<T> {
        self.waker.register(cx.waker());
        Poll::Pending
    }

    /// Wakes the accepting task.
    pub(crate) fn wake(&self) {
        self.waker.wake();
    }

    /// The next connection on any listener.
    pub(crate) fn poll_accept(&self, cx: &mut Context<'_>) -> Poll<(PortKind, io::Result<(Socket, Peer)>)> {
        self.waker.register(cx.waker());
        let open = self.open.borrow();
        for turn in 0..open.len() {
            let at = (self.next.get() + turn) % open.len();
            let (listener, kind) = &open[at];
            if let Poll::Ready(accepted) = listener.poll_accept(cx) {
                self.next.set(at + 1);
                return Poll::Ready((*kind, accepted));
            }
        }
        Poll::Pending
    }
}

//! One connection: a task that shovels bytes between its socket and the node.

use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};

use core_types::{Endpoint, Millis};
use node::{ConnId, ConnectError};
use tokio::net::{TcpSocket, TcpStream};

use crate::driver::{Driver, resolve};
use crate::socket::{Reader, Socket};
use crate::tasks::{ConnState, Linger};
use crate::{clock, reason};

/// How many writes in a row a connection may do before others have their turn.
const WRITES_IN_A_ROW: usize = 16;

pub(crate) struct Connection {
    driver: Rc<Driver>,
    socket: Reader,
    id: ConnId,
    state: Rc<ConnState>,
    /// The time of the event that is being handled: the clock is read once for a read and the writes
    /// that answer it.
    now: Option<Millis>,
    /// The node was told of the end already; the socket is only held, for a peer that is cut off.
    is_held: bool,
    linger: Linger,
}

/// What a task found out about its socket.
enum Output {
    /// Nothing is left to write.
    Empty,
    /// The socket takes no more right now; it wakes us when it does.
    Blocked,
    /// It takes more, but others should have their turn.
    More,
}

impl Connection {
    pub(crate) fn new(driver: Rc<Driver>, stream: Socket, id: ConnId, state: Rc<ConnState>) -> Connection {
        let socket = state.attach(stream);
        Connection { driver, socket, id, state, now: None, is_held: false, linger: Linger::default() }
    }

    /// Reads and hands on until the socket has nothing more for us. Writing is the driver's, but for what
    /// the socket did not take at once. `Ready` at the end of the connection; an error and the peer's end
    /// are the same to us.
    fn shovel(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        loop {
            if self.state.cut.get() {
                if self.state.closing.get() && !self.is_held {
                    self.is_held = true;
                    self.driver.hold(&self.state);
                    self.driver.forget(self.id);
                }
                // Healing wakes us.
                return Poll::Pending;
            }
            if self.is_held {
                return Poll::Ready(Ok(()));
            }
            if self.state.closing.get() {
                if self.driver.node.borrow().holds_back(self.id) {
                    // It waits for the disk; then we are woken.
                    return Poll::Pending;
                }
                return self.finish(cx);
            }
            if self.state.blocked.get() {
                match self.write(cx)? {
                    Output::Empty => self.state.blocked.set(false),
                    Output::Blocked => {}
                    Output::More => return yield_turn(cx),
                }
            }
            if !self.driver.node.borrow().accepts_input(self.id) {
                self.state.paused.set(true);
                return Poll::Pending;
            }
            if ready!(self.read(cx))? {
                return yield_turn(cx);
            }
        }
    }

    /// Reads once. True if the buffer was filled, so that there is probably more.
    fn read(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<bool>> {
        let driver = &self.driver;
        let mut scratch = driver.scratch.borrow_mut();
        let length = ready!(self.socket.poll_read(cx, &mut scratch))?;
        let now = *self.now.insert(clock::now());
        driver.node.borrow_mut().receive(now, self.id, &scratch[..length]);
        let full = length == scratch.len();
        driver.check_partition(self.id, &self.state);
        driver.settle();
        Poll::Ready(Ok(full))
    }

    /// Writes what is pending, as far as the socket takes it.
    fn write(&mut self, cx: &mut Context<'_>) -> io::Result<Output> {
        let state = Rc::clone(&self.state);
        let mut socket = state.socket.borrow_mut();
        let Some(socket) = &mut *socket else { return Ok(Output::Empty) };
        for _ in 0..WRITES_IN_A_ROW {
            let mut node = self.driver.node.borrow_mut();
            let pending = node.pending(self.id);
            if pending.is_empty() {
                return Ok(Output::Empty);
            }
            match socket.poll_write(cx, pending) {
                Poll::Ready(written) => {
                    let now = *self.now.get_or_insert_with(clock::now);
                    node.sent(now, self.id, written?);
                }
                Poll::Pending => return Ok(Output::Blocked),
            }
            drop(node);
            self.driver.settle();
        }
        Ok(Output::More)
    }

    /// The node wants the connection closed: the rest of the output goes first, within reason.
    fn finish(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.write(cx)? {
            // Dropping the socket closes it.
            Output::Empty => Poll::Ready(Ok(())),
            Output::More => yield_turn(cx),
            Output::Blocked => self.linger.poll(cx).map(Ok),
        }
    }
}

/// Puts the task at the end of the queue.
fn yield_turn<T>(cx: &mut Context<'_>) -> Poll<T> {
    cx.waker().wake_by_ref();
    Poll::Pending
}

impl Future for Connection {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        this.state.waker.register(cx.waker());
        this.now = None;
        let done = this.shovel(cx);
        // However it ended, the node hears of it once.
        done.map(|_| {
            if !this.is_held {
                this.driver.forget(this.id);
            }
        })
    }
}

/// Connects from this address of ours, if there is one and it can be used.
async fn connect(from: &str, to: SocketAddr) -> io::Result<TcpStream> {
    let from = from.parse::<IpAddr>().ok().filter(|from| from.is_ipv4() == to.is_ipv4());
    let Some(from) = from else { return TcpStream::connect(to).await };
    let socket = if to.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    match socket.bind(SocketAddr::new(from, 0)) {
        Ok(()) => socket.connect(to).await,
        // As in Redis, better from elsewhere than not at all.
        Err(_) => TcpStream::connect(to).await,
    }
}

/// Carries out `Effect::Connect`, and then serves the connection.
pub(crate) async fn open(driver: Rc<Driver>, id: ConnId, state: Rc<ConnState>, to: Endpoint) {
    let from = driver.node.borrow().config().bind_source_addr.clone();
    let connecting = async {
        let address = resolve(&to).await.map_err(|error| (ConnectError::UnknownHost, error))?;
        connect(&from, address).await.map_err(|error| (ConnectError::Unreachable, error))
    };
    match state.connect(connecting).await {
        None => driver.forget(id),
        Some(Err((kind, error))) => {
            driver.event(|node, now| node.not_connected(now, id, kind, &reason(&error)));
            driver.forget(id);
        }
        Some(Ok(stream)) => {
            driver.prepare(&stream);
            let local = stream.local_addr().map(|addr| addr.to_string()).unwrap_or_default();
            let reached = stream.peer_addr().map(|addr| addr.to_string());
            driver.event(|node, now| {
                if let Ok(addr) = &reached {
                    node.reached(id, addr);
                }
                node.connected(now, id, &local);
            });
            Connection::new(driver, Socket::Tcp(stream), id, state).await;
        }
    }
}

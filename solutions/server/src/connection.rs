//! One connection: a task that moves bytes between its socket and the node.

use std::future::Future;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use core_types::{Endpoint, Millis};
use node::{ConnId, ConnectError};
use tokio::net::{TcpSocket, TcpStream};

use crate::driver::{Driver, resolve};
use crate::socket::{Reader, Socket};
use crate::tasks::{ConnState, Linger};
use crate::{clock, reason};

/// How many consecutive writes a connection may do before it yields to other tasks.
const MAX_CONSECUTIVE_WRITES: usize = 16;

/// How long the peer of a connection that we close may read none of the remaining output.
const LINGER: Duration = Duration::from_secs(60);

pub(crate) struct Connection {
    driver: Rc<Driver>,
    socket: Reader,
    id: ConnId,
    state: Rc<ConnState>,
    /// The time of the current event. The clock is read once for a read and the writes that follow it.
    now: Option<Millis>,
    /// The node considers the connection closed. The socket stays open only because the peer is partitioned.
    is_held: bool,
    /// The client has shut down its sending side, but may still read.
    input_ended: bool,
    linger: Linger,
}

/// The result of writing pending output.
enum Output {
    /// Nothing is left to write.
    Empty,
    /// The socket is full. The task is woken when it becomes writable.
    Blocked,
    /// More can be written, but the task should yield first.
    More,
}

impl Connection {
    pub(crate) fn new(driver: Rc<Driver>, stream: Socket, id: ConnId, state: Rc<ConnState>) -> Connection {
        let socket = state.attach(stream);
        Connection {
            driver,
            socket,
            id,
            state,
            now: None,
            is_held: false,
            input_ended: false,
            linger: Linger::default(),
        }
    }

    /// Feeds input to the node until the socket is drained. The driver does the writing, except for output
    /// that the socket did not accept at once. Returns `Ready` when the connection ends, by EOF or by error.
    fn pump(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        loop {
            if self.state.cut.get() {
                if self.state.closing.get() && !self.is_held {
                    self.is_held = true;
                    self.driver.hold(&self.state);
                    self.driver.forget(self.id);
                }
                // The task is woken when the partition heals.
                return Poll::Pending;
            }
            if self.is_held {
                return Poll::Ready(Ok(()));
            }
            if self.state.closing.get() {
                if self.driver.node.borrow().holds_back(self.id) {
                    // The output must wait for a disk write. The task is woken when that write is done.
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
            if self.input_ended {
                // The task is woken when the node closes the connection, or when the socket is full.
                return Poll::Pending;
            }
            if !self.driver.node.borrow().accepts_input(self.id) {
                self.driver.paused.borrow_mut().insert(self.id);
                return Poll::Pending;
            }
            if ready!(self.read(cx))? {
                return yield_turn(cx);
            }
        }
    }

    /// Reads once. Returns true if the buffer was filled, which means that more input is likely.
    fn read(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<bool>> {
        let driver = &self.driver;
        let mut scratch = driver.scratch.borrow_mut();
        let length = match ready!(self.socket.poll_read(cx, &mut scratch)) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                self.input_ended = driver.node.borrow_mut().end_of_input(clock::now(), self.id);
                driver.settle();
                return Poll::Ready(if self.input_ended { Ok(false) } else { Err(error) });
            }
            length => length?,
        };
        let now = *self.now.insert(clock::now());
        driver.node.borrow_mut().receive(now, self.id, &scratch[..length]);
        let full = length == scratch.len();
        driver.check_partition(self.id, &self.state);
        driver.settle();
        Poll::Ready(Ok(full))
    }

    /// Writes as much pending output as the socket accepts.
    fn write(&mut self, cx: &mut Context<'_>) -> io::Result<Output> {
        let state = Rc::clone(&self.state);
        let mut socket = state.socket.borrow_mut();
        let Some(socket) = &mut *socket else { return Ok(Output::Empty) };
        for _ in 0..MAX_CONSECUTIVE_WRITES {
            let mut node = self.driver.node.borrow_mut();
            let pending = node.pending(self.id);
            if pending.is_empty() {
                return Ok(Output::Empty);
            }
            match socket.poll_write(cx, pending) {
                Poll::Ready(written) => {
                    let now = *self.now.get_or_insert_with(clock::now);
                    node.sent(now, self.id, written?);
                    self.linger = Linger::default();
                }
                Poll::Pending => return Ok(Output::Blocked),
            }
            drop(node);
            self.driver.settle();
        }
        Ok(Output::More)
    }

    /// Closes the connection after writing the remaining output, or after the linger timeout.
    fn finish(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        match self.write(cx)? {
            // Dropping the socket closes it.
            Output::Empty => Poll::Ready(Ok(())),
            Output::More => yield_turn(cx),
            Output::Blocked => self.linger.poll(cx, LINGER).map(Ok),
        }
    }
}

/// Reschedules the task for after the runtime has polled its sockets and timers. A task that woke itself
/// would run many times before that, so a long pipeline would keep the other clients and the cluster bus
/// waiting.
fn yield_turn<T>(cx: &mut Context<'_>) -> Poll<T> {
    let _ = pin!(tokio::task::yield_now()).poll(cx);
    Poll::Pending
}

impl Future for Connection {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        this.state.waker.register(cx.waker());
        this.now = None;
        let done = this.pump(cx);
        // Notify the node exactly once, however the connection ended.
        done.map(|_| {
            if !this.is_held {
                this.driver.forget(this.id);
            }
        })
    }
}

/// Connects to `to`. Uses `from` as the source address if possible.
async fn connect(from: &str, to: SocketAddr) -> io::Result<TcpStream> {
    let from = from.parse::<IpAddr>().ok().filter(|from| from.is_ipv4() == to.is_ipv4());
    let Some(from) = from else { return TcpStream::connect(to).await };
    let socket = if to.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    match socket.bind(SocketAddr::new(from, 0)) {
        Ok(()) => socket.connect(to).await,
        // As in Redis, fall back to the default source address.
        Err(_) => TcpStream::connect(to).await,
    }
}

/// Executes `Effect::Connect`, and then serves the connection.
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

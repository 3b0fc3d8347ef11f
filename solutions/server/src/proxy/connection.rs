//! One client or server connection: a task that moves bytes between its socket and the proxy.

use std::future::Future;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use core_types::Endpoint;
use proxy::LinkId;
use tokio::net::TcpStream;

use super::driver::{Driver, prepare};
use crate::driver::resolve;
use crate::socket::{Reader, Socket};
use crate::tasks::{ConnState, Linger};
use crate::{clock, reason};

/// How long a client that is disconnected for a limit may read none of its last reply.
const LINGER: Duration = Duration::from_secs(1);

pub(super) struct Connection {
    driver: Rc<Driver>,
    socket: Reader,
    link: LinkId,
    state: Rc<ConnState>,
    linger: Linger,
    /// The client has shut down its side of the connection, and only waits for replies.
    input_ended: bool,
}

impl Connection {
    pub(super) fn new(
        driver: Rc<Driver>,
        stream: TcpStream,
        link: LinkId,
        state: Rc<ConnState>,
    ) -> Connection {
        let socket = state.attach(Socket::Tcp(stream));
        Connection { driver, socket, link, state, linger: Linger::default(), input_ended: false }
    }

    /// Feeds input to the proxy until the socket is drained. Returns `Ready` when the connection ends.
    fn pump(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        loop {
            if self.state.blocked.get() || self.state.closing.get() {
                // `Pending` means that the socket is full. A closing peer may still send.
                let written = self.write(cx);
                if self.state.closing.get() {
                    return if written.is_ready() { written } else { self.linger.poll(cx, LINGER).map(Ok) };
                }
                if let Poll::Ready(outcome) = written {
                    outcome?;
                    self.state.blocked.set(false);
                }
            }
            if self.input_ended || !self.driver.proxy.borrow_mut().accepts_input(self.link) {
                return Poll::Pending;
            }
            let full = ready!(self.read(cx))?;
            if full {
                // There is probably more input, but yield to other tasks first.
                cx.waker().wake_by_ref();
                return Poll::Pending;
            }
        }
    }

    /// Reads once. True if the buffer was filled.
    fn read(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<bool>> {
        let driver = &self.driver;
        let mut scratch = driver.scratch.borrow_mut();
        let length = match ready!(self.socket.poll_read(cx, &mut scratch)) {
            Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => {
                self.input_ended = driver.event(|proxy, _| proxy.end_of_input(self.link));
                return Poll::Ready(if self.input_ended { Ok(false) } else { Err(error) });
            }
            outcome => outcome?,
        };
        driver.proxy.borrow_mut().receive(clock::now(), self.link, &scratch[..length]);
        let full = length == scratch.len();
        driver.settle();
        Poll::Ready(Ok(full))
    }

    /// Writes until nothing is pending.
    fn write(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let state = Rc::clone(&self.state);
        let mut socket = state.socket.borrow_mut();
        let Some(socket) = &mut *socket else { return Poll::Ready(Ok(())) };
        loop {
            let mut proxy = self.driver.proxy.borrow_mut();
            let pending = proxy.pending(self.link);
            if pending.is_empty() {
                return Poll::Ready(Ok(()));
            }
            let written = ready!(socket.poll_write(cx, pending))?;
            proxy.sent(clock::now(), self.link, written);
            // Restart the linger timeout, so that a slow client that still reads gets all its replies.
            self.linger = Linger::default();
            drop(proxy);
            self.driver.settle();
        }
    }
}

impl Future for Connection {
    type Output = ();

    fn poll(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<()> {
        let this = self.get_mut();
        this.state.waker.register(cx.waker());
        let done = this.pump(cx);
        done.map(|_| this.driver.forget(this.link))
    }
}

/// Executes `Effect::Connect`, and then serves the connection.
pub(super) async fn open(driver: Rc<Driver>, link: LinkId, state: Rc<ConnState>, to: Endpoint) {
    match state.connect(async { TcpStream::connect(resolve(&to).await?).await }).await {
        None => driver.forget(link),
        Some(Err(error)) => {
            driver.event(|proxy, now| proxy.connect_failed(now, link, &reason(&error)));
            driver.forget(link);
        }
        Some(Ok(stream)) => {
            prepare(&stream);
            let connection = Connection::new(Rc::clone(&driver), stream, link, state);
            driver.event(|proxy, now| proxy.connected(now, link));
            connection.await;
        }
    }
}

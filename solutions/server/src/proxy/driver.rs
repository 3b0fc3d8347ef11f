//! The state that all connections share: the proxy, the read buffer, and the execution of its effects.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use core_types::{LogLevel, Millis};
use proxy::{Effect, LinkId, Proxy};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::spawn_local;

use super::connection::{Connection, open};
use crate::log::Log;
use crate::tasks::{ConnState, Connections, Id, Timer, Writers, scratch};
use crate::{clock, reason};

impl Id for LinkId {
    fn slot(self) -> usize {
        LinkId::slot(self)
    }
}

pub(crate) struct Driver {
    pub(super) proxy: RefCell<Proxy>,
    pub(super) scratch: RefCell<Box<[u8]>>,
    log: Log,
    connections: Connections<LinkId>,
    writers: Writers<LinkId>,
    timer: Timer,
}

impl Driver {
    pub(super) fn new(proxy: Proxy, log: Log) -> Rc<Driver> {
        Rc::new(Driver {
            proxy: RefCell::new(proxy),
            scratch: scratch(),
            log,
            connections: Connections::default(),
            writers: Writers::default(),
            timer: Timer::default(),
        })
    }

    /// Passes one event to the proxy, and executes the resulting effects.
    pub(super) fn event<R>(self: &Rc<Self>, handle: impl FnOnce(&mut Proxy, Millis) -> R) -> R {
        let result = handle(&mut self.proxy.borrow_mut(), clock::now());
        self.settle();
        result
    }

    /// Executes the proxy's effects, queues connections with pending output, and wakes resumed readers.
    pub(super) fn settle(self: &Rc<Self>) {
        loop {
            let effect = self.proxy.borrow_mut().poll_effect();
            match effect {
                Some(Effect::Connect { link, to }) => {
                    let state = self.connections.add(link);
                    spawn_local(open(Rc::clone(self), link, state, to));
                }
                Some(Effect::Close { link }) => self.connections.close(link),
                Some(Effect::Log { level, text }) => self.log.line('P', level, &text),
                None => break,
            }
        }
        let mut proxy = self.proxy.borrow_mut();
        while let Some(link) = proxy.wants_write() {
            self.writers.push(link);
        }
        while let Some(link) = proxy.poll_resumed() {
            if let Some(state) = self.connections.get(link) {
                state.waker.wake();
            }
        }
        self.timer.want(proxy.next_deadline());
    }

    /// Removes a connection that either side has closed, and notifies the proxy.
    pub(super) fn forget(self: &Rc<Self>, link: LinkId) {
        self.connections.remove(link);
        self.event(|proxy, now| proxy.closed(now, link));
    }

    /// Accepts the clients of one pool. Runs forever.
    pub(super) async fn accept_all(self: Rc<Self>, listener: TcpListener, pool: usize) {
        loop {
            match listener.accept().await {
                Ok((stream, _)) => {
                    prepare(&stream);
                    let link = self.proxy.borrow_mut().accept(clock::now(), pool);
                    let state = self.connections.add(link);
                    self.settle();
                    spawn_local(Connection::new(Rc::clone(&self), stream, link, Rc::clone(&state)));
                    state.wait_if_refused().await;
                }
                Err(error) => {
                    self.log.line('P', LogLevel::Warning, &format!("cannot accept: {}", reason(&error)));
                    // Probably out of file descriptors. Pause to avoid a busy loop.
                    tokio::time::sleep(Duration::from_millis(100)).await;
                }
            }
        }
    }

    /// Writes the pending output of all connections, which batches commands and replies. Runs forever.
    pub(super) async fn write_all(self: Rc<Self>) {
        loop {
            self.writers.wait().await;
            self.writers.serve(&self.connections, |link, state| self.write(link, state)).await;
        }
    }

    fn write(self: &Rc<Self>, link: LinkId, state: &ConnState) {
        let mut proxy = self.proxy.borrow_mut();
        while let Some(written) = state.write_at_once(proxy.pending(link)) {
            proxy.sent(clock::now(), link, written);
        }
        drop(proxy);
        self.settle();
    }

    /// Ticks the proxy at its deadlines. Runs forever.
    pub(super) async fn run_timer(self: Rc<Self>) {
        loop {
            let deadline = self.proxy.borrow().next_deadline();
            if self.timer.wait(deadline).await {
                self.connections.read_after_stall(deadline).await;
                self.event(|proxy, now| proxy.tick(now));
            }
        }
    }
}

/// Disables Nagle's algorithm, so that small commands are sent at once.
pub(super) fn prepare(stream: &TcpStream) {
    // Ignore an error: it only makes the connection slower.
    let _ = stream.set_nodelay(true);
}

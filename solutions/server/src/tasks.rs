//! Parts shared by the drivers of the node and the proxy: the connection table, task wakers, the write queue
//! and the timer. "State machine" below means the node or the proxy.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use core_types::Millis;
use node::ConnId;
use tokio::sync::Notify;
use tokio::time::Sleep;

use crate::clock;
use crate::socket::{Reader, Socket, Writer};

/// The size of the shared read buffer, in bytes. It limits a single read.
const SCRATCH: usize = 64 * 1024;

/// A timer that is this late means that the process has stalled.
const STALL: Millis = Millis(50);

/// The number of ready sockets that tokio takes from the operating system at a time.
const EVENTS_PER_POLL: usize = 1024;

/// Creates the read buffer. A task passes its contents to the state machine before it yields.
pub(crate) fn scratch() -> RefCell<Box<[u8]>> {
    RefCell::new(vec![0; SCRATCH].into_boxed_slice())
}

/// The ID of a connection. Table slots are reused, but IDs are not.
pub(crate) trait Id: Copy + Eq {
    fn slot(self) -> usize;
}

impl Id for ConnId {
    fn slot(self) -> usize {
        ConnId::slot(self)
    }
}

/// The state of one connection, shared by the driver and the connection's task.
#[derive(Default)]
pub(crate) struct ConnState {
    /// The state machine has asked to close the connection.
    pub(crate) closing: Cell<bool>,
    /// The socket was full, so the connection's own task writes the rest.
    pub(crate) blocked: Cell<bool>,
    /// Input is paused until the output has been sent, at which point the task must be woken.
    pub(crate) paused: Cell<bool>,
    /// The peer is behind a test partition: the socket is not used, and no new one is opened.
    pub(crate) cut: Cell<bool>,
    /// The write half. `None` while still connecting.
    pub(crate) socket: RefCell<Option<Writer>>,
    /// Wakes the connection's task.
    pub(crate) waker: TaskWaker,
}

impl ConnState {
    /// Stores the write half of an established connection, and returns the read half.
    pub(crate) fn attach(&self, socket: Socket) -> Reader {
        let (reader, writer) = socket.into_split();
        self.socket.replace(Some(writer));
        reader
    }

    /// Waits for `connecting` to finish. Returns `None` if the state machine closes the connection first.
    pub(crate) async fn connect<T>(&self, connecting: impl Future<Output = T>) -> Option<T> {
        let mut connecting = pin!(connecting);
        let outcome = poll_fn(|cx| {
            self.waker.register(cx.waker());
            match (self.closing.get(), self.cut.get()) {
                (true, _) => Poll::Ready(None),
                // Do not connect to a partitioned peer. The task is woken when the partition heals.
                (false, true) => Poll::Pending,
                (false, false) => connecting.as_mut().poll(cx).map(Some),
            }
        });
        outcome.await
    }

    /// Lets the task of a refused client close its socket before the next client is accepted. Otherwise a
    /// burst of refused clients would use up the file descriptors that are reserved for files and for
    /// outgoing connections.
    pub(crate) async fn wait_if_refused(&self) {
        if self.closing.get() {
            tokio::task::yield_now().await;
        }
    }

    /// Writes without blocking and returns the number of bytes. The connection's own task writes the rest.
    /// Returns `None` if no write was attempted.
    pub(crate) fn write_at_once(&self, pending: &[u8]) -> Option<usize> {
        if self.closing.get() {
            // The task may be waiting for this output, which was held until a file was synced.
            self.waker.wake();
            return None;
        }
        if pending.is_empty() || self.blocked.get() || self.cut.get() {
            return None;
        }
        // Ignore an error here: the task's own write hits it again and handles it.
        let written = self.socket.borrow().as_ref()?.try_write(pending).unwrap_or_default();
        self.blocked.set(written < pending.len());
        if self.blocked.get() || self.paused.take() {
            self.waker.wake();
        }
        Some(written)
    }

    /// Sets the partition flag. On healing, wakes the task to handle the pending input and output.
    pub(crate) fn cut_or_heal(&self, cut: bool) {
        if self.cut.replace(cut) && !cut {
            self.blocked.set(true);
            self.waker.wake();
        }
    }
}

/// Limits how long a closing connection waits for its peer to read the remaining output.
#[derive(Default)]
pub(crate) struct Linger(Option<Pin<Box<Sleep>>>);

impl Linger {
    /// Returns `Ready` after the timeout, which starts at the first call.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>, timeout: Duration) -> Poll<()> {
        self.0.get_or_insert_with(|| Box::pin(tokio::time::sleep(timeout))).as_mut().poll(cx)
    }
}

/// A connection and its state.
type Slot<N> = Option<(N, Rc<ConnState>)>;

/// The state of each connection, by ID.
pub(crate) struct Connections<N>(RefCell<Vec<Slot<N>>>);

impl<N> Default for Connections<N> {
    fn default() -> Connections<N> {
        Connections(RefCell::default())
    }
}

impl<N: Id> Connections<N> {
    pub(crate) fn add(&self, id: N) -> Rc<ConnState> {
        let mut connections = self.0.borrow_mut();
        if connections.len() <= id.slot() {
            connections.resize_with(id.slot() + 1, || None);
        }
        let state = Rc::<ConnState>::default();
        connections[id.slot()] = Some((id, Rc::clone(&state)));
        state
    }

    /// Returns `None` for a closed connection, even if its slot has been reused.
    pub(crate) fn get(&self, id: N) -> Option<Rc<ConnState>> {
        match self.0.borrow().get(id.slot()) {
            Some(Some((known, state))) if *known == id => Some(Rc::clone(state)),
            _ => None,
        }
    }

    /// Asks the connection's task to close it.
    pub(crate) fn close(&self, id: N) {
        if let Some(state) = self.get(id) {
            state.closing.set(true);
            state.waker.wake();
        }
    }

    pub(crate) fn remove(&self, id: N) {
        if let Some(slot) = self.0.borrow_mut().get_mut(id.slot())
            && slot.as_ref().is_some_and(|(known, _)| *known == id)
        {
            *slot = None;
        }
    }

    /// If `deadline` has long passed, lets each connection read the input that has arrived meanwhile.
    /// Otherwise the next tick would take the process's own stall for the silence of its peers, and time
    /// them out.
    pub(crate) async fn read_after_stall(&self, deadline: Option<Millis>) {
        if deadline.is_none_or(|deadline| clock::now().since(deadline) < STALL) {
            return;
        }
        // Each yield polls the sockets once. After `SIGCONT`, one poll is interrupted and reports none.
        let polls = 1 + self.0.borrow().len().div_ceil(EVENTS_PER_POLL);
        for _ in 0..polls {
            tokio::task::yield_now().await;
        }
    }

    /// Calls `act` for every connection. `act` must not add or remove connections.
    pub(crate) fn each(&self, mut act: impl FnMut(N, &ConnState)) {
        self.0.borrow().iter().flatten().for_each(|(id, state)| act(*id, state));
    }
}

/// Wakes the task of a connection.
#[derive(Default)]
pub(crate) struct TaskWaker(RefCell<Option<Waker>>);

impl TaskWaker {
    /// Stores the waker that later calls of `wake` use.
    pub(crate) fn register(&self, waker: &Waker) {
        let mut known = self.0.borrow_mut();
        if !known.as_ref().is_some_and(|known| known.will_wake(waker)) {
            *known = Some(waker.clone());
        }
    }

    pub(crate) fn wake(&self) {
        if let Some(waker) = &*self.0.borrow() {
            waker.wake_by_ref();
        }
    }
}

/// The queue of connections with pending output, served by a single writer task.
///
/// The first readable connection wakes the writer task, which therefore runs after all currently readable
/// ones. All available input is handled before the first reply is sent, so peers wake once for many replies.
/// (Redis does the same in `beforeSleep`.)
pub(crate) struct Writers<N> {
    list: RefCell<VecDeque<N>>,
    work: Notify,
}

impl<N> Default for Writers<N> {
    fn default() -> Writers<N> {
        Writers { list: RefCell::default(), work: Notify::new() }
    }
}

impl<N: Id> Writers<N> {
    pub(crate) fn push(&self, id: N) {
        let mut list = self.list.borrow_mut();
        if list.is_empty() {
            self.work.notify_one();
        }
        list.push_back(id);
    }

    /// Wakes the writer task for other work, without queueing a connection.
    pub(crate) fn wake(&self) {
        self.work.notify_one();
    }

    pub(crate) async fn wait(&self) {
        self.work.notified().await;
    }

    /// Calls `write` for each connection that is queued now. Connections queued meanwhile are served after
    /// the next round of reads.
    pub(crate) async fn serve(&self, connections: &Connections<N>, write: impl Fn(N, &ConnState)) {
        let count = self.list.borrow().len();
        for _ in 0..count {
            let Some(id) = self.list.borrow_mut().pop_front() else { break };
            if let Some(state) = connections.get(id) {
                write(id, &state);
            }
        }
        if !self.list.borrow().is_empty() {
            self.work.notify_one();
            tokio::task::yield_now().await;
        }
    }
}

/// The deadline of the timer task, and a way to wake it earlier.
pub(crate) struct Timer {
    at: Cell<Millis>,
    earlier: Notify,
}

/// The longest sleep. The limit is needed because the wall clock may jump.
const MAX_SLEEP: Millis = Millis(1000);

impl Default for Timer {
    fn default() -> Timer {
        Timer { at: Cell::new(Millis(u64::MAX)), earlier: Notify::new() }
    }
}

impl Timer {
    /// Wakes the timer task if this deadline is earlier than the one it is waiting for.
    pub(crate) fn want(&self, deadline: Option<Millis>) {
        if deadline.is_some_and(|deadline| deadline < self.at.get()) {
            self.earlier.notify_one();
        }
    }

    /// Waits for the deadline. Returns false if an earlier one was requested, which the caller must then
    /// fetch.
    pub(crate) async fn wait(&self, deadline: Option<Millis>) -> bool {
        let wait = deadline.map_or(MAX_SLEEP, |deadline| deadline.since(clock::now()).min(MAX_SLEEP));
        self.at.set(deadline.unwrap_or(Millis(u64::MAX)));
        if wait == Millis::ZERO {
            // Yield, so that constant ticks cannot starve the other tasks.
            tokio::task::yield_now().await;
            return true;
        }
        tokio::select! {
            () = tokio::time::sleep(Duration::from_millis(wait.0)) => true,
            () = self.earlier.notified() => false,
        }
    }
}

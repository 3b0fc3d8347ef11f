//! What the drivers of the node and of the proxy have in common: the table of their connections, how a connection's task
//! is woken, who has something to write, and the timer.

use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::future::poll_fn;
use std::pin::{Pin, pin};
use std::rc::Rc;
use std::task::{Context, Poll, Waker};
use std::time::Duration;

use core_types::Millis;
use node::ConnId;
use proxy::LinkId;
use tokio::sync::Notify;
use tokio::time::Sleep;

use crate::clock;
use crate::socket::{Reader, Socket, Writer};

/// Size of the read buffer that all connections share, in bytes: as much as one read takes from a socket.
const SCRATCH: usize = 64 * 1024;

/// How long the peer of a connection that we close may take to read the remaining output.
const LINGER: Duration = Duration::from_secs(1);

/// The read buffer. Its bytes are the machine's before the task that read them gives way.
pub(crate) fn scratch() -> RefCell<Box<[u8]>> {
    RefCell::new(vec![0; SCRATCH].into_boxed_slice())
}

/// The ID of a connection. Slots are used again, IDs never.
pub(crate) trait Id: Copy + Eq {
    fn slot(self) -> usize;
}

impl Id for ConnId {
    fn slot(self) -> usize {
        ConnId::slot(self)
    }
}

impl Id for LinkId {
    fn slot(self) -> usize {
        LinkId::slot(self)
    }
}

/// What a driver keeps for one connection, and its task looks at.
#[derive(Default)]
pub(crate) struct ConnState {
    /// The machine wants it closed.
    pub(crate) closing: Cell<bool>,
    /// The socket took less than there was: the connection's own task writes the rest.
    pub(crate) blocked: Cell<bool>,
    /// The machine takes no more input until output has left: the task must be told when it has.
    pub(crate) paused: Cell<bool>,
    /// Its peer is cut off, in a test: the socket is left alone, and new ones are not opened.
    pub(crate) cut: Cell<bool>,
    /// Where to write. `None` while we are still connecting.
    pub(crate) socket: RefCell<Option<Writer>>,
    /// Its task.
    pub(crate) waker: TaskWaker,
}

impl ConnState {
    /// The connection is established. Returns the half of its socket that its task reads.
    pub(crate) fn attach(&self, socket: Socket) -> Reader {
        let (reader, writer) = socket.into_split();
        self.socket.replace(Some(writer));
        reader
    }

    /// Waits until a connection is made, or has failed. `None`: the machine gave up waiting.
    pub(crate) async fn connect<T>(&self, connecting: impl Future<Output = T>) -> Option<T> {
        let mut connecting = pin!(connecting);
        let outcome = poll_fn(|cx| {
            self.waker.register(cx.waker());
            match (self.closing.get(), self.cut.get()) {
                (true, _) => Poll::Ready(None),
                // To a peer that is cut off nothing is opened; healing wakes us.
                (false, true) => Poll::Pending,
                (false, false) => connecting.as_mut().poll(cx).map(Some),
            }
        });
        outcome.await
    }

    /// Lets the task of a refused client close its socket before the next client is accepted. Otherwise a burst of refused
    /// clients would use up the file descriptors that are reserved for files and for outgoing connections.
    pub(crate) async fn wait_if_refused(&self) {
        if self.closing.get() {
            tokio::task::yield_now().await;
        }
    }

    /// Writes what the socket takes at once, and says how much that was. The rest is for the connection's own task, which
    /// can wait for the socket. `None`: there was nothing to try.
    pub(crate) fn write_at_once(&self, pending: &[u8]) -> Option<usize> {
        if pending.is_empty() || self.blocked.get() || self.closing.get() || self.cut.get() {
            return None;
        }
        // An error is found again, and handled, by the task.
        let written = self.socket.borrow().as_ref()?.try_write(pending).unwrap_or_default();
        self.blocked.set(written < pending.len());
        if self.blocked.get() || self.paused.take() {
            self.waker.wake();
        }
        Some(written)
    }

    /// Afterwards its task sees what has piled up.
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
    /// `Ready` when the time is over. It runs from the first call.
    pub(crate) fn poll(&mut self, cx: &mut Context<'_>) -> Poll<()> {
        self.0.get_or_insert_with(|| Box::pin(tokio::time::sleep(LINGER))).as_mut().poll(cx)
    }
}

/// A connection and its state.
type Slot<N> = Option<(N, Rc<ConnState>)>;

/// What a driver keeps for each connection, by ID.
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

    /// `None`: it is over, and its slot may belong to a successor already.
    pub(crate) fn get(&self, id: N) -> Option<Rc<ConnState>> {
        match self.0.borrow().get(id.slot()) {
            Some(Some((known, state))) if *known == id => Some(Rc::clone(state)),
            _ => None,
        }
    }

    /// Has its task close it.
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

    /// Does something with every one. It must not add or remove any.
    pub(crate) fn each(&self, mut act: impl FnMut(N, &ConnState)) {
        self.0.borrow().iter().flatten().for_each(|(id, state)| act(*id, state));
    }
}

/// Wakes the task of a connection.
#[derive(Default)]
pub(crate) struct TaskWaker(RefCell<Option<Waker>>);

impl TaskWaker {
    /// Makes later calls of `wake` poll the task of this waker.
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

/// Connections with something to write, and how the task that writes for all of them is woken.
///
/// It is woken by the first of the connections that are readable right now, so it runs after all of them: everything that
/// has arrived is dealt with before the first reply leaves. The peers then wake once for many replies, not once for each.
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

    /// There is something else to do for that task.
    pub(crate) fn wake(&self) {
        self.work.notify_one();
    }

    pub(crate) async fn wait(&self) {
        self.work.notified().await;
    }

    /// Does something for each that stands in the list now. What comes meanwhile has its turn after the connections that
    /// can be read by then.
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

/// When the task that keeps the time will wake, and how to make it look again.
pub(crate) struct Timer {
    at: Cell<Millis>,
    earlier: Notify,
}

/// How long to sleep when nothing wants waking: a clock may jump.
const LONGEST: Millis = Millis(1000);

impl Default for Timer {
    fn default() -> Timer {
        Timer { at: Cell::new(Millis(u64::MAX)), earlier: Notify::new() }
    }
}

impl Timer {
    /// Something is wanted at this time, perhaps earlier than it was before.
    pub(crate) fn want(&self, deadline: Option<Millis>) {
        if deadline.is_some_and(|deadline| deadline < self.at.get()) {
            self.earlier.notify_one();
        }
    }

    /// Waits until then. False if something may be wanted earlier: ask again.
    pub(crate) async fn wait(&self, deadline: Option<Millis>) -> bool {
        let wait = deadline.map_or(LONGEST, |deadline| deadline.since(clock::now()).min(LONGEST));
        self.at.set(deadline.unwrap_or(Millis(u64::MAX)));
        if wait == Millis::ZERO {
            // Never the whole thread, even if a tick were wanted at every moment.
            tokio::task::yield_now().await;
            return true;
        }
        tokio::select! {
            () = tokio::time::sleep(Duration::from_millis(wait.0)) => true,
            () = self.earlier.notified() => false,
        }
    }
}

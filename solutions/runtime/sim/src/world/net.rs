//! Connections: two byte streams each, with latency, segments, a bounded buffer, and an end.
//!
//! The model is TCP as a program sees it. Bytes arrive in order or not at all, without write boundaries, and
//! a full buffer accepts no more. A partition silently delays everything until it heals. Bytes occupy the
//! sender's buffer until they are acknowledged, so they also count while only the return path is cut.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap, VecDeque};

use bytes::Bytes;
use core_types::{Endpoint, Millis, Rng};

use super::host::Conn;
use super::host::LogLine;
use super::link_speed::LinkSpeed;
use super::{Fault, HostId, Profile};
use crate::Trace;
use crate::resp::RespLabeler;

/// An entry of the event queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Event {
    /// The first item of a stream is due. At most one such event is queued per stream.
    Deliver { link: u32, from: u8 },
    /// A connection attempt reaches its target.
    Syn { link: u32, attempt: u32 },
    /// A connection attempt has failed.
    Refuse { link: u32, why: &'static str },
    /// A new connection is reported to the accepting host.
    Accept { link: u32 },
    /// One end's buffer has space again.
    Writable { link: u32, end: u8 },
    /// A planned fault, by its index in the plan.
    Fault { index: u32 },
    /// A process wakes from a sleep that began before its clock was set back.
    Wake { host: u32 },
}

/// An item in transit on a stream.
#[derive(Debug)]
pub(super) enum Item {
    /// The connection is open. This is the first item that the connecting end receives.
    Open,
    Bytes(Bytes),
    /// A graceful close, or a reset.
    End {
        reset: bool,
    },
}

/// One direction of a connection.
#[derive(Default)]
pub(super) struct Stream {
    pub(super) items: VecDeque<(Millis, Item)>,
    last_arrival: Millis,
    /// Extra latency for everything that is written: see [`Fault::Lag`].
    lag: Millis,
    /// An [`Event::Deliver`] for the head is in the queue.
    pub(super) scheduled: bool,
    /// Bytes in `items`.
    in_flight: usize,
    /// Bytes that have arrived, but whose acknowledgement cannot come back.
    unacknowledged: usize,
    /// The last write did not fit.
    writer_waits: bool,
    written: u64,
    delivered: u64,
    labeler: RespLabeler,
    /// The messages in flight: the position of each one's last byte, and its ID in the trace.
    messages: VecDeque<(u64, u64)>,
}

pub(super) struct Link {
    /// The connecting host and the accepting host.
    pub(super) hosts: [usize; 2],
    /// Which of its addresses each host uses, as a value of [`Address::moves`].
    moves: [u8; 2],
    /// Whether each end is open.
    pub(super) open: [bool; 2],
    /// The host that connected still waits for an answer.
    pub(super) connecting: bool,
    /// The accepting host has been notified. Nothing is delivered to it before that.
    pub(super) accepted: bool,
    /// `streams[end]` is written by that end.
    pub(super) streams: [Stream; 2],
    pub(super) port: u16,
    local_port: u16,
    started: Millis,
    /// The ID of the connection attempt in the trace.
    message: Option<u64>,
}

impl Link {
    /// Is this a fully open connection between the two hosts, whichever of them opened it?
    fn joins(&self, a: usize, b: usize) -> bool {
        let between = self.hosts == [a, b] || self.hosts == [b, a];
        between && self.open == [true, true] && self.accepted && !self.connecting
    }
}

/// A host's network address.
pub(super) struct Address {
    pub(super) name: String,
    pub(super) ip: String,
    /// How often the IP address has changed.
    pub(super) moves: u8,
    pub(super) ports: Vec<u16>,
}

pub(super) struct Net<'t> {
    pub(super) now: Millis,
    pub(super) rng: Rng,
    pub(super) profile: Profile,
    pub(super) trace: Option<&'t mut Trace>,
    /// `None` unless the logs are kept.
    pub(super) logs: Option<Vec<LogLine>>,
    pub(super) addresses: Vec<Address>,
    pub(super) links: Vec<Link>,
    /// Ordered pairs of hosts between which nothing gets through.
    pub(super) blocked: BTreeSet<(usize, usize)>,
    pub(super) faults: Vec<Fault>,
    pub(super) link_speed: LinkSpeed,
    queue: BinaryHeap<Reverse<(Millis, u64, Event)>>,
    sequence: u64,
}

impl<'t> Net<'t> {
    pub(super) fn new(rng: Rng, profile: Profile, trace: Option<&'t mut Trace>) -> Net<'t> {
        let link_speed = LinkSpeed::new(&profile);
        Net {
            now: Millis::ZERO,
            rng,
            profile,
            trace,
            logs: None,
            addresses: Vec::new(),
            links: Vec::new(),
            blocked: BTreeSet::new(),
            faults: Vec::new(),
            link_speed,
            queue: BinaryHeap::new(),
            sequence: 0,
        }
    }

    /// Queues an event. Events at the same time keep the order in which they were queued.
    pub(super) fn at(&mut self, time: Millis, event: Event) {
        self.sequence += 1;
        self.queue.push(Reverse((time.max(self.now), self.sequence, event)));
    }

    pub(super) fn next_time(&self) -> Option<Millis> {
        self.queue.peek().map(|Reverse((time, _, _))| *time)
    }

    pub(super) fn pop(&mut self) -> Option<(Millis, Event)> {
        self.queue.pop().map(|Reverse((time, _, event))| (time, event))
    }

    fn latency(&mut self, from: usize, to: usize) -> Millis {
        self.link_speed.latency(&mut self.rng, from, to)
    }

    /// The host that has or had this IP address, and the index of the address among that host's addresses.
    pub(super) fn host_at(&self, ip: &str) -> Option<(usize, u8)> {
        self.addresses.iter().enumerate().find_map(|(host, address)| {
            let former = || (0..address.moves).find(|moves| HostId(host).ip_after(*moves) == ip);
            Some((host, if address.ip == ip { address.moves } else { former()? }))
        })
    }

    pub(super) fn connect(&mut self, from: usize, to: &Endpoint) -> Conn {
        let named = self.addresses.iter().position(|address| address.name == to.host);
        let target = named.map(|host| (host, self.addresses[host].moves)).or_else(|| self.host_at(&to.host));
        let found = target.map(|(host, _)| host);
        let link = self.links.len() as u32;
        self.links.push(Link {
            hosts: [from, found.unwrap_or(from)],
            moves: [self.addresses[from].moves, target.map_or(0, |(_, moves)| moves)],
            open: [true, false],
            connecting: true,
            accepted: false,
            streams: [Stream::default(), Stream::default()],
            port: to.port,
            local_port: 40_000 + (link % 20_000) as u16,
            started: self.now,
            message: None,
        });
        let latency = self.latency(from, found.unwrap_or(from));
        if let Some(target) = found {
            let (now, text) = (self.now, format!("(connect to port {})", to.port));
            self.links[link as usize].message = self
                .trace
                .as_deref_mut()
                .map(|trace| trace.send(now, &self.addresses[from].name, &self.addresses[target].name, text));
            self.at(self.now + latency, Event::Syn { link, attempt: 0 });
        } else {
            self.at(self.now + latency, Event::Refuse { link, why: "Name or service not known" });
        }
        Conn { link, end: 0 }
    }

    /// Handles a connection attempt. `alive` is true if the target's process is running.
    pub(super) fn syn(&mut self, link: u32, attempt: u32, alive: bool) {
        let Link { hosts: [from, to], moves, open: [open, _], port, started, .. } = self.links[link as usize];
        if !open {
            self.refuse_message(link, "given up");
            return;
        }
        let latency = self.latency(to, from);
        let has_moved = moves[1] != self.addresses[to].moves;
        if has_moved || self.blocked.contains(&(from, to)) || self.blocked.contains(&(to, from)) {
            // Nobody answers. TCP tries again after 1, 2, 4, … seconds until it gives up.
            let again = self.now + Millis(1000 << attempt.min(8));
            let give_up = started + self.profile.connect_timeout;
            if again < give_up {
                self.at(again, Event::Syn { link, attempt: attempt + 1 });
            } else {
                self.at(give_up, Event::Refuse { link, why: "Connection timed out" });
            }
            return;
        }
        if !alive || !self.addresses[to].ports.contains(&port) {
            self.at(self.now + latency, Event::Refuse { link, why: "Connection refused" });
            return;
        }
        let now = self.now;
        let opened = &mut self.links[link as usize];
        opened.open[1] = true;
        let message = opened.message.take();
        if let (Some(trace), Some(message)) = (self.trace.as_deref_mut(), message) {
            trace.receive(now, message);
        }
        self.push(link, 1, Item::Open);
        self.at(self.now, Event::Accept { link });
    }

    /// Ends a failed connection attempt. Returns true if its host must be notified.
    pub(super) fn refuse(&mut self, link: u32, why: &str) -> bool {
        self.refuse_message(link, why);
        let refused = &mut self.links[link as usize];
        refused.connecting = false;
        std::mem::take(&mut refused.open[0])
    }

    fn refuse_message(&mut self, link: u32, why: &str) {
        let (now, message) = (self.now, self.links[link as usize].message.take());
        if let (Some(trace), Some(message)) = (self.trace.as_deref_mut(), message) {
            trace.lose(now, message, why);
        }
    }

    /// Accepts as many bytes as fit in the buffer, and sends them as segments.
    pub(super) fn write(&mut self, conn: Conn, bytes: &[u8]) -> usize {
        let (link, end) = (conn.link, usize::from(conn.end));
        if !self.links[link as usize].open[end] {
            return bytes.len();
        }
        let stream = &mut self.links[link as usize].streams[end];
        let space = self.profile.buffer.saturating_sub(stream.in_flight + stream.unacknowledged);
        let taken = bytes.len().min(space);
        stream.writer_waits = taken < bytes.len();
        if taken == 0 {
            return 0;
        }
        let start = stream.written;
        stream.written += taken as u64;
        stream.in_flight += taken;
        self.record_write(conn, start, &bytes[..taken]);
        let hosts = self.links[link as usize].hosts;
        self.link_speed.count(hosts[end], hosts[1 - end], taken);
        let mut rest = Bytes::copy_from_slice(&bytes[..taken]);
        while !rest.is_empty() {
            let size = self.segment_size(rest.len()).min(self.link_speed.longest(hosts[end]));
            let segment = rest.split_to(size);
            self.push(link, end, Item::Bytes(segment));
        }
        taken
    }

    fn segment_size(&mut self, len: usize) -> usize {
        if self.rng.chance(self.profile.split_percent) {
            self.rng.between(1, len as u64) as usize
        } else {
            len
        }
    }

    fn push(&mut self, link: u32, end: usize, item: Item) {
        let hosts = self.links[link as usize].hosts;
        let latency = self.latency(hosts[end], hosts[1 - end]);
        let size = if let Item::Bytes(bytes) = &item { bytes.len() } else { 0 };
        let departure = self.link_speed.departure(self.now, hosts[end], size);
        let stream = &mut self.links[link as usize].streams[end];
        let arrival = stream.last_arrival.max(departure + latency + stream.lag);
        stream.last_arrival = arrival;
        stream.items.push_back((arrival, item));
        self.schedule(link, end);
    }

    /// Makes sure that the head of a stream will be delivered.
    pub(super) fn schedule(&mut self, link: u32, end: usize) {
        let stream = &mut self.links[link as usize].streams[end];
        if let (Some((arrival, _)), false) = (stream.items.front(), stream.scheduled) {
            let arrival = *arrival;
            stream.scheduled = true;
            self.at(arrival, Event::Deliver { link, from: end as u8 });
        }
    }

    /// Removes the data that arrives now from a stream: one item, or several segments joined into one.
    pub(super) fn take_arrived(&mut self, link: u32, end: usize) -> Option<Item> {
        let now = self.now;
        let merge = self.rng.chance(50);
        let Link { hosts, streams, .. } = &mut self.links[link as usize];
        let [from, to] = if end == 0 { *hosts } else { [hosts[1], hosts[0]] };
        let stream = &mut streams[end];
        let (_, mut item) = stream.items.pop_front()?;
        if let Item::Bytes(first) = &mut item {
            if merge {
                let mut joined = None;
                while let Some((_, Item::Bytes(next))) =
                    stream.items.front().filter(|(arrival, _)| *arrival <= now)
                {
                    joined.get_or_insert_with(|| first.to_vec()).extend_from_slice(next);
                    stream.items.pop_front();
                }
                if let Some(joined) = joined {
                    *first = joined.into();
                }
            }
            let len = first.len();
            stream.in_flight -= len;
            stream.delivered += len as u64;
            if self.blocked.contains(&(to, from)) {
                stream.unacknowledged += len;
            }
            while let Some((_, id)) = stream.messages.pop_front_if(|(at, _)| *at <= stream.delivered) {
                if let Some(trace) = self.trace.as_deref_mut() {
                    trace.receive(now, id);
                }
            }
        }
        self.wake_writer(link, end);
        self.schedule(link, end);
        Some(item)
    }

    fn wake_writer(&mut self, link: u32, end: usize) {
        let stream = &mut self.links[link as usize].streams[end];
        if stream.writer_waits && stream.in_flight + stream.unacknowledged < self.profile.buffer {
            stream.writer_waits = false;
            self.at(self.now, Event::Writable { link, end: end as u8 });
        }
    }

    /// Discards the bytes that one end has written and the other end has not received.
    pub(super) fn discard(&mut self, link: u32, end: usize, why: &str) {
        let now = self.now;
        let stream = &mut self.links[link as usize].streams[end];
        stream.items.clear();
        stream.in_flight = 0;
        for (_, id) in stream.messages.drain(..) {
            if let Some(trace) = self.trace.as_deref_mut() {
                trace.lose(now, id, why);
            }
        }
    }

    /// Closes this end. Bytes already written are still delivered.
    pub(super) fn close(&mut self, conn: Conn) {
        let closed = &mut self.links[conn.link as usize];
        let end = usize::from(conn.end);
        if !std::mem::take(&mut closed.open[end]) {
            return;
        }
        closed.connecting = false;
        if closed.open[1 - end] {
            self.record_end(conn, "(close)");
            self.push(conn.link, end, Item::End { reset: false });
        }
    }

    /// Aborts the end of a crashed process. Some of the bytes that it has written may be lost.
    pub(super) fn abort(&mut self, conn: Conn) {
        let (link, end) = (conn.link as usize, usize::from(conn.end));
        if !std::mem::take(&mut self.links[link].open[end]) {
            return;
        }
        self.links[link].connecting = false;
        if !self.links[link].open[1 - end] {
            return;
        }
        if self.rng.chance(50) {
            let opening = matches!(self.links[link].streams[end].items.front(), Some((_, Item::Open)));
            self.discard(conn.link, end, "lost in the crash");
            if opening {
                self.push(conn.link, end, Item::Open);
            }
        }
        self.record_end(conn, "(reset)");
        self.push(conn.link, end, Item::End { reset: true });
    }

    /// Resets the connections between two hosts, and drops the bytes in flight.
    pub(super) fn reset_between(&mut self, a: usize, b: usize) {
        for link in 0..self.links.len() as u32 {
            // Skip a connection that is still opening, or its host would wait forever for `Item::Open`.
            if !self.links[link as usize].joins(a, b) {
                continue;
            }
            for end in 0..2 {
                self.discard(link, end, "lost in the reset");
                self.record_end(Conn { link, end: end as u8 }, "(reset)");
                self.push(link, end, Item::End { reset: true });
            }
        }
    }

    /// Delays what `from` writes on one of its open connections with `to`. Returns that connection's port.
    pub(super) fn lag_one(&mut self, from: usize, to: usize, lag: Millis) -> Option<u16> {
        let mut open: Vec<&mut Link> = self.links.iter_mut().filter(|link| link.joins(from, to)).collect();
        let chosen = self.rng.below(open.len().max(1) as u64) as usize;
        let link = open.get_mut(chosen)?;
        link.streams[usize::from(link.hosts[1] == from)].lag = lag;
        Some(link.port)
    }

    /// Ends the lag of all connections whose two hosts are `chosen`. Bytes in flight keep their arrival time.
    pub(super) fn end_lag(&mut self, chosen: impl Fn([usize; 2]) -> bool) {
        let streams =
            self.links.iter_mut().filter(|link| chosen(link.hosts)).flat_map(|link| &mut link.streams);
        streams.for_each(|stream| stream.lag = Millis::ZERO);
    }

    /// Blocks or unblocks the traffic from one host to another.
    pub(super) fn set_blocked(&mut self, from: usize, to: usize, blocked: bool) {
        if blocked {
            self.blocked.insert((from, to));
            return;
        }
        if !self.blocked.remove(&(from, to)) {
            return;
        }
        for link in 0..self.links.len() {
            for end in 0..2 {
                let hosts = self.links[link].hosts;
                if (hosts[end], hosts[1 - end]) == (from, to) {
                    self.schedule(link as u32, end);
                } else if (hosts[end], hosts[1 - end]) == (to, from) {
                    self.links[link].streams[end].unacknowledged = 0;
                    self.wake_writer(link as u32, end);
                }
            }
        }
    }

    pub(super) fn address(&self, conn: Conn, end: usize) -> String {
        let link = &self.links[conn.link as usize];
        let port = if end == 0 { link.local_port } else { link.port };
        format!("{}:{port}", HostId(link.hosts[end]).ip_after(link.moves[end]))
    }

    fn record_write(&mut self, conn: Conn, start: u64, bytes: &[u8]) {
        let Some(trace) = self.trace.as_deref_mut() else { return };
        let end = usize::from(conn.end);
        let Link { hosts, streams, .. } = &mut self.links[conn.link as usize];
        let (from, to) = (&self.addresses[hosts[end]].name, &self.addresses[hosts[1 - end]].name);
        let stream = &mut streams[end];
        for (behind, label) in stream.labeler.feed(bytes) {
            let id = trace.send(self.now, from, to, label);
            stream.messages.push_back((start + behind as u64, id));
        }
    }

    /// Traces the end of a stream as a message that follows all others.
    fn record_end(&mut self, conn: Conn, label: &str) {
        let Some(trace) = self.trace.as_deref_mut() else { return };
        let end = usize::from(conn.end);
        let Link { hosts, streams, .. } = &mut self.links[conn.link as usize];
        let (from, to) = (&self.addresses[hosts[end]].name, &self.addresses[hosts[1 - end]].name);
        let id = trace.send(self.now, from, to, label);
        streams[end].messages.push_back((u64::MAX, id));
    }

    /// Traces the arrival of the end of a stream.
    pub(super) fn record_end_arrived(&mut self, link: u32, end: usize) {
        let now = self.now;
        let Some(trace) = self.trace.as_deref_mut() else { return };
        for (position, id) in self.links[link as usize].streams[end].messages.drain(..) {
            if position == u64::MAX {
                trace.receive(now, id);
            } else {
                trace.lose(now, id, "cut off");
            }
        }
    }
}

//! Somebody who talks to a node: commands by hand, or a random load at a pace.

use std::collections::VecDeque;

use core_types::{ArgsBuf, Endpoint, Frame, Millis, Rng};

use super::line::{Line, hang_up};
use crate::world::{Boot, Host, Input, Io};

/// Commands that a client makes up.
pub struct Load {
    /// The shortest and the longest time between two commands.
    pub pace: (Millis, Millis),
    /// Makes the next command.
    pub next: Box<dyn FnMut(&mut Rng) -> ArgsBuf>,
}

/// A client of one node. It connects when it starts, and again a little later whenever it is cut off. Commands that
/// are not answered by then are lost to it, as they are to a real client that does not know what became of them.
pub struct Client {
    target: Endpoint,
    rng: Rng,
    line: Option<Line>,
    /// When to connect again.
    retry: Option<Millis>,
    load: Option<Load>,
    next_load: Option<Millis>,
    password: Option<String>,
    waiting: VecDeque<ArgsBuf>,
    /// Every command that was answered, with its reply, in order; only the newest are kept.
    pub replies: VecDeque<(ArgsBuf, Frame)>,
    /// Commands that were sent.
    pub sent: u64,
    /// Commands that were answered.
    pub answered: u64,
}

const RETRY: Millis = Millis(500);
const KEPT: usize = 64;
/// With so many commands unanswered a client waits.
const IN_FLIGHT: usize = 32;

impl Client {
    /// A client of `target` that does nothing by itself.
    pub fn new(target: Endpoint, boot: &Boot) -> Client {
        Client {
            target,
            rng: Rng::new(boot.seed),
            line: None,
            retry: None,
            load: None,
            next_load: None,
            password: None,
            waiting: VecDeque::new(),
            replies: VecDeque::new(),
            sent: 0,
            answered: 0,
        }
    }

    /// Gives this password on each new connection, before anything else. A node that has none refuses it, and no
    /// harm is done.
    #[must_use]
    pub fn with_password(mut self, password: &str) -> Client {
        self.password = Some(password.into());
        self
    }

    /// Makes commands up, from the start on.
    #[must_use]
    pub fn with_load(mut self, load: Load) -> Client {
        self.load = Some(load);
        self
    }

    /// Turns to another node; what it waited for is lost to it.
    pub fn retarget(&mut self, io: &mut Io<'_, '_>, target: Endpoint) {
        hang_up(self.line.take(), io);
        self.cut_off(io.now());
        self.target = target;
    }

    /// No more commands of its own.
    pub fn stop_load(&mut self) {
        self.load = None;
        self.next_load = None;
    }

    /// True while it has a connection.
    pub fn is_connected(&self) -> bool {
        self.line.as_ref().is_some_and(|line| line.is_open)
    }

    /// The replies that have come since [`answered`](Client::answered) was `before`, with their commands.
    pub(super) fn replies_since(&self, before: u64) -> impl Iterator<Item = &(ArgsBuf, Frame)> {
        self.replies.iter().skip(self.replies.len().saturating_sub((self.answered - before) as usize))
    }

    /// Sends one command, its words separated by spaces. False if there is no connection.
    pub fn send(&mut self, io: &mut Io<'_, '_>, command: &str) -> bool {
        self.send_command(io, ArgsBuf::from_parts(command.split(' ')))
    }

    /// Sends one command. False if there is no connection.
    pub fn send_command(&mut self, io: &mut Io<'_, '_>, command: ArgsBuf) -> bool {
        let Some(line) = self.line.as_mut().filter(|line| line.is_open) else { return false };
        line.queue(&command);
        line.flush(io);
        self.waiting.push_back(command);
        self.sent += 1;
        true
    }

    fn cut_off(&mut self, now: Millis) {
        self.line = None;
        self.retry = Some(now + RETRY);
        self.next_load = None;
        self.waiting.clear();
    }

    fn schedule_load(&mut self, now: Millis) {
        let Some(load) = &self.load else { return };
        let (low, high) = load.pace;
        self.next_load = Some(now + Millis(self.rng.between(low.0, high.0.max(low.0))));
    }

    fn take_reply(&mut self, io: &mut Io<'_, '_>, reply: Frame) {
        let Some(command) = self.waiting.pop_front() else {
            return io.report(
                "a node answers each command once, in order",
                format!("a reply to nothing: {reply:?}"),
            );
        };
        self.answered += 1;
        if self.replies.len() == KEPT {
            self.replies.pop_front();
        }
        self.replies.push_back((command, reply));
    }
}

impl Host for Client {
    fn handle(&mut self, input: Input<'_>, io: &mut Io<'_, '_>) {
        let now = io.now();
        match (input, &mut self.line) {
            (Input::Start, _) => self.line = Some(Line::connect(io, &self.target)),
            (Input::Connected { .. }, Some(line)) => {
                line.is_open = true;
                if let Some(password) = &self.password {
                    self.send_command(io, ArgsBuf::from_parts(["AUTH", password]));
                }
                self.schedule_load(now);
            }
            (Input::Refused { .. } | Input::Closed { .. }, _) => self.cut_off(now),
            (Input::Received { bytes, .. }, Some(line)) => {
                for reply in line.receive(io, bytes) {
                    self.take_reply(io, reply);
                }
            }
            (Input::Writable { .. }, Some(line)) => _ = line.flush(io),
            (Input::Tick, _) => {
                if self.retry.is_some_and(|retry| now >= retry) {
                    self.retry = None;
                    self.line = Some(Line::connect(io, &self.target));
                }
                if self.next_load.is_some_and(|next| now >= next) {
                    if self.waiting.len() < IN_FLIGHT
                        && let Some(load) = &mut self.load
                    {
                        let command = (load.next)(&mut self.rng);
                        self.send_command(io, command);
                    }
                    self.schedule_load(now);
                }
            }
            _ => {}
        }
    }

    fn next_deadline(&self) -> Option<Millis> {
        self.retry.into_iter().chain(self.next_load).min()
    }
}

//! A client that remembers what it said and what came of it.

use std::collections::VecDeque;

use core_types::{ArgsBuf, Endpoint, Frame, Millis};

use crate::nodes::Client;
use crate::nodes::console::words;
use crate::nodes::load::{data_set, write_of};
use crate::world::{Boot, Host, Input, Io};

/// A command and its answer. Times are the client's, whose clock nobody sets.
#[derive(Clone, Debug, PartialEq)]
pub struct Exchange {
    /// The command as it was typed.
    pub command: String,
    /// When.
    pub at: Millis,
    /// False if there was no connection to send it on.
    pub sent: bool,
    /// When the answer came, and what it was. `None` if the connection broke before, or it never came.
    pub answer: Option<(Millis, Frame)>,
    /// The node that it was said to; of an answer, the one that gave it.
    pub to: Endpoint,
}

/// How often a load writes. Its commands are as long as its rate makes them.
const LOAD_PACE: Millis = Millis(100);

/// A client of one node that is told what to say, and can write steadily.
pub struct ScriptedClient {
    target: Endpoint,
    client: Client,
    said: Vec<Exchange>,
    /// Places in `said` of what waits for an answer; `None`: a write of the load.
    open: VecDeque<Option<usize>>,
    load: Option<(Millis, usize)>,
    written: u64,
}

impl ScriptedClient {
    /// A client of `target` that says nothing by itself.
    pub fn new(target: Endpoint, boot: &Boot) -> ScriptedClient {
        let client = Client::new(target.clone(), boot);
        ScriptedClient { target, client, said: Vec::new(), open: VecDeque::new(), load: None, written: 0 }
    }

    /// All that it was told to say, in order.
    pub fn said(&self) -> &[Exchange] {
        &self.said
    }

    /// Says it, if there is a connection.
    pub fn say(&mut self, io: &mut Io<'_, '_>, command: &str) {
        self.say_words(io, command, words(command));
    }

    /// The same with words that somebody else has taken apart.
    pub fn say_words(&mut self, io: &mut Io<'_, '_>, command: &str, words: ArgsBuf) {
        let sent = self.client.send_command(io, words);
        if sent {
            self.open.push_back(Some(self.said.len()));
        }
        let to = self.target.clone();
        self.said.push(Exchange { command: command.into(), at: io.now(), sent, answer: None, to });
    }

    /// Writes a data set of so many bytes, at once.
    pub fn fill(&mut self, io: &mut Io<'_, '_>, bytes: u64) {
        for command in data_set(bytes) {
            if self.client.send_command(io, command) {
                self.open.push_back(None);
            }
        }
    }

    /// Has every command of its an answer?
    pub fn is_idle(&self) -> bool {
        self.open.is_empty()
    }

    /// Writes so many bytes a second from now on; fewer than a command needs means none.
    pub fn load(&mut self, io: &Io<'_, '_>, rate: u64) {
        let length = usize::try_from(rate.saturating_mul(LOAD_PACE.0) / 1000).unwrap_or(usize::MAX);
        self.load = (length >= SHORTEST).then(|| (io.now() + LOAD_PACE, length));
    }

    fn read_replies(&mut self, now: Millis, before: u64) {
        for (_, reply) in self.client.replies_since(before) {
            if let Some(place) = self.open.pop_front().flatten() {
                self.said[place].answer = Some((now, reply.clone()));
            }
        }
        if !self.client.is_connected() {
            self.open.clear();
        }
    }

    fn write(&mut self, io: &mut Io<'_, '_>) {
        let Some((next, length)) = &mut self.load else { return };
        if io.now() < *next {
            return;
        }
        *next = io.now() + LOAD_PACE;
        self.written += 1;
        let command: ArgsBuf = write_of(*length, self.written);
        if self.client.send_command(io, command) {
            self.open.push_back(None);
        }
    }
}

/// No command of a load is shorter.
const SHORTEST: usize = 64;

impl Host for ScriptedClient {
    fn handle(&mut self, input: Input<'_>, io: &mut Io<'_, '_>) {
        let before = self.client.answered;
        self.client.handle(input, io);
        self.read_replies(io.now(), before);
        self.write(io);
    }

    fn next_deadline(&self) -> Option<Millis> {
        self.load.map(|(next, _)| next).into_iter().chain(self.client.next_deadline()).min()
    }
}

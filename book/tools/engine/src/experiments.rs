//! The `experiment` blocks of the book. They need no cluster, and call the chapters' code directly.

use std::collections::VecDeque;

use serde::Serialize;
use switch::sharding::compare::{self, Keys, Scheme};
use switch::wire::{CommandDecoder, Limits};

use crate::request::VERSION;

/// The number of cached pages: enough to show proportions, and few enough to draw each one.
const PAGES: usize = 200;
/// Ring points for each server, as in most client libraries.
const POINTS: u32 = 160;

/// The experiments that a page can request.
pub(crate) enum Experiment {
    /// One more server joins `count` others.
    Servers { scheme: Scheme, count: usize },
    /// A command arrives in two pieces, the first with `cut` bytes.
    Reads { cut: usize },
}

/// The placement schemes, by their names in requests.
pub(crate) const SCHEMES: [(&str, Scheme); 3] =
    [("modulo", Scheme::Modulo), ("ring", Scheme::Ring(POINTS)), ("slots", Scheme::Slots)];

#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum Outcome {
    /// Which server has each page before and after.
    Servers { version: u64, before: Vec<usize>, after: Vec<usize> },
    /// The command that is split, and the names that the customers see: from a server that treats each read
    /// as one command (`hasty`), and from one that waits for a complete command (`patient`).
    Reads { version: u64, command: String, hasty: Vec<String>, patient: Vec<String> },
}

impl Experiment {
    pub(crate) fn run(&self) -> Outcome {
        let version = VERSION;
        match *self {
            Experiment::Servers { scheme, count } => {
                let keys = Keys::new(PAGES);
                let before = compare::owners(scheme, &keys, count);
                Outcome::Servers { version, before, after: compare::joined_by_one(scheme, &keys, count) }
            }
            Experiment::Reads { cut } => {
                let [hasty, patient] = [Server::hasty, Server::patient].map(|server| shown(server, cut));
                Outcome::Reads { version, command: ask_for(CUT), hasty, patient }
            }
        }
    }
}

/// The customers of a shop. The shop requests their names in turn, over one connection.
const NAMES: [&str; 3] = ["Ada", "Grace", "Edsger"];
/// The index of the customer whose command is split.
const CUT: usize = 1;
const ASKED: usize = 2 * NAMES.len();

fn ask_for(customer: usize) -> String {
    format!("*2\r\n$3\r\nGET\r\n$6\r\nuser:{}\r\n", customer + 1)
}

/// The name that each customer sees. The shop always takes the oldest unread reply.
fn shown(server: fn(&mut Server, &[u8]) -> Option<String>, cut: usize) -> Vec<String> {
    let mut state = Server::default();
    let mut replies = VecDeque::new();
    let mut ask = |index: usize| {
        let command = ask_for(index % NAMES.len());
        let cut = if index == CUT { cut.min(command.len()) } else { 0 };
        let (first, second) = command.as_bytes().split_at(cut);
        let reads = [first, second].into_iter().filter(|read| !read.is_empty());
        replies.extend(reads.filter_map(|read| server(&mut state, read)));
        replies.pop_front().unwrap_or_default()
    };
    (0..ASKED).map(&mut ask).collect()
}

/// A server's side of the connection.
#[derive(Default)]
struct Server {
    received: Vec<u8>,
}

impl Server {
    /// Treats each read as one command, which nearly always works.
    fn hasty(&mut self, read: &[u8]) -> Option<String> {
        self.received = read.to_vec();
        Some(self.answer().unwrap_or_else(|| "ERR this is not a command".into()))
    }

    /// Answers when a command is complete.
    fn patient(&mut self, read: &[u8]) -> Option<String> {
        self.received.extend_from_slice(read);
        self.answer()
    }

    fn answer(&mut self) -> Option<String> {
        let mut decoder = CommandDecoder::new();
        let used = decoder.decode(&self.received, &Limits::DEFAULT).ok()??;
        let args = decoder.args(&self.received);
        let customer = args.get(1).and_then(|key| key.strip_prefix(b"user:")).and_then(|id| id.first());
        let name = customer.and_then(|id| NAMES.get(usize::from(id - b'1')));
        let name = name.map(ToString::to_string);
        self.received.drain(..used);
        name
    }
}

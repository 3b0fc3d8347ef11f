//! Runs for the foundations and for chapter 0: a client and a server with a latency of five milliseconds.
//!
//! The server has only a few commands, but uses the chapter's decoder and encoder.

mod registry;

use std::collections::BTreeMap;

use bytes::BytesMut;
use core_types::{Args, Millis, Protocol, Reply, show_bytes, show_command, write_command};
use sim::Trace;
use sim::trace::Kind;
use solution_0::{CommandDecoder, Encoder, Limits};

/// The one-way latency in milliseconds.
const LATENCY: u64 = 5;

pub(super) fn all() -> Vec<(&'static str, Trace)> {
    vec![
        ("foundations-registry", registry::registry()),
        ("ch00-torn", torn()),
        ("ch00-pieces", pieces()),
        (
            "ch00-one-by-one",
            exchange("Three commands, one by one", &[&THREE[..1], &THREE[1..2], &THREE[2..]]),
        ),
        ("ch00-pipelined", exchange("Three commands, pipelined", &[&THREE])),
        ("ch00-claims", claims()),
        ("ch00-inline", inline()),
    ]
}

/// A buggy server that treats each read as one command. It fails when a command spans two packets.
fn torn() -> Trace {
    let mut trace = Trace::default();
    let mut store = BTreeMap::new();
    let set = command(&["SET", "name", &"Ada ".repeat(500)]);
    // The payload of one Ethernet packet.
    let (first, second) = set.split_at(1448);
    for (at, read) in [(5, command(&["SET", "name", "Ada"])), (20, first.to_vec()), (21, second.to_vec())] {
        let mut decoder = CommandDecoder::new();
        let mut out = BytesMut::new();
        send(&mut trace, at - LATENCY, "client", show(&read));
        match decoder.decode(&read, &Limits::DEFAULT) {
            Ok(Some(_)) => answer(decoder.args(&read), &mut store, &mut out),
            _ => Encoder::new(&mut out, Protocol::Resp2).error("ERR this is not a command"),
        }
        send(&mut trace, at, "server", show(&out));
    }
    in_order(trace, "One read, one command")
}

/// Three commands that are sent at once, and arrive in pieces that ignore command boundaries.
fn pieces() -> Trace {
    let commands =
        [command(&["SET", "name", "Ada"]), command(&["INCR", "visits"]), command(&["GET", "name"])];
    let bytes = commands.concat();
    let mut trace = Trace::default();
    let mut server = Server::new(Limits::DEFAULT);
    let mut start = 0;
    for (index, end) in [9, 40, 61, bytes.len()].into_iter().enumerate() {
        let sent = 2 * LATENCY * index as u64;
        server.receive(&mut trace, sent, &bytes[start..end]);
        start = end;
    }
    in_order(trace, "Three commands in four pieces")
}

/// The commands for the pipelining examples.
const THREE: [&[&str]; 3] = [&["SET", "name", "Ada"], &["INCR", "visits"], &["GET", "name"]];

/// Sends commands in groups. Each group is sent at once, and answered before the next one is sent.
fn exchange(title: &str, groups: &[&[&[&str]]]) -> Trace {
    let mut trace = Trace::default();
    let mut store = BTreeMap::new();
    for (index, group) in groups.iter().enumerate() {
        let at = 2 * LATENCY * index as u64;
        let mut out = BytesMut::new();
        for words in *group {
            let (bytes, mut decoder) = (command(words), CommandDecoder::new());
            if let Ok(Some(_)) = decoder.decode(&bytes, &Limits::DEFAULT) {
                answer(decoder.args(&bytes), &mut store, &mut out);
            }
        }
        let shown: Vec<String> = group.iter().map(|words| words.join(" ")).collect();
        send(&mut trace, at, "client", shown.join(" · "));
        send(&mut trace, at + LATENCY, "server", show(&out));
    }
    in_order(trace, title)
}

/// Headers that announce huge sizes, and the memory that the decoder reserves for them.
fn claims() -> Trace {
    let mut trace = Trace::default();
    let mut server = Server::new(Limits::DEFAULT);
    for (at, piece) in [(5, &b"*1000000000\r\n"[..]), (15, b"$500000000\r\n"), (25, b"hello?")] {
        server.receive(&mut trace, at - LATENCY, piece);
        server.note_memory(&mut trace, at);
    }
    trace.note(Millis(50), None, "another connection, to a server that wants a password first");
    Server::new(Limits::UNAUTHENTICATED).receive(&mut trace, 60, b"*1000000000\r\n");
    in_order(trace, "Claims")
}

/// Inline commands, as typed into `telnet`.
fn inline() -> Trace {
    let mut trace = Trace::default();
    let mut server = Server::new(Limits::DEFAULT);
    let lines = ["PING", "", "SET greeting \"hello world\"", "GET greeting", "GET \"greeting"];
    for (index, line) in lines.iter().enumerate() {
        let at = 20 * index as u64;
        server.receive(&mut trace, at, format!("{line}\r\n").as_bytes());
    }
    in_order(trace, "Inline commands")
}

/// Records a message from the client or the server, and its arrival.
fn send(trace: &mut Trace, at: u64, from: &str, label: String) {
    let id = trace.send(Millis(at), from, if from == "client" { "server" } else { "client" }, label);
    trace.receive(Millis(at + LATENCY), id);
}

/// Sorts the events by time, and renumbers each message with the index of its send event.
fn in_order(mut trace: Trace, title: &str) -> Trace {
    trace.events.sort_by_key(|event| event.at);
    let mut indexes = BTreeMap::new();
    for (index, event) in (0..).zip(&mut trace.events) {
        if let Kind::Send { id, .. } | Kind::Receive { id } = &mut event.kind {
            *id = *indexes.entry(*id).or_insert(index);
        }
    }
    Trace { title: title.into(), ..trace }
}

/// Formats bytes for a label. Long input is truncated, and its length is appended.
fn show(bytes: &[u8]) -> String {
    let shown = match bytes.len() {
        ..=64 => show_bytes(bytes),
        length => format!("{}… ({length} bytes)", show_bytes(&bytes[..48])),
    };
    shown.replace("\\\"", "\"")
}

fn command(words: &[&str]) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    write_command(&mut bytes, words.iter().map(|word| word.as_bytes()));
    bytes.to_vec()
}

/// One connection to a correct server, whose replies do not depend on how the bytes are split.
struct Server {
    limits: Limits,
    decoder: CommandDecoder,
    buffer: Vec<u8>,
    store: BTreeMap<Vec<u8>, Vec<u8>>,
}

impl Server {
    fn new(limits: Limits) -> Server {
        Server { limits, decoder: CommandDecoder::new(), buffer: Vec::new(), store: BTreeMap::new() }
    }

    fn receive(&mut self, trace: &mut Trace, sent: u64, piece: &[u8]) {
        let at = sent + LATENCY;
        send(trace, sent, "client", show(piece));
        self.buffer.extend_from_slice(piece);
        let mut out = BytesMut::new();
        let error = loop {
            match self.decoder.decode(&self.buffer, &self.limits) {
                Ok(Some(taken)) => {
                    let args = self.decoder.args(&self.buffer);
                    answer(args, &mut self.store, &mut out);
                    let shown = show_command(args.iter());
                    let shown =
                        if args.is_empty() { "nothing to do".into() } else { format!("runs {shown}") };
                    trace.note(Millis(at), Some("server"), shown);
                    self.buffer.drain(..taken);
                }
                Ok(None) => break None,
                Err(error) => break Some(error),
            }
        };
        if let Some(error) = error {
            Encoder::new(&mut out, Protocol::Resp2).error(&format!("ERR Protocol error: {error}"));
            trace.note(Millis(at), Some("server"), "closes the connection");
        }
        if !out.is_empty() {
            send(trace, at, "server", show(&out));
        }
    }

    fn note_memory(&self, trace: &mut Trace, at: u64) {
        let (held, reserved) = (self.buffer.len(), self.decoder.memory());
        trace.note(Millis(at), Some("server"), format!("{held} bytes buffered, {reserved} bytes reserved"));
    }
}

fn answer(args: Args<'_>, store: &mut BTreeMap<Vec<u8>, Vec<u8>>, out: &mut BytesMut) {
    let mut reply = Encoder::new(out, Protocol::Resp2);
    match (args.name().to_ascii_uppercase().as_slice(), args.get(1), args.get(2)) {
        (b"", ..) => {}
        (b"PING", ..) => reply.simple("PONG"),
        (b"SET", Some(key), Some(value)) => {
            store.insert(key.to_vec(), value.to_vec());
            reply.simple("OK");
        }
        (b"GET", Some(key), _) => match store.get(key) {
            Some(value) => reply.bulk(value),
            None => reply.null(),
        },
        (b"INCR", Some(key), _) => {
            let old = store.get(key).and_then(|value| solution_0::parse_integer(value)).unwrap_or(0);
            store.insert(key.to_vec(), (old + 1).to_string().into_bytes());
            reply.integer(old + 1);
        }
        _ => reply.error("ERR unknown command"),
    }
}

//! Lines of input, which mean the same at the prompt and in a script.

use std::io::BufRead;

use core_types::Endpoint;
use solution_0::split_inline;

use super::help;
use super::reply_mode::take_repetition;
use super::session::Session;
use crate::reason;

pub(super) enum Line {
    Empty,
    /// Holds the error message.
    Invalid(&'static str),
    Quit,
    Clear,
    Help(String),
    ShowHints(bool),
    Connect(Endpoint),
    /// A command for the server.
    Command {
        args: Vec<Vec<u8>>,
        times: u32,
    },
}

impl Line {
    pub(super) fn parse(line: &[u8]) -> Line {
        let Ok(args) = split_inline(line) else { return Line::Invalid("Invalid argument(s)") };
        let mut args: Vec<Vec<u8>> = args.as_args().iter().map(<[u8]>::to_vec).collect();
        if let Some(topic) = help::topic(&args) {
            return Line::Help(topic);
        }
        let Some((name, rest)) = args.split_first() else { return Line::Empty };
        match (name.to_ascii_lowercase().as_slice(), rest) {
            (b"quit" | b"exit", _) => Line::Quit,
            (b"clear", _) => Line::Clear,
            (b":set", [value]) if value == b"hints" => Line::ShowHints(true),
            (b":set", [value]) if value == b"nohints" => Line::ShowHints(false),
            (b":set", _) => Line::Invalid("`:set hints` or `:set nohints`"),
            (b"connect", [host, port]) => match String::from_utf8_lossy(port).parse() {
                Ok(port) => Line::Connect(Endpoint { host: String::from_utf8_lossy(host).into(), port }),
                Err(_) => Line::Invalid("Invalid port"),
            },
            _ => match take_repetition(&mut args) {
                0 => Line::Invalid("Invalid repeat count"),
                times => Line::Command { args, times },
            },
        }
    }
}

/// Runs a script. A line that cannot be parsed is reported and skipped. A command without a reply ends the
/// script, because the later ones may depend on it.
pub(super) fn run(session: &mut Session, input: impl BufRead) -> bool {
    session.print_redirects = true;
    for line in input.split(b'\n') {
        let succeeded = match line.map(|line| Line::parse(&line)) {
            Ok(Line::Quit) => break,
            Ok(Line::Empty | Line::Clear | Line::ShowHints(_)) => true,
            Ok(Line::Invalid(error)) => {
                outln!("{error}");
                true
            }
            Ok(Line::Help(topic)) => print_help(session, &topic),
            Ok(Line::Connect(address)) => session.go_to(address),
            Ok(Line::Command { args, times }) => session.repeat(&args, times),
            Err(error) => {
                errln!("Error: cannot read standard input: {}", reason(&error));
                false
            }
        };
        if !succeeded {
            return false;
        }
    }
    true
}

/// Prints the server's help for a topic. Returns false if the server is unreachable.
pub(super) fn print_help(session: &mut Session, topic: &str) -> bool {
    let is_connected = session.connect();
    outln!("{}", help::about(Some(&session.fetch_docs()), topic).trim_end());
    is_connected
}

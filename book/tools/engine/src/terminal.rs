//! A terminal at a node: commands as they are typed, answers as `ha-cli` prints them.

use bytes::BytesMut;
use core_types::{ArgsBuf, Frame};
use switch::wire::FrameDecoder;

use crate::cli;

/// Why a command is not sent to the node, or `None` if it is. `client`: the command would use the connection on which a client writes.
pub(crate) fn refusal(command: &str, words: &ArgsBuf, client: bool) -> Option<&'static str> {
    let words = words.as_args();
    if words.is_empty() {
        let typed = !command.trim().is_empty();
        return Some(if typed { "Invalid argument(s): a quote is not closed." } else { "" });
    }
    let is_one_of = |names: &[&str]| names.iter().any(|name| words.is(0, name));
    if is_one_of(&["shutdown"]) {
        Some("This terminal does not end processes: kill the host instead.")
    } else if is_one_of(&["debug"]) {
        Some("This terminal has no DEBUG. To stop a process for a while, freeze its host.")
    } else if is_one_of(&["monitor", "subscribe", "psubscribe", "ssubscribe", "psync", "sync"]) {
        Some("This terminal shows one answer to each command, and this command would never stop answering.")
    } else if client && is_one_of(&CHANGE_A_CONNECTION) {
        Some(
            "This command would change the connection on which the client writes. Send it to a node instead.",
        )
    } else {
        None
    }
}

/// After these a connection answers other commands differently, or not at all.
const CHANGE_A_CONNECTION: [&str; 8] =
    ["auth", "client", "hello", "multi", "quit", "readonly", "reset", "select"];

/// An answer as it was on the wire, as text.
pub(crate) fn show(words: &ArgsBuf, answer: &[u8]) -> String {
    let mut buffer = BytesMut::from(answer);
    match FrameDecoder::new().decode(&mut buffer) {
        Ok(Some(frame)) => show_frame(words, &frame),
        Ok(None) => "The node has not answered yet, and this terminal does not wait.".into(),
        Err(error) => format!("Error: {error}"),
    }
}

/// A reply as text.
pub(crate) fn show_frame(words: &ArgsBuf, frame: &Frame) -> String {
    let text = match frame {
        Frame::Bulk(text) if is_text_for_people(words) => text.to_vec(),
        other => cli::print(other),
    };
    let text = String::from_utf8_lossy(&text).replace("\r\n", "\n");
    text.strip_suffix('\n').map(str::to_string).unwrap_or(text)
}

/// Commands whose answer is a text that is shown as it is.
fn is_text_for_people(words: &ArgsBuf) -> bool {
    let words = words.as_args();
    let second = |names: &[&str]| names.iter().any(|name| words.is(1, name));
    words.is(0, "info")
        || words.is(0, "lolwut")
        || words.is(0, "memory") && second(&["doctor", "malloc-stats"])
        || words.is(0, "client") && second(&["list", "info"])
        || words.is(0, "cluster") && second(&["nodes", "info"])
        || words.is(0, "latency") && second(&["doctor", "graph"])
}

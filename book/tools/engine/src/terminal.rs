//! The terminal in the page: filters typed commands, and formats replies as `ha-cli` does.

use bytes::BytesMut;
use core_types::{ArgsBuf, Frame};
use switch::wire::FrameDecoder;

use crate::cli;

/// Why the terminal refuses a command, if it does. `client` is true if the command would share a client's
/// connection with that client's writes.
pub(crate) fn refusal(command: &str, args: &ArgsBuf, client: bool) -> Option<&'static str> {
    let args = args.as_args();
    if args.is_empty() {
        let typed = !command.trim().is_empty();
        return Some(if typed { "Invalid argument(s): a quote is not closed." } else { "" });
    }
    let is_one_of = |names: &[&str]| names.iter().any(|name| args.is(0, name));
    if is_one_of(&["shutdown"]) {
        Some("This terminal does not end processes: kill the host instead.")
    } else if is_one_of(&["debug"]) {
        Some("This terminal has no DEBUG. To stop a process for a while, freeze its host.")
    } else if is_one_of(&["monitor", "subscribe", "psubscribe", "ssubscribe", "psync", "sync"]) {
        Some("This terminal shows one answer to each command, and this command would never stop answering.")
    } else if client && is_one_of(&CONNECTION_COMMANDS) {
        Some(
            "This command would change the connection on which the client writes. Send it to a node instead.",
        )
    } else {
        None
    }
}

/// These commands change how a connection answers later commands, or close it.
const CONNECTION_COMMANDS: [&str; 8] =
    ["auth", "client", "hello", "multi", "quit", "readonly", "reset", "select"];

/// Decodes a RESP reply, if it has arrived. The error is the text to show.
pub(crate) fn decode(reply: &[u8]) -> Option<Result<Frame, String>> {
    FrameDecoder::new()
        .decode(&mut BytesMut::from(reply))
        .map_err(|error| format!("Error: {error}"))
        .transpose()
}

pub(crate) fn show_frame(args: &ArgsBuf, frame: &Frame) -> String {
    let text = match frame {
        Frame::Bulk(text) if has_verbatim_reply(args) => text.to_vec(),
        other => cli::print(other),
    };
    let text = String::from_utf8_lossy(&text).replace("\r\n", "\n");
    text.strip_suffix('\n').map(str::to_string).unwrap_or(text)
}

/// Whether the command's reply is text that is printed unquoted.
fn has_verbatim_reply(args: &ArgsBuf) -> bool {
    let args = args.as_args();
    let second = |names: &[&str]| names.iter().any(|name| args.is(1, name));
    args.is(0, "info")
        || args.is(0, "lolwut")
        || args.is(0, "memory") && second(&["doctor", "malloc-stats"])
        || args.is(0, "client") && second(&["list", "info"])
        || args.is(0, "cluster") && second(&["nodes", "info"])
        || args.is(0, "latency") && second(&["doctor", "graph"])
}

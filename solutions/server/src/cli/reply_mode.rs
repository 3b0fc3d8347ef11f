//! Classifies commands by how their replies arrive and are printed.

use core_types::Frame;

/// What the server sends in response to a command.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ReplyMode {
    /// One reply.
    Reply,
    /// An endless stream of pushes.
    Subscribe,
    /// One push for each channel.
    Unsubscribe,
    /// An endless stream of replies.
    Monitor,
}

impl ReplyMode {
    pub(super) fn of(command: &[Vec<u8>]) -> ReplyMode {
        match command[0].to_ascii_lowercase().as_slice() {
            b"subscribe" | b"psubscribe" | b"ssubscribe" => ReplyMode::Subscribe,
            b"unsubscribe" | b"punsubscribe" | b"sunsubscribe" => ReplyMode::Unsubscribe,
            b"monitor" => ReplyMode::Monitor,
            _ => ReplyMode::Reply,
        }
    }
}

/// True for `SHUTDOWN`, which closes the connection without a reply if it succeeds.
pub(super) fn is_shutdown(command: &[Vec<u8>]) -> bool {
    command[0].eq_ignore_ascii_case(b"shutdown")
}

/// True for the reply to a command that `MULTI` has queued.
pub(super) fn is_queued(reply: &Frame) -> bool {
    matches!(reply, Frame::Simple(_)) && reply.as_bytes() == Some(b"QUEUED")
}

/// Removes and returns the repeat count of a line such as `5 INCR x`. The default is 1.
pub(super) fn take_repetition(command: &mut Vec<Vec<u8>>) -> u32 {
    let number = command.first().and_then(|first| std::str::from_utf8(first).ok()?.parse().ok());
    match number {
        Some(times) if command.len() > 1 => {
            command.remove(0);
            times
        }
        _ => 1,
    }
}

/// True if the command's reply is text that is printed verbatim.
pub(super) fn is_verbatim_text(command: &[Vec<u8>]) -> bool {
    let arg = |index: usize| command.get(index).map(|arg| arg.to_ascii_lowercase()).unwrap_or_default();
    match (arg(0).as_slice(), arg(1).as_slice()) {
        (b"info" | b"lolwut", _) => true,
        (b"memory", b"malloc-stats" | b"doctor") | (b"client", b"list" | b"info") => true,
        (b"debug", b"htstats" | b"htstats-key" | b"client-eviction") => true,
        (b"cluster", b"nodes" | b"info") => command.len() == 2,
        (b"latency", b"graph") => command.len() == 3,
        (b"latency", b"doctor") => command.len() == 2,
        _ => false,
    }
}

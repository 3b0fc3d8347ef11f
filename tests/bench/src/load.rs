//! Pipelined bulk writes.

use core_types::Frame;
use system::Server;

/// Commands in one pipeline.
const PIPELINE: usize = 1000;

/// Runs the commands in pipelines.
///
/// # Panics
/// If a command gets an error reply.
pub(crate) fn run(server: &Server, mut commands: impl Iterator<Item = Vec<Vec<u8>>>) {
    let mut client = server.client();
    loop {
        let part: Vec<_> = commands.by_ref().take(PIPELINE).collect();
        if part.is_empty() {
            return;
        }
        for reply in client.pipeline(&part) {
            assert!(!matches!(reply, Frame::Error(_)), "{reply:?}");
        }
    }
}

/// A name with a zero-padded number.
pub(crate) fn numbered(prefix: &str, number: u64, digits: usize) -> Vec<u8> {
    format!("{prefix}{number:0digits$}").into_bytes()
}

/// Writes `count` 16-byte keys with 32-byte string values.
pub(crate) fn strings(server: &Server, count: u64) {
    let set = |number| vec![b"SET".to_vec(), numbered("key:", number, 12), numbered("value:", number, 26)];
    run(server, (0..count).map(set));
}

// The scored suite of lab 1. Each `tests/score.rs` includes it twice, with `lab` as the answers under test
// and as the reference. A scenario calls only its own exercise, so one wrong answer fails one exercise.

use bytes::{Bytes, BytesMut};
use core_types::{
    Args, ArgsBuf, Broken, Endpoint, ExpiredKey, Millis, Offset, Origin, ReplId, Rng, Role, show_bytes,
    show_command, write_command,
};
use lab::{
    Apply, Attachment, Chunk, CommandTraits, Framing, Gate, LinkConfig, Next, Phase, PsyncReply, ReplicaOf,
    RoleStep, Step, StreamReader, StreamWriter, Transfer,
};
use score::Check;
use trace::Trace;

include!("handshake.rs");
include!("transfer.rs");
include!("attachment.rs");
include!("stream.rs");
include!("gate.rs");
include!("role.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("1.1", six_steps, six_steps_from_seed, 1000),
        Check::seeded("1.2", psync_replies, psync_replies_from_seed, 200),
        Check::seeded("1.3", transfers, transfer_from_seed, 500),
        Check::seeded("1.4", attachments, attachment_from_seed, 500),
        Check::seeded("1.5", stream_is_written, stream_is_written_from_seed, 200),
        Check::seeded("1.6", stream_is_read, stream_is_read_from_seed, 200),
        Check::seeded("1.7", gate, gate_from_seed, 512),
        Check::fixed("1.8", expired_keys),
        Check::seeded("1.9", changes_of_role, change_of_role_from_seed, 200),
    ]
}

/// The trace's current time plus one millisecond.
fn later(trace: &Trace) -> Millis {
    trace.now() + Millis(1)
}

fn heading(trace: &mut Trace, text: &str) {
    let at = later(trace);
    trace.note(at, None, text);
}

/// Like `show_bytes`, but writes a long run of one byte as `⟨70000 × x⟩`, so that a large input fits a row.
fn show_runs(bytes: &[u8]) -> String {
    let show = |run: &[u8]| match run.len() {
        0..100 => show_bytes(run),
        count => format!("⟨{count} × {}⟩", show_bytes(&run[..1])),
    };
    if bytes.len() < 100 { show_bytes(bytes) } else { bytes.chunk_by(u8::eq).map(show).collect() }
}

/// Random bytes, which may be empty, special in RESP, or invalid as UTF-8.
fn random_bytes(longest: u64, rng: &mut Rng) -> Vec<u8> {
    (0..rng.below(longest + 1)).filter_map(|_| rng.pick(b"aB1$- \0\r\n\xff").copied()).collect()
}

/// The offset of a new master, of a quiet one, or of one whose stream has passed 4 GiB.
fn random_offset(rng: &mut Rng) -> Offset {
    Offset([0, rng.below(5000), 5_000_000_000][rng.below(3) as usize])
}

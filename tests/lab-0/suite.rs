// The scored suite of lab 0. Each score binary includes it twice, with `lab` as the answers under test and as
// the reference (see labs/lab-0-wire/tests/score.rs).
//
// Where a scenario depends on an earlier exercise, it uses only inputs that even a wrong answer to that
// exercise handles, or asks `earlier_answer_passes` first. So one mistake fails one exercise.

use core_types::{ArgsBuf, Broken, Frame, Millis, Protocol, Reply, Rng, show_bytes, show_command};
use score::Check;
use trace::Trace;

include!("numbers.rs");
include!("commands.rs");
include!("inline.rs");
include!("encoding.rs");
include!("decoding.rs");
include!("hello.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("0.1", integers, random_integers, 100),
        Check::seeded("0.2", lines, random_lines, 100),
        Check::seeded("0.3", claims, random_claims, 100),
        Check::seeded("0.4", commands, random_commands, 200),
        Check::seeded("0.5", inline_commands, random_inline_commands, 200),
        Check::seeded("0.6", five_types, random_five_types, 100),
        Check::seeded("0.7", both_protocols, random_both_protocols, 100),
        Check::seeded("0.8", replies, random_replies, 200),
        Check::seeded("0.9", hellos, random_hellos, 100),
    ]
}

/// Formats bytes in quotation marks, for a row or a message.
fn quoted(bytes: &[u8]) -> String {
    format!("\"{}\"", show_runs(bytes))
}

/// Like `show_bytes`, but writes a long run of one byte as `⟨70000 × x⟩`, so that a large input fits a row.
fn show_runs(bytes: &[u8]) -> String {
    let show = |run: &[u8]| match run.len() {
        0..100 => show_bytes(run),
        count => format!("⟨{count} × {}⟩", show_bytes(&run[..1])),
    };
    if bytes.len() < 100 { show_bytes(bytes) } else { bytes.chunk_by(u8::eq).map(show).collect() }
}

/// Whether the answer to an earlier exercise passes `check` without a panic. If not, that exercise fails, and
/// a later scenario records the expected result instead of making a call that depends on it.
fn earlier_answer_passes(check: impl FnOnce() -> bool + std::panic::UnwindSafe) -> bool {
    std::panic::catch_unwind(check).unwrap_or(false)
}

/// The result of a row whose input the contract leaves open. A peer can send it, so a panic is still wrong.
const NO_PANIC: &str = "any result, but no panic";

/// Fails the scenario with a broken rule, regardless of the transcript.
fn broken(rule: &str, detail: impl Into<String>) -> Result<(), Broken> {
    Err(Broken::new(rule, detail))
}

/// Splits `bytes` at a random subset of the indexes in `cuts`.
fn cut<'a>(bytes: &'a [u8], cuts: &[usize], rng: &mut Rng) -> Vec<&'a [u8]> {
    let percent = [5, 30, 100][rng.below(3) as usize];
    let mut pieces = Vec::new();
    let mut start = 0;
    for &at in cuts {
        if at > start && at < bytes.len() && rng.chance(percent) {
            pieces.push(&bytes[start..at]);
            start = at;
        }
    }
    pieces.push(&bytes[start..]);
    pieces
}

/// Random bytes, some of which are special in RESP.
fn random_bytes(longest: u64, rng: &mut Rng) -> Vec<u8> {
    let alphabet = b"aB0$*: \0\r\n\xff";
    (0..rng.below(longest + 1)).filter_map(|_| rng.pick(alphabet).copied()).collect()
}

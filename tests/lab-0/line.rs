//! 0.2: finding the end of a line.

use core_types::{Broken, Rng};
use trace::Trace;

use super::lab;
use super::support::{NO_PANIC, quoted};

fn line_row(trace: &mut Trace, buffer: &[u8], from: usize) {
    let answer = lab::find_line(buffer, from);
    let shown = match answer {
        None => "not complete".to_string(),
        Some(line) => match buffer.get(line.span.start..line.span.end) {
            Some(text) => format!("{}, next at {}", quoted(text), line.next),
            None => format!("{}..{} of a buffer of {} bytes", line.span.start, line.span.end, buffer.len()),
        },
    };
    trace.call(format!("find_line {} from {from}", quoted(buffer)), shown);
}

pub(super) fn lines(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("lines");
    let mut group = |cases: &[(&str, usize)], reason| {
        score::why(trace, reason);
        cases.iter().for_each(|&(buffer, from)| line_row(trace, buffer.as_bytes(), from));
    };
    group(
        &[("PING\r\n", 0)],
        "The span ends before the CR, and `next` is after the LF; otherwise these two bytes would become \
         part of this line or the next.",
    );
    group(
        &[("PING", 0), ("", 0)],
        "Without a CR, the rest of the line may still be on its way, so the caller must wait for more bytes.",
    );
    group(
        &[("\r\n", 0)],
        "An empty line is complete too, and a caller that waited for more would never get past it.",
    );
    group(
        &[("+OK\r\n:1\r\n", 0)],
        "The first CR ends the line, because the buffer may already hold the following lines.",
    );
    group(
        &[("+OK\r\n:1\r\n", 5)],
        "The search starts at `from`, but the caller uses the span and `next` in the whole buffer, so they \
         count from index 0.",
    );
    group(
        &[("+OK\r\n:1\r\n", 9), ("+OK\r\n:1", 5)],
        "No CR has arrived at or after `from`, which may be the end of the buffer; an earlier CR belongs to \
         a line that was already read.",
    );
    group(
        &[("PING\r", 0), ("+OK\r\n:1\r", 5)],
        "The byte after the CR has not arrived, so `next` would be beyond the end of the buffer.",
    );
    group(
        &[("a\nb\r\n", 0), (" 12 \r\n", 0)],
        "The line is every byte before the CR, including spaces and a bare LF; otherwise a malformed length \
         would pass for a valid one.",
    );

    score::why(trace, "A peer can send any bytes, so the search must not depend on valid UTF-8.");
    line_row(trace, b"\xff\0\xc3\xa9\r\n\xfe", 0);

    score::why(
        trace,
        "The caller limits the length of a line, and a line may follow a large argument, so the search has \
         no limit of its own.",
    );
    line_row(trace, &[&[b'x'; 65_000][..], b"\r\n"].concat(), 0);
    line_row(trace, &[&[b'x'; 70_000][..], b"\r\n$3\r\n"].concat(), 70_002);

    score::why(
        trace,
        "Any client can send a CR without an LF, so a panic here would let it crash the server.",
    );
    let _ = lab::find_line(b"a\rb\r\n", 0);
    trace.call(r#"find_line "a\rb\r\n" from 0"#, NO_PANIC);
    Ok(())
}

pub(super) fn random_lines(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("lines");
    let mut rng = Rng::new(seed);
    for _ in 0..20 {
        let mut buffer = Vec::new();
        for _ in 0..rng.below(8) {
            let word: &[u8] =
                rng.pick(&[&b"\r\n"[..], b"a", b"$12", b" ", b"\n", b"\xff"]).copied().unwrap_or_default();
            buffer.extend_from_slice(word);
        }
        if rng.chance(30) {
            buffer.push(b'\r');
        }
        let from = rng.below(buffer.len() as u64 + 1) as usize;
        line_row(trace, &buffer, from);
    }
    Ok(())
}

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
    for (buffer, from) in [
        ("PING\r\n", 0),
        ("PING", 0),
        ("", 0),
        ("\r\n", 0),
        ("+OK\r\n:1\r\n", 0),
        ("+OK\r\n:1\r\n", 5),
        ("+OK\r\n:1\r\n", 9),
        ("+OK\r\n:1", 5),
        ("PING\r", 0),
        ("+OK\r\n:1\r", 5),
        ("a\nb\r\n", 0),
        (" 12 \r\n", 0),
    ] {
        line_row(trace, buffer.as_bytes(), from);
    }
    line_row(trace, b"\xff\0\xc3\xa9\r\n\xfe", 0);
    line_row(trace, &[&[b'x'; 65_000][..], b"\r\n"].concat(), 0);
    line_row(trace, &[&[b'x'; 70_000][..], b"\r\n$3\r\n"].concat(), 70_002);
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

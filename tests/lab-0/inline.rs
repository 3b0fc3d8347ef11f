//! 0.5: inline commands.

use core_types::{Broken, Rng};
use trace::Trace;

use super::lab;
use super::support::quoted;

fn inline_row(trace: &mut Trace, buffer: &[u8], limits: &lab::Limits) {
    let shown = match lab::find_inline(buffer, limits) {
        Err(error) => format!("-ERR Protocol error: {error}"),
        Ok(None) => "not complete".to_string(),
        Ok(Some(line)) => match buffer.get(line.span.start..line.span.end) {
            Some(text) => format!("{}, next at {}", quoted(text), line.next),
            None => format!("{}..{} of a buffer of {} bytes", line.span.start, line.span.end, buffer.len()),
        },
    };
    trace.call(format!("find_inline {} with a limit of {}", quoted(buffer), limits.inline), shown);
}

fn split_row(trace: &mut Trace, line: &[u8]) {
    let shown = match lab::split_inline(line) {
        Err(error) => format!("-ERR Protocol error: {error}"),
        Ok(words) if words.as_args().is_empty() => "no words".to_string(),
        Ok(words) => words.as_args().iter().map(quoted).collect::<Vec<_>>().join(" "),
    };
    trace.call(format!("split_inline {}", show_raw(line)), shown);
}

/// Shows a line between ‹ and ›, because both kinds of ASCII quotes are part of the syntax.
fn show_raw(line: &[u8]) -> String {
    let shown = line.iter().map(|&byte| match byte {
        b'\t' => "⇥".to_string(),
        b' '..=b'~' => char::from(byte).to_string(),
        _ => format!("⟨{byte:02x}⟩"),
    });
    format!("‹{}›", shown.collect::<String>())
}

pub(super) fn inline_commands(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("inline commands");
    let limits = lab::Limits { inline: 8, ..lab::Limits::DEFAULT };
    for buffer in [
        "PING\r\n",
        "PING\n",
        "PING\nPING\n",
        "PING",
        "PING\r",
        "",
        "\r\n",
        "\n",
        "PI\rNG\r\n",
        "\n\r\n",
        "12345678",
        "12345678\n",
        "1234567\r\n",
        "123456789",
    ] {
        inline_row(trace, buffer.as_bytes(), &limits);
    }
    inline_row(trace, b"\xff\0 \r\r\n", &limits);
    for length in [65_536, 65_537] {
        inline_row(trace, &[&vec![b'x'; length][..], b"\n"].concat(), &lab::Limits::DEFAULT);
    }
    for line in [
        "PING",
        "SET name value",
        "  SET\t name   value  ",
        "",
        "   ",
        r#"SET name "two words""#,
        r#"SET name 'two words'"#,
        r#"SET name """#,
        "SET name ''",
        r#"ECHO "a\nb\r\t\b\a\\\"c\q""#,
        r#"ECHO "\x41\x0a\xFf""#,
        r#"ECHO "\x4 \xzz""#,
        r"ECHO 'a\nb\\\'c'",
        r"ECHO a\nb\x41",
        r#"ECHO ab"c d"e"#,
        r#"ECHO ab"c d""#,
        "ECHO it's",
        r#"ECHO "it's""#,
        r#"ECHO 'say "hi"'"#,
        r#"ECHO "not closed"#,
        "ECHO 'not closed",
        r#"ECHO "not closed\""#,
        r#"ECHO "closed"then"#,
        "ECHO 'closed'then",
        r#"ECHO "one""two""#,
        "ECHO \u{e9}",
        r#"ECHO "\x+1 \X41 \x00 \0 \f \v \N""#,
        "ECHO \"a\rb\"\t'c\td'",
        "# a b c d e f g h i j k l m n o p q",
    ] {
        split_row(trace, line.as_bytes());
    }
    split_row(trace, b"ECHO \xff \"\xfe\\\xfd\\x\xff\xff\" '\x80'");
    // Unicode counts U+0085 and U+00A0 as spaces, but Redis does not.
    split_row(trace, b"ECHO a\xc2\x85b \xc2\xa0 \xa0 \x01a\0b");
    Ok(())
}

pub(super) fn random_inline_commands(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("inline commands");
    let mut rng = Rng::new(seed);
    for _ in 0..10 {
        let line: Vec<u8> =
            (0..rng.below(14)).filter_map(|_| rng.pick(b"  \tab\"'\\x41n\"'").copied()).collect();
        split_row(trace, &line);
        let buffer: Vec<u8> =
            (0..rng.below(12)).filter_map(|_| rng.pick(b"aB \"\0\xff\r\n").copied()).collect();
        inline_row(
            trace,
            &buffer,
            &lab::Limits { inline: rng.between(4, 10) as usize, ..lab::Limits::DEFAULT },
        );
    }
    // Random quotes are seldom balanced, so these lines reach the escapes more often.
    for quote in [b"\"", b"'"] {
        let text: Vec<u8> = (0..8).filter_map(|_| rng.pick(b"\\\\\\xx9Cfn+ \xff").copied()).collect();
        split_row(trace, &[quote, &text[..], quote].concat());
    }
    Ok(())
}

// 0.1 to 0.3: numbers, lines, and lengths.

/// Texts that 0.1 refuses, and that a client can send wherever a number belongs.
const NOT_NUMBERS: [&[u8]; 8] = [b"\xff", b"3\xff", b"", b"+3", b"03", b"3 ", b"3x", b"18446744073709551619"];

fn is_refused_by_parse_integer(text: &[u8]) -> bool {
    earlier_answer_passes(|| lab::parse_integer(text).is_none())
}

fn integer_row(trace: &mut Trace, text: &[u8]) {
    let answer = lab::parse_integer(text);
    trace.call(
        format!("parse_integer {}", quoted(text)),
        answer.map_or("not a number".to_string(), |value| value.to_string()),
    );
}

fn integers(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("integers");
    for text in [
        "0",
        "7",
        "42",
        "-1",
        "1000000",
        "9223372036854775807",
        "-9223372036854775807",
        "-9223372036854775808",
        "9223372036854775808",
        "-9223372036854775809",
        "18446744073709551617",
        "99999999999999999999999",
        "-",
        "+7",
        "007",
        "00",
        "-0",
        "-07",
        " 7",
        "7 ",
        "1a",
        "a",
        "--1",
        "1-",
        "1.0",
        "0x10",
        "7\r\n",
        "\u{664}",
    ] {
        integer_row(trace, text.as_bytes());
    }
    for text in NOT_NUMBERS {
        integer_row(trace, text);
    }
    integer_row(trace, &[b'9'; 300]);
    Ok(())
}

fn random_integers(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("integers");
    let mut rng = Rng::new(seed);
    for _ in 0..20 {
        let text = match rng.below(5) {
            0 => (rng.next_u64() as i64 >> rng.below(64)).to_string().into_bytes(),
            1 => (i128::from(i64::MAX) + i128::from(rng.below(40)) - 20).to_string().into_bytes(),
            2 => (i128::from(i64::MIN) + i128::from(rng.below(40)) - 20).to_string().into_bytes(),
            3 => (i128::from(rng.next_u64() as i64) * i128::from(rng.below(30))).to_string().into_bytes(),
            _ => (0..rng.below(5)).filter_map(|_| rng.pick(b"-+ 0012").copied()).collect(),
        };
        integer_row(trace, &text);
    }
    // Together, the seeds put every byte before, between and after digits.
    for byte in (0..=u8::MAX).filter(|&byte| u64::from(byte) % 64 == seed % 64) {
        for text in [&[byte][..], &[byte, b'7'], &[b'-', byte, b'7'], &[b'7', byte, b'7'], &[b'7', byte]] {
            integer_row(trace, text);
        }
    }
    Ok(())
}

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

fn lines(trace: &mut Trace) -> Result<(), Broken> {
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

fn random_lines(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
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

/// The suffix that marks an unauthenticated client in the rows of 0.3.
fn suffix(limits: &lab::Limits) -> &'static str {
    if limits.authenticated { "" } else { " from an unauthenticated client" }
}

fn claim<T: ToString>(answer: Result<T, lab::ProtocolError>) -> String {
    answer.map_or_else(|error| format!("-ERR Protocol error: {error}"), |value| value.to_string())
}

/// Whether at most one limit is exceeded. If both are, either error would be correct.
fn has_one_reason(text: &str, max: i64, limits: &lab::Limits) -> bool {
    limits.authenticated || text.parse::<i64>().map_or(true, |claimed| claimed <= max)
}

fn claims(trace: &mut Trace) -> Result<(), Broken> {
    use lab::Limits;
    *trace = Trace::table("claims");
    let counts = ["3", "1", "0", "-1", "-5", "10", "11", "1048577", "2147483647", "2147483648", "many"];
    let lengths = ["3", "0", "-1", "16384", "16385", "536870912", "536870913", "9223372036854775807", "long"];
    for limits in [Limits::DEFAULT, Limits::UNAUTHENTICATED] {
        for text in counts.into_iter().filter(|text| has_one_reason(text, limits.multibulk, &limits)) {
            let answer = lab::multibulk_count(text.as_bytes(), &limits);
            trace.call(format!("multibulk_count \"{text}\"{}", suffix(&limits)), claim(answer));
        }
        for text in lengths.into_iter().filter(|text| has_one_reason(text, limits.bulk, &limits)) {
            let answer = lab::bulk_length(text.as_bytes(), &limits);
            trace.call(format!("bulk_length \"{text}\"{}", suffix(&limits)), claim(answer));
        }
    }
    let small = Limits { bulk: 1000, ..Limits::DEFAULT };
    for text in ["1000", "1001"] {
        let answer = lab::bulk_length(text.as_bytes(), &small);
        trace.call(format!("bulk_length \"{text}\" with proto-max-bulk-len 1000"), claim(answer));
    }
    let large = Limits { bulk: 5_000_000_000, ..Limits::DEFAULT };
    for text in ["536870913", "5000000000", "5000000001"] {
        let answer = lab::bulk_length(text.as_bytes(), &large);
        trace.call(format!("bulk_length \"{text}\" with proto-max-bulk-len 5000000000"), claim(answer));
    }
    hostile_claims(
        trace,
        "multibulk_count",
        lab::multibulk_count,
        lab::ProtocolError::InvalidMultibulkLength,
    );
    hostile_claims(trace, "bulk_length", lab::bulk_length, lab::ProtocolError::InvalidBulkLength);
    Ok(())
}

/// `multibulk_count` or `bulk_length`.
type ReadLength = fn(&[u8], &lab::Limits) -> Result<usize, lab::ProtocolError>;

/// Tries malformed numbers, and numbers that look small once they are cut to 32 bits.
fn hostile_claims(trace: &mut Trace, name: &str, read: ReadLength, invalid: lab::ProtocolError) {
    let limits = lab::Limits::DEFAULT;
    for text in NOT_NUMBERS {
        let answer = if is_refused_by_parse_integer(text) { read(text, &limits) } else { Err(invalid) };
        trace.call(format!("{name} {}", quoted(text)), claim(answer));
    }
    for text in ["-2", "4294967299", "-4294967293"] {
        trace.call(format!("{name} \"{text}\""), claim(read(text.as_bytes(), &limits)));
    }
    let limits = lab::Limits::UNAUTHENTICATED;
    let answer = read(b"4294967299", &limits).map_or("either error".into(), |length| length.to_string());
    trace.call(format!("{name} \"4294967299\"{}", suffix(&limits)), answer);
}

fn random_claims(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("claims");
    let mut rng = Rng::new(seed);
    for _ in 0..20 {
        let limits = lab::Limits {
            multibulk: rng.between(1, 40) as i64,
            bulk: rng.between(1, 40_000) as i64,
            authenticated: rng.chance(50),
            ..lab::Limits::DEFAULT
        };
        let (max, longest) = (limits.multibulk, limits.bulk);
        let count = (rng.below(45) as i64 - 3).to_string();
        if has_one_reason(&count, max, &limits) {
            let answer = lab::multibulk_count(count.as_bytes(), &limits);
            trace.call(
                format!("multibulk_count \"{count}\"{} with at most {max}", suffix(&limits)),
                claim(answer),
            );
        }
        let length = (rng.below(45_000) as i64 - 3).to_string();
        if has_one_reason(&length, longest, &limits) {
            let answer = lab::bulk_length(length.as_bytes(), &limits);
            trace.call(
                format!("bulk_length \"{length}\"{} with at most {longest}", suffix(&limits)),
                claim(answer),
            );
        }
    }
    Ok(())
}

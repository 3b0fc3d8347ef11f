//! 0.3: checking counts and lengths against the limits.

use core_types::{Broken, Rng};
use trace::Trace;

use super::lab;
use super::support::{NOT_NUMBERS, is_refused_by_parse_integer, quoted};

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

/// The reason for a count under the default limits.
fn count_reason(text: &str, limits: &lab::Limits) -> &'static str {
    match text.parse::<i64>() {
        Err(_) => NOT_A_NUMBER,
        Ok(..=0) => {
            "Redis skips a command whose count is zero or negative, so the result is 0: neither an error, \
             nor a negative number cast to a huge `usize`."
        }
        Ok(count) if count > limits.multibulk => {
            "This count is above `limits.multibulk`, 2147483647 here; compare it as an `i64`, because a \
             narrower type would wrap it into a small count."
        }
        Ok(_) if limits.authenticated => {
            "This client has logged in, so only `limits.multibulk` applies, and every count up to and \
             including 2147483647 is allowed."
        }
        Ok(_) => {
            "Before login, up to and including 10 arguments are allowed; more get the special error, or \
             anyone could fill the server's memory without a password."
        }
    }
}

/// The reason for a length under the default limits.
fn length_reason(text: &str, limits: &lab::Limits) -> &'static str {
    match text.parse::<i64>() {
        Err(_) => NOT_A_NUMBER,
        Ok(..=0) => {
            "An argument may be empty, but never null, so a length of 0 is valid, and any negative length \
             is `InvalidBulkLength`."
        }
        Ok(length) if length > limits.bulk => {
            "This length is above `limits.bulk`, 536870912 here, and the server would have to buffer that \
             many bytes; a type narrower than `i64` could hide that."
        }
        Ok(_) if limits.authenticated => {
            "This client has logged in, so only `limits.bulk` applies, and every length up to and including \
             536870912 is allowed."
        }
        Ok(_) => {
            "Before login, up to and including 16384 bytes are allowed; more get the special error, or \
             anyone could fill the server's memory without a password."
        }
    }
}

const NOT_A_NUMBER: &str = "`parse_integer` refuses this text, so the server cannot know where the command \
    ends, and must report an invalid count or length.";

pub(super) fn claims(trace: &mut Trace) -> Result<(), Broken> {
    use lab::Limits;
    *trace = Trace::table("claims");
    let counts = ["3", "1", "0", "-1", "-5", "10", "11", "1048577", "2147483647", "2147483648", "many"];
    let lengths = ["3", "0", "-1", "16384", "16385", "536870912", "536870913", "9223372036854775807", "long"];
    for limits in [Limits::DEFAULT, Limits::UNAUTHENTICATED] {
        for text in counts.into_iter().filter(|text| has_one_reason(text, limits.multibulk, &limits)) {
            score::why(trace, count_reason(text, &limits));
            let answer = lab::multibulk_count(text.as_bytes(), &limits);
            trace.call(format!("multibulk_count \"{text}\"{}", suffix(&limits)), claim(answer));
        }
        for text in lengths.into_iter().filter(|text| has_one_reason(text, limits.bulk, &limits)) {
            score::why(trace, length_reason(text, &limits));
            let answer = lab::bulk_length(text.as_bytes(), &limits);
            trace.call(format!("bulk_length \"{text}\"{}", suffix(&limits)), claim(answer));
        }
    }

    score::why(
        trace,
        "The operator can lower or raise `proto-max-bulk-len`, so the greatest allowed length is \
         `limits.bulk`, not a constant.",
    );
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
        count_reason,
    );
    hostile_claims(
        trace,
        "bulk_length",
        lab::bulk_length,
        lab::ProtocolError::InvalidBulkLength,
        length_reason,
    );

    score::why(
        trace,
        "The caller chooses the limits, so the greatest allowed count is `limits.multibulk`, not a constant.",
    );
    let few = Limits { multibulk: 20, ..Limits::DEFAULT };
    for text in ["20", "21"] {
        let answer = lab::multibulk_count(text.as_bytes(), &few);
        trace.call(format!("multibulk_count \"{text}\" with at most 20"), claim(answer));
    }
    Ok(())
}

/// `multibulk_count` or `bulk_length`.
pub(super) type ReadLength = fn(&[u8], &lab::Limits) -> Result<usize, lab::ProtocolError>;

/// Tries malformed numbers, and numbers that look small once they are cut to 32 bits.
fn hostile_claims(
    trace: &mut Trace,
    name: &str,
    read: ReadLength,
    invalid: lab::ProtocolError,
    reason: fn(&str, &lab::Limits) -> &'static str,
) {
    let limits = lab::Limits::DEFAULT;
    score::why(trace, NOT_A_NUMBER);
    for text in NOT_NUMBERS {
        let answer = if is_refused_by_parse_integer(text) { read(text, &limits) } else { Err(invalid) };
        trace.call(format!("{name} {}", quoted(text)), claim(answer));
    }
    for text in ["-2", "4294967299", "-4294967293"] {
        score::why(trace, reason(text, &limits));
        trace.call(format!("{name} \"{text}\""), claim(read(text.as_bytes(), &limits)));
    }

    score::why(
        trace,
        "This number exceeds both limits, but cut to 32 bits it would look like 3, so compare it as an \
         `i64`.",
    );
    let limits = lab::Limits::UNAUTHENTICATED;
    let answer = read(b"4294967299", &limits).map_or("either error".into(), |length| length.to_string());
    trace.call(format!("{name} \"4294967299\"{}", suffix(&limits)), answer);
}

pub(super) fn random_claims(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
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

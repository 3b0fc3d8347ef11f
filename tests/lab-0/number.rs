//! 0.1: parsing integers.

use core_types::{Broken, Rng};
use trace::Trace;

use super::lab;
use super::support::{NOT_NUMBERS, quoted};

fn integer_row(trace: &mut Trace, text: &[u8]) {
    let answer = lab::parse_integer(text);
    trace.call(
        format!("parse_integer {}", quoted(text)),
        answer.map_or("not a number".to_string(), |value| value.to_string()),
    );
}

pub(super) fn integers(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("integers");
    let mut group = |texts: &[&str], reason| {
        score::why(trace, reason);
        texts.iter().for_each(|text| integer_row(trace, text.as_bytes()));
    };
    group(
        &["0"],
        "Zero is the only number that may begin with the digit 0, and empty strings need it as their \
         length.",
    );
    group(
        &["7", "42", "-1", "1000000"],
        "An optional `-`, then digits that do not begin with 0, is how Redis prints a number, so it must \
         read it back as the same value.",
    );
    group(
        &["9223372036854775807", "-9223372036854775807"],
        "A counter may use the whole range of `i64`, so no step of the calculation may overflow for these \
         values.",
    );
    group(
        &["-9223372036854775808"],
        "This is `i64::MIN`, which is valid but has no positive counterpart, so reading the digits as a \
         positive `i64` and negating it overflows.",
    );
    group(
        &["9223372036854775808", "-9223372036854775809", "18446744073709551617", "99999999999999999999999"],
        "This is outside the range of `i64`, and any unchecked multiplication, addition or negation would \
         panic or turn it into another number.",
    );
    group(&["-"], "A sign needs at least one digit after it, or `-` would be a second spelling of 0.");
    group(
        &["+7", "007", "00", "-0", "-07"],
        "A `+`, a leading zero or `-0` is a second spelling of a number; if Redis stored such a value as an \
         integer, a client would read back different text.",
    );
    group(
        &[" 7", "7 ", "1a", "a", "--1", "1-", "1.0", "0x10", "7\r\n", "\u{664}"],
        "After one optional `-`, every byte must be an ASCII digit; if others were skipped or ended the \
         number, text would pass for a number.",
    );

    score::why(
        trace,
        "A client can send any bytes, or none, so anything but the one spelling of an `i64` must give \
         `None`, and must not crash the server.",
    );
    for text in NOT_NUMBERS {
        integer_row(trace, text);
    }
    integer_row(trace, &[b'9'; 300]);
    Ok(())
}

pub(super) fn random_integers(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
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

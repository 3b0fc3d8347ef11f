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

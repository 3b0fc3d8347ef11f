//! 6.4 and 6.5: CRC16, hash tags and the slot of a key.

use core_types::{Broken, Millis, Rng};
use trace::Trace;

use super::lab;
use super::support::{MEGABYTE, one_of, shown};

fn checksum(trace: &mut Trace, bytes: &[u8]) {
    trace.call(format!("crc16 of {}", shown(bytes)), format!("{:#06x}", lab::crc16_by_hand(bytes)));
}

pub(super) fn checksums(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("checksums");
    for bytes in [&b""[..], b"\0", b"\x01", b"\x80", b"\xff", b"\x01\0", b"\0\x01", b"A", b"AA", b"123456789"]
    {
        checksum(trace, bytes);
    }
    checksum(trace, &[b'x'; MEGABYTE]);
    checksum(trace, b" a\r\n");
    Ok(())
}

pub(super) fn checksums_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("checksums");
    let mut rng = Rng::new(seed);
    let bytes: Vec<u8> = (0..rng.below(28)).map(|_| rng.below(256) as u8).collect();
    checksum(trace, &bytes);
    // Also compare with the crate, which catches an error that the answer and the reference share.
    let by_table = crc16::State::<crc16::XMODEM>::calculate(&bytes);
    if lab::crc16_by_hand(&bytes) != by_table {
        let detail = format!("for {}, the crate gets {by_table:#06x}", shown(&bytes));
        return Err(Broken::new("The checksum by hand equals that of the crate `crc16`.", detail));
    }
    Ok(())
}

fn tagged(trace: &mut Trace, key: &[u8]) {
    trace.call(format!("hashed part of {}", shown(key)), shown(lab::hash_tag(key, lab::BRACES)));
    trace.call(format!("slot of {}", shown(key)), lab::key_slot(key).to_string());
}

fn tagged_with(trace: &mut Trace, key: &[u8], characters: [u8; 2]) {
    let call = format!("hashed part of {}, with {} as braces", shown(key), shown(&characters));
    trace.call(call, shown(lab::hash_tag(key, characters)));
}

pub(super) fn slots(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("slots");
    for key in
        ["key:test:2", "num", "{itcast}num", "", "cart:{7}:lines", "{7}", "{}", "{}{x}", "{x}{y}", "{a}b}"]
    {
        tagged(trace, key.as_bytes());
    }
    for key in ["}{a}", "{{a}}", "{a{b}c}", "{a", "a}", "{", "}", "a{", "{ }", "{}}"] {
        tagged(trace, key.as_bytes());
    }
    for key in [&b"{\0}"[..], b"\xff{\xfe}\xfd", "{ключ}".as_bytes()] {
        tagged(trace, key);
    }
    let mut long = vec![b'{'; MEGABYTE];
    tagged(trace, &long);
    long.push(b'}');
    tagged(trace, &long);
    long[1..].fill(b'}');
    tagged(trace, &long);
    let late = [&[b'x'; 70_000][..], b"{a}"].concat();
    trace.call("hashed part of 70000 times x, then {a}", shown(lab::hash_tag(&late, lab::BRACES)));
    trace.call("slot of 70000 times x, then {a}", lab::key_slot(&late).to_string());
    trace.note(Millis::ZERO, None, "an operator has chosen other characters");
    for (key, characters) in [("{a}[b]", *b"[]"), ("%a%b%", *b"%%"), ("{a}", *b"[]"), ("a>b<c", *b"<>")] {
        tagged_with(trace, key.as_bytes(), characters);
    }
    Ok(())
}

pub(super) fn slots_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("slots");
    let mut rng = Rng::new(seed);
    for _ in 0..4 {
        let key: Vec<u8> = (0..rng.below(12)).map(|_| b"{}{}ab"[rng.below(6) as usize]).collect();
        tagged(trace, &key);
    }
    let binary: Vec<u8> = (0..rng.below(12)).map(|_| one_of(&mut rng, b"{}{}aA \\\r\n\0\xc3\xff")).collect();
    tagged(trace, &binary);
    let [open, close] = one_of(&mut rng, &[*b"[]", *b"::", *b"}{", *b"aA", *b"\xc3\xa9"]);
    let alphabet = [open, close, open, close, b'{', b'}', b'x'];
    let key: Vec<u8> = (0..rng.below(10)).map(|_| one_of(&mut rng, &alphabet)).collect();
    tagged_with(trace, &key, [open, close]);
    Ok(())
}

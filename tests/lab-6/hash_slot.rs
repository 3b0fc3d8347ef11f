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

fn tagged_keys(trace: &mut Trace, keys: &[&str]) {
    for key in keys {
        tagged(trace, key.as_bytes());
    }
}

fn tagged_with(trace: &mut Trace, key: &[u8], characters: [u8; 2]) {
    let call = format!("hashed part of {}, with {} as braces", shown(key), shown(&characters));
    trace.call(call, shown(lab::hash_tag(key, characters)));
}

pub(super) fn slots(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("slots");

    score::why(
        trace,
        "The slot is the XMODEM checksum of the tag between the braces, or of the whole key if it has none, \
         modulo 16384; any other result names the wrong node.",
    );
    tagged_keys(trace, &["key:test:2", "num", "{itcast}num", ""]);

    score::why(
        trace,
        "A tag may be anywhere in the key and as short as one byte, and only the tag is hashed, so that \
         related keys share a slot.",
    );
    tagged_keys(trace, &["cart:{7}:lines", "{7}"]);

    score::why(
        trace,
        "If the first pair of braces is empty, the whole key is hashed and no later pair counts; otherwise \
         all keys with `{}` would share one slot.",
    );
    tagged_keys(trace, &["{}", "{}{x}"]);

    score::why(
        trace,
        "The tag ends at the first `}` after the first `{`; with a later one, this client would compute \
         another slot than the nodes do.",
    );
    tagged_keys(trace, &["{x}{y}", "{a}b}"]);

    score::why(
        trace,
        "A `}` before the first `{` closes nothing, so the search for `}` starts after the `{`; otherwise \
         this key would lose its tag.",
    );
    tagged_keys(trace, &["}{a}"]);

    score::why(
        trace,
        "Braces do not nest: the tag runs from the first `{` to the next `}`, or this client would compute \
         another slot than the nodes do.",
    );
    tagged_keys(trace, &["{{a}}", "{a{b}c}"]);

    score::why(
        trace,
        "A tag needs a `{` and a later `}`, so a key with only one of them is hashed whole, as the nodes \
         hash it.",
    );
    tagged_keys(trace, &["{a", "a}", "{", "}", "a{"]);

    score::why(
        trace,
        "A tag is empty only if `}` directly follows the first `{`, and then the whole key is hashed; a \
         space is a byte like any other.",
    );
    tagged_keys(trace, &["{ }", "{}}"]);

    score::why(
        trace,
        "Keys are arbitrary bytes, so treating one as UTF-8 or as a C string would change the tag, and with \
         it the slot.",
    );
    for key in [&b"{\0}"[..], b"\xff{\xfe}\xfd", "{ключ}".as_bytes()] {
        tagged(trace, key);
    }

    score::why(
        trace,
        "Keys and tags have no length limit, so the search for the first `{` and the next `}` must cover \
         the whole key, in one pass.",
    );
    let (opens, closes) = (vec![b'{'; MEGABYTE], vec![b'}'; MEGABYTE]);
    for (name, key) in [
        ("1048576 times {", opens.clone()),
        ("1048576 times {, then }", [&opens[..], b"}"].concat()),
        ("{, then 1048576 times }", [&b"{"[..], &closes].concat()),
        ("70000 times x, then {a}", [&[b'x'; 70_000][..], b"{a}"].concat()),
    ] {
        trace.call(format!("hashed part of {name}"), shown(lab::hash_tag(&key, lab::BRACES)));
        trace.call(format!("slot of {name}"), lab::key_slot(&key).to_string());
    }

    trace.note(Millis::ZERO, None, "an operator has chosen other characters");
    score::why(
        trace,
        "Only the given `open` and `close` delimit a tag, and the search for `close` starts after `open`, \
         because both may be the same character.",
    );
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

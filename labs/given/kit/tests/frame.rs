//! Properties of the RESP encoding, on generated frames.

use core_types::Rng;
use kit::Frame;

/// Bytes that mean something in RESP, and one that is not UTF-8.
const ALPHABET: &[u8] = b"+-:$*019a \r\n\xFF";

fn frame(rng: &mut Rng, depth: usize) -> Frame {
    let bytes = Vec::from_iter((0..rng.below(12)).map(|_| *rng.pick(ALPHABET).unwrap()));
    let line = String::from_utf8_lossy(&bytes).replace(['\r', '\n'], "");
    match rng.below(8) {
        0 => Frame::Simple(line),
        1 => Frame::Error(line),
        2 => Frame::Integer(rng.next_u64().cast_signed()),
        3 => Frame::Null,
        4..7 if depth < 4 => Frame::Array((0..rng.below(5)).map(|_| frame(rng, depth + 1)).collect()),
        _ => Frame::bulk(bytes),
    }
}

#[test]
fn a_frame_is_decoded_exactly_when_its_last_byte_has_arrived() {
    for seed in 0..500 {
        let mut rng = Rng::new(seed);
        let first = frame(&mut rng, 0);
        let length = first.encode().len();
        let input = [first.encode(), frame(&mut rng, 0).encode()].concat();
        for end in 0..=input.len() {
            let expected = (end >= length).then(|| (first.clone(), length));
            assert_eq!(Frame::decode(&input[..end]).ok(), Some(expected), "seed {seed}, {end} bytes");
        }
    }
}

#[test]
fn corrupt_input_causes_no_panic() {
    for seed in 0..5000 {
        let mut rng = Rng::new(seed);
        let mut input = frame(&mut rng, 0).encode();
        let index = rng.below(input.len() as u64) as usize;
        input[index] = *rng.pick(ALPHABET).unwrap();
        assert!(std::panic::catch_unwind(|| drop(Frame::decode(&input))).is_ok(), "seed {seed}");
    }
}

#[test]
fn malformed_and_oversized_frames_are_refused() {
    let (deep, long) = ("*1\r\n".repeat(100_000), "+".repeat(100_000));
    for input in ["?\r\n", ":a\r\n", "$-2\r\n", "$1\r\nab\r\n", "$9999999999\r\n", &deep, &long] {
        assert!(Frame::decode(input.as_bytes()).is_err(), "{input:.20}");
    }
}

#[test]
fn a_line_break_in_an_error_cannot_begin_another_reply() {
    assert_eq!(Frame::Error("ERR\r\n+OK".into()).encode(), b"-ERR  +OK\r\n");
}

//! The snapshot reader, on real servers' snapshots and on generated ones.

use bytes::Bytes;
use core_types::Rng;
use kit::read_snapshot;

/// Fetched with `redis-cli --rdb`, after one `MSET` of the keys that the first test lists.
const FIXTURES: [&[u8]; 4] = [
    include_bytes!("fixtures/redis-7.0.rdb"),
    include_bytes!("fixtures/redis-8.8.rdb"),
    include_bytes!("fixtures/valkey-9.1.rdb"),
    include_bytes!("fixtures/ha-server.rdb"),
];

fn snapshot(records: &[u8]) -> Vec<u8> {
    [b"REDIS0010", records, b"\xFF", &[0; 8]].concat()
}

fn random_bytes(rng: &mut Rng, min: u64, max: u64) -> Vec<u8> {
    (0..rng.between(min, max)).map(|_| rng.next_u64() as u8).collect()
}

/// Any of the encodings that can hold this length.
fn length(rng: &mut Rng, length: usize) -> Vec<u8> {
    match rng.below(4) {
        0 if length < 0x40 => vec![length as u8],
        1 if length < 0x4000 => (0x4000 | length as u16).to_be_bytes().into(),
        2 => [&[0x80][..], &(length as u32).to_be_bytes()].concat(),
        _ => [&[0x81][..], &(length as u64).to_be_bytes()].concat(),
    }
}

/// A random string, and its encoding.
fn string(rng: &mut Rng) -> (Bytes, Vec<u8>) {
    let number = rng.next_u64();
    let integer = |first: u8, size: usize| [&[first], &number.to_le_bytes()[..size]].concat();
    match rng.below(5) {
        0 => ((number as i8).to_string().into(), integer(0xC0, 1)),
        1 => ((number as i16).to_string().into(), integer(0xC1, 2)),
        2 => ((number as i32).to_string().into(), integer(0xC2, 4)),
        3 => {
            // A literal run, and a reference that repeats it.
            let (run, extra) = (random_bytes(rng, 1, 32), number as u8);
            let (last, total) = (run.len() as u8 - 1, run.len() + 9 + usize::from(extra));
            let lzf = [&[last], &run[..], &[0xE0, extra, last]].concat();
            let encoded = [vec![0xC3], length(rng, lzf.len()), length(rng, total), lzf].concat();
            (run.into_iter().cycle().take(total).collect(), encoded)
        }
        _ => {
            let bytes = random_bytes(rng, 0, 300);
            (bytes.clone().into(), [length(rng, bytes.len()), bytes].concat())
        }
    }
}

#[test]
fn the_snapshots_of_real_servers_are_read() {
    let compressed = Vec::from_iter((0..2000).map(|item| format!("item-{}----", item % 50))).concat();
    let expected = [
        ("compressed", compressed.as_str()),
        ("empty", ""),
        ("int16", "-3000"),
        ("int32", "-70000"),
        ("int64", "5000000000"),
        ("int8", "-7"),
        ("text", "hello"),
    ];
    for fixture in FIXTURES {
        let mut entries = read_snapshot(fixture).unwrap();
        entries.sort();
        assert_eq!(entries, expected.map(|(key, value)| (Bytes::from(key), Bytes::from(value.to_owned()))));
    }
}

#[test]
fn every_encoding_is_read_and_a_truncated_snapshot_is_refused() {
    let skipped: [&[u8]; 6] =
        [b"\xFA\x01a\xC0\x40", b"\xFE\0", b"\xFB\x05\0", b"\xF4\x41\0\x01\0", b"\xF8\x41\0", b"\xF9\xFF"];
    for seed in 0..1000 {
        let mut rng = Rng::new(seed);
        let (mut entries, mut records) = (Vec::new(), Vec::new());
        for _ in 0..rng.below(8) {
            let ((key, encoded_key), (value, encoded_value)) = (string(&mut rng), string(&mut rng));
            records.extend([*rng.pick(&skipped).unwrap(), &[0], &encoded_key, &encoded_value].concat());
            entries.push((key, value));
        }
        let bytes = snapshot(&records);
        assert_eq!(read_snapshot(&bytes).ok(), Some(entries), "seed {seed}");
        assert!(read_snapshot(&bytes[..rng.below(bytes.len() as u64) as usize]).is_err(), "seed {seed}");
    }
}

#[test]
fn an_error_names_what_is_unsupported_or_malformed() {
    for (records, expected) in [
        (&b"\x12"[..], "a list"),
        (b"\x10", "a hash"),
        (b"\xFC", "an expiry time"),
        (b"\xFE\x03", "database 3"),
        (b"\xFA\x0Erepl-stream-db\xC0\x02", "database 2"),
        (b"\x63", "type 99"),
        (b"\xFF", "8-byte checksum"),
        (b"\0\x80\xFF\xFF\xFF\xFF", "truncated"),
        (b"\0\xC4", "unknown encoding"),
        (b"\0\xC3\x02\x03\x20\0", "corrupt"),
        (b"\0\xC3\x02\x03\0a", "corrupt"),
    ] {
        let error = read_snapshot(&snapshot(records)).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
    assert!(read_snapshot(b"$88\r\nREDIS0010").unwrap_err().to_string().contains("$88"));
}

#[test]
fn a_corrupt_snapshot_causes_no_panic() {
    for seed in 0..2000 {
        let mut rng = Rng::new(seed);
        let mut bytes = rng.pick(&FIXTURES).unwrap().to_vec();
        let index = rng.below(bytes.len() as u64) as usize;
        bytes[index] = rng.next_u64() as u8;
        assert!(std::panic::catch_unwind(|| drop(read_snapshot(&bytes))).is_ok(), "seed {seed}");
    }
}

/// Valkey 9 uses this header in its files, and for replicas that announce a recent version.
#[test]
fn the_header_of_valkey_is_accepted() {
    let bytes = [&b"VALKEY080"[..], &snapshot(b"\0\x01k\x01v")[9..]].concat();
    assert_eq!(read_snapshot(&bytes).unwrap(), [(Bytes::from("k"), Bytes::from("v"))]);
}

//! RDB files: those of real Redis, our own, and corrupt ones.

use core_types::{Millis, Offset, ReplId};
use keyspace::rdb::{Aux, BadLzf, Loader, MissingType, Options, RdbError, RdbErrorKind, load, save};
use keyspace::{Entry, Keyspace, Str, Usage, Value};
use proptest::prelude::*;

/// Written by Redis 7.0.15: strings in every encoding, two keys with an expiry (one long past), three
/// databases and a library of functions.
const FROM_REDIS: &[u8] = include_bytes!("../fixtures/redis-7.0.15.rdb");

fn text(keyspace: &Keyspace, db: usize, key: &str) -> String {
    let entry = keyspace.db(db).get(key.as_bytes()).unwrap_or_else(|| panic!("{key} is missing"));
    String::from_utf8(entry.value.as_string().unwrap().to_vec()).unwrap()
}

#[test]
fn strings_saved_by_redis_are_loaded() {
    let (keyspace, aux) = load(FROM_REDIS, 16, 1, Options::default()).unwrap();
    assert_eq!(aux.redis_ver, "7.0.15");
    for (key, value) in [
        ("int8", "-5"),
        ("int16", "300"),
        ("int32", "-70000"),
        ("int64", "9000000000"),
        ("empty", ""),
        ("text", "hello world!"),
        ("12345", "an integer key"),
        ("float", "3.25"),
        ("until", "2100"),
        ("gone", "1970"),
    ] {
        assert_eq!(text(&keyspace, 0, key), value, "{key}");
    }
    assert_eq!(text(&keyspace, 0, "lzf"), "abcdefgh".repeat(200));
    assert_eq!(text(&keyspace, 0, "run"), "a".repeat(1000));
    assert_eq!(text(&keyspace, 0, "mixed").len(), 600);
    assert_eq!(text(&keyspace, 1, "b"), "in db 1");
    assert_eq!(text(&keyspace, 15, "last"), "15");
    assert_eq!(keyspace.db(0).get(b"until").unwrap().expire_at(), Some(Millis(4_102_444_800_000)));
    assert_eq!(keyspace.db(0).get(b"gone").unwrap().expire_at(), Some(Millis(1000)));
    keyspace.check_invariants().unwrap();
}

#[test]
fn a_master_drops_expired_keys_while_loading() {
    let options = Options { drop_expired: Some(Millis(1001)), ..Options::default() };
    let mut loader = Loader::new(16, 1, options);
    loader.feed(FROM_REDIS).unwrap();
    assert_eq!(loader.keys_loaded(), 15);
    let (keyspace, _) = loader.finish().unwrap();
    assert!(keyspace.db(0).get(b"gone").is_none());
    assert!(keyspace.db(0).get(b"until").is_some());
}

#[test]
fn replication_fields_survive_save_and_load() {
    let aux = Aux {
        redis_ver: "7.0.15".into(),
        ctime: Some(1_700_000_000),
        used_mem: Some(1_000_000),
        started_empty: true,
        repl_stream_db: Some(-1),
        repl_id: Some(ReplId::parse(&[b'a'; 40]).unwrap()),
        repl_offset: Some(Offset(u64::from(u32::MAX) + 7)),
        aof_base: true,
    };
    let mut file = Vec::new();
    save(&Keyspace::new(1, 1), &aux, &mut file);
    assert_eq!(load(&file, 1, 1, Options::default()).unwrap().1, aux);
}

/// A file with `body` between the signature and the end, with no checksum.
fn file(body: &[u8]) -> Vec<u8> {
    [b"REDIS0010", body, &[255], &[0; 8]].concat()
}

fn error(bytes: &[u8]) -> RdbErrorKind {
    load(bytes, 2, 1, Options::default()).expect_err("a file that is wrong").kind
}

/// The error for a key in database 0 that has a type with this name.
fn unsupported(name: &str, is_newer: bool, key: &[u8]) -> RdbErrorKind {
    RdbErrorKind::Unsupported { missing: MissingType { name: name.into(), is_newer }, db: 0, key: key.into() }
}

#[test]
fn every_opcode_is_parsed_or_skipped() {
    let body = [
        // An unknown auxiliary field.
        &b"\xfa\x03foo\x03bar"[..],
        // Database 1 with its size hints, a key with an idle time, and a key with an expiry in seconds and an
        // LFU counter.
        b"\xfe\x01\xfb\x02\x01",
        // The size of a slot, as Redis 7.4 writes it in a cluster.
        b"\xf4\x41\x00\x02\x01",
        b"\xf8\x0a\x00\x01a\x01x",
        b"\xfd\x10\x00\x00\x00\xf9\x05\x00\x01b\xc0\x2a",
    ]
    .concat();
    let mut loader = Loader::new(2, 1, Options::default());
    loader.feed(&file(&body)).unwrap();
    let (keyspace, _) = loader.finish().unwrap();
    assert_eq!(text(&keyspace, 1, "a"), "x");
    assert_eq!(text(&keyspace, 1, "b"), "42");
    assert_eq!(keyspace.db(1).get(b"b").unwrap().expire_at(), Some(Millis(16_000)));
}

#[test]
fn empty_collections_are_dropped_and_reported() {
    let empty = |number: u8| [1, 2, b'e', b'0' + number, 0];
    let body =
        [&(0..10).flat_map(empty).collect::<Vec<_>>()[..], b"\x01\x04last\x00", b"\x00\x01a\x01x"].concat();
    let mut loader = Loader::new(1, 1, Options::default());
    loader.feed(&file(&body)).unwrap();
    let (first, count) = loader.empty_keys();
    assert_eq!((first.len(), &first[9][..], count), (10, &b"e9"[..], 11));
    assert_eq!(loader.finish().unwrap().0.len(0), 1);
}

#[test]
fn each_kind_of_corruption_has_its_own_error() {
    use RdbErrorKind::*;
    let expiring = || unsupported("hash with fields that expire", true, b"h");
    for (bytes, expected) in [
        (&b"REDIX0010"[..], Magic),
        (b"REDIS00x0", Magic),
        (b"REDIS0000", Version(0)),
        (b"VALKEY000", Version(0)),
        (b"VALKEY80\xfa", Magic),
        (b"REDIS0010\xf2", UnknownOpcode(242)),
        (b"REDIS0010\xc8", UnknownOpcode(200)),
        (b"REDIS0010\x06\x01m", unsupported("module value", false, b"m")),
        (b"REDIS0012\x18\x01h", expiring()),
        (b"VALKEY080\x16\x01h", expiring()),
        // In Valkey's files, the type codes after 22 are not hashes.
        (b"VALKEY080\x19\x01h", unsupported("value of RDB type 25", true, b"h")),
        (b"REDIS0014\x1b\x01s", unsupported("stream", true, b"s")),
        (b"REDIS0014\x1c\x01a", unsupported("sparse array", true, b"a")),
        (b"REDIS0014\xf3\x01", NewerPart("a module's metadata for a key".into())),
        (b"REDIS0010\xf5\x04code", UnsupportedPart("a function library without a valid header")),
        (b"REDIS0010\xf6\x01n", UnsupportedPart("a function library of a release candidate of Redis 7.0")),
        (b"REDIS0010\xfe\x02", Database(2, 2)),
        (b"REDIS0010\xfe\xc0", Length(0xc0)),
        (b"REDIS0010\x00\xc4", Length(0xc4)),
        (b"REDIS0010\x00\x82", Length(0x82)),
        (b"REDIS0010\xf7\x01", UnsupportedPart("the data of a module")),
        (b"REDIS0010\x00\xc3\x02\x06\x20\x05", Compression(BadLzf::BeforeStart)),
        (b"REDIS0010\x00\xc3\x01\x80\x1f\xff\xff\xff\x00", Compression(BadLzf::TooShort)),
        (b"REDIS0010\x00\x01a\x01x\x00\x01a\x01y", DuplicateKey),
        (b"REDIS0010\xff\x01\0\0\0\0\0\0\0", Checksum(1, 0x0)),
        (b"REDIS0010\xff\0\0\0\0\0\0\0\0x", Trailing),
        (b"REDIS0010", Truncated),
        (b"", Truncated),
    ] {
        match (error(bytes), expected) {
            (Checksum(stored, _), Checksum(expected, _)) => assert_eq!(stored, expected),
            (found, expected) => assert_eq!(found, expected, "{}", core_types::show_bytes(bytes)),
        }
    }
}

/// A Redis 8.8 hash in the encoding for field expiries, with fields `b` and `a`. `at` is the expiry of `a`,
/// or 0 for none.
fn hash_with_expiry(at: &[u8]) -> Vec<u8> {
    let elements = [b"\x81b\x02\x02\x01\x00\x01\x81a\x02\x01\x01", at, b"\xff"].concat();
    let length = elements.len() as u8 + 6;
    [&b"\x19\x01h\x79\xe1\x74\xa2\xa2\x01\0\0"[..], &[length, length], b"\0\0\0\x06\0", &elements].concat()
}

#[test]
fn a_hash_whose_field_expiries_were_removed_is_loaded() {
    let persistent = [b"REDIS0014", &hash_with_expiry(b"\x00\x01")[..], &[255], &[0; 8]].concat();
    let (keyspace, _) = load(&persistent, 1, 1, Options::default()).unwrap();
    let Value::Hash(hash) = &keyspace.db(0).get(b"h").unwrap().value else { panic!("it is a hash") };
    assert_eq!(hash.len(), 2);
    let expires = b"\xf4\x79\xe1\x74\xa2\xa2\x01\0\0\x09";
    let kind = error(&[b"REDIS0014", &hash_with_expiry(expires)[..]].concat());
    assert_eq!(kind, unsupported("hash with fields that expire", true, b"h"));
}

#[test]
fn an_error_includes_the_file_offset() {
    let error = load(b"REDIS0010\xfe\x01\x0f\x01k", 2, 1, Options::default()).unwrap_err();
    let missing = MissingType { name: "stream".into(), is_newer: false };
    let kind = RdbErrorKind::Unsupported { missing, db: 1, key: b"k".into() };
    assert_eq!(error, RdbError { position: 12, kind });
    let text = "key \"k\" in database 1 is a stream, a type that does not exist here, at byte 12";
    assert_eq!(error.to_string(), text);
}

#[test]
fn string_length_is_unlimited_by_default() {
    let bytes = b"REDIS0010\x00\x80\xff\xff\xff\xff";
    assert_eq!(error(bytes), RdbErrorKind::Truncated, "as long as it likes");
    let options = Options { longest_string: 1000, ..Options::default() };
    assert_eq!(load(bytes, 2, 1, options).unwrap_err().kind, RdbErrorKind::TooLong(0xffff_ffff, 1000));
}

#[test]
fn early_rdb_versions_load_without_a_checksum() {
    for version in 1..=4 {
        let file = format!("REDIS000{version}\u{0}\u{1}k\u{1}v").into_bytes();
        assert_eq!(error(&file), RdbErrorKind::Truncated);
        let (keyspace, _) = load(&[&file[..], &[255]].concat(), 1, 1, Options::default()).unwrap();
        assert_eq!(text(&keyspace, 0, "k"), "v");
    }
}

#[test]
fn the_loader_reports_where_the_file_ends() {
    let tail = vec![b'*'; 200_000];
    for file in [FROM_REDIS.to_vec(), b"REDIS0004\xff".to_vec()] {
        let bytes = [&file[..], &tail].concat();
        for size in [1, 7, 100, file.len(), bytes.len()] {
            let mut loader = Loader::new(16, 1, Options::default());
            let taken: usize = bytes.chunks(size).map(|piece| loader.feed_until_end(piece).unwrap()).sum();
            assert_eq!(taken, file.len(), "in pieces of {size}");
            assert!(loader.is_complete());
        }
        assert_eq!(load(&bytes, 16, 1, Options::default()).unwrap_err().kind, RdbErrorKind::Trailing);
    }
}

/// A file with one key that was last used 100 seconds before `now`.
fn used_before(usage: Usage, now: Millis) -> Vec<u8> {
    let mut keyspace = Keyspace::new(1, 1);
    keyspace.set_usage(usage);
    keyspace.db_mut(0).insert(b"k", Value::String(Str::Int(1)), now - Millis::from_secs(100));
    let mut file = Vec::new();
    save(&keyspace, &Aux { ctime: Some(now.as_secs()), ..Aux::default() }, &mut file);
    file
}

#[test]
fn access_statistics_are_saved_under_lru_and_lfu_policies() {
    let (now, later) = (Millis::from_secs(1_700_000_000), Millis::from_secs(1_700_001_000));
    let lru = Usage::Time { in_files: true };
    for (wrote, reads, idle) in [
        (lru, lru, 100),
        (lru, Usage::default(), 100),
        // The file has no idle time, so the key counts as new.
        (Usage::default(), lru, 0),
        (Usage::Frequency { log_factor: 10, decay: 1 }, lru, 0),
    ] {
        let options = Options { usage: reads, now: later, ..Options::default() };
        let (keyspace, _) = load(&used_before(wrote, now), 1, 1, options).unwrap();
        let touched = keyspace.db(0).get(b"k").unwrap().touched_at();
        assert_eq!(later.as_secs() - touched, idle, "{wrote:?}, {reads:?}");
    }
    // A new key's counter starts at 5, and this one has decayed for two minutes.
    let lfu = Usage::Frequency { log_factor: 10, decay: 1 };
    let options = Options { usage: lfu, now: later, ..Options::default() };
    let (keyspace, _) = load(&used_before(lfu, now), 1, 1, options).unwrap();
    let stored = keyspace.db(0).get(b"k").unwrap().touched_at();
    assert_eq!(lfu.frequency(stored as u32, later), Some(3));
}

#[test]
fn the_loader_rejects_all_input_after_an_error() {
    let mut loader = Loader::new(1, 1, Options::default());
    let error = loader.feed(b"nonsense!").unwrap_err();
    assert_eq!(loader.feed(FROM_REDIS), Err(error.clone()));
    assert!(!loader.is_complete());
    assert_eq!(loader.finish().unwrap_err(), error);
}

fn data() -> impl Strategy<Value = Keyspace> {
    let bytes = || {
        prop_oneof![
            any::<i64>().prop_map(|number| number.to_string().into_bytes()),
            (-40_000i64..40_000).prop_map(|number| number.to_string().into_bytes()),
            prop::collection::vec(any::<u8>(), 0..80),
            Just(vec![b'x'; 20_000]),
        ]
    };
    let key = (0usize..4, bytes(), bytes(), prop::option::of(any::<u32>()));
    prop::collection::vec(key, 0..12).prop_map(|keys| {
        let mut keyspace = Keyspace::new(4, 1);
        for (db, key, value, until) in keys {
            let db = keyspace.db_mut(db);
            let position = db.insert_entry(&key, Entry::new(Value::String(Str::new(&value)), Millis::ZERO));
            db.set_expire_at(position, until.map(|until| Millis(u64::from(until))));
        }
        keyspace
    })
}

fn saved(keyspace: &Keyspace) -> Vec<u8> {
    let mut file = Vec::new();
    save(keyspace, &Aux { redis_ver: "7.0.15".into(), ..Aux::default() }, &mut file);
    file
}

/// Loads `bytes` in pieces, cycling through the given sizes.
fn load_in_pieces(mut bytes: &[u8], sizes: &[usize]) -> Result<(Keyspace, Aux), RdbError> {
    let mut loader = Loader::new(4, 1, Options::default());
    for size in sizes.iter().cycle() {
        let (piece, rest) = bytes.split_at((*size).min(bytes.len()));
        loader.feed(piece)?;
        bytes = rest;
        if bytes.is_empty() {
            break;
        }
    }
    loader.finish()
}

proptest! {
    #[test]
    fn a_keyspace_survives_save_and_load(keyspace in data()) {
        let (read, _) = load(&saved(&keyspace), 4, 2, Options::default()).unwrap();
        read.check_invariants().unwrap();
        prop_assert_eq!(read, keyspace);
    }

    #[test]
    fn loading_in_pieces_gives_the_same_result(keyspace in data(), sizes in prop::collection::vec(1usize..50, 1..8)) {
        let file = saved(&keyspace);
        prop_assert_eq!(load_in_pieces(&file, &sizes), load(&file, 4, 1, Options::default()));
    }

    #[test]
    fn a_truncated_file_is_never_accepted(keyspace in data(), cut in any::<prop::sample::Index>()) {
        let file = saved(&keyspace);
        let cut = cut.index(file.len());
        let error = load(&file[..cut], 4, 1, Options::default()).unwrap_err();
        prop_assert_eq!(error.kind, RdbErrorKind::Truncated);
    }

    #[test]
    fn a_flipped_bit_is_never_accepted(bit in 0..FROM_REDIS.len() * 8) {
        let mut file = FROM_REDIS.to_vec();
        file[bit / 8] ^= 1 << (bit % 8);
        prop_assert!(load(&file, 16, 1, Options::default()).is_err());
    }

    #[test]
    fn random_input_gives_the_same_error_however_it_is_split(
        body in prop::collection::vec(any::<u8>(), 0..200),
        sizes in prop::collection::vec(1usize..50, 1..8),
        version in prop::sample::select(vec![b"REDIS0010", b"REDIS0014", b"VALKEY080"]),
    ) {
        let bytes = [version, body.as_slice()].concat();
        prop_assert_eq!(load_in_pieces(&bytes, &sizes), load(&bytes, 4, 1, Options::default()));
        prop_assert!(load(&body, 4, 1, Options::default()).is_err());
    }

    #[test]
    fn decompressed_data_has_the_declared_length(
        bytes in prop::collection::vec(any::<u8>(), 0..200),
        length in 0usize..2000,
    ) {
        if let Ok(out) = keyspace::rdb::decompress(&bytes, length) {
            prop_assert_eq!(out.len(), length);
        }
    }
}

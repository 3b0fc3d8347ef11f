//! Files and payloads of newer servers, including formats that no release has yet.

use std::assert_matches;

use keyspace::Keyspace;
use keyspace::rdb::{BadDump, Loader, Options, RdbErrorKind, crc64, load, restore};

use crate::support::Shell;

/// Ends a file that has no checksum.
const END: &[u8] = b"\xff\0\0\0\0\0\0\0\0";

/// The hash template 7, with the fields `a` and `b`.
const TEMPLATE: &[u8] = b"\xf2\x07\x02\x01a\x01b";

/// The error for a file that arrives byte by byte.
fn refusal(file: &[u8]) -> String {
    let mut loader = Loader::new(1, 1, Options::default());
    let error = file.chunks(1).find_map(|byte| loader.feed(byte).err());
    error.expect("the file is refused").to_string()
}

fn shell_with(file: &[u8]) -> Shell {
    let (keyspace, _) = load(file, 1, 1, Options::default()).expect("the file is loaded");
    Shell { keyspace, ..Shell::new() }
}

#[test]
fn a_value_that_cannot_be_kept_is_refused_with_its_key() {
    for (before_key, name) in [
        (&[b"REDIS0015", TEMPLATE, TEMPLATE, b"\x1e"].concat()[..], "hash with a template"),
        (b"REDIS0017\x21", "compressed bitmap"),
        (b"REDIS0017\x23", "set with members that expire"),
        (b"REDIS0017\xf1\x00", "value that BLESS protects"),
        (b"VALKEY081\x17", "path hash"),
        (b"REDIS0017\x28", "value of RDB type 40"),
        (b"VALKEY082\x22", "value of RDB type 34"),
        // The string after the key has an unknown encoding.
        (b"REDIS0018\x00", "value in an unknown encoding"),
        (b"VALKEY082\x10", "value in an unknown encoding"),
    ] {
        let error = refusal(&[before_key, b"\x03odd\xc9"].concat());
        assert!(error.starts_with(&format!("key \"odd\" in database 0 is a {name},")), "{error}");
        assert!(error.contains("written by a newer server"), "{error}");
    }
}

#[test]
fn a_format_that_cannot_be_read_is_not_reported_as_corrupt() {
    for (file, named) in [
        (&b"VCS\x01\x01\x00\x01\x04\x22"[..], "compressed with LZ4"),
        (b"VCS\x01\x02\x00\x01\x28\xb5", "compressed with Zstd"),
        (b"VCS\x02\x09\x00\x01\x00\x00", "compressed with an unknown codec"),
        (b"REDIS0014\xf3", "a module's metadata for a key"),
        (b"REDIS0018\xf0", "RDB opcode 240"),
        // Valkey does not share these two opcodes with Redis.
        (b"VALKEY081\xf1", "RDB opcode 241"),
        (b"VALKEY081\xf2", "RDB opcode 242"),
        (b"REDIS0018\x28\xff", "a value of RDB type 40"),
        (b"REDIS0018\xfa\xc9", "a record in an unknown encoding"),
    ] {
        let error = refusal(file);
        assert!(error.contains(named) && error.contains("written by a newer server"), "{error}");
    }
}

#[test]
fn damage_in_a_known_format_is_not_blamed_on_a_newer_server() {
    for file in
        [&b"REDIS0010\x28\x01k"[..], b"REDIS0010\xf2", b"REDIS0017\x00\x01k\xc9", b"VALKEY081\x10\x01k\x01x"]
    {
        let error = refusal(file);
        assert!(!error.contains("newer"), "{error}");
    }
}

#[test]
fn a_payload_in_an_unknown_format_is_refused_as_newer() {
    for (body, name) in [
        (&b"\x28\x00\x11\x00"[..], "value of RDB type 40"),
        (b"\x1d\x00\x11\x00", "hash with a template"),
        (b"\x00\xc9\x12\x00", "value in an unknown encoding"),
    ] {
        let payload = [body, &crc64(body).to_le_bytes()].concat();
        let restored = restore(&payload, &Keyspace::new(1, 1));
        let Err(BadDump::Unsupported(missing)) = restored else { panic!("{name}: {restored:?}") };
        assert_eq!((missing.name.as_str(), missing.is_newer), (name, true));
    }
}

#[test]
fn records_without_data_are_skipped() {
    let key = b"\x00\x01k\x01v";
    assert_eq!(shell_with(&[b"REDIS0017", TEMPLATE, key, END].concat()).run("GET k"), "\"v\"");

    // An import of the slots 1 to 2 and 5. The caller decides whether the missing keys will still arrive.
    let mut loader = Loader::new(1, 1, Options::default());
    loader.feed(&[b"VALKEY080\xf3\x03job\x02\x01\x02\x05\x05", &key[..], END].concat()).unwrap();
    assert!(loader.is_complete() && loader.is_half_imported());
    assert_eq!(loader.keys_loaded(), 1);
}

#[test]
fn a_set_is_loaded_only_if_its_member_expiries_were_removed() {
    // The minimum expiry, and a listpack with the member `a` and its expiry.
    let file = |expiry: u8| {
        let start = b"REDIS0017\x22\x01s\0\0\0\0\0\0\0\0\x0c\x0c\0\0\0\x02\0\x81a\x02";
        [start, &[expiry, 1, 0xff][..], END].concat()
    };
    assert_eq!(shell_with(&file(0)).run("SMEMBERS s"), r#"["a"]"#);
    assert!(refusal(&file(9)).starts_with("key \"s\" in database 0 is a set with members that expire"));
}

/// A file with the list `l`, whose only listpack element takes `size` bytes and ends with `backlen`.
fn list_with_backlen(size: u32, backlen: &[u8]) -> Vec<u8> {
    let text = vec![b'y'; size as usize - 5];
    let total = 6 + size + backlen.len() as u32 + 1;
    let header = [&total.to_le_bytes()[..], b"\x01\x00"].concat();
    let element = [&[0xf0], &(size - 5).to_le_bytes()[..], &text, backlen].concat();
    [b"REDIS0014\x12\x01l\x01\x02\x80", &total.to_be_bytes()[..], &header, &element, b"\xff", END].concat()
}

#[test]
fn both_widths_of_a_backlen_are_accepted_at_the_boundary() {
    for (size, backlen) in [
        (16_383, &b"\x7f\xff"[..]),
        (16_383, b"\x00\xff\xff"),
        (16_384, b"\x01\x80\x80"),
        (2_097_151, b"\x7f\xff\xff"),
        (2_097_151, b"\x00\xff\xff\xff"),
    ] {
        assert_eq!(shell_with(&list_with_backlen(size, backlen)).run("LLEN l"), "1", "{size}");
    }
    let padded_elsewhere = list_with_backlen(16_382, b"\x00\xff\xfe");
    let error = load(&padded_elsewhere, 1, 1, Options::default()).unwrap_err();
    assert_matches!(error.kind, RdbErrorKind::Value(..), "{error}");
}

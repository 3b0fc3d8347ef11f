//! Runs the targets without a fuzzer, on every seed and on mutations of it.

use std::fs;
use std::path::{Path, PathBuf};

use core_types::Rng;
use fuzz::dump::VERSION;
use fuzz::{TARGETS, mutate};
use keyspace::Keyspace;
use keyspace::rdb::{BadDump, Options, RdbErrorKind, crc64, load, restore};
use log_reader::Reader;

/// Mutations per seed. `FUZZ_MUTATIONS` overrides it.
const MUTATIONS: u64 = 250;

/// Larger seeds get fewer mutations.
const USUAL_SIZE: u64 = 1000;

fn seeds(target: &str) -> Vec<(PathBuf, Vec<u8>)> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("seeds").join(target);
    let mut files: Vec<PathBuf> =
        fs::read_dir(folder).expect("a folder of seeds").map(|file| file.expect("a file").path()).collect();
    files.retain(|file| !file.ends_with(".DS_Store"));
    files.sort();
    assert!(!files.is_empty(), "{target} has seeds");
    files.into_iter().map(|file| (file.clone(), fs::read(file).expect("a readable file"))).collect()
}

/// Appends the RDB version and the checksum to the value of a `dump` seed.
fn with_footer(value: &[u8]) -> Vec<u8> {
    let mut payload = [value, &VERSION.to_le_bytes()].concat();
    payload.extend_from_slice(&crc64(&payload).to_le_bytes());
    payload
}

/// True if the node refuses the seed because it cannot keep its data, and not because it is corrupt.
fn is_refused(target: &str, bytes: &[u8]) -> bool {
    use RdbErrorKind::{CompressedFile, NewerPart, Unsupported, UnsupportedPart};
    match target {
        "rdb" => load(bytes, 4, 1, Options::default()).is_err_and(|error| {
            matches!(error.kind, Unsupported { .. } | UnsupportedPart(_) | NewerPart(_) | CompressedFile(_))
        }),
        "dump" => matches!(restore(&with_footer(bytes), &Keyspace::new(1, 1)), Err(BadDump::Unsupported(_))),
        _ => false,
    }
}

/// Ordinary seeds must be valid, or their mutations would be rejected at once.
fn is_good(target: &str, bytes: &[u8]) -> bool {
    match target {
        "rdb" => load(bytes, 4, 1, Options::default()).is_ok(),
        "kit_snapshot" => kit::read_snapshot(bytes).is_ok(),
        "log" => fuzz::log::read(Reader::default(), bytes).has_lines(),
        "dump" => {
            let payload = with_footer(bytes);
            let keyspace = Keyspace::new(1, 1);
            restore(&payload, &keyspace).is_ok()
                || restore(bytes, &keyspace).is_ok()
                || keyspace::rdb::restore_libraries(&payload).is_ok()
        }
        _ => true,
    }
}

/// One test covers all targets, because memory is counted for the whole process.
#[test]
fn fuzz_seeds_and_their_mutations_pass_every_check() {
    let mutations = std::env::var("FUZZ_MUTATIONS").ok().and_then(|count| count.parse().ok());
    for (name, check) in TARGETS {
        for (file, bytes) in seeds(name) {
            let file_name = file.file_name().expect("a file").to_string_lossy();
            if file_name.starts_with("refused") {
                assert!(is_refused(name, &bytes), "{} must be refused as unsupported", file.display());
            } else if !file_name.starts_with("finding") {
                assert!(is_good(name, &bytes), "{} is no good seed", file.display());
            }
            let count = mutations.unwrap_or(MUTATIONS) * USUAL_SIZE / (bytes.len() as u64).max(USUAL_SIZE);
            for seed in 0..=count {
                let mut data = bytes.clone();
                if seed > 0 {
                    mutate(&mut data, &mut Rng::new(seed));
                }
                let outcome = std::panic::catch_unwind(|| check(&data));
                assert!(outcome.is_ok(), "{name}: {}, mutation {seed}", file.display());
            }
        }
    }
}

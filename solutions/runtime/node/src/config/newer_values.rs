//! Values that Redis 8 and Valkey 9 have added to directives of Redis 7.0.
//!
//! If a value of Redis 7.0 gives clients the same results, the node uses that one. It still shows and
//! rewrites the newer value, so that the file can go back to its server. Any other newer value is refused.

use keyspace::Classes;

use super::error::ValueError;

/// The keyspace event classes of types that do not exist here: arrays, compressed bitmaps and path hashes.
const CLASSES_OF_NEWER_TYPES: [char; 3] = ['a', 'b', 'p'];

/// The classes of events about types that do exist here: overwritten keys, changed types, and hash fields. A
/// subscriber would wait for them in vain.
const UNSUPPORTED_CLASSES: [char; 6] = ['o', 'c', 'S', 'T', 'I', 'V'];

/// The value of Redis 7.0 that replaces the newer value `words` of the directive `name`. Returns `None` if
/// the value is not a newer one, and must be parsed as usual.
///
/// # Errors
/// A newer value that asks for behaviour which this server lacks.
pub(super) fn replacement(name: &str, words: &[&str]) -> Result<Option<String>, ValueError> {
    let value = words.join(" ");
    let unsupported = || Err(ValueError::newer(name, &value));
    let has_word = |wanted: &str| words.iter().any(|word| word.eq_ignore_ascii_case(wanted));

    let older = match (name, value.to_ascii_lowercase().as_str()) {
        ("io-threads", count) if matches!(count.parse::<u16>(), Ok(129..=256)) => "128",
        ("loglevel", "nothing") => "warning",
        ("rdbcompression", "lzf" | "lz4" | "zstd") => "yes",
        // Like `swapdb`, these write no file. They also flush the old data first, to save memory.
        ("repl-diskless-load", "flushdb" | "flush-before-load") => "swapdb",

        // With a validity factor of 0, an empty replica of ours does stand, as a last resort.
        ("cluster-replica-no-failover", "if-empty") => return unsupported(),
        ("maxmemory-policy", "volatile-lrm" | "allkeys-lrm") => return unsupported(),
        ("shutdown-on-sigint" | "shutdown-on-sigterm", _) if has_word("safe") || has_word("failover") => {
            return unsupported();
        }

        ("notify-keyspace-events", _) => {
            let older = value.replace(CLASSES_OF_NEWER_TYPES, "").replace(UNSUPPORTED_CLASSES, "");
            if older == value || Classes::parse(&older).is_none() {
                return Ok(None);
            }
            return if value.contains(UNSUPPORTED_CLASSES) { unsupported() } else { Ok(Some(older)) };
        }
        _ => return Ok(None),
    };
    Ok(Some(older.to_owned()))
}

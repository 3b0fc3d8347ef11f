// The scored suite of chapter 6. Each `tests/score.rs` includes it twice: with the answers under test as
// `lab`, and with the reference answers. A scenario calls only the functions of its own exercise, so one
// wrong answer fails only one exercise.

use core_types::{ArgsBuf, Broken, Frame, Millis, Rng, Slot, SlotSet, show_bytes};
use lab::{Batch, Health, HealthSettings, Join, Part, Point, Ring, Route, Server};
use score::Check;
use trace::Trace;

include!("modulo.rs");
include!("ring.rs");
include!("hash_slot.rs");
include!("bitmap.rs");
include!("client.rs");
include!("proxy.rs");
include!("health.rs");

pub(crate) fn suite() -> Vec<Check> {
    vec![
        Check::seeded("6.1", remainders, remainders_from_seed, 300),
        Check::seeded("6.2", circles, circles_from_seed, 100),
        Check::seeded("6.3", owners, owners_from_seed, 300),
        Check::seeded("6.4", checksums, checksums_from_seed, 200),
        Check::seeded("6.5", slots, slots_from_seed, 300),
        Check::seeded("6.6", bitmaps, bitmaps_from_seed, 100),
        Check::seeded("6.7", pipelines, pipelines_from_seed, 300),
        Check::seeded("6.8", routes, routes_from_seed, 300),
        Check::seeded("6.9", failures, failures_from_seed, 300),
    ]
}

/// Formats a key for display. For a very long key, shows only its length.
fn shown(key: &[u8]) -> String {
    if key.len() > 60 { format!("{} bytes", key.len()) } else { format!("\"{}\"", show_bytes(key)) }
}

/// A checksum of a value that is too long for a row, so that all of it is still compared.
fn digest(value: &impl std::fmt::Debug) -> String {
    format!("checksum {:04x}", crc16::State::<crc16::XMODEM>::calculate(format!("{value:?}").as_bytes()))
}

/// Joins at most `limit` items. The others are represented by a checksum.
fn abridged(items: &[String], separator: &str, limit: usize) -> String {
    if items.len() <= limit {
        return items.join(separator);
    }
    format!("{} and {} more ({})", items[..2].join(separator), items.len() - 2, digest(&items))
}

/// Draws one of `values`.
fn one_of<T: Copy>(rng: &mut Rng, values: &[T]) -> T {
    *rng.pick(values).expect("the list is not empty")
}

const MEGABYTE: usize = 1 << 20;

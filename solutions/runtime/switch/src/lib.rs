//! The node's layers with all known wrong answers compiled in, and the switch that selects them.
//!
//! Each module is the solution of a lab, copied by the build script. It behaves like the reference solution
//! unless a set of [`Mistakes`] is active. With the feature `switch` of `node` or `sim`, these modules are
//! `node::layers`.

// The copies of a learner's labs use the same switch, and nothing in `labs/` may depend on `solutions/`.
#[path = "../../../../labs/tools/formats/src/copy/chosen.rs"]
mod chosen;

pub use chosen::{Guard, Mistakes, REDIS_7_0, expand, names};

/// The set with which a node behaves as Redis 7.0 does: see [`REDIS_7_0`].
pub fn as_redis() -> Mistakes {
    Mistakes::named([REDIS_7_0]).expect("Redis makes one mistake in each region")
}

include!(concat!(env!("OUT_DIR"), "/layers.rs"));

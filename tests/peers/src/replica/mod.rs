//! The stages of the replica.

use crate::Stage;

/// The stages, in order.
pub const STAGES: &[Stage] = &[];

//! The stages of the sentinel.

use crate::Stage;

/// The stages, in order.
pub const STAGES: &[Stage] = &[];

//! The stages of the client.

use crate::Stage;

/// The stages, in order.
pub const STAGES: &[Stage] = &[];

//! The library of `cargo workbook`, which has only the log reader.

/// Merges the logs of Redis, Valkey and `ha-server` into one account of what happened.
pub mod log {
    pub use log_reader::*;

    /// The former name of [`Account`].
    #[deprecated(note = "use `Account`")]
    pub type Timeline = Account;
}

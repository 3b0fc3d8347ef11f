//! The engine's error type.

use std::fmt;

use core_types::Broken;

/// Why a run cannot start or continue.
#[derive(Debug)]
pub enum Error {
    /// The request or the act cannot be played. The text is one sentence for the reader.
    Invalid(String),
    /// The nodes have broken a rule of the simulator. In an experiment, this can be the expected outcome.
    Broken(Broken),
}

/// Creates an [`Error::Invalid`] from a format string.
macro_rules! invalid {
    ($($message:tt)*) => {
        $crate::error::Error::Invalid(format!($($message)*))
    };
}
pub(crate) use invalid;

impl From<Broken> for Error {
    fn from(broken: Broken) -> Error {
        Error::Broken(broken)
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Error::Invalid(message) => f.write_str(message),
            Error::Broken(broken) => broken.fmt(f),
        }
    }
}

impl std::error::Error for Error {}

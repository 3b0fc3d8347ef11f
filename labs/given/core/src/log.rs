use std::fmt;

/// The severity of a log line. The `loglevel` directive sets the lowest level that is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum LogLevel {
    /// Every detail, for a developer.
    Debug,
    /// Routine events, such as a new client connection.
    Verbose,
    /// Events that matter to an operator. The default.
    Notice,
    /// Something is wrong, or about to be.
    Warning,
}

impl LogLevel {
    /// The character that stands for the level in a log line (`serverLogRaw` in Redis's `server.c`).
    pub const fn mark(self) -> char {
        match self {
            LogLevel::Debug => '.',
            LogLevel::Verbose => '-',
            LogLevel::Notice => '*',
            LogLevel::Warning => '#',
        }
    }
}

impl fmt::Display for LogLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            LogLevel::Debug => "debug",
            LogLevel::Verbose => "verbose",
            LogLevel::Notice => "notice",
            LogLevel::Warning => "warning",
        })
    }
}

//! Configuration errors.

use std::fmt;

use solution_0::split_inline;

use super::{NAME, VERSION};
use crate::acl::UserError;
use crate::sentinel::{UNRESOLVED_HOST, failed_to_resolve};

/// How many characters of a line an error quotes.
const EXCERPT: usize = 300;

/// Why a configuration cannot be loaded. [`fmt::Display`] gives Redis's message.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum LoadError {
    /// One or more invalid lines. Redis prints the first one on standard error.
    Lines(Vec<WrongLine>),
    /// A file that cannot be read. Redis writes this error to the log.
    File {
        /// The file's path, as given.
        path: String,
        /// The system's error message.
        why: String,
    },
    /// An error in the ACL file. Redis writes this error to the log.
    Users(String),
}

/// An invalid line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct WrongLine {
    /// The included file that contains the line; empty for the main configuration file and for flags.
    pub file: String,
    /// The line number, from 1. Flags are numbered after the file, one line each.
    pub number: usize,
    /// The line, trimmed.
    pub text: String,
    /// The error message.
    pub why: String,
}

impl WrongLine {
    /// The host of `sentinel DIRECTIVE MASTER HOST …`, if that is what makes the line invalid.
    fn unresolved_host(&self) -> Option<String> {
        let words = split_inline(self.text.as_bytes()).ok().filter(|_| self.why == UNRESOLVED_HOST)?;
        Some(String::from_utf8_lossy(words.as_args().get(3)?).into_owned())
    }
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoadError::Lines(lines) => {
                for host in lines.iter().filter_map(WrongLine::unresolved_host) {
                    writeln!(f, "{}", failed_to_resolve(&host))?;
                }
                write!(f, "\n*** FATAL CONFIG FILE ERROR ({NAME} {VERSION}) ***")?;
                for WrongLine { file, number, text, why } in lines {
                    let file = if file.is_empty() { "the configuration file" } else { file };
                    let (text, why) = (excerpt(text), excerpt(why));
                    write!(f, "\nReading {file}, at line {number}\n>>> '{text}'\n{why}")?;
                }
                Ok(())
            }
            LoadError::File { path, why } => write!(f, "Fatal error, can't open config file '{path}': {why}"),
            LoadError::Users(why) => write!(f, "Aborting Redis startup because of ACL errors: {why}"),
        }
    }
}

impl std::error::Error for LoadError {}

/// Why the value of a directive is invalid. [`fmt::Display`] gives the message of Redis's `config.c`.
#[derive(Debug)]
pub(crate) enum ValueError {
    ArgumentCount,
    NotYesOrNo,
    NotAnInteger,
    NotAMemoryValue,
    OutOfRange {
        min: i64,
        max: i64,
    },
    NotOneOf(Vec<&'static str>),
    User(UserError),
    /// Only a newer server supports this setting. Holds the directive and its value.
    Newer(String),
    /// The value breaks a rule that is specific to this directive. Holds the message.
    Rule(&'static str),
}

impl ValueError {
    pub(super) fn newer(directive: &str, value: &str) -> ValueError {
        ValueError::Newer(format!("{directive} {value}"))
    }
}

impl From<&'static str> for ValueError {
    fn from(message: &'static str) -> ValueError {
        ValueError::Rule(message)
    }
}

impl fmt::Display for ValueError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ValueError::ArgumentCount => f.write_str("wrong number of arguments"),
            ValueError::NotYesOrNo => f.write_str("argument must be 'yes' or 'no'"),
            ValueError::NotAnInteger => f.write_str("argument couldn't be parsed into an integer"),
            ValueError::NotAMemoryValue => f.write_str("argument must be a memory value"),
            ValueError::OutOfRange { min, max } => {
                write!(f, "argument must be between {min} and {max} inclusive")
            }
            ValueError::NotOneOf(words) => {
                write!(f, "argument(s) must be one of the following: {}", words.join(", "))
            }
            ValueError::User(error) => write!(f, "{error}"),
            ValueError::Newer(setting) => {
                write!(f, "'{setting}' is a setting of a newer server, which {NAME} does not support")
            }
            ValueError::Rule(message) => f.write_str(message),
        }
    }
}

/// Shortens a line and escapes its control characters, so that it is safe to print in a terminal.
pub fn excerpt(line: &str) -> String {
    let mut shown = String::new();
    for (index, ch) in line.chars().enumerate() {
        match ch {
            _ if index == EXCERPT => return shown + "…",
            _ if ch.is_control() && ch != '\t' => shown.extend(ch.escape_default()),
            _ => shown.push(ch),
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use crate::config::{Config, Source};

    fn error_of(read: impl Fn(&str) -> Vec<u8>) -> String {
        let mut read = |source: Source<'_>| match source {
            Source::File(path) => Ok(read(path)),
            Source::Stdin => Ok(Vec::new()),
        };
        let error = Config::from_args(&["0"], &mut read).unwrap_err().to_string();
        assert!(error.lines().count() < 70 && error.len() < 10_000, "{error}");
        error
    }

    #[test]
    fn include_loops_and_too_many_includes_are_rejected() {
        assert!(error_of(|_| b"include *.conf\n".repeat(3)).contains("include each other without end"));
        let tree = |path: &str| match path.parse::<u8>().unwrap() {
            15 => Vec::new(),
            level => format!("include {}\n", level + 1).repeat(10).into_bytes(),
        };
        assert!(error_of(tree).ends_with("More than 10000 files are included"));
    }

    #[test]
    fn a_non_config_file_gets_a_short_printable_error() {
        let binary = error_of(|_| b"REDIS0010\xfa\x1b[2J\x06\n".repeat(1000));
        assert!(binary.ends_with("not a configuration file") && !binary.contains('\x1b'), "{binary}");
        assert!(error_of(|_| b"some prose\n".repeat(1000)).ends_with("the rest was not read"));
        assert!(error_of(|_| b"x".repeat(1 << 20)).contains("xxx…'"));
        assert!(error_of(|_| b"databases 2000000000".to_vec()).contains("between 1 and 1048576"));
    }
}

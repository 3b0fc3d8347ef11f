//! Reads the report of a server that has refused its configuration.
//!
//! The server has not opened its log yet, so it prints these lines without a time, and exits. The two in the
//! middle are missing if the error is about several directives:
//!
//! ```text
//! *** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***
//! Reading the configuration file, at line 4
//! >>> 'repl-compression no'
//! Bad directive or wrong number of arguments
//! ```

use std::collections::{BTreeMap, BTreeSet};

use super::line_prefixes;

const HEADING: &str = "*** FATAL CONFIG FILE ERROR";

/// These limit the memory: the number of different errors, and of the logs that are named for each.
const MAX_ERRORS: usize = 30;
const MAX_LOGS: usize = 1000;

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ConfigError {
    /// The report's last line, unless it is cut off.
    pub(crate) reason: Option<String>,
    /// The name of the directive. Its value is not kept, because it may be a password.
    pub(crate) directive: Option<String>,
}

/// A report whose last line has not been read yet.
#[derive(Debug)]
struct Report {
    /// What a collector has put before each line: its length, and the name in it.
    prefix_length: usize,
    label: Option<String>,
    path: String,
    error: ConfigError,
}

#[derive(Debug, Default)]
pub(crate) struct ConfigErrors {
    /// Each error, with the labels or the paths of the logs that have it.
    pub(crate) found: BTreeMap<ConfigError, BTreeSet<String>>,
    /// There can be several, because the lines of different containers can alternate.
    open: Vec<Report>,
}

impl ConfigErrors {
    /// Whether a line with this message may belong to a report.
    pub(crate) fn may_take(&self, message: &str) -> bool {
        !self.open.is_empty() || message.starts_with(HEADING)
    }

    /// Reads a line that does not have a server's usual form. Returns whether it belongs to a report.
    pub(crate) fn take(&mut self, text: &str, path: &str) -> bool {
        if let Some((prefix, _)) = text.split_once(HEADING) {
            let label = line_prefixes::label(prefix);
            self.close(label);
            if self.open.len() < MAX_ERRORS {
                self.open.push(Report {
                    prefix_length: prefix.len(),
                    label: label.map(str::to_owned),
                    path: path.to_owned(),
                    error: ConfigError::default(),
                });
            }
            return true;
        }

        for report in &mut self.open {
            // An empty line has lost the space at the end of its prefix, so it is shorter than that.
            let (prefix, message) = text.split_at_checked(report.prefix_length).unwrap_or((text, ""));
            let label = line_prefixes::label(prefix);
            if label != report.label.as_deref() {
                continue;
            }
            if let Some(line) = message.strip_prefix(">>> '") {
                report.error.directive = line.split([' ', '\'']).next().map(str::to_owned);
            } else if !message.starts_with("Reading the configuration file") {
                report.error.reason = (!message.is_empty()).then(|| message.to_owned());
                self.close(label);
            }
            return true;
        }
        false
    }

    /// Ends the report in the log with this label, if it has one.
    pub(crate) fn close(&mut self, label: Option<&str>) {
        if let Some(index) = self.open.iter().position(|report| report.label.as_deref() == label) {
            let report = self.open.swap_remove(index);
            self.record(report);
        }
    }

    /// Ends the reports that the end of a file has cut off.
    pub(crate) fn close_all(&mut self) {
        while let Some(report) = self.open.pop() {
            self.record(report);
        }
    }

    fn record(&mut self, report: Report) {
        if self.found.len() < MAX_ERRORS || self.found.contains_key(&report.error) {
            let names = self.found.entry(report.error).or_default();
            if names.len() < MAX_LOGS {
                names.insert(report.label.unwrap_or(report.path));
            }
        }
    }
}

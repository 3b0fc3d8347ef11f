//! Reads logs as streams, and keeps the lines that matter. Memory does not grow with the routine lines.

use std::collections::BTreeMap;
use std::io::{self, BufRead, Read};

use super::line::{self, Line, Role};
use super::messages::{self, Kind, Rule};
use super::timestamp::{self, Timestamp};
use super::{Timeline, line_prefixes};

/// The rest of a longer line is skipped. Redis logs at most 1 KB in a line, and a collector adds its fields.
const MAX_LINE: u64 = 64 * 1024;

/// The number of lines, and of their bytes, at which the older half is dropped.
const MAX_ENTRIES: usize = 60_000;
const MAX_BYTES: usize = 16 << 20;

/// A repeated line is counted instead of stored if it follows within this many milliseconds.
const REPEAT_WINDOW: i64 = 90_000;

/// A server process, as far as its lines tell it from others.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Process {
    /// The index of its file.
    pub(super) file: usize,
    /// The name that a prefix or a heading gives it.
    pub(super) label: Option<String>,
    pub(super) is_sentinel: bool,
    pub(super) pid: String,
}

/// A line that is kept.
#[derive(Clone, Debug)]
pub(super) struct Entry {
    /// The index of its process.
    pub(super) process: usize,
    pub(super) timestamp: Timestamp,
    pub(super) role: Role,
    /// `None` for a routine line.
    pub(super) rule: Option<&'static Rule>,
    /// The server's own text, and the index at which its message begins.
    pub(super) text: Box<str>,
    message_start: usize,
    /// How often the line was logged, and the milliseconds from the first time to the last.
    pub(super) count: u64,
    pub(super) span: i64,
}

impl Entry {
    pub(super) fn message(&self) -> &str {
        messages::bare(&self.text[self.message_start..])
    }

    pub(super) fn kind(&self) -> Option<Kind> {
        self.rule.map(|rule| rule.1)
    }
}

/// How many lines were read, and what became of them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Counts {
    pub(super) read: u64,
    pub(super) unreadable: u64,
    /// Lines that matter, but were dropped to limit the memory.
    pub(super) dropped: u64,
}

/// Collects the lines of several logs for a [`Timeline`].
#[derive(Debug, Default)]
pub struct Reader {
    pub(super) files: Vec<String>,
    pub(super) processes: Vec<Process>,
    pub(super) entries: Vec<Entry>,
    pub(super) counts: Counts,
    pub(super) keeps_routine: bool,
    indices: BTreeMap<Process, usize>,
    /// For each process, the entries that a repetition would extend.
    runs: BTreeMap<usize, BTreeMap<Kind, usize>>,
    bytes: usize,
    /// The file that `tail` has last named.
    heading: Option<String>,
}

impl Reader {
    /// A reader that also keeps routine lines, while they fit, so that they can be printed.
    pub fn with_routine_lines() -> Reader {
        Reader { keeps_routine: true, ..Reader::default() }
    }

    /// Reads one log. `path` names its node, unless the lines have names of their own.
    ///
    /// # Errors
    /// If the input cannot be read. Text that is not a log is only counted.
    pub fn read(&mut self, path: &str, mut input: impl BufRead) -> io::Result<()> {
        self.files.push(line::printable(path));
        self.heading = None;
        let mut bytes = Vec::new();
        while input.by_ref().take(MAX_LINE).read_until(b'\n', &mut bytes)? > 0 {
            if bytes.pop_if(|last| *last == b'\n').is_none() {
                input.skip_until(b'\n')?;
            }
            match str::from_utf8(&bytes) {
                Ok(text) if self.is_routine(text) => self.counts.read += 1,
                _ => self.add(&String::from_utf8_lossy(&bytes)),
            }
            bytes.clear();
        }
        Ok(())
    }

    /// Merges the logs.
    pub fn finish(self) -> Timeline {
        Timeline::new(self)
    }

    /// The fast path for nearly all lines of a large log. Colours or JSON's escapes could hide a message.
    fn is_routine(&self, text: &str) -> bool {
        let is_plain = |message: &str| {
            let bytes = message.as_bytes();
            let is_escaped = bytes.contains(&b'\\') && (message.starts_with('\\') || message.contains("\\u"));
            !is_escaped && !bytes.contains(&0x1b)
        };
        let message = || line_prefixes::valkey_message(text).or_else(|| Some(line::parse(text)?.message));
        !self.keeps_routine
            && message().is_some_and(|message| is_plain(message) && messages::recognise(message).is_none())
    }

    fn add(&mut self, text: &str) {
        let text = line::printable(text);
        let text = line_prefixes::unwrap_json(&text).map_or(text, |inner| line::printable(&inner));
        let line = line::parse(&text);
        match line.and_then(|line| Some((line, Timestamp::parse(line.timestamp)?))) {
            Some((line, timestamp)) => {
                self.counts.read += 1;
                self.keep(&text, &line, timestamp);
            }
            None if line::is_from_signal_handler(&text) => self.counts.read += 1,
            // Compose also puts its prefix before an empty line.
            None if text.is_empty() || text.ends_with('|') => {}
            None => match line_prefixes::tail_heading(&text) {
                Some(name) => self.heading = Some(name.to_owned()),
                None => self.counts.unreadable += 1,
            },
        }
    }

    fn keep(&mut self, text: &str, line: &Line<'_>, timestamp: Timestamp) {
        let rule = messages::recognise(messages::bare(line.message)).map(|(rule, _)| rule);
        let rule = rule.filter(|_| line.role != Role::Child);
        if rule.is_none() && !self.keeps_routine {
            return;
        }
        let process = self.process_of(line);
        let own = text[line.prefix.len()..].trim_end_matches('"');
        let message_start = own.len().saturating_sub(line.message.trim_end_matches('"').len());
        let entry = Entry {
            process,
            timestamp,
            role: line.role,
            rule,
            text: own.into(),
            message_start,
            count: 1,
            span: 0,
        };
        if !self.extends_run(&entry) {
            self.bytes += entry.text.len();
            self.entries.push(entry);
        }
        if self.entries.len() >= MAX_ENTRIES || self.bytes >= MAX_BYTES {
            self.make_room();
        }
    }

    fn process_of(&mut self, line: &Line<'_>) -> usize {
        let process = Process {
            file: self.files.len() - 1,
            label: self.heading.as_deref().or_else(|| line_prefixes::label(line)).map(str::to_owned),
            is_sentinel: line.role == Role::Sentinel,
            pid: line.pid.to_owned(),
        };
        *self.indices.entry(process).or_insert_with_key(|process| {
            self.processes.push(process.clone());
            self.processes.len() - 1
        })
    }

    /// Counts a line that only repeats an earlier one, such as a failed connection once a second. Any other
    /// message of the process ends its runs. This works in both directions of time.
    fn extends_run(&mut self, entry: &Entry) -> bool {
        let Some(kind) = entry.kind().filter(|_| !self.keeps_routine) else { return false };
        let runs = self.runs.entry(entry.process).or_default();
        if let Some(first) = runs.get(&kind).map(|index| &mut self.entries[*index]) {
            let [start, time] = timestamp::wall_times(&[first.timestamp, entry.timestamp])[..] else {
                return false;
            };
            let offset = time - start;
            if first.message() == entry.message()
                && (-REPEAT_WINDOW..=first.span + REPEAT_WINDOW).contains(&offset)
            {
                first.count += 1;
                first.span = first.span.max(offset) - offset.min(0);
                if offset < 0 {
                    (first.timestamp, first.text) = (entry.timestamp, entry.text.clone());
                    first.message_start = entry.message_start;
                }
                return true;
            }
            runs.clear();
        }
        if kind.repeats() {
            runs.insert(kind, self.entries.len());
        } else {
            runs.clear();
        }
        false
    }

    /// Drops the routine lines, or if there are none, the older half of the others.
    fn make_room(&mut self) {
        if std::mem::take(&mut self.keeps_routine) {
            self.entries.retain(|entry| entry.rule.is_some());
        } else {
            let times =
                timestamp::wall_times(&Vec::from_iter(self.entries.iter().map(|entry| entry.timestamp)));
            let mut order = Vec::from_iter(times.iter().copied().zip(0..));
            let middle: (i64, usize) = *order.select_nth_unstable(times.len() / 2).1;
            let mut keys = times.into_iter().zip(0..);
            self.entries.retain(|_| keys.next() >= Some(middle));
            self.counts.dropped += (order.len() - self.entries.len()) as u64;
        }
        self.bytes = self.entries.iter().map(|entry| entry.text.len()).sum();
        self.runs.clear();
        // Forget the processes of the dropped lines, because each snapshot's child is one.
        let processes = std::mem::take(&mut self.processes);
        self.indices.clear();
        for entry in &mut self.entries {
            entry.process =
                *self.indices.entry(processes[entry.process].clone()).or_insert_with_key(|process| {
                    self.processes.push(process.clone());
                    self.processes.len() - 1
                });
        }
    }
}

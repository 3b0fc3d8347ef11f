//! Reads logs as streams, and keeps the lines that matter. Memory does not grow with the routine lines.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, BufReader, Read};

use encoding_rs_io::DecodeReaderBytes;

use super::config_errors::ConfigErrors;
use super::entry::{Counts, Entry, File, Process};
use super::event::Event;
use super::line::{self, Line, Role};
use super::repeats::Repeats;
use super::timestamp::{self, Timestamp};
use super::{line_prefixes, messages};

/// The rest of a longer line is skipped. Redis logs at most 1 KB in a line, and a collector adds its fields.
const MAX_LINE: u64 = 64 * 1024;

/// A file is refused if this many bytes of binary data, or of NULs, precede its first log line. NULs have a
/// higher limit, because a crash can leave a run of them in a log.
const MAX_BINARY: usize = 1 << 20;
const MAX_NULS: usize = 64 << 20;

/// The number of lines, and of their bytes, at which the older half is dropped.
const MAX_ENTRIES: usize = 40_000;
const MAX_BYTES: usize = 8 << 20;

/// The name of the log with the reader's own actions. Its messages begin with `You: `.
pub const YOU: &str = "you";

/// Collects the lines of several logs for an [`Account`](crate::Account).
#[derive(Debug, Default)]
pub struct Reader {
    pub(crate) files: Vec<File>,
    pub(crate) processes: Vec<Process>,
    pub(crate) entries: Vec<Entry>,
    pub(crate) counts: Counts,
    pub(crate) config_errors: ConfigErrors,
    pub(crate) keeps_routine: bool,
    indices: BTreeMap<Process, usize>,
    repeats: Repeats,
    bytes: usize,
    /// The file that `tail` has last named.
    heading: Option<String>,
    /// Whether this file has a crash report, most of whose lines do not have the usual form.
    has_crash_report: bool,
}

impl Reader {
    /// A reader that also keeps routine lines, while they fit, so that they can be printed.
    pub fn with_routine_lines() -> Reader {
        Reader { keeps_routine: true, ..Reader::default() }
    }

    /// Reads one log, in UTF-8 or in UTF-16 with a byte order mark. `path` names its node, unless the lines
    /// have names of their own.
    ///
    /// # Errors
    /// If the input cannot be read, or is binary data. Text that is not a log is only counted.
    pub fn read(&mut self, path: &str, input: impl Read) -> io::Result<()> {
        let mut input = BufReader::new(DecodeReaderBytes::new(input));
        self.files.push(File { path: line::printable(path), has_notices: false });
        self.has_crash_report = false;
        self.heading = None;
        self.repeats = Repeats::default();
        let earlier_lines = self.counts.read;
        let (mut bytes, mut binary, mut nuls, mut is_line_start) = (Vec::new(), 0, 0, true);
        loop {
            let has_lines = self.counts.read > earlier_lines;
            if !has_lines && (binary > MAX_BINARY || nuls > MAX_NULS) {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "it is binary data, not a log"));
            }
            let run = leading_nuls(input.fill_buf()?);
            if run > 0 {
                input.consume(run);
                nuls += run;
                continue;
            }

            bytes.clear();
            if input.by_ref().take(MAX_LINE).read_until(b'\n', &mut bytes)? == 0 {
                self.config_errors.close_all();
                return Ok(());
            }
            if !has_lines && is_binary(&bytes) {
                binary += bytes.len();
            }
            // A run of NULs also ends a line that a crash has cut off.
            let is_line_end = bytes.pop_if(|last| *last == b'\n').is_some() || bytes.ends_with(&[0; 4]);
            if std::mem::replace(&mut is_line_start, is_line_end) {
                match str::from_utf8(&bytes) {
                    Ok(text) if self.skips(text) => self.counts.read += 1,
                    _ => self.add(&String::from_utf8_lossy(&bytes)),
                }
            }
        }
    }

    /// Finds the sentinels among the processes whose lines have no role. They log a sentinel's events, and
    /// none of a data node's.
    pub(crate) fn identify_sentinels(&mut self) {
        let (mut sentinels, mut data_nodes) = (BTreeSet::new(), BTreeSet::new());
        for entry in self.entries.iter().filter(|entry| entry.role == Role::Unknown) {
            match entry.event {
                Event::Sentinel(_) => sentinels.insert(entry.process),
                Event::Master(_) | Event::Replica(_) | Event::Cluster(_) => data_nodes.insert(entry.process),
                _ => entry.message().starts_with("Sentinel ") && sentinels.insert(entry.process),
            };
        }
        let sentinels = &sentinels - &data_nodes;
        for entry in self.entries.iter_mut().filter(|entry| sentinels.contains(&entry.process)) {
            entry.role = Role::Sentinel;
            self.processes[entry.process].is_sentinel = true;
        }
    }

    /// The fast path for nearly all lines of a large log: those that are routine.
    fn skips(&mut self, text: &str) -> bool {
        let plain = || line::parse(text).map(|line| (line.message, line.is_warning));
        let Some((message, is_warning)) = line_prefixes::valkey_message(text).or_else(plain) else {
            return false;
        };
        self.note_level(is_warning);
        !self.keeps_routine && is_routine(message, is_warning) && !self.config_errors.may_take(message)
    }

    fn note_level(&mut self, is_warning: bool) {
        if let Some(file) = self.files.last_mut() {
            file.has_notices |= !is_warning;
        }
    }

    fn add(&mut self, text: &str) {
        let text = line::printable(text);
        let text = line_prefixes::unwrap_json(&text).map_or(text, |inner| line::printable(&inner));
        let text = line_prefixes::with_line_as_last_field(&text).unwrap_or(text);
        let line = line::parse(&text);
        if self.takes_config_error(&text, line.as_ref()) {
            self.counts.read += 1;
            return;
        }
        match line.and_then(|line| Some((line, Timestamp::parse(line.timestamp)?))) {
            Some((line, timestamp)) => {
                self.counts.read += 1;
                self.note_level(line.is_warning);
                self.keep(&text, &line, timestamp);
            }
            None if line::is_from_signal_handler(&text) => self.counts.read += 1,
            None if text.contains(" BUG REPORT START") => self.has_crash_report = true,
            // Compose also puts its prefix before an empty line.
            None if text.is_empty() || text.ends_with('|') => {}
            None => match line_prefixes::tail_heading(&text) {
                Some(name) => {
                    self.heading = Some(name.to_owned());
                    self.repeats = Repeats::default();
                }
                None if self.has_crash_report => {}
                None => self.counts.unreadable += 1,
            },
        }
    }

    fn takes_config_error(&mut self, text: &str, line: Option<&Line<'_>>) -> bool {
        // The journal gives whatever a server prints the form of a line from syslog.
        let is_from_journal =
            |line: &Line<'_>| text.strip_suffix(line.message).is_some_and(|head| head.ends_with("]: "));
        if let Some(line) = line.filter(|line| !is_from_journal(line)) {
            self.config_errors.close(line_prefixes::label(line.prefix));
            return false;
        }
        let path = self.heading.as_deref().unwrap_or(&self.files[self.files.len() - 1].path);
        self.config_errors.take(text, path)
    }

    fn keep(&mut self, text: &str, line: &Line<'_>, timestamp: Timestamp) {
        let event = messages::recognise(messages::bare(line.message), line.is_warning);
        // A child repeats some of its parent's messages, but only the child knows why it has failed.
        let event = event.filter(|_| line.role != Role::Child || line.is_warning);
        if event.is_none() && !self.keeps_routine {
            return;
        }
        let (process, event) = (self.process_of(line), event.unwrap_or(Event::Routine));
        let own = text[line.prefix.len()..].trim_end_matches('"');
        let message_start = own.len().saturating_sub(line.message.trim_end_matches('"').len());
        let entry = Entry {
            process,
            timestamp,
            role: line.role,
            event,
            text: own.into(),
            message_start,
            count: 1,
            span: 0,
        };
        if self.keeps_routine || !self.repeats.count(&entry, &mut self.entries) {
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
            label: self.heading.as_deref().or_else(|| line_prefixes::label(line.prefix)).map(str::to_owned),
            is_sentinel: line.role == Role::Sentinel,
            pid: if line.role == Role::Child { String::new() } else { line.pid.to_owned() },
        };
        self.index_of(process)
    }

    fn index_of(&mut self, process: Process) -> usize {
        *self.indices.entry(process).or_insert_with_key(|process| {
            self.processes.push(process.clone());
            self.processes.len() - 1
        })
    }

    /// Drops the routine lines, or if there are none, the older half of the others. If most lines are
    /// warnings, it drops only those, because they must not displace a failover.
    fn make_room(&mut self) {
        if std::mem::take(&mut self.keeps_routine) {
            self.entries.retain(|entry| entry.event != Event::Routine);
        } else {
            let is_warning = |entry: &Entry| entry.event == Event::Warning;
            let warnings = self.entries.iter().filter(|entry| is_warning(entry)).count();
            let is_flood = warnings > self.entries.len() / 2;
            let times =
                timestamp::wall_times(&Vec::from_iter(self.entries.iter().map(|entry| entry.timestamp)));

            let mut order: Vec<_> = times.iter().copied().zip(0..).collect();
            order.retain(|(_, index): &(i64, usize)| !is_flood || is_warning(&self.entries[*index]));
            let half = order.len() / 2;
            let middle = *order.select_nth_unstable(half).1;
            let mut keys = times.into_iter().zip(0..);
            self.entries.retain(|entry| keys.next() >= Some(middle) || (is_flood && !is_warning(entry)));
            self.counts.dropped += half as u64;
        }
        self.bytes = self.entries.iter().map(|entry| entry.text.len()).sum();
        self.repeats = Repeats::default();
        // Forget the processes of the dropped lines, because a crash loop has many.
        let processes = std::mem::take(&mut self.processes);
        self.indices.clear();
        for index in 0..self.entries.len() {
            self.entries[index].process = self.index_of(processes[self.entries[index].process].clone());
        }
    }
}

/// The number of NULs at the start. It compares whole blocks, because `cargo workbook` is not optimised.
fn leading_nuls(bytes: &[u8]) -> usize {
    const BLOCK: [u8; 4096] = [0; 4096];
    if bytes.first() != Some(&0) {
        return 0;
    }
    let blocks = bytes.chunks(BLOCK.len()).take_while(|block| *block == BLOCK).count() * BLOCK.len();
    blocks + bytes[blocks..].iter().take_while(|byte| **byte == 0).count()
}

/// Whether a line has bytes that are unusual in text.
fn is_binary(line: &[u8]) -> bool {
    line.ends_with(&[0; 4]) || line.iter().any(|byte| matches!(byte, 1..=6 | 14..=26 | 0xff))
}

/// Whether a raw message needs no closer look. Colours or JSON's escapes could hide another one in it.
fn is_routine(message: &str, is_warning: bool) -> bool {
    let bytes = message.as_bytes();
    let is_escaped = bytes.contains(&b'\\') && (message.starts_with('\\') || message.contains("\\u"));
    !is_escaped && !bytes.contains(&0x1b) && messages::recognise(message, is_warning).is_none()
}

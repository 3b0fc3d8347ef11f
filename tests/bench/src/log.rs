//! The time and memory that `cargo workbook cluster log` needs for a large log.
//!
//! The log is that of a busy server with `loglevel verbose`, and has one incident in the middle. For
//! comparison, a plain pass only splits the same file into lines. The file has just been written, so both
//! usually read it from the page cache.

use std::fmt::Write as _;
use std::fs::File;
use std::io::{BufRead, BufReader, BufWriter, Write};
use std::path::Path;

use anyhow::{Context, Result, ensure};
use chrono::DateTime;
use clap::Args;
use log_reader::{Layout, Reader};
use system::wait;

use crate::measure::{in_turn, median, peak_resident};

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// The size of the log, which is written to the temporary directory.
    #[arg(long, default_value_t = 1000)]
    megabytes: usize,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 3)]
    rounds: usize,
}

/// The lines of one second, each with its role. The role `C` is the child that writes a snapshot.
const ROUTINE: [(char, &str); 9] = [
    ('M', "- Accepted 10.0.0.7:51834"),
    ('M', "- DB 0: 1048576 keys (0 volatile) in 1048576 slots HT."),
    ('M', "- Client closed connection id=7 addr=10.0.0.7:51834 laddr=10.0.0.1:6379 fd=8 name= age=0 idle=0"),
    ('M', "* 10000 changes in 60 seconds. Saving..."),
    ('M', "* Background saving started by pid 4711"),
    ('C', "* DB saved on disk"),
    ('C', "* Fork CoW for RDB: current 2 MB, peak 2 MB, average 1 MB"),
    ('M', "* Background saving terminated with success"),
    ('M', "- Accepted 10.0.0.8:40112"),
];

/// The node is promoted, and its former master returns with 69 bytes that it never got.
const INCIDENT: [&str; 5] = [
    "* MASTER MODE enabled (user request from 'id=5 addr=10.0.0.9:40120')",
    "* Replica 10.0.0.2:6379 asks for synchronization",
    "* Partial resynchronization not accepted: Requested offset for second ID was 129, but I can reply up to 60",
    "* Starting BGSAVE for SYNC with target: replicas sockets",
    "* Synchronization with replica 10.0.0.2:6379 succeeded",
];

/// The Unix time of the first line.
const START: i64 = 1_700_000_000;

type Pass = fn(BufReader<File>) -> Result<()>;

/// Writes the log, reads it in both ways, and returns the table.
pub(crate) fn run(options: &Options) -> Result<String> {
    let file = tempfile::NamedTempFile::new()?;
    let lines = generate(file.path(), options.megabytes * 1_000_000)?;
    let found = in_turn(options.rounds, [plain_pass as Pass, account], |pass| {
        let input = BufReader::new(File::open(file.path())?);
        let start = wait::now();
        let peak = peak_resident(|| pass(input))?;
        Ok([start.elapsed().as_secs_f64(), peak])
    })?;
    let mut text =
        format!("{} MB in {lines} lines, medians of {} rounds\n\n", options.megabytes, options.rounds);
    text += "| what        | seconds | peak MiB |\n";
    text += "|-------------|--------:|---------:|\n";
    for (what, runs) in ["plain pass", "cluster log"].into_iter().zip(found) {
        let [seconds, peak] = [0, 1].map(|nth| median(&runs, |run| run[nth]));
        let _ = writeln!(text, "| {what:<11} | {seconds:>7.2} | {peak:>8.1} |");
    }
    Ok(text + "\nThe memory is that of the whole process.")
}

/// Writes a log of at least `size` bytes, and returns its number of lines.
fn generate(path: &Path, size: usize) -> Result<usize> {
    let mut file = BufWriter::new(File::create(path)?);
    let (mut second, mut bytes, mut lines) = (0, 0, 0);
    let mut incident = Some(INCIDENT.map(|message| ('M', message)));
    while bytes < size || incident.is_some() {
        let time = DateTime::from_timestamp(START + second, 0).context("the log is too long")?;
        let time = time.format("%d %b %Y %H:%M:%S%.3f").to_string();
        for (role, message) in
            ROUTINE.into_iter().chain(incident.take_if(|_| bytes >= size / 2).into_iter().flatten())
        {
            // Each snapshot has a new child, which the reader must not remember.
            let pid = if role == 'C' { 100 + second } else { 1 };
            let line = format!("{pid}:{role} {time} {message}\n");
            file.write_all(line.as_bytes())?;
            (bytes, lines) = (bytes + line.len(), lines + 1);
        }
        second += 1;
    }
    file.flush()?;
    Ok(lines)
}

fn plain_pass(mut input: BufReader<File>) -> Result<()> {
    let mut line = Vec::new();
    while input.read_until(b'\n', &mut line)? > 0 {
        std::hint::black_box(&mut line).clear();
    }
    Ok(())
}

fn account(input: BufReader<File>) -> Result<()> {
    let mut reader = Reader::default();
    reader.read("master.log", input)?;
    let report = reader.finish().report(Layout::default());
    ensure!(report.contains("discarded 69 bytes"), "the account lacks the incident:\n{report}");
    Ok(())
}

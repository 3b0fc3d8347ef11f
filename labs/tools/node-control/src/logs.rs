//! Finds and reads the nodes' logs: all at once for `cluster log`, or as they grow for `--watch` and drills.

pub(crate) mod action_log;

use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use flate2::bufread::MultiGzDecoder;
use formats::files;
use log_reader::{Account, Change, Layout, Reader, Seen, YOU};
use repository::Repo;

use crate::folders::{TEST_FOLDER, log_path, nodes_folder};
use crate::topology::{Node, Plan};

/// The line with which other commands point here.
pub const POINTER: &str = "To see what happened: cargo workbook cluster log";

const GZIP: [u8; 2] = [0x1f, 0x8b];

pub(crate) fn read_file(reader: &mut Reader, name: &str, path: &Path) -> Result<()> {
    let mut read = || -> io::Result<()> {
        let mut input: Box<dyn BufRead> = match path == Path::new("-") {
            true => Box::new(io::stdin().lock()),
            false => Box::new(BufReader::with_capacity(1 << 16, File::open(path)?)),
        };
        if input.fill_buf()?.starts_with(&GZIP) {
            input = Box::new(BufReader::new(MultiGzDecoder::new(input)));
        }
        reader.read(name, input)
    };
    read().with_context(|| format!("cannot read {}", name.escape_debug()))
}

pub(crate) fn read_own(repo: &Repo, logs: &[PathBuf], reader: &mut Reader) -> Result<()> {
    let actions = std::fs::read(action_log::path(repo)).unwrap_or_default();
    reader.read(YOU, &actions[..])?;
    logs.iter().try_for_each(|log| read_file(reader, &log.to_string_lossy(), log))
}

/// The logs of the nodes that were started last, and those that servers in scratch folders have written
/// since.
pub(crate) fn own_logs(repo: &Repo) -> Vec<PathBuf> {
    let planned = || Plan::load(repo).iter().flat_map(Plan::nodes).map(|node| node.name).collect();
    let names = action_log::beginning(repo).map_or_else(planned, |(_, names)| names);
    let mut logs = Vec::from_iter(names.iter().map(|name| nodes_folder(repo).join(format!("{name}.log"))));
    let is_log = |file: &PathBuf| file.extension().is_some_and(|ending| ending == "log");
    logs.extend(current_scratch_files(repo).into_iter().filter(is_log));
    logs.retain(|log| log.is_file());
    logs
}

/// The files in scratch folders that have changed since the current nodes or the current section began.
fn current_scratch_files(repo: &Repo) -> Vec<PathBuf> {
    let beginning = action_log::beginning(repo).filter(|_| std::env::var_os(TEST_FOLDER).is_none());
    let Some((began, _)) = beginning else { return Vec::new() };
    let entries = |folder: &Path| files::sorted_entries(folder).unwrap_or_default();
    let is_scratch = |folder: &PathBuf| {
        folder
            .file_name()
            .is_some_and(|name| name.to_string_lossy().starts_with(crate::folders::SCRATCH_PREFIX))
    };
    let is_current =
        |file: &PathBuf| file.metadata().and_then(|file| file.modified()).is_ok_and(|time| time > began);
    let folders = entries(&repo.path("target")).into_iter().filter(is_scratch);
    folders.flat_map(|folder| entries(&folder)).filter(is_current).collect()
}

/// Whether `ticket-server` has run in a scratch folder since then. Each start rewrites its lock file.
pub(crate) fn has_ticket_server_run(repo: &Repo) -> bool {
    let is_lock = |name: &str| name.starts_with("tickets-") && name.ends_with(".lock");
    current_scratch_files(repo).iter().filter_map(|file| file.file_name()?.to_str()).any(is_lock)
}

/// Whether this file has a line of Redis, Valkey or `ha-server`.
pub(crate) fn has_server_lines(log: &Path) -> bool {
    let mut reader = Reader::default();
    read_file(&mut reader, &log.to_string_lossy(), log).is_ok() && reader.finish().has_lines()
}

fn own_account(repo: &Repo, logs: &[PathBuf]) -> Option<Account> {
    let mut reader = Reader::default();
    read_own(repo, logs, &mut reader).ok().map(|()| reader.finish())
}

/// The title and the rows that `cluster log` shows for the nodes whose logs are in `folder`, in at most
/// `height` lines. The `bystanders` get no rows. `None` if the logs have no incident.
pub fn timeline(repo: &Repo, folder: &Path, bystanders: &[Node], height: usize) -> Option<String> {
    let repo = &Repo { nodes_folder: Some(folder.to_owned()), ..repo.clone() };
    let quiet = Vec::from_iter(bystanders.iter().map(|node| log_path(repo, &node.name)));
    let mut logs = own_logs(repo);
    logs.retain(|log| log.starts_with(folder) && !quiet.contains(log));

    let mut reader = Reader::default();
    read_own(repo, &logs, &mut reader).ok()?;
    // The start of a log has the node's port, by which the other logs' rows find its name.
    for log in quiet {
        let text = std::fs::read_to_string(&log).unwrap_or_default();
        let start = text.split_inclusive('\n').take_while(|line| !line.contains("Ready to accept"));
        reader.read(&log.to_string_lossy(), String::from_iter(start).as_bytes()).ok()?;
    }
    let account = Some(reader.finish()).filter(Account::has_lines)?;

    // A report ends with its conclusions, after an empty line. They take a varying share of its screen.
    let without_conclusions = |screen: usize| {
        let report = account.report(Layout { all: false, columns: terminal::columns(), rows: Some(screen) });
        report.rsplit_once("\n\n").map(|(rows, _)| rows.to_owned())
    };
    let fits = |rows: &String| rows.lines().count() <= height;
    (height..3 * height).rev().map_while(without_conclusions).find(fits).or_else(|| without_conclusions(0))
}

/// Whether the current nodes have logged a promotion or a demotion.
pub(crate) fn has_role_change(repo: &Repo) -> bool {
    own_account(repo, &own_logs(repo)).is_some_and(|account| account.has_role_change())
}

/// Reports what the current nodes log from now on.
pub struct Follower {
    pub(crate) began: i64,
    seen: Seen,
    /// The logs as they were last read, and their total length then.
    account: Option<Account>,
    length: u64,
}

impl Follower {
    /// Lines wait for this many milliseconds, because a later line may complete their row.
    const DELAY: i64 = 400;

    /// Follows the lines that are logged from now on.
    pub fn from_now() -> Follower {
        Follower { began: log_reader::now(), seen: Seen::default(), account: None, length: 0 }
    }

    /// The rows that are new since the last call.
    pub fn poll(&mut self, repo: &Repo) -> Vec<Change> {
        self.read_until(repo, log_reader::now() - Follower::DELAY)
    }

    /// Like [`Follower::poll`], but with the very latest lines too.
    pub fn flush(&mut self, repo: &Repo) -> Vec<Change> {
        self.read_until(repo, i64::MAX)
    }

    fn read_until(&mut self, repo: &Repo, until: i64) -> Vec<Change> {
        let logs = own_logs(repo);
        let files = logs.iter().cloned().chain([action_log::path(repo)]);
        let length = files.filter_map(|file| Some(file.metadata().ok()?.len())).sum();
        if std::mem::replace(&mut self.length, length) != length {
            self.account = own_account(repo, &logs);
        }
        self.account.iter().flat_map(|account| account.changes(self.began..until, &mut self.seen)).collect()
    }
}

//! `cargo workbook cluster log`: tells what happened, from the nodes' logs or from the named files.

use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use clap::Args;
use formats::files;
use log_reader::{Layout, Reader};
use repository::Repo;
use terminal::say;

use crate::{discovery, logs};

const TICKET_SERVER: &str =
    "ticket-server does not log its members' roles, so this command cannot tell what has happened to them.";

/// The options of `cluster log`.
#[derive(Args, Clone, Debug)]
pub struct Options {
    /// Logs of Redis, Valkey or ha-server, folders with them, or - for standard input (default: those of the
    /// current or last nodes)
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Show every incident, with all its rows
    #[arg(long)]
    all: bool,
    /// Print the merged original lines instead of the account
    #[arg(long)]
    lines: bool,
}

/// Prints the account. With files, this needs no workbook.
pub(crate) fn run(options: &Options) -> Result<()> {
    let mut reader = if options.lines { Reader::with_routine_lines() } else { Reader::default() };
    if options.files.is_empty() {
        let repo = Repo::find().context("name the log files, or - for standard input")?;
        let logs = logs::own_logs(&repo);
        if logs::has_ticket_server_run(&repo) {
            say!("  {TICKET_SERVER}");
            // A report on no server's lines would claim that they show no failure.
            if !logs.iter().any(|log| logs::has_server_lines(log)) {
                return Ok(());
            }
        }
        ensure!(
            !logs.is_empty(),
            "no node has run here yet, and no file is named.\n  {}",
            discovery::START_SOME
        );
        logs::read_own(&repo, &logs, &mut reader)?;
    }
    for path in &options.files {
        let files = if path.is_dir() { logs_in(path)? } else { vec![path.clone()] };
        files.iter().try_for_each(|file| logs::read_file(&mut reader, &file.to_string_lossy(), file))?;
    }
    let account = reader.finish();
    ensure!(
        account.has_lines(),
        "no line is from the log of Redis, Valkey or ha-server (lines read: {}). Such a line looks like this, \
         after any prefix:\n\n  1:M 02 Jan 2027 20:00:00.000 * Ready to accept connections\n\n\
         Valkey's logfmt and JSON work too.",
        account.unreadable_lines()
    );
    let layout = Layout { all: options.all, columns: terminal::columns(), rows: terminal::rows() };
    print!("{}", if options.lines { account.lines(options.all) } else { account.report(layout) });
    Ok(())
}

/// The files in and below a folder that are named like logs. Its other files may be a node's data.
fn logs_in(folder: &Path) -> Result<Vec<PathBuf>> {
    let (mut folders, mut logs) = (vec![folder.to_owned()], Vec::new());
    while let Some(folder) = folders.pop() {
        for path in files::sorted_entries(&folder)? {
            let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
            let is_log =
                name.split(['.', '-']).skip(1).any(|part| ["log", "txt", "json", "out"].contains(&part));
            if path.is_dir() && !path.is_symlink() && !name.starts_with('.') {
                folders.push(path);
            } else if is_log && path.is_file() {
                logs.push(path);
            }
        }
    }
    ensure!(
        !logs.is_empty(),
        "{} has no file with .log, .txt, .json or .out in its name. Name the files instead.",
        folder.to_string_lossy().escape_debug()
    );
    logs.sort();
    Ok(logs)
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use super::*;

    #[test]
    fn a_folder_stands_for_the_logs_below_it_and_not_for_a_nodes_data() {
        let folder = tempfile::tempdir().unwrap();
        assert!(logs_in(folder.path()).unwrap_err().to_string().contains("Name the files instead"));

        let logs = ["a/redis.log", "a/redis.log.1.gz", "b/redis.log-20270103", "pod.txt"];
        for name in logs.into_iter().chain(["a/dump.rdb", "a/nodes.conf", ".git/x.log"]) {
            let path = folder.path().join(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            File::create(path).unwrap();
        }
        assert_eq!(logs_in(folder.path()).unwrap(), logs.map(|name| folder.path().join(name)));
    }
}

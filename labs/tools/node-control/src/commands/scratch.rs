//! `eval "$(cargo workbook scratch NAME)"`: prepares a terminal for a section, whatever ran before.
//!
//! A program cannot change its shell's directory or PATH, so this one prints the commands that do.

mod pages;
pub(super) mod restart;
mod setup;

use std::io::{self, ErrorKind, IsTerminal, Write};
use std::os::fd::AsFd;
use std::path::{Path, PathBuf};
use std::{env, fs};

use anyhow::{Context, Result, bail, ensure};
use lessons::sessions::Group;
use repository::Repo;
use terminal::say;

use crate::discovery::{self, scratch_servers};
use crate::folders::SCRATCH_PREFIX;
use crate::lifecycle::{self, copies, storage};
use crate::logs::action_log;
use crate::topology::{Node, Plan, Shape};
use crate::{locks, ports, process, programs, shell, status};

/// Prints the commands for the shell. `section` names a group of blocks, whose set-up is run first. With
/// `keep`, the commands only set PATH, and nothing is stopped.
pub(super) fn scratch(repo: &Repo, section: Option<&str>, keep: bool) -> Result<()> {
    let argument = section.map(shell::quote).or_else(|| keep.then(|| "--keep".into()));
    ensure!(
        !io::stdout().is_terminal(),
        "this command prints code for your shell to run. Type it like this:\n\n    eval \"$(cargo workbook scratch{})\"\n",
        argument.map_or_else(String::new, |argument| format!(" {argument}"))
    );
    let group = section.map(|name| pages::find(repo, name)).transpose()?;
    group.iter().try_for_each(pages::require_programs)?;
    let work = || prepare(repo, group.as_ref(), keep).inspect(|_| warn_about_passwords());
    let code = with_stdout_on_stderr(work).context("cannot redirect standard output")??;
    println!("{code}");
    Ok(())
}

/// Does everything that needs no help from the shell, and returns the commands for the rest.
fn prepare(repo: &Repo, group: Option<&Group>, keep: bool) -> Result<String> {
    let search_path = search_path(repo)?;
    let export = format!("export PATH={}", quoted(&search_path)?);
    // This also waits for a `start` that serves the book already, but has not started its nodes yet.
    let _lock = locks::nodes(repo)?;
    ensure!(
        keep || !locks::is_drill_running(repo),
        "a drill is running, so nothing was stopped. Wait until `cargo workbook drill` ends, or press Ctrl-C in \
         its terminal. Then run this line again"
    );
    programs::build_reference(repo)?;
    if keep {
        print!("{}", status::scratch_folders(repo, &discovery::servers(repo)));
        return Ok(export);
    }
    copies::copy_before_deleting(repo)?;
    scratch_servers::stop(repo)?;
    stop_nodes(repo);
    check_ports(repo, group)?;
    // Choose the folder last, because a server may save a snapshot when it stops.
    let folder = empty_folder(repo)?;
    action_log::begin(repo, &[]);
    let name = folder.strip_prefix(&repo.root)?.display();
    match group.map(pages::setup).transpose()?.filter(|steps| !steps.is_empty()) {
        Some(steps) => {
            say!("  Setting up the section in {name} …");
            setup::run(&steps, &folder, &search_path)?;
            restart::remember(repo, &folder, &steps)?;
            say!("  You are in {name}. To return: cd ../..");
        }
        None => say!("  You are in {name}, an empty folder. To return: cd ../.."),
    }
    Ok(format!("cd {} && {export}", quoted(&folder)?))
}

/// The set-up runs without the reader's password, but the commands that the reader types would send it. The
/// variable is left as it is, because the reader may still need it for other servers.
fn warn_about_passwords() {
    for name in process::PASSWORD_VARIABLES.into_iter().filter(|name| env::var_os(name).is_some()) {
        say!(
            "\nwarning: {name} is set, so clients may send that password to the book's servers, and report \
             \"AUTH failed\". To remove it from this terminal:\n\n      unset {name}\n\n  In fish: set -e {name}"
        );
    }
}

/// Fails if a port of the group is taken. Without a group, it is unknown which ports the reader will need, so
/// this only warns about those of `cluster up` and of all pages.
fn check_ports(repo: &Repo, group: Option<&Group>) -> Result<()> {
    if let Some(group) = group {
        return ports::taken(repo, &Vec::from_iter(group.ports())).map_or(Ok(()), |message| bail!(message));
    }
    let nodes = Plan { shape: Shape::Cluster, ..Plan::default() }.nodes();
    let groups = pages::groups(repo).unwrap_or_default();
    let all = nodes.iter().flat_map(Node::ports).chain(groups.iter().flat_map(Group::ports));
    if let Some(message) = ports::taken(repo, &Vec::from_iter(all)) {
        say!("warning: {message}\n");
    }
    Ok(())
}

/// Sends all that `work` prints to standard error, because the shell would otherwise run it as commands.
fn with_stdout_on_stderr<T>(work: impl FnOnce() -> T) -> io::Result<T> {
    let original = io::stdout().as_fd().try_clone_to_owned()?;
    rustix::stdio::dup2_stdout(io::stderr())?;
    let result = work();
    io::stdout().flush()?;
    rustix::stdio::dup2_stdout(original)?;
    Ok(result)
}

fn quoted(path: &Path) -> Result<String> {
    path.to_str().map(shell::quote).with_context(|| format!("{} is not valid UTF-8", path.display()))
}

/// PATH with the reference programs first, and with each folder only once.
fn search_path(repo: &Repo) -> Result<PathBuf> {
    let mut folders = vec![programs::reference_folder(repo)];
    for folder in env::var_os("PATH").iter().flat_map(env::split_paths) {
        if !folders.contains(&folder) {
            folders.push(folder);
        }
    }
    Ok(env::join_paths(&folders)
        .with_context(|| format!("cannot add {} to PATH", folders[0].display()))?
        .into())
}

fn stop_nodes(repo: &Repo) {
    match (Plan::load(repo), lifecycle::stop_all(repo, |_| ())) {
        (None, 0) => return,
        (Some(_), 0) => {}
        (Some(plan), _) => say!("  Stopped a {}. To start it again: {}", plan.shape.label(), plan.command()),
        (None, _) => say!("  Stopped the workbook's earlier nodes."),
    }
    say!("  {}", storage::DELETED);
}

/// The first scratch folder that is empty or new.
fn empty_folder(repo: &Repo) -> Result<PathBuf> {
    let is_usable = |folder: &PathBuf| match fs::symlink_metadata(folder) {
        Ok(entry) => entry.is_dir() && fs::read_dir(folder).is_ok_and(|mut files| files.next().is_none()),
        Err(error) => error.kind() == ErrorKind::NotFound,
    };
    let mut folders =
        (1..=u16::MAX).map(|number| repo.path("target").join(format!("{SCRATCH_PREFIX}{number}")));
    let folder = folders.find(is_usable).context("no scratch folder in `target` is empty")?;
    fs::create_dir_all(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
    Ok(folder)
}

//! `cargo workbook cluster up | down | status | log | kill | partition | heal | copy`: nodes that outlive
//! the command.

mod args;
mod faults;
pub(super) mod log;
mod options;
mod restart;

use anyhow::{Result, ensure};
use processes::Signal;
use repository::Repo;
use supervisor::wait::wait_until;
use terminal::say;

pub(crate) use self::args::Task;
use self::args::WatchOption;
pub(crate) use self::options::UpOptions;
use crate::discovery::pid_files::is_running;
use crate::discovery::section_servers::SectionServers;
use crate::folders::{CLIENTS_FOLDER, EXPERIMENTS_FOLDER, nodes_folder};
use crate::lifecycle::{copies, down, forget_logs, start, stop_all, storage, wait_for_discovery};
use crate::logs::{self, action_log};
use crate::programs::{self, Programs};
use crate::topology::without::{Missing, Without};
use crate::topology::{Node, Plan, Shape};
use crate::wait::{EXIT_LIMIT, end_of_input};
use crate::{discovery, locks, partition, ports, process, shell, status};

/// Runs a subcommand.
pub(super) fn run(repo: &Repo, task: &Task) -> Result<()> {
    // `--watch` also shows what a fault causes at once.
    let logs = logs::Follower::from_now();
    let watch_or_suggest = |then: &WatchOption| {
        if then.watch {
            return status::watch(repo, logs);
        }
        say!("  To see the effect: cargo workbook cluster status --watch\n");
        Ok(())
    };
    match task {
        Task::Up { names, options } => {
            ensure!(
                names.is_empty() || options.is_none(),
                "`up` takes either options or the names of nodes, which restart with their earlier options"
            );
            let _lock = locks::nodes(repo)?;
            copies::copy_all(repo)?;
            match options {
                Some(options) => up(repo, options),
                None if names.is_empty() => restart::all(repo),
                None => restart::named(repo, names),
            }
        }
        // The clean-up after a drill stops only the drill's nodes, which hold only the drill's keys.
        Task::Down { after_input: true } => {
            end_of_input();
            let _lock = locks::nodes(repo)?;
            stop_drill_processes(repo);
            stop_all(repo, |_| ());
            Ok(())
        }
        Task::Down { after_input: false } => {
            let _lock = locks::nodes(repo)?;
            let plan = Plan::load(repo);
            let stopped = down(repo)? + stop_drill_processes(repo);
            #[cfg(unix)]
            let stopped = stopped + crate::discovery::scratch_servers::stop(repo)?;
            if stopped == 0 {
                say!("  {}", discovery::NOTHING_RUNS);
            }
            if let Some(plan) = plan {
                say!("  To start again: {}", plan.command());
            }
            Ok(())
        }
        Task::Copy => {
            let _lock = locks::nodes(repo)?;
            ensure!(
                copies::copy_all(repo)?,
                "nothing was copied.\n  {}",
                status::without_servers(repo).join("\n  ")
            );
            Ok(())
        }
        Task::Log(options) => log::run(options),
        Task::Status { then: then @ WatchOption { watch: true } } => watch_or_suggest(then),
        Task::Status { .. } => {
            status::status(repo);
            Ok(())
        }
        Task::Kill { names, then } => faults::kill(repo, names).and_then(|()| watch_or_suggest(then)),
        Task::Partition { groups, then } => faults::cut(repo, groups).and_then(|()| watch_or_suggest(then)),
        Task::Heal { then } => faults::heal(repo).and_then(|()| watch_or_suggest(then)),
    }
}

/// Starts the nodes that are not running. The caller holds [`locks::nodes`].
pub(crate) fn up(repo: &Repo, options: &UpOptions) -> Result<()> {
    let options = &options.resolved(repo, None)?;
    let remembered = Plan::load(repo);
    let plan = match remembered.clone() {
        Some(plan) if is_running(repo, &plan) => Plan::beside(options, plan)?,
        // All nodes are down, so either restart them or start a different plan.
        Some(plan) => Plan::beside(options, plan).or_else(|_| Plan::of(options))?,
        None => Plan::of(options)?,
    };
    let is_new = remembered.as_ref() != Some(&plan);
    if is_new {
        SectionServers::forget_if_stopped(repo);
        forget_logs(repo, &plan.nodes());
    }
    let nodes = plan.nodes();
    // A scratch server can stand in for a crashed node, but is no part of a new plan.
    let missing = nodes.iter().filter(|node| is_new || discovery::process_of(repo, node).is_none());
    start_nodes(repo, &plan, &Vec::from_iter(missing), is_new)?;
    status::show_plan(repo, &plan);
    if is_new { suggest(repo, &plan) } else { Ok(()) }
}

/// Suggests an experiment that shows the missing promise. If the chapter has its own, this only links to it:
/// the user may be in the middle of that experiment, where the same output can mean the opposite.
fn suggest(repo: &Repo, plan: &Plan) -> Result<()> {
    let Some(without @ Without::Promise { .. }) = &plan.without else { return Ok(()) };
    let missing = without.load(repo)?;
    let is_usual = plan.shape == Shape::of_chapter(missing.chapter) && plan.mine_in == missing.nodes();
    if let Some(section) = missing.section(repo)? {
        say!("  The experiment:       {}", repo.book().url(&section));
    } else if missing.recipe().is_some() && is_usual && !plan.with_redis {
        say!("  Try this:\n");
        print_experiment(repo, &missing, plan.port);
    }
    say!("  See the consequences: {}\n", repo.book().url(&missing.address(repo)?));
    Ok(())
}

/// Prints the commands that show whether freshly started nodes keep the promise.
pub(crate) fn print_experiment(repo: &Repo, missing: &Missing, port: u16) {
    let Some((experiment, recipe)) = missing.experiment.as_ref().zip(missing.recipe()) else { return };
    let plan = Plan { shape: Shape::of_chapter(missing.chapter), port, ..Plan::default() };
    for command in recipe.commands(&experiment.steps, |name| Some(plan.find(name).ok()?.port)) {
        println!("      {}", localised(repo, &command));
    }
    say!("\n  With the promise:  {}", recipe.with.says);
    say!("  Without it:        {}\n", recipe.without.says);
}

/// Replaces `ha-cli` and the nodes' folder in shell commands, so that they work in the user's shell.
pub(crate) fn localised(repo: &Repo, commands: &str) -> String {
    let (client, logs) = (programs::client_name(repo), shell::path(repo, &nodes_folder(repo)));
    commands.replace("target/cluster", &logs).replace("ha-cli", &client)
}

/// Starts these nodes of the plan. Those of a new plan start without data.
fn start_nodes(repo: &Repo, plan: &Plan, missing: &[&Node], is_new: bool) -> Result<()> {
    if missing.is_empty() {
        return Ok(());
    }
    ports::require_bindable(repo, plan, missing)?;
    if !plan.partition.is_empty() {
        faults::reachable_nodes(repo, plan)?;
    }
    let programs = Programs::make(repo, missing, true)?;
    if is_new {
        storage::start_afresh(repo, missing);
    } else {
        action_log::record(repo, "up", missing.iter().map(|node| &node.name));
    }
    plan.save(repo)?;
    for node in missing {
        start(repo, programs.of(node)?, node)?;
    }
    let nodes = plan.nodes();
    let stays_down = |node: &Node| !missing.contains(&node) && discovery::process_of(repo, node).is_none();
    if !plan.partition.is_empty() {
        // A restarted node stays on its side of the partition.
        partition::apply(&faults::reachable_nodes(repo, plan)?, &plan.partition)?;
    } else if !nodes.iter().any(stays_down) {
        wait_for_discovery(repo, &programs, &nodes, 1)?;
    }
    Ok(())
}

/// Kills the experiments' nodes and the clients that a killed drill has left, and returns their number. They
/// exit with the drill by themselves, unless they are frozen or in an endless loop.
fn stop_drill_processes(repo: &Repo) -> usize {
    let folders = [EXPERIMENTS_FOLDER, CLIENTS_FOLDER].map(|name| nodes_folder(repo).join(name));
    let pids = folders.iter().flat_map(|folder| process::programs_below(folder));
    let killed = Vec::from_iter(pids.filter(|&pid| processes::signal(pid, Signal::Kill).is_ok()));
    for &pid in &killed {
        wait_until(EXIT_LIMIT, || process::has_exited(pid) != Some(false));
        say!("  stopped process {pid} of a drill");
    }
    killed.len()
}

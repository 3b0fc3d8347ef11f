//! `cargo workbook drill`: runs the learner's code in nodes under write load, injects faults, and checks the
//! recovery. Meanwhile, experiments on other nodes put each of that code's [promises] at risk.
//!
//! This crate is internal to `cargo workbook`, so any release may change its items.
//!
//! A drill has one or two [stages](stages), each with its own nodes and a list of incidents. After each
//! incident the [driver] waits for a *checkpoint*: the nodes are [healthy](health), the [client]'s writes
//! succeed, and every replica has them. At the end the client reads its writes back, and the [record] decides
//! whether the promises allow what is lost.
//!
//! The [tests](lab_tests) run before any node. The experiments of an exercise that fails its test come next.
//! If one fails, the incidents are skipped: most wrong answers survive them, and that success would bury the
//! failure.
//!
//! No verdict depends on the nodes' speed, except that each wait has a generous timeout.
//!
//! Lab 12's answers are whole programs, so they have [their own drill](from_scratch). The reader's own client
//! library has [another](client_library).

mod client;
mod client_library;
mod driver;
mod from_scratch;
mod health;
mod lab_tests;
mod narration;
mod node_failure;
mod program_testbed;
mod promises;
mod record;
mod report;
mod stages;
mod verdict;

use std::env;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use lessons::programs::{self, Program};
use node_control::discovery::pid_files;
use node_control::folders::nodes_folder;
use node_control::programs::Programs;
use node_control::programs::mine::{self, Author};
use node_control::topology::{FIRST_PORT, Plan, first_port};
use node_control::{heartbeat, lifecycle, locks, logs, ports, process, shell};
use repository::exercise_id::ExerciseId;
use repository::lab_name;
use repository::repo::{Lab, Repo};
use terminal::say;

use self::narration::{Narration, announce};
use self::promises::{Attack, Hang, Target};
use self::record::Record;
use self::stages::Stage;

/// Set by Ctrl-C and by termination signals.
static INTERRUPTED: AtomicBool = AtomicBool::new(false);

fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::SeqCst)
}

/// The options of `drill`.
#[derive(Args, Clone, Debug)]
pub struct Options {
    /// The lab; `all` for all your code; or `client` for your application's client library
    ///
    /// `all` runs your code first with sentinels, and then in a cluster.
    ///
    /// Lab 12 runs each of your finished programs among real nodes. 12.1, 12.2 or 12.3 selects one.
    ///
    /// `client` needs no lab. It shows what your own program does when a master fails.
    #[arg(value_name = "LAB", value_parser = subject)]
    subject: Subject,
    /// Leave the nodes running: those of a failed incident or a broken promise, or else the last ones
    #[arg(long)]
    keep: bool,
    /// The port of the first node (default: 7000, or a free one); the others use the following ports
    #[arg(long, value_parser = first_port)]
    port: Option<u16>,
    /// Run lab 12's reference programs instead of the learner's (used by tests)
    #[arg(long, hide = true)]
    reference: bool,
    /// The path of the redis-server, valkey-server or ha-server for lab 12 or `client` (used by tests)
    #[arg(long, hide = true)]
    server: Option<PathBuf>,
    #[command(flatten)]
    client: client_library::Options,
}

/// Whose code is drilled.
#[derive(Clone, Copy, Debug)]
enum Subject {
    Answers(Scope),
    /// The reader's own client library.
    Client,
}

fn subject(text: &str) -> Result<Subject> {
    if text.eq_ignore_ascii_case("client") { Ok(Subject::Client) } else { scope(text).map(Subject::Answers) }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    Lab(u32),
    /// One of lab 12's programs.
    Program(Program),
    All,
}

fn scope(text: &str) -> Result<Scope> {
    if text.eq_ignore_ascii_case("all") {
        return Ok(Scope::All);
    }
    if let Some(program) = Program::of(text) {
        return Ok(Scope::Program(program));
    }
    lab_name::lab(text).map(Scope::Lab).context("name a lab, such as 5 or lab-5, or type all or client")
}

/// Runs a drill, and prints its report. Returns true only if the nodes recovered and kept their promises.
pub fn run(repo: &Repo, options: &Options) -> Result<bool> {
    heartbeat::during(|| run_subject(repo, options))
}

fn run_subject(repo: &Repo, options: &Options) -> Result<bool> {
    let _lock = locks::drill(repo)?;
    let scope = match options.subject {
        Subject::Client => return client_library::run(repo, options),
        Subject::Answers(scope) => scope,
    };
    ensure!(
        options.client == client_library::Options::default(),
        "name only one lab. A command, --shape and --fault are only for `drill client`"
    );
    let mut stages = match scope {
        Scope::Lab(programs::LAB) => return from_scratch::run(repo, &programs::ALL, options),
        Scope::Program(program) => return from_scratch::run(repo, &[program], options),
        Scope::Lab(lab) => vec![stages::of_lab(lab)?],
        Scope::All => stages::capstone(&mine::begun(repo)?),
    };
    ensure!(!options.reference && options.server.is_none(), "--reference and --server are only for lab 12");
    let is_drilled = |lab: &&Lab| lab.layer && [Scope::All, Scope::Lab(lab.id)].contains(&scope);
    let labs = Vec::from_iter(repo.labs.iter().filter(is_drilled));
    let mut authors = Vec::new();
    for lab in &labs {
        authors.extend(mine::authors(repo, lab)?);
    }
    let written = authors.iter().filter(|(_, author)| *author != Author::Reference);
    let written = Vec::from_iter(written.map(|(exercise, _)| exercise));
    let ids = Vec::from_iter(written.iter().map(|exercise| exercise.id));
    let mut targets = promises::targets(repo, &Vec::from_iter(labs.iter().map(|lab| lab.id)), &ids)?;

    choose_ports(repo, &mut stages, options.port)?;
    let Some(failing) = lab_tests::failing(repo, &labs, &written)? else { return Ok(false) };
    let nodes = Vec::from_iter(stages.iter().flat_map(|stage| stage.plan.nodes()));
    let programs = Programs::make_without_listing_authors(repo, &Vec::from_iter(&nodes))?;

    let failing_ids = Vec::from_iter(failing.iter().map(|exercise| exercise.id));
    let path = nodes_folder(repo).join("drill.log");
    let narration = Narration::new(&path, shell::path(repo, &path))?;
    let attack = Attack { failing: &failing_ids, wants_logs: options.keep, hang: &Hang::default() };
    let records = with_cleanup(repo, || {
        let incidents = || play_stages(repo, &programs, &stages, options, &narration, attack.hang);
        let records = promises::attack(repo, &programs, &mut targets, &attack, incidents).unwrap_or_default();
        if options.keep {
            keep_nodes(repo, &programs, &records, &mut targets, &failing_ids, stages[0].plan.port);
        }
        records
    })?;
    if is_interrupted() {
        say!("\n  Interrupted. The nodes are stopped.\n");
        return Ok(false);
    }

    let passes = records.iter().all(Record::passes) && !targets.iter().any(Target::is_broken);
    let mut text = String::new();
    if !records.is_empty() {
        text += &report::render(&records, &promises::calls(&targets), &authors, scope);
    }
    text += &promises::report::render(repo, &targets, &written, &failing_ids);
    if passes && failing.is_empty() {
        text += &promises::report::suggestion(&targets, &written);
    }
    say!("{text}{}", verdict::render(&records, &targets, &failing, &nodes_folder(repo)));
    if passes && scope == Scope::All {
        repository::evening_route::record_capstone(repo)?;
    }
    Ok(passes)
}

/// Gives the stages their ports. Stops nodes left over from this drill's last run.
fn choose_ports(repo: &Repo, stages: &mut [Stage], requested: Option<u16>) -> Result<()> {
    if let Some(running) = Plan::load(repo).filter(|plan| pid_files::is_running(repo, plan)) {
        let healed = Plan { partition: Vec::new(), ..running };
        // The last run may have moved to other ports.
        let port = requested.unwrap_or(healed.port);
        if stages.iter().all(|stage| Plan { port, ..stage.plan.clone() } != healed) {
            bail!("{} is running. Stop it first: cargo workbook cluster down", healed.describe());
        }
        lifecycle::down(repo);
    }
    let port = ports::choose(repo, requested, FIRST_PORT, |port| {
        stages.iter().flat_map(|stage| Plan { port, ..stage.plan.clone() }.nodes()).collect()
    })?;
    stages.iter_mut().for_each(|stage| stage.plan.port = port);
    Ok(())
}

/// Runs `play`, which must stop its nodes after Ctrl-C. If this process is killed, the janitor stops them.
fn with_cleanup<T>(repo: &Repo, play: impl FnOnce() -> T) -> Result<T> {
    ctrlc::set_handler(|| INTERRUPTED.store(true, Ordering::SeqCst)).context("cannot listen for Ctrl-C")?;
    let mut janitor = start_janitor(repo)?;
    let result = play();
    let _ = janitor.kill();
    let _ = janitor.wait();
    Ok(result)
}

/// Starts a process that stops the nodes when this one ends, even after `kill -9` or a closed pipe.
fn start_janitor(repo: &Repo) -> Result<Child> {
    let mut command = Command::new(env::current_exe().unwrap_or_default());
    command.args(["cluster", "down", "--after-input"]).current_dir(&repo.root);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    // A separate process group does not receive the terminal's signals.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    process::detach(&mut command).spawn().context("cannot start the cleanup process")
}

/// For `--keep`: leaves the nodes of a failed stage running, or else those of a broken promise, or else those
/// of the last stage.
fn keep_nodes(
    repo: &Repo,
    programs: &Programs,
    records: &[Record],
    targets: &mut [Target],
    failing: &[ExerciseId],
    port: u16,
) {
    // The verdict points to the logs of a failed stage, which other nodes would overwrite.
    if records.iter().all(Record::passes) && !is_interrupted() {
        promises::keep_broken(repo, programs, targets, failing, port);
    }

    if is_interrupted() {
        lifecycle::stop_all(repo, |_| ());
    } else if Plan::load(repo).is_some_and(|plan| pid_files::is_running(repo, &plan)) {
        say!("\n  The nodes are still running. To stop them: cargo workbook cluster down");
        say!("  {}", logs::POINTER);
    } else {
        say!("\n  No nodes are kept, but their logs are.");
    }
}

/// Runs the stages in order. `--keep` keeps the nodes of the last stage, or of the first one that fails.
fn play_stages(
    repo: &Repo,
    programs: &Programs,
    stages: &[Stage],
    options: &Options,
    narration: &Narration,
    hang: &Hang,
) -> Vec<Record> {
    announce(&format!("\n  What the nodes do, step by step: {}", narration.shown_path));
    let mut records = Vec::new();
    for (number, stage) in (1..).zip(stages) {
        let record = driver::play(repo, programs, stage, narration);
        hang.note(record.node_failure());
        let is_last = number == stages.len() || hang.has_happened();
        let is_kept = options.keep && (is_last || !record.passes());
        records.push(record);
        if is_kept {
            break;
        }
        narration.detail("");
        lifecycle::stop_all(repo, |line| narration.detail(line));
        if is_last || is_interrupted() {
            break;
        }
    }
    records
}

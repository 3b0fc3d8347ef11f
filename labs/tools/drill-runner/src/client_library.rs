//! `cargo workbook drill client`: shows what the reader's client library does in a failover.
//!
//! The reader's program is a *wrapper* around that library: it reads `GET key` and `INCR key` on standard
//! input, and prints one line for each. Every [fault] gets a new [deployment] and a new process, so it has
//! the same result alone and among the others. An [incident] plays one fault, and the [report] judges it.

mod deployment;
mod fault;
mod incident;
mod ledger;
mod report;
mod tcp_proxy;

use std::env;

use anyhow::{Context, Result, bail, ensure};
use clap::Args;
use colored::Colorize;
use node_control::{choose_server, nodes_folder};
use repository::Repo;
use terminal::say;

use self::deployment::Shape;
use self::fault::Fault;
use self::report::Row;
use crate::cleanup::{is_interrupted, with_cleanup};
use crate::options::Common;
use crate::scenario::{self, Executable, Scenario};

/// The options that only `drill client` has.
#[derive(Args, Clone, Debug, Default, PartialEq, Eq)]
#[group(id = "client")]
#[command(next_help_heading = "For `drill client`")]
pub(crate) struct Options {
    /// The kind of deployment that your application uses (default: sentinel)
    #[arg(long, value_enum)]
    shape: Option<Shape>,
    /// Run only these faults, such as crash,freeze
    #[arg(long = "fault", value_name = "FAULTS", value_enum, value_delimiter = ',')]
    faults: Vec<Fault>,
    /// Your program and its arguments, after all options of the drill
    ///
    /// The drill appends `--sentinel A,B,C`, `--node A,B,C` or `--endpoint A`, where A, B and C are
    /// addresses such as 127.0.0.1:7003. The master's name is mymaster. The program reads lines such as
    /// `GET key` and `INCR key`, and prints one line for each: the value, `(nil)`, or `(error)` and a reason.
    /// See labs/clients for examples.
    #[arg(trailing_var_arg = true)]
    command: Vec<String>,
}

/// Plays the faults, and prints the report. Returns false if the program fails one, or cannot be drilled.
pub(crate) fn run(repo: &Repo, client: &Options, options: &Common) -> Result<bool> {
    let Options { shape, faults, command } = client;
    ensure!(
        !command.is_empty(),
        "name your program, such as: cargo workbook drill client python3 app.py. For examples, see \
         labs/clients/README.md"
    );
    let is_ours = |word: &&String| matches!(word.split('=').next(), Some("--shape" | "--fault"));
    if let Some(option) = command.iter().find(is_ours) {
        bail!("{option} comes after your command, so your program would get it. Put it right after `client`");
    }
    ensure!(!options.keep && !options.reference, "`drill client` has neither --keep nor --reference");
    let shape = shape.unwrap_or(Shape::Sentinel);
    let faults = fault::select(faults, shape)?;
    let port = node_control::make_room(repo, options.port, |port| deployment::listeners(shape, port))?;
    let server = choose_server(repo, options.server.as_deref(), &deployment::listeners(shape, port))?;
    let directory = env::current_dir().context("cannot read the current directory")?;

    let server_name = server.file_stem().unwrap_or_default().display();
    say!("\n  {}\n", format!("Your program with {server_name}: {}", shape.describe()).bold());
    let play_fault = |fault: &Fault| {
        let name = format!("client-{}", fault.name());
        let executable = Executable { name, command: command.clone(), directory: directory.clone() };
        let testbed = scenario::testbed(repo, shape.of_plan(), &server, port);
        play(&mut Scenario::new(&testbed, &executable), shape, *fault)
    };
    let rows: Vec<Row> = with_cleanup(repo, || faults.iter().map_while(play_fault).collect())?;
    if !rows.is_empty() {
        say!("\n{}", report::render(&rows, &repo.book()).trim_end());
    }
    if is_interrupted() {
        say!("\n  Interrupted. The nodes are stopped.\n");
        return Ok(false);
    }
    say!("\n  Logs: {}\n", nodes_folder(repo).display());
    Ok(rows.len() == faults.len() && rows.iter().all(Row::passes))
}

/// Plays one fault, and stops its processes. Returns `None` if the drill cannot continue, and prints why.
fn play(scenario: &mut Scenario<'_>, shape: Shape, fault: Fault) -> Option<Row> {
    scenario.step(fault.name(), fault.describe());
    let row = incident::play(scenario, shape, fault);
    scenario.stop();
    // Ctrl-C also stops the nodes, which would look like a result.
    if is_interrupted() {
        return None;
    }
    row.inspect_err(|error| scenario.print_failure(error)).ok()
}

//! The subcommands of `cargo workbook` that build or run nodes.

#[cfg_attr(windows, path = "commands/build_ahead_windows.rs")]
mod build_ahead;
mod cluster;
mod prepare;
mod riddle;
#[cfg(unix)]
mod scratch;
mod start;

use anyhow::Result;
use clap::Subcommand;
use repository::Repo;

/// The subcommands, which `workbook` lists among its own.
#[derive(Subcommand)]
pub enum Command {
    /// Serve the book and run a six-node cluster until Ctrl-C
    Start(start::Options),
    /// Prepare this terminal for a section of the book: eval "$(cargo workbook scratch NAME)"
    ///
    /// This stops the workbook's nodes, and the servers that run in its scratch folders. It then enters a new
    /// such folder in `target`, starts the section's servers there, and adds ha-server, ha-cli and ha-proxy
    /// to PATH. The book stays served, and your files are kept. It works in zsh, bash and fish.
    Scratch {
        /// The name in the section's first line, such as ch01-writable. Without it, no server is started
        #[arg(conflicts_with = "keep")]
        name: Option<String>,
        /// Only set PATH: stop nothing, and stay in this folder
        #[arg(long)]
        keep: bool,
    },
    /// Start, crash or partition background nodes: a pair, star, tree, chain, Sentinel group or cluster
    #[command(subcommand)]
    Cluster(cluster::Task),
    /// Start nodes that break one promise of a chapter, and find out which
    ///
    /// The riddle follows a chapter's drill. It lists the commands that you need, but no promises unless you
    /// ask for `--candidates`.
    Riddle(riddle::Options),
    /// Build everything that a class needs: the book, the nodes, the drills and the labs' tests
    ///
    /// Later builds take seconds and work offline.
    Prepare {
        /// The labs, such as 2 5 (default: the labs on the book's main path)
        #[arg(value_parser = repository::parse_lab)]
        labs: Vec<u32>,
        /// Run the background build of `start`
        #[arg(long, hide = true, conflicts_with = "labs")]
        ahead: bool,
    },
}

impl Command {
    /// Runs the command in the current workbook. Returns false if it found a failure.
    pub fn run(&self) -> Result<bool> {
        // With files, `cluster log` needs no workbook.
        if let Command::Cluster(cluster::Task::Log(options)) = self {
            return cluster::log::run(options).map(|()| true);
        }
        let repo = &Repo::find()?;
        match self {
            Command::Start(options) => start::start(repo, options)?,
            #[cfg(unix)]
            Command::Scratch { name, keep } => scratch::scratch(repo, name.as_deref(), *keep)?,
            #[cfg(not(unix))]
            Command::Scratch { .. } => {
                anyhow::bail!("`scratch` works on macOS and Linux. On Windows, use WSL")
            }
            Command::Cluster(task) => cluster::run(repo, task)?,
            Command::Riddle(options) => return riddle::run(repo, options),
            Command::Prepare { ahead: true, .. } => build_ahead::run(repo)?,
            Command::Prepare { labs, .. } => prepare::prepare(repo, labs)?,
        }
        Ok(true)
    }
}

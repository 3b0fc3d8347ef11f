//! `ticket-server`: your design of exercise 9.11 as a real server.
//!
//! This file only chooses the design. The server itself is `solutions/ticket-driver/src/lib.rs`.

#[allow(unreachable_pub, reason = "the starter is written for a library")]
#[path = "../../lab-9-election/exercises/9.11.rs"]
mod starter;

use std::process::ExitCode;

use clap::Parser;
use design::launch;
use ticket_driver::{Options, run};

const YOUR_SOURCE: &str = include_str!("../../../labs/lab-9-election/src/task.rs");
const REFERENCE_SOURCE: &str = include_str!("../../lab-9-election/src/task.rs");
const STARTER_SOURCE: &str = include_str!("../../lab-9-election/exercises/9.11.rs");

/// Runs one of the three members of your design of exercise 9.11. Buy a ticket with `INCR tickets`.
#[derive(Parser)]
struct Arguments {
    /// Run the reference's design instead of yours
    #[arg(long)]
    reference: bool,
    /// Run the starting design instead of yours
    #[arg(long, conflicts_with = "reference")]
    starter: bool,
    #[command(flatten)]
    options: Options,
}

fn main() -> ExitCode {
    let Arguments { reference, starter, options } = Arguments::parse();
    if reference {
        run(options, launch::<solution_9::task::Process>, REFERENCE_SOURCE)
    } else if starter {
        run(options, launch::<starter::Process>, STARTER_SOURCE)
    } else {
        run(options, launch::<lab_9::task::Process>, YOUR_SOURCE)
    }
}

//! `ticket-server`: your design of exercise 9.11 as a real server.
//!
//! This file only chooses the design. The server itself is `solutions/ticket-driver/src/lib.rs`.

#[allow(unreachable_pub, reason = "the starter is written for a library")]
#[path = "../../lab-9-election/exercises/9.11.rs"]
mod starter;

use std::process::ExitCode;

use clap::Parser;
use ticket_driver::{Options, run};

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
        run::<solution_9::task::Process>(options)
    } else if starter {
        run::<starter::Process>(options)
    } else {
        run::<lab_9::task::Process>(options)
    }
}

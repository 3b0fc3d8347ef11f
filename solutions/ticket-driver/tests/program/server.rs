//! `ticket-test-server MEMBER --design NAME`: like `ticket-server`, but with the designs that the tests need.
#![allow(missing_docs, unreachable_pub, dead_code, reason = "designs are written as a learner writes them")]

mod probe;
#[path = "../../../lab-9-election/exercises/9.11.rs"]
mod starter;

// A handout lacks these two files, so neither the compiler nor rustfmt may look for them there.
#[cfg(has_other_designs)]
#[rustfmt::skip]
#[path = "../../../lab-9-election/tests/task/vote_per_ticket.rs"]
mod vote_per_ticket;
#[cfg(has_other_designs)]
#[rustfmt::skip]
#[path = "../../../lab-9-election/tests/task/votes.rs"]
mod votes;

use std::process::ExitCode;

use clap::{Parser, ValueEnum};
use design::launch;
use probe::Probe;
use ticket_driver::{Options, run};

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Design {
    Reference,
    Starter,
    #[cfg(has_other_designs)]
    Votes,
    #[cfg(has_other_designs)]
    VotePerTicket,
    Plain,
    Late,
    Forwards,
    Grows,
    Panics,
    Misdirects,
}

#[derive(Parser)]
struct Arguments {
    #[arg(long)]
    design: Design,
    #[command(flatten)]
    options: Options,
}

fn main() -> ExitCode {
    let Arguments { design, options } = Arguments::parse();
    let launch = match design {
        Design::Reference => launch::<solution_9::task::Process>,
        Design::Starter => launch::<starter::Process>,
        #[cfg(has_other_designs)]
        Design::Votes => launch::<votes::Process<{ votes::NONE }>>,
        #[cfg(has_other_designs)]
        Design::VotePerTicket => launch::<vote_per_ticket::Process>,
        Design::Plain => launch::<Probe<{ probe::PLAIN }>>,
        Design::Late => launch::<Probe<{ probe::LATE }>>,
        Design::Forwards => launch::<Probe<{ probe::FORWARDS }>>,
        Design::Grows => launch::<Probe<{ probe::GROWS }>>,
        Design::Panics => launch::<Probe<{ probe::PANICS }>>,
        Design::Misdirects => launch::<Probe<{ probe::MISDIRECTS }>>,
    };
    // The name stands in for the source code, so each design has a fingerprint of its own.
    run(options, launch, &format!("{design:?}"))
}

//! `ticket-test-server MEMBER DESIGN`: like `ticket-server`, but with the designs that the tests need.
#![allow(missing_docs, unreachable_pub, dead_code, reason = "designs are written as a learner writes them")]

mod edits;
mod probe;
#[path = "../../../lab-9-election/exercises/9.11.rs"]
mod starter;

// A handout lacks or seals these files, so neither the compiler nor rustfmt may look for them there.
#[cfg(has_other_designs)]
#[rustfmt::skip]
#[path = "../../../lab-9-election/tests/task/vote_per_ticket.rs"]
mod vote_per_ticket;
#[cfg(has_other_designs)]
#[rustfmt::skip]
#[path = "../../../lab-9-election/tests/task/votes.rs"]
mod votes;
#[cfg(has_other_designs)]
#[rustfmt::skip]
#[path = "../../../lab-9-election/exercises/9.11-stage-2.rs"]
mod without_epochs;

use std::process::ExitCode;

use clap::{Parser, ValueEnum};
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
    #[cfg(has_other_designs)]
    WithoutEpochs,
    Plain,
    Late,
    Forwards,
    Grows,
    Panics,
    Misdirects,
    OtherDisk,
    OtherMessage,
}

#[derive(Parser)]
struct Arguments {
    #[command(flatten)]
    options: Options,
    design: Design,
}

fn main() -> ExitCode {
    let Arguments { design, options } = Arguments::parse();
    match design {
        Design::Reference => run::<solution_9::task::Process>(options),
        Design::Starter => run::<starter::Process>(options),
        #[cfg(has_other_designs)]
        Design::Votes => run::<votes::Process<{ votes::NONE }>>(options),
        #[cfg(has_other_designs)]
        Design::VotePerTicket => run::<vote_per_ticket::Process>(options),
        #[cfg(has_other_designs)]
        Design::WithoutEpochs => run::<without_epochs::Process>(options),
        Design::Plain => run::<Probe<{ probe::PLAIN }>>(options),
        Design::Late => run::<Probe<{ probe::LATE }>>(options),
        Design::Forwards => run::<Probe<{ probe::FORWARDS }>>(options),
        Design::Grows => run::<Probe<{ probe::GROWS }>>(options),
        Design::Panics => run::<Probe<{ probe::PANICS }>>(options),
        Design::Misdirects => run::<Probe<{ probe::MISDIRECTS }>>(options),
        Design::OtherDisk => run::<edits::OtherDisk>(options),
        Design::OtherMessage => run::<edits::OtherMessage>(options),
    }
}

//! The driver in real processes: its clients, its datagrams, edits of the design, and the errors that end it.

mod clients;
mod datagrams;
mod edits;
mod errors;

use system::tickets::Launcher;

fn launcher() -> Launcher {
    Launcher::new(env!("CARGO_BIN_EXE_ticket-test-server"))
}

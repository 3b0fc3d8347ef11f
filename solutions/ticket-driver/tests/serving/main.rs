//! The driver in real processes: its clients, its datagrams, edits of the design, its trace, and its errors.

mod clients;
mod datagrams;
mod edits;
mod errors;
mod timeline;

use system::tickets::Launcher;

fn launcher() -> Launcher {
    Launcher::new(env!("CARGO_BIN_EXE_ticket-test-server"))
}

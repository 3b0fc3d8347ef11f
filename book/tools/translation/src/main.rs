//! `cargo book`, for the commands that need another language than English.

use book::cli::{self, Translation};

fn main() -> std::process::ExitCode {
    cli::main(Some(Translation { build: translation::build, update: translation::update }))
}

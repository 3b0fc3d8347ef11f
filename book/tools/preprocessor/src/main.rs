//! The preprocessor as plain mdBook runs it (see `book.toml`): `book-preprocessor supports RENDERER`, or the
//! book on standard input.

use std::io::{BufReader, BufWriter, stdin, stdout};
use std::process::ExitCode;

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    match arguments.iter().map(String::as_str).collect::<Vec<_>>().as_slice() {
        ["supports", "html"] => ExitCode::SUCCESS,
        ["supports", ..] => ExitCode::FAILURE,
        _ => match book_preprocessor::preprocess(
            BufReader::new(stdin().lock()),
            BufWriter::new(stdout().lock()),
        ) {
            Ok(()) => ExitCode::SUCCESS,
            Err(error) => {
                eprintln!("error: {error:#}");
                ExitCode::FAILURE
            }
        },
    }
}

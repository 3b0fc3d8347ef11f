//! The engine as a program: a request on each line, and an answer on each line. `cargo book serve` starts it beside the
//! book, with the learner's layers if the reader asks for them.
//!
//! ```console
//! $ echo '{"version":1,"scene":"lost-write","until":10000}' | cargo run --package play
//! ```

use std::io::{BufRead, Write, stdin, stdout};

fn main() {
    // The answer to the request tells of a panic, so nothing is printed here.
    std::panic::set_hook(Box::new(|_| ()));
    let mut out = stdout().lock();
    for request in stdin().lock().lines().map_while(Result::ok) {
        let written = writeln!(out, "{}", play::run(&request)).and_then(|()| out.flush());
        // The server of the book has ended, and so does its engine.
        if written.is_err() {
            break;
        }
    }
}

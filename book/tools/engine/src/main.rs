//! The engine as a program that reads one request and writes one answer per line. `cargo book serve --mine`
//! starts it with the learner's layers.
//!
//! ```console
//! $ echo '{"version":1,"scene":"lost-write","until":10000}' | cargo run --package book-engine
//! ```

use std::io::{BufRead, Write, stdin, stdout};

fn main() {
    // A panic is reported in the answer, so the panic hook prints nothing.
    std::panic::set_hook(Box::new(|_| ()));
    let mut out = stdout().lock();
    for request in stdin().lock().lines().map_while(Result::ok) {
        let written = writeln!(out, "{}", book_engine::run(&request)).and_then(|()| out.flush());
        // The book's server has exited.
        if written.is_err() {
            break;
        }
    }
}

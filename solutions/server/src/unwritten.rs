//! Reports an unwritten exercise that a running server reaches.
//!
//! With `--features lab-1` the node runs the learner's layer. Its unwritten parts are
//! `todo!("lab 1.2")`; when one is reached, the server ends with one line that names it.

use std::panic;

/// The exit code of a server that has reached an unwritten exercise.
pub const EXIT_CODE: i32 = 3;

/// Makes a panic in any task exit the process: with [`EXIT_CODE`] and one line for an unwritten exercise, and
/// otherwise with 101 and Rust's usual message. `before_exit` runs first.
pub fn end_process_on_panic(before_exit: impl Fn() + Send + Sync + 'static) {
    let usual = panic::take_hook();
    panic::set_hook(Box::new(move |info| {
        before_exit();
        if let Some(line) = info.payload_as_str().and_then(explain) {
            eprintln!("{line}");
            std::process::exit(EXIT_CODE);
        }
        usual(info);
        std::process::exit(101);
    }));
}

/// The line for the panic of an unwritten exercise; `None` for any other panic.
pub fn explain(panic_text: &str) -> Option<String> {
    let exercise = panic_text.strip_prefix("not yet implemented: lab ")?;
    let id = exercise.split(':').next()?;
    let (lab, number) = id.split_once('.')?;
    lab.parse::<u8>().ok()?;
    number.parse::<u8>().ok()?;
    Some(format!(
        "exercise {id} is not written yet: this server runs your lab {lab}. Score it with \
         `cargo test -p lab-{lab}`, or start without `--features lab-{lab}` to run the reference."
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    #[expect(clippy::todo, reason = "it is what a starter holds")]
    fn an_unwritten_exercise_is_explained_in_one_line() {
        for run in [|| todo!("lab {}.2", one()), || todo!("lab {}.2: the other replies", one())] {
            let payload = std::thread::spawn(run).join().unwrap_err();
            let line = explain(payload.downcast_ref::<String>().unwrap()).unwrap();
            assert!(line.starts_with("exercise 1.2 is not written yet: "), "{line}");
            assert!(line.contains("`cargo test -p lab-1`") && !line.contains('\n'), "{line}");
        }
    }

    /// A number that the compiler cannot fold into the message, so the panic's payload is a `String`.
    fn one() -> u8 {
        std::hint::black_box(1)
    }

    #[test]
    fn ordinary_panic_messages_stay_unchanged() {
        for text in ["", "index out of bounds", "not yet implemented", "not yet implemented: lab x.1: y"] {
            assert_eq!(explain(text), None, "{text}");
        }
    }
}

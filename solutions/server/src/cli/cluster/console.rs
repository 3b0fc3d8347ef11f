//! What the cluster commands print and ask: the prefixes and colours that people know from `redis-cli --cluster`.

use std::fmt::Display;
use std::io::{self, BufRead, IsTerminal, Write};

use colored::Colorize;
use indicatif::{ProgressBar, ProgressStyle};

/// Why a command ends without having done its work.
#[derive(Debug)]
pub(super) enum Failure {
    /// The reason has still to be printed.
    Because(String),
    /// The reason has been printed already.
    Reported,
}

impl<T: Into<String>> From<T> for Failure {
    fn from(why: T) -> Failure {
        Failure::Because(why.into())
    }
}

/// What is being done now.
pub(super) fn step(text: impl Display) {
    outln!("{}", format!(">>> {text}").bold());
}

/// A question that was looked into, with a good answer.
pub(super) fn ok(text: impl Display) {
    outln!("{}", format!("[OK] {text}").green().bold());
}

/// Something that the user should know, and that does not stop us.
pub(super) fn warning(text: impl Display) {
    outln!("{}", format!("[WARNING] {text}").yellow().bold());
}

/// Something is wrong.
pub(super) fn error(text: impl Display) {
    outln!("{}", format!("[ERR] {text}").red().bold());
}

/// Neither good nor bad, but it is the answer.
pub(super) fn remark(text: impl Display) {
    outln!("{}", format!("*** {text}").yellow().bold());
}

/// Puts a question. `None` at the end of the input.
pub(super) fn ask(question: impl Display) -> Option<String> {
    print!("{question} ");
    let _ = io::stdout().flush();
    let mut line = String::new();
    match io::stdin().lock().read_line(&mut line) {
        Ok(0) | Err(_) => None,
        Ok(_) => Some(line.trim().to_owned()),
    }
}

/// Reads a password, which a terminal does not show.
pub(super) fn ask_password() -> Option<String> {
    let terminal = ::console::Term::stderr();
    if !(io::stdin().is_terminal() && terminal.is_term()) {
        return io::stdin().lock().lines().next()?.ok();
    }
    eprint!("Please input password: ");
    terminal.read_secure_line().ok()
}

/// True if the user writes `yes`, or has said so in advance.
pub(super) fn confirm(yes: bool, question: &str) -> bool {
    yes || ask(format!("{question} (type 'yes' to accept):")).is_some_and(|answer| answer == "yes")
}

/// A bar for `total` steps, drawn only if errors go to a terminal.
pub(super) fn bar(total: usize) -> ProgressBar {
    let style = "{bar:40.cyan/blue} {pos}/{len} slots, {msg} ({per_sec}, {eta} left)";
    let bar = ProgressBar::new(total as u64).with_message("0 keys");
    bar.set_style(
        ProgressStyle::with_template(style).expect("the template is well-formed").progress_chars("━╸─"),
    );
    bar
}

/// `1 slot`, `2 slots`.
pub(super) fn count(number: usize, thing: &str) -> String {
    if number == 1 { format!("1 {thing}") } else { format!("{number} {thing}s") }
}

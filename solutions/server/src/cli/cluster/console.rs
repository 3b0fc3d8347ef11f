//! Output and prompts of the cluster commands, with the prefixes and colours of `redis-cli --cluster`.

use std::fmt::{self, Display};
use std::io::{self, BufRead};

use colored::Colorize;
use indicatif::{ProgressBar, ProgressStyle};

use crate::cli::output;

/// The error of a command that has already printed why it failed.
#[derive(Debug)]
pub(super) struct Reported;

impl Display for Reported {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("see the messages above")
    }
}

pub(super) fn step(text: impl Display) {
    outln!("{}", format!(">>> {text}").bold());
}

pub(super) fn ok(text: impl Display) {
    outln!("{}", format!("[OK] {text}").green().bold());
}

/// Reports a problem that does not stop the command.
pub(super) fn warning(text: impl Display) {
    outln!("{}", format!("[WARNING] {text}").yellow().bold());
}

pub(super) fn error(text: impl Display) {
    outln!("{}", format!("[ERR] {text}").red().bold());
}

/// Prints a highlighted notice.
pub(super) fn remark(text: impl Display) {
    outln!("{}", format!("*** {text}").yellow().bold());
}

/// Prompts for one line. Returns `None` at the end of the input.
pub(super) fn ask(question: impl Display) -> Option<String> {
    output::print(format!("{question} "));
    // Read bytes, because a line that is not UTF-8 is only a wrong answer.
    let line = io::stdin().lock().split(b'\n').next().and_then(Result::ok);
    if line.is_none() {
        outln!("");
    }
    line.map(|line| String::from_utf8_lossy(&line).trim().to_owned())
}

/// True if the user types `yes`, or has passed `--cluster-yes`.
pub(super) fn confirm(yes: bool, question: &str) -> bool {
    yes || ask(format!("{question} (type 'yes' to accept):")).is_some_and(|answer| answer == "yes")
}

/// A progress bar for `total` slots. It is drawn only if standard error is a terminal.
pub(super) fn bar(total: usize) -> ProgressBar {
    let style = "{bar:40.cyan/blue} {pos}/{len} slots, {msg} ({per_sec}, {eta} left)";
    let bar = ProgressBar::new(total as u64).with_message("0 keys");
    bar.set_style(
        ProgressStyle::with_template(style).expect("the template is well-formed").progress_chars("━╸─"),
    );
    bar
}

/// Formats a count with its noun: `1 slot`, `2 slots`.
pub(super) fn count(number: usize, thing: &str) -> String {
    if number == 1 { format!("1 {thing}") } else { format!("{number} {thing}s") }
}

//! `cargo workbook watch`: scores a lab each time a file is saved. The key `h` shows a hint, and `q` quits.

mod poll;

use std::io::{self, IsTerminal, Read, Write};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use anyhow::Result;
use colored::Colorize;
use lessons::labs::Lab;
use repository::{LabName, Repo, SuiteOutput};
use terminal::say;

use self::poll::Poller;
use crate::hints;
use crate::score::{self, named_exercises};

/// An editor saves in several steps, so wait until there has been no change for this long.
const QUIET: Duration = Duration::from_millis(40);

/// Clears the screen and moves the cursor to its top.
const CLEAR: &str = "\x1b[2J\x1b[H";

/// Rows below the score: a compiler warning or a blank line, the keys, and the cursor.
const FOOTER_ROWS: usize = 3;

enum Event {
    Saved,
    Key(u8),
    /// Ctrl-C, or a signal to terminate.
    Interrupted,
}

/// Watches the named lab or exercise, or by default the learner's current lab or step of the evening.
pub(crate) fn watch(repo: &Repo, name: Option<LabName>) -> Result<()> {
    let names = match name {
        Some(name) => vec![name],
        None => score::default_names(repo)?,
    };
    let name = names[0];
    score::require(repo, name)?;
    let lab = repo.lab(name.lab)?;
    let (sender, events) = mpsc::channel();
    let mut poller = Poller::new(&repo.path(&lab.lab));
    let is_interactive = io::stdin().is_terminal() && io::stdout().is_terminal();
    let _keys = is_interactive.then(|| read_keys(sender.clone()));
    let mut hint_for = name;
    let mut event = Event::Saved;
    loop {
        match event {
            Event::Saved | Event::Key(b'r') => {
                if let Some(exercise) = score(repo, lab, &names)? {
                    hint_for = exercise;
                }
                poller.ignore_touch();
                footer(lab, is_interactive);
            }
            Event::Key(b'h') => {
                if let Err(error) = hints::hint(repo, Some(hint_for), false) {
                    say!("\n  {error:#}\n");
                }
                footer(lab, is_interactive);
            }
            // 4 is Ctrl-D.
            Event::Key(b'q' | 4) | Event::Interrupted => return Ok(()),
            Event::Key(_) => {}
        }
        event = next_event(&events, &mut poller);
    }
}

/// Waits for a key or a change, and debounces changes. Keys other than `q` are dropped while debouncing.
fn next_event(events: &Receiver<Event>, poller: &mut Poller) -> Event {
    let mut is_changing = false;
    loop {
        match events.recv_timeout(if is_changing { QUIET } else { poller.interval() }) {
            Ok(Event::Key(key)) if is_changing && key != b'q' => {}
            Ok(event) => return event,
            Err(RecvTimeoutError::Disconnected) => return Event::Interrupted,
            Err(RecvTimeoutError::Timeout) if poller.poll() => is_changing = true,
            Err(RecvTimeoutError::Timeout) if is_changing => return Event::Saved,
            Err(RecvTimeoutError::Timeout) => {}
        }
    }
}

/// Scores and draws the screen. Returns the exercise for which the screen offers a hint.
fn score(repo: &Repo, lab: &Lab, names: &[LabName]) -> Result<Option<LabName>> {
    let can_clear = io::stdout().is_terminal() && !terminal::is_dumb();
    let rows = terminal::rows().filter(|_| can_clear).map(|rows| rows.saturating_sub(FOOTER_ROWS));
    if can_clear {
        say!("  {}", "Scoring …".dimmed());
    }
    let SuiteOutput { report, compiler, screen } =
        repo.score_for_watch(lab, &named_exercises(names, lab.id), rows)?;
    let mut text = String::from(if can_clear { CLEAR } else { "" });
    match rows {
        Some(rows) if report.is_none() => text += &first_error(&format!("{compiler}{screen}"), rows),
        // Repeat the first warning, because the score may push it off the screen.
        Some(_) => text += &format!("{compiler}{screen}{}", first_warning(&compiler).unwrap_or_default()),
        None => text += &format!("{compiler}{screen}"),
    }
    // Write the compiler's messages to standard output too, so that they appear after the screen is cleared.
    let _ = writeln!(io::stdout(), "{text}");
    let screen = terminal::plain(&screen);
    Ok(screen.split_once("cargo workbook hint ").and_then(|(_, rest)| rest.lines().next()?.parse().ok()))
}

fn footer(lab: &Lab, has_keys: bool) {
    let keys = match has_keys {
        true if cfg!(unix) => "h: hint  r: score again  q: quit",
        true => "h: hint  r: score again  q: quit  (then Enter)",
        false => "Save a file to score again. Press Ctrl-C to stop.",
    };
    say!("  Watching {}.  {keys}", repository::here().show(&lab.lab));
}

/// The compiler's output. If it is longer than the screen, the first error is repeated at the end.
fn first_error(output: &str, rows: usize) -> String {
    let columns = terminal::columns().unwrap_or(usize::MAX);
    let height = |line: &str| terminal::width(line).div_ceil(columns).max(1);
    if output.lines().map(height).sum::<usize>() <= rows {
        return output.to_string();
    }
    let mut used = 0;
    let from_error = output.lines().skip_while(|line| !terminal::plain(line).starts_with("error"));
    let fitting = from_error.take_while(|line| {
        used += height(line);
        used <= rows
    });
    let first: String = fitting.flat_map(|line| [line, "\n"]).collect();
    format!("{output}\n{first}{}", "  Scroll up for all of the compiler's messages.".dimmed())
}

/// The location and message of the first warning, on one line.
fn first_warning(output: &str) -> Option<String> {
    let output = terminal::plain(output);
    // Cargo's own warnings have no location.
    let is_located = |(line, next): &(&str, &str)| line.starts_with("warning") && next.contains("--> ");
    let (message, location) = output.lines().zip(output.lines().skip(1)).find(is_located)?;
    let location = location.rsplit(['/', '\\']).next()?;
    let line = format!("  {location}: {message}");
    let line: String = line.chars().take(terminal::columns().unwrap_or(usize::MAX)).collect();
    Some(line.yellow().to_string())
}

/// Sends each key press as an event. Keys need no Enter until the returned guard is dropped.
fn read_keys(sender: Sender<Event>) -> impl Sized {
    let interrupt = sender.clone();
    // Ctrl-C must end the loop and not the process, or the terminal would stay without echo.
    let is_handled = ctrlc::set_handler(move || drop(interrupt.send(Event::Interrupted))).is_ok();
    let mode = is_handled.then(single_keys::enable);
    thread::spawn(move || {
        for key in io::stdin().lock().bytes().map_while(Result::ok) {
            let _ = sender.send(Event::Key(key.to_ascii_lowercase()));
        }
        let _ = sender.send(Event::Interrupted);
    });
    mode
}

#[cfg(unix)]
mod single_keys {
    use std::io::stdin;
    use std::mem::DropGuard;

    use rustix::termios::{LocalModes, OptionalActions, SpecialCodeIndex, Termios, tcgetattr, tcsetattr};

    /// Turns off line editing and echo until the guard is dropped. Unlike raw mode, this still lets Ctrl-C
    /// reach cargo and its children.
    pub(super) fn enable() -> Option<DropGuard<Termios, impl FnOnce(Termios)>> {
        let original = tcgetattr(stdin()).ok()?;
        let mut settings = original.clone();
        settings.local_modes -= LocalModes::ICANON | LocalModes::ECHO;
        settings.special_codes[SpecialCodeIndex::VMIN] = 1;
        tcsetattr(stdin(), OptionalActions::Now, &settings).ok()?;
        Some(DropGuard::new(original, |original| {
            let _ = tcsetattr(stdin(), OptionalActions::Now, &original);
        }))
    }
}

/// On other systems, the terminal delivers keys only after Enter.
#[cfg(not(unix))]
mod single_keys {
    pub(super) fn enable() {}
}

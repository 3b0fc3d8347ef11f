//! The prompt, with its history.

use std::io;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rustyline::error::ReadlineError;
use rustyline::history::{FileHistory, History};
use rustyline::{CompletionType, Config, Editor};

use super::docs::Docs;
use super::format::Style;
use super::help;
use super::hints::Hints;
use super::input_line::{self, Line};
use super::output;
use super::session::Session;
use crate::clock::instant;

/// A command's duration is printed if it takes at least this long.
const SLOW: Duration = Duration::from_millis(500);

/// The commands, options and settings that a password can follow.
const BEFORE_PASSWORD: [&str; 10] = [
    "auth",
    "auth2",
    "setuser",
    "requirepass",
    "masterauth",
    "primaryauth",
    "auth-pass",
    "sentinel-pass",
    "tls-key-file-pass",
    "tls-client-key-file-pass",
];

type Prompt = Editor<Hints, FileHistory>;

/// Runs the prompt until the user quits. Returns false if the terminal fails or the output is closed.
pub(super) fn run(session: &mut Session) -> bool {
    // Disable bracketed paste, which would deliver several pasted commands as one line.
    let config = Config::builder().bracketed_paste(false).auto_add_history(false);
    let config = config.completion_type(CompletionType::List).build();
    let Ok(mut editor) = Prompt::with_config(config) else {
        return input_line::run(session, io::stdin().lock());
    };
    let history = history_path();
    if let Some(path) = &history {
        // The file does not exist on the first run.
        let _ = editor.load_history(path);
    }
    session.interrupt.listen();
    session.print_redirects = true;
    session.connect();
    editor.set_helper(Some(Hints::new(Docs::default())));
    let mut logins_at_last_fetch = 0;
    while output::is_open() {
        if session.take_unreachable() {
            errln!("The next command will try again. To use another server, type: connect HOST PORT");
        }
        if let Some(hints) = editor.helper_mut()
            && hints.docs.commands.is_empty()
            && session.logins > logins_at_last_fetch
        {
            logins_at_last_fetch = session.logins;
            hints.docs = session.fetch_docs();
        }
        match editor.readline(&session.prompt()) {
            Ok(line) => {
                if !line.trim().is_empty() {
                    let _ = editor.add_history_entry(line.as_str());
                    // Save at once, because the terminal may be closed while the command runs.
                    if let Some(path) = &history {
                        save(&line, path);
                    }
                }
                if !execute_line(session, &mut editor, &line) {
                    return true;
                }
            }
            // As in a shell, Ctrl-C discards the line and Ctrl-D exits.
            Err(ReadlineError::Interrupted) => {}
            Err(ReadlineError::Eof) => return true,
            Err(error) if is_broken_pipe(&error) => break,
            Err(ReadlineError::Io(error)) if error.kind() == io::ErrorKind::InvalidData => {
                #[cfg(unix)]
                discard_pending_input();
                // The editor leaves its hint on the screen.
                if console::user_attended() {
                    let _ = console::Term::stdout().clear_to_end_of_screen();
                }
                errln!("Error: The input is not UTF-8, and was discarded.");
                errln!(r#"Set the terminal to UTF-8, or write the bytes as in "\xd6\xd0"."#);
            }
            Err(error) => {
                errln!("Error: cannot read from the terminal: {error}");
                return false;
            }
        }
    }
    errln!("Error: The prompt cannot be shown, because standard output is closed.");
    false
}

fn is_broken_pipe(error: &ReadlineError) -> bool {
    match error {
        ReadlineError::Io(error) => error.kind() == io::ErrorKind::BrokenPipe,
        #[cfg(unix)]
        ReadlineError::Errno(errno) => *errno as i32 == libc::EPIPE,
        _ => false,
    }
}

/// Discards the rest of a paste, which could otherwise continue in the middle of a line.
#[cfg(unix)]
fn discard_pending_input() {
    use rustix::io::{ioctl_fionread, read};
    while ioctl_fionread(io::stdin()).is_ok_and(|pending| pending > 0)
        && read(io::stdin(), &mut [0; 1024]).is_ok()
    {}
}

/// `None` if the user has turned off the history of `redis-cli`. We do not share its file, whose format
/// differs.
fn history_path() -> Option<PathBuf> {
    let is_off = std::env::var_os("REDISCLI_HISTFILE").is_some_and(|path| path == "/dev/null");
    std::env::home_dir().filter(|_| !is_off).map(|home| home.join(".ha-cli-history"))
}

/// Appends a line to the history file. The editor's own history is never saved, because it has passwords.
fn save(line: &str, path: &Path) {
    if !holds_a_password(line) {
        let mut history = FileHistory::new();
        // The prompt must also work with a read-only home directory.
        let _ = history.add(line).and_then(|_| history.append(path));
    }
}

/// True if the line may contain a password. The line is not parsed as a command, because a mistyped command
/// contains the password too.
fn holds_a_password(line: &str) -> bool {
    let line = line.trim().to_ascii_lowercase();
    let words = line.split(|ch: char| ch.is_whitespace() || "\"'=".contains(ch));
    line.starts_with("auth") || words.rev().skip(1).any(|word| BEFORE_PASSWORD.contains(&word))
}

/// Executes one line of input. Returns false to exit.
fn execute_line(session: &mut Session, editor: &mut Prompt, line: &str) -> bool {
    let hints = editor.helper_mut().expect("the helper is set before the first prompt");
    match Line::parse(line.as_bytes()) {
        Line::Empty => {}
        Line::Invalid(error) => outln!("{error}"),
        Line::Quit => return false,
        Line::Clear => drop(editor.clear_screen()),
        Line::Help(topic) => outln!("{}", help::about(Some(&hints.docs), &topic).trim_end()),
        Line::ShowHints(shown) => hints.shown = shown,
        Line::Connect(address) => {
            hints.docs = Docs::default();
            session.go_to(address);
        }
        Line::Command { args, times } => run_timed(session, &args, times),
    }
    true
}

fn run_timed(session: &mut Session, command: &[Vec<u8>], times: u32) {
    let start = instant();
    if !session.repeat(command, times) {
        return;
    }
    let elapsed = start.elapsed();
    if elapsed >= SLOW && session.settings.style == Style::Pretty {
        outln!("({:.2}s)", elapsed.as_secs_f64());
    }
}

use std::time::Duration;

use core_types::Endpoint;
use rustyline::error::ReadlineError;
use rustyline::history::FileHistory;
use rustyline::{CompletionType, Config, Editor};
use solution_0::split_inline;

use super::docs::Docs;
use super::format::Style;
use super::help;
use super::hints::Hints;
use super::reply_mode::take_repetition;
use super::session::Session;
use crate::clock::instant;

/// A command's duration is printed if it takes at least this long.
const SLOW: Duration = Duration::from_millis(500);

type Prompt = Editor<Hints, FileHistory>;

/// Runs the prompt until the user quits.
pub(super) fn run(session: &mut Session) {
    // Disable bracketed paste, which would deliver several pasted commands as one line.
    let config = Config::builder().bracketed_paste(false).auto_add_history(false);
    let config = config.completion_type(CompletionType::List).build();
    let Ok(mut editor) = Prompt::with_config(config) else {
        session.run_lines(std::io::stdin().lock());
        return;
    };
    let history = std::env::home_dir().map(|home| home.join(".ha-cli-history"));
    if let Some(path) = &history {
        // The file does not exist on the first run.
        let _ = editor.load_history(path);
    }
    session.interrupt.listen();
    session.print_redirects = true;
    session.connect();
    editor.set_helper(Some(Hints::new(fetch_docs(session))));
    loop {
        match editor.readline(&prompt(session)) {
            Ok(line) => {
                if !line.trim().is_empty() && !holds_a_password(&line) {
                    let _ = editor.add_history_entry(line.as_str());
                }
                if !execute_line(session, &mut editor, &line) {
                    break;
                }
            }
            // As in a shell, Ctrl-C discards the line and Ctrl-D exits.
            Err(ReadlineError::Interrupted) => {}
            Err(_) => break,
        }
    }
    if let Some(path) = &history {
        let _ = editor.save_history(path);
    }
}

fn prompt(session: &Session) -> String {
    if !session.is_connected() {
        return "not connected> ".into();
    }
    let settings = &session.settings;
    let db = if settings.db > 0 { format!("[{}]", settings.db) } else { String::new() };
    let transaction = if session.in_transaction { "(TX)" } else { "" };
    format!("{}{db}{transaction}> ", settings.show(&session.here))
}

/// True if the line may contain a password. Such lines are not saved in the history.
fn holds_a_password(line: &str) -> bool {
    let line = line.to_ascii_lowercase();
    let is_auth = line.trim_start().starts_with("auth");
    is_auth || ["requirepass", "masterauth", " auth ", " setuser "].iter().any(|arg| line.contains(arg))
}

/// Fetches `COMMAND DOCS`. The result is empty if the server does not support it.
fn fetch_docs(session: &mut Session) -> Docs {
    session.ask(&["COMMAND", "DOCS"]).map(|answer| Docs::read(&answer)).unwrap_or_default()
}

/// Executes one line of input. Returns false to exit.
fn execute_line(session: &mut Session, editor: &mut Prompt, line: &str) -> bool {
    let Ok(args) = split_inline(line.as_bytes()) else {
        outln!("Invalid argument(s)");
        return true;
    };
    let mut command: Vec<Vec<u8>> = args.as_args().iter().map(<[u8]>::to_vec).collect();
    let Some(first) = command.first() else { return true };
    match first.to_ascii_lowercase().as_slice() {
        b"quit" | b"exit" => return false,
        b"clear" => drop(editor.clear_screen()),
        b"help" | b"?" => {
            let args: Vec<_> = command[1..].iter().map(|arg| String::from_utf8_lossy(arg)).collect();
            print!("{}", help::about(editor.helper().map(Hints::docs), &args.join(" ")));
        }
        b":set" => match (command.get(1).map(Vec::as_slice), editor.helper_mut()) {
            (Some(b"hints"), Some(hints)) => hints.shown = true,
            (Some(b"nohints"), Some(hints)) => hints.shown = false,
            _ => outln!("`:set hints` or `:set nohints`"),
        },
        b"connect" if command.len() == 3 => {
            let port = std::str::from_utf8(&command[2]).ok().and_then(|port| port.parse().ok());
            match port {
                None => outln!("Invalid port"),
                Some(port) => {
                    let host = String::from_utf8_lossy(&command[1]).into_owned();
                    if session.go_to(Endpoint { host, port }) {
                        let docs = fetch_docs(session);
                        editor.set_helper(Some(Hints::new(docs)));
                    }
                }
            }
        }
        _ => {
            let times = take_repetition(&mut command);
            run_timed(session, &command, times);
        }
    }
    true
}

fn run_timed(session: &mut Session, command: &[Vec<u8>], times: u32) {
    let start = instant();
    for _ in 0..times {
        if !session.run(command) || session.interrupted {
            return;
        }
    }
    let elapsed = start.elapsed();
    if elapsed >= SLOW && session.settings.style == Style::Pretty {
        outln!("({:.2}s)", elapsed.as_secs_f64());
    }
}

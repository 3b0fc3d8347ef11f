//! `--until TEXT`: repeats a command until its output contains the text, so that a script can wait for a
//! replica or a failover without a loop, which each shell writes differently.
//!
//! Each attempt is a new `ha-cli` process. So every other option works as usual, including `--cluster`, and
//! an attempt that hangs on a paused server can be ended.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, IsTerminal, Read, Write};
use std::process::{Child, Command, Stdio};
use std::sync::Once;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail};

use crate::clock::{instant, pause};

const INTERVAL: Duration = Duration::from_millis(100);

/// Set for an attempt, which then writes [`REPLY_MARK`] to standard error at its first reply. Its output does
/// not show that: a redirection prints nothing, and `--cluster` prints connection errors like results.
const REPORT_REPLY: &str = "HA_CLI_REPORT_REPLY";
const REPLY_MARK: u8 = 0;

const NO_REPLY: &str = "The server has not replied";

/// How many characters of a reply a notice shows, if no line has the awaited field.
const EXCERPT_WIDTH: usize = 80;

/// The time limits of a wait.
#[derive(Clone, Copy)]
struct Limits {
    total: Duration,
    /// For the first attempt. It doubles whenever an attempt exceeds it, so a slow command still finishes.
    attempt: Duration,
    /// After this long without a reply, the user is told, because the port is probably wrong or the server
    /// has not started.
    silence: Duration,
    /// After this long, the user is shown the last reply, because the command or the text may be mistyped.
    /// `None` unless standard error is a terminal.
    mismatch: Option<Duration>,
}

const LIMITS: Limits = Limits {
    // Longer than a failover with Sentinel's default `down-after-milliseconds` of 30 seconds.
    total: Duration::from_secs(60),
    attempt: Duration::from_secs(2),
    silence: Duration::from_secs(5),
    mismatch: Some(Duration::from_secs(3)),
};

/// Waits for `text`. `args` is the whole command line, without the program name. An attempt that
/// `changes_cluster` is ended only at the deadline, because it could leave a slot half migrated.
pub(super) fn run(text: &str, args: &[OsString], changes_cluster: bool) -> bool {
    let limits = Limits {
        attempt: if changes_cluster { LIMITS.total } else { LIMITS.attempt },
        mismatch: LIMITS.mismatch.filter(|_| io::stderr().is_terminal()),
        ..LIMITS
    };
    let waited = std::env::current_exe().context("cannot find this program").and_then(|program| {
        // The text is looked for in the output that a terminal would get.
        Wait::new(text, limits, &mut io::stderr()).run(Command::new(program).arg("--no-raw").args(args))
    });
    waited.map_err(|error| errln!("Error: {error:#}")).is_ok()
}

/// If this process is an attempt, tells the waiting process that a server has replied.
pub(super) fn report_reply() {
    static FIRST: Once = Once::new();
    FIRST.call_once(|| {
        if is_attempt() {
            let _ = io::stderr().write_all(&[REPLY_MARK]);
        }
    });
}

/// Whether this process is an attempt, which ignores `--until` and runs the command once.
pub(super) fn is_attempt() -> bool {
    std::env::var_os(REPORT_REPLY).is_some()
}

/// If this process is an attempt, makes it stop when a signal has killed the waiting process, which holds the
/// other end of its standard input. Otherwise a blocked `BLPOP` would stay behind, and take an element.
#[cfg(unix)]
pub(super) fn end_attempt_with_parent() {
    use std::fs::File;

    if !(is_attempt() && crate::start::ends_with_parent()) {
        return;
    }
    // The command gets an empty input instead, so that a question of `--cluster` does not wait for an answer.
    if let (Ok(pipe), Ok(null)) = (rustix::io::dup(io::stdin()), File::open("/dev/null"))
        && rustix::stdio::dup2_stdin(null).is_ok()
    {
        thread::spawn(move || {
            let _ = io::copy(&mut File::from(pipe), &mut io::sink());
            super::cluster::interrupt::request();
        });
    }
}

/// A wait in progress.
struct Wait<'a> {
    text: &'a str,
    limits: Limits,
    /// When the wait began, or the last attempt with a reply ended.
    silent_since: Instant,
    last_error: String,
    has_explained_silence: bool,
    /// When to show the last reply. `None` once that is done, or if it is not wanted.
    show_reply_at: Option<Instant>,
    notices: &'a mut dyn Write,
}

/// What an attempt has done so far.
#[derive(Default)]
struct Attempt {
    has_reply: bool,
    has_exited: bool,
    output: String,
    errors: String,
}

enum Event {
    Reply,
    Output(String),
    Errors(String),
}

impl<'a> Wait<'a> {
    fn new(text: &'a str, limits: Limits, notices: &'a mut dyn Write) -> Wait<'a> {
        let now = instant();
        Wait {
            text,
            limits,
            silent_since: now,
            last_error: NO_REPLY.into(),
            has_explained_silence: false,
            show_reply_at: limits.mismatch.map(|delay| now + delay),
            notices,
        }
    }

    fn run(&mut self, command: &mut Command) -> Result<()> {
        command.env(REPORT_REPLY, "1").stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
        #[cfg(unix)]
        command.env(crate::start::EXIT_WITH_PARENT, "1").stdin(Stdio::piped());
        let deadline = instant() + self.limits.total;
        let mut last = format!("{NO_REPLY}.");
        while instant() < deadline {
            let mut child = command.spawn().context("cannot run the command")?;
            let end = deadline.min(instant() + self.limits.attempt);
            let Attempt { has_reply, has_exited, output, errors } = self.follow(&events(&mut child), end);
            // This fails only if the process has exited.
            let _ = child.kill();
            child.wait()?;
            if has_exited {
                // An error message is no reply, although "Could not connect to Redis at …" contains a port.
                if output.contains(self.text) {
                    return Ok(());
                }
                last = format!("The last attempt printed:\n{output}{errors}");
                if has_reply {
                    self.explain_mismatch(instant(), if output.is_empty() { &errors } else { &output });
                }
            } else if end < deadline {
                last =
                    if has_reply { "The command has not finished.".into() } else { format!("{NO_REPLY}.") };
                self.limits.attempt *= 2;
            }
            let error = errors.lines().chain(output.lines()).next_back().filter(|_| has_exited && !has_reply);
            self.last_error = error.unwrap_or(NO_REPLY).into();
            if has_reply {
                self.silent_since = instant();
            } else {
                self.explain_silence(instant());
            }
            pause(INTERVAL);
        }
        let (seconds, text) = (self.limits.total.as_secs(), self.text);
        bail!("timed out after {seconds} s of waiting for {text:?}. {}", last.trim_end())
    }

    /// Follows an attempt until it exits, or until `end`.
    fn follow(&mut self, events: &Receiver<Event>, end: Instant) -> Attempt {
        let mut attempt = Attempt::default();
        while !attempt.has_exited && instant() < end {
            match events.recv_timeout(INTERVAL) {
                Ok(Event::Reply) => attempt.has_reply = true,
                Ok(Event::Output(text)) => attempt.output = text,
                Ok(Event::Errors(text)) => attempt.errors = text,
                Err(RecvTimeoutError::Disconnected) => attempt.has_exited = true,
                Err(RecvTimeoutError::Timeout) if attempt.has_reply => {}
                Err(RecvTimeoutError::Timeout) => self.explain_silence(instant()),
            }
        }
        attempt
    }

    /// Says once what we are waiting for, if there has been no reply for too long.
    fn explain_silence(&mut self, now: Instant) {
        if !self.has_explained_silence && now >= self.silent_since + self.limits.silence {
            self.has_explained_silence = true;
            self.notify(&format!("{}. Ctrl-C stops the wait.", self.last_error.trim_end_matches('.')));
        }
    }

    /// Shows once what the server replies instead of the text, if the wait has lasted long enough.
    fn explain_mismatch(&mut self, now: Instant, reply: &str) {
        if self.show_reply_at.take_if(|at| now >= *at).is_some() {
            self.notify(&format!("Last reply: {}", excerpt(reply, self.text)));
        }
    }

    fn notify(&mut self, reason: &str) {
        let line = format!("Still waiting for {:?}. {reason}\n", self.text);
        let _ = self.notices.write_all(line.as_bytes());
    }
}

/// Shortens a reply to one line. If `text` names fields, as in `role:master` or `slaves=2,sentinels=3`, that
/// is the whole line that matches the most of it, or else the first line with one of the fields.
fn excerpt(reply: &str, text: &str) -> String {
    let prefixes = text.rmatch_indices([':', '=']).map(|(separator, _)| &text[..=separator]);
    let fields = text.split_inclusive([',', ':', '=']).filter(|part| part.ends_with([':', '=']));
    if let Some(line) = prefixes.chain(fields).find_map(|part| reply.lines().find(|line| line.contains(part)))
    {
        return line.trim().into();
    }
    let mut excerpt = reply.split_whitespace().collect::<Vec<_>>().join(" ");
    if let Some((end, _)) = excerpt.char_indices().nth(EXCERPT_WIDTH) {
        excerpt.replace_range(end.., "…");
    }
    excerpt
}

/// Reads an attempt's pipes on other threads. The channel is disconnected when both have closed.
fn events(child: &mut Child) -> Receiver<Event> {
    fn rest(mut pipe: impl Read, mut bytes: Vec<u8>) -> String {
        let _ = pipe.read_to_end(&mut bytes);
        String::from_utf8_lossy(&bytes).into_owned()
    }
    let (sender, receiver) = mpsc::channel();
    if let Some(pipe) = child.stdout.take() {
        let sender = sender.clone();
        thread::spawn(move || sender.send(Event::Output(rest(pipe, Vec::new()))));
    }
    if let Some(mut pipe) = child.stderr.take().map(BufReader::new) {
        thread::spawn(move || {
            let mut bytes = Vec::new();
            let _ = pipe.read_until(REPLY_MARK, &mut bytes);
            if bytes.pop_if(|last| *last == REPLY_MARK).is_some() {
                sender.send(Event::Reply)?;
            }
            sender.send(Event::Errors(rest(pipe, bytes)))
        });
    }
    receiver
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Waits for a script to print "up". Returns the error, if any, and the notices.
    #[cfg(unix)]
    fn wait(script: &str, limits: Limits) -> (Option<String>, String) {
        let mut notices = Vec::new();
        let result = Wait::new("up", limits, &mut notices).run(Command::new("sh").args(["-c", script]));
        (result.err().map(|error| error.to_string()), String::from_utf8(notices).unwrap())
    }

    #[test]
    #[cfg(unix)]
    fn a_wait_ends_with_a_match_or_at_the_deadline() {
        assert_eq!(wait("echo link:up", LIMITS).0, None);
        for script in ["echo down", "echo up >&2", "kill -STOP $$"] {
            let error = wait(script, Limits { total: Duration::from_secs(1), ..LIMITS }).0.unwrap();
            assert!(error.starts_with("timed out after 1 s of waiting for \"up\". "), "{error}");
        }
    }

    #[test]
    #[cfg(unix)]
    fn the_limit_of_an_attempt_grows_until_a_slow_command_finishes() {
        let limits = Limits { attempt: Duration::from_millis(50), ..LIMITS };
        assert_eq!(wait("sleep 0.25; echo up", limits).0, None);
    }

    #[test]
    #[cfg(unix)]
    fn a_wait_without_replies_is_explained_once_even_during_an_attempt() {
        let limits = Limits { total: Duration::from_millis(500), silence: Duration::ZERO, ..LIMITS };
        let expected = "Still waiting for \"up\". The server has not replied. Ctrl-C stops the wait.\n";
        assert_eq!(wait("kill -STOP $$", limits).1, expected);
    }

    #[test]
    fn the_notice_comes_after_five_seconds_and_gives_the_last_error() {
        let notice_after = |seconds| {
            let mut notices = Vec::new();
            let mut wait = Wait::new("up", LIMITS, &mut notices);
            wait.last_error = "Connection refused".into();
            wait.explain_silence(wait.silent_since + Duration::from_secs(seconds));
            String::from_utf8(notices).unwrap()
        };
        assert_eq!(notice_after(4), "");
        assert_eq!(notice_after(5), "Still waiting for \"up\". Connection refused. Ctrl-C stops the wait.\n");
    }

    #[test]
    #[cfg(unix)]
    fn the_last_reply_is_shown_once_and_only_on_a_terminal() {
        // The third attempt succeeds, so the test depends on no deadline.
        let script = r#"printf '\0' >&2; printf x >>"$0"
            if grep -q xxx "$0"; then rm "$0"; echo up; else echo ERR unknown command; fi"#;
        let counter = std::env::temp_dir().join(format!("ha-cli-last-reply-{}", std::process::id()));
        let notice = "Still waiting for \"up\". Last reply: ERR unknown command\n";
        for (mismatch, expected) in [(Some(Duration::ZERO), notice), (Some(LIMITS.total), ""), (None, "")] {
            let mut notices = Vec::new();
            let mut wait =
                Wait::new("up", Limits { mismatch, silence: LIMITS.total, ..LIMITS }, &mut notices);
            wait.run(Command::new("sh").args(["-c", script]).arg(&counter)).unwrap();
            assert_eq!(String::from_utf8(notices).unwrap(), expected);
        }
    }

    #[test]
    fn an_excerpt_is_the_awaited_field_or_the_start_of_the_reply() {
        let info = "role:slave\r\nmaster_link_status:down\r\n";
        assert_eq!(excerpt(info, "status:up"), "master_link_status:down");
        assert_eq!(excerpt(info, "state:ok"), "role:slave master_link_status:down");
        let line =
            "master0:name=shop-in-frankfurt,status=ok,address=192.168.100.100:7100,slaves=1,sentinels=2";
        for text in ["sentinels=3", "slaves=2,sentinels=3", "7101,slaves=1"] {
            assert_eq!(excerpt(&format!("sentinel_masters:1\r\n{line}\r\n"), text), line);
        }
        assert_eq!(excerpt(&"é".repeat(200), "up"), "é".repeat(EXCERPT_WIDTH) + "…");
    }

    #[test]
    #[cfg(unix)]
    fn only_a_reply_ends_the_silence() {
        for (script, is_silent, last_error) in [
            (r"printf '\0' >&2; echo LOADING >&2; echo down", false, NO_REPLY),
            ("echo Warning >&2; echo refused >&2", true, "refused"),
        ] {
            let mut notices = io::sink();
            let mut wait = Wait::new("up", LIMITS, &mut notices);
            let began = wait.silent_since;
            // The second attempt succeeds, so the test depends on no deadline.
            let marker = std::env::temp_dir().join(format!("ha-cli-until-{}", std::process::id()));
            let script = format!("if [ -e \"$0\" ]; then rm \"$0\"; echo up; else : >\"$0\"; {script}; fi");
            wait.run(Command::new("sh").args(["-c", &script]).arg(marker)).unwrap();
            assert_eq!((wait.silent_since == began, wait.last_error.as_str()), (is_silent, last_error));
        }
    }
}

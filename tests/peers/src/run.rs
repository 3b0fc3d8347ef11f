//! One run of a stage: its record of messages, its first error, and waiting.

use std::collections::VecDeque;
use std::net::UdpSocket;
use std::ops::Range;
use std::path::Path;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use tempfile::TempDir;

use crate::{Failure, Program, Result};

/// Below the ephemeral range, so that no outgoing connection can take a port while its owner is down.
const PORTS: Range<u16> = 10_000..12_000;

/// How many messages and how many lines of output are kept, and how many characters of each. The messages
/// must reach back beyond the pings of a whole timeout.
const MAX_LINES: usize = 20_000;
const MAX_CHARS: usize = 200;

/// The longest time between two checks of a condition.
pub(crate) const POLL: Duration = Duration::from_millis(10);

/// A handle to the run, shared by the stage and the threads of its peers.
#[derive(Clone)]
pub struct Run(Arc<Shared>);

struct Shared {
    program: Program,
    directory: TempDir,
    state: Mutex<State>,
    failed: Condvar,
}

#[derive(Default)]
struct State {
    messages: VecDeque<String>,
    output: VecDeque<String>,
    error: Option<String>,
    is_over: bool,
    reserved_ports: Vec<UdpSocket>,
    filter: Option<MessageFilter>,
}

type MessageFilter = Box<dyn FnMut(&str) -> bool + Send>;

impl Run {
    pub(crate) fn new(program: &Program) -> Result<Run> {
        let directory =
            TempDir::new().map_err(|error| format!("The test cannot create a folder: {error}."))?;
        Ok(Run(Arc::new(Shared {
            program: program.clone(),
            directory,
            state: Mutex::default(),
            failed: Condvar::new(),
        })))
    }

    pub(crate) fn program(&self) -> &Program {
        &self.0.program
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// An empty folder for the program's files.
    pub fn directory(&self) -> &Path {
        self.0.directory.path()
    }

    /// A free port. Other runs avoid it until this one ends, because this one holds the same UDP port.
    pub fn free_port(&self) -> Result<u16> {
        let reserve = |port: u16| {
            let socket = UdpSocket::bind(("127.0.0.1", port)).ok()?;
            is_free(port).then_some((port, socket))
        };
        let (port, socket) = PORTS.into_iter().find_map(reserve).ok_or("The test finds no free port.")?;
        self.state().reserved_ports.push(socket);
        Ok(port)
    }

    /// Tells the learner what the stage does next, such as "the master is killed".
    pub fn note(&self, text: &str) {
        self.record(&format!("# {text}"));
    }

    /// From now on, records only the messages and notes that `keep` accepts.
    pub(crate) fn filter_messages(&self, keep: impl FnMut(&str) -> bool + Send + 'static) {
        self.state().filter = Some(Box::new(keep));
    }

    /// Adds a line to the messages, unless the run has failed already.
    pub(crate) fn record(&self, line: &str) {
        let mut state = self.state();
        if state.error.is_none() && state.filter.as_mut().is_none_or(|keep| keep(line)) {
            push_line(&mut state.messages, line);
        }
    }

    pub(crate) fn record_output(&self, line: &str) {
        push_line(&mut self.state().output, line);
    }

    /// Whether the program's last lines of output contain `word`, in any letter case.
    pub(crate) fn has_printed(&self, word: &str) -> bool {
        self.state().output.iter().any(|line| line.to_lowercase().contains(&word.to_lowercase()))
    }

    /// Fails the run from any thread. Only the first error counts, and it is returned.
    pub fn fail(&self, detail: impl Into<String>) -> String {
        let error = self.state().error.get_or_insert_with(|| detail.into()).clone();
        self.0.failed.notify_all();
        error
    }

    /// Returns an error if the run has failed or ended.
    pub fn check(&self) -> Result {
        let state = self.state();
        state.error.clone().or_else(|| state.is_over.then(String::new)).map_or(Ok(()), Err)
    }

    /// Calls `probe` until it finds something. After the timeout, the run fails with the detail `otherwise`.
    pub fn wait_for<T>(&self, otherwise: &str, mut probe: impl FnMut() -> Result<Option<T>>) -> Result<T> {
        let deadline = Instant::now() + self.program().timeout;
        loop {
            self.check()?;
            let is_last = Instant::now() >= deadline;
            match probe()? {
                Some(found) => return Ok(found),
                None if is_last => return Err(self.fail(otherwise)),
                None => drop(self.0.failed.wait_timeout(self.state(), POLL)),
            }
        }
    }

    /// Like [`wait_for`](Run::wait_for), for a condition.
    pub fn wait_until(&self, otherwise: &str, mut holds: impl FnMut() -> bool) -> Result {
        self.wait_for(otherwise, || Ok(holds().then_some(())))
    }

    pub(crate) fn finish(&self, result: Result) -> Option<Failure> {
        let mut state = self.state();
        state.is_over = true;
        let detail = state.error.clone().or(result.err())?;
        Some(Failure { detail, messages: state.messages.clone().into(), output: state.output.clone().into() })
    }
}

fn is_free(port: u16) -> bool {
    std::net::TcpListener::bind(("127.0.0.1", port)).is_ok()
}

/// Keeps a line in a form that is safe to print.
fn push_line(lines: &mut VecDeque<String>, line: &str) {
    if lines.len() == MAX_LINES {
        lines.pop_front();
    }
    let shown = line.chars().take(MAX_CHARS).map(|ch| if ch.is_control() { ' ' } else { ch });
    lines.push_back(shown.chain(line.chars().nth(MAX_CHARS).map(|_| '…')).collect());
}

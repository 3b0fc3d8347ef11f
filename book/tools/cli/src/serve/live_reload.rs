//! Live reload: notifies open pages of a new build.
//!
//! Each page long-polls `/-live?VERSION`, and gets a reply when there is a newer version. Background tabs do
//! not poll, because browsers allow only a few connections to one host.

use std::sync::Mutex;

use tiny_http::{Request, Response};

use super::respond;

/// The path that pages poll.
pub(super) const PATH: &str = "/-live";

/// The script that polls. It declares the function `liveReload`.
const SCRIPT: &str = include_str!("live.js");

/// The maximum number of pending polls. When it is exceeded, the oldest poll is answered early.
const MAX_WAITING: usize = 64;

/// The state of the last build, and the pending polls.
#[derive(Default)]
pub(super) struct LiveReload {
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Counts the builds.
    version: u64,
    /// The problems of the last build.
    problems: Vec<String>,
    waiting: Vec<Request>,
}

impl State {
    fn json(&self) -> String {
        serde_json::json!({ "version": self.version, "problems": self.problems }).to_string()
    }

    fn reply(&self, request: Request) {
        // Ignore errors from a page that has been closed.
        let _ = respond(request, Response::from_string(self.json()));
    }
}

impl LiveReload {
    /// Publishes the result of a build to all pending polls.
    pub(super) fn show(&self, problems: Vec<String>) {
        let mut state = self.state.lock().expect("the lock is not poisoned");
        state.version += 1;
        state.problems = problems;
        for request in std::mem::take(&mut state.waiting) {
            state.reply(request);
        }
    }

    /// Answers a poll as soon as the current version differs from `version`.
    pub(super) fn answer_when_newer(&self, version: u64, request: Request) {
        let mut state = self.state.lock().expect("the lock is not poisoned");
        if version != state.version {
            state.reply(request);
            return;
        }
        if state.waiting.len() >= MAX_WAITING {
            let oldest = state.waiting.remove(0);
            state.reply(oldest);
        }
        state.waiting.push(request);
    }

    /// The live-reload script for a page.
    pub(super) fn script(&self) -> String {
        let state = self.state.lock().expect("the lock is not poisoned").json();
        // Escape `<`, because `</` could end the script element.
        let state = state.replace('<', "\\u003c");
        format!("<script>{SCRIPT}liveReload({state}, \"{PATH}\");</script>\n")
    }
}

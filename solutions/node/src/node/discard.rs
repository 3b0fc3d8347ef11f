//! Replies that no client waits for: those to a master's commands, and to the commands in a file.

use core_types::{Args, ExpiredKey, Protocol, Reply};
use keyspace::{Ctx, Handler};

use super::Node;

impl Node {
    /// Runs a command on data for no client. Returns the error that a client would have been told.
    #[inline]
    pub(super) fn run_unanswered(
        &mut self,
        db: usize,
        expired: ExpiredKey,
        handler: Handler,
        args: Args<'_>,
    ) -> Option<String> {
        let mut reply = Discard::default();
        let mut ctx = Ctx {
            keyspace: &mut self.keyspace,
            db,
            now: self.now,
            expired,
            protocol: Protocol::Resp2,
            may_block: false,
            reply: &mut reply,
            effects: &mut self.propagation.effects,
        };
        handler(&mut ctx, args);
        reply.error
    }
}

/// Takes a reply, and remembers only an error.
#[derive(Debug, Default)]
struct Discard {
    error: Option<String>,
}

impl Reply for Discard {
    fn simple(&mut self, _: &str) {}
    fn error(&mut self, text: &str) {
        self.error = Some(text.to_string());
    }
    fn integer(&mut self, _: i64) {}
    fn bulk(&mut self, _: &[u8]) {}
    fn null(&mut self) {}
    fn null_array(&mut self) {}
    fn array(&mut self, _: usize) {}
    fn map(&mut self, _: usize) {}
    fn set(&mut self, _: usize) {}
    fn push(&mut self, _: usize) {}
    fn double(&mut self, _: f64) {}
    fn boolean(&mut self, _: bool) {}
    fn big_number(&mut self, _: &str) {}
    fn verbatim(&mut self, _: &str, _: &[u8]) {}
}

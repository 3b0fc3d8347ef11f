//! Sends one command to one server, at most once, and reads its replies.

use std::io;

use core_types::Frame;

use super::Session;
use crate::cli::format::{Style, raw};
use crate::cli::output;
use crate::cli::reply_mode::{ReplyMode, is_queued, is_shutdown, is_verbatim_text};
use crate::cli::settings::Settings;
use crate::reason;

const UNKNOWN: &str = "The command's outcome is unknown: it may have run.";

/// How a command ended. In all cases but the first, everything has been printed.
pub(super) enum Outcome {
    Reply(Frame),
    /// The command succeeded without a final reply, as `SHUTDOWN` does.
    Finished,
    /// The command has certainly not run.
    NotSent,
    /// The connection broke, or Ctrl-C closed it, so the command may have run.
    Lost,
}

impl Session {
    /// Runs a command on the current server.
    pub(super) fn attempt(&mut self, command: &[Vec<u8>], asking: bool) -> Outcome {
        if !self.connect() {
            return Outcome::NotSent;
        }
        self.has_lost_connection = false;
        let result = self.exchange(command, asking);
        self.interrupted = self.interrupt.take();
        if result.is_err() || self.interrupted {
            self.disconnect(&self.here.clone());
        }
        // A subscription or `MONITOR` ends with its connection, so it leaves nothing in doubt.
        let is_in_doubt = ReplyMode::of(command) == ReplyMode::Reply;
        match result {
            Ok(outcome) => return outcome,
            Err(_) if self.interrupted && is_in_doubt => errln!("\nInterrupted. {UNKNOWN}"),
            Err(_) if self.interrupted => outln!(""),
            Err(error) if error.kind() == io::ErrorKind::InvalidData || !is_in_doubt => {
                errln!("Error: {}", reason(&error));
            }
            Err(_) if is_shutdown(command) => return Outcome::Finished,
            Err(error) => errln!("Error: {}\n{UNKNOWN}", reason(&error)),
        }
        Outcome::Lost
    }

    fn exchange(&mut self, command: &[Vec<u8>], asking: bool) -> io::Result<Outcome> {
        let Some(connection) = self.connections.get_mut(&self.here) else { return Ok(Outcome::NotSent) };
        let client = &mut connection.client;
        let _guard = self.interrupt.guard(client);
        client.send_asking(command, asking)?;
        let mode = if self.transaction.is_in_multi() { ReplyMode::Reply } else { ReplyMode::of(command) };
        let mut expected = if mode == ReplyMode::Unsubscribe { command.len() - 1 } else { 1 };
        if mode == ReplyMode::Subscribe && !matches!(self.settings.style, Style::Plain { .. }) {
            outln!("Reading messages... (press Ctrl-C to quit)");
        }
        loop {
            match (client.next_frame()?, mode) {
                // An unrelated push may precede the reply. For subscriptions, the push is the reply.
                (push @ Frame::Push(_), ReplyMode::Reply | ReplyMode::Monitor) => {
                    if self.settings.show_pushes {
                        output::print(self.settings.style.show(&push));
                    }
                }
                (error @ Frame::Error(_), _) => return Ok(Outcome::Reply(error)),
                (message, ReplyMode::Subscribe | ReplyMode::Monitor) => {
                    if !output::print(show(&self.settings, command, &message)) {
                        self.has_abandoned_stream = true;
                        return Ok(Outcome::Finished);
                    }
                }
                (reply, _) if expected > 1 => {
                    expected -= 1;
                    output::print(show(&self.settings, command, &reply));
                }
                (reply, _) => return Ok(Outcome::Reply(reply)),
            }
        }
    }

    /// Prints a reply, which may be an error. Returns false for an error reply under `-e`.
    pub(super) fn show_reply(&mut self, command: &[Vec<u8>], reply: &Frame) -> bool {
        if let Frame::Error(text) = reply
            && self.settings.error_is_failure
        {
            errln!("{text}");
            return false;
        }
        output::print(show(&self.settings, command, reply));
        true
    }
}

fn show(settings: &Settings, command: &[Vec<u8>], reply: &Frame) -> Vec<u8> {
    if is_verbatim_text(command) && !is_queued(reply) {
        raw(reply, b"\n")
    } else {
        settings.style.show(reply)
    }
}

//! Keeps `--stat` and `--latency` running while their server restarts.

use std::io::{self, ErrorKind, IsTerminal};
use std::time::Duration;

use anyhow::{Result, bail};
use core_types::Frame;

use crate::cli::client::Client;
use crate::cli::output;
use crate::cli::session::Session;
use crate::cli::settings::Settings;
use crate::clock::{instant, pause};
use crate::{os_error, reason};

/// The pause before each attempt to reconnect.
const RECONNECT_DELAY: Duration = Duration::from_secs(1);

/// Sends a command until it gets a reply, reconnecting as often as necessary. The command must only read,
/// because it may run more than once. Returns the reply, which may be an error, and its round-trip time.
pub(super) fn poll(client: &mut Client, settings: &Settings, command: &str) -> Result<(Frame, Duration)> {
    loop {
        let sent = instant();
        match client.call(&[command]) {
            Ok(reply) => return Ok((reply, sent.elapsed())),
            // The server does not speak RESP, so a new connection would not help.
            Err(error) if error.kind() == ErrorKind::InvalidData => return Err(os_error(error)),
            Err(error) => {
                // On a terminal, `--latency` leaves the cursor at the end of its line.
                let line_break = if io::stderr().is_terminal() { "\n" } else { "" };
                errln!("{line_break}{}. Reconnecting... (press Ctrl-C to quit)", reason(&error));
                *client = reconnect(settings)?;
            }
        }
    }
}

/// Connects and logs in. The session prints the reason for each failed attempt. Nothing else is printed
/// meanwhile, so only these messages can reveal that the reader of `--stat 2>&1 | head` has exited.
fn reconnect(settings: &Settings) -> Result<Client> {
    while output::is_stderr_open() {
        pause(RECONNECT_DELAY);
        if let Some(client) = Session::new(settings.clone()).into_client() {
            return Ok(client);
        }
    }
    bail!("standard error is closed")
}

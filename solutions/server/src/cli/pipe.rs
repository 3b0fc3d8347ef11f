//! `--pipe`: mass insertion.
//!
//! One thread writes commands as fast as the server accepts them, and another reads and counts the replies.
//! The commands are not parsed, so their number is unknown. To detect the last reply, the writer ends with an
//! `ECHO` of a random marker.

use std::hash::{BuildHasher, Hasher, RandomState};
use std::io::{self, Read, Write};
use std::net::Shutdown;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use bytes::BytesMut;
use core_types::{Frame, Rng, RunId, write_command};
use socket2::Socket;

use super::client::Client;
use super::socket::is_timeout;
use crate::reason;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Count {
    errors: u64,
    replies: u64,
}

/// Sends all of standard input, and returns true if there was no error. `timeout` is how many seconds to wait
/// for a reply after the last byte is sent (0: no limit).
pub(super) fn run(mut client: Client, timeout: u64) -> bool {
    let marker = RunId::random(&mut Rng::new(RandomState::new().build_hasher().finish())).to_string();
    let mut writing = match client.stream().try_clone() {
        Ok(stream) => stream,
        Err(error) => return failed("Error", &error),
    };
    // Check the timeout once a second.
    if let Err(error) = writing.set_read_timeout(Some(Duration::from_secs(1))) {
        return failed("Error", &error);
    }
    let all_sent = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let sent = send(io::stdin().lock(), &mut writing, &marker);
            match &sent {
                Ok(()) => outln!("All data transferred. Waiting for the last reply..."),
                Err(_) => drop(writing.shutdown(Shutdown::Both)),
            }
            all_sent.store(true, Ordering::SeqCst);
            sent
        });
        let mut count = Count::default();
        let received = receive(&mut client, &marker, &mut count, || all_sent.load(Ordering::SeqCst), timeout);
        if received.is_err() && !writer.is_finished() {
            // The writer may be blocked on standard input, so exit without joining it.
            let ok = report(received, timeout, count);
            std::process::exit(i32::from(!ok));
        }
        let sent = writer.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic));
        if let Err(error) = sent {
            failed("Error writing to the server", &error);
        }
        report(received, timeout, count)
    })
}

fn report(received: io::Result<()>, timeout: u64, mut count: Count) -> bool {
    let arrived = match received {
        Ok(()) => {
            outln!("Last reply received from server.");
            true
        }
        Err(error) if is_timeout(&error) => {
            errln!("No replies for {timeout} seconds: exiting.");
            count.errors += 1;
            false
        }
        Err(error) => failed("Error reading from the server", &error),
    };
    if !arrived {
        errln!("The outcome of the commands without a reply is unknown: they may have been executed.");
    }
    outln!("errors: {}, replies: {}", count.errors, count.replies);
    arrived && count.errors == 0
}

fn failed(what: &str, error: &io::Error) -> bool {
    errln!("{what}: {}", reason(error));
    false
}

/// Sends all of `input`, followed by the `ECHO`.
fn send(input: impl Read, stream: &mut Socket, marker: &str) -> io::Result<()> {
    io::copy(&mut io::BufReader::with_capacity(64 * 1024, input), stream)?;
    // The CRLF terminates an unterminated last line. The server ignores an empty line.
    let mut last = BytesMut::from("\r\n");
    write_command(&mut last, ["ECHO", marker].iter().map(|marker| marker.as_bytes()));
    stream.write_all(&last)
}

/// Reads replies up to the marker, and prints the errors.
fn receive(
    client: &mut Client,
    marker: &str,
    count: &mut Count,
    all_sent: impl Fn() -> bool,
    timeout: u64,
) -> io::Result<()> {
    let mut silent = 0;
    loop {
        match client.next_frame() {
            Ok(Frame::Bulk(bytes)) if bytes == marker.as_bytes() => return Ok(()),
            Ok(Frame::Push(_)) => {}
            Ok(reply) => {
                silent = 0;
                count.replies += 1;
                if let Frame::Error(text) = reply {
                    count.errors += 1;
                    errln!("{text}");
                }
            }
            Err(error) if is_timeout(&error) => {
                silent += u64::from(all_sent());
                if timeout > 0 && silent >= timeout {
                    return Err(error);
                }
            }
            Err(error) => return Err(error),
        }
    }
}

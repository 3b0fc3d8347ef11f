//! A model of a Redis master with one replica. It checks each `PSYNC` and `ACK` against what it has sent.

use std::mem;
use std::sync::{Mutex, MutexGuard, PoisonError};

use kit::Frame;

use super::history::History;
use super::rdb;
use crate::{Conn, Result, Run};

/// Ends a diskless transfer.
const EOF_MARK: &str = "e0f5c1d27a9b48361f0e5d4c3b2a19087f6e5d4c";

#[derive(Default)]
pub(super) struct Master {
    pub(super) history: History,
    pub(super) plan: Plan,
    pub(super) replica: Replica,
    link: Option<Link>,
}

/// What the stage wants the master to do and to check.
#[derive(Default)]
pub(super) struct Plan {
    /// `PSYNC` gets no reply, as if the snapshot took very long to start.
    pub(super) delays_sync: bool,
    /// The number of requests still to be refused with `-LOADING`.
    pub(super) refusals: usize,
    /// The link breaks in the middle of the next snapshot.
    pub(super) truncates_snapshot: bool,
    pub(super) writes_during_sync: &'static [&'static str],
    /// The number of bytes at the end of the stream that are still in transit on this link.
    pub(super) withheld: usize,
    pub(super) checks_acks: bool,
    pub(super) expects_resume: bool,
}

/// What the master knows of the program, across all links.
#[derive(Default)]
pub(super) struct Replica {
    pub(super) port: u16,
    /// The ID that came with its last complete snapshot or `+CONTINUE`.
    id: Option<String>,
    /// The offsets up to which the stream has been sent and acknowledged.
    sent: usize,
    pub(super) acked: usize,
    pub(super) psync_count: usize,
    pub(super) ack_count: usize,
    pub(super) has_closed_link: bool,
}

struct Link {
    conn: Conn,
    /// After a diskless transfer, Redis starts the stream only at the first `ACK`.
    awaits_ack: bool,
}

/// What the program has said on one connection.
#[derive(Default)]
struct Session {
    port: Option<u16>,
    capabilities: Vec<String>,
    has_pending_reply: bool,
    /// The number of the `PSYNC` that made this connection a replication link.
    psync: Option<usize>,
}

pub(super) fn lock(master: &Mutex<Master>) -> MutexGuard<'_, Master> {
    master.lock().unwrap_or_else(PoisonError::into_inner)
}

pub(super) fn serve(run: &Run, master: &Mutex<Master>, conn: &Conn) {
    let mut session = Session::default();
    while let Some(words) = conn.read_command() {
        let words = Vec::from_iter(words.iter().map(String::as_str));
        let mut master = lock(master);
        if let Err(detail) = master.handle(run, conn, &mut session, &words) {
            run.fail(detail);
        }
    }
    let mut master = lock(master);
    if master.is_link(&session) {
        run.note("your program closes the link");
        master.replica.has_closed_link = true;
    }
}

impl Session {
    fn is_capable_of(&self, name: &str) -> bool {
        self.capabilities.iter().any(|capability| capability.eq_ignore_ascii_case(name))
    }

    fn configure(&mut self, options: &[&str]) -> Frame {
        for option in options.chunks(2) {
            match (option[0].to_lowercase().as_str(), option.get(1)) {
                (_, None) => return Frame::Error("ERR syntax error".into()),
                ("listening-port", Some(port)) => self.port = port.parse().ok(),
                ("capa", Some(name)) => self.capabilities.push(name.to_string()),
                ("ip-address", _) => {}
                (name, _) => return Frame::Error(format!("ERR Unrecognized REPLCONF option: {name}")),
            }
        }
        Frame::Simple("OK".into())
    }
}

impl Master {
    fn is_link(&self, session: &Session) -> bool {
        self.link.is_some() && session.psync == Some(self.replica.psync_count)
    }

    pub(super) fn has_link(&self) -> bool {
        self.link.is_some()
    }

    pub(super) fn break_link(&mut self) {
        self.plan.withheld = 0;
        if let Some(link) = self.link.take() {
            link.conn.close();
        }
    }

    fn handle(&mut self, run: &Run, conn: &Conn, session: &mut Session, words: &[&str]) -> Result {
        let reply = match words {
            ["REPLCONF", option, offset, ..] if option.eq_ignore_ascii_case("ACK") => {
                return if self.is_link(session) { self.acknowledge(run, offset) } else { Ok(()) };
            }
            _ if session.psync.is_some() => {
                return Err(
                    "After PSYNC, your replica sends a command other than REPLCONF ACK <offset>.".into()
                );
            }
            ["PING" | "PSYNC", ..] if self.plan.refusals > 0 => {
                self.plan.refusals -= 1;
                Frame::Error("LOADING Redis is loading the dataset in memory".into())
            }
            ["PSYNC", id, next] => return self.psync(run, conn, session, id, next),
            ["REPLCONF", options @ ..] => session.configure(options),
            ["PING"] => Frame::Simple("PONG".into()),
            ["PING" | "ECHO", text] => Frame::bulk(text),
            ["CLIENT", _, _, ..] | ["SELECT", "0"] => Frame::Simple("OK".into()),
            ["INFO", ..] => Frame::bulk(format!(
                "# Replication\r\nrole:master\r\nmaster_replid:{}\r\nmaster_repl_offset:{}\r\n",
                self.history.id,
                self.history.offset()
            )),
            ["PSYNC", ..] => Frame::Error("ERR wrong number of arguments for 'psync' command".into()),
            _ => Frame::Error(format!("ERR unknown command '{}'", words[0])),
        };
        session.has_pending_reply = conn.has_input();
        conn.send(&reply);
        Ok(())
    }

    fn psync(&mut self, run: &Run, conn: &Conn, session: &mut Session, id: &str, next: &str) -> Result {
        self.check_handshake(session)?;
        let next: i64 = next.parse().map_err(|_| "The offset in your PSYNC is not an integer.")?;
        let offset = usize::try_from(next.saturating_sub(1)).unwrap_or(0);
        self.check_position(id, offset)?;
        self.replica.psync_count += 1;
        session.psync = Some(self.replica.psync_count);
        if self.plan.delays_sync {
            return Ok(());
        }
        // A second link replaces the first, even if its close has not been noticed yet.
        self.replica.has_closed_link |= self.has_link();
        if self.history.can_continue(id, offset) {
            self.attach(conn, offset, false);
            let reply = Frame::Simple(format!("CONTINUE {}", self.history.id));
            self.send_stream_after(run, &reply.encode(), Some(reply.to_string()));
        } else {
            self.full_sync(run, conn, session.is_capable_of("eof"));
        }
        Ok(())
    }

    fn check_handshake(&self, session: &Session) -> Result {
        let detail = if session.has_pending_reply {
            "Your replica sends PSYNC before it has read the earlier replies. Redis refuses that."
        } else if session.port.is_none() {
            "Your replica sends PSYNC without REPLCONF listening-port <port> before it."
        } else if session.port != Some(self.replica.port) {
            "The port in your REPLCONF listening-port is not the one given by --port."
        } else if !session.is_capable_of("psync2") {
            "Your replica sends PSYNC without REPLCONF capa psync2 before it."
        } else {
            return Ok(());
        };
        Err(detail.into())
    }

    fn check_position(&self, id: &str, offset: usize) -> Result {
        let Replica { acked, sent, .. } = self.replica;
        let detail = match self.replica.id.as_deref() {
            _ if id == "?" && !self.plan.expects_resume => return Ok(()),
            None => "Your replica has no data yet, but its request is not PSYNC ? -1.",
            _ if id == "?" => "Your replica sends PSYNC ? -1, although it has data and could resume.",
            Some(known) if id == known => {
                if !self.plan.expects_resume || (acked..=sent).contains(&offset) {
                    return Ok(());
                } else if offset + 1 == acked {
                    "Your PSYNC asks for the last byte that your replica has, not for the first that it lacks."
                } else {
                    "The number in your PSYNC is not your replica's offset plus 1."
                }
            }
            _ if id == self.history.id => {
                "Your PSYNC has the ID of a snapshot that never arrived completely."
            }
            _ if self.history.secondary.as_ref().is_some_and(|(old, _)| id == old) => {
                "Your PSYNC has the old replication ID, although the master has announced a new one."
            }
            _ => "Your PSYNC does not have the replication ID that the master announced last.",
        };
        Err(detail.into())
    }

    fn attach(&mut self, conn: &Conn, offset: usize, awaits_ack: bool) {
        self.link = Some(Link { conn: conn.clone(), awaits_ack });
        self.replica.id = Some(self.history.id.clone());
        self.replica.sent = offset;
    }

    fn full_sync(&mut self, run: &Run, conn: &Conn, is_diskless: bool) {
        let snapshot = rdb::snapshot(&self.history.keys);
        let (header, trailer) = if is_diskless {
            (format!("$EOF:{EOF_MARK}"), EOF_MARK)
        } else {
            (format!("${}", snapshot.len()), "")
        };
        conn.send_bytes(b"\n\n", r"\n\n");
        conn.send(&Frame::Simple(format!("FULLRESYNC {} {}", self.history.id, self.history.offset())));
        conn.send_bytes(b"\n\n\n", r"\n\n\n");
        conn.send_bytes(format!("{header}\r\n").as_bytes(), &header);
        if mem::take(&mut self.plan.truncates_snapshot) {
            conn.send_bytes(&snapshot[..snapshot.len() / 2], "(half of the snapshot)");
            run.note("the link breaks");
            return conn.close();
        }
        self.attach(conn, self.history.offset(), is_diskless);
        self.replica.acked = 0;
        self.history.write(mem::take(&mut self.plan.writes_during_sync));
        self.send_stream_after(run, &[&snapshot, trailer.as_bytes()].concat(), Some("(the snapshot)".into()));
    }

    /// Sends the part of the stream that the replica lacks.
    pub(super) fn send_stream(&mut self, run: &Run) {
        self.send_stream_after(run, &[], None);
    }

    /// The stream shares a packet with `prefix`, so a program must keep what it reads beyond the prefix.
    fn send_stream_after(&mut self, run: &Run, prefix: &[u8], label: Option<String>) {
        let Some(link) = &self.link else { return };
        let from = self.replica.sent;
        if !link.awaits_ack {
            self.replica.sent = from.max(self.history.offset() - self.plan.withheld);
        }
        let (stream, labels) = self.history.stream(from, self.replica.sent);
        if let [earlier @ .., last] = &Vec::from_iter(label.into_iter().chain(labels))[..] {
            for label in earlier {
                run.record(&format!("master → you: {label}"));
            }
            link.conn.send_bytes(&[prefix, stream].concat(), last);
        }
    }

    fn acknowledge(&mut self, run: &Run, offset: &str) -> Result {
        if self.plan.checks_acks {
            let offset: i64 = offset.parse().map_err(|_| "The offset in your ACK is not an integer.")?;
            // A replica that is still loading may say that it has nothing.
            if let Ok(offset @ 1..) = usize::try_from(offset) {
                self.check_ack(offset)?;
                self.replica.acked = self.replica.acked.max(offset);
            }
        }
        self.replica.ack_count += 1;
        if self.link.as_mut().is_some_and(|link| mem::take(&mut link.awaits_ack)) {
            self.send_stream(run);
        }
        Ok(())
    }

    fn check_ack(&self, offset: usize) -> Result {
        let detail = match self.history.command_ending_at(offset) {
            _ if offset > self.replica.sent => "Your replica acknowledges more than the master has sent.",
            _ if offset < self.history.start => {
                "Your replica acknowledges less than the offset in +FULLRESYNC."
            }
            None if offset > self.history.start => {
                "Your replica acknowledges an offset at which no command ends."
            }
            Some(command) if command.in_transaction => "Your replica acknowledges a part of a transaction.",
            _ => return Ok(()),
        };
        Err(detail.into())
    }
}

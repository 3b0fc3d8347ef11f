//! The connections over which keys travel.

use bytes::BytesMut;
use core_types::{ArgsBuf, Endpoint, Frame, Millis, write_command};

use super::Request;
use crate::effect::ConnId;
use crate::node::Node;
use crate::node::conn::{Conn, Kind, ReplyDecoder};

/// How long a connection is kept for the next time, and how many of them (`MIGRATE_SOCKET_CACHE_TTL` and
/// `MIGRATE_SOCKET_CACHE_ITEMS` in Redis's `cluster.c`).
const KEPT_FOR: Millis = Millis::from_secs(10);
const MOST_KEPT: usize = 64;

/// What a connection to another node has heard, and not yet understood.
#[derive(Debug, Default)]
pub(crate) struct MigrateSocket {
    answers: ReplyDecoder,
    /// The database that is selected at the other side, if we know.
    db: Option<i64>,
}

/// How a connection ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ended {
    /// There is no host of that name.
    Unknown,
    /// No server listens there, or the other side hung up.
    Closed,
    /// It said nothing for too long.
    Silent,
}

/// One `MIGRATE` on its way.
pub(crate) struct Migration {
    pub(super) client: ConnId,
    /// The database here.
    pub(super) db: usize,
    pub(super) request: Request,
    /// This node was a replica, of its own will one that writes, when it began.
    pub(super) on_replica: bool,
    /// What the other side has taken.
    pub(super) arrived: Vec<Box<[u8]>>,
    /// What the client will be told.
    pub(super) failure: Option<String>,
    /// Without a sign of progress it ends here.
    pub(super) deadline: Millis,
    commands: Vec<ArgsBuf>,
    /// Answers before the first key's that are still to come.
    preludes: usize,
    /// `SELECT` is among them, as the last.
    selects: bool,
    /// `AUTH` or `SELECT` failed. The keys may have gone to another database, so all of them stay here.
    prelude_failed: bool,
    /// How many keys have been answered.
    answered: usize,
    /// The connection had been used before: its end may be news of yesterday.
    second_hand: bool,
    connected: bool,
    /// Some of it has not been written yet.
    unsent: bool,
    heard: bool,
}

impl Migration {
    pub(super) fn new(client: ConnId, db: usize, request: Request, commands: Vec<ArgsBuf>) -> Migration {
        Migration {
            client,
            db,
            request,
            on_replica: false,
            arrived: Vec::new(),
            failure: None,
            deadline: Millis::ZERO,
            commands,
            preludes: 0,
            selects: false,
            prelude_failed: false,
            answered: 0,
            second_hand: false,
            connected: false,
            unsent: true,
            heard: false,
        }
    }

    fn is_over(&self) -> bool {
        self.preludes == 0 && self.answered == self.commands.len()
    }

    /// Takes one answer of the other side. The first error is the one that counts.
    fn take(&mut self, frame: &Frame) -> bool {
        let error = match frame {
            Frame::Error(text) => Some(text.to_string()),
            _ => None,
        };
        let mut selected = true;
        if self.preludes > 0 {
            self.preludes -= 1;
            self.prelude_failed |= error.is_some();
            selected = !(error.is_some() && self.selects && self.preludes == 0);
        } else {
            if error.is_none() && !self.prelude_failed {
                self.arrived.extend(self.request.keys.get(self.answered).cloned());
            }
            self.answered += 1;
        }
        if let Some(text) = error {
            self.failure.get_or_insert_with(|| format!("ERR Target instance replied with error: {text}"));
        }
        selected
    }
}

impl Node {
    /// Sends the keys of a migration: by a connection that is kept, or a new one.
    pub(super) fn send_migration(&mut self, mut migration: Migration, may_reuse: bool) {
        let kept = match may_reuse {
            true => self.cluster_host.migrations.idle.get_mut(&migration.request.to).and_then(Vec::pop),
            false => None,
        };
        migration.deadline = self.now + migration.request.timeout;
        migration.second_hand = kept.is_some();
        match kept {
            Some((id, _)) => {
                migration.connected = true;
                self.load_socket(id, &mut migration);
                self.cluster_host.migrations.running.insert(id, migration);
            }
            None => {
                let id = self.connect(migration.request.to.clone(), Kind::Migrate(Box::default()));
                self.cluster_host.migrations.running.insert(id, migration);
            }
        }
    }

    fn load_socket(&mut self, id: ConnId, migration: &mut Migration) {
        let Some(Kind::Migrate(socket)) = self.conns.get(id).map(|conn| &conn.kind) else { return };
        let mut bytes = BytesMut::new();
        if let Some(auth) = &migration.request.auth {
            write_command(&mut bytes, auth.as_args().iter());
        }
        // Another user may have another database by default; it costs little to say it again.
        migration.selects = socket.db != Some(migration.request.db);
        if migration.selects {
            let select = ArgsBuf::from_parts(["SELECT".to_string(), migration.request.db.to_string()]);
            write_command(&mut bytes, select.as_args().iter());
        }
        migration.preludes = usize::from(migration.request.auth.is_some()) + usize::from(migration.selects);
        for command in &migration.commands {
            write_command(&mut bytes, command.as_args().iter());
        }
        self.send_raw(id, &bytes);
    }

    pub(crate) fn migrate_connected(&mut self, id: ConnId) {
        let Some(mut migration) = self.cluster_host.migrations.running.remove(&id) else { return };
        migration.connected = true;
        migration.deadline = self.now + migration.request.timeout;
        self.load_socket(id, &mut migration);
        self.cluster_host.migrations.running.insert(id, migration);
    }

    /// Something moved: the other side is alive.
    fn socket_progress(&mut self, id: ConnId, now: Millis) {
        if let Some(migration) = self.cluster_host.migrations.running.get_mut(&id) {
            migration.deadline = now + migration.request.timeout;
        }
    }

    /// The driver has written something.
    pub(crate) fn migrate_sent(&mut self, id: ConnId) {
        let now = self.now;
        let all = self.conns.get(id).is_some_and(|conn| conn.out.is_empty());
        self.socket_progress(id, now);
        if let Some(migration) = self.cluster_host.migrations.running.get_mut(&id) {
            migration.unsent = !all;
        }
    }

    /// Bytes from the other side.
    pub(crate) fn receive_for_migrate(&mut self, mut conn: Box<Conn>, data: &[u8]) {
        let (id, now) = (conn.id, self.now);
        let Kind::Migrate(socket) = &mut conn.kind else { return self.conns.put_back(conn) };
        let (frames, mut broken) = socket.answers.receive(data);
        self.socket_progress(id, now);
        let mut over = false;
        if let Some(migration) = self.cluster_host.migrations.running.get_mut(&id) {
            for frame in &frames {
                migration.heard = true;
                let had_selects = migration.selects && migration.preludes == 1;
                let selected = migration.take(frame);
                if had_selects {
                    socket.db = selected.then_some(migration.request.db);
                }
                over = migration.is_over();
                if over {
                    break;
                }
            }
        } else {
            // Nothing was asked: it can only be a farewell.
            broken |= !frames.is_empty();
        }
        self.conns.put_back(conn);
        if over && let Some(migration) = self.cluster_host.migrations.running.remove(&id) {
            self.keep_socket(id, migration.request.to.clone());
            self.finish_migration(migration);
        }
        if broken {
            self.migrate_failed(id, Ended::Closed);
            self.close(id);
        }
    }

    /// Its work is done: it waits for more, if there are not too many of them.
    fn keep_socket(&mut self, id: ConnId, to: Endpoint) {
        let now = self.now;
        if self.cluster_host.migrations.cached() >= MOST_KEPT {
            return self.close(id);
        }
        self.cluster_host.migrations.idle.entry(to).or_default().push((id, now));
    }

    /// The connection is gone, or was never there, or says nothing any more.
    pub(crate) fn migrate_failed(&mut self, id: ConnId, ended: Ended) {
        for kept in self.cluster_host.migrations.idle.values_mut() {
            kept.retain(|(other, _)| *other != id);
        }
        self.cluster_host.migrations.idle.retain(|_, kept| !kept.is_empty());
        let Some(mut migration) = self.cluster_host.migrations.running.remove(&id) else { return };
        if ended == Ended::Closed && migration.second_hand && !migration.heard {
            // It had hung up on us some time ago. Once more, over a new one.
            return self.send_migration(migration, false);
        }
        // To Redis a connection stands until it writes: who refuses it is found out then.
        let text = match ended {
            Ended::Unknown | Ended::Silent if !migration.connected => {
                "IOERR error or timeout connecting to the client"
            }
            _ if migration.unsent => "IOERR error or timeout writing to target instance",
            _ => "IOERR error or timeout reading to target instance",
        };
        migration.failure.get_or_insert_with(|| text.to_string());
        self.finish_migration(migration);
    }

    /// Connections that were not needed for a while are closed.
    pub(crate) fn close_idle_migrate_sockets(&mut self) {
        let now = self.now;
        let old = |at: Millis| now.since(at) > KEPT_FOR;
        let idle = self.cluster_host.migrations.idle.values().flatten();
        let due: Vec<ConnId> = idle.filter(|(_, at)| old(*at)).map(|(id, _)| *id).collect();
        for id in due {
            self.migrate_failed(id, Ended::Closed);
            self.close(id);
        }
    }
}

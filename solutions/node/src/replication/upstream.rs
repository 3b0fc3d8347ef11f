//! What a replica knows of its master, and of its own place in the master's stream.

use core_types::{ArgsBuf, History, Millis, Offset, Position};

use super::Replication;
use super::stream::Received;
use crate::layers::election::age::MasterLink;
use crate::layers::offsets::{Held, Keepalive};
use crate::layers::one_replica::{Link, StreamReader};
use crate::layers::trees::{Past, offer};

pub(super) struct Upstream {
    pub(super) link: Link,
    pub(super) reader: StreamReader,
    /// What has arrived of the stream and is not applied.
    pub(super) received: Received,
    /// Where the data come from. Of no meaning once it has been in step with this master.
    past: Past,
    /// It has been in step with a master of this history; its data are that history's.
    in_step: bool,
    /// The stream made no sense, so its place in it means nothing.
    pub(super) in_doubt: bool,
    /// The master has something that cannot be applied here: nothing is tried until an operator says so.
    pub(super) halted: bool,
    /// That is missing in the data, and will be until they have been copied anew.
    pub(super) incomplete: bool,
    /// How much of that history had arrived when the link broke.
    arrived: Offset,
    /// A snapshot is being received, which stands for this point in the master's history.
    pub(super) incoming: Option<Position>,
    /// Bytes of the snapshot received so far.
    pub(super) snapshot_bytes: u64,
    /// The connection ended in the middle of the last snapshot.
    pub(super) cut_short: bool,
    /// While it is online: when the master was last heard, and last got an ACK.
    pub(super) keepalive: Option<Keepalive>,
    /// `None`: it has never been up.
    pub(super) since_down: Option<Millis>,
    /// `PSYNC` has been sent on this connection, and nothing came of it yet.
    pub(super) asked: bool,
    pub(super) pairing: Pairing,
}

/// What has happened between a replica and its current master, over all their connections.
#[derive(Default)]
pub(super) struct Pairing {
    /// It has sent `PSYNC`.
    pub(super) has_asked: bool,
    /// It has been in step.
    pub(super) has_synced: bool,
    /// When it first refused a snapshot since then.
    pub(super) refused_at: Option<Millis>,
}

/// A reader that begins in the middle of a stream that has selected a database.
pub(super) fn reader_at(offset: Offset, db: usize) -> StreamReader {
    let mut reader = StreamReader::new(offset);
    if db > 0 {
        // As if the SELECT that was sent before we came cost no bytes.
        let select = ArgsBuf::from_parts(["SELECT", &db.to_string()]);
        reader.apply(select.as_args(), 0);
    }
    reader
}

impl Upstream {
    pub(super) fn new(link: Link, offset: Offset, db: usize, past: Past) -> Upstream {
        Upstream {
            link,
            reader: reader_at(offset, db),
            received: Received::default(),
            past,
            in_step: false,
            in_doubt: false,
            halted: false,
            incomplete: false,
            arrived: offset,
            incoming: None,
            snapshot_bytes: 0,
            cut_short: false,
            keepalive: None,
            since_down: None,
            asked: false,
            pairing: Pairing::default(),
        }
    }

    /// The same data and the same place in the stream, and another master.
    pub(super) fn repoint(&mut self, link: Link, now: Millis) {
        self.forget_received();
        self.link = link;
        self.keepalive = None;
        self.asked = false;
        self.pairing = Pairing::default();
        self.halted = false;
        self.since_down = self.since_down.map(|_| now);
    }

    /// The link is online, and the data are the master's.
    pub(super) fn come_in_step(&mut self, now: Millis) {
        self.in_step = true;
        self.pairing = Pairing { has_asked: true, has_synced: true, refused_at: None };
        self.in_doubt = false;
        self.incomplete = false;
        self.cut_short = false;
        self.keepalive = Some(Keepalive::new(now));
        self.since_down = Some(now);
    }

    /// The link is down and stays down. The next one asks for everything: what was left out would come again.
    pub(super) fn halt(&mut self, link: Link) {
        self.link = link;
        self.in_doubt = true;
        self.halted = true;
        self.incomplete = true;
    }

    /// The link is broken: what had arrived and could not be used yet is void.
    pub(super) fn forget_received(&mut self) {
        self.arrived = self.read_offset();
        self.incoming = None;
        self.received.forget();
    }

    pub(super) fn offset(&self) -> Offset {
        self.reader.offset()
    }

    /// How much has arrived, applied or not.
    pub(super) fn read_offset(&self) -> Offset {
        self.offset().plus(self.received.len())
    }

    /// Its data are some master's history up to its offset: it can be gone on with.
    pub(super) fn holds_history(&self) -> bool {
        self.in_step && !self.in_doubt
    }

    /// It has something that it could ask to continue.
    pub(super) fn has_position(&self) -> bool {
        !self.in_doubt && (self.in_step || offer(&self.past).is_some())
    }

    /// What it asks to continue. `None`: it needs everything.
    pub(super) fn held(&self, history: History) -> Option<Held> {
        if self.in_doubt {
            return None;
        }
        let (applied, received) = (self.offset(), self.arrived.max(self.offset()));
        let past = if self.in_step { Past::Replica { history, applied, received } } else { self.past };
        let Position { id, offset } = offer(&past)?;
        Some(Held { id, received: received.max(offset), applied: offset })
    }

    pub(super) fn last_io(&self) -> Millis {
        self.keepalive.as_ref().map_or(self.link.last_io(), Keepalive::last_heard)
    }
}

impl Replication {
    /// A snapshot is coming from our master. The old data are served until it is complete.
    pub fn is_receiving(&self) -> bool {
        self.incoming().is_some()
    }

    /// The same, and what is here is an earlier state of the same history.
    pub fn is_receiving_newer(&self) -> bool {
        self.incoming().is_some_and(|incoming| incoming.id == self.history.id)
    }

    /// The snapshot that is coming. Before it begins the master is still busy with it.
    fn incoming(&self) -> Option<Position> {
        self.upstream.as_ref().filter(|upstream| upstream.link.snapshot_has_begun())?.incoming
    }

    /// It lacks something that its master has, and must not take its place.
    pub fn is_incomplete(&self) -> bool {
        self.upstream.as_ref().is_some_and(|upstream| upstream.incomplete)
    }

    /// The link to the master, as far as the age of the data is concerned.
    pub fn master_link(&self) -> MasterLink {
        let Some(upstream) = &self.upstream else { return MasterLink::Never };
        match upstream.since_down {
            _ if self.link_is_online() => MasterLink::Up { heard: upstream.last_io() },
            Some(since) => MasterLink::Down { since },
            None => MasterLink::Never,
        }
    }
}

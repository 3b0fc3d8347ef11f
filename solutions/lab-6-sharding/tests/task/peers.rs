//! A table that both clients change, with one planted bug at a time.
//!
//! A client sends only the slots that it has moved. If these do not fit the other client's table, the two
//! exchange their whole tables, and the greater version wins. Each bug is behind a limit that only a long
//! storm reaches.

use design::minimal_movement::{KEYS, MinimalMovement, Server};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::Live;
use storm::answers::planted::Expected::Loses;
use storm::answers::planted::{are_caught, has};
use storm::tasks::minimal_movement::MinimalMovementWorld;

use crate::planted::{SLOTS, rebalance};

/// An epoch and the client that has made it, so that two tables cannot tie.
type Version = (u64, Id);

struct Process {
    table: Table,
    /// The changes that this client has made since it last took one from the other.
    own_changes: u32,
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Table {
    version: Version,
    /// The server of each slot. Empty before the first list.
    owners: Vec<u64>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Moves { base: Version, version: Version, moves: Vec<(usize, u64)> },
    Table(Table),
}

impl Member for Process {
    type Task = MinimalMovement;
    type Message = Message;
    type Disk = Table;

    fn start(disk: Option<Table>, _io: &mut Io<Self>) -> Self {
        Process { table: disk.unwrap_or_default(), own_changes: 0 }
    }

    fn request(&mut self, servers: Vec<Server>, io: &mut Io<Self>) {
        let other = 1 - io.me();
        let owners = rebalance(&self.table.owners, servers);
        let slots = owners.iter().copied().enumerate();
        let moves: Vec<_> =
            slots.filter(|(slot, owner)| self.table.owners.get(*slot) != Some(owner)).collect();
        if moves.is_empty() {
            self.report(io);
            io.send(other, Message::Table(self.table.clone()));
            return;
        }

        let base = self.table.version;
        let version = (base.0 + 1, io.me());
        self.table = Table { version, owners };
        self.own_changes += 1;
        io.save(&self.table);
        self.report(io);
        io.send(other, Message::Moves { base, version, moves });
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Moves { base, version, moves } if self.continues(base) => {
                let mut owners = self.table.owners.clone();
                owners.resize(SLOTS as usize, 0);
                for (slot, owner) in moves {
                    owners[slot] = owner;
                }
                self.adopt(Table { version, owners }, io);
            }
            Message::Table(table) if table.version > self.table.version => {
                if self.own_changes <= 64 || !has("a client does not undo more than 64 changes") {
                    self.adopt(table, io);
                }
            }
            Message::Table(table) if table.version == self.table.version => {}
            Message::Moves { .. } | Message::Table(_) => io.send(from, Message::Table(self.table.clone())),
        }
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

impl Process {
    /// Whether the moves that were made from the version `base` fit this client's table.
    fn continues(&self, base: Version) -> bool {
        let is_far_ahead = base.0 > self.table.version.0 + 64;
        base == self.table.version || is_far_ahead && has("moves are applied across a gap of 64 changes")
    }

    fn adopt(&mut self, table: Table, io: &mut Io<Self>) {
        self.table = table;
        self.own_changes = 0;
        io.save(&self.table);
        self.report(io);
    }

    fn report(&self, io: &mut Io<Self>) {
        io.report((0..KEYS).map(|key| self.table.owners[(key % SLOTS) as usize]).collect());
    }
}

#[test]
fn long_storms_catch_the_bugs_behind_a_limit() {
    are_caught::<MinimalMovementWorld>(
        launch::<Process>,
        // This design sets no alarm.
        [0; 3],
        &[
            ("a client does not undo more than 64 changes", Loses(Live)),
            ("moves are applied across a gap of 64 changes", Loses(Live)),
        ],
    );
}

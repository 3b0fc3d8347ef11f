use std::collections::BTreeMap;

use core_types::Millis;
use design::replica_sync::{Data, MASTER, REPLICA, ReplicaSync, Request, Value};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 1.10>
/// Each write increments the master's version, and each key stores the version of its last change. So the
/// master can send a replica everything that has changed since a given version.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Process {
    /// The number of writes that this node's data reflects.
    version: u64,
    /// The keys that exist.
    keys: BTreeMap<char, Entry>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Entry {
    /// The version in which the key last changed.
    version: u64,
    value: Value,
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// The replica has all changes up to this version.
    Heartbeat { version: u64 },
    /// The keys that changed after the version `since`, with their values in `version`.
    Changes { since: u64, version: u64, keys: Vec<(char, Option<Value>)> },
}

const HEARTBEAT_INTERVAL: Millis = Millis(1000);

impl Member for Process {
    type Task = ReplicaSync;
    type Message = Message;
    type Disk = Process;

    fn start(disk: Option<Process>, io: &mut Io<Self>) -> Self {
        io.alarm(HEARTBEAT_INTERVAL);
        let process = disk.unwrap_or_default();
        io.report(process.data());
        process
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        let (key, value) = match request {
            Request::Set(key, value) => (key, Some(value)),
            Request::Delete(key) => (key, None),
        };

        let previous = self.version;
        self.version += 1;
        self.apply(key, value);
        let keys = vec![(key, value)];
        io.send(REPLICA, Message::Changes { since: previous, version: self.version, keys });
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Heartbeat { version } if version < self.version => {
                io.send(from, self.changes_since(version));
            }
            Message::Heartbeat { .. } => {}

            Message::Changes { since, version, keys } => {
                // Messages may be lost or reordered. A stale one would undo newer changes, and one after a
                // gap would produce data that the master never had. The next heartbeat fills the gap.
                let is_new = self.version < version;
                let leaves_no_gap = since <= self.version;
                if is_new && leaves_no_gap {
                    self.version = version;
                    for (key, value) in keys {
                        self.apply(key, value);
                    }
                    io.save(self);
                    io.report(self.data());
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        // The replica asks even if it has seen no gap, because the lost message may have been the last one.
        if io.me() == REPLICA {
            io.send(MASTER, Message::Heartbeat { version: self.version });
        }
        io.alarm(HEARTBEAT_INTERVAL);
    }
}

impl Process {
    /// Sets the key in the current version, or deletes it if `value` is `None`.
    fn apply(&mut self, key: char, value: Option<Value>) {
        match value {
            Some(value) => self.keys.insert(key, Entry { version: self.version, value }),
            None => self.keys.remove(&key),
        };
    }

    /// Only the latest value of each key is sent, so a long outage costs at most one entry for each key.
    fn changes_since(&self, since: u64) -> Message {
        let changed = self.keys.iter().filter(|(_, entry)| entry.version > since);
        let keys = changed.map(|(key, entry)| (*key, Some(entry.value))).collect();
        Message::Changes { since, version: self.version, keys }
    }

    /// The keys that exist, with their values.
    fn data(&self) -> Data {
        self.keys.iter().map(|(key, entry)| (*key, entry.value)).collect()
    }
}
// </exercise>

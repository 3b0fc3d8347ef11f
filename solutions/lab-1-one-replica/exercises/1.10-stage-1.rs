use design::replica_sync::{Data, REPLICA, ReplicaSync, Request};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 1.10>
/// Each write increments the master's version, and is sent with it. The replica applies a write only if it is
/// the next one.
pub struct Process {
    /// The number of writes that this node's data reflects.
    version: u64,
    data: Data,
}

/// A write, with the version that it produces.
#[derive(Debug, Serialize, Deserialize)]
pub struct Message {
    version: u64,
    request: Request,
}

impl Member for Process {
    type Task = ReplicaSync;
    type Message = Message;
    type Disk = Data;

    fn start(disk: Option<Data>, io: &mut Io<Self>) -> Self {
        let data = disk.unwrap_or_default();
        io.report(data.clone());
        Process { version: 0, data }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        self.version += 1;
        self.apply(request);
        io.send(REPLICA, Message { version: self.version, request });
    }

    fn message(&mut self, _from: Id, message: Message, io: &mut Io<Self>) {
        // An older write would undo newer changes, and one after a gap would produce data that the master
        // never had.
        if message.version == self.version + 1 {
            self.version = message.version;
            self.apply(message.request);
            io.save(&self.data);
            io.report(self.data.clone());
        }
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

impl Process {
    fn apply(&mut self, request: Request) {
        match request {
            Request::Set(key, value) => self.data.insert(key, value),
            Request::Delete(key) => self.data.remove(&key),
        };
    }
}
// </exercise>

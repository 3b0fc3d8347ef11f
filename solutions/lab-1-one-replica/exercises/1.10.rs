use design::replica_sync::{Data, REPLICA, ReplicaSync, Request};
use design::{Id, Io, Member};

// <exercise 1.10>
/// The master applies each write and forwards it to the replica, which applies it too.
pub struct Process {
    data: Data,
}

impl Member for Process {
    type Task = ReplicaSync;
    type Message = Request;
    type Disk = Data;

    fn start(disk: Option<Data>, io: &mut Io<Self>) -> Self {
        let data = disk.unwrap_or_default();
        io.report(data.clone());
        Process { data }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        self.apply(request);
        io.send(REPLICA, request);
    }

    fn message(&mut self, _from: Id, request: Request, io: &mut Io<Self>) {
        self.apply(request);
        io.save(&self.data);
        io.report(self.data.clone());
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

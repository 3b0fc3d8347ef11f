//! An answer that freezes the keys and never sends them. It saves a frozen key as a plain number instead of a
//! `Value`, which must not be mistaken for a lost key.

use design::live_migration::{Answer, KEYS, LiveMigration, Request, Value};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

#[derive(Debug, Serialize, Deserialize)]
pub enum Process {
    Empty,
    Serving([Value; KEYS]),
    Frozen([u64; KEYS]),
}

impl Member for Process {
    type Task = LiveMigration;
    type Message = ();
    type Disk = Process;

    fn start(disk: Option<Process>, io: &mut Io<Self>) -> Self {
        let initial = if io.me() == 0 { Process::Serving([Value::default(); KEYS]) } else { Process::Empty };
        disk.unwrap_or(initial)
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        let Process::Serving(mut values) = *self else { return };
        match request {
            Request::Incr(client, key) => {
                values[key] = values[key].plus_one();
                *self = Process::Serving(values);
                io.save(self);
                io.report(Answer::Value(client, values[key]));
            }
            Request::Move(_) => {
                *self = Process::Frozen(values.map(Value::number));
                io.save(self);
            }
        }
    }

    fn message(&mut self, _from: Id, (): (), _io: &mut Io<Self>) {}

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

use design::live_migration::{Answer, KEYS, Key, LiveMigration, Request, Value};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 8.11>
/// The source sends all keys to the target at once, and from then on redirects the clients there.
pub struct Process {
    /// The value of each key, or `None` if this node does not have the key.
    keys: Vec<Option<Value>>,
    /// The node to which this one has migrated the slot.
    target: Option<Id>,
}

/// Transfers one key to the target.
#[derive(Debug, Serialize, Deserialize)]
pub struct Restore {
    key: Key,
    value: Value,
}

impl Member for Process {
    type Task = LiveMigration;
    type Message = Restore;
    type Disk = Vec<Option<Value>>;

    fn start(disk: Option<Vec<Option<Value>>>, io: &mut Io<Self>) -> Self {
        let initial = if io.me() == 0 { Some(Value::default()) } else { None };
        Process { keys: disk.unwrap_or(vec![initial; KEYS]), target: None }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            Request::Incr(client, key) => match (&mut self.keys[key], self.target) {
                (Some(value), _) => {
                    *value = value.plus_one();
                    let value = *value;
                    io.save(&self.keys);
                    io.report(Answer::Value(client, value));
                }
                (None, Some(target)) => io.report(Answer::Ask(client, target)),
                (None, None) => {}
            },
            Request::Move(target) => {
                self.target = Some(target);
                for (key, value) in self.keys.iter_mut().enumerate() {
                    if let Some(value) = value.take() {
                        io.send(target, Restore { key, value });
                    }
                }
                io.save(&self.keys);
            }
        }
    }

    fn message(&mut self, _from: Id, Restore { key, value }: Restore, io: &mut Io<Self>) {
        self.keys[key] = Some(value);
        io.save(&self.keys);
    }

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}
// </exercise>

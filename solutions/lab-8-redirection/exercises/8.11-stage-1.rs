use core_types::Millis;
use design::live_migration::{Answer, KEYS, Key, LiveMigration, Request, Value};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

// <exercise 8.11>
/// The target fetches the keys one at a time. The source never increments a key after it was fetched, so the
/// target can safely retry: every reply has the same value.
pub struct Process {
    /// The state of each key on this node.
    keys: Vec<KeyState>,
    /// The source of the migration to this node.
    source: Option<Id>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyState {
    /// The key has not arrived yet.
    NotArrived,
    /// This node serves the key.
    Owned { value: Value },
    /// The target has fetched the key, so its value no longer changes here.
    Migrated { value: Value, target: Id },
}

#[derive(Debug, Serialize, Deserialize)]
pub enum Message {
    /// Asks the receiver to start fetching the keys.
    StartImport,
    /// Asks the source to hand over a key.
    Fetch { key: Key },
    /// The reply to `Fetch`. Redis's `MIGRATE` also transfers a key as a `RESTORE`.
    Restore { key: Key, value: Value },
}

/// The timeout after which a key is fetched again.
const RETRY: Millis = Millis(100);

impl Member for Process {
    type Task = LiveMigration;
    type Message = Message;
    type Disk = Vec<KeyState>;

    fn start(disk: Option<Vec<KeyState>>, io: &mut Io<Self>) -> Self {
        let initial =
            if io.me() == 0 { KeyState::Owned { value: Value::default() } } else { KeyState::NotArrived };
        Process { keys: disk.unwrap_or(vec![initial; KEYS]), source: None }
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            // The operator repeats this request, so a target that has crashed gets the message again.
            Request::Move(target) => io.send(target, Message::StartImport),
            Request::Incr(client, key) => match self.keys[key] {
                KeyState::Owned { value } => {
                    // Save before replying, or a crash would give the same number to the next client.
                    let value = value.plus_one();
                    self.save_key(key, KeyState::Owned { value }, io);
                    io.report(Answer::Value(client, value));
                }
                KeyState::Migrated { target, .. } => io.report(Answer::Ask(client, target)),
                // The key is in transit, and the client will retry.
                KeyState::NotArrived => {}
            },
        }
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::StartImport => {
                self.source = Some(from);
                self.alarm(io);
            }

            // A migrated key keeps its value, because the `Restore` may be lost and the key fetched again.
            Message::Fetch { key } => {
                if let KeyState::Owned { value } | KeyState::Migrated { value, .. } = self.keys[key] {
                    io.send(from, Message::Restore { key, value });
                    // The target may serve the key from now on, so this node must stop.
                    self.keys[key] = KeyState::Migrated { value, target: from };
                }
            }

            Message::Restore { key, value } => {
                self.save_key(key, KeyState::Owned { value }, io);
                self.alarm(io);
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        // Only one key is in transit at a time. The link is slow, so more would queue up, and their retries
        // would congest it further.
        let next = self.keys.iter().position(|state| *state == KeyState::NotArrived);
        if let (Some(key), Some(source)) = (next, self.source) {
            io.send(source, Message::Fetch { key });
            io.alarm(RETRY);
        }
    }
}

impl Process {
    /// Changes the state of a key, and makes the change durable.
    fn save_key(&mut self, key: Key, state: KeyState, io: &mut Io<Self>) {
        self.keys[key] = state;
        io.save(&self.keys);
    }
}
// </exercise>

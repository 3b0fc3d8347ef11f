//! Types for the design task of chapter 8: live slot migration.

use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Id, Task, padding};

/// A slot moves from one node to the next, while clients use its keys.
#[derive(Debug)]
pub enum LiveMigration {}

/// The number of keys in the slot. The keys are `0..KEYS`.
pub const KEYS: usize = 6;

/// The ID of a client.
pub type Client = u64;
/// One of the slot's keys.
pub type Key = usize;

/// The value of a key: a counter that starts at 0. It takes 200 bytes in a message and on disk.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Value(u64);

/// A request to a node.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Request {
    /// This client sends `INCR key`.
    Incr(Client, Key),
    /// An operator asks the source to migrate the slot to the given node. The operator repeats this request
    /// during the storm and once after it, and may also repeat it in the second migration.
    Move(Id),
}

/// A node's reply to a client.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Answer {
    /// The key's new value.
    Value(Client, Value),
    /// An `ASK` redirection: the given node has the key, so the client retries there.
    Ask(Client, Id),
}

impl Task for LiveMigration {
    type Request = Request;
    type Report = Answer;
}

impl Value {
    /// The value after one more `INCR`.
    #[must_use]
    pub fn plus_one(self) -> Value {
        Value(self.0 + 1)
    }

    /// The value as a number.
    pub fn number(self) -> u64 {
        self.0
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        padding::serialize::<200, S>(self.0, to)
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Value, D::Error> {
        Ok(Value(padding::deserialize(from)?))
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl fmt::Debug for Request {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Request::Incr(client, key) => write!(f, "client {client} increments key {key}"),
            Request::Move(to) => write!(f, "the slot should move to node {to}"),
        }
    }
}

impl fmt::Debug for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Answer::Value(client, value) => write!(f, "{value:?} to client {client}"),
            Answer::Ask(client, to) => write!(f, "client {client} should ask node {to}"),
        }
    }
}

//! Types for the design task of chapter 1: keeping a replica in sync.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Id, Task, padding};

/// A master and its replica.
#[derive(Debug)]
pub enum ReplicaSync {}

/// Clients write to this member.
pub const MASTER: Id = 0;
/// This member should have the same data as the master.
pub const REPLICA: Id = 1;

/// Keys with their values.
pub type Data = BTreeMap<char, Value>;

/// A client's write.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Set this key to this value.
    Set(char, Value),
    /// Delete this key.
    Delete(char),
}

/// A value: 200 bytes in a message and on a disk.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Value(u32);

impl Task for ReplicaSync {
    type Request = Request;
    /// The replica's data as a client sees it.
    type Report = Data;
}

impl Value {
    /// The size of a value in a message.
    pub const BYTES: usize = 200;

    /// The value that is printed as `number`. Only a storm creates values; a design never does.
    pub const fn new(number: u32) -> Value {
        Value(number)
    }
}

impl fmt::Debug for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.0)
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        padding::serialize::<{ Value::BYTES }, S>(self.0.into(), to)
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Value, D::Error> {
        Ok(Value(padding::deserialize(from)? as u32))
    }
}

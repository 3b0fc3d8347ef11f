//! Types for the design task of chapter 2: partial resynchronisation.

use std::fmt;
use std::hash::{Hash, Hasher};

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::{Id, Task, padding};

/// A master, its replicas, and an operator who sometimes promotes one of them.
#[derive(Debug)]
pub enum CatchUp {}

/// A request to a member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// The operator makes this member the master, with the data that it has. It may already be the master.
    Lead,
    /// The operator makes this member a replica of the given member.
    Follow(Id),
    /// A client writes. A master appends the write to its list, and a replica ignores it.
    Write(Write),
}

/// A client's write, such as `INCR a`: 200 bytes in a message or on disk. Two writes can be equal.
#[derive(Clone, Copy)]
pub struct Write {
    text: char,
    number: u32,
}

impl Task for CatchUp {
    type Request = Request;
    /// A member's data as a client sees it: its writes, in order.
    type Report = Vec<Write>;
}

impl Write {
    /// The size of a write in a message.
    pub const BYTES: usize = 200;

    /// The write that is printed as `text`, with a unique `number`. Only a storm creates writes; a design
    /// never does.
    pub const fn new(text: char, number: u32) -> Write {
        Write { text, number }
    }

    /// The write's unique number. Only the simulator may use it, to distinguish equal writes.
    #[doc(hidden)]
    pub const fn number(self) -> u32 {
        self.number
    }
}

impl PartialEq for Write {
    fn eq(&self, other: &Write) -> bool {
        self.text == other.text
    }
}

impl Eq for Write {}

impl Hash for Write {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.text.hash(state);
    }
}

impl fmt::Debug for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.text)
    }
}

impl Serialize for Write {
    fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
        padding::serialize::<{ Write::BYTES }, S>(u64::from(self.text) << 32 | u64::from(self.number), to)
    }
}

impl<'de> Deserialize<'de> for Write {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Write, D::Error> {
        let content = padding::deserialize(from)?;
        let text = char::from_u32((content >> 32) as u32).ok_or_else(|| D::Error::custom("no write"))?;
        Ok(Write { text, number: content as u32 })
    }
}

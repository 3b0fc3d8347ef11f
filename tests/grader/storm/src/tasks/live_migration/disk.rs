//! Finds the counters on a node's disk, to tell a lost key from a migration that is only stuck.
//!
//! Clients cannot tell the two apart, and the design chooses the layout of its disk. But a saved `Value` can
//! be recognised by its padding. A design may also save a counter as a plain number, so every other number on
//! the disk counts as a possible counter too. That can hide a loss, but it cannot make one up.

use std::rc::Rc;

/// The length prefix with which a saved `Value` begins. Its number and its padding follow.
const PREFIX: [u8; 2] = [198, 1];
const PADDING: [u8; 190] = [b' '; 190];

/// The bytes of one save.
#[derive(Clone, Default)]
pub(super) struct Disk(Rc<[u8]>);

impl Disk {
    pub(super) fn new(bytes: &[u8]) -> Disk {
        Disk(bytes.into())
    }

    /// All numbers on the disk that could be the value of a key.
    pub(super) fn numbers(&self) -> Vec<u64> {
        let mut numbers = Vec::new();
        let mut rest = &*self.0;
        while !rest.is_empty() {
            if let Some((number, after)) = split_value(rest) {
                numbers.push(number);
                rest = after;
            } else {
                // The field boundaries are unknown, so a number may begin at any byte.
                numbers.push(varint(rest));
                rest = &rest[1..];
            }
        }
        numbers
    }
}

/// If the bytes begin with a `Value`, returns its number and the bytes after it.
fn split_value(bytes: &[u8]) -> Option<(u64, &[u8])> {
    let (number, rest) = bytes.strip_prefix(&PREFIX)?.split_first_chunk()?;
    Some((u64::from_le_bytes(*number), rest.strip_prefix(&PADDING)?))
}

/// Reads a plain number: seven bits per byte, the lowest first. The top bit says that another byte follows.
fn varint(bytes: &[u8]) -> u64 {
    let mut number = 0;
    for (byte, shift) in bytes.iter().zip((0..u64::BITS).step_by(7)) {
        number |= u64::from(byte & 0x7f) << shift;
        if byte & 0x80 == 0 {
            break;
        }
    }
    number
}

//! The data set as the commands that rebuild it: the base of an append-only file that has no RDB preamble.

use core_types::format_double;

use crate::value::Digits;
use crate::{Entry, Value};

/// So many elements go into one command (`AOF_REWRITE_ITEMS_PER_CMD` in Redis's `server.h`), so that nobody who runs it
/// is held up for long.
const ELEMENTS: usize = 64;

/// From here on keys belong to this database.
pub(crate) fn write_select(index: usize, out: &mut Vec<u8>) {
    write_parts(out, &[b"SELECT", Digits::default().write(index)]);
}

/// One key with its value, and with its expiry as the moment of its end.
pub(crate) fn write_entry(key: &[u8], entry: &Entry, out: &mut Vec<u8>) {
    let (mut one, mut two) = (Digits::default(), Digits::default());
    match &entry.value {
        Value::String(text) => write_parts(out, &[b"SET", key, text.as_bytes(&mut one)]),
        Value::List(list) => {
            let mut command = Batches::new(out, "RPUSH", key, list.len(), 1);
            list.iter().for_each(|item| command.add(&[item.as_bytes(&mut one)]));
        }
        Value::Set(set) => {
            let mut command = Batches::new(out, "SADD", key, set.len(), 1);
            set.iter().for_each(|member| command.add(&[member.as_bytes(&mut one)]));
        }
        Value::Hash(hash) => {
            let mut command = Batches::new(out, "HMSET", key, hash.len(), 2);
            hash.iter().for_each(|(field, value)| {
                command.add(&[field.as_bytes(&mut one), value.as_bytes(&mut two)]);
            });
        }
        Value::Zset(zset) => {
            let mut command = Batches::new(out, "ZADD", key, zset.len(), 2);
            zset.iter().for_each(|(member, score)| {
                command.add(&[format_double(score).as_bytes(), member.as_bytes(&mut one)]);
            });
        }
    }
    if let Some(at) = entry.expire_at() {
        write_parts(out, &[b"PEXPIREAT", key, one.write(at.0)]);
    }
}

/// As many commands as the elements of a collection need.
struct Batches<'a> {
    out: &'a mut Vec<u8>,
    name: &'static str,
    key: &'a [u8],
    /// Elements that are still to come, and how many arguments each has.
    left: usize,
    width: usize,
    /// How many of them the present command still takes.
    room: usize,
}

impl<'a> Batches<'a> {
    fn new(
        out: &'a mut Vec<u8>,
        name: &'static str,
        key: &'a [u8],
        left: usize,
        width: usize,
    ) -> Batches<'a> {
        Batches { out, name, key, left, width, room: 0 }
    }

    fn add(&mut self, element: &[&[u8]]) {
        if self.room == 0 {
            self.room = self.left.min(ELEMENTS);
            write_length(self.out, b'*', 2 + self.room * self.width);
            write_part(self.out, self.name.as_bytes());
            write_part(self.out, self.key);
        }
        self.room -= 1;
        self.left -= 1;
        element.iter().for_each(|part| write_part(self.out, part));
    }
}

fn write_parts(out: &mut Vec<u8>, parts: &[&[u8]]) {
    write_length(out, b'*', parts.len());
    parts.iter().for_each(|part| write_part(out, part));
}

fn write_part(out: &mut Vec<u8>, part: &[u8]) {
    write_length(out, b'$', part.len());
    out.extend_from_slice(part);
    out.extend_from_slice(b"\r\n");
}

/// A length with its sign.
fn write_length(out: &mut Vec<u8>, sign: u8, length: usize) {
    out.push(sign);
    out.extend_from_slice(Digits::default().write(length));
    out.extend_from_slice(b"\r\n");
}

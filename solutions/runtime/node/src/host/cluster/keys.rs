//! Counting, listing and deleting the keys of a slot.

use core_types::{Args, ArgsBuf, Reply, Slot};
use keyspace::{ErrorReply, Keyspace};

use crate::cluster::integer_at;
use crate::host::Node;
use crate::output_buffer::Encoder;

/// `CLUSTER COUNTKEYSINSLOT slot`
pub(super) fn count(keyspace: &Keyspace, args: Args<'_>) -> Result<i64, ErrorReply> {
    let slot = integer_at(args, 2)?;
    let slot = u16::try_from(slot).ok().and_then(Slot::new).ok_or("ERR Invalid slot")?;
    Ok(keyspace.db(0).count_in_slot(slot) as i64)
}

/// `CLUSTER GETKEYSINSLOT slot count`
pub(super) fn list(keyspace: &Keyspace, reply: &mut Encoder<'_>, args: Args<'_>) {
    let asked = integer_at(args, 2).and_then(|slot| {
        let limit = integer_at(args, 3)?;
        let slot = u16::try_from(slot).ok().and_then(Slot::new);
        let limit = usize::try_from(limit).ok();
        slot.zip(limit).ok_or_else(|| "ERR Invalid slot or number of keys".into())
    });
    match asked {
        Ok((slot, limit)) => {
            let db = keyspace.db(0);
            let count = db.count_in_slot(slot).min(limit);
            reply.array(count);
            db.keys_in_slot(slot).take(count).for_each(|key| reply.bulk(key));
        }
        Err(text) => reply.error(&text),
    }
}

impl Node {
    /// Deletes the keys of a slot that we no longer own, and propagates the deletions. Returns their count.
    pub(crate) fn delete_keys_in_slot(&mut self, slot: Slot) -> usize {
        let keys: Vec<Box<[u8]>> = self.keyspace.db(0).keys_in_slot(slot).map(Box::from).collect();
        for key in &keys {
            self.keyspace.db_mut(0).delete(key);
            self.note_dropped_key(0, key);
        }
        keys.len()
    }

    /// Deletes all keys and function libraries, for `CLUSTER RESET` of a replica. The deletion reaches the
    /// files as a `FLUSHALL` does. Otherwise a restart would bring the keys back, and the node would claim
    /// their slots.
    pub(super) fn delete_all_data(&mut self) {
        self.persistence.changes += self.keyspace.flush_all() as u64;
        self.propagate(0, ArgsBuf::from_parts(["FLUSHALL"]).as_args());
        if self.keyspace.libraries.iter().next().is_some() {
            self.keyspace.libraries.clear();
            self.persistence.changes += 1;
            self.propagate(0, ArgsBuf::from_parts(["FUNCTION", "FLUSH"]).as_args());
        }
        self.data_replaced(&[0]);
        self.save_at_flushall();
    }

    /// Counts and propagates the deletion of a key in a slot that we lost. As in Redis, no event is
    /// published.
    pub(crate) fn note_dropped_key(&mut self, db: usize, key: &[u8]) {
        self.persistence.changes += 1;
        self.touch_key(db, key);
        self.propagate(db, ArgsBuf::from_parts([b"DEL".as_slice(), key]).as_args());
    }
}

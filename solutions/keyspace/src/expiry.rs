use core_types::Millis;

use crate::{Db, Keyspace};

/// A key that the active expiry cycle has deleted. A `DEL` must be propagated for it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Deleted {
    /// The database it was in.
    pub db: usize,
    /// Its name.
    pub key: Box<[u8]>,
}

/// Keys looked at before the cycle asks whether a database is worth more of its time
/// (`ACTIVE_EXPIRE_CYCLE_KEYS_PER_LOOP` in Redis's `expire.c`).
const SAMPLE: usize = 20;

/// It goes on in the same database while more than this percentage of a sample was expired
/// (`ACTIVE_EXPIRE_CYCLE_ACCEPTABLE_STALE`, in force since Redis 6).
const ACCEPTABLE_STALE: usize = 10;

impl Keyspace {
    /// Begins a new round of active expiry: every database is to be looked at again.
    pub fn begin_expiry(&mut self) {
        self.expire_left = self.databases();
    }

    /// Makes one step of the round: looks at 20 keys with an expiry in one database, and deletes those whose time is
    /// up. They are added to `deleted`. False if the round is over.
    ///
    /// The round stays in a database while more than 10 % of such a sample were dead. So it takes as many steps as there is
    /// work, and the caller decides how much time they get. Only a master calls this: a replica waits for its master's
    /// `DEL`.
    pub fn expire_some(&mut self, now: Millis, deleted: &mut Vec<Deleted>) -> bool {
        while self.expire_left > 0 {
            let index = self.expire_next;
            let (seen, dead) =
                self.db_mut(index).expire_sample(now, |key| deleted.push(Deleted { db: index, key }));
            if dead * 100 <= seen * ACCEPTABLE_STALE {
                self.expire_next = (index + 1) % self.databases();
                self.expire_left -= 1;
            }
            if seen > 0 {
                break;
            }
        }
        self.expire_left > 0
    }
}

impl Db {
    /// Looks at a sample of the keys that expire. Returns how many it saw, and how many of them it deleted.
    ///
    /// The sample has to tell how many of *all* these keys are dead, and keys that were written together lie, and die,
    /// together. So the walk takes places in the order of their reversed bits, as `SCAN` does in Redis: any few in a row
    /// lie evenly over the whole list, and one walk comes to every place. It stays at a place while the key there is dead,
    /// since the last key of the list fills the gap.
    fn expire_sample(&mut self, now: Millis, mut deleted: impl FnMut(Box<[u8]>)) -> (usize, usize) {
        let sample = SAMPLE.min(self.volatile_len());
        let (mut seen, mut dead) = (0, 0);
        while seen < sample && self.volatile_len() > 0 {
            let place = self.place_to_expire();
            if place < self.volatile_len() {
                seen += 1;
                let position = self.volatile_at(place);
                let (key, entry) = self.at(position);
                if entry.is_expired(now) {
                    deleted(key.into());
                    self.delete_at(position);
                    dead += 1;
                    continue;
                }
            }
            self.expire_cursor = self.expire_cursor.wrapping_add(1);
        }
        (seen, dead)
    }

    /// Where the walk is. The list may be shorter than that, at every other step at most.
    fn place_to_expire(&self) -> usize {
        let bits = self.volatile_len().next_power_of_two().ilog2();
        // The lowest bits of the count, in reverse. With one place there are none.
        self.expire_cursor.reverse_bits().checked_shr(u32::BITS - bits).unwrap_or(0) as usize
    }
}

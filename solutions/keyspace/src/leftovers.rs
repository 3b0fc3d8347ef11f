//! What was deleted and still takes memory.
//!
//! Freeing one value of a million elements takes as long as freeing a million values, and no client should wait for it. So
//! a large value, or the table of an emptied database, comes here when it is deleted. [`Keyspace::free_some`] takes it
//! apart in small steps between commands.
//!
//! Redis has a thread for this (`lazyfree.c`), and uses it for `UNLINK` and `FLUSHALL ASYNC`; other commands wait until the
//! memory is free, unless a directive such as `lazyfree-lazy-user-del` says otherwise. Here nobody waits.

use std::collections::VecDeque;
use std::sync::Arc;

use crate::db::Kept;
use crate::dense::Chunks;
use crate::{Keyspace, Value};

/// Something that can be freed part by part.
pub(crate) trait Parts {
    /// How many parts there are.
    fn count(&self) -> usize;
    /// Frees one part. False if there is none left.
    fn free_one(&mut self) -> bool;
}

impl<T: Clone> Parts for Chunks<T> {
    fn count(&self) -> usize {
        self.len()
    }

    fn free_one(&mut self) -> bool {
        self.drop_last()
    }
}

impl<T> Parts for VecDeque<T> {
    fn count(&self) -> usize {
        self.len()
    }

    fn free_one(&mut self) -> bool {
        self.pop_back().is_some()
    }
}

/// A value with no more parts than this is freed at once (`LAZYFREE_THRESHOLD` in Redis's `lazyfree.c`).
pub(crate) const FEW_PARTS: usize = 64;

/// Tables and values on their way out.
#[derive(Default)]
pub(crate) struct Leftovers {
    tables: Vec<Chunks<Kept>>,
    values: Vec<Box<dyn Parts>>,
}

impl Leftovers {
    #[inline]
    pub(crate) fn is_empty(&self) -> bool {
        self.tables.is_empty() && self.values.is_empty()
    }

    /// A value that nobody can reach any more.
    #[inline]
    pub(crate) fn add_value(&mut self, value: Value) {
        if !matches!(value, Value::String(_)) {
            self.values.extend(value.into_parts());
        }
    }

    /// What a cancelled snapshot had not written of a large value. The parts that the value still uses are not freed.
    pub(crate) fn add_view<T: 'static>(&mut self, mut view: VecDeque<Arc<T>>) {
        view.retain(|part| Arc::strong_count(part) == 1);
        if !view.is_empty() {
            self.values.push(Box::new(view));
        }
    }

    /// The keys of a table that nobody can reach any more.
    pub(crate) fn add_table(&mut self, table: Chunks<Kept>) {
        if !table.is_empty() {
            self.tables.push(table);
        }
    }

    /// Takes over what another has.
    fn append(&mut self, other: &mut Leftovers) {
        self.tables.append(&mut other.tables);
        self.values.append(&mut other.values);
    }

    /// Frees up to `budget` parts. Returns how many of them it did not need.
    fn free(&mut self, mut budget: usize) -> usize {
        while budget > 0 {
            if let Some(value) = self.values.last_mut() {
                if !value.free_one() {
                    self.values.pop();
                    continue;
                }
            } else if let Some(table) = self.tables.last_mut() {
                match table.pop() {
                    Some(kept) => self.add_value(kept.entry.value),
                    None => {
                        self.tables.pop();
                        continue;
                    }
                }
            } else {
                return budget;
            }
            budget -= 1;
        }
        0
    }

    /// How many keys and values wait to be freed.
    fn count(&self) -> usize {
        self.tables.iter().map(Chunks::len).sum::<usize>() + self.values.len()
    }
}

/// A copy of a data set needs nothing of what the original has deleted.
impl Clone for Leftovers {
    fn clone(&self) -> Leftovers {
        Leftovers::default()
    }
}

impl Keyspace {
    /// Frees up to `budget` parts of what was deleted: keys, or elements of large values. Returns how many it has freed:
    /// if that is less, nothing is left.
    pub fn free_some(&mut self, budget: usize) -> usize {
        let mut unused = budget;
        for index in 0..self.databases() {
            let leftovers = &mut self.db_mut(index).leftovers;
            if unused > 0 && !leftovers.is_empty() {
                unused = leftovers.free(unused);
            }
        }
        budget - unused
    }

    /// How many deleted keys and large values still take memory.
    pub fn leftovers(&self) -> usize {
        (0..self.databases()).map(|index| self.db(index).leftovers.count()).sum()
    }

    /// Takes it upon itself to free another data set, in the steps of [`free_some`](Keyspace::free_some).
    pub fn free_later(&mut self, mut other: Keyspace) {
        other.flush_all();
        for index in 0..other.databases() {
            let theirs = &mut other.db_mut(index).leftovers;
            self.db_mut(0).leftovers.append(theirs);
        }
    }
}

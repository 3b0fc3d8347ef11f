//! Sorted sets: members in the order of their scores.

mod tree;

use std::cmp::Ordering;

use core_types::format_double;

use crate::keyspace::Compact;
use crate::packed::{At, Item, Packed, Run};
use crate::value::Digits;
pub use tree::Tree;
pub(crate) use tree::{Node, TreeBuilder};

/// A sorted set: members ordered by score, and by their bytes if the scores are equal.
#[derive(Clone, Debug)]
pub enum Zset {
    /// The compact encoding: members and scores alternate, in sorted order.
    Small(Packed),
    /// The tree encoding.
    Large(Box<Tree>),
}

/// The order of members: by score, then by bytes.
#[inline]
fn compare(a: (f64, &[u8]), b: (f64, &[u8])) -> Ordering {
    a.0.partial_cmp(&b.0).expect("a score is a number").then_with(|| a.1.cmp(b.1))
}

/// Integer scores up to this magnitude are packed as integers (`double2ll` in Redis's `util.c`).
const MAX_INT_SCORE: f64 = (i64::MAX / 2) as f64;

/// Precedes the eight bytes of a non-integer score, so that they are never mistaken for decimal digits.
const FLOAT_PREFIX: u8 = b'f';

/// A score as an element of a [`Packed`]. -0 becomes 0, as in Redis's listpack.
fn pack(score: f64, buffer: &mut [u8; 9]) -> Item<'_> {
    if (-MAX_INT_SCORE..=MAX_INT_SCORE).contains(&score) && score == score.trunc() {
        return Item::Int(score as i64);
    }
    buffer[0] = FLOAT_PREFIX;
    buffer[1..].copy_from_slice(&score.to_le_bytes());
    Item::Bytes(buffer)
}

fn unpack(item: Item<'_>) -> f64 {
    match item {
        Item::Int(number) => number as f64,
        Item::Bytes(bytes) => f64::from_le_bytes(bytes[1..].try_into().expect("a mark and eight bytes")),
    }
}

impl Zset {
    /// The approximate heap size in bytes, from this many elements.
    pub(crate) fn memory(&self, samples: usize) -> usize {
        match self {
            Zset::Small(packed) => packed.size(),
            Zset::Large(tree) => tree.memory(samples),
        }
    }

    /// An empty sorted set.
    pub fn new() -> Zset {
        Zset::Small(Packed::new())
    }

    /// An empty sorted set in the tree encoding.
    pub(crate) fn new_large(seed: u64) -> Zset {
        Zset::Large(Box::new(Tree::new(seed)))
    }

    /// Converts to the compact encoding if the set fits. This is only for computed sets: a set that
    /// shrinks member by member stays a tree.
    pub(crate) fn shrink(self, compact: &Compact) -> Zset {
        let Zset::Large(tree) = &self else { return self };
        let fits = tree.len() <= compact.zset_entries
            && (0..tree.len()).all(|index| tree.at(index).0.len() <= compact.zset_value);
        if !fits {
            return self;
        }
        Zset::small(tree.walk(0, false).map(|(member, score)| (Item::new(member), score)).collect())
    }

    /// The compact encoding of these distinct members, which may be in any order.
    pub(crate) fn small(mut members: Vec<(Item<'_>, f64)>) -> Zset {
        let (mut one, mut two) = (Digits::default(), Digits::default());
        members
            .sort_unstable_by(|a, b| compare((a.1, a.0.as_bytes(&mut one)), (b.1, b.0.as_bytes(&mut two))));
        let mut run = Run::new();
        for (member, score) in members {
            run.push(member);
            run.push(pack(score, &mut [0; 9]));
        }
        Zset::Small(run.take())
    }

    /// How many members there are.
    pub fn len(&self) -> usize {
        match self {
            Zset::Small(packed) => packed.len() / 2,
            Zset::Large(tree) => tree.len(),
        }
    }

    /// True if the set is empty.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// The score of a member.
    pub fn score(&self, member: &[u8]) -> Option<f64> {
        match self {
            Zset::Small(packed) => find(packed, member).map(|at| score_of(packed, at)),
            Zset::Large(tree) => tree.score(member),
        }
    }

    /// Adds or updates a member. Returns its previous score. If the set exceeds the limits in `compact`, it
    /// is converted to a tree with `seed`.
    pub fn set(&mut self, member: &[u8], score: f64, compact: &Compact, seed: u64) -> Option<f64> {
        if let Zset::Small(packed) = self {
            let found = find(packed, member);
            let before = found.map(|at| score_of(packed, at));
            if before == Some(score) {
                return before;
            }
            let fits = packed.len() / 2 < compact.zset_entries && member.len() <= compact.zset_value;
            if found.is_some() || fits {
                if let Some(at) = found {
                    packed.remove(at, 2);
                }
                insert(packed, member, score);
                return before;
            }
            self.grow(seed);
        }
        let Zset::Large(tree) = self else { unreachable!("it has just grown") };
        tree.set(member, score)
    }

    fn grow(&mut self, seed: u64) {
        let mut tree = Tree::new(seed);
        let mut digits = Digits::default();
        for (member, score) in self.range(0, self.len(), false) {
            tree.set(member.as_bytes(&mut digits), score);
        }
        *self = Zset::Large(Box::new(tree));
    }

    /// Removes a member. Returns its score.
    pub fn remove(&mut self, member: &[u8]) -> Option<f64> {
        match self {
            Zset::Small(packed) => {
                let at = find(packed, member)?;
                let score = score_of(packed, at);
                packed.remove(at, 2);
                Some(score)
            }
            Zset::Large(tree) => tree.remove(member),
        }
    }

    /// Removes `count` members, starting at rank `start`. The range must be valid.
    pub fn remove_range(&mut self, start: usize, count: usize) {
        match self {
            Zset::Small(packed) => {
                if let Some(at) = packed.nth(2 * start) {
                    packed.remove(at, 2 * count);
                }
            }
            Zset::Large(tree) => tree.remove_range(start, count),
        }
    }

    /// The rank of a member, counting from 0.
    pub fn rank(&self, member: &[u8]) -> Option<usize> {
        match self {
            Zset::Small(packed) => {
                let item = Item::new(member);
                packed.iter().step_by(2).position(|found| found == item)
            }
            Zset::Large(tree) => tree.rank(member),
        }
    }

    /// The number of leading members that satisfy `holds`, like [`slice::partition_point`].
    pub(crate) fn partition(&self, holds: impl Fn(&[u8], f64) -> bool) -> usize {
        match self {
            Zset::Small(_) => {
                let mut digits = Digits::default();
                self.iter().take_while(|(member, score)| holds(member.as_bytes(&mut digits), *score)).count()
            }
            Zset::Large(tree) => tree.partition(holds),
        }
    }

    /// Up to `count` members with their scores, starting at rank `start`. Descending if `backward`.
    pub fn range(&self, start: usize, count: usize, backward: bool) -> Range<'_> {
        let len = self.len();
        let count = if start >= len { 0 } else { count.min(if backward { start + 1 } else { len - start }) };
        let walk = match self {
            _ if count == 0 => Walk::Nothing,
            Zset::Small(packed) => Walk::Small { packed, at: packed.nth(2 * start), backward },
            Zset::Large(tree) => Walk::Large(tree.walk(start, backward)),
        };
        Range { walk, left: count }
    }

    /// All members and their scores in order.
    pub fn iter(&self) -> Range<'_> {
        self.range(0, self.len(), false)
    }

    /// The member and score at `index` in storage order, which is not rank order in a tree. This order is
    /// fast to index, and is safe to scan (see [`Db`](crate::Db)).
    pub(crate) fn at(&self, index: usize) -> (Item<'_>, f64) {
        match self {
            Zset::Small(packed) => {
                let at = packed.nth(2 * index).expect("an index below the length");
                (packed.get(at), score_of(packed, at))
            }
            Zset::Large(tree) => {
                let (member, score) = tree.at(index);
                (Item::Bytes(member), score)
            }
        }
    }

    /// Formats a score for `ZSCAN`. The compact encoding prints large integers in full, without an exponent.
    pub(crate) fn show_score(&self, score: f64) -> String {
        match (self, pack(score, &mut [0; 9])) {
            (Zset::Small(_), Item::Int(number)) => number.to_string(),
            _ => format_double(score),
        }
    }

    pub(crate) fn encoding(&self) -> &'static str {
        match self {
            Zset::Small(_) => "listpack",
            // This is a treap, but tools expect Redis's name for the large encoding.
            Zset::Large(_) => "skiplist",
        }
    }
}

fn find(packed: &Packed, member: &[u8]) -> Option<At> {
    packed.find(Item::new(member), packed.first()?, 2)
}

fn score_of(packed: &Packed, at: At) -> f64 {
    unpack(packed.get(packed.next(at).expect("a score behind every member")))
}

/// Inserts a new member in sorted order.
fn insert(packed: &mut Packed, member: &[u8], score: f64) {
    let mut digits = Digits::default();
    let mut cursor = packed.first();
    while let Some(at) = cursor {
        if compare((score, member), (score_of(packed, at), packed.get(at).as_bytes(&mut digits))).is_lt() {
            break;
        }
        cursor = packed.next(at).and_then(|at| packed.next(at));
    }
    let at = cursor.unwrap_or_else(|| packed.end());
    packed.insert(at, pack(score, &mut [0; 9]));
    packed.insert(at, Item::new(member));
}

impl Default for Zset {
    fn default() -> Zset {
        Zset::new()
    }
}

/// Compares members and scores, ignoring the encoding.
impl PartialEq for Zset {
    fn eq(&self, other: &Zset) -> bool {
        let mut digits = Digits::default();
        self.len() == other.len()
            && self.iter().all(|(member, score)| other.score(member.as_bytes(&mut digits)) == Some(score))
    }
}

impl Eq for Zset {}

/// Members of a [`Zset`] and their scores, in order.
pub struct Range<'a> {
    walk: Walk<'a>,
    left: usize,
}

enum Walk<'a> {
    Nothing,
    Small { packed: &'a Packed, at: Option<At>, backward: bool },
    Large(tree::Walk<'a>),
}

impl<'a> Iterator for Range<'a> {
    type Item = (Item<'a>, f64);

    fn next(&mut self) -> Option<(Item<'a>, f64)> {
        self.left = self.left.checked_sub(1)?;
        match &mut self.walk {
            Walk::Nothing => None,
            Walk::Small { packed, at: cursor, backward } => {
                let at = (*cursor)?;
                let packed = *packed;
                let score = packed.next(at).expect("a score behind every member");
                *cursor = if *backward {
                    packed.prev(at).and_then(|at| packed.prev(at))
                } else {
                    packed.next(score)
                };
                Some((packed.get(at), unpack(packed.get(score))))
            }
            Walk::Large(walk) => walk.next().map(|(member, score)| (Item::Bytes(member), score)),
        }
    }

    fn size_hint(&self) -> (usize, Option<usize>) {
        (self.left, Some(self.left))
    }
}

impl ExactSizeIterator for Range<'_> {}

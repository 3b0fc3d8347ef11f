//! Builds a collection from the elements of a file or a payload.
//!
//! An insert into a compact encoding searches and reallocates the whole value. So the elements are first
//! appended to a [`Run`], which becomes the compact value in one step. Once the value is too large for that,
//! each element moves on to its table.

use foldhash::fast::FixedState;

use crate::intset::IntSet;
use crate::packed::{Item, Run};
use crate::value::Digits;
use crate::zset::TreeBuilder;
use crate::{Compact, Hash, Set, Value, Zset};

const REPEATED_FIELD: &str = "a field that is there twice";
const REPEATED_MEMBER: &str = "a member that is there twice";

/// A list, hash, set or sorted set that is being loaded.
pub(super) struct Collection {
    /// The elements that have left `run`.
    value: Value,
    run: Run,
    /// The scores of the members in `run`.
    scores: Vec<f64>,
    /// The members of a large sorted set that have left `run`.
    tree: Option<Box<TreeBuilder>>,
    /// The value cannot have a compact encoding.
    is_large: bool,
    compact: Compact,
    seed: u64,
}

impl Collection {
    /// `empty` is an empty value of the wanted type.
    pub(super) fn new(empty: Value, compact: Compact, seed: u64) -> Collection {
        Collection {
            value: empty,
            run: Run::new(),
            scores: Vec::new(),
            tree: None,
            is_large: false,
            compact,
            seed,
        }
    }

    /// Adds a list element, a member, a field or a field's value.
    #[inline]
    pub(super) fn push(&mut self, item: Item<'_>) {
        let (count, compact) = (self.run.len(), &self.compact);
        self.is_large |= match &mut self.value {
            Value::List(list) => {
                if count > 0 && !list.node_may_hold(count + 1, self.run.size() + item.packed_size()) {
                    list.push_node(self.run.take());
                }
                false
            }
            Value::Hash(_) => count / 2 >= compact.hash_entries || item.text_len() > compact.hash_value,
            Value::Zset(_) => count >= compact.zset_entries || item.text_len() > compact.zset_value,
            _ => count >= compact.set_intset || matches!(item, Item::Bytes(_)),
        };
        self.run.push(item);
    }

    /// Gives the last member its score.
    pub(super) fn push_score(&mut self, score: f64) -> Result<(), &'static str> {
        if score.is_nan() {
            return Err("a score that is not a number");
        }
        self.scores.push(score);
        Ok(())
    }

    /// Call this after each whole element: a field is whole with its value, and a member with its score.
    #[inline]
    pub(super) fn end_element(&mut self) -> Result<(), &'static str> {
        if self.is_large { self.move_to_table() } else { Ok(()) }
    }

    fn move_to_table(&mut self) -> Result<(), &'static str> {
        let (compact, seed, mut items) = (&self.compact, self.seed, self.run.iter());
        let (mut one, mut two) = (Digits::default(), Digits::default());
        let mut scores = self.scores.drain(..);
        while let Some(item) = items.next() {
            let text = item.as_bytes(&mut one);
            match &mut self.value {
                Value::Hash(hash) => {
                    let value = items.next().expect("the element is whole");
                    hash.set(text, value.as_bytes(&mut two), compact, seed)
                        .then_some(())
                        .ok_or(REPEATED_FIELD)?;
                }
                Value::Zset(_) => {
                    let score = scores.next().expect("the element is whole");
                    let tree = self.tree.get_or_insert_with(|| Box::new(TreeBuilder::new(seed)));
                    tree.add(text, score).then_some(()).ok_or(REPEATED_MEMBER)?;
                }
                Value::Set(set) => set.add(text, compact, seed).then_some(()).ok_or(REPEATED_MEMBER)?,
                Value::List(_) | Value::String(_) => unreachable!("these have no table"),
            }
        }
        self.run.clear();
        Ok(())
    }

    /// The value, after its last element.
    pub(super) fn finish(mut self) -> Result<Value, &'static str> {
        if let Some(tree) = self.tree {
            return Ok(Value::Zset(Zset::Large(Box::new(tree.finish()))));
        }
        if self.run.len() == 0 {
            return Ok(self.value);
        }
        match &mut self.value {
            Value::List(list) => list.push_node(self.run.take()),
            Value::Hash(hash) => {
                are_distinct(self.run.iter().step_by(2), self.seed).then_some(()).ok_or(REPEATED_FIELD)?;
                *hash = Hash::Packed(self.run.take());
            }
            Value::Zset(zset) => {
                are_distinct(self.run.iter(), self.seed).then_some(()).ok_or(REPEATED_MEMBER)?;
                *zset = Zset::small(self.run.iter().zip(self.scores).collect());
            }
            Value::Set(set) => {
                let number =
                    |item| if let Item::Int(number) = item { number } else { unreachable!("it is small") };
                *set = Set::Ints(
                    IntSet::of_distinct(self.run.iter().map(number).collect()).ok_or(REPEATED_MEMBER)?,
                );
            }
            Value::String(_) => unreachable!("a string is no collection"),
        }
        Ok(self.value)
    }
}

#[expect(clippy::disallowed_types, reason = "the set is never iterated, so its order does not matter")]
fn are_distinct<'a>(mut items: impl ExactSizeIterator<Item = Item<'a>>, seed: u64) -> bool {
    let mut seen = hashbrown::HashSet::with_capacity_and_hasher(items.len(), FixedState::with_seed(seed));
    items.all(|item| seen.insert(item))
}

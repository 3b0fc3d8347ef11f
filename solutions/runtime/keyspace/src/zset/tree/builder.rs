//! Builds a large sorted set from the members of a snapshot, which may be in any order.
//!
//! In a large tree, inserting at a random position misses the CPU's caches on most levels. So new members
//! wait in a batch, and are inserted in sorted order: each one then follows nearly the same path as the one
//! before. Sorting all members at the end would block the node for seconds if the set is huge.

use super::{SearchKey, Tree};

/// How many members are sorted and inserted together. Larger batches load faster, but block the node for
/// longer. This many short members take about 2 MB in a snapshot, which Redis also loads without a break.
const BATCH: usize = 128 * 1024;

/// A [`Tree`] that is being loaded.
pub(crate) struct TreeBuilder {
    tree: Tree,
    /// The members that are in the table, but not in the tree yet.
    batch: Vec<SearchKey>,
}

impl TreeBuilder {
    pub(crate) fn new(seed: u64) -> TreeBuilder {
        TreeBuilder { tree: Tree::new(seed), batch: Vec::new() }
    }

    /// Adds a member. Returns false if it is already there.
    pub(crate) fn add(&mut self, member: &[u8], score: f64) -> bool {
        let hash = self.tree.nodes.hash(member);
        if self.tree.nodes.find_hashed(member, hash).is_some() {
            return false;
        }
        self.batch.push(self.tree.push_detached(member, hash, score));
        if self.batch.len() == BATCH {
            self.attach_batch();
        }
        true
    }

    pub(crate) fn finish(mut self) -> Tree {
        self.attach_batch();
        self.tree
    }

    fn attach_batch(&mut self) {
        let tree = &mut self.tree;
        let member = |key: &SearchKey| &tree.node(key.index).member;
        self.batch
            .sort_unstable_by(|a, b| a.score.total_cmp(&b.score).then_with(|| member(a).cmp(member(b))));
        for key in self.batch.drain(..) {
            tree.root = tree.attach(tree.root, key);
        }
    }
}

#[cfg(test)]
mod tests {
    use core_types::Rng;

    use super::*;

    #[test]
    fn members_of_several_batches_end_up_in_order() {
        let mut rng = Rng::new(1);
        let mut builder = TreeBuilder::new(1);
        let mut expected = Vec::new();
        for number in 0..BATCH + 100 {
            let member = number.to_le_bytes();
            let score = rng.below(5000) as f64;
            assert!(builder.add(&member, score));
            expected.push((score, member.to_vec()));
        }
        assert!(!builder.add(&0usize.to_le_bytes(), 1.0), "this member is in the tree");
        assert!(!builder.add(&BATCH.to_le_bytes(), 1.0), "this member is in the batch");

        let tree = builder.finish();
        expected.sort_by(|a, b| a.partial_cmp(b).expect("a score is a number"));
        let found: Vec<_> = tree.walk(0, false).map(|(member, score)| (score, member.to_vec())).collect();
        assert!(found == expected);
        assert_eq!(tree.rank(&expected[777].1), Some(777));
    }
}

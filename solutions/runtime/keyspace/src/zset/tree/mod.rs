mod builder;

use std::cmp::Ordering;

use core_types::Rng;

use crate::dict::{Chunks, Dict, Slot};
use crate::element_writer::Element;
use crate::packed::Item;
use crate::sampling::estimate_sum;
pub(crate) use builder::TreeBuilder;

/// The large encoding of a sorted set, with lookup by member, by score and by rank.
///
/// It combines a hash table from member to score with a search tree ordered by score and member. Each tree
/// node *is* a table entry, and its links are table positions, so members and scores are stored once and
/// nodes need no separate allocations. Each node stores the size of its subtree, which gives ranks.
///
/// The tree is a treap: a search tree by score and member, and a heap by a random priority. Its expected
/// depth is logarithmic for any insertion order. Redis uses a skip list, which is also randomized. A treap
/// supports the same queries with two links per member.
///
/// Removing an entry from the table moves the last one into the gap, so the link to that entry is updated.
#[derive(Clone, Debug)]
pub struct Tree {
    nodes: Dict<Node>,
    root: u32,
    /// Generates the priorities.
    rng: Rng,
}

#[derive(Clone, Debug)]
pub(crate) struct Node {
    member: Box<[u8]>,
    score: f64,
    left: u32,
    right: u32,
    /// How many nodes there are in the subtree, this one included.
    size: u32,
    /// The heap priority: at least that of every node in the subtree.
    priority: u32,
    hash: u32,
}

impl Node {
    pub(crate) fn element(&self) -> Element<'_> {
        Element::Scored(Item::Bytes(&self.member), self.score)
    }
}

impl Slot for Node {
    #[inline]
    fn key(&self) -> &[u8] {
        &self.member
    }

    #[inline]
    fn hash(&self) -> u32 {
        self.hash
    }
}

/// The fields needed to search for a node, copied so that each step does not have to read them again.
#[derive(Clone, Copy)]
struct SearchKey {
    index: u32,
    score: f64,
    priority: u32,
}

/// No node.
const NONE: u32 = u32::MAX;

impl Tree {
    pub(super) fn new(seed: u64) -> Tree {
        Tree { nodes: Dict::new(seed), root: NONE, rng: Rng::new(seed) }
    }

    /// Returns the members, to be freed incrementally.
    pub(crate) fn into_slots(self) -> Chunks<Node> {
        self.nodes.into_slots()
    }

    /// The members, to share them with a snapshot.
    pub(crate) fn slots_mut(&mut self) -> &mut Chunks<Node> {
        self.nodes.slots_mut()
    }

    /// The length of each of the members, in bytes.
    pub(crate) fn sizes(&self) -> impl ExactSizeIterator<Item = usize> {
        self.nodes.iter().map(|node| node.member.len())
    }

    pub(super) fn len(&self) -> usize {
        self.nodes.len()
    }

    /// The approximate size in bytes, from this many elements.
    pub(super) fn memory(&self, samples: usize) -> usize {
        self.nodes.memory() + estimate_sum(self.sizes(), samples)
    }

    pub(super) fn score(&self, member: &[u8]) -> Option<f64> {
        self.nodes.get(member).map(|node| node.score)
    }

    /// Adds or updates a member. Returns its previous score.
    pub(super) fn set(&mut self, member: &[u8], score: f64) -> Option<f64> {
        let hash = self.nodes.hash(member);
        if let Some(index) = self.nodes.find_hashed(member, hash) {
            let index = index as u32;
            let before = self.node(index).score;
            if before != score {
                self.root = self.detach(self.root, self.search_key(index));
                let node = self.node_mut(index);
                (node.score, node.left, node.right, node.size) = (score, NONE, NONE, 1);
                self.root = self.attach(self.root, self.search_key(index));
            }
            return Some(before);
        }
        let new = self.push_detached(member, hash, score);
        self.root = self.attach(self.root, new);
        None
    }

    /// Adds a new member to the table, but not yet to the tree.
    #[inline]
    fn push_detached(&mut self, member: &[u8], hash: u32, score: f64) -> SearchKey {
        let priority = self.rng.next_u64() as u32;
        let member = member.into();
        let index = self.nodes.push(Node { member, score, left: NONE, right: NONE, size: 1, priority, hash });
        let index = u32::try_from(index).ok().filter(|index| *index != NONE);
        let index = index.expect("fewer than four billion members");
        SearchKey { index, score, priority }
    }

    /// Removes a member. Returns its score.
    pub(super) fn remove(&mut self, member: &[u8]) -> Option<f64> {
        let index = self.nodes.find(member)? as u32;
        self.root = self.detach(self.root, self.search_key(index));
        Some(self.remove_detached(index))
    }

    /// Removes a node that is no longer in the tree from the table. Returns its score.
    fn remove_detached(&mut self, index: u32) -> f64 {
        let last = self.nodes.len() as u32 - 1;
        if index != last {
            self.relink(last, index);
        }
        self.nodes.swap_remove(index as usize).score
    }

    /// Updates the link that points to node `from`, before that node moves to position `to`.
    fn relink(&mut self, from: u32, to: u32) {
        if self.root == from {
            self.root = to;
            return;
        }
        let (mut top, key) = (self.root, self.search_key(from));
        loop {
            let node = self.node(top);
            let is_left = self.is_before(key, node);
            let next = if is_left { node.left } else { node.right };
            if next == from {
                let node = self.node_mut(top);
                *(if is_left { &mut node.left } else { &mut node.right }) = to;
                return;
            }
            top = next;
        }
    }

    /// The rank of a member, counting from 0.
    pub(super) fn rank(&self, member: &[u8]) -> Option<usize> {
        let index = self.nodes.find(member)? as u32;
        let (mut top, mut rank, key) = (self.root, 0, self.search_key(index));
        while top != index {
            let node = self.node(top);
            if self.is_before(key, node) {
                top = node.left;
            } else {
                rank += self.size(node.left) + 1;
                top = node.right;
            }
        }
        Some((rank + self.size(self.node(top).left)) as usize)
    }

    /// The number of leading members that satisfy `holds`, like [`slice::partition_point`].
    pub(super) fn partition(&self, holds: impl Fn(&[u8], f64) -> bool) -> usize {
        let (mut top, mut count) = (self.root, 0);
        while top != NONE {
            let (member, node) = self.entry(top);
            if holds(member, node.score) {
                count += self.size(node.left) + 1;
                top = node.right;
            } else {
                top = node.left;
            }
        }
        count as usize
    }

    /// The member and score at a table position, which is unrelated to its rank.
    pub(super) fn at(&self, index: usize) -> (&[u8], f64) {
        let (member, node) = self.entry(index as u32);
        (member, node.score)
    }

    /// Iterates from rank `start` to the last member, or to the first if `backward`.
    pub(super) fn walk(&self, start: usize, backward: bool) -> Walk<'_> {
        let mut walk = Walk { tree: self, path: Vec::new(), backward };
        let (mut top, mut rank) = (self.root, start);
        while top != NONE {
            let node = self.node(top);
            let before = self.size(node.left) as usize;
            match rank.cmp(&before) {
                Ordering::Less => {
                    if !backward {
                        walk.path.push(top);
                    }
                    top = node.left;
                }
                Ordering::Equal => {
                    walk.path.push(top);
                    break;
                }
                Ordering::Greater => {
                    if backward {
                        walk.path.push(top);
                    }
                    rank -= before + 1;
                    top = node.right;
                }
            }
        }
        walk
    }

    /// Removes `count` members, starting at rank `start`.
    pub(super) fn remove_range(&mut self, start: usize, count: usize) {
        let (before, rest) = self.split_at_rank(self.root, start as u32);
        let (range, after) = self.split_at_rank(rest, count as u32);
        self.root = self.merge(before, after);

        let mut removed = Vec::with_capacity(count);
        self.collect_subtree(range, &mut removed);
        // Remove the highest position first, so that the node that fills a gap is still in the tree.
        removed.sort_unstable();
        for index in removed.into_iter().rev() {
            self.remove_detached(index);
        }
    }

    fn collect_subtree(&self, top: u32, positions: &mut Vec<u32>) {
        if top != NONE {
            positions.push(top);
            self.collect_subtree(self.node(top).left, positions);
            self.collect_subtree(self.node(top).right, positions);
        }
    }

    /// Splits a subtree into its first `count` nodes and the rest.
    fn split_at_rank(&mut self, top: u32, count: u32) -> (u32, u32) {
        if count == 0 {
            return (NONE, top);
        }
        if count == self.size(top) {
            return (top, NONE);
        }
        let Node { left, right, .. } = *self.node(top);
        let halves = match count.checked_sub(self.size(left) + 1) {
            None => {
                let (first, rest) = self.split_at_rank(left, count);
                self.node_mut(top).left = rest;
                (first, top)
            }
            Some(count) => {
                let (first, rest) = self.split_at_rank(right, count);
                self.node_mut(top).right = first;
                (top, rest)
            }
        };
        self.resize(top);
        halves
    }

    #[inline]
    fn entry(&self, index: u32) -> (&[u8], &Node) {
        let node = self.node(index);
        (&node.member, node)
    }

    #[inline]
    fn node(&self, index: u32) -> &Node {
        self.nodes.at(index as usize)
    }

    #[inline]
    fn node_mut(&mut self, index: u32) -> &mut Node {
        self.nodes.at_mut(index as usize)
    }

    #[inline]
    fn size(&self, top: u32) -> u32 {
        if top == NONE { 0 } else { self.node(top).size }
    }

    fn search_key(&self, index: u32) -> SearchKey {
        let node = self.node(index);
        SearchKey { index, score: node.score, priority: node.priority }
    }

    /// True if `key` sorts before `other`. Members are compared only if the scores are equal.
    #[inline]
    fn is_before(&self, key: SearchKey, other: &Node) -> bool {
        match key.score.partial_cmp(&other.score).expect("a score is a number") {
            Ordering::Equal => self.node(key.index).member < other.member,
            order => order.is_lt(),
        }
    }

    fn resize(&mut self, top: u32) {
        let node = self.node(top);
        let size = self.size(node.left) + self.size(node.right) + 1;
        self.node_mut(top).size = size;
    }

    /// Inserts a childless node into the subtree at `top`. Returns the subtree's new root.
    fn attach(&mut self, top: u32, new: SearchKey) -> u32 {
        // Descend to the first node with a lower priority. The new node takes its place, and splits it.
        let (mut below, mut parent) = (top, None);
        while below != NONE && new.priority <= self.node(below).priority {
            let is_left = self.is_before(new, self.node(below));
            parent = Some((below, is_left));
            let node = self.node_mut(below);
            node.size += 1;
            below = if is_left { node.left } else { node.right };
        }
        let size = self.size(below) + 1;
        let (left, right) = self.split(below, new);
        let node = self.node_mut(new.index);
        (node.left, node.right, node.size) = (left, right, size);

        let Some((parent, is_left)) = parent else { return new.index };
        let node = self.node_mut(parent);
        *(if is_left { &mut node.left } else { &mut node.right }) = new.index;
        top
    }

    /// Splits a subtree into the nodes before `pivot` and the nodes after it.
    fn split(&mut self, top: u32, pivot: SearchKey) -> (u32, u32) {
        if top == NONE {
            return (NONE, NONE);
        }
        let node = self.node(top);
        let halves = if self.is_before(pivot, node) {
            let (left, right) = self.split(node.left, pivot);
            self.node_mut(top).left = right;
            (left, top)
        } else {
            let (left, right) = self.split(node.right, pivot);
            self.node_mut(top).right = left;
            (top, right)
        };
        self.resize(top);
        halves
    }

    /// Removes a node from the subtree at `top`. Returns the subtree's new root.
    fn detach(&mut self, top: u32, target: SearchKey) -> u32 {
        let node = self.node(top);
        if top == target.index {
            return self.merge(node.left, node.right);
        }
        if self.is_before(target, node) {
            let left = self.detach(node.left, target);
            let node = self.node_mut(top);
            (node.left, node.size) = (left, node.size - 1);
        } else {
            let right = self.detach(node.right, target);
            let node = self.node_mut(top);
            (node.right, node.size) = (right, node.size - 1);
        }
        top
    }

    /// Merges two subtrees. All nodes of `left` must sort before all nodes of `right`.
    fn merge(&mut self, left: u32, right: u32) -> u32 {
        if left == NONE || right == NONE {
            return if left == NONE { right } else { left };
        }
        let top = if self.node(left).priority > self.node(right).priority {
            let inner = self.merge(self.node(left).right, right);
            self.node_mut(left).right = inner;
            left
        } else {
            let inner = self.merge(left, self.node(right).left);
            self.node_mut(right).left = inner;
            right
        };
        self.resize(top);
        top
    }
}

/// Members and scores of a [`Tree`] in order.
pub(super) struct Walk<'a> {
    tree: &'a Tree,
    /// A stack of the nodes still to visit, with the next one on top.
    path: Vec<u32>,
    backward: bool,
}

impl<'a> Iterator for Walk<'a> {
    type Item = (&'a [u8], f64);

    fn next(&mut self) -> Option<(&'a [u8], f64)> {
        let (member, node) = self.tree.entry(self.path.pop()?);
        let mut next = if self.backward { node.left } else { node.right };
        while next != NONE {
            self.path.push(next);
            let node = self.tree.node(next);
            next = if self.backward { node.right } else { node.left };
        }
        Some((member, node.score))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks a subtree; returns its size and depth.
    fn check(tree: &Tree, top: u32, seen: &mut Vec<u32>) -> (u32, u32) {
        if top == NONE {
            return (0, 0);
        }
        let node = tree.node(top);
        for child in [node.left, node.right] {
            assert!(child == NONE || tree.node(child).priority <= node.priority, "heap order");
        }
        let left = check(tree, node.left, seen);
        seen.push(top);
        let right = check(tree, node.right, seen);
        assert_eq!(node.size, left.0 + right.0 + 1, "size");
        (node.size, left.1.max(right.1) + 1)
    }

    #[test]
    fn tree_invariants_hold_after_random_changes() {
        for seed in 0..40 {
            let mut rng = Rng::new(seed);
            let mut tree = Tree::new(seed);
            for _ in 0..300 {
                let member = format!("m{}", rng.below(60)).into_bytes();
                match rng.below(3) {
                    0 => drop(tree.remove(&member)),
                    1 if tree.len() > 5 => {
                        let (start, count) =
                            (rng.below(tree.len() as u64 - 3) as usize, rng.below(5) as usize);
                        let members = |tree: &Tree| {
                            tree.walk(0, false).map(|(member, _)| member.to_vec()).collect::<Vec<_>>()
                        };
                        let mut expected = members(&tree);
                        expected.drain(start..start + count);
                        tree.remove_range(start, count);
                        assert_eq!(members(&tree), expected);
                    }
                    _ => drop(tree.set(&member, rng.below(8) as f64)),
                }
                let mut seen = Vec::new();
                check(&tree, tree.root, &mut seen);
                assert_eq!(seen.len(), tree.len());
                assert!(
                    seen.is_sorted_by(|a, b| tree.is_before(tree.search_key(*a), tree.node(*b))),
                    "seed {seed}"
                );
            }
        }
    }

    #[test]
    fn the_tree_stays_balanced_after_sorted_inserts() {
        let mut tree = Tree::new(1);
        for number in 0..20_000u32 {
            tree.set(&number.to_be_bytes(), f64::from(number));
        }
        let (size, depth) = check(&tree, tree.root, &mut Vec::new());
        assert_eq!(size, 20_000);
        assert!(depth < 50, "{depth}");
        assert_eq!(tree.rank(&777u32.to_be_bytes()), Some(777));
        assert_eq!(tree.walk(19_998, false).count(), 2);
        assert_eq!(tree.walk(2, true).map(|(_, score)| score).collect::<Vec<_>>(), [2.0, 1.0, 0.0]);
        assert_eq!(tree.partition(|_, score| score < 500.0), 500);
    }
}

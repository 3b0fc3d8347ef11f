//! How a client sends a pipeline whose commands belong to different nodes.

use std::collections::BTreeMap;

// ANCHOR: batch
/// The part of a pipeline that goes to one node, in one write.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Batch {
    /// The node, by its number.
    pub node: usize,
    /// Its commands: their positions in the pipeline, ascending.
    pub commands: Vec<usize>,
}
// ANCHOR_END: batch

/// Divides a pipeline into as few batches as possible, in any order. `nodes` says for each command, in order,
/// which node it belongs to.
pub fn batches(nodes: &[usize]) -> Vec<Batch> {
    // <exercise 6.7 batches>
    todo!("lab 6.7: A pipeline for several nodes")
    // </exercise>
}

/// Returns one entry for each command of the pipeline, in its order: the reply, or `None` if it is not known.
///
/// For each of `batches`, `replies` has what its node has sent. That may be fewer replies than the batch has
/// commands, or more. The chapter says what that means, under "A pipeline for several nodes".
pub fn restore<T>(batches: &[Batch], replies: Vec<Vec<T>>) -> Vec<Option<T>> {
    // <exercise 6.7 restore>
    todo!("lab 6.7: A pipeline for several nodes")
    // </exercise>
}

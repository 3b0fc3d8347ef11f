//! What must hold in any tree, whatever happens to its nodes.

mod fanout;
mod histories;

//! A sentinel.

// <exercise 12.2>
fn main() {}
// </exercise>

//! A replica.

// <exercise 12.1>
fn main() {}
// </exercise>

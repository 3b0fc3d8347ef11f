//! A client.

// <exercise 12.3>
fn main() {}
// </exercise>

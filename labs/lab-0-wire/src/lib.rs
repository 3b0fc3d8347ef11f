//! Chapter 0, the wire: how commands and replies become bytes, and bytes become commands and replies.
//!
//! TCP delivers bytes in order, but in pieces of any size. So RESP marks in the stream where commands and
//! replies end. All functions here work on a buffer that the caller fills, and keep these promises for any
//! input:
//!
//! - **Pieces do not matter.** The same bytes give the same results, in one piece or byte by byte.
//! - **A length is a claim.** No memory is reserved for bytes that have not arrived.
//! - **Any bytes give an answer or an error**, never a panic and never an endless loop.
//!
//! | from bytes | to bytes |
//! |---|---|
//! | [`CommandDecoder`]: what a server reads | [`core_types::write_command`]: what a client writes |
//! | [`FrameDecoder`]: what a client reads | [`Encoder`]: what a server writes |
//!
//! **Your route.** Work from the top. The core exercises are enough to pass the lab.
//! `cargo test -p lab-0` runs the tests, which are in `tests/lab-0/` at the root of the repository.
//!
//! | exercise | kind               | file         | subject                         |
//! | -------- | ------------------ | ------------ | ------------------------------- |
//! | 0.1      | core               | `number.rs`  | Parsing RESP integers           |
//! | 0.2      | core               | `line.rs`    | Finding the end of a line       |
//! | 0.3      | core               | `limits.rs`  | Length limits                   |
//! | 0.4      | core               | `decoder.rs` | Decoding commands incrementally |
//! | 0.8      | extra, recommended | `frames.rs`  | Decoding replies                |
//! | 0.5      | extra              | `inline.rs`  | Inline commands                 |
//! | 0.6      | extra              | `encoder.rs` | Encoding RESP2 replies          |
//! | 0.7      | extra              | `encoder.rs` | RESP2 and RESP3                 |
//! | 0.9      | extra              | `hello.rs`   | Parsing HELLO                   |
//!
//! # Differences from Redis
//!
//! - A line that is too long is always an error here. Redis notices it only if a part of the line arrives
//!   without its end.
//! - A NUL byte in an inline command is an ordinary byte here. Redis does not find the end of the line after
//!   it, and waits for more.
//! - No memory is reserved for an announced length here. From 32 kB up, Redis reserves an argument's whole
//!   length at once, to avoid a copy.
//! - `HELLO` is validated before any of it takes effect, as in Redis 7.2. Redis 7.0 applies `AUTH` and
//!   `SETNAME` even if a later option is invalid.
//!
//! Everything else is meant to be the same, including the texts of the errors.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts
// from generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

mod decoder;
mod encoder;
mod error;
mod frames;
mod hello;
mod inline;
mod limits;
mod line;
mod number;

// Answers may use these crates. Naming them here keeps cargo from warning that they are unused.
use {itoa as _, memchr as _};

pub use decoder::CommandDecoder;
pub use encoder::Encoder;
pub use error::{FrameError, HelloError, ProtocolError};
pub use frames::FrameDecoder;
pub use hello::{Hello, parse_hello};
pub use inline::{find_inline, split_inline};
pub use limits::{Limits, bulk_length, multibulk_count};
pub use line::{Line, find_line};
pub use number::parse_integer;

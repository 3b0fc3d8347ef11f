//! Chapter 12, from scratch: reference answers.

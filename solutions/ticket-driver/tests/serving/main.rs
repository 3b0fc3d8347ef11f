//! The driver in real processes: its clients, its datagrams, and the errors that end it.

mod clients;
mod datagrams;
mod errors;
mod group;

//! Tests of the proxy without I/O. The tests play the clients, the servers and the clock.

mod failures;
mod handshake;
mod limits;
mod routing;
mod setup;

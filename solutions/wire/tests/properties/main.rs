//! What must hold for any bytes on the wire.

mod commands;
mod replies;

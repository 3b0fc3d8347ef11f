//! A session's connection to one server, and the handshake that prepares it.

use std::io;

use core_types::{Endpoint, Frame};

use super::client::{Client, hello};
use super::settings::Settings;
use super::socket;

pub(super) struct Connection {
    pub(super) client: Client,
    /// The selected database. It differs from the one in the settings if the handshake was refused.
    pub(super) db: u64,
    /// The server has accepted the user, the database and the protocol.
    pub(super) is_ready: bool,
}

impl Connection {
    /// Connects and runs the handshake. An error reply is printed and ends the handshake, but the connection
    /// stays usable, so that the user can enter `AUTH`.
    pub(super) fn open(address: &Endpoint, settings: &Settings) -> io::Result<Connection> {
        let stream = match &settings.socket {
            Some(path) if *path == address.host => socket::unix(path)?,
            _ => socket::tcp(&address.host, address.port, None)?,
        };
        let mut connection = Connection { client: Client::new(stream), db: 0, is_ready: false };
        match connection.client.log_in(settings.user.as_deref(), settings.password.as_deref())? {
            Frame::Error(why) => errln!("AUTH failed: {why}"),
            _ => connection.finish_handshake(settings)?,
        }
        Ok(connection)
    }

    /// Selects the database and the protocol, which a server allows only after the login.
    pub(super) fn finish_handshake(&mut self, settings: &Settings) -> io::Result<()> {
        if settings.db != self.db
            && let Frame::Error(why) = self.client.call(&["SELECT", &settings.db.to_string()])?
        {
            errln!("SELECT {} failed: {why}", settings.db);
            return Ok(());
        }
        self.db = settings.db;
        if let Some(protocol) = settings.protocol
            && let Frame::Error(why) = self.client.call(&hello(protocol))?
        {
            errln!("HELLO {} failed: {why}", hello(protocol)[1]);
            return Ok(());
        }
        self.is_ready = true;
        Ok(())
    }
}

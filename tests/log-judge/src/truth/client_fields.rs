//! What a server logs about the client that has sent `REPLICAOF`.
//!
//! Our node logs only the client's ID and address. The account also uses two more fields that Redis logs, so
//! most runs add those.

use sim::nodes::rules;
use sim::{HostId, World};

#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub(crate) enum ClientFields {
    #[default]
    Ours,
    /// The connection's name, which a sentinel sets.
    Redis5,
    /// Also the server's own address.
    Redis7,
}

impl ClientFields {
    pub(crate) const ALL: [ClientFields; 3] =
        [ClientFields::Ours, ClientFields::Redis5, ClientFields::Redis7];

    /// Adds the fields to a message of the last step, if it describes a client.
    pub(super) fn apply(
        self,
        world: &World<'_>,
        text: String,
        sentinel_id: impl Fn(HostId) -> Option<String>,
    ) -> String {
        let host = world.last_stepped();
        let is_wanted = self != ClientFields::Ours && text.contains("(user request from '");
        let Some((head, node)) = text.strip_suffix("')").zip(rules::node(world, host)).filter(|_| is_wanted)
        else {
            return text;
        };

        // An operator's console has no connection in the world.
        let client = world.current_conn().map(|conn| world.peer(host, conn));
        let ip = if client.is_some() { world.ip(host) } else { "127.0.0.1" };
        let own = (self == ClientFields::Redis7).then(|| format!(" laddr={ip}:{}", node.config().port));
        let sentinel = client.and_then(sentinel_id);
        let name = sentinel.map(|id| format!("sentinel-{id:.8}-cmd"));
        format!("{head}{} name={}')", own.unwrap_or_default(), name.unwrap_or_default())
    }
}

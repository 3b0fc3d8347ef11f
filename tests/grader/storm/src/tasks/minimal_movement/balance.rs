//! Compares a placement with the servers' shares, and counts the keys that a change has moved.

use design::minimal_movement::{KEYS, KeyPlacement, Server};

/// A settled state: all clients know the servers, and agree on the mapping.
pub(super) struct Quiet {
    pub(super) servers: Vec<Server>,
    pub(super) places: KeyPlacement,
}

fn total_size(servers: &[Server]) -> u64 {
    servers.iter().map(|server| server.size).sum()
}

/// How many keys a server should have, or 0 if it is not among these.
pub(super) fn share(servers: &[Server], id: u64) -> u64 {
    let server = servers.iter().find(|server| server.id == id);
    server.map_or(0, |server| KEYS * server.size / total_size(servers))
}

pub(super) fn explain_share(servers: &[Server], id: u64) -> String {
    format!("all servers together have {} GB, so its share is {}", total_size(servers), share(servers, id))
}

/// How many keys a placement gives to a server.
pub(super) fn count_keys(places: &KeyPlacement, id: u64) -> u64 {
    places.0.iter().filter(|owner| **owner == id).count() as u64
}

impl Quiet {
    fn share(&self, id: u64) -> u64 {
        share(&self.servers, id)
    }

    /// How many keys a server has.
    fn has(&self, id: u64) -> u64 {
        count_keys(&self.places, id)
    }

    /// The load of the fullest server, as a percentage of its share.
    pub(super) fn fullest(&self) -> u64 {
        let loads = self.servers.iter().map(|server| self.has(server.id) * 100 / self.share(server.id));
        loads.max().unwrap_or_default()
    }

    /// A server that has less than a quarter of its share, or else one that has more than twice its share.
    pub(super) fn unbalanced(&self) -> Option<&Server> {
        let full = self.servers.iter().find(|server| self.has(server.id) > 2 * self.share(server.id));
        // The lower limit is wider, because a small server's share is only a few dozen keys.
        let idle = self.servers.iter().find(|server| 4 * self.has(server.id) < self.share(server.id));
        idle.or(full)
    }

    /// The keys that a change has moved, as (old server, new server).
    pub(super) fn moved(&self, after: &Quiet) -> Vec<(u64, u64)> {
        let places = self.places.0.iter().copied().zip(after.places.0.iter().copied());
        places.filter(|(from, to)| from != to).collect()
    }

    /// The minimum number of keys that must move if each server has exactly its share before and after.
    pub(super) fn needed(&self, after: &Quiet) -> u64 {
        after.servers.iter().map(|server| after.share(server.id).saturating_sub(self.share(server.id))).sum()
    }

    /// How many keys moved between two servers that exist both before and after the change.
    fn strayed(&self, after: &Quiet) -> usize {
        let stays = |id: u64| self.share(id) > 0 && after.share(id) > 0;
        self.moved(after).iter().filter(|(from, to)| stays(*from) && stays(*to)).count()
    }

    /// Describes how many keys a change has moved.
    pub(super) fn describe(&self, after: &Quiet) -> String {
        let gone = |here: &Quiet, there: &Quiet, what: &str| {
            let server = here.servers.iter().find(|server| there.share(server.id) == 0)?;
            Some(format!("{server:?} {what}"))
        };
        let change: Vec<_> =
            [gone(self, after, "left"), gone(after, self, "joined")].into_iter().flatten().collect();
        let mut text = format!(
            "when {}, {} of {KEYS} keys moved, and {} had to",
            change.join(" and "),
            self.moved(after).len(),
            self.needed(after)
        );
        if self.strayed(after) > 0 {
            text += &format!(
                "\nof these, {} moved between servers that were there before and after",
                self.strayed(after)
            );
        }
        let (moved, mut servers) = (self.moved(after), self.servers.clone());
        servers.extend(after.servers.iter().filter(|server| self.share(server.id) == 0));
        text += "\nserver        gained   lost   change of its share";
        for server in servers {
            let gained = moved.iter().filter(|(_, to)| *to == server.id).count();
            let lost = moved.iter().filter(|(from, _)| *from == server.id).count();
            let change = after.share(server.id) as i64 - self.share(server.id) as i64;
            text += &format!("\n{:<14}{gained:>6}{lost:>7}{change:>+22}", format!("{server:?}"));
        }
        text
    }

    /// Lists the keys of each server beside its share.
    pub(super) fn describe_load(&self) -> String {
        let mut text = "server          keys   share   excess".to_string();
        for server in &self.servers {
            let (has, share) = (self.has(server.id), self.share(server.id));
            let excess = (has * 100 / share) as i64 - 100;
            text += &format!("\n{:<14}{has:>6}{share:>8}{excess:>+7} %", format!("{server:?}"));
        }
        text
    }
}

//! The servers' side: commands go out, answers come in, and some never come.

use bytes::Buf;
use core_types::{LogLevel, Protocol};

use crate::Proxy;
use crate::links::Link;
use crate::proxy::Effect;
use crate::server::{Requester, Server, Ticket};

/// Why a link that speaks RESP3 ends with an older server.
const NO_RESP3: &str = "it speaks RESP2 only: let the client use protocol 2";

impl Proxy {
    /// Asks for a link to a server, and has it say first what makes it ours.
    pub(crate) fn connect(&mut self, index: usize) {
        let server = &mut self.servers[index];
        let pool = &self.pools[server.pool].config;
        let link = self.links.add(Link::Server(index));
        server.link = Some(link);
        self.outbox.push_back(Effect::Connect { link, to: pool.servers[server.place].at.clone() });
        let mut greet = |words: &[&str], refused| {
            core_types::write_command(&mut server.out, words.iter().map(|word| word.as_bytes()));
            server.tickets.push_back(Ticket { requester: Requester::Greeting(refused), since: self.now });
        };
        if let Some(password) = &pool.redis_auth {
            greet(&["AUTH", password], "it does not take the password of redis_auth");
        }
        if server.protocol == Protocol::Resp3 {
            greet(&["HELLO", "3"], NO_RESP3);
        }
        if pool.redis_db != 0 {
            greet(&["SELECT", &pool.redis_db.to_string()], "it does not have the database of redis_db");
        }
    }

    /// Has `bytes` sent to a server, over a new link if there is none.
    pub(crate) fn ask(&mut self, index: usize, requester: Requester, bytes: &[u8]) {
        if self.servers[index].link.is_none() {
            self.connect(index);
        }
        let server = &mut self.servers[index];
        server.out.extend_from_slice(bytes);
        server.tickets.push_back(Ticket { requester, since: self.now });
        if !server.has_room() {
            self.pools[server.pool].full = true;
        }
        if server.connected && !server.queued {
            server.queued = true;
            self.writers.extend(server.link);
        }
    }

    /// A server has sent something.
    pub(crate) fn replies(&mut self, index: usize, bytes: &[u8]) {
        let mut input = std::mem::take(&mut self.servers[index].input);
        let outcome = if input.is_empty() {
            self.take_replies(index, bytes).map(|used| input.extend_from_slice(&bytes[used..]))
        } else {
            input.extend_from_slice(bytes);
            self.take_replies(index, &input).map(|used| input.advance(used))
        };
        match outcome {
            Ok(()) => self.servers[index].input = input,
            Err(why) => self.server_failed(index, why),
        }
    }

    pub(crate) fn take_replies(&mut self, index: usize, bytes: &[u8]) -> Result<usize, &'static str> {
        let mut used = 0;
        loop {
            let server = &mut self.servers[index];
            let rest = &bytes[used..];
            let end = match server.scanner.end(rest) {
                Ok(Some(end)) => end,
                Ok(None) => return Ok(used),
                Err(_) => return Err("it sent something that is no reply"),
            };
            let reply = &rest[..end];
            used += end;
            if reply.starts_with(b">") {
                // RESP3 lets a server speak unasked. It answers nobody.
                continue;
            }
            let (pool, place) = (server.pool, server.place);
            let Some(ticket) = server.tickets.pop_front() else {
                return Err("it sent a reply that nobody asked for");
            };
            self.pools[pool].keys.answered(place);
            match ticket.requester {
                Requester::Client { client, number, part } => self.give(client, number, part, reply),
                Requester::Greeting(_) if reply.starts_with(b"-NOAUTH") => {
                    return Err("it wants a password, and the pool has no redis_auth");
                }
                Requester::Greeting(refused) if reply.starts_with(b"-") => return Err(refused),
                Requester::Greeting(_) => {}
            }
        }
    }

    /// What a server owes will not come: everybody who waits for it is told.
    pub(crate) fn server_failed(&mut self, index: usize, why: &str) {
        let server = &mut self.servers[index];
        let Some(link) = server.link else { return };
        let (pool, place) = (server.pool, server.place);
        server.queued = false;
        let owed = server.unlink();
        self.outbox.push_back(Effect::Close { link });
        let (name, at) = {
            let pool = &self.pools[pool].config;
            (pool.name.clone(), pool.servers[place].at.clone())
        };
        // A server may end a connection that nobody uses; that is no failure.
        if !owed.is_empty() {
            let text = format!("pool {name}: server {at} failed: {why} ({} answers are missing)", owed.len());
            self.log(LogLevel::Warning, text);
            if why == NO_RESP3 {
                // It is well. From now on clients hear of it when they ask for the protocol.
                self.pools[pool].speaks_resp3 = false;
            } else if self.pools[pool].keys.failed(self.now, place) {
                let time = self.pools[pool].config.health.retry_timeout;
                let text = format!("pool {name}: server {at} is ejected for {} ms", time.0);
                self.log(LogLevel::Warning, text);
            }
        }
        let text = format!("-ERR the proxy's server {at} failed: {why}\r\n");
        self.make_room(pool);
        for ticket in owed {
            if let Requester::Client { client, number, part } = ticket.requester {
                self.give(client, number, part, text.as_bytes());
            }
        }
    }

    /// A server has taken something: the clients of its pool may go on.
    pub(crate) fn make_room(&mut self, pool: usize) {
        if !self.pools[pool].full {
            return;
        }
        let has_room = |server: &Server| server.pool != pool || server.has_room();
        if self.servers.iter().all(has_room) {
            self.pools[pool].full = false;
            for link in self.paused.clone() {
                self.settle(link);
            }
        }
    }
}

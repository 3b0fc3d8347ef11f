//! The server side of the proxy: forwarding commands, reading replies and handling failures.

use core_types::{LogLevel, Protocol};

use crate::Proxy;
use crate::buffer::consume;
use crate::failure::{Failure, is_unavailable};
use crate::links::Link;
use crate::proxy::Effect;
use crate::server::{Requester, Ticket};

impl Proxy {
    /// Requests a connection to a server, and queues the handshake.
    pub(crate) fn connect(&mut self, index: usize) {
        let server = &mut self.servers[index];
        let pool = &self.pools[server.pool].config;
        let link = self.links.add(Link::Server(index));
        server.link = Some(link);
        self.outbox.push_back(Effect::Connect { link, to: pool.servers[server.position].at.clone() });
        let mut send_handshake = |args: &[&str], refused| {
            core_types::write_command(&mut server.out, args.iter().map(|arg| arg.as_bytes()));
            server.tickets.push_back(Ticket { requester: Requester::Handshake(refused), since: self.now });
        };
        if let Some(password) = &pool.redis_auth {
            send_handshake(&["AUTH", password], Failure::WrongPassword);
        }
        if server.protocol == Protocol::Resp3 {
            send_handshake(&["HELLO", "3"], Failure::NoResp3);
        }
        if pool.redis_db != 0 {
            send_handshake(&["SELECT", &pool.redis_db.to_string()], Failure::NoDatabase);
        }
    }

    /// Queues `bytes` for a server, and connects if there is no link.
    pub(crate) fn forward(&mut self, index: usize, requester: Requester, bytes: &[u8]) {
        if self.servers[index].link.is_none() {
            self.connect(index);
        }
        let server = &mut self.servers[index];
        server.out.extend_from_slice(bytes);
        server.tickets.push_back(Ticket { requester, since: self.now });
        if !server.has_capacity()
            && let Requester::Client { client, .. } = requester
            && let Some(client) = self.links.client_mut(client)
        {
            client.full_server = Some(index);
        }
        if server.connected && !server.queued {
            server.queued = true;
            self.writers.extend(server.link);
        }
    }

    /// Handles bytes received from a server.
    pub(crate) fn replies(&mut self, index: usize, bytes: &[u8]) {
        let mut input = std::mem::take(&mut self.servers[index].input);
        let outcome = if input.is_empty() {
            self.take_replies(index, bytes).map(|used| input.extend_from_slice(&bytes[used..]))
        } else {
            input.extend_from_slice(bytes);
            self.take_replies(index, &input).map(|used| consume(&mut input, used))
        };
        match outcome {
            Ok(()) => self.servers[index].input = input,
            Err(failure) => self.server_failed(index, failure),
        }
    }

    /// Delivers the complete replies at the start of `bytes`. Returns how many bytes are no longer needed.
    fn take_replies(&mut self, index: usize, bytes: &[u8]) -> Result<usize, Failure<'static>> {
        let mut used = 0;
        loop {
            let server = &mut self.servers[index];
            let rest = &bytes[used..];
            let Some(end) = server.scanner.end(rest).map_err(|_| Failure::Malformed)? else {
                return Ok(used + self.discard_oversized(index, rest)?);
            };
            let reply = &rest[..end];
            used += end;
            if std::mem::take(&mut server.discarding) {
                server.tickets.pop_front();
            } else if !reply.starts_with(b">") {
                // A RESP3 push message answers no command, and is skipped.
                self.take_reply(index, reply)?;
            }
        }
    }

    fn take_reply(&mut self, index: usize, reply: &[u8]) -> Result<(), Failure<'static>> {
        let server = &mut self.servers[index];
        let (pool, position) = (server.pool, server.position);
        let requester = server.tickets.front().ok_or(Failure::UnexpectedReply)?.requester;
        match requester {
            Requester::Client { client, number, part } => {
                server.tickets.pop_front();
                match is_unavailable(reply) {
                    true => self.count_failure(pool, position),
                    false => self.pools[pool].keys.answered(position),
                }
                self.deliver(client, number, part, reply);
            }
            Requester::Handshake(_) if is_unavailable(reply) => return Err(Failure::Unavailable),
            Requester::Handshake(_) if reply.starts_with(b"-NOAUTH") => return Err(Failure::PasswordNeeded),
            Requester::Handshake(failure) if reply.starts_with(b"-") => return Err(failure),
            // A successful handshake does not reset the failure count, since it also succeeds during loading.
            Requester::Handshake(_) => drop(server.tickets.pop_front()),
        }
        Ok(())
    }

    /// If an unfinished reply exceeds the output limit, closes its client and skips the reply, so that the
    /// shared link stays usable. Returns how many bytes of the reply can be dropped now.
    fn discard_oversized(&mut self, index: usize, reply: &[u8]) -> Result<usize, Failure<'static>> {
        let server = &mut self.servers[index];
        if !server.discarding {
            if reply.len() <= self.pools[server.pool].config.client_output_buffer_limit {
                return Ok(0);
            }
            let ticket = server.tickets.front().filter(|_| !reply.starts_with(b">"));
            let Some(Requester::Client { client, .. }) = ticket.map(|ticket| ticket.requester) else {
                return Err(Failure::UnexpectedReply);
            };
            server.discarding = true;
            self.close_over_output_limit(client);
        }
        Ok(self.servers[index].scanner.discard_scanned())
    }

    /// Ends the link to a server. Every client that waits for a reply from it gets an error.
    pub(crate) fn server_failed(&mut self, index: usize, failure: Failure<'_>) {
        let server = &mut self.servers[index];
        let Some(link) = server.link else { return };
        let (pool, position) = (server.pool, server.position);
        server.queued = false;
        let in_flight = server.unlink();
        self.outbox.push_back(Effect::Close { link });
        let config = &self.pools[pool].config;
        let (name, at) = (&config.name, &config.servers[position].at);
        let error = format!("-ERR the proxy's server {at} failed: {failure}\r\n");
        // A server may close an idle connection. That does not count as a failure.
        if !in_flight.is_empty() {
            let text = format!(
                "pool {name}: server {at} failed: {failure} ({} answers are missing)",
                in_flight.len()
            );
            self.log(LogLevel::Warning, text);
            match failure {
                // The server is healthy but lacks RESP3, so the proxy refuses `HELLO 3` from now on.
                Failure::NoResp3 => self.pools[pool].speaks_resp3 = false,
                _ => self.count_failure(pool, position),
            }
        }
        self.resume_clients();
        for ticket in in_flight {
            if let Requester::Client { client, number, part } = ticket.requester {
                self.deliver(client, number, part, error.as_bytes());
            }
        }
    }

    /// Counts a failure of a server, which may eject it.
    fn count_failure(&mut self, pool: usize, server: usize) {
        let pool = &mut self.pools[pool];
        if pool.keys.failed(self.now, server) {
            let config = &pool.config;
            let (at, time) = (&config.servers[server].at, config.health.retry_timeout);
            let text = format!("pool {}: server {at} is ejected for {} ms", config.name, time.0);
            self.log(LogLevel::Warning, text);
        }
    }

    /// Resumes the paused clients whose server's queue is no longer full.
    pub(crate) fn resume_clients(&mut self) {
        for link in self.paused.clone() {
            self.update_client(link);
        }
    }
}

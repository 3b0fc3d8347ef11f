//! The host of the sentinel state machine: its connections, its configuration file and its clients.
//!
//! # Durability
//!
//! A vote that is announced and then lost in a crash could be cast twice. So all outputs *after* an
//! [`Output::Save`] wait until the file is durable, and so does the reply to the command that caused the
//! save. The machine keeps handling ticks and replies meanwhile, and its outputs queue up. One write covers
//! all saves that were requested before it began. An operator's command, such as `SENTINEL SET`, blocks the
//! whole sentinel until its save ends, as in Redis.
//!
//! A candidate for many masters pipelines its vote requests, and Redis runs all that it has read before its
//! next timer. So a vote holds only the output, and the next request runs at once. If each request waited for
//! the save of the previous one, the voter would meanwhile stand for the remaining masters itself. A `PING`
//! behind the requests could also wait so long that the candidate would consider the voter down.

mod view;

use std::collections::{BTreeMap, VecDeque};

use bytes::BytesMut;
use core_types::{Args, LogLevel, Millis, Reply, RunId, write_command};

use crate::address::ip_of;
use crate::config::Config;
use crate::effect::{ConnId, Effect, ProgramEnd};
use crate::host::Node;
use crate::host::commands::RewriteFor;
use crate::host::conn::{Conn, Kind, ReplyDecoder};
use crate::host::durability_barrier::{Change, Record};
use crate::host::pubsub::Space;
use crate::layers::wire::Encoder;
use crate::reply::ReplyExt;
use crate::sentinel::{LinkId, Output, Sentinel};

pub use view::{Watched, WatchedReplica};

/// A connection that the sentinel opened.
#[derive(Debug)]
pub(crate) struct SentinelConn {
    link: LinkId,
    answers: ReplyDecoder,
}

/// The sentinel state machine, and the node's state for it.
pub(crate) struct SentinelHost {
    pub(crate) machine: Sentinel,
    conns: BTreeMap<LinkId, ConnId>,
    /// Outputs that have not been carried out yet.
    queue: VecDeque<Output>,
    /// The number of file writes started.
    saves: u64,
    next_tick: Millis,
}

impl SentinelHost {
    /// Creates a sentinel from its configuration lines. A new sentinel keeps `id` permanently.
    pub(crate) fn new(
        config: &Config,
        lines: &[Vec<String>],
        id: RunId,
        seed: u64,
        now: Millis,
    ) -> SentinelHost {
        let mut machine = Sentinel::new(id, config.port, seed, now);
        machine.own_password = config.requirepass.clone();
        // The lines were validated when the configuration was read.
        let _ = machine.load(now, lines);
        SentinelHost { machine, conns: BTreeMap::new(), queue: VecDeque::new(), saves: 0, next_tick: now }
    }

    /// Schedules the next tick at a random rate of 10 to 20 Hz, as in Redis. The randomness desynchronises
    /// sentinels that start together, which makes split votes rarer.
    fn schedule(&mut self, now: Millis) {
        self.next_tick = now + Millis(1000 / (10 + self.machine.random_below(10)));
    }
}

impl Node {
    pub(crate) fn start_sentinel(&mut self) {
        let Some(host) = &mut self.sentinel else { return };
        let id = host.machine.id;
        host.machine.begin();
        self.log(LogLevel::Warning, format!("Sentinel ID is {id}"));
        self.serve_sentinel();
    }

    pub(crate) fn sentinel_tick(&mut self) {
        let now = self.now;
        if let Some(host) =
            self.sentinel.as_mut().filter(|host| now >= host.next_tick || now + Millis(200) < host.next_tick)
        {
            host.machine.tick(now);
            host.schedule(now);
            self.serve_sentinel();
            self.resume_clients();
        }
    }

    pub(crate) fn sentinel_deadline(&self) -> Option<Millis> {
        self.sentinel.as_ref().map(|host| host.next_tick)
    }

    /// Handles bytes on a sentinel link.
    pub(crate) fn receive_for_sentinel(&mut self, id: ConnId, data: &[u8]) {
        let Some(Conn { kind: Kind::Sentinel(own), .. }) = self.conns.get_mut(id) else { return };
        let (link, (frames, broken)) = (own.link, own.answers.receive(data));
        if let Some(host) = &mut self.sentinel {
            frames.into_iter().for_each(|frame| host.machine.answered(self.now, link, frame));
        }
        if broken {
            // The peer does not speak RESP. Close the link, and reconnect later.
            self.report_lost_link(link, "protocol error");
            self.close(id);
        }
        self.serve_sentinel();
    }

    /// Handles an established connection, if it is a sentinel link.
    pub(crate) fn sentinel_connected(&mut self, id: ConnId) {
        let now = self.now;
        let Some(Kind::Sentinel(own)) = self.conns.get(id).map(|conn| &conn.kind) else { return };
        let link = own.link;
        let ips =
            self.conns.get(id).map(|conn| [ip_of(&conn.local_addr), ip_of(&conn.addr)].map(str::to_owned));
        if let (Some(host), Some([local, peer])) = (&mut self.sentinel, ips) {
            host.machine.link_connected(now, link, &local, &peer);
        }
        self.serve_sentinel();
    }

    /// Handles an attempt whose host name does not resolve, if it is a sentinel link.
    pub(crate) fn sentinel_link_unresolved(&mut self, id: ConnId) {
        if let Some(Kind::Sentinel(own)) = self.conns.get(id).map(|conn| &conn.kind)
            && let Some(host) = &mut self.sentinel
        {
            host.machine.link_unresolved(own.link);
        }
    }

    /// Handles a closed connection or a failed attempt, if it is a sentinel link.
    pub(crate) fn sentinel_link_lost(&mut self, conn: &Conn, why: &str) {
        if let Kind::Sentinel(own) = &conn.kind {
            self.report_lost_link(own.link, why);
        }
    }

    fn report_lost_link(&mut self, link: LinkId, why: &str) {
        if let Some(host) = &mut self.sentinel
            && host.conns.remove(&link).is_some()
        {
            host.machine.link_lost(self.now, link, why);
            self.serve_sentinel();
        }
    }

    /// Carries out the sentinel's outputs, up to the first one that must wait for the disk.
    pub(crate) fn serve_sentinel(&mut self) {
        let Some(mut host) = self.sentinel.take() else { return };
        loop {
            host.queue.extend(host.machine.take_outputs());
            if !self.barrier.is_durable(Change(Record::Sentinel, host.saves)) {
                break;
            }
            let Some(output) = host.queue.pop_front() else { break };
            self.do_for_sentinel(&mut host, output);
        }
        self.sentinel = Some(host);
    }

    fn do_for_sentinel(&mut self, host: &mut SentinelHost, output: Output) {
        match output {
            Output::Connect { link, to } => {
                let own = SentinelConn { link, answers: ReplyDecoder::default() };
                host.conns.insert(link, self.connect(to, Kind::Sentinel(Box::new(own))));
            }
            Output::Send { link, command } => {
                if let Some(conn) = host.conns.get(&link) {
                    let mut bytes = BytesMut::new();
                    write_command(&mut bytes, command.as_args().iter());
                    self.send_raw(*conn, &bytes);
                }
            }
            Output::Close { link } => {
                if let Some(conn) = host.conns.remove(&link) {
                    self.close(conn);
                }
            }

            Output::Event { level, name, text } => {
                self.log(level, format!("{name} {text}"));
                if level != LogLevel::Debug {
                    self.publish(Space::Channel, name.as_bytes(), text.as_bytes(), None);
                }
            }
            Output::Log { level, text } => self.log(level, text),

            // The file gets the current state, so this write also covers the saves that are still queued.
            Output::Save => {
                host.saves += 1;
                if !self.rewrite_file(RewriteFor::Sentinel(host.machine.lines())) {
                    self.mark_durable(Change(Record::Sentinel, host.saves));
                }
                host.queue.retain(|later| *later != Output::Save);
            }

            Output::Answer { client, error } => self.answer_waiting(client, |reply| match error {
                None => reply.simple("OK"),
                Some(text) => reply.error(&text),
            }),
            Output::Script { id, path, args } => self.ask(Effect::Run { id, path, args }),
            Output::EndScript { id } => self.ask(Effect::EndRun { id }),
            Output::Crash => {
                self.log(LogLevel::Warning, "Sentinel CRASH because of SENTINEL simulate-failure");
                self.crash(99);
            }
        }
    }

    /// A program that was started by `Effect::Run` has ended.
    pub fn run_ended(&mut self, now: Millis, id: u64, how: ProgramEnd) {
        self.now = now;
        if let Some(host) = &mut self.sentinel {
            host.machine.script_ended(now, id, how);
            self.serve_sentinel();
        }
    }

    /// Handles the success or failure of a write of the configuration file.
    pub(crate) fn sentinel_saved(&mut self, failure: Option<&str>) {
        match failure {
            None => self.log(LogLevel::Notice, "Sentinel new configuration saved on disk"),
            Some(why) => self.warn_about(
                |config| &config.file,
                format!("WARNING: Sentinel was not able to save the new configuration on disk!!!: {why}"),
            ),
        }
        let Some(host) = &mut self.sentinel else { return };
        host.machine.saved(failure.is_none());
        let saved = Change(Record::Sentinel, host.saves);

        // After a failure, the replies that depend on the file become errors.
        let error = failure.map(|_| "ERR Failed to save config file. Check server logs.");
        if let Some(error) = error {
            self.fail_held_replies(Record::Sentinel, error);
        }
        self.send_held_answers(saved, error);

        // Release the outputs even after a failure: a sentinel keeps running without its file.
        self.mark_durable(saved);
        self.serve_sentinel();
        self.resume_clients();
    }
}

/// `SENTINEL subcommand …`
pub(crate) fn sentinel(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    let now = node.now;
    let protocol = conn.protocol;
    let Some(host) = &mut node.sentinel else { return };
    let mut answer = BytesMut::new();
    let mut reply = Encoder::new(&mut answer, protocol);
    let may_run = |path: &str| node.resource_usage.meters.may_run(path);
    if !host.machine.command(now, conn.id, args, &may_run, &mut reply) {
        return crate::table::help::answer(&mut conn.encoder(), "SENTINEL");
    }
    if answer.is_empty() {
        return node.blocking.block_until_done(conn, args);
    }
    // A vote that was just cast may not be durable yet, so a repeated request for it must wait too.
    let is_from_peer = args.is(1, "is-master-down-by-addr");
    let depends = host.machine.wants_to_save() || is_from_peer;
    node.serve_sentinel();
    // Changes made while the file is being written are saved by the next write.
    let next = |host: &SentinelHost| host.saves + u64::from(host.queue.contains(&Output::Save));
    let change = Change(Record::Sentinel, node.sentinel.as_deref().map_or(0, next));
    if !depends || node.barrier.is_durable(change) {
        return conn.out.extend_from_slice(&answer);
    }
    if is_from_peer {
        return node.hold_reply(conn, &answer, change);
    }
    node.block_node(conn);
    node.answer_when_durable(conn.id, answer, change);
}

/// `PUBLISH` on a sentinel, which accepts only hello messages from other sentinels.
pub(crate) fn publish(node: &mut Node, conn: &mut Conn, args: Args<'_>) {
    if &args[1] != crate::sentinel::HELLO_CHANNEL.as_bytes() {
        return conn.encoder().error("ERR Only HELLO messages are accepted by Sentinel instances.");
    }
    let now = node.now;
    let text = String::from_utf8_lossy(&args[2]).into_owned();
    if let Some(host) = &mut node.sentinel {
        host.machine.receive_hello(now, &text);
    }
    node.serve_sentinel();
    conn.encoder().integer(1);
}

/// `ROLE` on a sentinel: the names of the monitored masters.
pub(crate) fn role(node: &mut Node, conn: &mut Conn) {
    let names: Vec<String> = match &node.sentinel {
        Some(host) => host.machine.masters.keys().cloned().collect(),
        None => Vec::new(),
    };
    let mut reply = conn.encoder();
    reply.array(2);
    reply.bulk(b"sentinel");
    reply.list(&names);
}

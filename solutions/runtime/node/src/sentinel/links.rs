//! A sentinel's links to an instance: opening, probing and closing them.

use std::collections::VecDeque;

use core_types::{ArgsBuf, Endpoint, Epoch, Frame, LogLevel, Millis};

use super::{Instance, Key, Output, Sentinel, failed_to_resolve};
use crate::layers::failover::{Failover, Stage};
use crate::layers::safeguards::sentinel::needs_fresh_info;
use crate::layers::watching::schedule::INFO_PERIOD_IN_TROUBLE;
use crate::layers::watching::{Kind, Probe, command_link_is_dead, due, hello_link_is_dead};

/// The channel for hello messages.
pub(crate) const HELLO_CHANNEL: &str = "__sentinel__:hello";

/// The maximum number of pending commands for each user of a link (`SENTINEL_MAX_PENDING_COMMANDS`).
const MAX_PENDING: usize = 100;

/// Identifies a connection that the sentinel opened. IDs are never reused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct LinkId(pub(crate) u64);

/// The command that a pending reply belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asked {
    Ping,
    Info,
    Hello,
    /// `SENTINEL is-master-down-by-addr`, with this epoch.
    Opinion(Epoch),
    /// The transaction with `FAILOVER`.
    Handover,
    /// The `SUBSCRIBE` for hellos. The link is useless if it fails.
    Subscription,
    /// A command whose reply is ignored. A later `INFO` shows its effect.
    Nothing,
}

/// One of the two connections to an instance.
#[derive(Debug, Default)]
pub(crate) struct Link {
    pub(crate) id: Option<LinkId>,
    /// False while connecting.
    pub(crate) up: bool,
    /// When the link was established, or when the attempt to connect began.
    pub(crate) since: Millis,
    /// When data last arrived.
    pub(crate) heard_at: Millis,
    /// An `INFO` has arrived on this link after the instance finished loading.
    pub(crate) informed: bool,
    /// The address of our own end.
    pub(crate) local_ip: String,
    /// The commands that await a reply, each with the instance that it was sent for.
    pub(crate) asked: VecDeque<(Asked, Key)>,
}

impl Link {
    pub(super) fn awaits_info(&self) -> bool {
        self.asked.iter().any(|(asked, _)| *asked == Asked::Info)
    }
}

impl Sentinel {
    /// Closes dead links, and opens missing ones at most once a second.
    pub(super) fn keep_links(&mut self, key: Key) {
        let instance = self.instance(key);
        let down_after = self.masters[&instance.master].settings.down_after;
        let owner = instance.shares.unwrap_or(key);
        self.close_dead_links(owner, down_after);
        self.open_missing_links(owner);
    }

    fn close_dead_links(&mut self, key: Key, down_after: Millis) {
        let (now, periods) = (self.now, &self.periods);
        let Instance { commands, hellos, contact, .. } = self.instance(key);

        // A connection can break without any error, so only its silence shows that it needs replacing.
        let commands_are_dead = commands.up && command_link_is_dead(now, contact, down_after, periods);
        let hellos_are_dead = hellos.up && hello_link_is_dead(now, hellos.since, hellos.heard_at, periods);

        // Restart a connection attempt that hangs. TCP's own backoff could delay the reconnect by a minute.
        let hangs =
            |link: &Link| link.id.is_some() && !link.up && now.since(link.since) > periods.link_min_age;
        let verdicts = [
            (Which::Commands, commands_are_dead),
            (Which::Hellos, hellos_are_dead),
            (Which::Commands, hangs(commands)),
            (Which::Hellos, hangs(hellos)),
        ];
        for (which, _) in verdicts.into_iter().filter(|(_, is_dead)| *is_dead) {
            self.close_link(key, which);
        }
    }

    fn open_missing_links(&mut self, key: Key) {
        let now = self.now;
        let instance = self.instance(key);
        let wants_hellos = instance.kind != Kind::Sentinel;
        let missing = instance.commands.id.is_none() || (wants_hellos && instance.hellos.id.is_none());
        let tried_recently = instance.tried_at.is_some_and(|at| now.since(at) < self.periods.ping);
        if !missing || tried_recently || !instance.has_address() {
            return;
        }

        self.instance_mut(key).tried_at = Some(now);
        if self.instance(key).commands.id.is_none() {
            self.open_link(key, Which::Commands);
        }
        if wants_hellos && self.instance(key).hellos.id.is_none() {
            self.open_link(key, Which::Hellos);
        }
    }

    fn open_link(&mut self, key: Key, which: Which) {
        self.next_link += 1;
        let link = LinkId(self.next_link);
        self.owners.insert(link, key);
        let to: Endpoint = self.instance(key).at.clone();
        let now = self.now;
        let state = self.link_mut(key, which);
        *state = Link { id: Some(link), since: now, ..Link::default() };
        if which == Which::Commands {
            // Count the new link's first `PING` as sent now. So an instance that never accepts the connection
            // is flagged down, but only after the full timeout.
            self.instance_mut(key).contact.record_ping(now);
        }
        self.out.push(Output::Connect { link, to });
    }

    fn close_link(&mut self, key: Key, which: Which) {
        let Some(link) = std::mem::take(self.link_mut(key, which)).id else { return };
        self.owners.remove(&link);
        self.out.push(Output::Close { link });
        if which == Which::Commands {
            self.instance_mut(key).contact.record_disconnect();
        }
    }

    pub(super) fn close_links(&mut self, key: Key) {
        self.close_link(key, Which::Commands);
        self.close_link(key, Which::Hellos);
    }

    /// Closes the links to all other sentinels, so that they authenticate with the new password.
    pub(crate) fn drop_peer_links(&mut self) {
        let peers: Vec<Key> = self.peers.values().flatten().copied().collect();
        for key in peers {
            self.close_links(key);
        }
    }

    /// Handles an established connection. `local_ip` is our own address, and `peer_ip` is the instance's.
    pub(crate) fn link_connected(&mut self, now: Millis, link: LinkId, local_ip: &str, peer_ip: &str) {
        self.now = now;
        let Some((key, which)) = self.owner(link) else { return };
        self.found_at(key, peer_ip);
        let state = self.link_mut(key, which);
        state.up = true;
        state.since = now;
        state.heard_at = now;
        state.local_ip = local_ip.to_string();
        self.log_in(key, which);
        let name = match which {
            Which::Commands => "cmd",
            Which::Hellos => "pubsub",
        };
        let name = format!("sentinel-{}-{name}", self.id.short());
        self.send_on(key, which, Asked::Nothing, &["CLIENT", "SETNAME", &name]);
        match which {
            Which::Commands => {
                self.instance_mut(key).contact.record_connect(now);
                self.ping(key);
            }
            Which::Hellos => self.send_on(key, which, Asked::Subscription, &["SUBSCRIBE", HELLO_CHANNEL]),
        }
    }

    /// Logs that a connection's host name does not resolve. Both links fail together, so only one is logged.
    pub(crate) fn link_unresolved(&mut self, link: LinkId) {
        if let Some((key, Which::Commands)) = self.owner(link) {
            self.log(LogLevel::Warning, failed_to_resolve(&self.instance(key).at.host));
        }
    }

    /// Handles a connection that has failed or was closed.
    pub(crate) fn link_lost(&mut self, now: Millis, link: LinkId, why: &str) {
        self.now = now;
        let Some((key, which)) = self.owner(link) else { return };
        self.owners.remove(&link);
        *self.link_mut(key, which) = Link::default();
        let name = match which {
            Which::Commands => "-cmd-link",
            Which::Hellos => "-pubsub-link",
        };
        if which == Which::Commands {
            self.instance_mut(key).contact.record_disconnect();
        }
        self.event(LogLevel::Debug, name, key, &format!(" #{why}"));
    }

    /// Handles a reply or a pub/sub message.
    pub(crate) fn answered(&mut self, now: Millis, link: LinkId, frame: Frame) {
        self.now = now;
        let Some((key, which)) = self.owner(link) else { return };
        self.link_mut(key, which).heard_at = now;

        // Replies come in the order of their commands. A frame without a pending command is a pub/sub
        // message.
        let Some((asked, asker)) = self.link_mut(key, which).asked.pop_front() else {
            if which == Which::Hellos {
                self.receive_message(frame);
            }
            return;
        };

        match asked {
            Asked::Nothing => {}
            Asked::Subscription => {
                if matches!(frame, Frame::Error(_)) {
                    self.close_link(key, which);
                }
            }
            Asked::Ping => self.ponged(key, &frame),
            Asked::Info => {
                if let Some(text) = frame.as_bytes() {
                    let text = String::from_utf8_lossy(text).into_owned();
                    self.process_info(key, text);
                }
            }
            // The group that has asked on a shared link may have dropped this peer since.
            Asked::Hello | Asked::Opinion(_) if !self.instances.contains_key(&asker) => {}
            // A hello that could not be published is tried again with the next tick.
            Asked::Hello => {
                if !matches!(frame, Frame::Error(_)) {
                    self.instance_mut(asker).contact.record_hello(now);
                }
            }
            Asked::Opinion(epoch) => self.process_opinion(asker, epoch, &frame),
            Asked::Handover => self.handover_answered(key, &frame),
        }
    }

    fn ponged(&mut self, key: Key, frame: &Frame) {
        let now = self.now;
        let instance = self.instance_mut(key);
        instance.contact.record_reply(now, &pong_or_error(frame));
        match frame {
            Frame::Simple(_) => instance.rebooted_at = None,
            // Send `SCRIPT KILL` to an instance that a script blocks, once per outage.
            Frame::Error(text)
                if text.starts_with("BUSY") && instance.is_down() && !instance.asked_to_end_script =>
            {
                instance.asked_to_end_script = true;
                self.send(key, Asked::Nothing, &["SCRIPT", "KILL"]);
            }
            _ => {}
        }
    }

    /// Sends the `INFO`, `PING` and hello that are due.
    pub(super) fn probe(&mut self, key: Key) {
        let now = self.now;
        let instance = self.instance(key);
        let link = &self.link_owner(instance).commands;
        if !link.up || !self.has_room(instance, link.asked.len()) {
            return;
        }
        let master = &self.masters[&instance.master];
        let in_trouble = master.odown_since.is_some()
            || master.failover.is_some()
            || instance.link_down != 0
            // A replica's data keep the master flagged down, and a full sync may replace them at any time.
            || self.survivor(&instance.master).is_some();
        let down_after = master.settings.down_after;
        let mut probes =
            due(now, instance.kind, &self.contact(instance), in_trouble, down_after, &self.periods);
        if !probes.contains(&Probe::Info) && self.wants_info_early(key) {
            probes.insert(0, Probe::Info);
        }
        for probe in probes {
            match probe {
                Probe::Info => self.send(key, Asked::Info, &["INFO"]),
                Probe::Ping => self.ping(self.owner_key(key)),
                Probe::Hello => self.send_hello(key),
            }
        }
    }

    /// Whether another probe may join this many pending commands on an instance's link.
    fn has_room(&self, instance: &Instance, pending: usize) -> bool {
        pending < MAX_PENDING || pending < MAX_PENDING * self.link_refcount(instance)
    }

    /// Whether an `INFO` is needed before its period is over.
    fn wants_info_early(&self, key: Key) -> bool {
        let instance = self.instance(key);
        if instance.kind == Kind::Sentinel || instance.commands.awaits_info() {
            return false;
        }
        let master = &self.masters[&instance.master];
        // Clients are blocked during a handover, so poll its two nodes in every tick.
        let in_handover = master.is_handing_over() && (key == master.key || Some(key) == master.promoted);
        let is_old = instance.contact.info_at.is_some_and(|at| self.now.since(at) > INFO_PERIOD_IN_TROUBLE);
        let is_outdated = self.is_outdated(instance) && (is_old || !instance.loading);
        // A reachable old master takes writes until the promotion is announced, and they are lost.
        let is_promoting =
            |failover: &&Failover| failover.stage == Stage::WaitPromotion && master.promoted == Some(key);
        let promoted_at = master.failover.as_ref().filter(is_promoting).map(|failover| failover.since);
        let awaits_promotion = self.instance(master.key).connected()
            && needs_fresh_info(true, instance.contact.info_at, promoted_at);
        in_handover || awaits_promotion || is_outdated || (is_old && instance.failing_over == Some(true))
    }

    fn ping(&mut self, key: Key) {
        let now = self.now;
        self.instance_mut(key).contact.record_ping(now);
        self.send(key, Asked::Ping, &["PING"]);
    }

    fn log_in(&mut self, key: Key, which: Which) {
        let instance = self.instance(key);
        let (user, password) = if instance.kind == Kind::Sentinel {
            match &self.peer_password {
                Some(password) => (self.peer_user.clone(), Some(password.clone())),
                None => (None, self.own_password.clone()),
            }
        } else {
            let settings = &self.masters[&instance.master].settings;
            (settings.auth_user.clone(), settings.auth_pass.clone())
        };
        match (user, password) {
            (Some(user), Some(password)) => {
                self.send_on(key, which, Asked::Nothing, &["AUTH", &user, &password]);
            }
            (None, Some(password)) => self.send_on(key, which, Asked::Nothing, &["AUTH", &password]),
            (_, None) => {}
        }
    }

    /// Sends a command on the command link.
    pub(super) fn send(&mut self, key: Key, asked: Asked, command: &[&str]) {
        self.send_on(key, Which::Commands, asked, command);
    }

    fn send_on(&mut self, key: Key, which: Which, asked: Asked, command: &[&str]) {
        let name = self.renamed(key, command[0]);
        let mut parts = vec![name.as_str()];
        parts.extend(&command[1..]);
        let command = ArgsBuf::from_parts(&parts);
        let link = self.link_mut(self.owner_key(key), which);
        if let Some(id) = link.id.filter(|_| link.up) {
            link.asked.push_back((asked, key));
            self.out.push(Output::Send { link: id, command });
        }
    }

    /// A command's name after `rename-command`.
    fn renamed(&self, key: Key, command: &str) -> String {
        let instance = self.instance(key);
        let renamed = &self.masters[&instance.master].settings.renamed;
        let other = renamed.iter().find(|(from, _)| from.eq_ignore_ascii_case(command));
        other.filter(|_| instance.kind != Kind::Sentinel).map_or(command, |(_, to)| to.as_str()).to_string()
    }

    fn owner(&self, link: LinkId) -> Option<(Key, Which)> {
        let key = *self.owners.get(&link)?;
        let which =
            if self.instance(key).commands.id == Some(link) { Which::Commands } else { Which::Hellos };
        Some((key, which))
    }

    fn link_mut(&mut self, key: Key, which: Which) -> &mut Link {
        let instance = self.instance_mut(key);
        match which {
            Which::Commands => &mut instance.commands,
            Which::Hellos => &mut instance.hellos,
        }
    }

    pub(super) fn instance_mut(&mut self, key: Key) -> &mut Instance {
        self.instances.get_mut(&key).expect("a key that is in use names an instance")
    }
}

/// A reply to `PING` in the form that Redis sends: `PONG`, or an error with a code and a message. Any other
/// reply comes from a broken server or from another program, and is as invalid as an unknown error.
pub(super) fn pong_or_error(reply: &Frame) -> Frame {
    match reply {
        Frame::Simple(text) if text == "PONG" => reply.clone(),
        Frame::Error(text) if text.contains(' ') => reply.clone(),
        Frame::Error(code) => Frame::Error(format!("{code} without a message")),
        _ => Frame::Error("ERR unexpected reply to PING".into()),
    }
}

/// The two connections to an instance.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Which {
    Commands,
    Hellos,
}

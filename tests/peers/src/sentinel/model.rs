//! Models of Redis nodes and sentinels: what they reply to the program's commands.

use std::collections::BTreeMap;
use std::ops::{Index, IndexMut};
use std::time::{Duration, Instant};

use kit::Frame;

use super::audit::Audit;
use crate::{Conn, Result};

pub(super) const IP: &str = "127.0.0.1";
pub(super) const CHANNEL: &str = "__sentinel__:hello";
/// The program's ID, and those of two other candidates.
pub(super) const ID: &str = "0123456789012345678901234567890123456789";
pub(super) const RIVAL: &str = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
pub(super) const OTHER_RIVAL: &str = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

/// A peer's name also gives its role at the start: "master", "r1" for a replica, "s1" for a sentinel.
pub(super) type Name = &'static str;

#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Health {
    #[default]
    Up,
    /// Replies to PING with this error.
    Error(&'static str),
    /// Closes a connection when a command arrives.
    Closing,
    /// Never replies again on a connection on which a command arrives.
    Silent,
}

#[derive(Default)]
pub(super) struct Peer {
    pub port: u16,
    pub health: Health,
    /// How often each command has arrived.
    pub received: BTreeMap<String, usize>,
    pub pinged_at: Option<Instant>,
    pub longest_ping_gap: Duration,

    // Only for a node.
    pub master_port: Option<u16>,
    pub priority: u32,
    pub offset: u64,
    pub is_unlisted: bool,
    pub subscribers: Vec<Conn>,

    // Only for a sentinel.
    pub sees_master_down: bool,
    /// Whether a rival's request arrives before the program's in every epoch.
    pub prefers_rival: bool,
    pub current_epoch: i64,
    pub vote: Option<(&'static str, i64)>,
}

#[derive(Default)]
pub(super) struct World {
    pub peers: BTreeMap<Name, Peer>,
    pub audit: Audit,
    pub is_master_dead: bool,
    /// Whether the connection breaks before the next `REPLICAOF NO ONE` is executed.
    pub loses_promotion: bool,
    /// Called with the attempt's number and epoch, before its first request for a vote is answered.
    pub on_attempt: Option<fn(&mut World, usize, i64)>,
}

pub(super) fn is_sentinel(name: Name) -> bool {
    name.starts_with('s')
}

pub(super) fn ok() -> Frame {
    Frame::Simple("OK".into())
}

/// A reply to `SENTINEL is-master-down-by-addr`.
pub(super) fn answer(is_down: bool, leader: &str, epoch: i64) -> Frame {
    Frame::Array(vec![Frame::Integer(is_down.into()), Frame::bulk(leader), Frame::Integer(epoch)])
}

impl Peer {
    pub(super) fn count(&self, command: &str) -> usize {
        self.received.get(command).copied().unwrap_or(0)
    }

    pub(super) fn id(&self) -> String {
        format!("{:c>40}", self.port)
    }

    /// The longest time without a PING, including the time since the last one.
    pub(super) fn ping_gap(&self) -> Duration {
        self.longest_ping_gap.max(self.pinged_at.map_or(Duration::ZERO, |at| at.elapsed()))
    }
}

impl World {
    /// Returns the reply, or `None` if the connection breaks.
    pub(super) fn execute(&mut self, name: Name, words: &[&str]) -> Result<Option<Frame>> {
        let is = |word: &str, keyword| word.eq_ignore_ascii_case(keyword);
        let is_node = !is_sentinel(name);
        Ok(Some(match *words {
            ["PING"] => {
                let peer = &mut self[name];
                (peer.longest_ping_gap, peer.pinged_at) = (peer.ping_gap(), Some(Instant::now()));
                match peer.health {
                    Health::Error(error) => Frame::Error(error.into()),
                    _ => Frame::Simple("PONG".into()),
                }
            }
            ["PING", text] => Frame::bulk(text),
            ["PUBLISH", CHANNEL, hello] => {
                self.check_hello(hello)?;
                Frame::Integer(if is_node { self[name].subscribers.len() as i64 } else { 1 })
            }
            ["PUBLISH", _, _] if is_node => Frame::Integer(0),
            ["INFO", ..] => Frame::bulk(self.info(name, &words[1..])),
            ["ROLE"] if is_node => self.role(name),
            ["CLIENT", action, ..] if is(action, "kill") => Frame::Integer(0),
            ["CLIENT", action, ..] if is(action, "setname") || is(action, "setinfo") => ok(),
            ["CONFIG", action] if is_node && is(action, "rewrite") => ok(),
            ["REPLICAOF" | "SLAVEOF", no, one] if is_node && is(no, "no") && is(one, "one") => {
                self.check_promotion(name)?;
                if std::mem::take(&mut self.loses_promotion) {
                    return Ok(None);
                }
                self[name].master_port = None;
                self.audit.promoted.insert(self[name].port);
                ok()
            }
            ["REPLICAOF" | "SLAVEOF", IP, port] if is_node && port.parse::<u16>().is_ok() => {
                self[name].master_port = port.parse().ok();
                self.check_reconfiguration(name)?;
                ok()
            }
            ["SENTINEL", action, ip, port, epoch, id] if !is_node && is(action, "is-master-down-by-addr") => {
                match epoch.parse() {
                    Ok(epoch) if ip == IP && port == self["master"].port.to_string() => {
                        self.ask(name, epoch, id)?
                    }
                    Ok(_) => answer(false, "*", 0),
                    Err(_) => Frame::Error("ERR value is not an integer or out of range".into()),
                }
            }
            _ => Frame::Error(format!("ERR unknown command or wrong arguments for '{}'", words[0])),
        }))
    }

    fn ask(&mut self, name: Name, epoch: i64, candidate: &str) -> Result<Frame> {
        if candidate == "*" {
            return Ok(answer(self[name].sees_master_down, "*", 0));
        }
        self.check_candidacy(candidate)?;
        if !self.audit.attempts.contains_key(&epoch) {
            self.begin_attempt(epoch)?;
        }
        let peer = &mut self[name];
        peer.current_epoch = peer.current_epoch.max(epoch);
        if epoch == peer.current_epoch && epoch > peer.vote.map_or(0, |(_, epoch)| epoch) {
            peer.vote = Some((if peer.prefers_rival { RIVAL } else { ID }, epoch));
        }
        let (leader, leader_epoch) = peer.vote.unwrap_or(("*", 0));
        if (leader, leader_epoch) == (ID, epoch) {
            self.audit.attempts.entry(epoch).or_default().insert(name);
        }
        Ok(answer(self[name].sees_master_down, leader, leader_epoch))
    }

    fn replicas_of(&self, name: Name) -> impl Iterator<Item = &Peer> {
        self.peers.values().filter(move |peer| peer.master_port == Some(self[name].port) && !peer.is_unlisted)
    }

    fn is_link_up(&self, master_port: u16) -> bool {
        !self.is_master_dead || master_port != self["master"].port
    }

    fn info(&self, name: Name, sections: &[&str]) -> String {
        let wants = |section| {
            let names = [section, "all", "default", "everything"];
            sections.is_empty() || sections.iter().any(|word| names.contains(&word.to_lowercase().as_str()))
        };
        let mut parts = Vec::new();
        if wants("server") {
            parts.push(format!("# Server\nrun_id:{}\ntcp_port:{}\n", self[name].id(), self[name].port));
        }
        if wants("stats") {
            parts.push("# Stats\nslave_expires_tracked_keys:0\n".into());
        }
        if wants("replication") && !is_sentinel(name) {
            parts.push(format!("# Replication\n{}", self.replication_info(name)));
        }
        parts.join("\n").replace('\n', "\r\n")
    }

    fn replication_info(&self, name: Name) -> String {
        let Peer { master_port, priority, offset, .. } = self[name];
        let mut text = master_port.map_or("role:master\n".into(), |port| {
            let link = if self.is_link_up(port) { "up" } else { "down\nmaster_link_down_since_seconds:0" };
            format!(
                "role:slave\nmaster_host:{IP}\nmaster_port:{port}\nmaster_link_status:{link}\n\
                 master_sync_in_progress:0\nslave_read_repl_offset:{offset}\nslave_repl_offset:{offset}\n\
                 slave_priority:{priority}\nslave_read_only:1\nreplica_announced:1\n"
            )
        });
        text += &format!("connected_slaves:{}\n", self.replicas_of(name).count());
        for (index, Peer { port, offset, .. }) in self.replicas_of(name).enumerate() {
            text += &format!("slave{index}:ip={IP},port={port},state=online,offset={offset},lag=0\n");
        }
        text + &format!("master_repl_offset:{offset}\nsecond_repl_offset:-1\n")
    }

    fn role(&self, name: Name) -> Frame {
        let offset = Frame::Integer(self[name].offset as i64);
        let entry = |peer: &Peer| Frame::strings(&[IP, &peer.port.to_string(), &peer.offset.to_string()]);
        Frame::Array(match self[name].master_port {
            None => {
                vec![Frame::bulk("master"), offset, Frame::Array(self.replicas_of(name).map(entry).collect())]
            }
            Some(port) => {
                let (link, offset) = if self.is_link_up(port) {
                    ("connected", offset)
                } else {
                    ("connect", Frame::Integer(-1))
                };
                vec![
                    Frame::bulk("slave"),
                    Frame::bulk(IP),
                    Frame::Integer(port.into()),
                    Frame::bulk(link),
                    offset,
                ]
            }
        })
    }
}

impl Index<Name> for World {
    type Output = Peer;

    fn index(&self, name: Name) -> &Peer {
        &self.peers[name]
    }
}

impl IndexMut<Name> for World {
    fn index_mut(&mut self, name: Name) -> &mut Peer {
        self.peers.get_mut(name).expect("the stage has created this peer")
    }
}

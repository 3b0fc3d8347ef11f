//! Models of Redis nodes and sentinels: what they reply to the program's commands.

use std::collections::{BTreeMap, VecDeque};
use std::ops::{Index, IndexMut};
use std::time::{Duration, Instant};

use kit::Frame;

use super::audit::{Audit, Hello};
use crate::{Conn, Result};

pub(super) const IP: &str = "127.0.0.1";
pub(super) const CHANNEL: &str = "__sentinel__:hello";
/// The program's ID, and those of two other candidates.
pub(super) const ID: &str = "0123456789012345678901234567890123456789";
pub(super) const RIVAL: &str = "aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa";
pub(super) const OTHER_RIVAL: &str = "bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb";

pub(super) const BUSY: &str = "BUSY Redis is busy running a script";
pub(super) const LOADING: &str = "LOADING Redis is loading the dataset in memory";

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
    /// Executes commands, but holds their replies back until its health changes.
    Frozen,
}

/// What a sentinel does with the program's request for its vote.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Voting {
    #[default]
    Grants,
    /// A rival's request has arrived first.
    PrefersRival,
    /// It only repeats its last vote.
    Withholds,
    /// It votes only if the program keeps asking after the attempt has timed out.
    TooLate,
}

/// What happens to a `REPLICAOF NO ONE`.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Fate {
    #[default]
    Executed,
    /// The connection breaks before the command is executed.
    Lost,
    /// The replica's connections go silent before the command is executed.
    Ignored,
    /// The reply is an error.
    Refused,
    /// The connection breaks after the command is executed.
    ReplyLost,
    /// The replica freezes after the command is executed.
    ReplyDelayed,
}

#[derive(Default)]
pub(super) struct Peer {
    pub port: u16,
    pub health: Health,
    pub is_dead: bool,
    /// When each command has arrived, except on a silent connection.
    pub received: BTreeMap<String, Vec<Instant>>,
    /// The program's latest hello.
    pub hello: Option<Hello>,
    /// How many connections have been accepted, and how many of the first ones have gone silent.
    pub accepted: usize,
    pub silenced: usize,
    /// The connections on which the program waits in vain for a reply.
    pub unanswered: Vec<Conn>,

    // Only for a node.
    pub master_port: Option<u16>,
    pub priority: u32,
    pub offset: u64,
    pub is_unlisted: bool,
    /// Whether its connections go silent when it is told to follow another master.
    pub hangs_on_replicaof: bool,
    pub subscribers: Vec<Conn>,

    // Only for a sentinel.
    pub sees_master_down: bool,
    pub voting: Voting,
    pub current_epoch: i64,
    pub vote: Option<(&'static str, i64)>,
    /// The epoch in the program's latest question with `*`.
    pub asked_in: Option<i64>,
}

#[derive(Default)]
pub(super) struct World {
    pub peers: BTreeMap<Name, Peer>,
    pub audit: Audit,
    /// The node that the other sentinels consider the master.
    pub master: Name,
    /// The fates of the next `REPLICAOF NO ONE` commands. The last one applies to all later commands.
    pub fates: VecDeque<Fate>,
    /// Called with the attempt's number, before its first request for a vote is answered.
    pub on_attempt: Option<fn(&mut World, usize)>,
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
    pub(super) fn arrivals(&self, command: &str) -> &[Instant] {
        self.received.get(command).map_or(&[], Vec::as_slice)
    }

    pub(super) fn count(&self, command: &str) -> usize {
        self.arrivals(command).len()
    }

    pub(super) fn count_all(&self) -> usize {
        self.received.values().map(Vec::len).sum()
    }

    pub(super) fn id(&self) -> String {
        format!("{:c>40}", self.port)
    }

    /// The longest time without a PING that has ended after `since`, or has not ended yet.
    pub(super) fn ping_gap(&self, since: Instant) -> Duration {
        let pings = [self.arrivals("PING"), &[Instant::now()]].concat();
        let gaps = pings.array_windows().filter(|[_, next]| *next >= since).map(|&[ping, next]| next - ping);
        gaps.max().unwrap_or_default()
    }

    /// Lets the open connections go silent, as a firewall does that has forgotten them. New ones work.
    pub(super) fn silence_connections(&mut self) {
        self.silenced = self.accepted;
        self.subscribers.clear();
    }
}

impl World {
    /// Returns the reply, or `None` if the connection breaks.
    pub(super) fn execute(&mut self, name: Name, words: &[&str]) -> Result<Option<Frame>> {
        let is = |word: &str, keyword| word.eq_ignore_ascii_case(keyword);
        let is_node = !is_sentinel(name);
        Ok(Some(match *words {
            ["PING"] => match self[name].health {
                Health::Error(error) => Frame::Error(error.into()),
                _ => Frame::Simple("PONG".into()),
            },
            ["PING", text] => Frame::bulk(text),
            ["PUBLISH", CHANNEL, hello] => {
                self.check_hello(name, hello)?;
                Frame::Integer(if is_node { self[name].subscribers.len() as i64 } else { 1 })
            }
            ["PUBLISH", _, _] if is_node => Frame::Integer(0),
            ["INFO", ..] => Frame::bulk(self.info(name, &words[1..])),
            ["ROLE"] if is_node => self.role(name),
            ["CLIENT", action, ..] if is(action, "kill") => Frame::Integer(0),
            ["CLIENT", action, ..] if is(action, "setname") || is(action, "setinfo") => ok(),
            ["CONFIG", action] if is_node && is(action, "rewrite") => ok(),
            ["REPLICAOF" | "SLAVEOF", no, one] if is_node && is(no, "no") && is(one, "one") => {
                return self.promote(name);
            }
            ["REPLICAOF" | "SLAVEOF", IP, port] if is_node && port.parse::<u16>().is_ok() => {
                self[name].master_port = port.parse().ok();
                self.check_reconfiguration(name)?;
                if std::mem::take(&mut self[name].hangs_on_replicaof) {
                    self[name].silence_connections();
                }
                ok()
            }
            ["SENTINEL", action, ip, port, epoch, id] if !is_node && is(action, "is-master-down-by-addr") => {
                match epoch.parse() {
                    Ok(epoch) if ip == IP && port == self[self.master].port.to_string() => {
                        self.ask(name, epoch, id)?
                    }
                    Ok(_) => answer(false, "*", 0),
                    Err(_) => Frame::Error("ERR value is not an integer or out of range".into()),
                }
            }
            _ => Frame::Error(format!("ERR unknown command or wrong arguments for '{}'", words[0])),
        }))
    }

    fn promote(&mut self, name: Name) -> Result<Option<Frame>> {
        self.check_promotion(name)?;
        let fate = if self.fates.len() > 1 { self.fates.pop_front() } else { self.fates.front().copied() };
        let fate = fate.unwrap_or_default();
        if matches!(fate, Fate::Executed | Fate::ReplyLost | Fate::ReplyDelayed) {
            self[name].master_port = None;
            self.audit.promoted.insert(self[name].port);
        }
        match fate {
            Fate::Executed => {}
            Fate::Lost | Fate::ReplyLost => return Ok(None),
            Fate::Refused => return Ok(Some(Frame::Error(LOADING.into()))),
            Fate::Ignored => self[name].silence_connections(),
            Fate::ReplyDelayed => {
                self[name].health = Health::Frozen;
                self.fates.clear();
            }
        }
        Ok(Some(ok()))
    }

    fn ask(&mut self, name: Name, epoch: i64, candidate: &str) -> Result<Frame> {
        if candidate == "*" {
            self[name].asked_in = Some(epoch);
            return Ok(answer(self[name].sees_master_down, "*", 0));
        }
        self.check_candidacy(candidate, epoch)?;
        let choice = match self[name].voting {
            Voting::Grants => Some(ID),
            Voting::PrefersRival => Some(RIVAL),
            Voting::Withholds => None,
            Voting::TooLate => self.audit.is_overdue(epoch).then_some(ID),
        };
        let peer = &mut self[name];
        peer.current_epoch = peer.current_epoch.max(epoch);
        if let Some(choice) = choice
            && epoch == peer.current_epoch
            && epoch > peer.vote.map_or(0, |(_, epoch)| epoch)
        {
            peer.vote = Some((choice, epoch));
            if peer.voting == Voting::Grants {
                self.audit.record_vote(name, epoch);
            }
        }
        let (leader, leader_epoch) = self[name].vote.unwrap_or(("*", 0));
        Ok(answer(self[name].sees_master_down, leader, leader_epoch))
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

//! Answers that use gossip, each with one mistake.

use core_types::Millis;
use design::failure_gossip::{Dead, FailureGossip};
use design::{Id, Io, Member};
use serde::{Deserialize, Serialize};

pub const NOT_SAVED: u8 = 1;
pub const NEVER_COMPARES: u8 = 2;
pub const SILENT_RETURN: u8 = 3;
pub const RARELY: u8 = 4;
pub const TELLS_ALL: u8 = 5;
pub const RESTLESS: u8 = 6;
pub const FOUR_AT_MOST: u8 = 7;
pub const LAST_TEN: u8 = 8;
pub const EXPIRES: u8 = 9;
pub const SILENCE_IS_DEATH: u8 = 10;
pub const GIVES_UP: u8 = 11;
pub const IGNORES_STALE: u8 = 12;

pub struct Process<const MISTAKE: u8> {
    dead: Vec<Id>,
    /// The number of alarms since the last news.
    rounds: u32,
    /// The number of alarms since the last message.
    silence: u32,
    /// How many messages in a row have lacked a death that this node knows of.
    ignored: u32,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct News(Vec<Id>);

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = FailureGossip;
    type Message = News;
    type Disk = Vec<Id>;

    fn start(disk: Option<Vec<Id>>, io: &mut Io<Self>) -> Self {
        let process = Process { dead: disk.unwrap_or_default(), rounds: 0, silence: 0, ignored: 0 };
        if MISTAKE != SILENT_RETURN {
            process.dead.iter().for_each(|node| io.report(Dead(*node)));
        }
        if MISTAKE != NEVER_COMPARES {
            io.alarm(Self::PERIOD);
        }
        process
    }

    fn request(&mut self, Dead(node): Dead, io: &mut Io<Self>) {
        self.learn(&[node], io);
    }

    fn message(&mut self, from: Id, News(nodes): News, io: &mut Io<Self>) {
        self.silence = 0;
        let lacking = self.news().0.iter().filter(|node| !nodes.contains(node)).count();
        self.ignored = if lacking > 0 { self.ignored + 1 } else { 0 };
        let is_stale = MISTAKE == IGNORES_STALE && lacking > 8;
        if !is_stale {
            self.learn(&nodes, io);
        }
        // Two truncated lists may never become equal, and the replies would not end.
        if lacking > 0 && nodes.len() < Self::CAPACITY && !self.has_given_up() {
            io.send(from, self.news());
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        io.alarm(Self::PERIOD);
        self.rounds += 1;
        self.silence += 1;
        if MISTAKE == SILENCE_IS_DEATH && self.silence > 5 {
            self.learn(&[(io.me() + 1) % io.members()], io);
        }
        self.gossip(1, io);
    }
}

impl<const MISTAKE: u8> Process<MISTAKE> {
    const PERIOD: Millis = Millis(match MISTAKE {
        RARELY => 1200,
        RESTLESS => 100,
        _ => 450,
    });

    /// How many of the latest deaths fit into a message.
    const CAPACITY: usize = if MISTAKE == LAST_TEN { 10 } else { usize::MAX };

    /// Whether this node has stopped sending, because the others do not seem to listen.
    fn has_given_up(&self) -> bool {
        MISTAKE == GIVES_UP && self.ignored > 50
    }

    fn news(&self) -> News {
        let mut dead = self.dead.clone();
        if MISTAKE == FOUR_AT_MOST {
            dead.sort_unstable();
            dead.truncate(4);
        }
        dead.drain(..dead.len().saturating_sub(Self::CAPACITY));
        if MISTAKE == EXPIRES && self.rounds > 50 {
            dead.clear();
        }
        News(dead)
    }

    fn learn(&mut self, nodes: &[Id], io: &mut Io<Self>) {
        let known = self.dead.len();
        for node in nodes {
            if !self.dead.contains(node) {
                self.dead.push(*node);
            }
        }
        if self.dead.len() == known {
            return;
        }
        self.rounds = 0;
        if MISTAKE != NOT_SAVED {
            io.save(&self.dead);
        }
        self.dead[known..].iter().for_each(|node| io.report(Dead(*node)));
        self.gossip(if MISTAKE == TELLS_ALL { 99 } else { 5 }, io);
    }

    fn gossip(&self, others: usize, io: &mut Io<Self>) {
        if self.has_given_up() {
            return;
        }
        for _ in 0..others {
            let other = io.random(0..io.members() as u64) as Id;
            io.send(other, self.news());
        }
    }
}

//! The steps that the scenes share: waiting for the program's messages, and asking it questions.

use std::time::Instant;

use kit::Frame;

use super::audit::{Config, require};
use super::group::{Group, NEVER, PERIOD};
use super::model::{CHANNEL, IP, Name, World, answer};
use crate::Result;

pub(super) const NO_PROMOTION: &str =
    "Your program has the votes, but sends no live replica REPLICAOF NO ONE.";
pub(super) const NO_QUESTIONS: &str =
    "The master is dead, but your program does not ask each sentinel in every period.";
pub(super) const NO_INFO: &str = "Your program does not send each replica INFO in every period.";

/// Waiting.
impl Group<'_> {
    pub(super) fn wait(&self, otherwise: &str, holds: impl Fn(&World) -> bool) -> Result {
        self.run.wait_until(otherwise, || holds(&self.world()))
    }

    /// Waits until each of these peers has received a command `count` more times.
    pub(super) fn rounds(&self, names: &[Name], command: &str, count: usize, otherwise: &str) -> Result {
        let before = Vec::from_iter(names.iter().map(|name| (*name, self.world()[*name].count(command))));
        (1..=count).try_for_each(|round| {
            self.wait(otherwise, |world| {
                before.iter().all(|&(name, seen)| world[name].count(command) >= seen + round)
            })
        })
    }

    /// Waits for `count` periods in which the program was running. Unlike `rounds`, it does not count the
    /// burst with which a timer catches up after a stall.
    pub(super) fn periods(&self, name: Name, command: &str, count: usize, otherwise: &str) -> Result {
        for _ in 0..count {
            let (end, before) = (Instant::now() + PERIOD, self.world()[name].count(command));
            self.wait(otherwise, |world| Instant::now() >= end && world[name].count(command) > before)?;
        }
        Ok(())
    }

    /// Gives the program `count` periods in which to make a mistake.
    pub(super) fn linger(&self, count: usize) -> Result {
        self.periods("r1", "INFO", count, NO_INFO)
    }

    /// Waits until a peer gets three rounds of a command in less than `--down-after`, which is impossible if
    /// each round waits for a silent peer. The scene must stretch that timer when it is repeated.
    pub(super) fn keeps_pace(&self, name: Name, command: &str, otherwise: &str) -> Result {
        let (before, limit) = (self.world()[name].count(command), self.options.down_after * 3 / 4);
        let result = self.run.wait_for(otherwise, || {
            let mut rounds = self.world()[name].arrivals(command)[before..].to_vec();
            rounds.dedup_by(|next, kept| *next - *kept < PERIOD / 2);
            let is_prompt = rounds.array_windows().any(|&[first, _, third]| third - first < limit);
            require(is_prompt || rounds.len() < 4, otherwise)?;
            Ok(is_prompt.then_some(()))
        });
        self.unless_delayed(result)
    }

    /// Waits until the program is waiting for a reply from this silent peer.
    pub(super) fn wait_until_stuck_on(&self, name: Name, otherwise: &str) -> Result {
        self.wait(otherwise, |world| !world[name].unanswered.is_empty())
    }
}

/// Hellos.
impl Group<'_> {
    pub(super) fn hello(&self, sender: Name, epoch: i64, master: Name, config_epoch: i64) -> String {
        let world = self.world();
        let (sender, name, master) = (&world[sender], world.audit.name, &world[master]);
        format!("{IP},{},{},{epoch},{name},{IP},{},{config_epoch}", sender.port, sender.id(), master.port)
    }

    /// Publishes hellos on a node in every period, until they have had their effect.
    pub(super) fn publish_until(
        &self,
        node: Name,
        hellos: &[String],
        otherwise: &str,
        holds: impl Fn(&World) -> bool,
    ) -> Result {
        let mut next = Instant::now();
        self.run.wait_until(otherwise, || {
            if Instant::now() >= next {
                hellos.iter().for_each(|hello| self.publish(node, hello));
                next = Instant::now() + PERIOD;
            }
            holds(&self.world())
        })
    }

    /// Sends a hello to the program's own port.
    pub(super) fn send_hello(&self, hello: &str) -> Result {
        let reply = self.call(&["PUBLISH", CHANNEL, hello])?;
        require(
            reply == Frame::Integer(1),
            "Your program does not reply :1 to a hello that is sent to its port.",
        )
    }

    /// Waits until the program knows every peer, and the other sentinels' current epoch.
    pub(super) fn meet(&self, epoch: i64) -> Result {
        let hellos = Vec::from_iter(self.sentinels().iter().map(|name| self.hello(name, epoch, "master", 0)));
        self.publish_until(
            "master",
            &hellos,
            "Your hello does not reach every node and sentinel.",
            |world| world.peers.values().all(|peer| peer.count("PUBLISH") > 0),
        )?;
        self.wait_for_epoch(epoch)
    }

    pub(super) fn wait_for_epoch(&self, epoch: i64) -> Result {
        self.wait(
            "Your hello does not adopt the greater current epoch of another sentinel's hello.",
            |world| world.audit.announced_epoch >= epoch,
        )
    }
}

/// The steps of a failover.
impl Group<'_> {
    /// Kills the master, and waits until the program asks the others about it.
    pub(super) fn kill_master(&mut self) -> Result {
        let master = self.world().master;
        self.world().peers.values_mut().for_each(|peer| peer.asked_in = None);
        self.kill(master);
        self.wait(NO_QUESTIONS, |world| {
            world.peers.values().any(|peer| peer.asked_in.is_some()) || !world.audit.attempts.is_empty()
        })
    }

    /// Kills the master, and waits until the program reports it as down.
    pub(super) fn kill_master_until_sdown(&mut self) -> Result {
        self.kill("master");
        let otherwise = "The master is dead, but your program does not report it as down.";
        self.wait_for_opinion("master", true, otherwise)
    }

    /// Lets all other sentinels agree that the master is down.
    pub(super) fn agree(&self) {
        self.run.note("the other sentinels consider the master down");
        let mut world = self.world();
        world.audit.agreed_at = Some(Instant::now());
        world.peers.values_mut().for_each(|peer| peer.sees_master_down = true);
    }

    pub(super) fn fail_master(&mut self) -> Result {
        self.kill_master()?;
        self.agree();
        Ok(())
    }

    /// From now on, a request for votes in a new epoch fails the scene with this detail.
    pub(super) fn forbid_candidacy(&self, detail: &'static str) {
        self.world().audit.early_candidacy = Some((Instant::now() + NEVER, detail));
    }

    /// Returns the epoch of the program's first attempt.
    pub(super) fn wait_for_candidacy(&self) -> Result<i64> {
        let otherwise = "A quorum considers the master down, but your program does not ask for votes.";
        self.run.wait_for(otherwise, || Ok(self.world().audit.attempts.keys().next().copied()))
    }

    /// Returns the first receiver of `REPLICAOF NO ONE`.
    pub(super) fn wait_for_choice(&self, otherwise: &str) -> Result<Name> {
        self.run.wait_for(otherwise, || Ok(self.world().audit.chosen.first().copied()))
    }

    /// Waits until the program's hello announces a replica that it has promoted.
    pub(super) fn wait_for_own_config(&self) -> Result<Config> {
        let otherwise = "Your hello does not announce the promoted replica with a new configuration epoch.";
        self.run.wait_for(otherwise, || Ok(self.world().audit.own_config()))
    }
}

/// Questions to the program.
impl Group<'_> {
    /// Whether the program tells clients that the master has this port.
    pub(super) fn names_master(&self, port: u16) -> Result<bool> {
        let name = self.world().audit.name;
        let reply = self.call(&["SENTINEL", "get-master-addr-by-name", name])?;
        Ok(reply == Frame::strings(&[IP, &port.to_string()]))
    }

    /// Asks the program about a node. Returns its opinion, and the candidate and epoch of its vote.
    pub(super) fn ask(&self, node: Name, epoch: i64, candidate: &str) -> Result<(bool, String, i64)> {
        let (port, epoch) = (self.port(node).to_string(), epoch.to_string());
        match self.call(&["SENTINEL", "is-master-down-by-addr", IP, &port, &epoch, candidate])?.elements() {
            [Frame::Integer(down @ 0..=1), Frame::Bulk(leader), Frame::Integer(epoch)] => {
                Ok((*down == 1, String::from_utf8_lossy(leader).into(), *epoch))
            }
            _ => Err(format!(
                "Your reply to is-master-down-by-addr is not [integer, bulk string, integer], as in {}.",
                answer(false, "*", 0)
            )),
        }
    }

    /// Asks for the program's vote, and returns whether the reply grants it.
    pub(super) fn grants(&self, candidate: &str, epoch: i64) -> Result<bool> {
        let master = self.world().master;
        let (_, leader, leader_epoch) = self.ask(master, epoch, candidate)?;
        Ok(leader == candidate && leader_epoch == epoch)
    }

    pub(super) fn is_down(&self, node: Name) -> Result<bool> {
        let (is_down, leader, epoch) = self.ask(node, 0, "*")?;
        require(leader == "*" && epoch == 0, "Your reply to a question with * does not end with * and :0.")?;
        Ok(is_down)
    }

    pub(super) fn wait_for_opinion(&self, node: Name, is_down: bool, otherwise: &str) -> Result {
        self.run.wait_for(otherwise, || Ok((self.is_down(node)? == is_down).then_some(())))
    }
}

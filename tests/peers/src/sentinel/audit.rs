//! The peers' own record of the program's hellos, votes and promotions, and the rules that it must obey.

use std::collections::{BTreeMap, BTreeSet};
use std::time::{Duration, Instant};

use super::model::{ID, IP, Name, World, is_sentinel};
use crate::Result;

/// Which rules apply. Each level includes those before it, so no stage reports the mistake of a later one.
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
pub(super) enum Checks {
    #[default]
    None,
    Hello,
    Election,
    Promotion,
}

#[derive(Default)]
pub(super) struct Audit {
    pub checks: Checks,
    // The program's arguments.
    pub port: u16,
    pub quorum: usize,
    pub failover_timeout: Duration,
    /// What to report if the program asks for a vote now.
    pub early_candidacy: Option<&'static str>,
    /// What to report if the program promotes a replica now, without having won.
    pub early_promotion: Option<&'static str>,
    /// When the other sentinels began to agree that the master is down.
    pub agreed_at: Option<Instant>,
    /// The other sentinels that have voted for the program, in each epoch in which it has asked.
    pub attempts: BTreeMap<i64, BTreeSet<Name>>,
    /// The first receiver of `REPLICAOF NO ONE`, and the ports of all that have executed it.
    pub chosen: Option<Name>,
    pub promoted: BTreeSet<u16>,
    /// The greatest current epoch in the program's hellos.
    pub announced_epoch: i64,
    /// The configurations in the program's hellos: the epoch and the master's port.
    pub announced: BTreeSet<(i64, u16)>,
}

pub(super) fn require(holds: bool, otherwise: &str) -> Result {
    if holds { Ok(()) } else { Err(otherwise.into()) }
}

impl World {
    pub(super) fn check_hello(&mut self, hello: &str) -> Result {
        if self.audit.checks < Checks::Hello {
            return Ok(());
        }
        let fields = Vec::from_iter(hello.split(','));
        let [ip, port, id, epoch, name, master_host, master_port, config_epoch] = fields[..] else {
            return Err("Your hello does not have eight fields separated by commas.".into());
        };
        require(
            ip == IP && port.parse() == Ok(self.audit.port) && id == ID,
            "Your hello does not begin with 127.0.0.1, your --port and your --id.",
        )?;
        let (Ok(epoch), "shop", IP, Ok(master_port), Ok(config_epoch)) =
            (epoch.parse(), name, master_host, master_port.parse(), config_epoch.parse())
        else {
            return Err("Your hello does not end with your current epoch and the master's name, \
                        IP address, port and configuration epoch."
                .into());
        };
        self.audit.announced_epoch = self.audit.announced_epoch.max(epoch);
        self.audit.announced.insert((config_epoch, master_port));
        if self.audit.checks < Checks::Promotion || (config_epoch, master_port) == (0, self["master"].port) {
            return Ok(());
        }
        require(
            self.audit.promoted.contains(&master_port),
            "Your hello announces a new configuration, but its master has not executed REPLICAOF NO ONE.",
        )?;
        require(
            self.has_won(config_epoch),
            "Your new configuration does not have the epoch that you have won.",
        )
    }

    pub(super) fn check_candidacy(&self, candidate: &str) -> Result {
        require(candidate == ID, "The last word of your question is neither * nor your --id.")?;
        self.audit.early_candidacy.map_or(Ok(()), |detail| Err(detail.into()))
    }

    pub(super) fn begin_attempt(&mut self, epoch: i64) -> Result {
        // A request may arrive late, so the pauses are measured from a moment before the first attempt.
        let pauses = 2 * self.audit.failover_timeout * self.audit.attempts.len() as u32;
        require(
            self.audit.checks < Checks::Election
                || self.audit.agreed_at.is_none_or(|at| at.elapsed() >= pauses),
            "Your program starts another epoch less than 2 × --failover-timeout after its last vote.",
        )?;
        self.audit.attempts.insert(epoch, BTreeSet::new());
        if let Some(on_attempt) = self.on_attempt {
            on_attempt(self, self.audit.attempts.len(), epoch);
        }
        Ok(())
    }

    pub(super) fn check_promotion(&mut self, name: Name) -> Result {
        self.audit.chosen.get_or_insert(name);
        require(
            self.audit.checks < Checks::Election
                || self.audit.attempts.keys().any(|epoch| self.has_won(*epoch)),
            self.audit.early_promotion.unwrap_or("Your program promotes a replica before it is elected."),
        )
    }

    pub(super) fn check_reconfiguration(&self, name: Name) -> Result {
        let Some(port) = self[name].master_port.filter(|_| self.audit.checks >= Checks::Promotion) else {
            return Ok(());
        };
        require(port != self[name].port, "Your program tells the new master to replicate itself.")?;
        require(
            self.audit.promoted.contains(&port) || port == self["master"].port,
            "Your program points a replica at a node that has not executed REPLICAOF NO ONE.",
        )
    }

    fn has_won(&self, epoch: i64) -> bool {
        let sentinels = 1 + self.peers.keys().filter(|name| is_sentinel(name)).count();
        let votes = 1 + self.audit.attempts.get(&epoch).map_or(0, BTreeSet::len);
        votes >= self.audit.quorum && 2 * votes > sentinels
    }
}

//! Applies `CONFIG SET` changes and `MEMORY PURGE` to the process.

use std::rc::Rc;

use node::config::Config;
use node::{Host, OomScore};

use crate::bind::listen_for_clients;
use crate::listeners::{Listeners, PortKind};
use crate::log::Log;
use crate::{allocator, limits, reason};

pub(crate) struct Process {
    pub(crate) listeners: Rc<Listeners>,
    pub(crate) log: Log,
    /// The original OOM score, while a directive overrides it.
    pub(crate) oom_score: Option<i32>,
}

impl Process {
    fn open_ports(&self, config: &Config) -> std::io::Result<()> {
        let listeners =
            listen_for_clients(config, &self.log).ok_or(std::io::Error::other("Check server logs."))?;
        self.listeners.add(listeners, PortKind::Clients)
    }
}

impl Host for Process {
    fn enter(&mut self, dir: &str) -> Result<String, String> {
        std::env::set_current_dir(dir).map_err(|error| reason(&error))?;
        let here = std::env::current_dir().map_err(|error| reason(&error))?;
        Ok(here.to_string_lossy().into_owned())
    }

    fn listen(&mut self, old: &Config, new: &Config) -> Result<(), String> {
        // Close the old listeners first, because they may hold the same address.
        self.listeners.close_ports();
        self.open_ports(new).inspect_err(|_| drop(self.open_ports(old))).map_err(|error| reason(&error))
    }

    fn allow_clients(&mut self, config: &Config) -> usize {
        limits::allowed_clients(config.maxclients, 0, &self.log, config.mode().log_mark()).unwrap_or(0)
    }

    fn set_oom_score(&mut self, wanted: Option<OomScore>) -> Result<(), String> {
        const FILE: &str = "/proc/self/oom_score_adj";
        let failed = |error: std::io::Error| reason(&error);
        let found = match self.oom_score {
            Some(found) => found,
            None => std::fs::read_to_string(FILE).map_err(failed)?.trim().parse().unwrap_or(0),
        };
        let score = match wanted {
            Some(OomScore::Relative(score)) => found + score,
            Some(OomScore::Absolute(score)) => score,
            None => found,
        };
        std::fs::write(FILE, score.clamp(-1000, 1000).to_string()).map_err(failed)?;
        self.oom_score = wanted.map(|_| found);
        Ok(())
    }

    fn release_memory(&mut self) {
        allocator::release_to_os();
    }
}

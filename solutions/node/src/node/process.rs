//! The process around the node.

use core_types::{LogLevel, Millis, ReplId};

use crate::config::OomScoreMode;
use crate::meters::{Host, NoHost, OomScore};
use crate::node::Node;

pub(super) struct Process {
    /// Its name in `INFO`; another one after each restart.
    pub(super) run_id: ReplId,
    /// Its number in the operating system; the driver tells.
    pub(super) id: u32,
    pub(super) started: Millis,
    pub(super) host: Box<dyn Host>,
    /// What the system was last asked for.
    oom_score: Option<OomScore>,
}

impl Process {
    pub(super) fn new(run_id: ReplId, now: Millis) -> Process {
        Process { run_id, id: 0, started: now, host: Box::new(NoHost), oom_score: None }
    }
}

impl Node {
    /// `oom-score-adj`: which process the system ends first when its memory runs out. A replica is less of a loss than a master.
    ///
    /// Asks for what the configuration says of a node in this role. False if the system refuses; it is not asked again before
    /// something else is wanted.
    pub(crate) fn keep_oom_score(&mut self) -> bool {
        let score = self.config.oom_score_adj_values[usize::from(self.replication.is_replica())];
        let wanted = match self.config.oom_score_adj {
            OomScoreMode::No => None,
            OomScoreMode::Relative => Some(OomScore::Relative(score)),
            OomScoreMode::Absolute => Some(OomScore::Absolute(score)),
        };
        if wanted == self.process.oom_score {
            return true;
        }
        self.process.oom_score = wanted;
        let refused = self.process.host.set_oom_score(wanted).err();
        if let Some(why) = &refused {
            self.log(LogLevel::Warning, format!("Unable to write oom_score_adj: {why}"));
        }
        refused.is_none()
    }
}

//! The settings that a seed determines before the run: hosts, configuration and network.

use core_types::{Millis, Periods, Rng};
use sim::nodes::sentinels::NAME;
use sim::nodes::{PORT, SENTINEL_PORT, run_id};
use sim::{HostId, Profile};

/// Everything that is drawn from the seed, except the faults.
#[derive(Debug)]
pub(crate) struct Parameters {
    pub(crate) profile: Profile,
    pub(crate) nodes: Vec<NodeParameters>,
    /// The run ID of each sentinel.
    pub(crate) sentinels: Vec<String>,
    pub(crate) periods: Periods,
    pub(crate) quorum: usize,
    pub(crate) down_after: Millis,
    pub(crate) failover_timeout: Millis,
    pub(crate) parallel_syncs: u64,
    /// The master's crash is the only fault.
    pub(crate) calm: bool,
    /// The sentinels' files already list all replicas and sentinels.
    pub(crate) preconfigured: bool,
    /// Further masters that the sentinels monitor, each with its name.
    pub(crate) other_masters: Vec<(String, HostId)>,
    /// The maximum duration of a disk request.
    pub(crate) disk: Millis,
    /// The range of the delay between the client's writes.
    pub(crate) pace: (Millis, Millis),
}

/// The settings of a monitored node.
#[derive(Debug)]
pub(crate) struct NodeParameters {
    pub(crate) priority: u32,
    directives: Vec<String>,
    /// After a crash, the node restarts without data and with its initial configuration.
    pub(crate) forgets: bool,
}

impl Parameters {
    pub(crate) fn draw(rng: &mut Rng) -> Parameters {
        let sentinels = *rng.pick(&[3, 3, 3, 3, 3, 3, 3, 3, 4, 4, 4, 4, 5, 5, 5, 7]).unwrap_or(&3);
        let nodes = if rng.chance(70) { 3 } else { 4 };
        let calm = rng.chance(33);
        let majority = sentinels / 2 + 1;
        // A quorum above the majority is rare in practice, but valid.
        let quorum = if rng.chance(50) { majority } else { rng.between(1, sentinels) };
        let slow = rng.between(2, 20);
        let ping = Millis(rng.between(300, 1000));
        let periods = Periods {
            ping,
            info: Millis(rng.between(1000, 4000)),
            ask: Millis(rng.between(300, 1000)),
            hello: Millis(rng.between(600, 1500)),
            tilt_trigger: Millis(2000),
            tilt: Millis(rng.between(500, 2500)),
            reconf_timeout: Millis(rng.between(1500, 5000)),
            link_min_age: Millis(rng.between(500, 6000)),
            election_timeout: Millis(rng.between(1200, 3000)),
        };
        let nodes = (0..nodes).map(|_| NodeParameters::draw(rng, calm)).collect();
        let ids = (0..sentinels).map(|_| String::from_utf8_lossy(&rng.hex40()).into_owned()).collect();
        Parameters {
            profile: Profile { split_percent: rng.below(30), ..Profile::lan(Millis(slow)) },
            nodes,
            sentinels: ids,
            periods,
            quorum: quorum as usize,
            down_after: Millis(rng.between(400, 1500)),
            failover_timeout: Millis(rng.between(1500, 3000)),
            parallel_syncs: rng.between(1, 3),
            calm,
            preconfigured: rng.chance(80),
            other_masters: Vec::new(),
            disk: Millis(*rng.pick(&[1, 4, 20, 60]).unwrap_or(&4)),
            pace: (Millis(50), Millis(rng.between(60, 300))),
        }
    }

    /// A fixed setting: a master, two replicas and three sentinels. All periods but `tilt` are Redis's
    /// defaults.
    pub(crate) fn plain(rng: &mut Rng, tilt: Millis) -> Parameters {
        let directives = vec!["save \"\"".into(), "repl-diskless-sync-delay 0".into()];
        let node = |_| NodeParameters { priority: 100, directives: directives.clone(), forgets: false };
        Parameters {
            profile: Profile::lan(Millis(5)),
            nodes: (0..3).map(node).collect(),
            sentinels: (0..3).map(run_id).collect(),
            periods: Periods { tilt, ..Periods::default() },
            quorum: 2,
            down_after: Millis(1000),
            failover_timeout: Millis(10_000),
            ..Parameters::draw(rng)
        }
    }

    /// True if any replica can be promoted.
    pub(crate) fn has_candidate(&self) -> bool {
        self.nodes[1..].iter().any(|node| node.priority > 0)
    }

    /// The initial configuration file of a node, in a group whose first master is this host.
    pub(crate) fn node_file(&self, index: usize, master: HostId) -> String {
        let node = &self.nodes[index];
        let mut lines = node.directives.clone();
        lines.push(format!("port {PORT}"));
        lines.push(format!("replica-priority {}", node.priority));
        if index > 0 {
            lines.push(format!("replicaof {} {PORT}", master.ip()));
        }
        lines.join("\n")
    }

    /// The initial configuration file of a sentinel.
    pub(crate) fn sentinel_file(&self, index: usize) -> String {
        let mut lines =
            vec![format!("port {SENTINEL_PORT}"), format!("sentinel myid {}", self.sentinels[index])];
        for (name, master) in [(NAME.into(), HostId(0))].iter().chain(&self.other_masters) {
            lines.extend([
                format!("sentinel monitor {name} {} {PORT} {}", master.ip(), self.quorum),
                format!("sentinel down-after-milliseconds {name} {}", self.down_after.0),
                format!("sentinel failover-timeout {name} {}", self.failover_timeout.0),
                format!("sentinel parallel-syncs {name} {}", self.parallel_syncs),
            ]);
        }
        if self.preconfigured {
            let replicas = (1..self.nodes.len()).map(|index| HostId(index).ip());
            lines.extend(replicas.map(|ip| format!("sentinel known-replica {NAME} {ip} {PORT}")));
            let others = self.sentinels.iter().enumerate().filter(|(other, _)| *other != index);
            lines.extend(others.map(|(other, id)| {
                let ip = HostId(self.nodes.len() + other).ip();
                format!("sentinel known-sentinel {NAME} {ip} {SENTINEL_PORT} {id}")
            }));
        }
        lines.join("\n")
    }

    /// The command that sets a sentinel's periods, which have no configuration directive.
    pub(crate) fn periods_order(&self) -> String {
        let periods = &self.periods;
        let all = [
            ("ping-period", periods.ping),
            ("info-period", periods.info),
            ("ask-period", periods.ask),
            ("publish-period", periods.hello),
            ("tilt-trigger", periods.tilt_trigger),
            ("tilt-period", periods.tilt),
            ("slave-reconf-timeout", periods.reconf_timeout),
            ("min-link-reconnect-period", periods.link_min_age),
            ("election-timeout", periods.election_timeout),
        ];
        let args = all.iter().map(|(name, value)| format!(" {name} {}", value.0));
        format!("SENTINEL DEBUG{}", args.collect::<String>())
    }
}

impl NodeParameters {
    fn draw(rng: &mut Rng, calm: bool) -> NodeParameters {
        let mut directives = vec![
            format!("repl-timeout {}", rng.between(3, 6)),
            "repl-ping-replica-period 1".into(),
            "repl-diskless-sync-delay 0".into(),
            format!("repl-backlog-size {}", if rng.chance(20) { 4000 } else { 1 << 20 }),
            "databases 1".into(),
        ];
        match rng.below(6) {
            0 => directives.push("save 1 1".into()),
            1 => directives.push("appendonly yes".into()),
            _ => directives.push("save \"\"".into()),
        }
        // Most priorities are equal, so that offsets and run IDs decide the choice.
        let priority = if rng.chance(80) { 100 } else { *rng.pick(&[0, 10, 200]).unwrap_or(&100) };
        NodeParameters { priority, directives, forgets: !calm && rng.chance(20) }
    }
}

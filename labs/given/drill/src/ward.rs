//! Six clusters in which no replica is elected.

use core_types::Millis;

use crate::{Event, Map, REST, Schedule, Settings, cut, kill, slow};

/// A cluster in which no replica is promoted after master `A` dies.
#[derive(Clone, Debug)]
pub struct StuckCluster {
    /// The cluster's name in the chapter.
    pub name: &'static str,
    /// The cluster's nodes.
    pub map: Map,
    /// The lines in the nodes' files, besides those that every node of a cluster needs.
    /// `cluster-node-timeout` is 3000 unless a line changes it. Everything else has Redis's defaults.
    pub files: Settings,
    /// The events. Before the first one, `A` accepts twenty writes.
    pub day: Schedule,
}

/// `cluster-node-timeout` of the nodes of these clusters, unless a line changes it.
pub const NODE_TIMEOUT: Millis = Millis(3000);

impl StuckCluster {
    /// When `A` dies.
    pub fn death(&self) -> Millis {
        let is_death = |event: &Event| *event == kill("A");
        self.day.moments().iter().find(|(_, event)| is_death(event)).map_or(Millis::ZERO, |(time, _)| *time)
    }

    fn new(name: &'static str, replicas: &[usize], files: Settings, day: Schedule) -> StuckCluster {
        StuckCluster { name, map: Map::new(replicas), files, day }
    }
}

/// The six stuck clusters of chapter 10.
pub fn ward() -> [StuckCluster; 6] {
    let death = |seconds: u64| Schedule::new().at(Millis::from_secs(seconds), kill("A"));
    [
        StuckCluster::new(
            "first",
            &[2, 1, 1],
            Settings::new()
                .nodes("cluster-require-full-coverage yes")
                .of("a1", "replica-priority 0")
                .of("a2", "replica-priority 0")
                .of("a1", "cluster-replica-no-failover yes")
                .of("a2", "cluster-replica-no-failover yes"),
            death(10),
        ),
        StuckCluster::new(
            "second",
            &[1, 1, 1, 0, 0],
            Settings::new().of("B", "cluster-node-timeout 600000").of("C", "cluster-node-timeout 600000"),
            death(10),
        ),
        StuckCluster::new(
            "third",
            &[1, 1, 1],
            Settings::new().nodes("cluster-replica-validity-factor 1").nodes("repl-ping-replica-period 1"),
            death(130).at(Millis::from_secs(10), cut(&["A"], &["a1"])),
        ),
        StuckCluster::new(
            "fourth",
            &[1, 1, 1],
            ["A", "B", "C", "b1", "c1"]
                .into_iter()
                .fold(Settings::new().nodes("requirepass secret"), |files, name| {
                    files.of(name, "masterauth secret")
                }),
            death(20),
        ),
        StuckCluster::new(
            "fifth",
            &[1, 1, 1],
            Settings::new().of("a1", "cluster-announce-bus-port 17001"),
            death(20),
        ),
        StuckCluster::new(
            "sixth",
            &[1, 1, 1],
            Settings::new().nodes("cluster-node-timeout 10000").of("a1", "cluster-node-timeout 500"),
            death(40).at(Millis::from_secs(1), slow(&["a1"], &[REST], Millis(2400))),
        ),
    ]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_stuck_cluster_scenario_kills_a_master_that_has_replicas() {
        for stuck in ward() {
            assert!(stuck.death() >= Millis::from_secs(10), "{}", stuck.name);
            assert!(stuck.map.shards[0].master == "A" && !stuck.map.shards[0].replicas.is_empty());
        }
    }
}

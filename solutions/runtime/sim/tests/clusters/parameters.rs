//! The settings that a seed determines before the run: nodes, configuration and network.

use core_types::{Millis, NodeId, Rng, Slot};
use node::config::Config;
use sim::Profile;
use sim::nodes::clusters::{Layout, Member};
use sim::nodes::config;

/// What happens in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// One master crashes. It must be replaced before anything is repaired.
    Death,
    /// One master and a client are partitioned from all other nodes. The master must stop serving.
    Minority,
    /// Repeated `CLUSTER FAILOVER` commands, without faults. No write may be lost.
    ManualFailovers,
    /// Any fault can happen, but no node takes an epoch without votes.
    Faults,
    /// Any fault, plus operator commands: `TAKEOVER`, `BUMPEPOCH`, new nodes and slot migrations.
    FaultsAndOperator,
}

/// Everything that is drawn from the seed, except the faults.
#[derive(Debug)]
pub(crate) struct Parameters {
    pub(crate) profile: Profile,
    pub(crate) kind: Kind,
    pub(crate) nodes: Vec<NodeParameters>,
    /// The initial members. The remaining nodes can join later.
    pub(crate) layout: Layout,
    pub(crate) timeout: Millis,
    /// Whether the cluster starts from prepared files, rather than being formed by commands.
    pub(crate) from_files: bool,
    /// One member lies: see [`byzantine`](crate::byzantine).
    pub(crate) has_liar: bool,
    pub(crate) clients: usize,
    /// For `Kind::Minority`: the index of the partitioned master, and a hash tag for the first client's keys.
    pub(crate) cut_off: Option<(usize, String)>,
    /// The maximum duration of a disk request.
    pub(crate) disk: Millis,
    /// The range of the delay between a client's commands.
    pub(crate) pace: (Millis, Millis),
    full_coverage: bool,
    validity: u32,
    barrier: u32,
    /// `cluster-allow-replica-migration`
    pub(crate) allow_migration: bool,
}

#[derive(Debug)]
pub(crate) struct NodeParameters {
    member: Member,
    pub(crate) no_failover: bool,
    appendonly: bool,
}

impl Parameters {
    pub(crate) fn draw(rng: &mut Rng) -> Parameters {
        let kind = match rng.below(20) {
            0..=4 => Kind::Death,
            5..=7 => Kind::Minority,
            8..=9 => Kind::ManualFailovers,
            10..=14 => Kind::Faults,
            _ => Kind::FaultsAndOperator,
        };
        let masters = *rng.pick(&[3, 3, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7]).unwrap_or(&3);
        let spares = if kind == Kind::FaultsAndOperator { rng.below(3) as usize } else { 0 };
        let mut nodes: Vec<NodeParameters> = Vec::new();
        for index in 0..masters {
            let mut node = NodeParameters::draw(rng);
            node.member.slots = Some(Layout::share(index, masters));
            nodes.push(node);
        }
        for master in 0..masters {
            let max_replicas = if masters > 4 { 2 } else { 3 };
            // The first master has at least one replica, so that a failover is possible.
            let replicas = rng.below(max_replicas + 1).max(u64::from(master == 0));
            for _ in 0..replicas {
                let mut node = NodeParameters::draw(rng);
                node.member.master = Some(master);
                // Disable failover only on a replica that has a sibling.
                node.no_failover = kind != Kind::ManualFailovers && replicas > 1 && rng.chance(5);
                nodes.push(node);
            }
        }
        while nodes.len() < 6 {
            let mut node = NodeParameters::draw(rng);
            node.member.master = Some(rng.below(masters as u64) as usize);
            nodes.push(node);
        }
        nodes.truncate(20 - spares);
        let layout = layout(&nodes);
        for _ in 0..spares {
            nodes.push(NodeParameters::draw(rng));
        }
        let cut_off = (kind == Kind::Minority).then(|| {
            let index = rng.below(masters as u64) as usize;
            (index, layout.tag(index))
        });
        let slow = rng.between(2, 20);
        Parameters {
            profile: Profile { split_percent: rng.below(30), ..Profile::lan(Millis(slow)) },
            kind,
            nodes,
            layout,
            timeout: Millis(rng.between(400, 1500)),
            from_files: rng.chance(75),
            has_liar: false,
            clients: rng.between(1, 2) as usize,
            cut_off,
            disk: Millis(*rng.pick(&[1, 4, 20, 60]).unwrap_or(&4)),
            pace: (Millis(20), Millis(rng.between(30, 200))),
            full_coverage: rng.chance(50),
            // With the default factor, the replicas' data are too old after two split votes, and none takes
            // over.
            validity: match kind {
                Kind::Death => *rng.pick(&[0, 40]).unwrap_or(&0),
                _ => *rng.pick(&[0, 10, 10, 10]).unwrap_or(&10),
            },
            barrier: rng.between(1, 2) as u32,
            allow_migration: rng.chance(75),
        }
    }

    /// A fixed setting for scenarios: three masters, and a replica for each index in `replicas`.
    pub(crate) fn plain(rng: &mut Rng, replicas: &[usize]) -> Parameters {
        let cuts = [0, 5461, 10923, Slot::COUNT];
        let masters = cuts.array_windows().map(|&[start, end]| (None, Some(start..=end - 1)));
        let roles = masters.chain(replicas.iter().map(|master| (Some(*master), None)));
        let nodes = roles.map(|(master, slots)| {
            let id = NodeParameters::draw(rng).member.id;
            NodeParameters { member: Member { id, master, slots }, no_failover: false, appendonly: false }
        });
        let nodes: Vec<NodeParameters> = nodes.collect();
        Parameters {
            profile: Profile { epoch: Profile::WALL_CLOCK, ..Profile::calm() },
            kind: Kind::Faults,
            layout: layout(&nodes),
            nodes,
            timeout: Millis(1000),
            from_files: true,
            has_liar: false,
            clients: 1,
            cut_off: None,
            disk: Millis(20),
            pace: (Millis(20), Millis(40)),
            full_coverage: false,
            validity: 0,
            barrier: 1,
            allow_migration: false,
        }
    }

    /// How many nodes are in the cluster when it begins.
    pub(crate) fn members(&self) -> usize {
        self.layout.0.len()
    }

    /// The configuration of the node at this index.
    pub(crate) fn config(&self, index: usize) -> Config {
        let node = &self.nodes[index];
        Config {
            databases: 1,
            cluster_enabled: true,
            cluster_node_timeout: self.timeout,
            cluster_require_full_coverage: self.full_coverage,
            cluster_replica_validity_factor: self.validity,
            cluster_migration_barrier: self.barrier,
            cluster_allow_replica_migration: self.allow_migration,
            cluster_replica_no_failover: node.no_failover,
            appendonly: node.appendonly,
            save: Vec::new(),
            repl_timeout: Millis::from_secs(5),
            repl_ping_replica_period: Millis::from_secs(1),
            ..config(None)
        }
    }
}

impl NodeParameters {
    fn draw(rng: &mut Rng) -> NodeParameters {
        let member = Member { id: NodeId::random(rng), master: None, slots: None };
        NodeParameters { member, no_failover: false, appendonly: rng.chance(25) }
    }
}

fn layout(nodes: &[NodeParameters]) -> Layout {
    Layout(nodes.iter().map(|node| node.member.clone()).collect())
}

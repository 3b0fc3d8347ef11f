//! What happens in each drill.

use anyhow::{Result, bail};
use lessons::exercise_id::ExerciseId;
use node_control::{Node, Plan, Shape, usable_server};
use repository::Repo;

use crate::options::Scope;

/// A group of nodes, and the faults that happen to them.
pub(crate) struct Schedule {
    pub(crate) plan: Plan,
    /// The version of the real Redis server among the nodes: "Redis 7.0.15".
    pub(crate) redis: Option<String>,
    /// The faults, each with the sentence that announces it.
    pub(crate) faults: Vec<(Fault, &'static str)>,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Fault {
    /// The connections between the master and its replicas break.
    Disconnect,
    /// This replica crashes, and starts again at once.
    Restart(&'static str),
    /// The master of the first node's shard crashes.
    Crash,
    /// Slots move from the first node's shard to the third node's.
    Reshard,
    /// The master of the second node's shard is cut off from all other nodes, but not from the client.
    Partition,
    /// The replica of the first node's shard replaces its master by `CLUSTER FAILOVER`.
    Switchover,
    /// The replica of the third node's shard is moved to the second node's, whose master crashes before the
    /// replica has its snapshot.
    MoveAndCrash,
    /// The master of the first node's shard crashes, and starts again at once without its files.
    Rebuild,
    /// The crashed node starts again, or the partition heals.
    Repair,
}

const SENTINEL_FAILOVER: (Fault, &str) =
    (Fault::Crash, "The master crashes. Three sentinels have to notice, agree, and promote a replica.");
const CLUSTER_FAILOVER: (Fault, &str) = (
    Fault::Crash,
    "A master of the cluster crashes. The others have to notice, and its replica has to win an election.",
);
const RESHARD: (Fault, &str) = (
    Fault::Reshard,
    "Slots migrate to another master while the client writes. The client has to follow the redirections.",
);
const REJOIN: (Fault, &str) =
    (Fault::Repair, "The old master starts again. It has to become a replica of the new one.");

/// The drill of one lab.
pub(crate) fn of_lab(lab: u32) -> Result<Schedule> {
    let faults = match lab {
        0 => vec![(
            Fault::Restart("replica"),
            "The replica crashes and starts again. All bytes between the two nodes pass through your code.",
        )],
        1 => vec![(
            Fault::Restart("replica"),
            "The replica crashes and starts again. It has to complete the handshake, load a snapshot, and follow the stream.",
        )],
        2 => vec![(
            Fault::Disconnect,
            "The connection between master and replica breaks. Can the replica resynchronise partially?",
        )],
        3 => vec![(
            Fault::Restart("replica-1"),
            "The replica in the middle of the tree crashes and starts again. Two others depend on it.",
        )],
        4 | 5 => vec![SENTINEL_FAILOVER],
        6 | 7 | 9 => vec![CLUSTER_FAILOVER],
        8 => vec![RESHARD, CLUSTER_FAILOVER],
        10 => bail!("lab 10 has no code that a node runs. Try: cargo workbook drill all"),
        11 => vec![
            (Fault::Switchover, "An operator promotes a replica with CLUSTER FAILOVER."),
            (Fault::Switchover, "The operator switches back."),
            (Fault::Switchover, "A third manual failover follows. The masters have to vote again."),
            (
                Fault::MoveAndCrash,
                "A replica moves to another shard, whose master crashes at once. The right replica has to win.",
            ),
            REJOIN,
            (
                Fault::Rebuild,
                "A master comes back with an empty disk. Its replica has to keep the data, and take over.",
            ),
        ],
        _ => bail!("there is no lab {lab}. Labs 0 to 9, 11 and 12 have a drill"),
    };
    let plan = Plan { shape: Shape::of_chapter(lab), mine: vec![lab], ..Plan::default() };
    Ok(Schedule { plan, redis: None, faults })
}

/// `drill all`, with the learner's code of these labs. Call [`assign_redis`] once the ports are chosen.
pub(crate) fn capstone(labs: &[u32]) -> Vec<Schedule> {
    let schedule = |shape, redis_node, faults| {
        let plan = Plan { shape, redis_node: Some(redis_node), mine: labs.to_vec(), ..Plan::default() };
        Schedule { plan, redis: None, faults }
    };
    let disconnect =
        (Fault::Disconnect, "The master's replication links break. The replicas have to catch up.");
    let partition = (
        Fault::Partition,
        "A master is cut off from all other nodes. It has to stop accepting writes, and its replica has to take over.",
    );
    let heal = (Fault::Repair, "The partition heals. The old master has to give up its slots.");
    // Redis gets roles that depend on the learner's decisions: it replicates from the relay, and in the
    // cluster it is the replica that asks for votes during the partition. Any version from 7.0 on can
    // replicate from our nodes and to them.
    vec![
        schedule(Shape::SentinelTree, 3, vec![disconnect, SENTINEL_FAILOVER, REJOIN]),
        schedule(Shape::Cluster, 5, vec![RESHARD, CLUSTER_FAILOVER, REJOIN, partition, heal]),
    ]
}

/// The drill whose incidents run an exercise that the other drills may miss.
pub(crate) fn drill_for(exercise: ExerciseId) -> Option<Scope> {
    (exercise.lab == 11).then_some(Scope::Lab(11))
}

/// Gives the installed server the roles that the plans have for a real one. If it cannot take them, our nodes
/// do.
pub(crate) fn assign_redis(repo: &Repo, schedules: &mut [Schedule]) {
    let nodes = schedules.iter().flat_map(|schedule| schedule.plan.nodes());
    let real_nodes: Vec<Node> = nodes.filter(|node| node.is_redis).collect();
    if real_nodes.is_empty() {
        return;
    }

    let release = usable_server(repo, &real_nodes).map(|(_, release)| release.to_string());
    for schedule in schedules {
        schedule.redis.clone_from(&release);
        if release.is_none() {
            schedule.plan.redis_node = None;
        }
    }
}

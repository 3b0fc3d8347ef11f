//! The nodes of one fault, and what can be done to them.
//!
//! All keys have one hash tag, so a cluster has only one master that matters: node-0. No master is replaced
//! unless a fault asks for it, because a failover on a busy machine would otherwise change the result.

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;

use super::relay::Relay;
use crate::nodes::drill::testbed::sharding::{create_cluster, set_node_timeout};
use crate::nodes::drill::testbed::{Testbed, address, ask, execute, info};
use crate::nodes::sentinels::WATCHED;
use crate::nodes::shape::{self, Node, Plan};
use crate::nodes::{cluster, ports, talk, wait_until};

/// The beginning of every key. Its slot is 105.
pub(super) const TAG: &str = "{orders}";

/// The failure detector's timeout in milliseconds, while a failover is wanted and while it is not.
const SHORT_TIMEOUT: u32 = 2000;
const LONG_TIMEOUT: u32 = 60_000;

/// How many poll intervals a planned failover gets. A cluster gives one up after five seconds.
const HANDOVER_POLLS: u32 = 140;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Shape {
    Sentinel,
    Cluster,
}

impl Shape {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Shape::Sentinel => "a master, two replicas and three sentinels",
            Shape::Cluster => "a cluster of three masters with a replica each",
        }
    }

    fn of_plan(self) -> shape::Shape {
        match self {
            Shape::Sentinel => shape::Shape::Sentinel,
            Shape::Cluster => shape::Shape::Cluster,
        }
    }
}

pub(super) fn require_free_ports(shape: Shape, port: u16) -> Result<()> {
    let mut nodes = Plan { shape: shape.of_plan(), port, ..Plan::default() }.nodes();
    nodes.push(behind_relay(&nodes));
    ports::require_free(&Vec::from_iter(&nodes), false)
}

/// The first node on a spare port, so that a relay can listen on its own.
fn behind_relay(nodes: &[Node]) -> Node {
    Node { port: nodes[nodes.len() - 1].port + 1, ..nodes[0].clone() }
}

pub(super) struct Deployment {
    shape: Shape,
    /// The first one begins as the master.
    pub(super) nodes: Vec<Node>,
    pub(super) relay: Option<Relay>,
    /// The port of the node that is dead or frozen.
    down: Option<u16>,
}

impl Deployment {
    /// Starts the nodes, and waits until they are healthy.
    pub(super) fn start(testbed: &mut Testbed<'_>, shape: Shape, has_relay: bool) -> Result<Deployment> {
        let nodes = testbed.plan(shape.of_plan())?;
        let master = &if has_relay { behind_relay(&nodes) } else { nodes[0].clone() };
        testbed.start_nodes(std::slice::from_ref(master))?;
        let relay = has_relay.then(|| Relay::start(nodes[0].port, master.port)).transpose();
        let relay = relay.with_context(|| format!("cannot listen on port {}", nodes[0].port))?;
        let deployment = Deployment { shape, nodes, relay, down: None };
        let nodes = &deployment.nodes;
        match shape {
            Shape::Sentinel => {
                testbed.start_nodes(&nodes[1..3])?;
                // The sentinels must choose the same successor as a planned failover does.
                execute(&nodes[2], "CONFIG SET replica-priority 0")?;
                testbed.start_nodes(deployment.seeds())?;
                deployment.set_timeout(testbed, LONG_TIMEOUT)?;
            }
            Shape::Cluster => {
                execute(master, &format!("CONFIG SET cluster-announce-port {}", nodes[0].port))?;
                testbed.start_nodes(&nodes[1..])?;
                create_cluster(testbed, nodes)?;
            }
        }
        Ok(deployment)
    }

    /// The nodes whose addresses the program gets.
    pub(super) fn seeds(&self) -> &[Node] {
        match self.shape {
            Shape::Sentinel => &self.nodes[3..],
            Shape::Cluster => &self.nodes[..3],
        }
    }

    pub(super) fn start_program(&self, testbed: &mut Testbed<'_>) -> Result<()> {
        let option = if self.shape == Shape::Sentinel { "--sentinel" } else { "--node" };
        let addresses: Vec<String> = self.seeds().iter().map(address).collect();
        testbed.start_program(&[[option, &addresses.join(",")]])
    }

    /// Sets a key, and waits until the master's replicas have it, because the program may read from them.
    pub(super) fn store(&self, testbed: &mut Testbed<'_>, key: &str, value: &str) -> Result<()> {
        let replicas = if self.shape == Shape::Sentinel { "2" } else { "1" };
        let commands = [format!("SET {key} {value}"), format!("WAIT {replicas} 500")];
        testbed.wait(|_| {
            let count = talk::request(self.nodes[0].port, &commands.each_ref().map(String::as_str))?;
            ensure!(count == replicas, "the master answers `{}` with `{count}`", commands[1]);
            Ok(())
        })
    }

    /// Lets the nodes replace a master that stops answering.
    pub(super) fn allow_failover(&self, testbed: &mut Testbed<'_>) -> Result<()> {
        self.set_timeout(testbed, SHORT_TIMEOUT)
    }

    fn set_timeout(&self, testbed: &mut Testbed<'_>, milliseconds: u32) -> Result<()> {
        match self.shape {
            Shape::Sentinel => {
                // After a split vote, the sentinels wait for twice the failover timeout.
                let timers = format!("down-after-milliseconds {milliseconds} failover-timeout 5000");
                for sentinel in self.seeds() {
                    execute(sentinel, &format!("SENTINEL SET {WATCHED} {timers}"))?;
                }
            }
            Shape::Cluster => set_node_timeout(&self.nodes, milliseconds)?,
        }
        testbed.wait_until_healthy(&self.nodes)
    }

    pub(super) fn crash(&mut self, testbed: &Testbed<'_>, node: &Node) -> Result<()> {
        self.down = Some(node.port);
        cluster::crash(testbed.repo, node).map(drop)
    }

    /// Stops the master's process. Its kernel still accepts connections and receives commands.
    pub(super) fn freeze_master(&mut self, testbed: &Testbed<'_>) -> Result<()> {
        self.down = Some(self.nodes[0].port);
        cluster::signal(testbed.repo, &self.nodes[0], "STOP")
    }

    /// Does nothing if the master is running already.
    pub(super) fn resume_master(&mut self, testbed: &Testbed<'_>) -> Result<()> {
        self.down.take().map_or(Ok(()), |_| cluster::signal(testbed.repo, &self.nodes[0], "CONT"))
    }

    /// Swaps the roles of the master and its replica, without closing the clients' connections.
    pub(super) fn hand_over(&self, testbed: &mut Testbed<'_>) -> Result<()> {
        let master = &self.nodes[0];
        let has_role = |node, expected| info(node, "replication", "role").is_ok_and(|role| role == expected);
        let (receiver, command, successor) = match self.shape {
            Shape::Sentinel => {
                (master, format!("FAILOVER TO 127.0.0.1 {}", self.nodes[1].port), &self.nodes[1])
            }
            Shape::Cluster => (&self.nodes[3], "CLUSTER FAILOVER".into(), &self.nodes[3]),
        };
        testbed.wait(|_| {
            let reply = ask(receiver, &command)?;
            let is_done = || has_role(successor, "master") && has_role(master, "slave");
            ensure!(wait_until(HANDOVER_POLLS, is_done), "`{command}` has no effect. Its reply is `{reply}`");
            Ok(())
        })?;
        if self.shape == Shape::Sentinel {
            // A sentinel disconnects the clients of a node that it reconfigures. The old master already
            // follows the new one, so this only makes the sentinels announce the change.
            testbed.wait_for_reply(&self.seeds()[0], &format!("SENTINEL FAILOVER {WATCHED}"), "OK")?;
        }
        Ok(())
    }

    fn is_up(&self, node: &Node) -> bool {
        self.down != Some(node.port)
    }

    /// The running master to which all sentinels, or all nodes of the cluster, send a client for `key`.
    pub(super) fn master(&self, key: &str) -> Result<&Node> {
        let named_by = |node: &Node| -> Result<String> {
            let reply = match self.shape {
                Shape::Sentinel => execute(node, &format!("SENTINEL get-master-addr-by-name {WATCHED}"))?,
                Shape::Cluster => match ask(node, &format!("EXISTS {key}"))? {
                    error if error.starts_with("(error)") => error,
                    _ => address(node),
                },
            };
            // An address and a `MOVED` error both end in the port.
            Ok(reply.rsplit([' ', ':']).next().unwrap_or_default().to_owned())
        };
        let informants = if self.shape == Shape::Sentinel { self.seeds() } else { &self.nodes };
        let ports = informants.iter().filter(|node| self.is_up(node)).map(named_by);
        let ports = ports.collect::<Result<Vec<_>>>()?;
        let is_named = |node: &&Node| ports.iter().all(|port| *port == node.port.to_string());
        let master = self.nodes.iter().filter(|node| self.is_up(node)).find(is_named);
        let master = master.context("the nodes do not agree on a running master")?;
        ensure!(info(master, "replication", "role")? == "master", "{} is not a master", master.name);
        Ok(master)
    }

    /// Whether a running node has this key, whatever its role.
    pub(super) fn has_key(&self, key: &str) -> bool {
        // Unlike `EXISTS`, `KEYS` is never redirected.
        let has_key = |node| ask(node, &format!("KEYS {key}")).is_ok_and(|reply| reply == key);
        self.nodes.iter().filter(|node| node.watches.is_none() && self.is_up(node)).any(has_key)
    }
}

//! The nodes of one fault, and what can be done to them.
//!
//! All keys have one hash tag, so a cluster has only one master that matters: node-0. No master is replaced
//! unless a fault asks for it, because a failover on a busy machine would otherwise change the result.

use std::time::Duration;

use anyhow::{Context, Result, ensure};
use clap::ValueEnum;
use core_types::Frame;
use node_control::{Node, Plan, WATCHED};
use processes::Signal;
use supervisor::client::{Reply, local};

use super::tcp_proxy::{Action, TcpProxy};
use crate::scenario::sharding::{create_cluster, set_node_timeout};
use crate::scenario::{Scenario, address, ask, execute, info};
use crate::testbed::{Problem, Testbed};

/// The beginning of every key. Its slot is 105.
pub(super) const TAG: &str = "{orders}";

/// The failure detector's timeout in milliseconds, while a failover is wanted and while it is not.
const SHORT_TIMEOUT: u32 = 2000;
const LONG_TIMEOUT: u32 = 60_000;

/// How long a planned failover gets. A cluster gives one up after five seconds.
const HANDOVER_LIMIT: Duration = Duration::from_secs(7);

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Shape {
    /// A master and its replicas, found through sentinels
    Sentinel,
    /// Redis Cluster
    Cluster,
    /// One address that follows the master, like the primary endpoint of a managed service
    Endpoint,
}

impl Shape {
    pub(super) fn describe(self) -> &'static str {
        match self {
            Shape::Sentinel => "a master, two replicas and three sentinels",
            Shape::Cluster => "a cluster of three masters with a replica each",
            Shape::Endpoint => "a master and a replica behind one address",
        }
    }

    pub(super) fn of_plan(self) -> node_control::Shape {
        match self {
            Shape::Sentinel => node_control::Shape::Sentinel,
            Shape::Cluster => node_control::Shape::Cluster,
            Shape::Endpoint => node_control::Shape::Pair,
        }
    }
}

/// A node for each port that a deployment may use, including the relay's.
pub(super) fn listeners(shape: Shape, port: u16) -> Vec<Node> {
    let mut nodes = Plan { shape: shape.of_plan(), port, ..Plan::default() }.nodes();
    nodes.push(behind_relay(&nodes));
    nodes
}

/// The first node on a spare port, so that a relay can listen on its own.
fn behind_relay(nodes: &[Node]) -> Node {
    Node { port: nodes[nodes.len() - 1].port + 1, ..nodes[0].clone() }
}

fn has_role(node: &Node, expected: &str) -> bool {
    info(node, "replication", "role").is_ok_and(|role| role == expected)
}

pub(super) struct Deployment<'a> {
    testbed: &'a Testbed<'a>,
    shape: Shape,
    /// The first one begins as the master.
    pub(super) nodes: Vec<Node>,
    proxy: Option<TcpProxy>,
}

impl<'a> Deployment<'a> {
    /// Starts the nodes, and waits until they are healthy. An endpoint is always a relay.
    pub(super) fn start(scenario: &Scenario<'a>, shape: Shape, needs_relay: bool) -> Result<Self> {
        let testbed = scenario.testbed;
        let nodes = testbed.group.nodes();
        let spare = behind_relay(&nodes);
        let (master, relay_port) = match shape {
            Shape::Endpoint => (nodes[0].clone(), Some(spare.port)),
            _ if needs_relay => (spare, Some(nodes[0].port)),
            _ => (nodes[0].clone(), None),
        };
        testbed.start(std::slice::from_ref(&master))?;
        let proxy = relay_port.map(|port| TcpProxy::start(port, master.port)).transpose()?;
        let deployment = Deployment { testbed, shape, nodes, proxy };
        let nodes = &deployment.nodes;
        match shape {
            Shape::Sentinel => {
                testbed.start(&nodes[1..3])?;
                // The sentinels must choose the same successor as a planned failover does.
                execute(&nodes[2], "CONFIG SET replica-priority 0")?;
                testbed.start(deployment.seeds())?;
                deployment.set_down_after(LONG_TIMEOUT)?;
                scenario.wait_until_healthy(nodes)?;
            }
            Shape::Cluster => {
                execute(&master, &format!("CONFIG SET cluster-announce-port {}", nodes[0].port))?;
                testbed.start(&nodes[1..])?;
                create_cluster(scenario, nodes)?;
            }
            Shape::Endpoint => {
                testbed.start(&nodes[1..])?;
                scenario.wait_until_healthy(nodes)?;
            }
        }
        Ok(deployment)
    }

    pub(super) fn proxy(&self) -> &TcpProxy {
        self.proxy.as_ref().expect("the shape or the fault needs a relay")
    }

    /// The only replica that can replace the master.
    fn successor(&self) -> &Node {
        &self.nodes[if self.shape == Shape::Cluster { 3 } else { 1 }]
    }

    /// Whether it is certain that no replica has been promoted yet.
    pub(super) fn is_before_promotion(&self) -> bool {
        has_role(self.successor(), "slave")
    }

    /// The nodes whose addresses the program gets.
    pub(super) fn seeds(&self) -> &[Node] {
        match self.shape {
            Shape::Sentinel => &self.nodes[3..],
            Shape::Cluster => &self.nodes[..3],
            Shape::Endpoint => &[],
        }
    }

    pub(super) fn start_program(&self, scenario: &mut Scenario<'_>) -> Result<()> {
        let seeds = Vec::from_iter(self.seeds().iter().map(address)).join(",");
        let (option, addresses) = match self.shape {
            Shape::Sentinel => ("--sentinel", seeds),
            Shape::Cluster => ("--node", seeds),
            Shape::Endpoint => ("--endpoint", format!("127.0.0.1:{}", self.proxy().port)),
        };
        scenario.start_program(&[[option, &addresses]])
    }

    /// Sets a key, and waits until the master's replicas have it, because the program may read from them.
    pub(super) fn store(&self, scenario: &Scenario<'_>, key: &str, value: &str) -> Result<()> {
        let replicas = if self.shape == Shape::Sentinel { 2 } else { 1 };
        let commands = [format!("SET {key} {value}"), format!("WAIT {replicas} 500")];
        scenario.wait(|| {
            let count = local::request(self.nodes[0].port, &commands.each_ref().map(String::as_str))?;
            let is_complete = count.0 == Frame::Integer(replicas);
            ensure!(is_complete, "the master answers `{}` with `{count}`", commands[1]);
            Ok(())
        })
    }

    /// Lets the nodes replace a master that does not answer. Behind an endpoint, the drill does that itself.
    pub(super) fn allow_failover(&mut self) -> Result<()> {
        match self.shape {
            Shape::Sentinel => self.set_down_after(SHORT_TIMEOUT),
            Shape::Cluster => {
                set_node_timeout(&Vec::from_iter(self.running(&self.nodes).cloned()), SHORT_TIMEOUT)
            }
            Shape::Endpoint => {
                execute(self.successor(), "REPLICAOF NO ONE")?;
                self.proxy().switch_to(self.successor().port);
                self.proxy.as_mut().map_or(Ok(()), TcpProxy::listen)
            }
        }
    }

    fn set_down_after(&self, milliseconds: u32) -> Result<()> {
        // After a split vote, the sentinels wait for twice the failover timeout.
        let command =
            format!("SENTINEL SET {WATCHED} down-after-milliseconds {milliseconds} failover-timeout 5000");
        self.running(self.seeds()).try_for_each(|sentinel| execute(sentinel, &command).map(drop))
    }

    pub(super) fn crash(&mut self, node: &Node) -> Result<()> {
        // The relay goes first, because a client reconnects as soon as the master's connections close.
        if let Some(proxy) = self.proxy.as_mut().filter(|proxy| proxy.master_port() == node.port) {
            proxy.refuse()?;
        }
        Ok(self.testbed.crash(node)?)
    }

    /// Freezes the master until the write of `key` times out. A longer stall would hide a retry, because the
    /// retry's new connection would time out in its handshake.
    pub(super) fn stall_master(&self, key: String) -> Result<()> {
        let pid = self.testbed.freeze(&self.nodes[0])?;
        // A short timeout cannot wait for the drill's next poll, at which the testbed resumes the master too.
        let resume = move || drop(processes::signal(pid, Signal::Continue));
        self.proxy().watch(key, Action::OnTimeout(Box::new(resume)));
        Ok(())
    }

    /// Swaps the roles of the master and its replica, without closing the clients' connections.
    pub(super) fn hand_over(&self, scenario: &Scenario<'_>) -> Result<()> {
        let (master, successor) = (&self.nodes[0], self.successor());
        let (receiver, command) = match self.shape {
            Shape::Sentinel | Shape::Endpoint => {
                (master, format!("FAILOVER TO 127.0.0.1 {}", successor.port))
            }
            Shape::Cluster => (successor, "CLUSTER FAILOVER".into()),
        };
        scenario.wait(|| {
            let reply = ask(receiver, &command)?;
            let no_effect =
                || Problem::Operation(format!("`{command}` has no effect. Its reply is `{reply}`"));
            let is_done = || has_role(successor, "master") && has_role(master, "slave");
            Ok(self.testbed.wait(HANDOVER_LIMIT, || is_done().ok_or_else(no_effect))?)
        })?;
        match self.shape {
            // A sentinel disconnects the clients of a node that it reconfigures. The old master already
            // follows the new one, so this only makes the sentinels announce the change.
            Shape::Sentinel => {
                scenario.wait_for_reply(&self.seeds()[0], &format!("SENTINEL FAILOVER {WATCHED}"), "OK")?;
            }
            Shape::Cluster => {}
            Shape::Endpoint => self.proxy().switch_to(successor.port),
        }
        Ok(())
    }

    fn running<'n>(&self, nodes: &'n [Node]) -> impl Iterator<Item = &'n Node> {
        nodes.iter().filter(|node| self.testbed.group.is_working(node))
    }

    /// The running master to which all sentinels, all cluster nodes, or the endpoint send a client for `key`.
    pub(super) fn master(&self, key: &str) -> Result<&Node> {
        let named_by = |node: &Node| -> Result<String> {
            let reply = match self.shape {
                Shape::Sentinel => {
                    execute(node, &format!("SENTINEL get-master-addr-by-name {WATCHED}"))?.to_string()
                }
                Shape::Cluster => match ask(node, &format!("EXISTS {key}"))?.0 {
                    Frame::Error(error) => error,
                    _ => address(node),
                },
                Shape::Endpoint => self.proxy().master_port().to_string(),
            };
            // An address and a `MOVED` error both end in the port.
            Ok(reply.rsplit([' ', ':']).next().unwrap_or_default().to_owned())
        };
        let informants = if self.shape == Shape::Sentinel { self.seeds() } else { &self.nodes };
        let ports = self.running(informants).map(named_by).collect::<Result<Vec<_>>>()?;
        let is_named = |node: &&Node| ports.iter().all(|port| *port == node.port.to_string());
        let master = self.running(&self.nodes).find(is_named);
        let master = master.context("the nodes do not agree on a running master")?;
        ensure!(info(master, "replication", "role")? == "master", "{} is not a master", master.name);
        Ok(master)
    }

    /// Whether a running node has this key, whatever its role.
    pub(super) fn has_key(&self, key: &str) -> bool {
        // Unlike `EXISTS`, `KEYS` is never redirected.
        let has_key = |node| {
            ask(node, &format!("KEYS {key}")).and_then(Reply::into_list).is_ok_and(|keys| keys == [key])
        };
        self.running(&self.nodes).filter(|node| node.watches.is_none()).any(has_key)
    }
}

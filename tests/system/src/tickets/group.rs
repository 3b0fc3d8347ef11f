//! The processes that sell tickets: three members of `ticket-server`, or a cluster.

use std::path::{Path, PathBuf};
use std::process::Command;

use solution_6::key_slot;
use supervisor::Ports;

use crate::cluster::{as_seen_by, manage};
use crate::process::Process;
use crate::{Cluster, Kind, Server, wait};

/// Nodes that a test can kill and restart. A node is identified by its port.
pub trait Group {
    /// The ports of all nodes.
    fn ports(&self) -> Vec<u16>;

    /// Kills a node, as `kill -9` does.
    fn kill(&mut self, port: u16);

    /// Starts a killed node with the files that it has left, and waits until it replies.
    fn restart(&mut self, port: u16);

    /// Waits until the group can survive the next fault.
    fn wait_until_recovered(&self) {}
}

/// The three members of `ticket-server`, or of a test program with the same command line.
#[derive(Debug)]
pub struct TicketServers {
    program: PathBuf,
    flags: Vec<String>,
    first_port: u16,
    members: Vec<Process>,
    _reserved: Ports,
}

impl TicketServers {
    const MEMBERS: u16 = 3;

    /// Starts the members on free ports, each in a folder of its own. `flags` come first on the command line.
    pub fn start(program: &Path, flags: &[&str]) -> TicketServers {
        // `Ports` reserves a block by binding its first port for UDP, so no member can use that port.
        let mut reserved = Ports::new();
        let block = reserved.take_consecutive(1 + Self::MEMBERS).expect("ports have not run out");
        let mut group = TicketServers {
            program: program.to_owned(),
            flags: flags.iter().map(|flag| (*flag).to_owned()).collect(),
            first_port: block + 1,
            members: Vec::new(),
            _reserved: reserved,
        };
        for port in group.ports() {
            let dir = tempfile::tempdir().expect("a temporary directory");
            group.members.push(Process::spawn(group.command(port, dir.path()), port, dir));
        }
        for member in &mut group.members {
            member.wait_for_answer().expect("the member starts");
        }
        group
    }

    fn index(&self, port: u16) -> usize {
        usize::from(port - self.first_port)
    }

    fn command(&self, port: u16, dir: &Path) -> Command {
        let mut command = Command::new(&self.program);
        command.current_dir(dir).args(&self.flags);
        command.args([&self.index(port).to_string(), "--port", &self.first_port.to_string()]);
        command
    }
}

impl Group for TicketServers {
    fn ports(&self) -> Vec<u16> {
        (self.first_port..self.first_port + Self::MEMBERS).collect()
    }

    fn kill(&mut self, port: u16) {
        let index = self.index(port);
        let member = &mut self.members[index];
        // The other members would go on selling, and so hide that this one has crashed.
        assert_eq!(member.program.status(), None, "member {index} has exited on its own");
        member.kill();
    }

    fn restart(&mut self, port: u16) {
        let index = self.index(port);
        let command = self.command(port, self.members[index].dir.path());
        self.members[index].respawn(command);
        self.members[index].wait_for_answer().expect("the member starts again");
    }
}

/// The shard that holds `tickets`, in a cluster with two more masters, whose votes a failover needs.
#[derive(Debug)]
pub struct Shard {
    cluster: Cluster,
}

impl Shard {
    const MASTERS: usize = 3;

    /// Forms the cluster with `cli`, which is `ha-cli` or `redis-cli`, and gives the shard its replicas.
    pub fn start(kind: Kind, cli: &Path, replicas: usize, flags: &[&str]) -> Shard {
        let mut cluster = Cluster::apart(&[kind; Self::MASTERS], flags);
        manage(cli, &format!("create {}", cluster.addresses()));

        // `create` divides the slots evenly, in order. `add_replicas` serves the first master.
        let owner = usize::from(key_slot(b"tickets").number()) * Self::MASTERS / 16_384;
        cluster.servers.swap(0, owner);
        cluster.add_replicas(1, &vec![kind; replicas], flags);
        Shard { cluster }
    }

    fn server(&mut self, port: u16) -> &mut Server {
        self.cluster.servers.iter_mut().find(|server| server.port() == port).expect("a node has this port")
    }
}

impl Group for Shard {
    fn ports(&self) -> Vec<u16> {
        self.cluster.servers.iter().map(Server::port).collect()
    }

    fn kill(&mut self, port: u16) {
        self.server(port).kill();
    }

    fn restart(&mut self, port: u16) {
        self.server(port).restart();
    }

    /// A former master must first become a replica and synchronise, or nothing could replace its successor.
    fn wait_until_recovered(&self) {
        let servers = &self.cluster.servers;
        let is_linked_replica = |server: &&Server| {
            as_seen_by(server, server).is_some_and(|node| node.is("slave"))
                && server.info("master_link_status") == "up"
        };
        wait::until("all replicas to be linked to their master", || {
            servers.iter().filter(is_linked_replica).count() == servers.len() - Self::MASTERS
        });
        self.cluster.wait_until_up();
    }
}

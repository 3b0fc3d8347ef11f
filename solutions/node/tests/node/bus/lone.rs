//! A member of a cluster, for a test that plays all the others on the bus.

use std::collections::BTreeMap;

use bus::{Kind, Packet};
use core_types::{Epoch, Millis, NodeId};
use node::config::Config;
use node::{ConnId, Peer};

use super::word::{Word, id, pong};
use crate::harness::{Disk, Process};

/// What a node has said on one connection.
pub(crate) struct Said(Vec<Vec<u8>>);

impl Said {
    pub(crate) fn packets(&self) -> Vec<Packet<'_>> {
        self.0.iter().map(|bytes| Packet::parse(bytes).expect("a good packet")).collect()
    }

    /// The epochs that the packets tell of.
    pub(crate) fn epochs(&self) -> Vec<Epoch> {
        self.packets().iter().map(|packet| packet.header.config_epoch).collect()
    }

    pub(crate) fn kinds(&self) -> Vec<Kind> {
        self.packets().iter().map(|packet| packet.kind).collect()
    }
}

impl Process {
    /// A new member at 10.0.0.1, port 7000, with a node timeout of two seconds.
    pub(crate) fn member() -> Process {
        Process::member_on(Disk::default())
    }

    /// The same, with the files that an earlier one has left.
    pub(crate) fn member_on(disk: Disk) -> Process {
        let mut process = Process::loading_member(disk);
        process.resume_disk();
        process
    }

    /// It has read `nodes.conf`, and its data are still to be read: the disk is stopped.
    pub(crate) fn loading_member(disk: Disk) -> Process {
        let lines = "port 7000\ncluster-enabled yes\ncluster-node-timeout 2000\nenable-debug-command yes";
        let config = Config::from_text(lines).expect("a sound configuration");
        let mut process = Process::new(config, disk, 7, Millis(1_700_000_000_000));
        process.stop_disk();
        process.disk_does(0);
        process
    }

    /// The text of `nodes.conf`.
    pub(crate) fn written(&self) -> String {
        self.disk.text("nodes.conf")
    }

    pub(crate) fn ok(&mut self, command: &str) {
        assert_eq!(self.run(command), "+OK\r\n", "{command}");
    }

    pub(crate) fn text(&mut self, command: &str) -> String {
        let said = self.run(command);
        said.split_once("\r\n").map_or_else(String::new, |(_, text)| text.trim_end().to_string())
    }

    pub(crate) fn me(&mut self) -> NodeId {
        self.text("CLUSTER MYID").parse().expect("an id")
    }

    /// What it says of everybody: address, role, master, link and slots.
    pub(crate) fn story(&mut self) -> BTreeMap<NodeId, String> {
        let text = self.text("CLUSTER NODES");
        let lines = text.lines().map(|line| {
            let words: Vec<&str> = line.split(' ').collect();
            let flags = words[2].replace("myself,", "");
            let shown = [&[words[1], &flags, words[3]], &words[7..]].concat().join(" ");
            (words[0].parse().expect("an id"), shown)
        });
        lines.collect()
    }

    pub(crate) fn lines(&mut self, with: &str) -> usize {
        self.text("CLUSTER NODES").lines().filter(|line| line.contains(with)).count()
    }

    pub(crate) fn epoch(&mut self, of: NodeId) -> Epoch {
        let text = self.text("CLUSTER NODES");
        let line = text.lines().find(|line| line.starts_with(of.as_str())).expect("a member");
        Epoch(line.split(' ').nth(6).and_then(|word| word.parse().ok()).expect("an epoch"))
    }

    /// Everything that it has connected to.
    pub(crate) fn connects(&self) -> Vec<String> {
        self.opened.iter().map(|(_, to)| to.to_string()).collect()
    }

    /// The last connection that it has opened to this address.
    pub(crate) fn connected_to(&self, address: &str) -> ConnId {
        let found = self.opened.iter().rfind(|(_, to)| to.to_string() == address);
        found.unwrap_or_else(|| panic!("nothing was opened to {address}: {:?}", self.opened)).0
    }

    /// Another node connects to the bus port.
    pub(crate) fn called_from(&mut self, ip: &str) -> ConnId {
        let peer = Peer { addr: format!("{ip}:50000"), local_addr: "10.0.0.1:17000".into(), loopback: false };
        let conn = self.node.accept_bus(self.now, peer);
        self.work();
        conn
    }

    pub(crate) fn hear(&mut self, conn: ConnId, word: &Word) {
        self.hear_bytes(conn, &word.bytes());
    }

    /// A member sends a packet on the connection that this node has opened to it.
    pub(crate) fn hear_from(&mut self, member: NodeId, word: &Word) {
        let link = self.link(member);
        self.hear(link, word);
    }

    pub(crate) fn hear_bytes(&mut self, conn: ConnId, bytes: &[u8]) {
        self.node.receive(self.now, conn, bytes);
        self.work();
        assert_eq!(self.exit, None, "no packet ends a node");
    }

    /// What it has said on a connection of the bus since the last time.
    pub(crate) fn said(&mut self, conn: ConnId) -> Said {
        let mut bytes = self.node.pending(conn).to_vec();
        self.node.sent(self.now, conn, bytes.len());
        let mut packets = Vec::new();
        while !bytes.is_empty() {
            let length = u32::from_be_bytes([bytes[4], bytes[5], bytes[6], bytes[7]]) as usize;
            packets.push(bytes.drain(..length).collect());
        }
        Said(packets)
    }

    /// The same, on the connection that it has opened to a member.
    pub(crate) fn said_to(&mut self, member: NodeId) -> Said {
        let link = self.link(member);
        self.said(link)
    }

    /// Makes this one a member, as an operator would, and its epoch another than ours.
    pub(crate) fn befriend(&mut self, number: u64, ip: &str) -> NodeId {
        self.ok(&format!("CLUSTER MEET {ip} 7000 17001"));
        self.pass(100);
        let link = self.connected_to(&format!("{ip}:17001"));
        self.hear(link, &pong(id(number)));
        self.said(link);
        id(number)
    }

    /// One of the last connections to other nodes that it has opened and not closed.
    pub(crate) fn any_link(&mut self, back: usize) -> Option<ConnId> {
        let to_the_bus = self.opened.clone().into_iter().rev().filter(|(_, to)| to.port / 1000 == 17);
        to_the_bus.map(|(conn, _)| conn).filter(|conn| !self.closed(*conn)).nth(back)
    }

    /// The connection by which it talks to a member.
    pub(crate) fn link(&mut self, member: NodeId) -> ConnId {
        let story = self.story();
        let address = story[&member].split(' ').next().unwrap_or_default();
        let (ip, ports) = address.rsplit_once(':').expect("an address");
        let bus_port =
            ports.split_once('@').map_or(ports, |(_, port)| port).split(',').next().unwrap_or_default();
        self.connected_to(&format!("{ip}:{bus_port}"))
    }
}

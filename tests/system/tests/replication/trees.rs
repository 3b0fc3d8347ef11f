//! A replication tree of five servers, which mixes ours and Redis at every level, under a series of faults.
//!
//! ```text
//!            top                 left is at the end of the second step:
//!           /   \                   top
//!       middle   side              /   \
//!       /    \                  left   side
//!    left    right               |
//!                              right
//! ```
//!
//! The same steps run concurrently on five Redis servers. After each step the counts of full and partial
//! syncs must match, and without load all data and offsets must be equal.

use std::assert_matches;
use std::collections::BTreeMap;

use system::load::{Load, grow};
use system::topology::{QUIET, Syncs, all_online, cut_off, follow, follow_by_cable, settle, together};
use system::{Kind, LinkProxy, Server, has_redis, wait};

use Kind::{Ours, Redis};

/// The kinds of top, middle, side, left and right. Together the edges cover every combination.
const OURS_ON_TOP: [Kind; 5] = [Ours, Redis, Ours, Ours, Redis];
const REDIS_ON_TOP: [Kind; 5] = [Redis, Ours, Redis, Redis, Ours];
const ALL_REDIS: [Kind; 5] = [Redis; 5];

/// Large enough for anything that is written while a cable is cut for a short time.
const BACKLOG: [&str; 2] = ["--repl-backlog-size", "64mb"];

/// For each step, its name and each server's sync counts.
type History = Vec<(&'static str, BTreeMap<&'static str, Syncs>)>;

struct Tree {
    servers: BTreeMap<&'static str, Server>,
    cables: BTreeMap<&'static str, LinkProxy>,
    history: History,
}

impl Tree {
    fn start(kinds: [Kind; 5]) -> Tree {
        let flags = [&QUIET[..], &BACKLOG].concat();
        let names = ["top", "middle", "side", "left", "right"];
        let servers = names.into_iter().zip(kinds).map(|(name, kind)| (name, Server::start(kind, &flags)));
        Tree { servers: servers.collect(), cables: BTreeMap::new(), history: History::new() }
    }

    fn attach(&mut self, child: &'static str, parent: &str) {
        let link_proxy = follow_by_cable(&self.servers[child], &self.servers[parent]);
        self.cables.insert(child, link_proxy);
    }

    /// Disconnects a node for twenty batches of writes.
    fn interrupt(&self, name: &str, load: &Load) {
        let (server, link_proxy) = (&self.servers[name], &self.cables[name]);
        cut_off(server, link_proxy);
        load.wait_for_more();
        link_proxy.repair();
        server.wait_for_link();
    }

    /// Records the sync counts once all replicas are online. A node with a new replication ID disconnects its
    /// replicas, and they need time to return.
    fn note(&mut self, step: &'static str) {
        for (name, server) in &self.servers {
            let mut client = server.client();
            wait::until(&format!("the replicas of {name} to be online"), || all_online(&mut client));
        }
        let counts = self.servers.iter().map(|(name, server)| (*name, Syncs::of(server))).collect();
        self.history.push((step, counts));
    }

    fn rest(&self) {
        settle(&self.servers.values().collect::<Vec<_>>());
    }
}

fn run_faults(kinds: &[Kind; 5]) -> History {
    let mut tree = Tree::start(*kinds);
    let load = Load::start(&tree.servers["top"], 1);
    for (child, parent) in [("middle", "top"), ("side", "top"), ("left", "middle"), ("right", "middle")] {
        tree.attach(child, parent);
    }
    tree.note("planted");

    // The subtree below is unaffected.
    tree.interrupt("middle", &load);
    tree.note("the middle was cut off");
    tree.interrupt("right", &load);
    tree.note("a leaf was cut off");
    // Data in flight is lost when a cable is stalled and then cut.
    tree.cables["side"].pinch();
    load.wait_for_more();
    tree.interrupt("side", &load);
    tree.note("a node lost what was under way");

    let mut middle = tree.servers.remove("middle").expect("it is there");
    middle.kill();
    load.wait_for_more();
    tree.attach("left", "top");
    // `right` may have received more from `middle` than `left` did, and would then need a full sync.
    catch_up(&tree.servers["left"], &tree.servers["right"]);
    tree.attach("right", "left");
    tree.note("the middle was killed, its subtree has new parents");

    load.stop();
    tree.rest();
    let right = &tree.servers["right"];
    right.ok("REPLICAOF NO ONE");
    tree.attach("left", "right");
    tree.attach("top", "right");
    // The new replication ID reaches all nodes, including the one that still follows the old top.
    tree.rest();
    tree.note("a leaf was promoted");

    let load = Load::start(&tree.servers["right"], 2);
    tree.interrupt("top", &load);
    tree.note("the old top was cut off");
    load.stop();
    tree.rest();

    // During this outage, more is written than the backlog holds.
    let right = &tree.servers["right"];
    cut_off(&tree.servers["top"], &tree.cables["top"]);
    right.run("CONFIG SET repl-backlog-size 16384");
    grow(right, 4 << 20);
    tree.cables["top"].repair();
    tree.rest();
    tree.note("the old top was cut off for too long");

    let keys = tree.servers["right"].run("DBSIZE");
    assert_matches!(keys, core_types::Frame::Integer(10..), "there are data to compare");
    tree.history
}

/// Waits until `left` has caught up with `right`, whose link is down.
fn catch_up(left: &Server, right: &Server) {
    let offset = |server: &Server| server.client().number("slave_repl_offset");
    let there = offset(right);
    wait::until("left to be as far as right", || offset(left) >= there);
}

#[test]
fn a_mixed_tree_needs_the_same_syncs_as_a_redis_tree() {
    if !has_redis() {
        return;
    }
    let trees = [ALL_REDIS, OURS_ON_TOP, REDIS_ON_TOP];
    let histories = together(trees, run_faults);
    let [redis, mixed @ ..] = histories.as_slice() else { unreachable!("three trees") };
    for (kinds, history) in trees[1..].iter().zip(mixed) {
        for (theirs, ours) in redis.iter().zip(history) {
            assert_eq!(theirs, ours, "all Redis on the left, on the right {kinds:?}");
        }
    }
}

#[test]
fn chained_replicas_forward_the_stream_unchanged() {
    if !has_redis() {
        return;
    }
    together([[Ours, Redis, Ours, Redis], [Redis, Ours, Redis, Ours]], |kinds| {
        let chain: Vec<Server> = kinds.iter().map(|kind| Server::start(*kind, &QUIET)).collect();
        for [master, replica] in chain.array_windows() {
            follow(replica, master.port());
            replica.wait_for_link();
        }
        let load = Load::start(&chain[0], 3);
        load.wait_for_more();
        load.stop();
        settle(&chain.iter().collect::<Vec<_>>());
        // `WAIT` puts a `REPLCONF GETACK` into the stream, which also travels down the whole chain.
        let mut client = chain[0].client();
        client.run("SET last word");
        assert_eq!(client.run("WAIT 1 0"), core_types::Frame::Integer(1));
        settle(&chain.iter().collect::<Vec<_>>());
    });
}

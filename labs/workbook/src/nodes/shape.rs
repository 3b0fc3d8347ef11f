//! The nodes and their replication topology. `cluster up` stores this plan until `cluster down`.

use std::fs;
use std::path::PathBuf;

use anyhow::{Context, Result, bail, ensure};
use clap::{ArgGroup, Args, ValueEnum};
use serde::{Deserialize, Serialize};
use terminal::say;

use super::riddle::Riddle;
use super::without::{self, Without};
use super::{mine, nodes_folder, programs};
use crate::repo::{self, Repo};

/// A node and how it is started.
#[derive(Clone, PartialEq, Eq, Default, Debug)]
pub(crate) struct Node {
    pub(crate) name: String,
    /// The offset of this node's port from the first node's port.
    pub(crate) number: u16,
    pub(crate) port: u16,
    /// For a replica, the port of its master.
    pub(crate) replica_of: Option<u16>,
    /// For a sentinel, the port of the master that it monitors.
    pub(crate) watches: Option<u16>,
    pub(crate) in_cluster: bool,
    /// Whether the node is a real `redis-server`.
    pub(crate) is_redis: bool,
    /// The labs for which the node runs the learner's code.
    pub(crate) mine: Vec<u32>,
    /// The promise that the node breaks. A riddle sets this for all nodes, so that they look alike.
    pub(crate) without: Option<Without>,
    /// Whether the node runs the ordinary build, which has neither the learner's code nor known mistakes.
    pub(crate) is_plain: bool,
    /// For a server in a scratch folder, the name of its program. It is empty once the process has exited.
    pub(crate) process_name: Option<String>,
}

impl Node {
    /// The names of the known mistakes that the node makes.
    pub(crate) fn mistakes(&self, repo: &Repo) -> Result<Vec<String>> {
        let Some(without) = &self.without else { return Ok(Vec::new()) };
        let missing = without.load(repo)?;
        let only = if matches!(without, Without::Riddle(_)) { missing.nodes() } else { Vec::new() };
        let is_affected = only.is_empty() || only.contains(&self.number);
        Ok(if is_affected { missing.mistakes().to_vec() } else { Vec::new() })
    }

    /// The program's label: `redis-server`, `ha-server`, or `ha-server, your labs 7, 9`.
    pub(crate) fn program(&self) -> String {
        if let Some(name) = &self.process_name {
            return name.clone();
        }
        match (self.is_redis, &self.mine[..]) {
            (true, _) => "redis-server".to_string(),
            (false, []) => "ha-server".to_string(),
            (false, [lab]) => format!("ha-server, your lab {lab}"),
            (false, labs) => {
                let range = |run: &[u32]| match run {
                    [first, _, .., last] => format!("{first} to {last}"),
                    _ => listed(run, ", "),
                };
                let ranges: Vec<String> = labs.chunk_by(|one, next| one + 1 == *next).map(range).collect();
                format!("ha-server, your labs {}", ranges.join(", "))
            }
        }
    }

    /// The node's client port and, in a cluster, its bus port.
    pub(crate) fn ports(&self) -> Vec<u16> {
        let bus = self.in_cluster.then_some(self.port + BUS_PORT_OFFSET);
        [self.port].into_iter().chain(bus).collect()
    }
}

fn listed(numbers: &[impl ToString], between: &str) -> String {
    numbers.iter().map(ToString::to_string).collect::<Vec<_>>().join(between)
}

/// The default port of the first node. The others use the following ports.
pub(super) const FIRST_PORT: u16 = 7000;

/// The offset of the cluster bus port from the client port.
pub(super) const BUS_PORT_OFFSET: u16 = 10_000;

/// Parses the first node's port. It must leave room for the other nodes and their bus ports.
pub(crate) fn first_port(text: &str) -> Result<u16> {
    let last = u16::MAX - BUS_PORT_OFFSET - Shape::Cluster.members();
    let port = text.parse().ok().filter(|port| (1..=last).contains(port));
    port.with_context(|| format!("the first node's port is a number from 1 to {last}"))
}

/// The initial topology.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug, ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Shape {
    /// A master and a replica
    #[default]
    Pair,
    /// A master and four replicas
    Star,
    /// A master with two replicas, the first of which has two replicas of its own
    Tree,
    /// A master, its replica, the replica's replica, and so on: five in a row
    Chain,
    /// A master and two replicas, watched by three sentinels
    Sentinel,
    /// Like `sentinel`, plus a third replica that replicates from the first
    SentinelTree,
    /// A cluster of three masters with a replica each
    Cluster,
}

impl Shape {
    /// The shape that a chapter is about.
    pub(crate) fn of_chapter(chapter: u32) -> Shape {
        match chapter {
            0..=2 => Shape::Pair,
            3 => Shape::Tree,
            4 | 5 => Shape::Sentinel,
            _ => Shape::Cluster,
        }
    }

    /// Whether these nodes run this chapter's code. All shapes run chapters 0 to 3, but sentinels run no
    /// cluster code, and clusters no sentinel code.
    pub(crate) fn runs(self, chapter: u32) -> bool {
        match Shape::of_chapter(chapter) {
            Shape::Sentinel => self.sentinels() > 0,
            Shape::Cluster => self == Shape::Cluster,
            _ => true,
        }
    }

    /// A shape that runs the highest of these labs: the `preferred` one, if possible.
    fn of_labs(labs: &[u32], preferred: Option<Shape>) -> Option<Shape> {
        let Some(&highest) = labs.iter().max() else { return preferred };
        Some(preferred.filter(|shape| shape.runs(highest)).unwrap_or(Shape::of_chapter(highest)))
    }

    /// For each replica, the number of its master. The top-level master is number 0.
    fn masters(self) -> &'static [u16] {
        match self {
            Shape::Pair => &[0],
            Shape::Star => &[0, 0, 0, 0],
            Shape::Tree => &[0, 0, 1, 1],
            Shape::Chain => &[0, 1, 2, 3],
            Shape::Sentinel => &[0, 0],
            Shape::SentinelTree => &[0, 0, 1],
            // Roles are assigned when the cluster is created.
            Shape::Cluster => &[],
        }
    }

    fn sentinels(self) -> u16 {
        if matches!(self, Shape::Sentinel | Shape::SentinelTree) { 3 } else { 0 }
    }

    fn members(self) -> u16 {
        if self == Shape::Cluster { 6 } else { 0 }
    }

    pub(crate) fn label(self) -> &'static str {
        match self {
            Shape::Pair => "pair",
            Shape::Star => "star",
            Shape::Tree => "tree",
            Shape::Chain => "chain",
            Shape::Sentinel => "sentinel group",
            Shape::SentinelTree => "sentinel group with a relay",
            Shape::Cluster => "cluster of six",
        }
    }
}

/// The options of `cluster up`.
#[derive(Args, Clone, Default, Debug)]
#[command(group(ArgGroup::new("changes").args(["mine", "promise"]).multiple(true)))]
pub(crate) struct UpOptions {
    /// The nodes and their replication topology
    #[arg(long, value_enum)]
    shape: Option<Shape>,
    /// Make every other node a real redis-server, beginning with the first replica
    #[arg(long)]
    with_redis: bool,
    /// Run your code for these labs, such as 1,2 (default: all); unwritten exercises use the reference
    #[arg(long, num_args = 0..=1, value_delimiter = ',', value_name = "LABS", value_parser = crate::name::lab)]
    mine: Option<Vec<u32>>,
    /// Remove one of the book's promises, such as "a majority of all"
    #[arg(long = "without")]
    promise: Option<String>,
    /// The result of looking up `promise`.
    #[arg(skip)]
    without: Option<Without>,
    /// Apply --mine and --without only to these nodes, such as 1,3; the others run the reference
    #[arg(long, value_delimiter = ',', value_name = "NODES", requires = "changes")]
    nodes: Vec<String>,
    /// The port of the first node (default: 7000); the others use the following ports
    #[arg(long, value_parser = first_port)]
    port: Option<u16>,
}

impl UpOptions {
    pub(crate) fn for_riddle(riddle: Riddle, port: Option<u16>) -> UpOptions {
        let shape = Some(Shape::of_chapter(riddle.chapter));
        UpOptions { shape, without: Some(Without::Riddle(riddle)), port, ..UpOptions::default() }
    }

    /// Fills in what the user left unspecified: the labs of a bare `--mine`, the promise, the shape and the
    /// nodes. `preferred` is the shape to use if no option needs another.
    pub(crate) fn resolved(&self, repo: &Repo, preferred: Option<Shape>) -> Result<UpOptions> {
        let mut options = self.clone();
        if let Some(labs) = options.mine.as_mut().filter(|labs| labs.is_empty()) {
            *labs = mine::begun(repo)?;
            if labs.is_empty() {
                say!("  Nothing is written yet: the nodes run the reference.");
            }
        }
        let labs = options.mine.as_deref().unwrap_or_default();
        programs::require_layers(repo, labs)?;
        if let Some(name) = &self.promise {
            let missing = without::find(repo, name, self.shape, labs)?;
            options.shape.get_or_insert(Shape::of_chapter(missing.chapter));
            options.without = Some(Without::Promise { chapter: missing.chapter, name: missing.name() });
            if options.nodes.is_empty() {
                options.nodes = missing.nodes().iter().map(u16::to_string).collect();
            }
        }
        options.shape = options.shape.or(Shape::of_labs(labs, preferred));
        let shape = options.shape.unwrap_or_default();
        for &lab in labs.iter().filter(|lab| !shape.runs(**lab)) {
            let needed = if Shape::Sentinel.runs(lab) { "sentinel" } else { "cluster" };
            say!("  Your code for lab {lab} does not run in a {}: it needs --shape {needed}.", shape.label());
        }
        Ok(options)
    }
}

/// The nodes that `cluster up` was asked to run.
#[derive(Clone, PartialEq, Eq, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Plan {
    pub(crate) shape: Shape,
    pub(crate) with_redis: bool,
    /// The number of the one node that is a real redis-server in `drill all`.
    pub(crate) redis_node: Option<u16>,
    /// The labs for which the nodes run the learner's code.
    pub(crate) mine: Vec<u32>,
    /// The promise that is removed.
    pub(crate) without: Option<Without>,
    /// The numbers of the nodes to which `mine` and `without` apply. Empty means all of our nodes.
    pub(crate) mine_in: Vec<u16>,
    /// The node numbers on each side of the partition. Empty if there is no partition.
    pub(crate) partition: Vec<Vec<u16>>,
    /// The first node's port.
    pub(crate) port: u16,
}

impl Default for Plan {
    fn default() -> Plan {
        Plan {
            shape: Shape::default(),
            with_redis: false,
            redis_node: None,
            mine: Vec::new(),
            without: None,
            mine_in: Vec::new(),
            partition: Vec::new(),
            port: FIRST_PORT,
        }
    }
}

impl Plan {
    /// The plan for these options when no nodes are running.
    pub(crate) fn of(options: &UpOptions) -> Result<Plan> {
        let mut mine = options.mine.clone().unwrap_or_default();
        mine.sort_unstable();
        mine.dedup();
        let mut plan = Plan {
            shape: options.shape.unwrap_or_default(),
            with_redis: options.with_redis,
            mine,
            without: options.without.clone(),
            port: options.port.unwrap_or(FIRST_PORT),
            ..Plan::default()
        };
        let mut chosen = Vec::new();
        for name in &options.nodes {
            let node = plan.find(name)?;
            ensure!(!node.is_redis, "{} is a real redis-server: its code cannot be changed", node.name);
            chosen.push(node.number);
        }
        chosen.sort_unstable();
        chosen.dedup();
        plan.mine_in = chosen;
        Ok(plan)
    }

    /// Returns the `running` plan if the options are absent or match it, and fails otherwise.
    pub(crate) fn beside(options: &UpOptions, running: Plan) -> Result<Plan> {
        let here = options.port.unwrap_or(running.port) == running.port;
        let has_no_options = options.shape.is_none() && !options.with_redis && options.mine.is_none();
        let same = || {
            let requested = Plan::of(options)?;
            let (partition, port) = (running.partition.clone(), running.port);
            anyhow::Ok(Plan { partition, port, ..requested } == running)
        };
        if here && (has_no_options || same()?) {
            return Ok(running);
        }
        bail!(
            "{} is running. Stop it first: cargo workbook cluster down\n       \
             (`cargo workbook cluster up` without options restarts the nodes that are down)",
            running.describe()
        )
    }

    /// A description such as "a tree with redis-server".
    pub(crate) fn describe(&self) -> String {
        let mut text = format!("a {}", self.shape.label());
        if self.with_redis || self.redis_node.is_some() {
            text += " with redis-server";
        }
        if !self.mine.is_empty() {
            text += &format!(" with your code for lab {}", listed(&self.mine, ", "));
        }
        if let Some(without) = &self.without {
            text += &format!(" {}", without.describe());
        }
        if !self.mine_in.is_empty() {
            text += &format!(" in node {}", listed(&self.mine_in, ", "));
        }
        if self.port != FIRST_PORT {
            text += &format!(" on port {}", self.port);
        }
        text
    }

    /// The command that starts these nodes.
    pub(crate) fn command(&self) -> String {
        let mut text = match &self.without {
            Some(Without::Riddle(riddle)) => riddle.command(),
            _ => {
                let shape = self.shape.to_possible_value().expect("no shape is hidden");
                format!("cargo workbook cluster up --shape {}", shape.get_name())
            }
        };
        if let Some(Without::Promise { name, .. }) = &self.without {
            text += &format!(" --without \"{name}\"");
        }
        let options = [
            (self.with_redis, " --with-redis".to_owned()),
            (!self.mine.is_empty(), format!(" --mine {}", listed(&self.mine, ","))),
            (!self.mine_in.is_empty(), format!(" --nodes {}", listed(&self.mine_in, ","))),
            (self.port != FIRST_PORT, format!(" --port {}", self.port)),
        ];
        text.extend(options.into_iter().filter_map(|(is_needed, option)| is_needed.then_some(option)));
        text
    }

    /// Finds a node by name, number or port. The error lists the nodes.
    pub(crate) fn find(&self, name: &str) -> Result<Node> {
        let nodes = self.nodes();
        // No cluster node is named "master", but the first one starts as a master.
        let number = if name == "master" { Some(0) } else { name.parse().ok() };
        let is_it =
            |node: &&Node| node.name == name || number == Some(node.number) || number == Some(node.port);
        nodes.iter().find(is_it).cloned().with_context(|| {
            let names: Vec<_> = nodes.iter().map(|node| node.name.as_str()).collect();
            format!("there is no node \"{name}\". The nodes are: {}", names.join(", "))
        })
    }

    /// The nodes, each listed after its master.
    pub(crate) fn nodes(&self) -> Vec<Node> {
        let masters = self.shape.masters();
        let name = |number: u16| match number {
            0 => "master".to_string(),
            _ if masters.len() == 1 => "replica".to_string(),
            _ => format!("replica-{number}"),
        };
        let node = |number: u16, name: String, replica_of, watches| {
            let is_redis = (self.with_redis && number % 2 == 1) || self.redis_node == Some(number);
            let is_mine = !is_redis && (self.mine_in.is_empty() || self.mine_in.contains(&number));
            Node {
                name,
                number,
                port: self.port + number,
                replica_of,
                watches,
                in_cluster: self.shape == Shape::Cluster,
                is_redis,
                mine: if is_mine { self.mine.clone() } else { Vec::new() },
                without: self.without.clone().filter(|_| is_mine),
                // All our nodes share the build with the known mistakes, unless that build has the learner's
                // code.
                is_plain: if self.mine.is_empty() { is_redis || self.without.is_none() } else { !is_mine },
                process_name: None,
            }
        };
        if self.shape == Shape::Cluster {
            let member = |number| node(number, format!("node-{number}"), None, None);
            return (0..self.shape.members()).map(member).collect();
        }
        let mut nodes = vec![node(0, name(0), None, None)];
        for (master, number) in masters.iter().zip(1..) {
            nodes.push(node(number, name(number), Some(self.port + master), None));
        }
        for sentinel in 1..=self.shape.sentinels() {
            nodes.push(node(nodes.len() as u16, format!("sentinel-{sentinel}"), None, Some(self.port)));
        }
        nodes
    }

    /// The plan of the last `up`, unless `down` has deleted it.
    pub(crate) fn load(repo: &Repo) -> Option<Plan> {
        toml::from_str(&fs::read_to_string(path(repo)).ok()?).ok()
    }

    pub(crate) fn save(&self, repo: &Repo) -> Result<()> {
        let text = toml::to_string(self).context("cannot save the shape")?;
        Ok(repo::write(&path(repo), &text)?)
    }

    pub(crate) fn forget(repo: &Repo) {
        let _ = fs::remove_file(path(repo));
    }
}

fn path(repo: &Repo) -> PathBuf {
    nodes_folder(repo).join("shape.toml")
}

#[cfg(test)]
mod tests {
    use clap::{Command, FromArgMatches};

    use super::*;

    fn options(shape: Option<Shape>, with_redis: bool) -> UpOptions {
        UpOptions { shape, with_redis, ..UpOptions::default() }
    }

    fn plan(shape: Shape, with_redis: bool) -> Plan {
        Plan::of(&options(Some(shape), with_redis)).expect("it can be had")
    }

    #[test]
    fn each_replica_is_listed_after_its_master() {
        for shape in Shape::value_variants() {
            let nodes = Plan { shape: *shape, ..Plan::default() }.nodes();
            assert_eq!(nodes[0].replica_of, None);
            if nodes[0].in_cluster {
                continue;
            }
            for (index, node) in nodes.iter().enumerate().skip(1).filter(|(_, node)| node.watches.is_none()) {
                let master = node.replica_of.expect("a replica");
                assert!(nodes[..index].iter().any(|other| other.port == master), "{node:?}");
            }
        }
    }

    #[test]
    fn real_redis_and_our_nodes_alternate() {
        let nodes = plan(Shape::Chain, true).nodes();
        let kinds: Vec<bool> = nodes.iter().map(|node| node.is_redis).collect();
        assert_eq!(kinds, [false, true, false, true, false]);
    }

    #[test]
    fn sentinels_are_listed_last_and_monitor_the_master() {
        let nodes = plan(Shape::Sentinel, true).nodes();
        let names: Vec<&str> = nodes.iter().map(|node| node.name.as_str()).collect();
        assert_eq!(names, ["master", "replica-1", "replica-2", "sentinel-1", "sentinel-2", "sentinel-3"]);
        assert!(nodes[3..].iter().all(|node| node.watches == Some(nodes[0].port)));
        assert!(nodes.iter().zip(0..).all(|(node, number)| node.number == number));
    }

    #[test]
    fn cluster_members_start_without_a_master() {
        let nodes = plan(Shape::Cluster, true).nodes();
        assert_eq!(nodes.len(), 6);
        assert!(
            nodes.iter().all(|node| node.in_cluster && node.replica_of.is_none() && node.watches.is_none())
        );
        assert_eq!(nodes.iter().filter(|node| node.is_redis).count(), 3);
    }

    #[test]
    fn the_learners_code_runs_only_in_the_selected_nodes() {
        let options = |nodes: &[&str], with_redis| UpOptions {
            mine: Some(vec![9, 7, 9]),
            nodes: nodes.iter().map(|name| name.to_string()).collect(),
            ..options(Some(Shape::Cluster), with_redis)
        };
        let programs = |nodes: &[&str], with_redis| {
            let plan = Plan::of(&options(nodes, with_redis)).expect("it can be had");
            plan.nodes().iter().map(Node::program).collect::<Vec<_>>()
        };
        let [yours, ours, real] = ["ha-server, your labs 7, 9", "ha-server", "redis-server"];
        assert_eq!(programs(&[], false), [yours; 6]);
        assert_eq!(programs(&["3", "node-1"], false), [ours, yours, ours, yours, ours, ours]);
        assert_eq!(programs(&[], true), [yours, real, yours, real, yours, real]);
        assert_eq!(programs(&["4"], true), [ours, real, ours, real, yours, real]);
        assert!(
            Plan::of(&options(&["1"], true)).expect_err("a real one").to_string().contains("redis-server")
        );
        assert!(Plan::of(&options(&["6"], false)).expect_err("there are six").to_string().contains("node-5"));
        // A stored plan loads unchanged, and still matches the options that created it.
        let some = Plan::of(&options(&["1", "3"], false)).expect("it can be had");
        assert_eq!(toml::from_str::<Plan>(&toml::to_string(&some).expect("text")).unwrap(), some.clone());
        assert_eq!(Plan::beside(&options(&["3", "1"], false), some.clone()).unwrap(), some.clone());
        assert!(Plan::beside(&options(&["1"], false), some).is_err());
    }

    #[test]
    fn the_default_topology_depends_on_the_highest_lab() {
        let repo = Repo::find().expect("the repository");
        let shape = |line: &str, preferred| {
            let matches = UpOptions::augment_args(Command::new("up")).get_matches_from(line.split(' '));
            let options = UpOptions::from_arg_matches(&matches).expect("valid options");
            Plan::of(&options.resolved(&repo, preferred).expect("labs with layers")).expect("a plan").shape
        };
        assert_eq!(shape("up", None), Shape::Pair);
        assert_eq!(shape("up --mine 1,2", None), Shape::Pair);
        assert_eq!(shape("up --mine 3", None), Shape::Tree);
        assert_eq!(shape("up --mine 7,9", None), Shape::Cluster);
        assert_eq!(shape("up --mine 5 --mine 2", None), Shape::Sentinel);
        assert_eq!(shape("up --mine 9 --shape star", None), Shape::Star);
        assert_eq!(shape("up --mine --shape chain", None), Shape::Chain);
        assert_eq!(shape("start --mine 1", Some(Shape::Cluster)), Shape::Cluster);
        assert_eq!(shape("start --mine 5", Some(Shape::Cluster)), Shape::Sentinel);
    }

    #[test]
    fn a_plan_prints_the_command_that_creates_it() {
        for line in
            ["up --shape cluster", "up --shape sentinel-tree --with-redis --mine 4,5 --nodes 0,4 --port 7100"]
        {
            let matches = UpOptions::augment_args(Command::new("up")).get_matches_from(line.split(' '));
            let plan = Plan::of(&UpOptions::from_arg_matches(&matches).unwrap()).unwrap();
            assert_eq!(plan.command(), format!("cargo workbook cluster {line}"));
        }
    }

    #[test]
    fn ports_are_numbered_from_the_first_node() {
        let at = |port| UpOptions { port, ..options(Some(Shape::Sentinel), false) };
        let plan = Plan::of(&at(Some(7100))).expect("it can be had");
        let nodes = plan.nodes();
        assert!(nodes.iter().zip(7100..).all(|(node, port)| node.port == port), "{nodes:?}");
        assert!(nodes[1..3].iter().all(|node| node.replica_of == Some(7100)));
        assert!(nodes[3..].iter().all(|node| node.watches == Some(7100)));
        assert_eq!(plan.find("1").unwrap().port, 7101);
        assert_eq!(plan.find("7101").unwrap().number, 1);
        let cluster = Plan { shape: Shape::Cluster, ..plan.clone() };
        assert_eq!(cluster.find("master").unwrap().name, "node-0");
        // The stored port is used if `--port` is not repeated.
        assert_eq!(Plan::beside(&at(None), plan.clone()).unwrap(), plan.clone());
        assert!(
            Plan::beside(&at(Some(7200)), plan)
                .is_err_and(|error| error.to_string().contains("on port 7100"))
        );
        // Plans stored by earlier releases have no port.
        let stored = "shape = \"pair\"\nwith_redis = false\nmine = []\n";
        assert_eq!(toml::from_str::<Plan>(stored).unwrap().port, 7000);
        assert_eq!((first_port("7100").ok(), first_port("60000").ok()), (Some(7100), None));
    }

    #[test]
    fn changing_the_topology_of_running_nodes_is_refused() {
        let tree = plan(Shape::Tree, false);
        assert_eq!(Plan::beside(&options(None, false), tree.clone()).unwrap(), tree.clone());
        assert_eq!(Plan::beside(&options(Some(Shape::Tree), false), tree.clone()).unwrap(), tree.clone());
        let cut = Plan { partition: vec![vec![0], vec![1]], ..tree.clone() };
        assert_eq!(Plan::beside(&options(Some(Shape::Tree), false), cut.clone()).unwrap(), cut);
        for other in [options(Some(Shape::Star), false), options(Some(Shape::Tree), true)] {
            let error = Plan::beside(&other, tree.clone()).expect_err("it is another").to_string();
            assert!(error.contains("cluster down"), "{error}");
        }
    }

    #[test]
    fn a_nodes_label_names_the_learners_labs() {
        let label = |mine: &[u32]| Plan { mine: mine.to_vec(), ..Plan::default() }.nodes()[0].program();
        assert_eq!(label(&[5]), "ha-server, your lab 5");
        assert_eq!(label(&[0, 1, 2, 4, 5, 11]), "ha-server, your labs 0 to 2, 4, 5, 11");
    }
}

//! The options of `cluster up`, and the plan that they ask for.

use anyhow::{Result, bail, ensure};
use clap::{ArgGroup, Args};
use repository::Repo;
use terminal::say;

use crate::programs::{self, mine};
use crate::topology::riddle::Riddle;
use crate::topology::without::{self, Without};
use crate::topology::{FIRST_PORT, Plan, Shape, first_port};

/// The options of `cluster up`.
#[derive(Args, Clone, Default, Debug)]
#[command(group(ArgGroup::new("changes").args(["mine", "promise"]).multiple(true)))]
pub struct UpOptions {
    /// The nodes and their replication topology
    #[arg(long, value_enum)]
    shape: Option<Shape>,
    /// Make every other node a real redis-server (or valkey-server), beginning with the first replica
    #[arg(long)]
    with_redis: bool,
    /// Run your code for these labs, such as 1,2 (default: all); unwritten exercises use the reference
    #[arg(long, num_args = 0..=1, value_delimiter = ',', value_name = "LABS", value_parser = repository::parse_lab)]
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
}

#[cfg(test)]
mod tests {
    use clap::{Command, FromArgMatches};

    use super::*;
    use crate::topology::Node;

    fn options(shape: Option<Shape>, with_redis: bool) -> UpOptions {
        UpOptions { shape, with_redis, ..UpOptions::default() }
    }

    fn plan(shape: Shape, with_redis: bool) -> Plan {
        Plan::of(&options(Some(shape), with_redis)).expect("it can be had")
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
}

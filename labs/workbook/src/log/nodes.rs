//! Tells the nodes in the logs apart, and names them.
//!
//! One stream can hold several nodes, and one node has a new process after each restart. So a process belongs
//! to an earlier node of its stream only if it logs a start, after that node's last line, and on the same
//! port.

use std::collections::BTreeMap;

use super::line::Role;
use super::line_prefixes::file_stem;
use super::messages::Kind;
use super::reader::Process;
use super::timeline::Step;

/// A server, across its restarts.
#[derive(Debug)]
pub(super) struct Node {
    pub(super) name: String,
    pub(super) port: Option<String>,
    /// Its first process.
    process: Process,
    last_time: i64,
}

/// What the lines of one process show.
#[derive(Default)]
struct Life {
    first_time: i64,
    last_time: i64,
    has_start: bool,
    port: Option<String>,
}

/// Sets the node of each step, and returns the nodes. The steps must be sorted by time.
pub(super) fn assign(steps: &mut [Step], processes: &[Process], files: &[String]) -> Vec<Node> {
    let (mut order, mut lives) = (Vec::new(), BTreeMap::new());
    for step in steps.iter().filter(|step| step.entry.role != Role::Child) {
        let life = lives.entry(step.entry.process).or_insert_with(|| {
            order.push(step.entry.process);
            Life { first_time: step.time, ..Life::default() }
        });
        life.last_time = step.end();
        life.has_start |= matches!(step.kind(), Some(Kind::Port | Kind::Id | Kind::Start));
        if matches!(step.kind(), Some(Kind::Port | Kind::Ready)) && !step.values.is_empty() {
            life.port = Some(step.values[0].clone());
        }
    }
    // Rotated files, such as `redis.log` and `redis.log.1`, are one stream.
    let stream = |process: &Process| {
        (folder(&files[process.file]), file_stem(&files[process.file]), process.label.clone())
    };
    let (mut nodes, mut node_of) = (Vec::<Node>::new(), BTreeMap::new());
    let mut streams: BTreeMap<_, Vec<usize>> = BTreeMap::new();
    for index in order {
        let (process, life) = (&processes[index], &lives[&index]);
        let siblings = streams.entry(stream(process)).or_default();
        let continues = |node: &Node| {
            let is_same_port = node.port.is_none() || life.port.is_none() || node.port == life.port;
            let is_restart = life.has_start && node.last_time <= life.first_time && is_same_port;
            node.process.is_sentinel == process.is_sentinel && (is_restart || node.process.pid == process.pid)
        };
        let earlier = siblings.iter().rev().take(MAX_SIBLINGS).copied().find(|node| continues(&nodes[*node]));
        let node = earlier.unwrap_or_else(|| {
            nodes.push(Node { name: String::new(), port: None, process: process.clone(), last_time: 0 });
            siblings.push(nodes.len() - 1);
            nodes.len() - 1
        });
        nodes[node].last_time = life.last_time;
        nodes[node].port = life.port.clone().or(nodes[node].port.take());
        node_of.insert(index, node);
    }
    for step in steps {
        let process = &processes[step.entry.process];
        // A child's lines belong to the node of its stream.
        let parent = || streams.get(&stream(process))?.first().copied();
        step.node = node_of.get(&step.entry.process).copied().or_else(parent);
    }
    name(&mut nodes, files);
    nodes
}

/// How many nodes of a stream are compared with a new process. It keeps the work linear.
const MAX_SIBLINGS: usize = 1000;

fn folder(path: &str) -> &str {
    path.rsplit_once(['/', '\\']).map_or("", |(folder, _)| folder)
}

/// Names each node after its file or its label. Equal names get more details until they differ.
fn name(nodes: &mut [Node], files: &[String]) {
    let mut per_file = vec![0; files.len()];
    nodes.iter().for_each(|node| per_file[node.process.file] += 1);
    for node in nodes.iter_mut() {
        let Process { file, label, .. } = &node.process;
        let is_own_file = per_file[*file] == 1 && files[*file] != "-";
        let stem = if files[*file] == "-" { "node" } else { file_stem(&files[*file]) };
        node.name = label.as_deref().filter(|_| !is_own_file).unwrap_or(stem).to_owned();
    }
    type Detail<'a> = &'a dyn Fn(&Node) -> Option<String>;
    let details: [Detail<'_>; 5] = [
        &|node| node.process.is_sentinel.then(|| format!("{}/sentinel", node.name)),
        &|node| Some(format!("{}/{}", file_stem(folder(&files[node.process.file])), node.name)),
        &|node| Some(format!("{}:{}", node.name, node.port.as_ref()?)),
        &|node| Some(format!("{}[{}]", node.name, node.process.pid)),
        &|node| Some(format!("{}#{}", node.name, node.process.file + 1)),
    ];
    for detail in details {
        let mut groups: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        nodes
            .iter()
            .enumerate()
            .for_each(|(index, node)| groups.entry(node.name.clone()).or_default().push(index));
        for group in groups.values() {
            let longer = Vec::from_iter(group.iter().map(|index| detail(&nodes[*index])));
            if longer.iter().any(|name| *name != longer[0]) {
                for (index, name) in group.iter().zip(longer) {
                    nodes[*index].name = name.unwrap_or_else(|| nodes[*index].name.clone());
                }
            }
        }
    }
}

//! `cluster kill`, `partition` and `heal`.

use anyhow::{Context, Result, bail, ensure};
use terminal::say;

use super::discovery::{self, Server, Subject};
use super::observation;
use super::picture::{Aspect, Facts};
use super::process::{self, Signal};
use super::section::Section;
use super::shape::{Node, Plan};
use super::{READY_TRIES, advice, cluster, overview, partition, ports, report, talk, wait_until};
use crate::repo::Repo;

/// The roles by which a node can be selected.
const ROLES: [&str; 2] = ["master", "replica"];

/// Crashes one of the nodes or servers that `status` shows.
pub(super) fn kill(repo: &Repo, name: &str) -> Result<()> {
    match Subject::find(repo) {
        Subject::Plan(plan) => match find(repo, &plan, name) {
            Ok(node) => kill_node(repo, &node),
            Err(error) => {
                let servers = discovery::servers(repo);
                kill_server(repo, servers.iter().find(|server| server.name() == name).ok_or(error)?)
            }
        },
        Subject::Scratch(servers) => {
            let port = match ROLES.contains(&name) {
                true => first_with_role(&discovery::picture(repo, &servers).facts, name)?,
                false => name.to_owned(),
            };
            let server = servers.iter().find(|server| server.name() == port).with_context(|| {
                format!("no server \"{name}\" is running. To see the servers: cargo workbook cluster status")
            })?;
            kill_server(repo, server)
        }
        Subject::Nothing => bail!("cannot kill {name}.\n  {}", report::without_servers(repo).join("\n  ")),
    }
}

fn kill_node(repo: &Repo, node: &Node) -> Result<()> {
    let pid = cluster::crash_process(repo, node, discovery::process_of(repo, node))?;
    say!("  {} (process {pid}) has crashed. To restart it: {}", node.name, advice::UP);
    // A process that has just exited may hold its sockets a moment longer.
    if !wait_until(ports::RELEASE_POLLS, || !ports::accepts(node.port)) {
        say!("  Meanwhile, {}. {}", overview::other_listener(node), overview::STRAY_CONNECTIONS);
    }
    Ok(())
}

fn kill_server(repo: &Repo, server: &Server) -> Result<()> {
    process::signal(server.pid, Signal::Kill)?;
    wait_until(READY_TRIES, || discovery::servers(repo).iter().all(|other| other.pid != server.pid));
    let is_known = Section::load(repo).zip(server.port()).is_some_and(|(section, port)| section.has(port));
    let how = if is_known { advice::UP } else { advice::BY_HAND };
    say!("  {} (process {}) has crashed. To restart it: {how}", server.name(), server.pid);
    Ok(())
}

/// Like [`Plan::find`], but `master` and `replica` select by the current role if no node has that name. If
/// one has the name but has lost the role, this says so.
fn find(repo: &Repo, plan: &Plan, name: &str) -> Result<Node> {
    if !ROLES.contains(&name) {
        return plan.find(name);
    }
    let facts = overview::state(repo, plan).facts;
    let holder = first_with_role(&facts, name);
    if plan.nodes().iter().all(|node| node.name != name) {
        return plan.find(&holder?);
    }
    if let Some(role) = facts.get(&(name.to_owned(), Aspect::Role)).filter(|role| !role.starts_with(name)) {
        say!("  This selects the node named \"{name}\", which is now a {role}.");
    }
    if let Some(holder) = holder.ok().filter(|holder| holder != name) {
        say!("  To select the current {name}, use its name: {holder}");
    }
    plan.find(name)
}

/// The name of the first node that has this role now.
fn first_with_role(facts: &Facts, role: &str) -> Result<String> {
    let found = facts.iter().find(|((_, aspect), text)| *aspect == Aspect::Role && text.starts_with(role));
    found.map(|((name, _), _)| name.clone()).with_context(|| {
        format!("no node answers as a {role}. To see the roles: cargo workbook cluster status")
    })
}

/// Cuts the links between these groups of nodes.
pub(super) fn cut(repo: &Repo, groups: &[String]) -> Result<()> {
    let mut plan = saved_plan(repo)?;
    plan.partition = partition::sides(&plan, groups, |name| find(repo, &plan, name))?;
    for node in plan.nodes() {
        ensure!(
            cluster::started(repo, &node) == discovery::process_of(repo, &node),
            "{0} was started by hand, and a partition needs a setting of `up`. To restart it:\n\n      \
             cargo workbook cluster kill {0}\n      cargo workbook cluster up",
            node.name
        );
    }
    apply(repo, &plan)
}

pub(super) fn heal(repo: &Repo) -> Result<()> {
    apply(repo, &Plan { partition: Vec::new(), ..saved_plan(repo)? })
}

/// Applies the plan's partition to the running nodes, and saves the plan.
fn apply(repo: &Repo, plan: &Plan) -> Result<()> {
    let notes = partition::apply(&reachable_nodes(repo, plan)?, &plan.partition)?;
    plan.save(repo)?;
    println!();
    for line in partition::describe(&plan.nodes(), &plan.partition).into_iter().chain(notes) {
        say!("  {line}");
    }
    println!();
    Ok(())
}

/// The running nodes of `up`. Fails if one of ours takes no commands, because it would be left with another
/// partition than the rest.
pub(super) fn reachable_nodes(repo: &Repo, plan: &Plan) -> Result<Vec<Node>> {
    const UNCHANGED: &str = "nothing was changed, because every running node must answer.";
    let nodes = Vec::from_iter(
        plan.nodes().into_iter().filter_map(|node| Some((cluster::started(repo, &node)?, node))),
    );
    let ours = || nodes.iter().filter(|(_, node)| !node.is_redis);
    if let Some(resume) = advice::resume(ours().map(|(pid, node)| (node.name.as_str(), *pid))) {
        bail!("{UNCHANGED}\n  {resume}\n  Then repeat this command.");
    }
    for (pid, Node { name, port, .. }) in ours() {
        if let Err(reason) = observation::ask(Some(*pid), || talk::request(*port, &["PING"])?.into_text()) {
            bail!(
                "{UNCHANGED}\n  {name} {}. To continue without it: cargo workbook cluster kill {name}\n  \
                 Then repeat this command.",
                reason.label()
            );
        }
    }
    Ok(nodes.into_iter().map(|(_, node)| node).collect())
}

/// The plan for `partition` and `heal`, which need a setting that `up` gives its nodes.
fn saved_plan(repo: &Repo) -> Result<Plan> {
    Plan::load(repo).with_context(|| {
        format!("this needs nodes of `cluster up`, and none is running.\n  {}", report::START_SOME)
    })
}

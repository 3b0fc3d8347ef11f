//! What `cluster status` prints: the picture of the running servers, and below it how to reach them.

use anyhow::Result;

use super::discovery::{self, Server, Subject};
use super::picture::Picture;
use super::shape::Plan;
use super::{cluster, nodes_folder, programs, sentinels, shell, storage, watch};
use crate::repo::Repo;

pub(super) const NOTHING_RUNS: &str = "No node is running, and no server in a scratch folder.";

/// Prints the status once, within the terminal's height.
pub(super) fn status(repo: &Repo) {
    let subject = Subject::find(repo);
    let footer = match &subject {
        Subject::Plan(plan) => plan_footer(repo, plan),
        Subject::Scratch(servers) => scratch_footer(repo, servers),
        Subject::Nothing => String::new(),
    };
    println!("{}", layout(&picture(repo, &subject), &footer, terminal::columns(), terminal::rows()));
}

/// Prints the whole status of the nodes that `up` has started.
pub(super) fn show_plan(repo: &Repo, plan: &Plan) {
    let footer = storage::warning(plan) + &plan_footer(repo, plan);
    println!("{}", layout(&cluster::picture(repo, plan), &footer, terminal::columns(), None));
}

pub(super) fn watch(repo: &Repo) -> Result<()> {
    // Search again each time, because another terminal may create a partition or begin another section.
    watch::watch(|| picture(repo, &Subject::find(repo)))
}

fn picture(repo: &Repo, subject: &Subject) -> Picture {
    match subject {
        Subject::Plan(plan) => cluster::picture(repo, plan),
        Subject::Scratch(servers) => discovery::picture(servers),
        Subject::Nothing => {
            Picture { notes: without_servers(repo).map(String::from).into(), ..Picture::default() }
        }
    }
}

/// Why there is nothing to draw, and what to do about it.
pub(super) fn without_servers(repo: &Repo) -> [&'static str; 2] {
    if cluster::orphans(repo).is_empty() {
        [NOTHING_RUNS, "To start some: cargo workbook cluster up"]
    } else {
        ["Nodes are running, but their ports are unknown.", "To stop them: cargo workbook cluster down"]
    }
}

fn plan_footer(repo: &Repo, plan: &Plan) -> String {
    let nodes = plan.nodes();
    let client = programs::client_name(repo);
    let mut text = format!("\n  Logs: {}\n", nodes_folder(repo).display());
    if let Some(sentinel) = nodes.iter().find(|node| node.watches.is_some()) {
        let (port, name) = (sentinel.port, sentinels::WATCHED);
        text += &format!("  Find the master: {client} -p {port} SENTINEL GET-MASTER-ADDR-BY-NAME {name}\n");
    }
    let flag = if nodes[0].in_cluster { "-c " } else { "" };
    text += &format!("  Connect with redis-cli, or with ha-cli:\n\n      {client} {flag}-p {}\n", plan.port);
    let others = discovery::servers(repo);
    if !others.is_empty() {
        text += &format!("\n  Also running, in a scratch folder: {}", discovery::names(&others));
        text += &scratch_footer(repo, &others);
    }
    text
}

fn scratch_footer(repo: &Repo, servers: &[Server]) -> String {
    format!("\n{}  To stop all servers: cargo workbook cluster down\n", scratch_folders(repo, servers))
}

/// One line for each folder of these servers, which tells a second terminal where `7100.pid` is.
pub(super) fn scratch_folders(repo: &Repo, servers: &[Server]) -> String {
    let here = std::env::current_dir().unwrap_or_default();
    let line = |folder| match folder == here {
        true => "  Logs and PID files: in this folder\n".to_owned(),
        false => format!("  Logs and PID files: cd {}\n", shell::path(repo, folder)),
    };
    discovery::folders(servers).into_iter().map(line).collect()
}

/// The picture and its footer. So that no node scrolls away, a short terminal loses the empty lines first,
/// then the nodes' details, and then the last notes.
fn layout(picture: &Picture, footer: &str, columns: Option<usize>, rows: Option<usize>) -> String {
    let whole = format!("\n{}\n{footer}", picture.lines(columns).join("\n"));
    let Some((columns, rows)) = columns.zip(rows) else { return whole };
    // The terminal wraps a long command or path, and the next prompt may take two rows.
    let height = |line: &&str| terminal::width(line).div_ceil(columns).max(1);
    let fits = |lines: &[&str]| lines.iter().map(height).sum::<usize>() + 2 <= rows;
    let has_text = |line: &&str| !line.trim().is_empty();
    let mut lines = Vec::from_iter(whole.split('\n'));
    if !fits(&lines) {
        lines.retain(has_text);
    }
    if fits(&lines) {
        return lines.join("\n");
    }
    let compact = picture.compact_lines(columns);
    let mut lines = Vec::from_iter(compact.iter().map(String::as_str).chain(footer.lines()).filter(has_text));
    lines.push("  All details: cargo workbook cluster status | cat");
    while !fits(&lines) && lines.len() > picture.rows.len() + 1 {
        lines.remove(lines.len() - 2);
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::super::picture::Row;
    use super::*;

    fn status_of(nodes: usize, notes: usize, columns: Option<usize>, rows: Option<usize>) -> String {
        let details = vec!["0 keys, offset 14, link up, in sync, lag 0 s".to_string(); 2];
        let row = |number| Row { name: format!("node-{number}"), details: details.clone(), ..Row::default() };
        let notes = vec!["note".to_string(); notes];
        let picture = Picture { rows: (0..nodes).map(row).collect(), notes, ..Picture::default() };
        layout(&picture, "\n  Logs: here\n", columns, rows)
    }

    #[test]
    fn every_node_fits_in_80_columns_and_24_rows() {
        for (nodes, notes, is_complete) in [(2, 0, true), (6, 3, true), (6, 4, false), (6, 30, false)] {
            let text = status_of(nodes, notes, Some(80), Some(24));
            assert!(text.split('\n').count() <= 22, "{text}");
            assert_eq!(text.matches("node-").count(), nodes, "{text}");
            assert_eq!(text.contains("All details"), !is_complete, "{text}");
        }
    }

    #[test]
    fn a_pipe_gets_every_detail() {
        let text = status_of(30, 1, None, None);
        assert_eq!(text.matches("lag 0 s").count(), 60);
        assert!(text.starts_with("\n  node-0") && text.ends_with("\n  note\n\n  Logs: here\n"), "{text}");
    }
}

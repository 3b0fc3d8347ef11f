//! The commands that a riddle lists for the learner.
//!
//! The list has every command of every recipe of the chapter. So it is enough to find any of the answers, and
//! it is the same for all of them.

use crate::topology::Shape;
use crate::topology::without::Missing;

/// A line of the list: what a command does, and how to type it.
pub(super) type Row = (&'static str, String);

/// The Redis commands that recipes use: their fixed words, their arguments, and what they do.
const REDIS_COMMANDS: [(&str, &str, &str); 30] = [
    ("PING", "", "Ask for a reply"),
    ("GET", "key", "Read a key"),
    ("SET", "key value", "Write a key"),
    ("MSET", "key value …", "Write several keys"),
    ("INCR", "key", "Add 1 to a key"),
    ("WAIT", "replicas milliseconds", "Wait for replicas"),
    ("ROLE", "", "Show the role"),
    ("INFO", "replication|stats|sentinel", "Show the state"),
    ("REPLICAOF 127.0.0.1", "port", "Follow a master"),
    ("REPLICAOF NO ONE", "", "Become a master"),
    ("CLIENT KILL TYPE", "replica", "Close connections"),
    ("ACL SETUSER", "default -command", "Refuse a command"),
    ("PARTITION CUT", "port", "Cut a single link"),
    ("CONFIG SET rdb-key-save-delay", "microseconds", "Slow a snapshot down"),
    ("CONFIG SET repl-diskless-sync-delay", "seconds", "Delay a snapshot"),
    ("CONFIG SET repl-timeout", "seconds", "Set the timeout"),
    ("CONFIG SET repl-ping-replica-period", "seconds", "Set the ping period"),
    ("CONFIG SET client-output-buffer-limit", "\"replica hard soft secs\"", "Limit the output"),
    ("SENTINEL SET", "mymaster quorum number", "Set the quorum"),
    ("SENTINEL FAILOVER", "mymaster", "Force a failover"),
    ("SENTINEL IS-MASTER-DOWN-BY-ADDR", "ip port epoch id", "Ask for a vote"),
    ("SENTINEL DEBUG info-period", "milliseconds", "Set the INFO period"),
    ("CLUSTER INFO", "", "Show the state"),
    ("CLUSTER NODES", "", "List the nodes"),
    ("CLUSTER MYID", "", "Show the node's ID"),
    ("CLUSTER KEYSLOT", "key", "Find a key's slot"),
    ("CLUSTER SETSLOT", "slot NODE|MIGRATING|IMPORTING id", "Assign or move a slot"),
    ("CLUSTER REPLICATE", "id", "Follow a master"),
    ("CLUSTER FAILOVER", "FORCE", "Start an election"),
    ("CLUSTER RESET", "", "Forget all nodes"),
];

/// The shell commands of all recipes of a chapter. All their ports are 0.
pub(super) fn recipe_lines(candidates: &[Missing]) -> Vec<String> {
    let experiments =
        candidates.iter().filter_map(|missing| missing.experiment.as_ref().zip(missing.recipe()));
    experiments.flat_map(|(experiment, recipe)| recipe.commands(&experiment.steps, |_| Some(0))).collect()
}

/// The commands to type in the shell. Those for crashes and partitions are always listed.
pub(super) fn shell_commands(chapter: u32, recipe_lines: &[String]) -> Vec<Row> {
    let node = if Shape::of_chapter(chapter) == Shape::Cluster { "node-0" } else { "master" };
    let uses = |text: &str| recipe_lines.iter().any(|line| line.contains(text));
    let splits = recipe_lines.iter().any(|line| line.contains("cluster partition") && line.contains(','));
    let signal = |name: &str| format!("kill -{name} $(cat target/cluster/{node}.pid)");
    let rows = [
        (true, "Crash a node", format!("cargo workbook cluster kill {node}")),
        (true, "Restart it", "cargo workbook cluster up".into()),
        (true, "Cut it off", format!("cargo workbook cluster partition {node}")),
        (splits, "Cut off groups", "cargo workbook cluster partition 0,1 2,3".into()),
        (true, "Heal the partition", "cargo workbook cluster heal".into()),
        (uses("kill -STOP"), "Suspend a node", signal("STOP")),
        (uses("kill -CONT"), "Resume it", signal("CONT")),
        (true, "Watch", "cargo workbook cluster status --watch".into()),
        (uses("grep "), "Search a log", format!("grep TEXT target/cluster/{node}.log")),
        (uses("sleep "), "Wait", "sleep SECONDS".into()),
        (true, "Send a command", "ha-cli -p PORT COMMAND".into()),
        (uses(" -c GET "), "Follow redirections", "ha-cli -p PORT -c COMMAND".into()),
        (uses(" -r "), "Repeat a command", "ha-cli -p PORT -r TIMES -i SECONDS COMMAND".into()),
        (uses("printf "), "Use one connection", "printf 'COMMAND\\nCOMMAND\\n' | ha-cli -p PORT".into()),
    ];
    rows.into_iter().filter(|(is_listed, ..)| *is_listed).map(|(_, what, command)| (what, command)).collect()
}

/// The Redis commands that these recipes send.
pub(super) fn redis_commands(recipe_lines: &[String]) -> Vec<Row> {
    let is_sent = |words: &str| recipe_lines.iter().any(|line| sends(line, words));
    let used = REDIS_COMMANDS.into_iter().filter(|(words, ..)| is_sent(words));
    used.map(|(words, arguments, what)| (what, format!("{words} {arguments}").trim_end().to_owned()))
        .collect()
}

/// Whether a Redis command in this shell command begins with these words. So `CONFIG SET` is no `SET`.
fn sends(line: &str, words: &str) -> bool {
    line.match_indices(words)
        .any(|(index, _)| !line[..index].trim_end().ends_with(|ch: char| ch.is_ascii_uppercase()))
}

#[cfg(test)]
mod tests {
    use repository::Repo;

    use super::*;
    use crate::topology::riddle::candidates;

    /// What a learner must know to type this line: its programs, the subcommand of `cluster`, the options of
    /// `ha-cli` and `kill`, each Redis keyword, and the names of settings.
    fn vocabulary(line: &str) -> Vec<String> {
        let mut needed = Vec::new();
        for command in line.replace("$(", "|").split('|') {
            let command = command.replace("\\n", " , ").replace(['\'', ')'], " ");
            let words = Vec::from_iter(command.split_whitespace());
            needed.push(if words[0] == "cargo" { words[..4].join(" ") } else { format!("{} ", words[0]) });
            if words[0] == "grep" {
                continue;
            }

            let is_keyword = |word: &str| word.chars().all(|ch| ch.is_ascii_uppercase() || ch == '-');
            let keywords = words.chunk_by(|word, next| is_keyword(word) && is_keyword(next));
            needed.extend(keywords.filter(|run| is_keyword(run[0])).map(|run| run.join(" ")));
            needed.extend(
                words
                    .iter()
                    .filter(|word| word.len() == 2 && word.starts_with('-'))
                    .map(|option| format!(" {option} ")),
            );
            let settings = words
                .windows(3)
                .filter(|run| ["CONFIG SET", "SENTINEL DEBUG"].contains(&&*run[..2].join(" ")));
            needed.extend(settings.map(|run| run.join(" ")));
        }
        needed
    }

    fn listed(chapter: u32, lines: &[String]) -> Vec<String> {
        let rows = [shell_commands(chapter, lines), redis_commands(lines)].concat();
        rows.into_iter().map(|(_, command)| command).collect()
    }

    #[test]
    fn each_riddle_lists_every_command_that_a_solution_uses() {
        let repo = Repo::find().unwrap();
        let mut chapters = Vec::new();
        for chapter in repo.labs.iter().map(|lab| lab.id) {
            let Ok(candidates) = candidates(&repo, chapter) else { continue };
            let lines = recipe_lines(&candidates);
            let list = listed(chapter, &lines);
            for line in &lines {
                for needed in vocabulary(line) {
                    // `CONFIG SET` does not teach `SET`, and `MSET` does not either.
                    let is_taught = |command: &String| match needed.starts_with(char::is_uppercase) {
                        true => {
                            command.starts_with(&needed)
                                || command.split([' ', '|']).skip(2).any(|word| word == needed)
                        }
                        false => command.contains(&needed),
                    };
                    assert!(
                        list.iter().any(is_taught),
                        "riddle {chapter} lacks {needed:?} of {line:?}: {list:#?}"
                    );
                }
            }
            chapters.push(chapter);
        }
        assert_eq!(chapters, Vec::from_iter(1..=9));
    }

    #[test]
    fn only_the_redis_commands_that_are_sent_are_listed() {
        let lines = ["ha-cli -p 0 CONFIG SET repl-timeout 3".into(), "ha-cli -p 0 CLUSTER INFO".into()];
        let commands = Vec::from_iter(redis_commands(&lines).into_iter().map(|(_, command)| command));
        assert_eq!(commands, ["CONFIG SET repl-timeout seconds", "CLUSTER INFO"]);
    }
}

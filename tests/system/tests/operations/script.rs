//! Prints steps as commands to type. They use no variables, substitutions or comments, because bash, zsh and
//! fish disagree about those.

use std::collections::BTreeSet;

use crate::plan::{PASSWORD, Shape, Signal, port};
use crate::steps::Step;
use crate::verdict::{Fact, Topic};

const SENTINEL_PORT: usize = 27001;
const DAEMON: &str = "--daemonize yes --pidfile pid --logfile log";

/// The commands that lead to a fact, show it, and stop the servers.
pub(crate) fn script(steps: &[Step], fact: Fact) -> String {
    let (mut lines, mut started, mut running) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
    for step in steps.iter().take(fact.step + 1) {
        lines.push(line(step));
        match *step {
            Step::Start(node, _) => _ = running.insert(port(node)),
            Step::Stop(node, _) => _ = running.remove(&port(node)),
            Step::StartSentinel(_) => _ = running.insert(SENTINEL_PORT),
            Step::StopSentinel => _ = running.remove(&SENTINEL_PORT),
            _ => {}
        }
        started.extend(running.iter().map(usize::to_string));
    }
    lines.insert(0, format!("mkdir {}", Vec::from_iter(started).join(" ")));
    let mut cli = format!("redis-cli -p {}", port(fact.node));
    if matches!(steps.get(fact.step), Some(Step::Settle(roles)) if roles.protected == Some(fact.node)) {
        cli += &format!(" -a {PASSWORD}");
    }
    match fact.topic {
        Topic::Panic | Topic::Progress => lines.push("tail -n 5 */log".into()),
        Topic::Data => lines.push(format!("{cli} INFO keyspace; {cli} DEBUG DIGEST")),
        Topic::Replies => {}
        Topic::Link => lines.push(format!("{cli} INFO replication")),
        Topic::FullSyncs => lines.push(format!("{cli} INFO stats | grep sync_")),
    }
    lines.extend(running.into_iter().map(kill));
    lines.join("\n")
}

fn line(step: &Step) -> String {
    match *step {
        Step::Start(node, ref flags) => format!(
            "ha-server --port {0} --dir {0} --bind 127.0.0.1 {DAEMON} --save '' \\\n  \
             --repl-diskless-sync-delay 0 --enable-debug-command yes \\\n  {1}; sleep 1",
            port(node),
            quoted(flags)
        ),
        Step::Stop(node, Signal::Kill) => format!("{}; sleep 1", kill(port(node))),
        Step::Stop(node, Signal::Term) => format!("xargs kill < {}/pid; sleep 2", port(node)),
        Step::Freeze(node) => format!("xargs kill -STOP < {}/pid", port(node)),
        Step::Resume(node) => format!("xargs kill -CONT < {}/pid", port(node)),
        Step::Send(node, ref commands) => match commands.as_slice() {
            [command] if !command.contains(['{', '>']) => format!("redis-cli -p {} {command}", port(node)),
            _ => format!("printf '%s\\n' {} | redis-cli -p {}", quoted(commands), port(node)),
        },
        Step::DeleteFiles(node) => format!("rm -rf {0}/dump.rdb {0}/appendonlydir", port(node)),
        Step::CopyToBackup(node) => format!("cp {}/dump.rdb backup.rdb", port(node)),
        Step::CopyFromBackup(node) => format!("cp backup.rdb {}/dump.rdb", port(node)),
        Step::StartSentinel(ref lines) => format!(
            "printf '%s\\n' {} > sentinel.conf\n\
             ha-server sentinel.conf --sentinel --port {SENTINEL_PORT} --dir {SENTINEL_PORT} {DAEMON}; sleep 1",
            quoted(lines)
        ),
        Step::SendToSentinel(ref command) => format!("redis-cli -p {SENTINEL_PORT} {command}"),
        Step::StopSentinel => kill(SENTINEL_PORT),
        Step::Replicate => format!(
            "sleep 2; redis-cli -p {} CLUSTER MYID | xargs redis-cli -p {} CLUSTER REPLICATE",
            port(0),
            port(1)
        ),
        Step::Settle(ref roles) => format!("sleep {}", if roles.shape == Shape::Replication { 4 } else { 8 }),
    }
}

fn kill(port: usize) -> String {
    format!("xargs kill -9 < {port}/pid")
}

fn quoted(words: &[String]) -> String {
    let quote = |word: &String| {
        assert!(!word.contains(['\'', '\\']), "the shells would quote this differently: {word}");
        let is_plain =
            !word.is_empty() && word.chars().all(|ch| ch.is_ascii_alphanumeric() || "-.".contains(ch));
        if is_plain { word.clone() } else { format!("'{word}'") }
    };
    words.iter().map(quote).collect::<Vec<_>>().join(" ")
}

#[test]
fn a_script_quotes_its_words_and_ends_at_the_difference() {
    let steps = [
        Step::Start(0, ["--save", "", "--save", "1 1"].map(String::from).into()),
        Step::Send(0, vec!["INCR {tag}a".into()]),
        Step::Stop(0, Signal::Term),
    ];
    let expected = r"mkdir 7001
ha-server --port 7001 --dir 7001 --bind 127.0.0.1 --daemonize yes --pidfile pid --logfile log --save '' \
  --repl-diskless-sync-delay 0 --enable-debug-command yes \
  --save '' --save '1 1'; sleep 1
printf '%s\n' 'INCR {tag}a' | redis-cli -p 7001
xargs kill -9 < 7001/pid";
    assert_eq!(script(&steps, Fact { step: 1, topic: Topic::Replies, node: 0 }), expected);
}

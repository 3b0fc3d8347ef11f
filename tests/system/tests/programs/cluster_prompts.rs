//! The prompts of `ha-cli --cluster` get wrong answers, late answers and none.

use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, Command};

use system::cluster::as_seen_by;
use system::{Cluster, Kind, ha_cli, redis_tool_or_skip, timeout};

fn command(program: &Path, line: &str) -> Command {
    let mut command = Command::new(program);
    command.arg("--cluster").args(line.split(' ')).env_remove("REDISCLI_CLUSTER_YES");
    command
}

/// Waits for the next prompt that contains `text`. The prompts end without a line break.
fn wait_for_prompt(tool: &mut Child, text: &'static str) {
    let mut stdout = tool.stdout.take().expect("a pipe");
    tool.stdout = Some(timeout::join(std::thread::spawn(move || {
        let mut words = BufReader::new(&mut stdout).split(b' ').map_while(Result::ok);
        assert!(words.any(|word| String::from_utf8_lossy(&word).contains(text)), "no prompt with {text:?}");
        stdout
    })));
}

fn answer(tool: &mut Child, line: &[u8]) {
    tool.stdin.as_mut().expect("a pipe").write_all(&[line, b"\n"].concat()).expect("it reads");
}

fn assert_succeeds(tool: Child) {
    let (text, succeeded) = timeout::printed(&timeout::end_of(tool));
    assert!(succeeded, "{text}");
}

#[test]
fn reshard_asks_again_after_a_wrong_answer() {
    let nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    let (from, to) = (nodes.id(0), nodes.id(1));
    for (program, moved) in [ha_cli()].into_iter().chain(redis_tool_or_skip("redis-cli")).zip(["0", "0-1"]) {
        let mut tool = timeout::spawn(&mut command(&program, &format!("reshard {}", nodes.address(0))));
        for (prompt, line) in [
            ("16384)?", &b"many"[..]),
            ("16384)?", b"1"),
            ("ID?", b"nobody"),
            ("ID?", to.as_bytes()),
            ("#1:", to.as_bytes()),
            ("#1:", b"nobody"),
            ("#1:", b"\xff"),
            ("#1:", from.as_bytes()),
            ("#2:", b"done"),
            ("proceed", b"yes"),
        ] {
            // redis-cli exits at an unknown ID.
            if program != ha_cli() && matches!(line, b"nobody" | b"\xff") {
                continue;
            }
            wait_for_prompt(&mut tool, prompt);
            answer(&mut tool, line);
        }
        assert_succeeds(tool);
        let target = &nodes.servers[1];
        assert_eq!(as_seen_by(target, target).expect("it knows itself").slots[0], moved);
    }
}

#[test]
fn create_and_reshard_survive_closed_connections_at_their_prompt() {
    let nodes = Cluster::apart(&[Kind::Ours; 3], &[]);
    let (entry, to) = (nodes.address(0), nodes.id(1));
    let reshard = format!("reshard {entry} --cluster-from all --cluster-to {to} --cluster-slots 2");
    for line in [format!("create {}", nodes.addresses()), reshard] {
        let mut tool = timeout::spawn(&mut command(&ha_cli(), &line));
        wait_for_prompt(&mut tool, "accept");
        nodes.servers.iter().for_each(|server| drop(server.run("CLIENT KILL TYPE normal")));
        answer(&mut tool, b"yes");
        assert_succeeds(tool);
    }
}

#[test]
fn fix_survives_closed_connections_and_sees_changes_made_at_its_prompt() {
    let nodes = Cluster::masters(&[Kind::Ours; 3], &["--cluster-require-full-coverage", "no"]);
    nodes.servers.iter().for_each(|server| server.ok("CLUSTER DELSLOTS 0 1"));
    let mut tool = timeout::spawn(&mut command(&ha_cli(), &format!("fix {}", nodes.address(0))));
    wait_for_prompt(&mut tool, "accept");
    // `fix` would have given slot 0 to the first master.
    nodes.servers[1].ok(&format!("CLUSTER SETSLOT 0 NODE {}", nodes.id(1)));
    nodes.servers[1].ok("SET {06S}key value");
    nodes.servers.iter().for_each(|server| drop(server.run("CLIENT KILL TYPE normal")));
    answer(&mut tool, b"yes");
    assert_succeeds(tool);
    assert_eq!(nodes.servers[1].text("GET {06S}key"), "value");
}

#[test]
fn the_environment_answers_only_the_confirmation() {
    let nodes = Cluster::masters(&[Kind::Ours; 3], &[]);
    let start = |line: &str| timeout::spawn(command(&ha_cli(), line).env("REDISCLI_CLUSTER_YES", "1"));
    let line = format!("reshard {} --cluster-from all --cluster-to {}", nodes.address(0), nodes.id(1));
    assert_succeeds(start(&format!("{line} --cluster-slots 1")));
    let (text, succeeded) = timeout::printed(&timeout::end_of(start(&line)));
    assert!(!succeeded && text.contains("The input has ended."), "{text}");
}

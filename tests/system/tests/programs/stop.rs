//! `ha-server --stop` stops only the servers that its shell has started.

#![cfg(unix)]

use std::process::Command;

use system::{Kind, Server, free_port, ha_cli, redis_tool};

/// Starts two servers, suspends the first, and then runs `--stop` twice.
const SESSION: &str = r#"
"$1" --port $3 --save "" --masterauth sesame > /dev/null 2>&1 &
paused=$!
"$2" --port $4 --save "" --masterauth sesame --bind 127.0.0.1 --set-proc-title no > /dev/null 2>&1 &
trap "kill -9 $paused $! 2> /dev/null" EXIT
for port in $3 $4; do until [ "$("$5" -p $port PING 2> /dev/null)" = PONG ]; do :; done; done
kill -STOP $paused
"$1" --stop
"$1" --stop
"#;

#[test]
fn the_stop_command_leaves_servers_of_other_shells_running() {
    let mut neighbour = Server::start(Kind::Ours, &[]);
    let folder = tempfile::tempdir().expect("a folder");
    let folder = folder.path().join("Ann O'Hara's \"labs\"");
    std::fs::create_dir(&folder).expect("a folder with a difficult name");
    let ours = folder.join("ha-server");
    std::os::unix::fs::symlink(Kind::Ours.program(), &ours).expect("a link");
    let second = redis_tool("redis-server").unwrap_or_else(|| ours.clone());
    let ports = [free_port(), free_port()].map(|port| port.to_string());

    let mut shell = Command::new("sh");
    shell.args(["-c", SESSION, "sh"]).args([&ours, &second]).args(&ports).arg(ha_cli()).current_dir(&folder);
    let output = shell.output().expect("a shell");
    let text = String::from_utf8_lossy(&output.stdout);

    let ended: Vec<&str> = text.lines().filter(|line| line.starts_with("Ended: ")).collect();
    assert!(output.status.success() && ended.len() == 2, "{output:?}");
    assert!(ports.iter().all(|port| ended.iter().any(|line| line.contains(port.as_str()))), "{text}");
    assert!(!text.contains("sesame"), "{text}");
    let (_, second_time) = text.split_once("no server that is still running").expect("a second answer");
    assert!(second_time.contains("cargo workbook cluster down"), "{text}");
    assert!(!second_time.contains(&neighbour.pid().to_string()), "{text}");
    assert!(neighbour.is_alive());
}

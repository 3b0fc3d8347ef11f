//! Typical configuration files, such as those of distributions and tutorials.
#![cfg(unix)]

use std::io::{Read, Write};
use std::os::unix::fs::PermissionsExt;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::Command;

use system::{Kind, Server, free_port, skipped, timeout, wait};

/// Part of the warning about directives that `ha-server` accepts but ignores.
const NO_EFFECT: &str = "no effect";

fn ha_server() -> Command {
    Command::new(Kind::Ours.program())
}

/// A daemonized server, identified by the PID from its PID file.
struct Daemon(String);

impl Daemon {
    /// Starts the server. The parent process must exit at once, without output.
    fn start(args: &[&str], dir: &Path, port: u16) -> Daemon {
        let pid_file = dir.join("pid");
        let mut command = ha_server();
        command.args(args).current_dir(dir).args(["--pidfile", &pid_file.to_string_lossy()]);
        let output = timeout::output(&mut command);
        assert!(output.status.success(), "{output:?}");
        assert!(output.stdout.is_empty() && output.stderr.is_empty(), "{output:?}");
        wait::for_answer(port);
        Daemon(std::fs::read_to_string(pid_file).expect("a file with its process id").trim().to_owned())
    }

    fn signal(&self, signal: &str) {
        let _ = Command::new("kill").args([signal, &self.0]).status();
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        self.signal("-KILL");
    }
}

/// Whether a process that need not be our child is running. `kill -0` would also accept a zombie, and in a
/// container without an init process, a daemon that has exited stays one.
fn is_running(pid: &str) -> bool {
    let output = timeout::output(Command::new("ps").args(["-o", "stat=", "-p", pid]));
    output.stdout.trim_ascii().first().is_some_and(|state| *state != b'Z')
}

#[test]
fn a_zombie_counts_as_ended() {
    let mut child = timeout::spawn(&mut Command::new("cat"));
    let pid = child.id().to_string();
    assert!(is_running(&pid));
    drop(child.stdin.take());
    wait::until("the end of a child that is not reaped yet", || !is_running(&pid));
    assert!(timeout::status_of(&mut child).success());
}

#[test]
fn an_ignored_directive_is_logged() {
    Server::start(Kind::Ours, &["--io-threads", "4"]).wait_for_log(NO_EFFECT);
}

#[test]
fn debian_config_files_start_a_server_and_a_sentinel() {
    for (file, sentinel) in [("redis.conf", false), ("sentinel.conf", true)] {
        let Ok(text) = std::fs::read(Path::new("/etc/redis").join(file)) else {
            skipped(&format!("/etc/redis/{file}"));
            continue;
        };
        let dir = tempfile::tempdir().expect("a directory");
        let path = dir.path().join(file);
        std::fs::write(&path, text).expect("a copy");
        let (port, here, path) =
            (free_port(), dir.path().to_string_lossy(), path.to_string_lossy().into_owned());
        let port_flag = port.to_string();
        let mut args = vec![&*path, "--port", &port_flag, "--dir", &here, "--logfile", "log"];
        args.extend(sentinel.then_some("--sentinel"));
        let daemon = Daemon::start(&args, dir.path(), port);
        let log = std::fs::read_to_string(dir.path().join("log")).expect("a log");
        assert!(!log.contains(NO_EFFECT), "{log}");
        daemon.signal("-TERM");
        wait::until("the end", || !is_running(&daemon.0));
    }
}

#[test]
fn a_tutorial_sentinel_conf_starts_a_daemon() {
    let dir = tempfile::tempdir().expect("a directory");
    let port = free_port();
    let text = format!(
        "port {port}\ndaemonize yes\nlogfile \"26379.log\"\ndir \"./data\"\nsentinel monitor mymaster 127.0.0.1 1 2\n"
    );
    std::fs::create_dir(dir.path().join("data")).expect("a folder");
    std::fs::write(dir.path().join("sentinel.conf"), text).expect("a file");
    let _daemon = Daemon::start(&["sentinel.conf", "--sentinel"], dir.path(), port);
    let log = dir.path().join("data/26379.log");
    wait::until("the first master", || {
        std::fs::read_to_string(&log).is_ok_and(|log| log.contains("+monitor"))
    });
}

#[test]
fn the_unix_socket_exists_only_while_the_server_runs() {
    let dir = tempfile::tempdir().expect("a directory");
    let socket = dir.path().join("socket");
    let mut command = ha_server();
    command.args(["--port", "0", "--unixsocketperm", "700", "--unixsocket", &socket.to_string_lossy()]);
    let mut child = command.current_dir(&dir).stdout(std::process::Stdio::null()).spawn().expect("it runs");
    let output = wait::find("a server that has loaded its files", || {
        let (mut stream, mut output) = (UnixStream::connect(&socket).ok()?, String::new());
        stream.write_all(b"SET a 1\r\nQUIT\r\n").expect("it reads");
        stream.read_to_string(&mut output).expect("it answers");
        Some(output).filter(|output| !output.starts_with("-LOADING"))
    });
    let mode = std::fs::metadata(&socket).expect("it is there").permissions().mode();
    timeout::signal(child.id(), "-TERM");
    assert!(timeout::status_of(&mut child).success());
    assert_eq!((mode & 0o777, &*output, socket.exists()), (0o700, "+OK\r\n+OK\r\n", false));
}

#[test]
fn unusable_paths_abort_startup() {
    for (flag, why) in [
        ("--logfile", "Can't open the log file '/nowhere/at/all': No such file or directory"),
        ("--dir", "Can't chdir to '/nowhere/at/all': No such file or directory"),
        ("--unixsocket", "Failed opening Unix socket: bind: No such file or directory"),
    ] {
        let output = timeout::output(ha_server().args([flag, "/nowhere/at/all", "--port", "0"]));
        let printed = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        assert!(output.status.code() == Some(1) && printed.contains(why), "{flag}: {printed}");
    }
}

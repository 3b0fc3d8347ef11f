//! How the programs respond to `--version`, to a mistyped option, and to a server that fails or is silent.
//!
//! These tests also make `cargo test` build the programs, which the system tests need (`HA_BIN_DIR`).

use std::fs;
use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};

/// A command without the reader's password, which `ha-cli` would send first.
fn command(program: &str) -> Command {
    let mut command = Command::new(program);
    command.env_remove("REDISCLI_AUTH");
    command
}

fn run(program: &str, args: &[&str]) -> Output {
    command(program).args(args).output().expect("it starts")
}

#[test]
fn each_program_prints_its_name_and_version() {
    for (name, program) in [
        ("ha-server", env!("CARGO_BIN_EXE_ha-server")),
        ("ha-cli", env!("CARGO_BIN_EXE_ha-cli")),
        ("ha-proxy", env!("CARGO_BIN_EXE_ha-proxy")),
    ] {
        let output = run(program, &["--version"]);
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(output.status.success(), "{name}: {output:?}");
        assert!(text.starts_with(name) && text.contains(env!("CARGO_PKG_VERSION")), "{name}: {text}");
    }
}

#[test]
fn the_startup_error_quotes_an_unknown_directive() {
    let output = run(env!("CARGO_BIN_EXE_ha-server"), &["--port", "0", "--prot", "7000"]);
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert!(text.contains(">>> 'prot \"7000\"'\nBad directive or wrong number of arguments"), "{text}");
}

/// A listener that keeps a port in use, and that port.
fn taken_port() -> (TcpListener, u16) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    (listener, port)
}

fn empty_folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

/// What a terminal would show for a shell command, in which `$0` is `ha-server`.
#[cfg(unix)]
fn screen(folder: &Path, line: &str) -> String {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec 2>&1; {line}"), env!("CARGO_BIN_EXE_ha-server")]).current_dir(folder);
    // A server that starts after all must not make the test hang.
    String::from_utf8(shell.env("HA_EXIT_WITH_PARENT", "1").output().unwrap().stdout).unwrap()
}

#[test]
#[cfg(unix)]
fn a_port_in_use_is_shown_once_wherever_the_log_goes() {
    let (folder, (_listener, port)) = (empty_folder("port-in-use"), taken_port());
    for (ending, on_screen, in_file) in [
        ("", 1, 0),
        ("> log", 1, 1),
        (">> log", 1, 1),
        ("--logfile log", 1, 1),
        ("--logfile log --daemonize yes", 1, 1),
        ("--logfile /dev/stderr", 1, 0),
        ("> log 2>&1", 0, 1),
        ("--logfile log 2>> log", 0, 1),
    ] {
        fs::write(folder.join("log"), "").unwrap();
        let screen = screen(&folder, &format!("\"$0\" --bind 127.0.0.1 --port {port} {ending}"));
        let log = fs::read_to_string(folder.join("log")).unwrap();
        let count = |text: &str| text.matches("Address already in use").count();
        assert_eq!((count(&screen), count(&log)), (on_screen, in_file), "{ending}\n{screen}\n{log}");
        // Only the error is repeated on the screen. The rest of the log goes to one place.
        let has_banner = [&screen, &log].map(|text| text.contains("is starting"));
        assert_eq!(has_banner, [in_file == 0, in_file == 1], "{ending}\n{screen}\n{log}");
    }
}

#[test]
#[cfg(unix)]
fn every_kind_of_startup_error_is_shown_although_the_log_is_redirected() {
    let (_listener, taken) = taken_port();
    let bus_in_use = format!("--cluster-enabled yes --cluster-port {taken}");
    for (file, arguments, expected) in [
        ("", "missing.conf", "can't open config file"),
        ("", "--dir missing", "No such file or directory"),
        ("", "--sentinel", "Sentinel needs config file"),
        ("", &bus_in_use, "(cluster), aborting"),
        ("dump.rdb", "", "dump.rdb"),
        ("appendonlydir/appendonly.aof.manifest", "--appendonly yes", "manifest"),
    ] {
        let folder = empty_folder("startup-errors");
        if !file.is_empty() {
            fs::create_dir_all(folder.join(file).parent().unwrap()).unwrap();
            fs::write(folder.join(file), "this file is damaged\n").unwrap();
        }
        // A Unix socket needs no free port.
        let listen = "--bind 127.0.0.1 --port 0 --unixsocket socket";
        let screen = screen(&folder, &format!("\"$0\" {arguments} {listen} > log"));
        assert!(screen.contains(expected), "{file} {arguments}: {screen}");
    }
}

#[test]
fn the_proxy_shows_a_port_in_use_on_standard_error() {
    let (file, (_listener, port)) = (empty_folder("proxy-port").join("pools.yml"), taken_port());
    let pool =
        format!("shop:\n  listen: 127.0.0.1:{port}\n  redis: true\n  servers:\n   - 127.0.0.1:{port}:1\n");
    fs::write(&file, pool).unwrap();
    let errors = run(env!("CARGO_BIN_EXE_ha-proxy"), &[file.to_str().unwrap()]).stderr;
    let errors = String::from_utf8_lossy(&errors);
    assert!(errors.contains(&format!("cannot listen on 127.0.0.1:{port}")), "{errors}");
}

/// Replies to the `PING` of the next connection.
fn reply_to_ping(listener: &TcpListener, reply: &str) {
    let (mut stream, _) = listener.accept().unwrap();
    stream.read_exact(&mut [0; b"*1\r\n$4\r\nPING\r\n".len()]).unwrap();
    stream.write_all(reply.as_bytes()).unwrap();
}

#[test]
fn until_tries_again_after_a_connection_that_stays_silent() {
    let (listener, port) = taken_port();
    std::thread::spawn(move || {
        let _silent = listener.accept().unwrap();
        reply_to_ping(&listener, "+PONG\r\n");
    });
    let output = run(env!("CARGO_BIN_EXE_ha-cli"), &["-p", &port.to_string(), "--until", "PONG", "PING"]);
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn an_attempt_of_until_reports_an_error_reply_as_a_reply() {
    let (listener, port) = taken_port();
    let mut attempt = command(env!("CARGO_BIN_EXE_ha-cli"));
    attempt.args(["-e", "-p", &port.to_string(), "PING"]).env("HA_CLI_REPORT_REPLY", "1");
    let attempt = attempt.stderr(Stdio::piped()).spawn().unwrap();
    reply_to_ping(&listener, "-LOADING\r\n");
    assert_eq!(attempt.wait_with_output().unwrap().stderr, b"\0LOADING\n");
}

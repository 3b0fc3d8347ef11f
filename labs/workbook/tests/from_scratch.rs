//! Lab 12's reference programs pass `drill 12` among real servers.
#![cfg(unix)]

use std::io::{self, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, thread};

use lessons::programs::{self, Program};

/// The number of client ports that a drill uses.
const PORTS: u16 = 6;

#[test]
#[ignore = "builds the programs again, and waits for real failovers"]
fn the_reference_programs_work_with_redis() {
    let path = env::var_os("PATH").unwrap_or_default();
    let redis = env::split_paths(&path).map(|folder| folder.join("redis-server")).find(|path| path.is_file());
    let is_required = env::var("HA_REQUIRE_REDIS").is_ok_and(|value| value == "1");
    assert!(redis.is_some() || !is_required, "redis-server was not found, and HA_REQUIRE_REDIS=1 is set");
    drill_or_skip(redis, "redis-server");
}

#[test]
#[ignore = "needs three more servers"]
fn the_reference_programs_work_with_newer_redis_valkey_and_our_node() {
    let path = |variable| env::var_os(variable).map(PathBuf::from);
    drill_or_skip(path("HA_NEW_REDIS_SERVER"), "a redis-server newer than 7.0 (HA_NEW_REDIS_SERVER)");
    drill_or_skip(path("HA_VALKEY_SERVER"), "valkey-server (HA_VALKEY_SERVER)");
    drill_or_skip(path("HA_BIN_DIR").map(|folder| folder.join("ha-server")), "ha-server (HA_BIN_DIR)");
}

/// Drills the three programs at the same time, because they mostly wait for timers.
fn drill_or_skip(server: Option<PathBuf>, name: &str) {
    let Some(server) = &server else {
        // Write directly, to bypass output capturing.
        let test = thread::current();
        let _ = writeln!(io::stderr(), "SKIPPED {}: {name} not found", test.name().unwrap_or("a test"));
        return;
    };
    // Reserve first: a child that is being spawned would briefly inherit the sockets that probe the ports.
    let ranges = programs::ALL.map(|_| reserve_ports());
    thread::scope(|scope| {
        for (program, (port, _)) in programs::ALL.into_iter().zip(&ranges) {
            scope.spawn(move || drill(program, server, *port));
        }
    });
}

/// Returns the first of a range of free ports. The listener after the range makes other tests skip it.
fn reserve_ports() -> (u16, TcpListener) {
    let bind = |port: u16| TcpListener::bind(("127.0.0.1", port)).ok();
    let reserve = |first: u16| {
        let reservation = bind(first + PORTS)?;
        let mut ports = (first..first + PORTS).flat_map(|port| [port, port + 10_000]);
        ports.all(|port| bind(port).is_some()).then_some((first, reservation))
    };
    (6400..6490).step_by(usize::from(PORTS) + 1).find_map(reserve).expect("free ports")
}

fn drill(program: Program, server: &Path, port: u16) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let mut workbook = Command::new(env!("CARGO_BIN_EXE_workbook"));
    workbook.args(["drill", program.id, "--reference", "--port", &port.to_string(), "--server"]).arg(server);
    let output = workbook.env("WORKBOOK_NODES", folder.path()).output().expect("the workbook runs");
    let screen = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    let passes = output.status.success() && screen.contains("Passed.");
    assert!(passes, "{}, with logs in {}:\n{screen}", server.display(), folder.keep().display());
    for port in port..port + PORTS {
        assert!(TcpStream::connect(("127.0.0.1", port)).is_err(), "port {port} is still open:\n{screen}");
    }
}

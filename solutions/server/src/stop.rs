//! `ha-server --stop`: stops the servers that are jobs of the calling shell.
//!
//! A shell's jobs have the same parent as this program. The servers that `cargo workbook` starts, those of
//! other terminals, and system services have a different parent.

use std::process::ExitCode;
use std::time::Duration;

use processes::{Process, SHUTDOWN_TIMEOUT};
use rustix::process::getppid;

const PAUSE: Duration = Duration::from_millis(50);

pub(crate) fn main() -> ExitCode {
    let mut ours = processes::running();
    ours.retain(|process| process.is_server() && getppid().is_some_and(|shell| process.is_job_of(shell)));
    if ours.is_empty() {
        println!("This shell's jobs include no server that is still running.");
    }
    let ports = processes::ports_of(&ours);
    ours.iter().for_each(Process::terminate);
    let left = wait_for_exit(&ours);
    // Report only now, after the servers' last log lines: they write to the same terminal.
    for server in ours.iter().filter(|server| !left.contains(server)) {
        println!("Ended: {}", describe(server, &ports));
    }
    for server in &left {
        println!("Still running: {}", describe(server, &ports));
        println!(
            "  It may be unable to save its data: check its log. To stop it anyway: kill -9 {}",
            server.pid
        );
    }
    println!("To stop all of the workbook's servers: cargo workbook cluster down");
    if left.is_empty() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Names a server without its command line, which may hold a password.
fn describe(server: &Process, ports: &[(u16, Process)]) -> String {
    let port = ports.iter().find(|(_, owner)| owner == server).map(|(port, _)| format!(" on port {port}"));
    format!("{}{} (process {})", server.name, port.unwrap_or_default(), server.pid)
}

/// Waits for `servers` to exit, and returns those that are still running at the timeout.
fn wait_for_exit(servers: &[Process]) -> Vec<Process> {
    let mut waited = Duration::ZERO;
    loop {
        let left = processes::still_running(servers);
        if left.is_empty() || waited >= SHUTDOWN_TIMEOUT {
            return left;
        }
        // Poll, because a process can wait only for its own children.
        crate::clock::pause(PAUSE);
        waited += PAUSE;
    }
}

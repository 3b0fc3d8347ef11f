//! Detaches, checks and kills processes that outlive a run of `cargo workbook`.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

/// Protects a process from Ctrl-C on Windows.
///
/// Unix signals only the foreground job, but Windows signals every process on the console, including the
/// nodes that an earlier command started. So the process gets a hidden console of its own. With no console at
/// all, each program that it runs would open a window.
pub(super) fn detach(command: &mut Command) -> &mut Command {
    #[cfg(windows)]
    {
        const CREATE_NO_WINDOW: u32 = 0x0800_0000;
        std::os::windows::process::CommandExt::creation_flags(command, CREATE_NO_WINDOW);
    }
    command
}

/// Whether process `pid` exists and is a node. The ID may have been reused by another program.
pub(super) fn is_ours(pid: u32) -> bool {
    if cfg!(windows) {
        // If Ctrl-C ended `tasklist`, a live node would count as down, and would never be stopped.
        let output = detach(&mut Command::new("tasklist"))
            .args(["/NH", "/FO", "CSV", "/FI", &format!("PID eq {pid}")])
            .output();
        return output.is_ok_and(|output| is_node(&output.stdout));
    }
    match Command::new("ps").args(["-p", &pid.to_string(), "-o", "stat=", "-o", "args="]).output() {
        Ok(output) => is_live_node(&output.stdout),
        // Without `ps`, fall back on Linux's `/proc`, where a zombie's command line is empty.
        Err(_) => std::fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| is_node(&line)),
    }
}

/// Whether a state and a command line from `ps` are those of a live node. Zombies may linger for long in a
/// container. They are recognised by their state, because systems differ in how they show their command line.
fn is_live_node(line: &[u8]) -> bool {
    !line.trim_ascii_start().starts_with(b"Z") && is_node(line)
}

fn is_node(command_line: &[u8]) -> bool {
    let text = String::from_utf8_lossy(command_line);
    ["ha-server", "redis-server", "valkey-server"].iter().any(|program| text.contains(program))
}

/// Kills a process, as a crash would. Check [`is_ours`] first.
pub(super) fn kill(pid: u32) -> Result<()> {
    let (program, flags) =
        if cfg!(windows) { ("taskkill", &["/F", "/PID"][..]) } else { ("kill", &["-9"][..]) };
    let status = detach(&mut Command::new(program))
        .args(flags)
        .arg(pid.to_string())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
    let status = status.with_context(|| format!("cannot kill process {pid}"))?;
    ensure!(status.success(), "cannot kill process {pid}: {status}");
    Ok(())
}

/// Sends the signal with this name. Check [`is_ours`] first.
pub(super) fn signal(pid: u32, name: &str) -> Result<()> {
    let status = Command::new("kill").args(["-s", name, &pid.to_string()]).status();
    let status = status.context("cannot run kill")?;
    ensure!(status.success(), "cannot signal process {pid}: {status}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zombies_and_other_programs_are_not_mistaken_for_nodes() {
        assert!(is_live_node(b"Sl   /x/target/debug/ha-server --port 7000\n"));
        assert!(is_live_node(b"T    redis-server 127.0.0.1:7001 [cluster]\n"));
        assert!(is_live_node(b"Sl   valkey-server 127.0.0.1:7001\n"));
        assert!(!is_live_node(b"Z    [ha-server] <defunct>\n"));
        assert!(!is_live_node(b"Z+   (ha-server)\n"));
        assert!(!is_live_node(b"Ss   bash\n"));
        assert!(!is_live_node(b""));
    }

    /// A test runner may have no console, so the comparison runs in a child that has one.
    #[test]
    #[cfg(windows)]
    fn a_detached_process_does_not_share_the_console() {
        let mut tests = Command::new(std::env::current_exe().expect("this program"));
        let output = detach(&mut tests).args(["--ignored", "compare_consoles"]).output().expect("it runs");
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(report.contains("ok. 1 passed"), "{report}");
    }

    #[test]
    #[cfg(windows)]
    #[ignore = "run by a_detached_process_does_not_share_the_console"]
    #[expect(unsafe_code, reason = "the standard library cannot list the processes of a console")]
    fn compare_consoles() {
        use std::io::Read;

        unsafe extern "system" {
            fn GetConsoleProcessList(pids: *mut u32, capacity: u32) -> u32;
        }
        let shares_console = |shell: &mut Command| {
            let mut child = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().expect("a shell");
            // Once the shell prints its greeting, it has attached to its console.
            child.stdout.as_mut().expect("a pipe").read_exact(&mut [0]).expect("a greeting");
            let mut pids = [0; 64];
            // SAFETY: the capacity is the length of the array.
            unsafe { GetConsoleProcessList(pids.as_mut_ptr(), pids.len() as u32) };
            child.kill().expect("it is running");
            child.wait().expect("it exits");
            pids.contains(&child.id())
        };
        assert!(shares_console(&mut Command::new("cmd")));
        assert!(!shares_console(detach(&mut Command::new("cmd"))));
    }
}

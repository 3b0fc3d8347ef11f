//! Checks and kills processes that an earlier run of `cargo workbook` started.

use std::process::{Command, Stdio};

use anyhow::{Context, Result, ensure};

/// Whether process `pid` exists and is a node. The ID may have been reused by another program.
pub(super) fn is_ours(pid: u32) -> bool {
    let output = if cfg!(windows) {
        Command::new("tasklist").args(["/NH", "/FO", "CSV", "/FI", &format!("PID eq {pid}")]).output()
    } else {
        Command::new("ps").args(["-p", &pid.to_string(), "-o", "args="]).output()
    };
    match output {
        Ok(output) => is_node(&output.stdout),
        // Without `ps`, fall back on Linux's `/proc`.
        Err(_) => std::fs::read(format!("/proc/{pid}/cmdline")).is_ok_and(|line| is_node(&line)),
    }
}

/// Whether this is a live node's command line. Zombies are excluded: in a container they may linger for long.
fn is_node(command_line: &[u8]) -> bool {
    let text = String::from_utf8_lossy(command_line);
    !text.contains("<defunct>") && ["ha-server", "redis-server"].iter().any(|program| text.contains(program))
}

/// Kills a process, as a crash would. Check [`is_ours`] first.
pub(super) fn kill(pid: u32) -> Result<()> {
    let (program, flags) =
        if cfg!(windows) { ("taskkill", &["/F", "/PID"][..]) } else { ("kill", &["-9"][..]) };
    let status = Command::new(program)
        .args(flags)
        .arg(pid.to_string())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .status();
    let status = status.with_context(|| format!("cannot kill process {pid}"))?;
    ensure!(status.success(), "cannot kill process {pid}: {status}");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn zombies_and_other_programs_are_not_mistaken_for_nodes() {
        assert!(is_node(b"/x/target/debug/ha-server --port 7000\n"));
        assert!(is_node(b"redis-server 127.0.0.1:7001 [cluster]\n"));
        assert!(!is_node(b"[ha-server] <defunct>\n"));
        assert!(!is_node(b"bash\n"));
    }
}

//! How much CPU time and memory processes have used.

use std::collections::BTreeMap;
use std::fs;
use std::process::Command;
use std::time::Duration;

/// The unit of the times in `/proc`.
const TICK: Duration = Duration::from_millis(10);

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::nodes) struct Usage {
    pub(in crate::nodes) cpu: Duration,
    /// The resident set size.
    pub(in crate::nodes) kilobytes: u64,
}

/// The usage of those processes that are still running, by their IDs. Empty on Windows.
pub(in crate::nodes) fn usage(pids: &[u32]) -> BTreeMap<u32, Usage> {
    if cfg!(target_os = "linux") {
        pids.iter().filter_map(|&pid| Some((pid, from_proc(pid)?))).collect()
    } else if cfg!(unix) && !pids.is_empty() {
        from_ps(pids)
    } else {
        BTreeMap::new()
    }
}

fn from_proc(pid: u32) -> Option<Usage> {
    let read = |file| fs::read_to_string(format!("/proc/{pid}/{file}")).ok();
    let (stat, status) = (read("stat")?, read("status")?);
    let user_and_system = stat.rsplit_once(") ")?.1.split(' ').skip(11).take(2);
    let ticks: u32 = user_and_system.map(|ticks| ticks.parse::<u32>().ok()).sum::<Option<u32>>()?;

    // A zombie has no such line.
    let kilobytes = status.split_once("VmRSS:")?.1.split_whitespace().next()?.parse().ok()?;
    Some(Usage { cpu: TICK * ticks, kilobytes })
}

fn from_ps(pids: &[u32]) -> BTreeMap<u32, Usage> {
    let list = Vec::from_iter(pids.iter().map(u32::to_string)).join(",");
    let columns = ["pid=", "stat=", "rss=", "time="].into_iter().flat_map(|name| ["-o", name]);
    let output = Command::new("ps").args(columns).args(["-p", &list]).env("LC_ALL", "C").output();
    let output = output.map(|output| output.stdout).unwrap_or_default();
    String::from_utf8_lossy(&output).lines().filter_map(parse_row).collect()
}

/// Returns `None` for a zombie.
fn parse_row(row: &str) -> Option<(u32, Usage)> {
    let [pid, state, kilobytes, time] = Vec::from_iter(row.split_whitespace())[..] else { return None };
    let seconds = time.split(':').try_fold(0.0, |sum, part| Some(sum * 60.0 + part.parse::<f64>().ok()?))?;
    let usage = Usage { cpu: Duration::try_from_secs_f64(seconds).ok()?, kilobytes: kilobytes.parse().ok()? };
    (!state.starts_with('Z')).then_some((pid.parse().ok()?, usage))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rows_of_ps_are_read_in_the_formats_of_macos_and_posix() {
        let usage = |millis| Some((71, Usage { cpu: Duration::from_millis(millis), kilobytes: 9040 }));
        assert_eq!(parse_row("   71 R+     9040   1:02.50"), usage(62_500));
        assert_eq!(parse_row("71 Sl 9040 00:01:02"), usage(62_000));
        assert_eq!(parse_row("71 Z 0 0:00.00"), None);
    }
}

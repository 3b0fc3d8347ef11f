//! `--hotkeys-for`: counts every key access for some seconds.
//!
//! `MONITOR` shows each command with its arguments, and `COMMAND` gives the positions of the keys. A few
//! commands (`ZUNIONSTORE`, `EVAL`) have a variable number of keys. Only their keys at fixed positions are
//! counted, and the summary reports how many such commands there were.

use std::collections::BTreeMap;
use std::time::Duration;

use anyhow::{Result, bail};
use core_types::Frame;
use solution_0::split_inline;

use super::{ask, shown};
use crate::cli::client::Client;
use crate::cli::socket::is_timeout;
use crate::clock::{instant, seconds};
use crate::os_error;

/// How many keys are listed.
const LISTED: usize = 16;

/// The limit on distinct keys. Later keys are ignored, since a hot key shows up early.
const MAX_KEYS: usize = 1_000_000;

/// The positions of a command's keys among its arguments. Negative values count from the end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct KeyPositions {
    first: i64,
    last: i64,
    step: i64,
    /// The command may have more keys, at variable positions.
    movable: bool,
}

#[derive(Default)]
struct Count {
    commands: u64,
    /// Commands without a key.
    keyless: u64,
    /// Commands that may have more keys than the table lists.
    unclear: u64,
    by_key: BTreeMap<Vec<u8>, u64>,
}

pub(super) fn run(mut client: Client, span: f64) -> Result<()> {
    let table = command_table(&mut client)?;
    let span = seconds(span);
    outln!(
        "\n# Counting every access for {} seconds. While MONITOR runs the server does",
        span.as_secs_f64()
    );
    outln!("# extra work for each command: expect it to answer more slowly.\n");
    ask(&mut client, &["MONITOR"])?;
    let (begin, mut count) = (instant(), Count::default());
    loop {
        let left = span.saturating_sub(begin.elapsed());
        if left.is_zero() {
            break;
        }
        let timeout = left.clamp(Duration::from_millis(1), Duration::from_secs(1));
        client.stream().set_read_timeout(Some(timeout)).map_err(os_error)?;
        match client.next_reply() {
            Ok(Frame::Simple(line)) => count.add(&line, &table),
            Ok(_) => {}
            Err(error) if is_timeout(&error) => {}
            Err(error) => return Err(os_error(error)),
        }
    }
    count.print_summary();
    Ok(())
}

/// Fetches the key positions of all commands.
fn command_table(client: &mut Client) -> Result<BTreeMap<Vec<u8>, KeyPositions>> {
    let Frame::Array(commands) = ask(client, &["COMMAND"])? else {
        bail!("the reply to COMMAND is not an array");
    };
    let row = |command: Frame| {
        let Frame::Array(parts) = command else { return None };
        let name = parts.first()?.as_bytes()?.to_ascii_lowercase();
        let number = |at: usize| match parts.get(at) {
            Some(Frame::Integer(number)) => Some(*number),
            _ => None,
        };
        let movable = matches!(parts.get(2), Some(Frame::Array(flags) | Frame::Set(flags))
            if flags.iter().any(|flag| flag.as_bytes() == Some(b"movablekeys")));
        Some((name, KeyPositions { first: number(3)?, last: number(4)?, step: number(5)?, movable }))
    };
    Ok(commands.into_iter().filter_map(row).collect())
}

impl Count {
    /// Counts one line of `MONITOR`, such as `1699.5 [0 127.0.0.1:50000] "get" "k"`.
    fn add(&mut self, line: &str, table: &BTreeMap<Vec<u8>, KeyPositions>) {
        let Some((_, command)) = line.split_once("] ") else { return };
        let Ok(args) = split_inline(command.as_bytes()) else { return };
        let args = args.as_args();
        let Some(name) = args.iter().next().map(<[u8]>::to_ascii_lowercase) else { return };
        self.commands += 1;
        let args: Vec<&[u8]> = args.iter().collect();
        let Some(positions) = table.get(&name) else {
            self.unclear += 1;
            return;
        };
        let keys = keys_of(&args, *positions);
        self.unclear += u64::from(positions.movable);
        self.keyless += u64::from(keys.is_empty() && !positions.movable);
        for key in keys {
            let has_space = self.by_key.len() < MAX_KEYS;
            match self.by_key.get_mut(key) {
                Some(count) => *count += 1,
                None if has_space => drop(self.by_key.insert(key.to_vec(), 1)),
                None => {}
            }
        }
    }

    fn print_summary(&self) {
        outln!("-------- summary -------\n");
        outln!("Counted {} commands, {} of them without a key.", self.commands, self.keyless);
        if self.unclear > 0 {
            outln!("{} commands may have had more keys than were counted.", self.unclear);
        }
        let total: u64 = self.by_key.values().sum();
        let mut hottest: Vec<(&Vec<u8>, &u64)> = self.by_key.iter().collect();
        hottest.sort_by(|one, other| other.1.cmp(one.1).then(one.0.cmp(other.0)));
        for (key, count) in hottest.into_iter().take(LISTED) {
            let share = 100.0 * *count as f64 / total.max(1) as f64;
            outln!("hot key used {count} times ({share:05.2}% of accesses)\tkeyname: {}", shown(key));
        }
    }
}

/// Selects the keys from a command's arguments.
fn keys_of<'a>(args: &[&'a [u8]], positions: KeyPositions) -> Vec<&'a [u8]> {
    let KeyPositions { first, last, step, .. } = positions;
    let last = if last < 0 { args.len() as i64 + last } else { last };
    if first <= 0 || step <= 0 || last < first {
        return Vec::new();
    }
    let positions = (first..=last).step_by(step.unsigned_abs() as usize);
    positions.filter_map(|index| args.get(usize::try_from(index).ok()?).copied()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_are_selected_by_their_positions() {
        let args: Vec<&[u8]> = vec![b"mset", b"a", b"1", b"b", b"2"];
        let keys = |first, last, step| keys_of(&args, KeyPositions { first, last, step, movable: false });
        assert_eq!(keys(1, -1, 2), [b"a", b"b"]);
        assert_eq!(keys(1, 1, 1), [b"a"]);
        assert_eq!(keys(1, 9, 1).len(), 4, "a place that is not there is no key");
        assert!(keys(0, 0, 0).is_empty() && keys(3, -9, 1).is_empty());
    }

    #[test]
    fn quoted_keys_in_monitor_lines_are_unescaped() {
        let table =
            BTreeMap::from([(b"get".to_vec(), KeyPositions { first: 1, last: 1, step: 1, movable: false })]);
        let mut count = Count::default();
        count.add(r#"1.5 [0 127.0.0.1:5] "GET" "a \"b\"\x00""#, &table);
        count.add(r#"1.6 [0 [::1]:5] "get" "a \"b\"\x00""#, &table);
        count.add("nonsense", &table);
        assert_eq!(count.by_key, BTreeMap::from([(b"a \"b\"\0".to_vec(), 2)]));
    }
}

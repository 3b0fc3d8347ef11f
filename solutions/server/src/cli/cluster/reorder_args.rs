//! Sorts a command line with `--cluster` into the order that clap expects.
//!
//! `redis-cli` has one parser for all its modes. It takes every option in any position, and ignores those
//! that the mode has no use for. Tutorials and scripts rely on that:
//! `redis-cli -c --cluster check … --verbose`.

use std::ffi::{OsStr, OsString};

use clap::{Arg, Command, CommandFactory};

use super::super::args::ClientArgs;
use super::args::ClusterArgs;

/// Options of `redis-cli` and `valkey-cli` that `ha-cli` lacks, and that `--cluster` can safely ignore.
const IGNORED_FLAGS: [&str; 8] = [
    "--verbose",
    "-4",
    "-6",
    "--mono",
    "--quoted-input",
    "--cluster-copy",
    "--cluster-from-askpass",
    "--cluster-use-atomic-slot-migration",
];
const IGNORED_WITH_VALUE: [&str; 4] = ["--name", "--count", "--cluster-from-user", "--cluster-from-pass"];

/// The arguments for [`ClusterArgs`].
pub(in crate::cli) struct Sorted {
    /// The subcommand, then its options, then its other arguments.
    pub(in crate::cli) args: Vec<OsString>,
    /// The `--cluster-…` options that were left out because they belong to another subcommand.
    pub(in crate::cli) ignored: Vec<String>,
}

/// Returns `None` if `--cluster` is missing, or is an argument of a Redis command.
pub(in crate::cli) fn sort(args: &[OsString]) -> Option<Sorted> {
    if !args.iter().any(|arg| arg == "--cluster") {
        return None;
    }
    let (cluster, client) = (ClusterArgs::command(), ClientArgs::command());
    // Whether an option takes a value, or `None` if there is no such option.
    let takes_value = |name: &str| {
        let mut commands = [&cluster, &client].into_iter().chain(cluster.get_subcommands());
        let defined = commands.find_map(|command| find(command, name));
        let ignored = IGNORED_WITH_VALUE.contains(&name) || IGNORED_FLAGS.contains(&name);
        let ignored = ignored.then(|| IGNORED_WITH_VALUE.contains(&name));
        defined.map(|arg| arg.get_action().takes_values()).or(ignored)
    };
    let mut options: Vec<(&str, Option<&OsStr>)> = Vec::new();
    // Left for clap to check: unknown options, and forms such as `--name=value`.
    let mut others: Vec<OsString> = Vec::new();
    let mut positional: Vec<OsString> = Vec::new();
    let mut is_cluster = false;
    let mut rest = args.iter().peekable();
    while let Some(arg) = rest.next() {
        let name = arg.to_str().unwrap_or_default();
        // After `call host:port COMMAND`, `-2` is a number and not an option.
        let in_command = positional.len() > 2 && positional[0] == "call";
        let is_option = name.starts_with('-') && !(in_command && name.parse::<i64>().is_ok());
        match takes_value(name).filter(|_| is_option) {
            _ if name == "--cluster" && !is_cluster => is_cluster = true,
            _ if name == "--" && is_cluster => positional.extend(rest.by_ref().cloned()),
            Some(_) if name == "--help" => others.push(arg.clone()),
            Some(false) => options.push((name, None)),
            Some(true) => {
                options.push((name, rest.next().map(OsString::as_os_str)));
                let is_weight = |value: &&OsString| {
                    let value = value.to_string_lossy();
                    name == "--cluster-weight" && value.contains('=') && !value.starts_with('-')
                };
                while let Some(weight) = rest.next_if(is_weight) {
                    options.push((name, Some(weight)));
                }
            }
            None if is_option && name != "--" && !in_command => others.push(arg.clone()),
            None if is_cluster => positional.push(arg.clone()),
            None => return None,
        }
    }
    is_cluster.then(|| arrange(&cluster, &options, others, positional))
}

fn arrange(
    cluster: &Command,
    options: &[(&str, Option<&OsStr>)],
    others: Vec<OsString>,
    positional: Vec<OsString>,
) -> Sorted {
    let mut positional = positional.into_iter();
    let mut sorted = Sorted { args: positional.next().into_iter().collect(), ignored: Vec::new() };
    let Some(task) = sorted.args.first().and_then(|name| cluster.find_subcommand(name)) else {
        // The subcommand is `help`, or an unknown one that clap will report.
        sorted.args.extend(positional.chain(others));
        return sorted;
    };
    for &(name, value) in options {
        // Never drop `--cluster-simulate` silently, or the cluster would really be changed. clap rejects it
        // where it is not supported.
        let is_vital = name == "--cluster-simulate" && !["check", "info"].contains(&task.get_name());
        if is_vital || find(cluster, name).or_else(|| find(task, name)).is_some() {
            let mut option = OsString::from(name);
            option.extend(value.into_iter().flat_map(|value| [OsStr::new("="), value]));
            sorted.args.push(option);
        } else if name.starts_with("--cluster-") {
            sorted.ignored.push(name.to_owned());
        }
    }
    sorted.args.extend(others.into_iter().chain(["--".into()]).chain(positional));
    sorted
}

/// Finds an option by its short or long name, such as `-p` or `--pass`.
fn find<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|arg| {
        let mut longs = arg.get_long().into_iter().chain(arg.get_all_aliases().unwrap_or_default());
        longs.any(|long| name.strip_prefix("--") == Some(long))
            || arg.get_short().is_some_and(|short| name == format!("-{short}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::args::parse;

    fn split(line: &str) -> Vec<OsString> {
        line.split(' ').map(OsString::from).collect()
    }

    #[test]
    fn options_are_accepted_in_any_position() {
        for (line, expected) in [
            ("-c --raw -n 0 --cluster check h:1 --verbose -3", "check -- h:1"),
            (
                "--cluster-replicas 1 --cluster create a:1 --cluster-yes",
                "create --cluster-replicas=1 --cluster-yes -- a:1",
            ),
            ("-a --cluster --cluster info h 1 -t 2", "info -a=--cluster -t=2 -- h 1"),
            (
                "--cluster call --cluster-only-primaries h:1 PING -a pw",
                "call --cluster-only-primaries -a=pw -- h:1 PING",
            ),
            ("--cluster call h:1 LRANGE k -3 -2 -x", "call -x -- h:1 LRANGE k -3 -2"),
            ("--cluster call h:1 -- SET k -c", "call -- h:1 SET k -c"),
            (
                "--cluster rebalance --cluster-weight a=1 b=2 h:1",
                "rebalance --cluster-weight=a=1 --cluster-weight=b=2 -- h:1",
            ),
            ("--cluster fix h:1 --cluster-pipeline=5 -p 1 -p 2", "fix -p=1 -p=2 --cluster-pipeline=5 -- h:1"),
            ("--cluster check h:1 --cluster-slots 5 --cluster-simulate", "check -- h:1"),
        ] {
            assert_eq!(sort(&split(line)).expect(line).args, split(expected), "{line}");
            assert_eq!(parse(&split(line)).err().map(|error| error.to_string()), None, "{line}");
        }
    }

    #[test]
    fn invalid_cluster_options_are_rejected() {
        for line in
            ["check h:1 --nosuch", "reshard h:1 --cluster-simulate", "reshard h:1 --cluster-slots", "nosuch"]
        {
            assert!(parse(&split(&format!("--cluster {line}"))).is_err(), "{line}");
        }
    }
}

//! The resident memory of a server with a known data set. It includes fragmentation, spare capacity of hash
//! tables, and the memory of an empty server.
//!
//! Memory is sampled right after loading and again after a delay. An allocator returns freed memory (mostly
//! old hash tables) to the OS only after some time, and only when it is called.

use std::fmt::Write;
use std::time::Duration;

use clap::Args;
use system::{Server, wait};

use crate::load;
use crate::measure::{KINDS, in_turn, median, resident};

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// Keys of 16 bytes with values of 32.
    #[arg(long, default_value_t = 1_000_000)]
    keys: u64,
    /// Hashes of ten small fields.
    #[arg(long, default_value_t = 100_000)]
    hashes: u64,
    /// Rounds. The medians are shown.
    #[arg(long, default_value_t = 5)]
    rounds: usize,
}

/// The time before the second sample. It is longer than the allocator's purge delay of one second.
const DELAY: Duration = Duration::from_millis(2500);

type Load = fn(&Server, u64);

/// Loads each data set into a fresh server of either kind and returns the table.
pub(crate) fn run(options: &Options) -> anyhow::Result<String> {
    let sets: [(&str, Load, u64); 3] = [
        ("nothing", |_, _| {}, 0),
        ("strings", load::strings, options.keys),
        ("hashes", load::hashes, options.hashes),
    ];
    let mut text = format!("resident memory, medians of {} rounds\n\n", options.rounds);
    text += "| data set | keys      | when    | redis MiB | ours MiB | ratio |\n";
    text += "|----------|----------:|---------|----------:|---------:|------:|\n";
    for (name, load, count) in sets {
        let found = in_turn(options.rounds, KINDS, |kind| {
            let server = Server::start(kind, &[]);
            load(&server, count);
            let at_once = resident(server.pid())?;
            idle(&server);
            Ok([at_once, resident(server.pid())?])
        })?;
        for (nth, when) in ["at once", "later"].into_iter().enumerate() {
            let [redis, ours] = found.each_ref().map(|runs| median(runs, |run| run[nth]));
            let ratio = ours / redis;
            eprintln!("{name} {when}: {ratio:.2}");
            let _ = writeln!(
                text,
                "| {name:<8} | {count:>9} | {when:<7} | {redis:>9.1} | {ours:>8.1} | {ratio:>5.2} |"
            );
        }
    }
    Ok(text + "\nRatios below 1.00 are in favour of ha-server.")
}

/// Sends a light load for [`DELAY`], so that the allocator keeps being called.
fn idle(server: &Server) {
    let mut client = server.client();
    let never = || {
        client.run(&format!("SET scratch {}", "x".repeat(5000)));
        client.run("DEL scratch");
        None::<()>
    };
    let _ = wait::find_within(DELAY, never);
}

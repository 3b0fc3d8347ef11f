//! `--hotkeys`: the most frequently used keys, by the server's LFU counters.
//!
//! With an LFU policy, each key has an 8-bit logarithmic counter that is incremented probabilistically and
//! decays over time. It is not an access count: keys with similar counters may differ a lot.

use anyhow::{Result, bail};
use core_types::Frame;

use super::scan::Scan;
use super::{DiagnosticOptions, ask_all, shown};
use crate::cli::client::Client;

/// How many keys are listed (`HOTKEYS_SAMPLE` in `redis-cli`).
const LISTED: usize = 16;

pub(super) fn run(client: &mut Client, options: &DiagnosticOptions) -> Result<()> {
    let mut scan = Scan::for_summary(client, "hot keys", options)?;
    let (mut sampled, mut hottest) = (0_u64, Vec::<(u64, String)>::new());
    while let Some(keys) = scan.next_batch(client)? {
        let commands: Vec<Vec<&[u8]>> = keys.iter().map(|key| vec![&b"OBJECT"[..], b"FREQ", key]).collect();
        let percent = scan.percent(sampled);
        for (key, reply) in keys.iter().zip(ask_all(client, &commands)?) {
            sampled += 1;
            let counter = match reply {
                Frame::Integer(counter) => counter.unsigned_abs(),
                Frame::Error(why) => bail!(why),
                // The key was deleted after the scan.
                _ => continue,
            };
            let index = hottest.partition_point(|(other, _)| *other >= counter);
            if index < LISTED && counter > 0 {
                outln!("[{percent:05.2}%] Hot key '{}' found so far with counter {counter}", shown(key));
                hottest.insert(index, (counter, shown(key)));
                hottest.truncate(LISTED);
            }
        }
    }
    scan.begin_summary(sampled);
    for (counter, key) in hottest {
        outln!("hot key found with counter: {counter}\tkeyname: {key}");
    }
    Ok(())
}

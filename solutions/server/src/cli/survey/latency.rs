//! `--latency`: measures the round-trip time of `PING`, about a hundred times a second.
//!
//! Each `PING` is sent after the previous reply. A server that stalls for a second therefore yields one slow
//! sample instead of a hundred, so real clients see worse latency than this average.

use std::time::Duration;

use super::{SurveyOptions, ask, put};
use crate::cli::client::Client;
use crate::clock::{instant, pause, seconds};

/// The pause between two samples.
const GAP: Duration = Duration::from_millis(10);

/// The default number of seconds that a line of `--latency-history` covers.
const HISTORY: f64 = 15.0;

/// Latency statistics, in milliseconds.
#[derive(Clone, Copy, Debug)]
struct Samples {
    count: u64,
    min: u64,
    max: u64,
    sum: u64,
}

impl Samples {
    const NONE: Samples = Samples { count: 0, min: u64::MAX, max: 0, sum: 0 };

    fn add(&mut self, millis: u64) {
        self.count += 1;
        self.min = self.min.min(millis);
        self.max = self.max.max(millis);
        self.sum += millis;
    }

    fn average(&self) -> f64 {
        self.sum as f64 / self.count.max(1) as f64
    }

    fn pretty(&self) -> String {
        let Samples { min, max, count, .. } = self;
        format!("min: {min}, max: {max}, avg: {:.2} ({count} samples)", self.average())
    }

    fn raw(&self) -> String {
        let Samples { min, max, count, .. } = self;
        format!("{min} {max} {:.2} {count}\n", self.average())
    }
}

pub(super) fn run(client: &mut Client, history: bool, options: &SurveyOptions) -> anyhow::Result<()> {
    let usual = if history { HISTORY } else { 1.0 };
    let span = seconds(if options.interval > 0.0 { options.interval } else { usual });
    let (mut begin, mut samples) = (instant(), Samples::NONE);
    loop {
        let asked = instant();
        ask(client, &["PING"])?;
        samples.add(u64::try_from(asked.elapsed().as_millis()).unwrap_or(u64::MAX));
        // On a terminal, the line is redrawn after each sample.
        if options.on_terminal && !put(&format!("\x1b[0G\x1b[2K{}", samples.pretty())) {
            return Ok(());
        }
        if begin.elapsed() >= span && (history || !options.on_terminal) {
            let line = match options.on_terminal {
                true => format!(" -- {:.2} seconds range\n", begin.elapsed().as_secs_f64()),
                false => samples.raw(),
            };
            if !put(&line) || !history {
                return Ok(());
            }
            (begin, samples) = (instant(), Samples::NONE);
        }
        pause(GAP);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn samples_yield_min_max_and_average() {
        let mut samples = Samples::NONE;
        [4, 1, 7].into_iter().for_each(|millis| samples.add(millis));
        assert_eq!(samples.pretty(), "min: 1, max: 7, avg: 4.00 (3 samples)");
        assert_eq!(samples.raw(), "1 7 4.00 3\n");
    }
}

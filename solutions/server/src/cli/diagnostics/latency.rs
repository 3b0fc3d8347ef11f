//! `--latency`: measures the round-trip time of `PING`, about a hundred times a second.
//!
//! Each `PING` is sent after the previous reply. A server that stalls for a second therefore yields one slow
//! sample instead of a hundred, so real clients see worse latency than this average.

use std::time::Duration;

use anyhow::bail;
use core_types::Frame;

use super::DiagnosticOptions;
use super::reconnect::poll;
use crate::cli::client::Client;
use crate::cli::format::Style;
use crate::cli::output;
use crate::clock::{instant, pause, seconds};

/// The pause between two samples.
const GAP: Duration = Duration::from_millis(10);

/// The default number of seconds that a line of `--latency-history` covers.
const HISTORY: f64 = 15.0;

/// Errors that end by themselves, for example after a restart. Their round trips count as samples.
const TEMPORARY_ERRORS: [&str; 3] = ["LOADING ", "MASTERDOWN ", "BUSY "];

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

    fn show(&self, style: &Style) -> String {
        let (Samples { min, max, count, .. }, average) = (self, self.average());
        match style {
            Style::Pretty => format!("min: {min}, max: {max}, avg: {average:.2} ({count} samples)"),
            Style::Plain { .. } => format!("{min} {max} {average:.2} {count}"),
            Style::Csv => format!("{min},{max},{average:.2},{count}"),
            Style::Json { .. } => {
                format!(r#"{{"min": {min}, "max": {max}, "avg": {average:.2}, "count": {count}}}"#)
            }
        }
    }
}

pub(super) fn run(client: &mut Client, history: bool, options: &DiagnosticOptions) -> anyhow::Result<()> {
    let settings = &options.settings;
    let is_live = matches!(settings.style, Style::Pretty);
    let usual = if history { HISTORY } else { 1.0 };
    let span = seconds(if settings.interval > 0.0 { settings.interval } else { usual });
    let (mut begin, mut samples) = (instant(), Samples::NONE);
    loop {
        let (reply, round_trip) = poll(client, settings, "PING")?;
        if let Frame::Error(why) = reply
            && !TEMPORARY_ERRORS.iter().any(|code| why.starts_with(code))
        {
            bail!(why);
        }
        samples.add(u64::try_from(round_trip.as_millis()).unwrap_or(u64::MAX));
        // Formatted output redraws its line after each sample.
        if is_live && !output::print(format!("\x1b[0G\x1b[2K{}", samples.show(&settings.style))) {
            return Ok(());
        }
        if begin.elapsed() >= span && (history || !is_live) {
            let line = match is_live {
                true => format!(" -- {:.2} seconds range\n", begin.elapsed().as_secs_f64()),
                false => samples.show(&settings.style) + "\n",
            };
            if !output::print(&line) || !history {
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
        assert_eq!(samples.show(&Style::Pretty), "min: 1, max: 7, avg: 4.00 (3 samples)");
        assert_eq!(samples.show(&Style::Csv), "1,7,4.00,3");
    }
}

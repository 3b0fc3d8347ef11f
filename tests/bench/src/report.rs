use std::fmt::Write;

use crate::measure::Measurement;

/// One test with both servers.
pub(crate) struct Row {
    test: String,
    pipeline: u32,
    redis: Measurement,
    ours: Measurement,
}

impl Row {
    /// Takes the medians of both sides, and prints a progress line.
    pub(crate) fn new(test: &str, pipeline: u32, found: [Vec<Measurement>; 2]) -> Row {
        let [redis, ours] = found.map(|runs| Measurement::median(&runs));
        let row = Row { test: test.to_owned(), pipeline, redis, ours };
        eprintln!("{test} -P {pipeline}: {:.2}", row.speed());
        row
    }

    /// Our throughput divided by Redis's. Above 1, ours is faster.
    fn speed(&self) -> f64 {
        self.ours.requests_per_second / self.redis.requests_per_second
    }

    /// Redis's CPU time divided by ours. Above 1, ours needs less.
    fn cpu_ratio(&self) -> Option<f64> {
        Some(self.redis.cpu_micros? / self.ours.cpu_micros?)
    }
}

/// Formats the rows as a Markdown table. `other` names the other server in five characters.
pub(crate) fn table(rows: &[Row], title: &str, other: &str) -> String {
    let mut text = format!("{title}\n\n");
    text += &format!(
        "| test       |  -P | {other} req/s |  ours req/s | ratio | {other} µs CPU | ours µs CPU | ratio |\n"
    );
    text += "|------------|----:|------------:|------------:|------:|-------------:|------------:|------:|\n";
    for row in rows {
        let micros = |value: Option<f64>| value.map_or("?".to_owned(), |value| format!("{value:.2}"));
        let _ = writeln!(
            text,
            "| {:<10} | {:>3} | {:>11.0} | {:>11.0} | {:>5.2} | {:>12} | {:>11} | {:>5} |",
            row.test,
            row.pipeline,
            row.redis.requests_per_second,
            row.ours.requests_per_second,
            row.speed(),
            micros(row.redis.cpu_micros),
            micros(row.ours.cpu_micros),
            micros(row.cpu_ratio()),
        );
    }
    text + "\nRatios above 1.00 are in favour of ours."
}

/// Formats pairs of values (Redis, ours) and their ratio as a Markdown table, with `digits` decimals.
pub(crate) fn pairs(rows: &[(impl AsRef<str>, [f64; 2])], digits: usize) -> String {
    let width = rows.iter().map(|(what, _)| what.as_ref().chars().count()).max().unwrap_or_default();
    let mut text = format!("| {:<width$} |    redis |     ours | ratio |\n", "what");
    let _ = writeln!(text, "|-{:-<width$}-|---------:|---------:|------:|", "");
    for (what, [redis, ours]) in rows {
        let what = what.as_ref();
        let _ = writeln!(
            text,
            "| {what:<width$} | {redis:>8.digits$} | {ours:>8.digits$} | {:>5.2} |",
            ours / redis
        );
    }
    text
}

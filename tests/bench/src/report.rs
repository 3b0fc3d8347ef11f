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
    /// The medians of both sides' rounds. It prints a short line, since the rest still runs.
    pub(crate) fn new(test: &str, pipeline: u32, found: [Vec<Measurement>; 2]) -> Row {
        let [redis, ours] = found.map(|runs| Measurement::median(&runs));
        let row = Row { test: test.to_owned(), pipeline, redis, ours };
        eprintln!("{test} -P {pipeline}: {:.2}", row.speed());
        row
    }

    /// Ours by Redis's; above 1 we are faster.
    fn speed(&self) -> f64 {
        self.ours.requests_per_second / self.redis.requests_per_second
    }

    /// Redis's by ours; above 1 we need less.
    fn thrift(&self) -> Option<f64> {
        Some(self.redis.cpu_micros? / self.ours.cpu_micros?)
    }
}

/// All rows, aligned, in Markdown. `other` is who is measured beside ours, in five letters.
pub(crate) fn table(rows: &[Row], how: &str, other: &str) -> String {
    let mut text = format!("{how}\n\n");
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
            micros(row.thrift()),
        );
    }
    text + "\nRatios above 1.00 are in favour of ours."
}

/// Values of Redis and of ours with their ratio, with so many digits after the point, aligned, in Markdown.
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

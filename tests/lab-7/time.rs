// The clock of the scenarios.

/// The current time. As in a real node it is Unix time, which does not fit into 32 bits.
const NOW: Millis = Millis(1_800_000_000_000);

fn ago(millis: u64) -> Millis {
    Millis(NOW.0 - millis)
}

/// Formats a time relative to `NOW`.
fn show_time(at: Millis) -> String {
    match at {
        Millis::ZERO => "never".into(),
        at if at > NOW => format!("{} ahead", at.since(NOW).0),
        at => format!("{} ago", NOW.since(at).0),
    }
}

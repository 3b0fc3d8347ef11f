//! The plot of chapter 4.

use anyhow::{Context, Result};
use sim::trace::Kind;

use super::{Recorded, Scripts};
use book_preprocessor::data::{Axis, Plot, Shape, Unit, Which};

pub(super) fn all(scripts: &Scripts) -> Result<Recorded> {
    Ok(vec![("ch04-three-timers", three_timers(scripts)?.into())])
}

/// The number of commands of each kind that one sentinel has sent, before and after the master dies.
fn three_timers(scripts: &Scripts) -> Result<Plot> {
    let (trace, ()) = scripts.get("three-timers")?.play(|_| Ok(()))?;
    let death = trace.events.iter().find(|event| matches!(event.kind, Kind::Down { .. }));
    let death = death.context("the master dies")?.at;
    let sent = |to: &str, start: &str| -> Vec<(f64, f64)> {
        let times = trace.events.iter().filter_map(|event| match &event.kind {
            Kind::Send { from, to: host, label, .. }
                if from == "s1" && host == to && label.starts_with(start) =>
            {
                Some(event.at.0 as f64)
            }
            _ => None,
        });
        std::iter::once(0.0).chain(times).enumerate().map(|(count, at)| (at, count as f64)).collect()
    };
    let plot = Plot::new(
        "Three timers",
        Shape::Steps,
        Axis::new("time since the sentinel started", Unit::Millis),
        Axis::new("commands that the sentinel has sent", Unit::Number),
    )
    .series("PING to the master", sent("master", "PING"))
    .series("hello to the replica", sent("replica", "PUBLISH"))
    .series("INFO to the replica", sent("replica", "INFO"))
    .mark(Which::X, death.0 as f64, "the master dies");
    Ok(plot)
}

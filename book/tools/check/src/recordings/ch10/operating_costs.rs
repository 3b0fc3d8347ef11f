//! The bandwidth of gossip, and the cost of taking a master out of service.

use anyhow::{Context, Result};
use core_types::Millis;
use sim::nodes::clusters::ClusterClient;
use solution_7::TrafficModel;

use crate::recordings::script::{Run, Scripts};
use book_preprocessor::data::{Table, Unit};

/// The gossip traffic that leaves one machine, for several cluster layouts.
pub(super) fn bandwidth() -> Table {
    let mut table = Table::new(
        "Peak gossip traffic from one machine",
        &[
            ("nodes", Unit::Number),
            ("nodes per machine", Unit::Number),
            ("timeout 5 s", Unit::BitsPerSecond),
            ("15 s", Unit::BitsPerSecond),
            ("30 s", Unit::BitsPerSecond),
        ],
    );
    for (nodes, here) in [(6, 1), (60, 1), (60, 6), (200, 1), (200, 10), (1000, 1), (1000, 10)] {
        let [a, b, c] = [5, 15, 30]
            .map(|timeout| TrafficModel::new(nodes, here, Millis::from_secs(timeout)).bits_per_second());
        table = table.row([(nodes as u64).into(), (here as u64).into(), a.into(), b.into(), c.into()]);
    }
    table
}

/// A way to take a master out of service.
#[derive(Clone, Copy)]
enum Method {
    Kill,
    /// A power failure, which also loses the data in flight.
    Power,
    Failover(&'static str),
}

/// Compares the ways to take a master out of service while a client writes.
pub(super) fn maintenance(scripts: &Scripts) -> Result<Table> {
    let mut table = Table::new(
        "Ways to take a master out of service",
        &[
            ("method", Unit::Number),
            ("longest time without an `OK`", Unit::Millis),
            ("writes acknowledged", Unit::Number),
            ("acknowledged but lost", Unit::Number),
        ],
    );
    let methods = [
        ("`CLUSTER FAILOVER`, then stop it", Method::Failover("CLUSTER FAILOVER")),
        ("`CLUSTER FAILOVER FORCE`, then stop it", Method::Failover("CLUSTER FAILOVER FORCE")),
        ("`CLUSTER FAILOVER TAKEOVER`, then stop it", Method::Failover("CLUSTER FAILOVER TAKEOVER")),
        ("`kill -9`, and wait", Method::Kill),
        ("pull the plug, and wait", Method::Power),
    ];
    let script = scripts.get("maintenance")?;
    for (name, method) in methods {
        let (_, [gap, acknowledged, lost]) = script.play(|run| stop_master(run, method))?;
        table = table.row([name.into(), gap.into(), acknowledged.into(), lost.into()]);
    }
    Ok(table)
}

/// Returns the longest gap between two acknowledged writes, the number of acknowledged writes, and the number
/// of lost ones.
fn stop_master(run: &mut Run<'_>, method: Method) -> Result<[u64; 3]> {
    let [master, replica, writer] = ["A", "a", "writer"].map(|name| run.playback.id(name));
    // The replica lags a little, as a busy or distant one does.
    run.playback.world.set_latency(master, replica, (Millis(100), Millis(100)));
    run.wait(1000)?;
    let begin = run.playback.world.clock(writer);
    match method {
        Method::Kill => {}
        Method::Power => run.playback.happen(&drill::cut(&["A"], &["B", "C", "a", "b", "c"]))?,
        Method::Failover(command) => {
            run.order("a", command)?;
            // The operator checks that A is a replica before the machine is switched off.
            run.wait_for("A log: Configuration change detected")?;
            run.wait(2000)?;
        }
    }
    run.playback.happen(&drill::kill("A"))?;
    run.wait(if matches!(method, Method::Failover(_)) { 2000 } else { 12_000 })?;
    run.playback.world.act(writer, |writer: &mut ClusterClient, _| writer.stop())?;
    run.wait(2000)?;
    let acknowledged =
        run.playback.world.get::<ClusterClient>(writer).context("it runs")?.acknowledged().to_vec();
    let gaps = acknowledged.array_windows().filter(|[_, next]| next.at >= begin);
    let gap = gaps.map(|[ack, next]| next.at.since(ack.at).0).max().unwrap_or(0);
    let lost =
        acknowledged.iter().filter(|ack| !run.playback.holds("a", &format!("{{order:2}}:{}", ack.write)));
    Ok([gap, acknowledged.len() as u64, lost.count() as u64])
}

//! What a cluster's gossip costs, and what it costs to take a master off its machine.

use anyhow::{Context, Result};
use core_types::Millis;
use sim::nodes::clusters::ClusterClient;
use solution_7::Plan;

use crate::recordings::script::{Run, Scripts};
use chapters::data::{Table, Unit};

/// What leaves a machine, by how a thousand nodes, or fewer, are arranged.
pub(super) fn bandwidth() -> Table {
    let mut table = Table::new(
        "What leaves one machine, at most",
        &[
            ("nodes", Unit::Number),
            ("on a machine", Unit::Number),
            ("timeout 5 s", Unit::BitsPerSecond),
            ("15 s", Unit::BitsPerSecond),
            ("30 s", Unit::BitsPerSecond),
        ],
    );
    for (nodes, here) in [(6, 1), (60, 1), (60, 6), (200, 1), (200, 10), (1000, 1), (1000, 10)] {
        let [a, b, c] =
            [5, 15, 30].map(|timeout| Plan::new(nodes, here, Millis::from_secs(timeout)).bits_out());
        table = table.row([(nodes as u64).into(), (here as u64).into(), a.into(), b.into(), c.into()]);
    }
    table
}

/// How a master leaves its machine.
#[derive(Clone, Copy)]
enum Way {
    Kill,
    /// What was on its way is lost too.
    Power,
    Failover(&'static str),
}

/// Ways to take a master off its machine, with a client that writes.
pub(super) fn maintenance(scripts: &Scripts) -> Result<Table> {
    let mut table = Table::new(
        "A master leaves its machine",
        &[
            ("how", Unit::Number),
            ("longest time without an `OK`", Unit::Millis),
            ("writes acknowledged", Unit::Number),
            ("of those lost", Unit::Number),
        ],
    );
    let ways = [
        ("`CLUSTER FAILOVER`, then stop it", Way::Failover("CLUSTER FAILOVER")),
        ("`CLUSTER FAILOVER FORCE`, then stop it", Way::Failover("CLUSTER FAILOVER FORCE")),
        ("`CLUSTER FAILOVER TAKEOVER`, then stop it", Way::Failover("CLUSTER FAILOVER TAKEOVER")),
        ("`kill -9`, and wait", Way::Kill),
        ("pull the plug, and wait", Way::Power),
    ];
    let script = scripts.get("maintenance")?;
    for (name, way) in ways {
        let (_, [gap, acknowledged, lost]) = script.play(|run| leave(run, way))?;
        table = table.row([name.into(), gap.into(), acknowledged.into(), lost.into()]);
    }
    Ok(table)
}

/// The longest gap between two acknowledged writes of the shard, how many writes there were, and how many are nowhere.
fn leave(run: &mut Run<'_>, way: Way) -> Result<[u64; 3]> {
    let [master, replica, writer] = ["A", "a", "writer"].map(|name| run.drill.id(name));
    // The replica gets its master's stream a little late, as one does that is busy or far away.
    run.drill.world.set_latency(master, replica, (Millis(100), Millis(100)));
    run.wait(1000)?;
    let begin = run.drill.world.clock(writer);
    match way {
        Way::Kill => {}
        Way::Power => run.drill.happen(&drill::cut(&["A"], &["B", "C", "a", "b", "c"]))?,
        Way::Failover(command) => {
            run.order("a", command)?;
            // The operator checks that A is a replica before the machine is switched off.
            run.wait_for("A log: Configuration change detected")?;
            run.wait(2000)?;
        }
    }
    run.drill.happen(&drill::kill("A"))?;
    run.wait(if matches!(way, Way::Failover(_)) { 2000 } else { 12_000 })?;
    run.drill.world.act(writer, |writer: &mut ClusterClient, _| writer.stop())?;
    run.wait(2000)?;
    let acknowledged =
        run.drill.world.get::<ClusterClient>(writer).context("it runs")?.acknowledged().to_vec();
    let gaps = acknowledged.windows(2).filter(|pair| pair[1].at >= begin);
    let gap = gaps.map(|pair| pair[1].at.since(pair[0].at).0).max().unwrap_or(0);
    let lost = acknowledged.iter().filter(|ack| !run.drill.holds("a", &format!("{{order:2}}:{}", ack.write)));
    Ok([gap, acknowledged.len() as u64, lost.count() as u64])
}

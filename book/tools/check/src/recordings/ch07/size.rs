//! The bandwidth and speed of gossip in large clusters. These simulations take minutes, so their results are
//! stored in a file. Only the small clusters are simulated again, to check that file.

use core_types::Millis;
use sim::nodes::measurements::gossip::record::{Outcome, Run, of, plan};
use sim::nodes::measurements::gossip::{Detection, Hearsay, Size, Traffic};
use solution_7::TrafficModel;

use book_preprocessor::data::{Axis, Cell, Plot, Recording, Shape, Table, Unit};

/// The plots and tables of the large runs.
pub(super) fn all() -> Vec<(&'static str, Recording)> {
    // Unlike the other recordings, the file is written by nodes that have their safeguards.
    let differences: Vec<String> =
        switch::Mistakes::NONE.during(|| plan().into_iter().filter_map(Run::difference).collect());
    assert!(
        differences.is_empty(),
        "gossip has changed. `cargo run --release -p sim --features nodes --example gossip_size`\n{}",
        differences.join("\n")
    );
    vec![
        ("ch07-bandwidth", bandwidth().into()),
        ("ch07-bandwidth-curve", bandwidth_curve().into()),
        ("ch07-spread", spread().into()),
    ]
}

const TIMEOUT: Millis = Millis::from_secs(15);

fn traffic(run: Run) -> Traffic {
    match run.recorded() {
        Some(Outcome::Traffic(traffic)) => traffic,
        other => panic!("`{}` is recorded as {other:?}", run.name()),
    }
}

fn deaths(run: Run) -> Vec<Detection> {
    match run.recorded() {
        Some(Outcome::Deaths(deaths)) => deaths,
        other => panic!("`{}` is recorded as {other:?}", run.name()),
    }
}

/// The traffic of 200 nodes on 20 machines, compared with the figures that are often quoted.
fn bandwidth() -> Table {
    let sizes = [TIMEOUT, Millis::from_secs(20)].map(|timeout| of(200, timeout));
    let mut table = Table::new(
        "Traffic of one of 20 machines, with 200 nodes",
        &[("node timeout", Unit::Number), ("15 s", Unit::BitsPerSecond), ("20 s", Unit::BitsPerSecond)],
    );
    let mut row = |what: &str, bits: &dyn Fn(Size) -> f64| {
        let [short, long] = sizes.map(|size| Cell::from(bits(size)));
        table.rows.push(vec![what.into(), short, long]);
    };
    row("sent, upper bound", &|size| {
        TrafficModel::new(size.nodes, size.nodes / size.machines, size.timeout).bits_per_second()
    });
    row("sent in our simulation", &|size| traffic(Run::Whole(size)).out * 8.0);
    table.row(["often quoted".into(), 25e6.into(), "< 15 Mb/s".into()])
}

/// The traffic of one node, by cluster size.
fn bandwidth_curve() -> Plot {
    const SIZES: [usize; 6] = [6, 20, 50, 100, 200, 300];
    let sends = |nodes: usize, hearsay| {
        let size = of(nodes, TIMEOUT);
        let Traffic { out, inside, .. } = traffic(Run::Bare(size, hearsay));
        (nodes as f64, (out + inside) * 8.0 * size.machines as f64 / nodes as f64)
    };
    // With one node on each machine, all traffic leaves the machine.
    let upper_bound = |nodes: usize| (nodes as f64, TrafficModel::new(nodes, 1, TIMEOUT).bits_per_second());
    Plot::new(
        "What one node sends",
        Shape::Lines,
        Axis::log("nodes", Unit::Number),
        Axis::log("sent by one node, timeout 15 s", Unit::BitsPerSecond),
    )
    .series("no ping saved", [20, 50, 100, 200].map(|nodes| sends(nodes, Hearsay::Ignored)))
    .formula("at most", SIZES.map(upper_bound))
    .series("pings saved by gossip", SIZES.map(|nodes| sends(nodes, Hearsay::Believed)))
}

/// The time until a dead node is detected, by cluster size.
fn spread() -> Plot {
    let runs = plan().into_iter().filter_map(|run| match run {
        Run::Deaths(size, _) => Some((size.nodes as f64, deaths(run))),
        _ => None,
    });
    let runs: Vec<_> = runs.collect();
    let median = |time: fn(&Detection) -> Millis| {
        let point = move |(nodes, deaths): &(f64, Vec<Detection>)| {
            let mut times: Vec<Millis> = deaths.iter().map(time).collect();
            times.sort();
            (*nodes, times[times.len() / 2].0 as f64)
        };
        runs.iter().map(point).collect::<Vec<_>>()
    };
    let worst = runs.iter().map(|(nodes, deaths)| {
        let worst = deaths.iter().map(|death| death.known.0).max();
        (*nodes, worst.unwrap_or(0) as f64)
    });
    Plot::new(
        "From crash to FAIL",
        Shape::Lines,
        Axis::log("nodes", Unit::Number),
        Axis::new("time since the crash", Unit::Millis),
    )
    .series("the first node suspects it (median)", median(|death| death.suspected))
    .series("all nodes know that it has failed (median)", median(|death| death.known))
    .formula("one timeout and a half", [6.0, 200.0].map(|nodes| (nodes, TIMEOUT.0 as f64 * 1.5)))
    .series("all nodes know (worst of all runs)", worst)
}

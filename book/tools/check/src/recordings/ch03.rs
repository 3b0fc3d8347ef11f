//! Plots of chapter 3.

use core_types::Millis;
use sim::nodes::measurements::{self, KIB, MIB, SyncProgress, Tree};

use book_preprocessor::data::{Axis, Plot, Recording, Shape, Unit, Which};

pub(super) fn all() -> Vec<(&'static str, Recording)> {
    let limits = [256 * KIB, MIB];
    let runs =
        limits.map(|limit| (limit, measurements::sync_progress(limit, Millis::from_secs(30), Millis(200))));
    vec![
        ("ch03-outgoing", outgoing().into()),
        ("ch03-spread", spread().into()),
        ("ch03-delay", delay().into()),
        ("ch03-small-buffer", small_buffer(&runs).into()),
    ]
}

/// The numbers of replicas on the x axis.
const REPLICAS: [usize; 7] = [1, 2, 3, 4, 6, 9, 12];

/// The bytes that the master sends for each mebibyte written.
fn outgoing() -> Plot {
    let counted =
        |tree| REPLICAS.map(|replicas| (replicas as f64, measurements::outgoing(tree, replicas, MIB) as f64));
    Plot::new(
        "Master's traffic per mebibyte written",
        Shape::Lines,
        Axis::new("replicas", Unit::Number),
        Axis::new("bytes sent by the master", Unit::Bytes),
    )
    .series("star", counted(Tree::Star))
    .series("tree, 3 replicas each", counted(Tree::Layers(3)))
}

/// The time until the last replica has received a burst of one mebibyte.
fn spread() -> Plot {
    let counted =
        |tree| REPLICAS.map(|replicas| (replicas as f64, measurements::spread(tree, replicas, MIB).0 as f64));
    Plot::new(
        "Time for a 1 MiB burst to reach all replicas",
        Shape::Lines,
        Axis::new("replicas", Unit::Number),
        Axis::new("time until the last one has it", Unit::Millis),
    )
    .series("star", counted(Tree::Star))
    .series("tree, 3 replicas each", counted(Tree::Layers(3)))
    .series("chain", counted(Tree::Layers(1)))
}

/// The time that a small write takes to reach each level of the replication tree.
fn delay() -> Plot {
    let layers = measurements::layers(5, 300);
    let points = |value: fn(&measurements::Layer) -> Millis| {
        let numbered = layers.iter().enumerate();
        let points: Vec<_> =
            numbered.map(|(index, layer)| ((index + 1) as f64, value(layer).0 as f64)).collect();
        points
    };
    Plot::new(
        "Replication delay by layer",
        Shape::Lines,
        Axis::new("layers below the master", Unit::Number),
        Axis::new("time until a write arrives", Unit::Millis),
    )
    .series("median", points(|layer| layer.median))
    .series("99th percentile", points(|layer| layer.slow))
}

/// The master's pending output for a replica during its first synchronisation, with two buffer limits.
fn small_buffer(runs: &[(u64, SyncProgress)]) -> Plot {
    let plot = Plot::new(
        "Output buffer with a small and a sufficient limit",
        Shape::Lines,
        Axis::new("time since the replica was started", Unit::Millis),
        Axis::new("pending output for the replica", Unit::Bytes),
    );
    let plot = runs.iter().fold(plot, |plot, (limit, progress)| {
        let points = progress.samples.iter().map(|sample| (sample.at.0 as f64, sample.waiting as f64));
        plot.series(&named(*limit, progress), points)
    });
    plot.mark(Which::Y, runs[0].0 as f64, "the small limit")
}

fn named(limit: u64, progress: &SyncProgress) -> String {
    let syncs = match progress.full_syncs {
        1 => "1 full sync".to_string(),
        count => format!("{count} full syncs"),
    };
    format!("limit {}: {syncs}", Unit::Bytes.show(limit as f64))
}

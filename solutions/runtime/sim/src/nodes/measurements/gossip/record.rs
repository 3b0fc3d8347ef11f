//! Recorded results of the large runs, which take minutes. The book reads its numbers from this file.
//!
//! Each line has a run's name, a colon, and its results. Code that uses the file repeats the small runs,
//! of both whole and bare nodes, and checks that they match. A change that shows only in a large cluster goes
//! unnoticed until the example `gossip_size` writes the file again.

use core_types::Millis;

use super::{Detection, Hearsay, Size, Traffic, bare, deaths, whole, whole_deaths};

/// The path of the file, for writing it.
pub const FILE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/data/gossip-size.txt");

const RECORDED: &str = include_str!("../../../../data/gossip-size.txt");

/// How long the bandwidth is measured.
const COUNTED: Millis = Millis::from_secs(60);

/// Runs with up to this many nodes are fast enough to repeat.
const FEW: usize = 20;

/// One run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Run {
    /// A healthy cluster of whole nodes.
    Whole(Size),
    /// A healthy cluster of nodes that run only the bus code.
    Bare(Size, Hearsay),
    /// A cluster in which this many masters crash, one after the other.
    Deaths(Size, usize),
    /// Like `Deaths`, but with whole nodes.
    WholeDeaths(Size, usize),
}

/// The result of a run.
#[derive(Clone, Debug, PartialEq)]
pub enum Outcome {
    /// The traffic of a healthy cluster.
    Traffic(Traffic),
    /// The detection times of each crash.
    Deaths(Vec<Detection>),
}

/// A cluster with ten nodes on each machine.
pub fn of(nodes: usize, timeout: Millis) -> Size {
    Size { nodes, machines: (nodes / 10).max(2), timeout }
}

/// All runs of the file, in its order.
pub fn plan() -> Vec<Run> {
    let timeouts = [15, 20].map(Millis::from_secs);
    let mut plan: Vec<Run> = Vec::new();
    for nodes in [6, 20, 50, 100, 300] {
        plan.push(Run::Bare(of(nodes, timeouts[0]), Hearsay::Believed));
    }
    for size in timeouts.map(|timeout| of(200, timeout)) {
        plan.extend([
            Run::Bare(size, Hearsay::Believed),
            Run::Bare(size, Hearsay::Ignored),
            Run::Whole(size),
        ]);
    }
    for nodes in [20, 50, 100] {
        plan.push(Run::Bare(of(nodes, timeouts[0]), Hearsay::Ignored));
    }
    for (nodes, count) in [(6, 20), (20, 20), (50, 20), (100, 20), (200, 10)] {
        plan.push(Run::Deaths(of(nodes, timeouts[0]), count));
    }
    plan.push(Run::WholeDeaths(of(200, timeouts[0]), 8));
    // The book does not show these two. They are repeated, so that a change in the whole node is noticed.
    plan.extend([Run::Whole(of(FEW, timeouts[0])), Run::WholeDeaths(of(6, timeouts[0]), 8)]);
    plan
}

impl Run {
    /// Performs the run, and returns its line for the file.
    pub fn line(self) -> String {
        let outcome = match self {
            Run::Whole(size) => Outcome::Traffic(whole(size, COUNTED, 1)),
            Run::Bare(size, hearsay) => Outcome::Traffic(bare(size, hearsay, COUNTED, 1)),
            Run::Deaths(size, count) => Outcome::Deaths(deaths(size, count, 1)),
            Run::WholeDeaths(size, count) => Outcome::Deaths(whole_deaths(size, count, 1)),
        };
        let fields = match outcome {
            Outcome::Traffic(Traffic { pings, out, inside, busiest }) => {
                format!("{pings:.2} {out:.0} {inside:.0} {busiest:.0}")
            }
            Outcome::Deaths(deaths) => {
                let word = |Detection { suspected, agreed, known }: &Detection| {
                    format!("{}/{}/{}", suspected.0, agreed.0, known.0)
                };
                deaths.iter().map(word).collect::<Vec<_>>().join(" ")
            }
        };
        format!("{}: {fields}", self.name())
    }

    /// The recorded result. `None` if the line is missing or malformed.
    pub fn recorded(self) -> Option<Outcome> {
        let fields = self.recorded_line()?.split_once(": ")?.1.split(' ');
        if let Run::Deaths(..) | Run::WholeDeaths(..) = self {
            let death = |word: &str| {
                let times: Result<Vec<u64>, _> = word.split('/').map(str::parse).collect();
                let [suspected, agreed, known] = times.ok()?.try_into().ok()?;
                let [suspected, agreed, known] = [suspected, agreed, known].map(Millis);
                Some(Detection { suspected, agreed, known })
            };
            return Some(Outcome::Deaths(fields.map(death).collect::<Option<_>>()?));
        }
        let numbers: Result<Vec<f64>, _> = fields.map(str::parse).collect();
        let [pings, out, inside, busiest] = numbers.ok()?.try_into().ok()?;
        Some(Outcome::Traffic(Traffic { pings, out, inside, busiest }))
    }

    /// Repeats a small run, and describes any difference from the file.
    pub fn difference(self) -> Option<String> {
        let (Run::Whole(size) | Run::Bare(size, _) | Run::Deaths(size, _) | Run::WholeDeaths(size, _)) = self;
        if size.nodes > FEW {
            return None;
        }
        let (then, now) = (self.recorded_line().unwrap_or("nothing"), self.line());
        (then != now).then(|| format!("recorded: {then}\nnow:      {now}"))
    }

    fn recorded_line(self) -> Option<&'static str> {
        let name = format!("{}: ", self.name());
        RECORDED.lines().find(|line| line.starts_with(&name))
    }

    /// The run's name, which starts its line.
    pub fn name(self) -> String {
        let (what, Size { nodes, machines, timeout }) = match self {
            Run::Whole(size) => ("whole nodes".to_string(), size),
            Run::Bare(size, Hearsay::Believed) => ("bare nodes".into(), size),
            Run::Bare(size, Hearsay::Ignored) => ("bare nodes without hearsay".into(), size),
            Run::Deaths(size, count) => (format!("{count} deaths"), size),
            Run::WholeDeaths(size, count) => (format!("{count} deaths of whole nodes"), size),
        };
        format!("{what}, {nodes} on {machines}, timeout {}", timeout.0)
    }
}

/// The header of the file.
pub const HEAD: &str = "\
# Written by `cargo run --release -p sim --features nodes --example gossip_size`; see measurements::gossip.
# Quiet clusters: pings a second of one node; bytes a second that a machine sends to others, that stay on it, and that
# the busiest sends to others. Deaths: milliseconds until the first node suspects, until it is agreed, until all know.
";

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_gossip_runs_are_recorded_and_the_small_ones_are_up_to_date() {
        for run in plan() {
            assert!(run.recorded().is_some(), "`{}` is to be recorded", run.name());
            if let Some(difference) = run.difference() {
                panic!("{difference}");
            }
        }
    }

    #[test]
    fn the_gossip_model_and_full_nodes_use_the_same_bandwidth() {
        // Each recording is one run. With a timeout of 20 s, a whole node sends 4.7 to 5.7 pings a second,
        // depending on the seed, and the model's run has 4.6.
        for (timeout, tolerance) in [(15, 0.05), (20, 0.3)] {
            let size = of(200, Millis::from_secs(timeout));
            let [Some(Outcome::Traffic(whole)), Some(Outcome::Traffic(bare))] =
                [Run::Whole(size), Run::Bare(size, Hearsay::Believed)].map(Run::recorded)
            else {
                panic!("both are recorded");
            };
            assert!((whole.out / bare.out - 1.0).abs() < tolerance, "{whole:?} {bare:?}");

            let bytes_per_ping = |run: &Traffic| run.out / run.pings;
            assert!(
                (bytes_per_ping(&whole) / bytes_per_ping(&bare) - 1.0).abs() < 0.01,
                "{whole:?} {bare:?}"
            );
        }
        // Check the current code too, with a small cluster. Its traffic varies by a few percent from seed to
        // seed, so compare the totals of several runs.
        let size = Size { nodes: 10, machines: 2, timeout: Millis::from_secs(5) };
        let seeds = [1, 2, 3, 4, 5, 6];
        let whole = seeds.map(|seed| whole(size, COUNTED, seed));
        let bare = seeds.map(|seed| bare(size, Hearsay::Believed, COUNTED, seed));
        for rate in [|run: &Traffic| run.out, |run: &Traffic| run.pings] {
            let ratio = whole.iter().map(rate).sum::<f64>() / bare.iter().map(rate).sum::<f64>();
            assert!((ratio - 1.0).abs() < 0.05, "{whole:?} {bare:?}");
        }
    }

    #[test]
    fn gossiped_pong_times_reduce_the_number_of_pings() {
        let size = of(20, Millis::from_secs(15));
        let [believed, ignored] =
            [Hearsay::Believed, Hearsay::Ignored].map(|hearsay| bare(size, hearsay, COUNTED, 1));
        let bound = node::layers::gossip::TrafficModel::new(20, 10, size.timeout).pings_per_second();
        assert!(believed.pings < 0.75 * ignored.pings, "{believed:?} {ignored:?}");
        assert!((0.7 * bound..=bound).contains(&ignored.pings), "{ignored:?} {bound}");
    }

    #[test]
    fn all_nodes_flag_fail_within_two_node_timeouts() {
        let size = of(20, Millis::from_secs(15));
        for Detection { suspected, agreed, known } in deaths(size, 3, 2) {
            let (least, most) = (size.timeout, Millis(size.timeout.0 * 2));
            assert!(least < suspected && suspected <= agreed && agreed < known && known < most);
            assert_eq!(known.since(agreed), Millis(1), "whoever counts the votes tells everybody");
        }
    }

    #[test]
    fn the_gossip_model_and_full_nodes_detect_a_crash_equally_fast() {
        let median = |deaths: &[Detection], time: fn(&Detection) -> Millis| {
            let mut times: Vec<Millis> = deaths.iter().map(time).collect();
            times.sort();
            times[times.len() / 2].0 as f64
        };
        let alike = |whole: &[Detection], bare: &[Detection], within: f64| {
            for time in [|death: &Detection| death.suspected, |death: &Detection| death.known] {
                let ratio = median(whole, time) / median(bare, time);
                assert!((ratio - 1.0).abs() < within, "{whole:?} {bare:?}");
            }
        };
        let size = of(200, Millis::from_secs(15));
        let [Some(Outcome::Deaths(whole)), Some(Outcome::Deaths(bare))] =
            [Run::WholeDeaths(size, 8), Run::Deaths(size, 10)].map(Run::recorded)
        else {
            panic!("both are recorded");
        };
        alike(&whole, &bare, 0.05);
        // Check the current code too, with a small cluster.
        let size = Size { nodes: 10, machines: 2, timeout: Millis::from_secs(5) };
        alike(&whole_deaths(size, 8, 1), &deaths(size, 20, 1), 0.2);
    }
}

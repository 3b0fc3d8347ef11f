//! The tables that measure the drills of chapter 10.

mod disks;
mod operating_costs;

use anyhow::Result;

use super::{Recorded, Scripts};

pub(super) fn all(scripts: &Scripts) -> Result<Recorded> {
    Ok(vec![
        ("ch10-disk-election", disks::election(scripts)?.into()),
        ("ch10-slow-disk", disks::slow_disk().into()),
        ("ch10-bandwidth", operating_costs::bandwidth().into()),
        ("ch10-maintenance", operating_costs::maintenance(scripts)?.into()),
    ])
}

#[cfg(test)]
mod tests {
    use book_preprocessor::data::{Cell, Recording, Table};

    /// Reads a recorded table. `cargo book check` verifies that it is up to date.
    fn recorded(name: &str) -> Table {
        let file = format!("{}/../../src/traces/{name}.json", env!("CARGO_MANIFEST_DIR"));
        let recording = Recording::from_json(&std::fs::read_to_string(file).unwrap());
        let Ok(Recording::Table(table)) = recording else { panic!("{name} is no table") };
        table
    }

    fn rows(table: &Table) -> Vec<(f64, String)> {
        let rows = table.rows.iter().map(|row| match &row[..] {
            [Cell::Number(at), Cell::Text(who), Cell::Text(seen)] => (*at, format!("{who}: {seen}")),
            other => panic!("{other:?}"),
        });
        rows.collect()
    }

    fn when(table: &Table, what: &str) -> f64 {
        let found = rows(table).into_iter().find(|(_, text)| text.contains(what));
        found.unwrap_or_else(|| panic!("{what} is not in {table:?}")).0
    }

    fn numbers(table: &Table, row: &str) -> Vec<f64> {
        let found = table.rows.iter().find(|cells| cells[0] == Cell::from(row)).expect("the row is there");
        found[1..]
            .iter()
            .filter_map(|cell| if let Cell::Number(n) = cell { Some(*n) } else { None })
            .collect()
    }

    #[test]
    fn the_drill_logbooks_support_the_chapter_text() {
        let kill = recorded("ch10-kill");
        assert!(
            (6000.0..7000.0).contains(&when(&kill, "redis-2: `ROLE`: master")),
            "five seconds after the kill"
        );
        let (open, converted) = (when(&kill, "client: hears `OK`"), when(&kill, "redis-1: `ROLE`: slave"));
        assert!((10_000.0..12_000.0).contains(&(converted - open)), "{open} {converted}");
        let partition = recorded("ch10-partition");
        let stops = when(&partition, "A: log: `Cluster state changed: fail`");
        assert!(stops < when(&partition, "Failover election won"), "A stops first, this time");
        assert!(when(&partition, "client 2: hears `CLUSTERDOWN") < stops);
        let buffer = recorded("ch10-full-buffer");
        assert!(when(&buffer, "`sync_full:3`") > when(&buffer, "CONFIG SET") && when(&buffer, "up`") > 0.0);
        let clock = recorded("ch10-clock");
        assert!(when(&clock, "client: hears `(nil)`") > when(&clock, "the master's clock"));
        let back = when(&clock, "set back");
        assert!(rows(&clock).iter().all(|(at, _)| *at <= back), "nothing is seen behind it");
    }

    #[test]
    fn the_disk_logbooks_support_the_chapter_text() {
        let slow = recorded("ch10-disk-slow");
        let [replaced, recovered, converted] =
            ["redis-2: log: `MASTER MODE", "back to normal speed", "redis-1: `ROLE`: slave"]
                .map(|what| when(&slow, what));
        let since = |at: f64, from: f64| at - from;
        assert!((5000.0..7000.0).contains(&since(replaced, 1000.0)), "{replaced}");
        assert!((10_000.0..12_000.0).contains(&since(converted, recovered)), "{recovered} {converted}");
        let lines = rows(&slow);
        assert!(when(&slow, "redis-1: log") > replaced, "it says nothing of its disk");
        let replies = lines.iter().filter(|(at, text)| text == "client: hears `OK`" && *at > replaced - 1.0);
        assert_eq!(replies.count(), 5, "it goes on to acknowledge");
        let full = recorded("ch10-disk-full");
        let refused = when(&full, "client: hears `MISCONF");
        assert!(when(&full, "redis-1: `PING`: `MISCONF") <= refused && refused < when(&full, "+sdown"));
        assert!(when(&full, "+sdown") < when(&full, "redis-2: `ROLE`: master"));
        assert!(when(&full, "DB saved on disk") > when(&full, "disk space is freed"));
    }

    #[test]
    fn the_cost_tables_support_the_chapter_text() {
        let disk = recorded("ch10-slow-disk");
        let ping = |when: &str| numbers(&disk, &format!("`always`: a `PING` {when}"))[3];
        assert!(numbers(&disk, "`everysec`")[3] >= 3000.0 && ping("behind a write") >= 3000.0);
        assert!(ping("between two") < 10.0);
        let syncs = numbers(&disk, "`everysec`, if only `fsync` takes so long");
        assert!(syncs.len() == 4 && syncs.iter().all(|longest| *longest < 10.0), "{syncs:?}");
        let election = recorded("ch10-disk-election");
        for whose in ["the voters': B and C", "the replica's"] {
            let took = numbers(&election, whose);
            let later = took.iter().map(|at| (at - took[0]).round()).collect::<Vec<_>>();
            // The 12 s column has no number, because that election never ends.
            assert_eq!(later, [0.0, 999.0, 2999.0, 5999.0], "{whose}: later by what the disk takes, once");
        }
        let methods = recorded("ch10-maintenance");
        let [planned, forced, plug] = [
            "`CLUSTER FAILOVER`, then stop it",
            "`CLUSTER FAILOVER FORCE`, then stop it",
            "pull the plug, and wait",
        ]
        .map(|method| numbers(&methods, method));
        assert!(planned[0] < 500.0 && planned[2] == 0.0, "{planned:?}");
        assert!(forced[0] < planned[0] && forced[2] > 0.0, "{forced:?}");
        assert!(plug[0] > 6000.0 && plug[2] > 0.0, "{plug:?}");
    }
}

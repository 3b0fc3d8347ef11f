//! Seeds that have once broken a rule, with what each has shown. [`family`](crate::family) plays them before any others, so that
//! what was found once by chance is looked for always.
//!
//! The family is the title that its test gives to `family::check`. Each seed is a whole run, and what it plays may shift when a node
//! sends a packet more: what it has shown has a scenario of its own as well, with the name that is given here.

/// Family, seed, and the test that shows the same on purpose.
pub(crate) const KEPT: [(&str, u64, &str); 7] = [
    // Two halves of a cluster, each with a majority of the masters that it knows.
    ("clusters", 5787, "each_half_elects_after_a_takeover_that_the_other_has_not_heard_of"),
    // A replica died as a master before its disk had that; its old master came back without data.
    ("clusters", 2816, "a_takeover_that_dies_with_its_machine_has_never_been"),
    // The request for a manual failover arrived after the repair, and the master's pause outlasted `repl-timeout`.
    ("clusters", 3_000_032, "a_master_that_waits_for_a_manual_failover_has_not_settled"),
    // A replica timed out, and the rest of its snapshot left as the connection was closed.
    ("topologies", 18_000_098, "a_dropped_replica_does_not_count_when_its_snapshot_leaves"),
    // Two replicas follow each other, and the one loads an older snapshot from the other.
    ("replicas ordered about", 16196, "a_replica_in_a_ring_goes_back_and_ends_its_replicas_links"),
    ("replicas ordered about", 44146, "a_replica_in_a_ring_goes_back_and_ends_its_replicas_links"),
    ("replicas ordered about", 50503, "a_replica_in_a_ring_goes_back_and_ends_its_replicas_links"),
];

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    fn sources(folder: &Path) -> String {
        let entries = std::fs::read_dir(folder).expect("the tests are there").flatten();
        let read = |path: &Path| match path.is_dir() {
            true => sources(path),
            false => std::fs::read_to_string(path).unwrap_or_default(),
        };
        entries.map(|entry| read(&entry.path())).collect()
    }

    #[test]
    fn each_kept_seed_names_a_family_and_a_scenario_that_exist() {
        let tests = sources(&Path::new(env!("CARGO_MANIFEST_DIR")).join("tests"));
        for (family, seed, scenario) in KEPT {
            assert!(tests.contains(&format!("\"{family}\"")), "{seed}: no family \"{family}\"");
            assert!(tests.contains(&format!("fn {scenario}()")), "{seed}: no scenario {scenario}");
        }
    }
}

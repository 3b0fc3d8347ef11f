//! Copies the solutions that are layers of a node, with their known wrong answers.

use std::env;
use std::path::{Path, PathBuf};

use regions::copy::{self, Generator};
use regions::{files, mistakes};

/// The folders in `solutions/` of labs 0 to 9.
const LAYERS: [&str; 10] = [
    "wire",
    "one-replica",
    "offsets",
    "trees",
    "watching",
    "failover",
    "sharding",
    "gossip",
    "redirection",
    "election",
];

/// The repository, from where cargo runs this script.
const ROOT: &str = "../..";

fn main() -> Result<(), String> {
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("cargo sets OUT_DIR")?);
    let mut generator = Generator::new(&out);
    let mut modules = String::new();
    for layer in LAYERS {
        let solution = Path::new(ROOT).join("solutions").join(layer);
        watch(&solution.join("src"));
        watch(&solution.join("exercises"));
        let sources = copy::reference(&solution)?;
        let choices = mistakes::choices(&solution, &sources)?;
        modules += &generator.write_module(&layer.replace('-', "_"), sources, choices)?;
    }
    let safeguards = Path::new(ROOT).join("solutions/safeguards");
    watch(&safeguards);
    let sources = copy::reference(&safeguards)?;
    let choices = mistakes::declared_in(&safeguards.join("redis-7.0"), &sources)?;
    generator.mark_as_redis(&choices);
    modules += &generator.write_module("safeguards", sources, choices)?;
    files::write_if_changed(&out.join("layers.rs"), &(modules + &generator.table()))
}

fn watch(path: &Path) {
    println!("cargo::rerun-if-changed={}", path.display());
}

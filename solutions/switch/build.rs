//! Copies the solutions that are layers of a node, with their known wrong answers.

use std::env;
use std::error::Error;
use std::path::{Path, PathBuf};

use lessons::{labs, mistakes};
use regions::copy::{self, Generator};
use regions::files;

/// The repository root, relative to the directory in which cargo runs this script.
const ROOT: &str = "../..";

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(ROOT);
    let out = PathBuf::from(env::var_os("OUT_DIR").ok_or("cargo sets OUT_DIR")?);
    let mut generator = Generator::new(&out);
    let mut modules = String::new();
    // The server's Cargo features list the labs that are layers.
    watch(&root.join("solutions/server/Cargo.toml"));
    for lab in labs::load(root)?.iter().filter(|lab| lab.layer) {
        let solution = root.join(&lab.solution);
        watch(&solution.join("src"));
        watch(&solution.join("exercises"));
        let sources = copy::reference(&solution)?;
        let choices = mistakes::choices(&solution, &sources)?;
        let module = files::slashes(lab.solution.strip_prefix("solutions")?).replace('-', "_");
        modules += &generator.write_module(&module, sources, choices)?;
    }
    let safeguards = root.join("solutions/safeguards");
    watch(&safeguards);
    let sources = copy::reference(&safeguards)?;
    let choices = mistakes::declared_in(&safeguards.join("redis-7.0"), &sources)?;
    generator.mark_as_redis(&choices);
    modules += &generator.write_module("safeguards", sources, choices)?;
    Ok(files::write_if_changed(&out.join("layers.rs"), &(modules + &generator.table()))?)
}

fn watch(path: &Path) {
    println!("cargo::rerun-if-changed={}", path.display());
}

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
    let promised = promised()?;
    for layer in LAYERS {
        let solution = Path::new(ROOT).join("solutions").join(layer);
        watch(&solution.join("src"));
        watch(&solution.join("exercises"));
        let sources = copy::reference(&solution)?;
        let mut choices = mistakes::choices(&solution, &sources)?;
        choices.retain(|choice| promised.as_ref().is_none_or(|names| names.contains(&choice.name)));
        modules += &generator.write_module(&layer.replace('-', "_"), sources, choices)?;
    }
    files::write_if_changed(&out.join("layers.rs"), &(modules + &generator.table()))
}

fn watch(path: &Path) {
    println!("cargo::rerun-if-changed={}", path.display());
}

/// The wrong answers that take promises away, if only those are wanted.
#[cfg(feature = "promised")]
fn promised() -> Result<Option<Vec<String>>, String> {
    let root = Path::new(ROOT);
    let mut names = Vec::new();
    for (chapter, room) in (0..).map_while(|chapter| Some((chapter, lessons::room(root, chapter)?))) {
        watch(&room.join("promises.toml"));
        names
            .extend(lessons::promises::load(root, chapter)?.into_iter().flat_map(|promise| promise.mistakes));
    }
    Ok(Some(names))
}

#[cfg(not(feature = "promised"))]
fn promised() -> Result<Option<Vec<String>>, String> {
    Ok(None)
}

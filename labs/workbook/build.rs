//! Packs the whole workbook into a release build of this program, for `workbook new` and `workbook update`.

use std::env;
use std::fs;
use std::path::Path;

#[cfg(feature = "packed")]
#[path = "src/update/tree.rs"]
#[allow(dead_code, reason = "the program unpacks with it")]
mod tree;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    // A debug build runs inside the workbook, so it needs no archive.
    let archive = if variable("PROFILE") == "release" { packed() } else { Vec::new() };
    fs::write(Path::new(&variable("OUT_DIR")).join("workbook.tar.gz"), archive)
        .expect("the archive can be written");
}

fn variable(name: &str) -> String {
    env::var(name).unwrap_or_default()
}

#[cfg(feature = "packed")]
fn packed() -> Vec<u8> {
    let root = Path::new(&variable("CARGO_MANIFEST_DIR")).join("../..");
    let files = tree::Tree::of_folder(&root).expect("the workbook can be read");
    for path in files.0.keys() {
        println!("cargo::rerun-if-changed={}", root.join(path).display());
    }
    files.packed().expect("the workbook can be packed")
}

#[cfg(not(feature = "packed"))]
fn packed() -> Vec<u8> {
    Vec::new()
}

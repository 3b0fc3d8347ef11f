//! Sets `cfg(has_other_designs)` for the tests, unless this is a handout, which omits those designs.

use std::path::Path;

fn main() {
    // The folder is watched rather than the file, because Cargo counts a missing file as always changed.
    println!("cargo::rerun-if-changed=../lab-9-election/tests");
    println!("cargo::rustc-check-cfg=cfg(has_other_designs)");
    if Path::new("../lab-9-election/tests/task/votes.rs").exists() {
        println!("cargo::rustc-cfg=has_other_designs");
    }
}

//! Packs the whole workbook into a release build of `workbook`, for `workbook new` and `workbook update`.

use std::env;
use std::fs;
use std::path::Path;

#[cfg(feature = "packed")]
#[path = "src/file_tree.rs"]
#[allow(dead_code, reason = "the library unpacks with it")]
mod file_tree;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let archive = Path::new(&env::var_os("OUT_DIR").expect("cargo sets OUT_DIR")).join("workbook.tar.gz");
    // A debug build runs inside the workbook, so its archive stays empty.
    fs::write(&archive, []).expect("the archive can be written");
    #[cfg(feature = "packed")]
    if env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        let root = Path::new(&env::var_os("CARGO_MANIFEST_DIR").unwrap_or_default()).join("../../..");
        let files = file_tree::FileTree::of_folder(&root).expect("the workbook can be read");
        for path in files.0.keys() {
            println!("cargo::rerun-if-changed={}", root.join(path).display());
        }
        fs::write(&archive, files.packed(flate2::Compression::best()).expect("the workbook can be packed"))
            .expect("the archive can be written");
    }
}

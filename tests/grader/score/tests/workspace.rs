//! Which crates may depend on which, by their folders. Cargo itself forbids only cycles.
//!
//! A crate depends on the crates in its manifest. It also depends on each file that it compiles in with
//! `#[path]`, `include!`, `include_str!` or `include_bytes!`, which no manifest shows.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use formats::modules::Modules;
use serde_json::Value;

/// A crate or a file that a package needs in order to compile.
struct Dependency {
    /// The absolute path of the crate's folder, or of the file.
    path: PathBuf,
    /// Is it needed only by tests, benchmarks or examples?
    is_dev: bool,
}

#[test]
fn crates_lie_side_by_side() {
    let metadata = metadata();
    let folders: Vec<&Path> = elements(&metadata["packages"]).map(folder).collect();
    for inner in &folders {
        let outer = folders.iter().find(|other| *other != inner && inner.starts_with(other));
        assert_eq!(outer, None, "{inner:?} lies inside another crate");
    }
}

#[test]
fn manifests_depend_in_one_direction() {
    assert_one_direction(manifest_dependencies);
}

#[test]
fn included_files_depend_in_one_direction() {
    assert_one_direction(compiled_files);
}

/// Checks that only tests use `tests/`, and that in `labs/` only a lab's tests use `solutions/`.
fn assert_one_direction(dependencies: fn(&Value) -> Vec<Dependency>) {
    let metadata = metadata();
    let root = path(&metadata["workspace_root"]);

    let mut uses_of_solutions = 0;
    for package in elements(&metadata["packages"]) {
        let user = folder(package).strip_prefix(root).unwrap();
        let is_lab = package["name"].as_str().unwrap().starts_with("lab-");
        for Dependency { path, is_dev } in dependencies(package) {
            // A learner's helper module may be outside the repository.
            let Ok(used) = path.strip_prefix(root) else { continue };
            if used.starts_with("tests") && !user.starts_with("tests") {
                assert!(is_dev, "{user:?} may use {used:?} only in its tests");
            }
            if used.starts_with("solutions") && user.starts_with("labs") {
                assert!(is_lab && is_dev, "{user:?} uses {used:?}, which only a lab's tests may do");
                uses_of_solutions += 1;
            }
        }
    }
    assert!(uses_of_solutions > 0, "the labs' tests depend on the solutions");
}

/// The crates that a package's manifest names by their path.
fn manifest_dependencies(package: &Value) -> Vec<Dependency> {
    elements(&package["dependencies"])
        .filter(|entry| entry["path"].is_string())
        .map(|entry| Dependency { path: path(&entry["path"]).to_owned(), is_dev: entry["kind"] == "dev" })
        .collect()
}

/// The files that the compiler reads for a package's targets. `cfg` is not evaluated, so a file that a unit
/// test includes counts as a dependency of its library.
fn compiled_files(package: &Value) -> Vec<Dependency> {
    let mut dependencies = Vec::new();
    for target in elements(&package["targets"]) {
        let is_dev = ["test", "bench", "example"].iter().any(|kind| target["kind"][0] == *kind);
        let crate_root = path(&target["src_path"]).to_owned();
        let modules = Modules::of(folder(package), [crate_root], read);
        dependencies.extend(modules.files.into_iter().map(|path| Dependency { path, is_dev }));
    }
    dependencies
}

fn read(file: &Path) -> String {
    fs::read_to_string(file).unwrap()
}

fn metadata() -> Value {
    let arguments = ["metadata", "--no-deps", "--format-version=1"];
    let output = Command::new(env!("CARGO")).args(arguments).output().unwrap();
    serde_json::from_slice(&output.stdout).expect("cargo prints JSON")
}

fn folder(package: &Value) -> &Path {
    path(&package["manifest_path"]).parent().unwrap()
}

fn path(value: &Value) -> &Path {
    Path::new(value.as_str().unwrap())
}

fn elements(array: &Value) -> impl Iterator<Item = &Value> {
    array.as_array().unwrap().iter()
}

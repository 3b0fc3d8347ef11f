//! Checks the dependency rules and the code paths that `solutions/README.md` describes.

#![expect(clippy::disallowed_methods, reason = "reads the sources")]

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn read(path: impl AsRef<Path>) -> String {
    let path = root().join(path);
    fs::read_to_string(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// All `.rs` files below a folder.
fn rust_files(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).expect("a folder").map(|entry| entry.expect("a file").path());
    let files = paths.flat_map(|path| if path.is_dir() { rust_files(&path) } else { vec![path] });
    files.filter(|path| path.extension().is_some_and(|extension| extension == "rs")).collect()
}

/// The name and folder of each crate that other crates can depend on.
fn workspace_crates() -> BTreeMap<String, String> {
    let manifest = read("Cargo.toml");
    let entries = manifest.lines().filter_map(|line| line.split_once(" = { path = \""));
    entries.map(|(name, rest)| (name.into(), rest.split('"').next().unwrap().into())).collect()
}

/// The folders of the workspace crates that a crate or its build script depends on, on any platform.
fn dependencies(folder: &str) -> Vec<String> {
    let (manifest, crates) = (read(Path::new(folder).join("Cargo.toml")), workspace_crates());
    let tables = manifest.split("\n[").filter_map(|table| table.split_once("dependencies]\n"));
    let lines = tables.filter(|(kind, _)| !kind.ends_with("dev-")).flat_map(|(_, lines)| lines.lines());
    lines.filter_map(|line| crates.get(line.split(['.', ' ', '=']).next()?).cloned()).collect()
}

/// The folders of all crates in and below `folder`.
fn crates_below(folder: &str) -> Vec<String> {
    let entries = fs::read_dir(root().join(folder)).into_iter().flatten();
    let below =
        entries.flat_map(|entry| crates_below(&format!("{folder}/{}", entry.unwrap().file_name().display())));
    below.chain(root().join(folder).join("Cargo.toml").exists().then(|| folder.into())).collect()
}

/// The order in `ARCHITECTURE.md`, for the folders of crates.
fn may_depend(user: &str, used: &str) -> bool {
    let order = ["server", "server/processes", "sim", "sim/trace", "proxy", "node"];
    let rank = |folder: &str| {
        order.iter().position(|name| folder == format!("solutions/{name}")).unwrap_or(order.len())
    };
    match used {
        // `kit` has sockets, so only whole programs may use it.
        _ if user.ends_with("from-scratch") => used == "labs/given/kit",
        "labs/given/core" => true,
        "labs/given/design" | "labs/given/drill" => {
            !["solutions/node", "solutions/keyspace", "solutions/bus"].contains(&user)
        }
        "labs/course/lessons" | "labs/course/regions" => user == "solutions/switch",
        _ if used.starts_with("labs/lab-") => user == "solutions/node",
        _ => used.starts_with("solutions/") && rank(user) < rank(used),
    }
}

#[test]
fn crates_depend_only_on_lower_layers() {
    let labs = fs::read_dir(root().join("labs")).expect("there are labs");
    let labs = labs.map(|entry| format!("labs/{}", entry.unwrap().file_name().display()));
    for user in labs.filter(|folder| folder.starts_with("labs/lab-")).chain(crates_below("solutions")) {
        for used in dependencies(&user) {
            assert!(may_depend(&user, &used), "{user} depends on {used}");
        }
    }
    // A build dependency, and a dependency on one platform.
    assert!(dependencies("solutions/switch").contains(&"labs/course/regions".into()));
    assert!(dependencies("solutions/server").contains(&"solutions/server/processes".into()));
}

/// The top-level modules of `node`, each with the other modules that it uses.
fn modules() -> BTreeMap<String, BTreeSet<String>> {
    let source = root().join("solutions/node/src");
    let mut modules: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    for path in rust_files(&source) {
        let name = path.strip_prefix(&source).expect("it lies there").iter().next().expect("a name");
        let name = name.to_string_lossy().trim_end_matches(".rs").to_owned();
        let text = read(&path);
        let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
        let used = code
            .flat_map(|line| line.split("crate::").skip(1))
            .map(|rest| rest.split(|ch: char| !ch.is_alphanumeric() && ch != '_').next().unwrap_or_default());
        modules.entry(name).or_default().extend(used.map(str::to_owned));
    }
    modules.remove("lib").expect("the crate has a root");
    for (name, used) in &mut modules {
        assert!(
            !used.contains(""),
            "{name} takes several modules in one `use crate::{{…}}`, which this test cannot read"
        );
        used.remove(name);
        used.remove("layers");
    }
    modules
}

#[test]
fn node_modules_have_no_dependency_cycle() {
    let mut left = modules();
    while !left.is_empty() {
        let last = left.iter().find(|(_, used)| used.is_empty()).map(|(name, _)| name.clone());
        let Some(last) = last else { panic!("these use each other in a cycle: {left:#?}") };
        left.remove(&last);
        left.values_mut().for_each(|used| _ = used.remove(&last));
    }
}

#[test]
fn state_machines_do_not_depend_on_their_host_or_each_other() {
    let machines = ["replication", "cluster", "sentinel", "persistence", "migrate"];
    let modules = modules();
    for machine in machines {
        assert!(modules["node"].contains(machine), "the node does not host {machine}");
        for other in machines.iter().chain(&["node"]) {
            assert!(!modules[machine].contains(*other), "{machine} uses {other}");
        }
    }
}

#[test]
fn replication_does_not_use_the_keyspace() {
    for path in rust_files(&root().join("solutions/node/src/replication")) {
        assert!(!read(&path).contains("keyspace::"), "{} uses the keyspace", path.display());
    }
}

#[test]
fn functions_named_in_the_readme_exist() {
    let mut steps = 0;
    for line in
        read("solutions/README.md").lines().filter(|line| line.starts_with("| ") && line.contains(".rs`, `"))
    {
        let [file, function] = [1, 3].map(|index| line.split('`').nth(index).unwrap_or_default());
        let text = read(Path::new("solutions").join(file));
        assert!(text.contains(&format!("fn {function}(")), "{file} has no function {function}");
        steps += 1;
    }
    assert!(steps >= 21, "three paths are traced, not {steps} steps");
}

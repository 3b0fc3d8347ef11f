//! Checks the dependency rules and the code paths that `solutions/README.md` describes.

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

/// The workspace crates that the crate in `folder` depends on. Dev-dependencies are not included.
fn dependencies(folder: &str) -> Vec<String> {
    let manifest = read(Path::new(folder).join("Cargo.toml"));
    let own = manifest.split("\n[dependencies]\n").nth(1).unwrap_or_default();
    let own = own.split("\n[").next().unwrap_or_default();
    let ours = read("Cargo.toml");
    let is_ours = |name: &&str| ours.contains(&format!("\n{name} = {{ path = "));
    let names = own.lines().filter_map(|line| line.split(['.', ' ', '=']).next());
    names.filter(is_ours).map(str::to_owned).collect()
}

#[test]
fn crates_depend_only_on_lower_layers() {
    // `switch` is a copy of the solutions, with their known wrong answers.
    let decisions = |name: &str| {
        name.starts_with("solution-") || name.starts_with("lab-") || ["safeguards", "switch"].contains(&name)
    };
    let shared = ["core-types"];
    // The crates that a lab, and therefore its solution, may depend on.
    let given = ["core-types", "design", "drill"];
    let chapters = [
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
        "running-it",
        "fix-the-bug",
        "safeguards",
    ];
    for chapter in chapters {
        let allowed = |name: &String| given.contains(&name.as_str());
        let others: Vec<String> =
            dependencies(&format!("solutions/{chapter}")).into_iter().filter(|name| !allowed(name)).collect();
        assert!(others.is_empty(), "solutions/{chapter} decides without {others:?}");
    }
    for entry in fs::read_dir(root().join("labs")).expect("there are labs") {
        let name = entry.expect("a folder").file_name().into_string().expect("a plain name");
        if name.starts_with("lab-") {
            let others = dependencies(&format!("labs/{name}"));
            // `kit` has sockets, so only whole programs may use it.
            let given = if name == "lab-12-from-scratch" { &["kit"][..] } else { &given };
            let allowed = |name: &String| given.contains(&name.as_str());
            assert!(others.iter().all(allowed), "labs/{name} is built with {others:?}");
        }
    }
    for (folder, allowed) in
        [("keyspace", &shared[..]), ("bus", &shared[..]), ("node", &["core-types", "keyspace", "bus"][..])]
    {
        for name in dependencies(&format!("solutions/{folder}")) {
            let is_allowed = allowed.contains(&name.as_str()) || (folder == "node" && decisions(&name));
            assert!(is_allowed, "solutions/{folder} is built with {name}");
        }
    }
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

//! What may depend on what, as `solutions/README.md` says it; and that the paths it traces through the code are there.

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

/// The crates of this repository that another one is built with. What only its tests need may come from anywhere.
fn dependencies(room: &str) -> Vec<String> {
    let manifest = read(Path::new(room).join("Cargo.toml"));
    let own = manifest.split("\n[dependencies]\n").nth(1).unwrap_or_default();
    let own = own.split("\n[").next().unwrap_or_default();
    let ours = read("Cargo.toml");
    let is_ours = |name: &&str| ours.contains(&format!("\n{name} = {{ path = "));
    let names = own.lines().filter_map(|line| line.split(['.', ' ', '=']).next());
    names.filter(is_ours).map(str::to_owned).collect()
}

#[test]
fn crates_depend_on_those_further_down() {
    // `switch` is a copy of the solutions, with their known wrong answers.
    let decisions =
        |name: &str| name.starts_with("solution-") || name.starts_with("lab-") || name == "switch";
    let shared = ["core-types"];
    // What a lab is built with, and so its solution.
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
            let allowed = |name: &String| given.contains(&name.as_str());
            assert!(others.iter().all(allowed), "labs/{name} is built with {others:?}");
        }
    }
    for (room, allowed) in
        [("keyspace", &shared[..]), ("bus", &shared[..]), ("node", &["core-types", "keyspace", "bus"][..])]
    {
        for name in dependencies(&format!("solutions/{room}")) {
            let is_allowed = allowed.contains(&name.as_str()) || (room == "node" && decisions(&name));
            assert!(is_allowed, "solutions/{room} is built with {name}");
        }
    }
}

/// The modules of `node` that stand side by side: for each, the others that it uses.
fn modules() -> BTreeMap<String, BTreeSet<String>> {
    let source = root().join("solutions/node/src");
    let mut modules: BTreeMap<String, BTreeSet<String>> = BTreeMap::new();
    let mut left = vec![source.clone()];
    while let Some(path) = left.pop() {
        if path.is_dir() {
            left.extend(fs::read_dir(path).expect("a folder").map(|entry| entry.expect("a file").path()));
            continue;
        }
        let name = path.strip_prefix(&source).expect("it lies there").iter().next().expect("a name");
        let name = name.to_string_lossy().trim_end_matches(".rs").to_owned();
        let text = read(&path);
        let code = text.lines().filter(|line| !line.trim_start().starts_with("//"));
        let used = code.flat_map(|line| line.split("crate::").skip(1)).map(|rest| {
            rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap_or_default()
        });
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
fn modules_of_the_node_form_no_circle() {
    let mut left = modules();
    for machine in ["replication", "cluster", "sentinel"] {
        assert!(left.contains_key(machine) && left["node"].contains(machine), "{left:?}");
    }
    while !left.is_empty() {
        let last = left.iter().find(|(_, used)| used.is_empty()).map(|(name, _)| name.clone());
        let Some(last) = last else { panic!("these use each other in a circle: {left:#?}") };
        left.remove(&last);
        left.values_mut().for_each(|used| _ = used.remove(&last));
    }
}

#[test]
fn replication_knows_no_data_set() {
    for entry in fs::read_dir(root().join("solutions/node/src/replication")).expect("a folder") {
        let path = entry.expect("a file").path();
        assert!(!read(&path).contains("keyspace::"), "{} uses the keyspace", path.display());
    }
}

#[test]
fn paths_through_the_code_are_there() {
    let mut steps = 0;
    for line in
        read("solutions/README.md").lines().filter(|line| line.starts_with("| ") && line.contains(".rs`, `"))
    {
        let [file, function] = [1, 3].map(|place| line.split('`').nth(place).unwrap_or_default());
        let text = read(Path::new("solutions").join(file));
        assert!(text.contains(&format!("fn {function}(")), "{file} has no function {function}");
        steps += 1;
    }
    assert!(steps >= 21, "three paths are traced, not {steps} steps");
}

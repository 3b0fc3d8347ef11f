//! Where things are in the repository.

use std::fs;
use std::path::{Path, PathBuf};

pub(crate) use regions::files::{read, rust_files, slashes, sorted_entries, write};
use serde::de::DeserializeOwned;

/// The repository and its labs.
pub(crate) struct Repo {
    /// The directory with the workspace's `Cargo.toml`.
    pub(crate) root: PathBuf,
    /// The labs, in order.
    pub(crate) labs: Vec<Lab>,
}

/// The rooms of one chapter.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lab {
    /// The chapter's number.
    pub(crate) id: u32,
    /// The learner's crate, for example `labs/lab-0-wire`, from the root.
    pub(crate) lab: PathBuf,
    /// The reference answers, for example `solutions/wire`, from the root.
    pub(crate) solution: PathBuf,
    /// "The wire".
    pub(crate) title: String,
    /// Whether a node can run its answers: `ha-server` has a feature of that name.
    pub(crate) layer: bool,
    /// The main path through the book leaves it out.
    pub(crate) detour: bool,
}

impl Lab {
    /// `lab-0`.
    pub(crate) fn package(&self) -> String {
        format!("lab-{}", self.id)
    }

    /// `solution-0`.
    pub(crate) fn solution_package(&self) -> String {
        format!("solution-{}", self.id)
    }

    /// `tests/lab-0`, from the root.
    pub(crate) fn suite(&self) -> PathBuf {
        Path::new("tests").join(self.package())
    }
}

impl Repo {
    /// Finds the nearest workbook around the current directory.
    pub(crate) fn find() -> Result<Repo, String> {
        let here = std::env::current_dir().map_err(|error| format!("no current directory: {error}"))?;
        let is_one = |path: &&Path| {
            path.join("Cargo.toml").is_file() && path.join("labs").is_dir() && path.join("solutions").is_dir()
        };
        let root = here.ancestors().find(is_one).ok_or_else(|| {
            format!(
                "{} is not in a workbook. Go to the folder of yours, or make a new one: workbook new my-labs",
                here.display()
            )
        })?;
        Repo::open(root)
    }

    /// Opens the repository at `root`.
    pub(crate) fn open(root: &Path) -> Result<Repo, String> {
        let mut labs = Vec::new();
        let layers = layers(root)?;
        for directory in sorted_entries(&root.join("labs"))? {
            let name = file_name(&directory);
            let Some((id, room)) = name.strip_prefix("lab-").and_then(|rest| rest.split_once('-')) else {
                continue;
            };
            let Ok(id) = id.parse() else { continue };
            let solution = Path::new("solutions").join(room);
            if !root.join(&solution).is_dir() {
                return Err(format!("labs/{name} has no counterpart {}", solution.display()));
            }
            let manifest = read_toml(&root.join(&solution).join("Cargo.toml"))?;
            let (title, detour) = (title(&manifest), is_detour(&manifest));
            let lab = Path::new("labs").join(&name);
            let layer = layers.contains(&format!("lab-{id}"));
            labs.push(Lab { id, lab, solution, title, layer, detour });
        }
        labs.sort_by_key(|lab| lab.id);
        Ok(Repo { root: root.to_path_buf(), labs })
    }

    /// Finds a lab by its number. The error lists the labs.
    pub(crate) fn lab(&self, id: u32) -> Result<&Lab, String> {
        self.labs.iter().find(|lab| lab.id == id).ok_or_else(|| {
            let known: Vec<_> = self.labs.iter().map(|lab| lab.id.to_string()).collect();
            format!("there is no lab {id}. The labs so far: {}", known.join(", "))
        })
    }

    /// The absolute path of a file in the repository.
    pub(crate) fn path(&self, relative: impl AsRef<Path>) -> PathBuf {
        self.root.join(relative)
    }
}

/// The features of `ha-server`: a lab that is none of them has answers that are no part of a node.
fn layers(root: &Path) -> Result<Vec<String>, String> {
    let manifest = root.join("solutions/server/Cargo.toml");
    if !manifest.exists() {
        return Ok(Vec::new());
    }
    let value: toml::Table = read_toml(&manifest)?;
    let features = value.get("features").and_then(|features| features.as_table());
    Ok(features.map_or(Vec::new(), |features| features.keys().cloned().collect()))
}

/// "Chapter 0, the wire: reference answers" is about "The wire".
fn title(manifest: &toml::Table) -> String {
    let description =
        manifest.get("package").and_then(|package| package.get("description")).and_then(|text| text.as_str());
    let named = description.and_then(|text| text.split_once(", ")).map_or("", |(_, rest)| rest);
    let named = named.split(':').next().unwrap_or_default().trim();
    let mut letters = named.chars();
    letters.next().map_or(String::new(), |first| first.to_uppercase().chain(letters).collect())
}

/// `[package.metadata.workbook] detour = true`.
fn is_detour(manifest: &toml::Table) -> bool {
    let field = || manifest.get("package")?.get("metadata")?.get("workbook")?.get("detour")?.as_bool();
    field().unwrap_or(false)
}

/// Copies a file with its permissions, and creates the parent directories of the copy.
pub(crate) fn copy(from: &Path, to: &Path) -> Result<(), String> {
    let copied = to.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::copy(from, to));
    copied.map(drop).map_err(|error| format!("cannot copy {} to {}: {error}", from.display(), to.display()))
}

/// Reads a TOML file; the error names it.
pub(crate) fn read_toml<T: DeserializeOwned>(path: &Path) -> Result<T, String> {
    toml::from_str(&read(path)?).map_err(|error| format!("{}: {error}", path.display()))
}

/// The last component of a path.
pub(crate) fn file_name(path: &Path) -> String {
    path.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

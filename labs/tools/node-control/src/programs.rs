//! The programs that nodes run: `ha-server` as the reference or with the learner's layers, and real
//! `redis-server`.
//!
//! Cargo writes both of our builds to the same paths, so each is copied to its own folder and runs from
//! there.

pub(crate) mod book_server;
pub(crate) mod build_progress;
pub(crate) mod installed;
pub(crate) mod lab_copies;
pub(crate) mod mine;

use std::env::consts::EXE_SUFFIX;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, anyhow, bail, ensure};
use lessons::labs::Lab;
use repository::Repo;
use terminal::say;

use self::build_progress::{Target, build, locked_binary_advice};
use crate::folders::nodes_folder;
use crate::programs::lab_copies::Purpose;
use crate::topology::Node;
use crate::{locks, shell};

/// The folder of the reference programs, which `scratch` adds to PATH.
pub(crate) fn reference_folder(repo: &Repo) -> PathBuf {
    repo.path("target").join("bin")
}

/// The folder of the programs with the learner's layers and the known mistakes.
fn mine_folder(repo: &Repo) -> PathBuf {
    nodes_folder(repo).join("bin")
}

/// What the user types to run `ha-cli` in this terminal and directory. That is the reference client, unless
/// only `--mine` or `--without` has built one so far.
pub(crate) fn client_name(repo: &Repo) -> String {
    let [reference, mine] =
        [reference_folder(repo), mine_folder(repo)].map(|folder| folder.join(format!("ha-cli{EXE_SUFFIX}")));
    if find_in_path("ha-cli").as_ref() == Some(&reference) {
        return "ha-cli".to_owned();
    }
    shell::path(repo, if mine.exists() && !reference.exists() { &mine } else { &reference })
}

/// The paths of the programs. Those that are not needed are `None`.
#[derive(Clone, Default)]
pub struct Programs {
    redis: Option<PathBuf>,
    reference: Option<PathBuf>,
    /// The server with the learner's layers and the known mistakes.
    mine: Option<PathBuf>,
    /// `ha-cli`, if any node is one of ours.
    client: Option<PathBuf>,
    /// The labs for which `ha-cli` runs the learner's code.
    client_labs: Vec<u32>,
}

impl Programs {
    /// Finds or builds what these nodes need. If it `lists_authors`, it prints which exercises of each lab
    /// are the learner's.
    pub fn make(repo: &Repo, nodes: &[&Node], lists_authors: bool) -> Result<Programs> {
        let mut programs = Programs::default();
        if nodes.iter().any(|node| node.is_redis) {
            programs.redis = Some(installed::find_server()?);
        }
        if nodes.iter().any(|node| !node.is_redis && node.is_plain) {
            let (server, client) = build_reference(repo)?;
            (programs.reference, programs.client) = (Some(server), Some(client));
        }
        if let Some(node) = nodes.iter().find(|node| !node.is_plain) {
            let mistakes = node.mistakes(repo)?;
            for &id in &node.mine {
                // The first line lists the authors. The others are warnings, which are always printed.
                let summary = mine::summary(repo, repo.lab(id)?, &mistakes)?;
                summary.iter().skip(usize::from(!lists_authors)).for_each(|line| say!("  {line}."));
            }
            let (server, client) = build_mine(repo, &node.mine, &mistakes)?;
            (programs.mine, programs.client) = (Some(server), Some(client));
            programs.client_labs.clone_from(&node.mine);
        }
        Ok(programs)
    }

    /// The programs of the last build for `--mine` or `--without`, for tests.
    pub fn last_mine(repo: &Repo) -> Programs {
        let path = |name| Some(mine_folder(repo).join(format!("{name}{EXE_SUFFIX}")));
        Programs { mine: path("ha-server"), client: path("ha-cli"), ..Programs::default() }
    }

    /// The same programs, but `ha-cli` runs none of the learner's code.
    pub fn with_reference_client(&self) -> Programs {
        Programs { client_labs: Vec::new(), ..self.clone() }
    }

    /// The command that starts `ha-cli`.
    pub fn client(&self) -> Result<Command> {
        Ok(mine::command(self.client.as_deref().context("no client was built")?, &self.client_labs, &[]))
    }

    /// The program for a node that was passed to [`Programs::make`].
    pub(crate) fn of(&self, node: &Node) -> Result<&Path> {
        let program = match (node.is_redis, node.is_plain) {
            (true, _) => &self.redis,
            (false, true) => &self.reference,
            (false, false) => &self.mine,
        };
        program.as_deref().with_context(|| format!("no program was built for {}", node.name))
    }
}

/// Copies a program into `folder`, unless the copy there is current. Returns the copy's path.
fn install(program: &Path, folder: &Path) -> Result<PathBuf> {
    let installed = folder.join(program.file_name().context("a program has a name")?);
    let context = || format!("cannot write {}", installed.display());
    let version = |path: &Path| fs::metadata(path).and_then(|file| Ok((file.len(), file.modified()?)));
    let built @ (_, modified) = version(program).with_context(context)?;
    if version(&installed).is_ok_and(|version| version == built) {
        return Ok(installed);
    }
    // Rename a complete copy over the old file: a node may be running it, and macOS kills a program whose
    // file was changed in place. It sometimes also kills one that has just been hard-linked.
    let copy = installed.with_extension("new");
    repository::copy_file(program, &copy)?;
    File::options()
        .write(true)
        .open(&copy)
        .and_then(|file| file.set_modified(modified))
        .with_context(context)?;
    let renamed = fs::rename(&copy, &installed);
    ensure!(renamed.is_ok() || !cfg!(windows), locked_binary_advice(&installed.display().to_string()));
    renamed.with_context(context)?;
    Ok(installed)
}

/// Builds the reference programs, and returns `ha-server` and `ha-cli`. They are not optimised, which is fast
/// enough for a reader's commands and for drills.
pub(crate) fn build_reference(repo: &Repo) -> Result<(PathBuf, PathBuf)> {
    let _lock = locks::build(repo)?;
    let target =
        Target { what: "the nodes", options: &["--features=server/proxy".into()], ..Target::default() };
    build_into(repo, &target, &["ha-proxy"], &reference_folder(repo))
}

/// Rebuilds the reference programs if they exist, because a terminal may already have them in its PATH.
pub fn refresh_reference(repo: &Repo) -> Result<()> {
    if reference_folder(repo).exists() { build_reference(repo).map(drop) } else { Ok(()) }
}

/// Builds both programs with the learner's layers of at least these labs, and at least these known mistakes.
pub(crate) fn build_mine(repo: &Repo, mine: &[u32], mistakes: &[String]) -> Result<(PathBuf, PathBuf)> {
    let _lock = locks::build(repo)?;
    let labs = || repo.labs.iter().filter(|lab| lab.layer);
    let write_copies = |may_switch: &dyn Fn(&Lab) -> bool| {
        labs().try_for_each(|lab| {
            match (mine.contains(&lab.id), may_switch(lab) && mine::is_switchable(repo, lab)) {
                (true, is_switched) => mine::copy(repo, lab, mistakes, is_switched),
                (false, true) => mine::copy(repo, lab, &[], true),
                (false, false) => mine::copy_reference(repo, lab),
            }
        })
    };
    write_copies(&|_| true)?;
    if !mine_folder(repo).exists() {
        eprintln!("  The first build of these nodes can take a few minutes. Later ones take seconds.");
    }
    let target = Target {
        what: if mine.is_empty() { "the nodes for experiments" } else { "the nodes with your code" },
        options: &mine::options(labs()),
        environment: &Purpose::Nodes.environment(repo),
        // The error may be in a lab that is not selected, or in a reference body that is not needed.
        before_retry: Some(&|messages: &str| {
            let is_broken = |lab: &Lab| messages.contains(&format!("could not compile `{}`", lab.package()));
            let is_known = labs().any(is_broken);
            write_copies(&|lab| is_known && !is_broken(lab))
        }),
    };
    build_into(repo, &target, &[], &mine_folder(repo))
        .map_err(|error| anyhow!("{error:#}{}", mine::changes_to_given_code(repo, mine).unwrap_or_default()))
}

/// Builds `ha-server`, `ha-cli` and the `extra` programs, and returns the paths of the first two in `folder`.
fn build_into(repo: &Repo, target: &Target<'_>, extra: &[&str], folder: &Path) -> Result<(PathBuf, PathBuf)> {
    let built = build(repo, target, &[&["ha-server", "ha-cli"], extra].concat())?;
    let paths = built.iter().map(|program| install(program, folder)).collect::<Result<Vec<_>>>()?;
    Ok((paths[0].clone(), paths[1].clone()))
}

/// Fails if one of the labs has no code that a node can run.
pub(crate) fn require_layers(repo: &Repo, mine: &[u32]) -> Result<()> {
    for &id in mine {
        if !repo.lab(id)?.layer {
            let layers: Vec<_> =
                repo.labs.iter().filter(|lab| lab.layer).map(|lab| lab.id.to_string()).collect();
            bail!(
                "lab {id} is not part of a node, so no node can run it: cargo test -p lab-{id} runs your answers. \
                 --mine accepts {}",
                layers.join(", ")
            );
        }
    }
    Ok(())
}

/// Finds a program in `PATH`.
pub(crate) fn find_in_path(name: &str) -> Option<PathBuf> {
    let name = format!("{name}{EXE_SUFFIX}");
    let path = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&path).map(|directory| directory.join(&name)).find(|path| path.is_file())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_installed_program_is_neither_linked_nor_overwritten_in_place() {
        let folder = tempfile::tempdir().unwrap();
        let [program, directory, running] =
            ["ha-server", "reference", "running"].map(|name| folder.path().join(name));
        fs::write(&program, "old").unwrap();
        // This link keeps the first copy alive, as a running node would.
        fs::hard_link(install(&program, &directory).unwrap(), &running).unwrap();
        fs::write(&program, "newer").unwrap();
        assert_eq!(fs::read_to_string(install(&program, &directory).unwrap()).unwrap(), "newer");
        assert_eq!(fs::read_to_string(running).unwrap(), "old");
    }

    #[test]
    fn the_mine_option_rejects_a_lab_without_node_code() {
        let repo = Repo::find().expect("the repository");
        assert!(require_layers(&repo, &[]).is_ok() && require_layers(&repo, &[3]).is_ok());
        let error = require_layers(&repo, &[3, 10]).expect_err("no layer").to_string();
        assert!(
            error.starts_with("lab 10 is not part of a node")
                && error.ends_with("--mine accepts 0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 11"),
            "{error}"
        );
        assert!(
            require_layers(&repo, &[99]).is_err_and(|error| error.to_string().contains("there is no lab 99"))
        );
    }
}

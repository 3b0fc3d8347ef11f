//! The reader's copy of the workbook. It is kept between runs, so that only what has changed is built again.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, ensure};
use book_preprocessor::session::{Block, Group};
use formats::region;
use lessons::labs::Lab;
use supervisor::release::{Product, Release};

use crate::session::{on_path, real_servers};

pub(super) struct Tree {
    source: PathBuf,
    pub(super) root: PathBuf,
    /// The files of the workbook, relative to either folder.
    files: BTreeSet<PathBuf>,
}

impl Tree {
    /// Copies the workbook in `source`, with the reference answers in its labs.
    pub(super) fn prepare(source: &Path) -> Result<Tree> {
        let mut files = list(source, source, &["--cached", "--others"])?;
        files.retain(|file| source.join(file).is_file());
        let tree = Tree { source: source.into(), root: source.join("target/follow"), files };
        let labs = lessons::labs::load(source)?;
        for file in &tree.files {
            tree.copy(file, &labs).with_context(|| format!("cannot copy {}", file.display()))?;
        }
        tree.untracked()?.iter().try_for_each(|file| fs::remove_file(tree.root.join(file)))?;
        fs::create_dir_all(tree.installed())?;
        Ok(tree)
    }

    fn copy(&self, file: &Path, labs: &[Lab]) -> Result<()> {
        let (from, to) = (self.source.join(file), self.root.join(file));
        let solution = labs.iter().find_map(|lab| {
            let name = file.strip_prefix(lab.lab.join("src")).ok()?;
            Some(self.source.join(&lab.solution).join("src").join(name)).filter(|path| path.is_file())
        });
        let content = match &solution {
            Some(solution) => answered(&from, solution)?.into_bytes(),
            None => fs::read(&from)?,
        };
        let old = fs::read(&to).ok();
        if old.as_ref() != Some(&content) {
            fs::create_dir_all(to.parent().unwrap_or(&self.root))?;
            fs::write(&to, content)?;
        }
        // With the times of the originals, Cargo accepts a build that has been copied from the workbook.
        if old.is_none() && solution.is_none() {
            File::open(&to)?.set_modified(from.metadata()?.modified()?)?;
        }
        Ok(())
    }

    /// The new files that `git status` would show to the reader.
    pub(super) fn untracked(&self) -> Result<BTreeSet<PathBuf>> {
        Ok(&list(&self.source, &self.root, &["--others"])? - &self.files)
    }

    /// A folder on the reader's `PATH`, for the real servers that a page asks the reader to install.
    pub(super) fn installed(&self) -> PathBuf {
        self.root.join("target/installed")
    }

    /// Installs the server that the group's `#on` names, or else this machine's Redis. If the group needs a
    /// server that is missing, returns the reason to skip it.
    pub(super) fn install_servers(&self, group: &Group) -> Result<Option<String>> {
        let named = group.blocks[0].servers().and_then(<[String]>::first);
        let programs = match named.filter(|name| *name != book_preprocessor::session::OUR_SERVER) {
            Some(name) => real_servers()?.remove(name.as_str()),
            None if group.real_programs().is_empty() => return Ok(None),
            None => on_path("redis-server").zip(on_path("redis-cli")).map(Into::into),
        };
        let Some(programs) = programs else {
            return Ok(Some(format!("{} is not installed", named.map_or("redis-server", String::as_str))));
        };
        for program in programs {
            let link = self.installed().join(program.file_name().unwrap_or_default());
            let _ = fs::remove_file(&link);
            std::os::unix::fs::symlink(program, link)?;
        }
        Ok(None)
    }

    /// False if the block's `#on` asks for other versions of Redis than the installed one. The page then
    /// tells the reader to skip it.
    pub(super) fn is_for_installed_redis(&self, block: &Block) -> bool {
        let Some(on) = block.on() else { return true };
        let Ok(release) = Release::of(&self.installed().join("redis-server")) else { return true };
        match release.product {
            Product::Redis => on.accepts_version("redis-8", &release.version),
            // Valkey's `redis-server` has none of the changes that Redis has made since version 7.
            Product::Valkey | Product::Ours => on.accepts_version("redis-8", &[7]),
        }
    }
}

/// The starter, with the solution's body in each of its regions.
fn answered(starter: &Path, solution: &Path) -> Result<String> {
    let (text, reference) = (fs::read_to_string(starter)?, fs::read_to_string(solution)?);
    let answers = region::parse(solution, &reference)?;
    Ok(region::replace(&text, &region::parse(starter, &text)?, |region| {
        Some(answers.iter().find(|answer| answer.name() == region.name())?.body(&reference).join("\n"))
    }))
}

/// Runs `git ls-files` on `folder`, with the index of `repository`.
fn list(repository: &Path, folder: &Path, options: &[&str]) -> Result<BTreeSet<PathBuf>> {
    let mut git = Command::new("git");
    git.arg("--git-dir").arg(repository.join(".git")).arg("--work-tree=.").current_dir(folder);
    let output = git
        .args(["ls-files", "-z", "--exclude-standard"])
        .args(options)
        .output()
        .context("cannot run git")?;
    ensure!(output.status.success(), "git: {}", String::from_utf8_lossy(&output.stderr));
    Ok(String::from_utf8(output.stdout)?.split_terminator('\0').map(PathBuf::from).collect())
}

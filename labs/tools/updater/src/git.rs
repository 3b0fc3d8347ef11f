//! Updates in a learner's clone: fetches the newest release, and adds the update to the clone's history.

pub(crate) mod commands;
mod history;
mod message;

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, anyhow, bail, ensure};
use lessons::text;

pub(crate) use self::history::HistoryUpdate;
use crate::file_tree::FileTree;

/// Overrides the user's settings that would change the files of a release, or stop an update halfway.
const SETTINGS: [&str; 6] = [
    "core.attributesFile=/dev/null",
    "core.autocrlf=false",
    "core.eol=lf",
    "core.hooksPath=/dev/null",
    "core.quotePath=false",
    "core.safecrlf=false",
];

/// A git clone whose root is the workbook's root.
pub(crate) struct Git {
    root: PathBuf,
}

impl Git {
    /// Returns `None` if git is unusable, or if `root` is only a subfolder of a repository.
    pub(crate) fn of(root: &Path) -> Option<Git> {
        let git = Git { root: root.to_path_buf() };
        let prefix = git.output_of(&["rev-parse", "--show-prefix"]).ok()?;
        prefix.is_empty().then_some(git)
    }

    fn command(&self, args: &[&str]) -> Command {
        let git = if cfg!(test) { commands::isolated_command } else { commands::command };
        let mut command = git(&self.root);
        command.args(SETTINGS.iter().flat_map(|setting| ["-c", setting])).args(args);
        command.env("GIT_ATTR_NOSYSTEM", "1");
        // Fail instead of prompting for a password, which the user might not notice.
        command.env("GIT_TERMINAL_PROMPT", "0").stdin(Stdio::null());
        command
    }

    /// Runs a git command, and returns its output without the final line ending.
    fn output_of(&self, args: &[&str]) -> Result<String> {
        let bytes = run(&mut self.command(args))?;
        Ok(String::from_utf8_lossy(&bytes).trim_end().to_string())
    }

    /// The remote that releases come from: `upstream` in a fork, else `origin`, else the only one.
    pub(crate) fn remote(&self) -> Option<String> {
        let all = self.output_of(&["remote"]).ok()?;
        let named = |name: &str| all.lines().find(|remote| *remote == name);
        named("upstream").or_else(|| named("origin")).or_else(|| all.lines().next()).map(str::to_string)
    }

    /// Fails if git has an unfinished operation or an unresolved conflict, because an update moves the branch
    /// and changes the index, so git would lose track of them. Also fails if either of the two is locked.
    pub(crate) fn require_idle(&self) -> Result<()> {
        for (file, what, end) in [
            ("MERGE_HEAD", "merge", "git merge --abort"),
            ("rebase-merge", "rebase", "git rebase --abort"),
            ("rebase-apply/applying", "`git am`", "git am --abort"),
            ("rebase-apply", "rebase", "git rebase --abort"),
            ("CHERRY_PICK_HEAD", "cherry-pick", "git cherry-pick --abort"),
            ("REVERT_HEAD", "revert", "git revert --abort"),
            ("sequencer", "series of cherry-picks or reverts", "git cherry-pick --quit"),
            ("BISECT_LOG", "bisection", "git bisect reset"),
        ] {
            let path = self.output_of(&["rev-parse", "--git-path", file])?;
            ensure!(
                !self.root.join(path).exists(),
                "a {what} is in progress in this clone. Finish it first, or abort it: {end}"
            );
        }
        let branch = self.output_of(&["symbolic-ref", "--quiet", "HEAD"]);
        for locked in ["index", "HEAD"].into_iter().chain(branch.as_deref().ok()) {
            let lock = self.output_of(&["rev-parse", "--git-path", locked])? + ".lock";
            ensure!(
                !self.root.join(&lock).exists(),
                "{} exists, so another git command is running in this clone, or one has crashed. Wait for it \
                 to finish, or delete that file if none is running, and update again. Nothing was changed",
                self.root.join(&lock).display()
            );
        }
        // A conflict in `git stash pop` is recorded only in the index.
        let unmerged = self.output_of(&["diff", "--cached", "--name-only", "--diff-filter=U"])?;
        ensure!(
            unmerged.is_empty(),
            "git has unresolved conflicts in {}. Resolve them (look for `<<<<<<<`), run `git add` on each \
             file, and update again. Nothing was changed",
            unmerged.replace('\n', ", ")
        );
        Ok(())
    }

    /// Fetches the newest commit of a remote's main branch.
    pub(crate) fn fetch(&self, remote: &str) -> Result<String> {
        let fetched = self.output_of(&["fetch", "--quiet", "--no-tags", remote, "HEAD"]);
        fetched.and_then(|_| self.output_of(&["rev-parse", "FETCH_HEAD"])).map_err(|why| {
            let remote = self.describe(remote);
            anyhow!("the newest release cannot be fetched from {remote}: {why:#}. Nothing was changed")
        })
    }

    /// The name and the URL of a remote, without the credentials that the URL may contain.
    pub(crate) fn describe(&self, remote: &str) -> String {
        let url = self.output_of(&["remote", "get-url", remote]).unwrap_or_default();
        format!("{remote} ({})", message::without_credentials(&url))
    }

    pub(crate) fn head(&self) -> Result<String> {
        self.output_of(&["rev-parse", "--verify", "HEAD"]).ok().context(
            "this git branch has no commit yet, so the update cannot be added to its history. Run `git add \
             --all` and `git commit -m Start`, and update again. Nothing was changed",
        )
    }

    /// The latest common ancestor. `None` if a shallow clone does not include it.
    pub(crate) fn merge_base(&self, one: &str, other: &str) -> Option<String> {
        self.output_of(&["merge-base", one, other]).ok()
    }

    /// All files of a commit or a tree.
    pub(crate) fn tree(&self, commit: &str) -> Result<FileTree> {
        FileTree::of_tar(&run(&mut self.command(&["archive", "--format=tar", commit]))?[..])
    }
}

/// Why [`Git::of`] fails in a folder that has a `.git`: git is not installed, or refuses the folder.
pub(crate) fn why_unusable(root: &Path) -> String {
    match (Git { root: root.to_path_buf() }).command(&["rev-parse"]).output() {
        Err(error) if error.kind() == ErrorKind::NotFound => "git is not installed".to_string(),
        Err(error) => format!("cannot run git: {error}"),
        Ok(_) => "git cannot read it (`git status` says why)".to_string(),
    }
}

/// Runs a git command, and returns its output. The error is the cause that git gives.
pub(crate) fn run(command: &mut Command) -> Result<Vec<u8>> {
    let output = command.output().context("cannot run git")?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    bail!("{}", message::cause(&String::from_utf8_lossy(&output.stderr)))
}

/// The files that git tracks, relative to `root`.
pub fn tracked(root: &Path) -> Result<Vec<PathBuf>> {
    let names = run(commands::command(root).args(["ls-files", "-z"]))?;
    Ok(String::from_utf8_lossy(&names).split_terminator('\0').map(PathBuf::from).collect())
}

/// The path and the text of each file of `commit` that matches git's `pathspec`.
pub fn files_at(root: &Path, commit: &str, pathspec: &str) -> Result<Vec<(PathBuf, String)>> {
    let archive = run(commands::command(root).args(["archive", "--format=tar", commit, "--", pathspec]))?;
    let files = FileTree::of_tar(&archive[..])?.0.into_iter();
    Ok(files.map(|(path, file)| (path, text::decode(&file.bytes))).collect())
}

/// Whether a tracked file in one of these `folders` differs from its version in `commit`.
pub fn has_changed(root: &Path, commit: &str, folders: &[&Path]) -> Result<bool> {
    let names = run(commands::command(root).args(["diff", "--name-only", commit, "--"]).args(folders))?;
    Ok(!names.is_empty())
}

//! Updates in a learner's clone: fetches the newest release, and adds the update to the clone's history.

use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, anyhow, bail, ensure};

use crate::file_tree::FileTree;
use crate::plan::Plan;

/// A git clone whose root is the workbook's root.
pub struct Git {
    root: PathBuf,
}

impl Git {
    /// Returns `None` if git is unusable, or if `root` is only a subfolder of a repository.
    pub fn of(root: &Path) -> Option<Git> {
        let git = Git { root: root.to_path_buf() };
        let prefix = git.output_of(&["rev-parse", "--show-prefix"]).ok()?;
        prefix.is_empty().then_some(git)
    }

    fn command(&self, args: &[&str]) -> Command {
        let mut command = Command::new("git");
        command
            .current_dir(&self.root)
            .args(["-c", "core.autocrlf=false", "-c", "core.quotePath=false"])
            .args(args);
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

    /// Fails if git has an unfinished operation or an unresolved conflict. An update moves the branch and
    /// resets the index, so git would lose track of them.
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

    /// The name and the URL of a remote, without a token that the URL may contain.
    pub(crate) fn describe(&self, remote: &str) -> String {
        let url = self.output_of(&["remote", "get-url", remote]).unwrap_or_default();
        match url.strip_prefix("https://").and_then(|rest| rest.split_once('@')) {
            Some((_, address)) => format!("{remote} (https://{address})"),
            None => format!("{remote} ({url})"),
        }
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

    /// All files of a commit.
    pub fn tree(&self, commit: &str) -> Result<FileTree> {
        FileTree::of_tar(&run(&mut self.command(&["archive", "--format=tar", commit]))?[..])
    }

    /// Fast-forwards the branch to the release. If the learner has commits, creates a merge commit with
    /// the changes that `plan` returns for the files of the last commit.
    pub(crate) fn record(&self, release: &str, plan: impl Fn(&FileTree) -> Result<Plan>) -> Result<()> {
        let head = self.head()?;
        let base = self.merge_base(&head, release);
        let next = if base.as_ref() == Some(&head) {
            release.to_string()
        } else {
            let plan = plan(&self.tree(&head)?)?;
            let is_merged = base.as_deref() == Some(release) && plan.write.0.is_empty();
            if is_merged { head.clone() } else { self.merge(&head, release, &plan)? }
        };
        self.output_of(&["update-ref", "-m", "workbook: update", "HEAD", &next, &head])?;
        // Reset the index to the new commit, so that uncommitted work stays uncommitted.
        self.output_of(&["read-tree", &next])?;
        let _ = self.output_of(&["update-index", "-q", "--refresh"]);
        Ok(())
    }

    /// Creates a merge commit by applying the plan to `head`. All other entries stay, including symbolic
    /// links and submodules, which a [`FileTree`] cannot hold.
    fn merge(&self, head: &str, release: &str, plan: &Plan) -> Result<String> {
        let git = PathBuf::from(self.output_of(&["rev-parse", "--absolute-git-dir"])?);
        let (folder, index) = (git.join("workbook-update"), git.join("workbook-update-index"));
        let _ = fs::remove_dir_all(&folder);
        let _ = fs::remove_file(&index);
        fs::create_dir(&folder).with_context(|| format!("cannot create {}", folder.display()))?;
        plan.write.write(&folder)?;
        let with_index = |args: &[&str]| {
            let mut command = self.command(&[]);
            command.env("GIT_INDEX_FILE", &index).arg("--work-tree").arg(&folder).args(args);
            run(command.current_dir(&folder))
        };
        let tree = with_index(&["read-tree", head]).and_then(|_| {
            for path in &plan.remove {
                with_index(&["update-index", "--force-remove", "--", &repository::repo::slashes(path)])?;
            }
            with_index(&["add", "--ignore-removal", "--force", "."])?;
            with_index(&["write-tree"])
        });
        let _ = fs::remove_dir_all(&folder);
        let _ = fs::remove_file(&index);
        let tree = String::from_utf8_lossy(&tree?).trim().to_string();
        let mut commit =
            self.command(&["commit-tree", &tree, "-p", head, "-p", release, "-m", "Update the workbook"]);
        if self.output_of(&["config", "user.email"]).is_err() {
            for who in ["AUTHOR", "COMMITTER"] {
                commit
                    .env(format!("GIT_{who}_NAME"), "workbook")
                    .env(format!("GIT_{who}_EMAIL"), "workbook@localhost");
            }
        }
        Ok(String::from_utf8_lossy(&run(&mut commit)?).trim().to_string())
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

/// Runs a git command, and returns its output. The error is the last line of git's error output.
pub fn run(command: &mut Command) -> Result<Vec<u8>> {
    let output = command.output().context("cannot run git")?;
    if output.status.success() {
        return Ok(output.stdout);
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let line = stderr.lines().rev().find(|line| !line.trim().is_empty()).unwrap_or("git failed");
    bail!("{}", line.trim_start_matches("fatal: ").trim())
}

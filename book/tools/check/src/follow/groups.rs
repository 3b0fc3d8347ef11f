//! Finds the groups of blocks that a reader follows.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow, ensure};
use book_preprocessor::markdown::LineError;
use book_preprocessor::session::{self, Action, Group};
use book_preprocessor::workspace::Workspace;

use super::rules;

/// The README's commands as blocks. The README itself cannot hide directives.
const README: &str = "book/tools/check/readme.md";

/// The README's first command, which runs throughout.
pub(super) const START: &str = "cargo workbook start";

/// A group of blocks, with its page.
#[derive(Debug)]
pub struct Section {
    /// `PAGE#NAME`.
    pub name: String,
    /// The page, relative to the workbook's folder.
    pub file: PathBuf,
    /// The blocks.
    pub group: Group,
}

impl Section {
    pub(super) fn is_readme(&self) -> bool {
        self.file == Path::new(README)
    }
}

/// The groups of the README, of all pages from the introduction to Graduation, and of the parts' details.
pub fn read(workspace: &Workspace) -> Result<Vec<Section>> {
    let mut sections = of_page(workspace, README.as_ref())?;
    let readme = fs::read_to_string(workspace.root.join("README.md")).context("cannot read README.md")?;
    let shown = sections.iter().flat_map(|section| section.group.actions()).filter_map(Action::shown);
    for command in shown.map(|(command, _)| command).chain([START]) {
        ensure!(readme.contains(command), "{README}: the README does not have `{command}`");
    }
    for pattern in ["introduction.md", "foundations.md", "ch[0-9]*.md", "graduation.md", "*-details.md"] {
        for page in crate::files(&workspace.src(), pattern) {
            sections.extend(of_page(workspace, page.strip_prefix(&workspace.root)?)?);
        }
    }
    Ok(sections)
}

/// The groups of one page. Fails if one of them breaks a rule for terminal blocks.
pub fn of_page(workspace: &Workspace, file: &Path) -> Result<Vec<Section>> {
    let text = fs::read_to_string(workspace.root.join(file))
        .with_context(|| format!("cannot read {}", file.display()))?;
    let page = file.file_name().unwrap_or_default().to_string_lossy();
    let groups = checked_groups(&page, &text)
        .map_err(|error| anyhow!("{}:{}: {}", file.display(), error.line, error.what))?;
    let section =
        |group: Group| Section { name: format!("{page}#{}", group.blocks[0].name), file: file.into(), group };
    Ok(groups.into_iter().map(section).collect())
}

fn checked_groups(page: &str, text: &str) -> Result<Vec<Group>, LineError> {
    let groups = session::groups(page, text)?;
    groups.iter().try_for_each(rules::check)?;
    Ok(groups)
}

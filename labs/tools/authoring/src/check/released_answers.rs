//! `cargo workbook author check --release COMMIT`: the answers written at a release work in today's labs.
//!
//! That release's reference answers stand in for a learner's. Each goes into the region of the same name in
//! today's starters, as `update` would put it there, and a copy of the lab is scored.

use std::collections::BTreeMap;

use anyhow::{Context, Result};
use formats::copy::Source;
use formats::region;
use formats::report::Report;
use lessons::labs::Lab;
use lessons::programs::Program;
use node_control::Purpose;
use repository::Repo;
use updater::git;

use super::Problems;
use crate::mistakes::{TIMEOUT_MS, patches};
use crate::suite_runner;

/// The reference answers of a release.
pub(crate) struct ReleasedAnswers {
    commit: String,
    /// Each body, by the name of its region.
    bodies: BTreeMap<String, String>,
}

impl ReleasedAnswers {
    /// Reads the answers from git's history.
    pub(crate) fn load(repo: &Repo, commit: &str) -> Result<ReleasedAnswers> {
        let sources = git::files_at(&repo.root, commit, "solutions/lab-*/src/*.rs")
            .with_context(|| format!("cannot read the solutions of {commit}"))?;
        let mut bodies = BTreeMap::new();
        for (path, text) in sources {
            for region in region::parse(&path, &text)? {
                bodies.insert(region.name(), region.body(&text).join("\n"));
            }
        }
        Ok(ReleasedAnswers { commit: commit.into(), bodies })
    }

    /// Checks that each answer still has a region. Otherwise, `update` would leave it in the backup.
    pub(super) fn check_regions(&self, repo: &Repo, problems: &mut Problems) -> Result<()> {
        let mut unplaced = self.bodies.clone();
        for lab in &repo.labs {
            for region in self.in_starters(repo, lab)?.iter().flat_map(|source| &source.regions) {
                unplaced.remove(&region.name());
            }
        }
        for name in unplaced.keys() {
            problems.push(format!("{} has an answer to {name}, but no starter has that region", self.commit));
        }
        Ok(())
    }

    /// Checks that the answers to a lab pass, and that its design earns all stars.
    pub(super) fn score(&self, repo: &Repo, lab: &Lab, problems: &mut Problems) -> Result<()> {
        // If neither has changed, the released answers are today's solution, which the caller scores.
        if !git::has_changed(&repo.root, &self.commit, &[&lab.lab, &lab.solution.join("src")])? {
            return Ok(());
        }
        let sources = self.in_starters(repo, lab)?;
        let reports = if lab.has_programs() {
            score_programs(repo, lab, &sources)
        } else {
            score_library(repo, lab, &sources).map(|report| vec![report])
        };
        let subject = format!("{} with the answers of {}", lab.package(), self.commit);
        let reports = match reports {
            Ok(reports) => reports,
            Err(error) => {
                problems.push(format!("{subject}: {error:#}"));
                return Ok(());
            }
        };
        for report in reports {
            let failed = report.open().filter(|score| self.answers(&score.id));
            problems.extend(failed.map(|score| format!("{subject}: {score}")));
            if let Some(task) = report.task.filter(|task| self.answers(&task.id) && !task.stars.all()) {
                problems.push(format!("{subject} does not earn all stars: {:?}", task.stars));
            }
        }
        Ok(())
    }

    /// Whether the release has an answer to this exercise. It has none to an exercise that was added later.
    fn answers(&self, id: &str) -> bool {
        self.bodies.keys().any(|name| name.split(' ').next() == Some(id))
    }

    /// Today's starters of a lab, with the released answers in their regions.
    fn in_starters(&self, repo: &Repo, lab: &Lab) -> Result<Vec<Source>> {
        let mut sources = Vec::new();
        for (path, starter) in repo.generated_files(lab)? {
            let Ok(file) = path.strip_prefix(lab.lab.join("src")) else { continue };
            let regions = region::parse(&path, &starter)?;
            let text = region::replace(&starter, &regions, |region| self.bodies.get(&region.name()).cloned());
            sources.push(Source { file: file.into(), regions: region::parse(&path, &text)?, text });
        }
        Ok(sources)
    }
}

fn score_library(repo: &Repo, lab: &Lab, sources: &[Source]) -> Result<Report> {
    let task = repo.design_task(lab)?;
    let built = suite_runner::build(repo, lab, Purpose::Mistakes, sources, &[], task.as_ref(), TIMEOUT_MS)?;
    let runner = built.map_err(|errors| suite_runner::compile_failure("answers", &errors))?;
    let (report, _) = runner.run_unchanged(&[])?;
    Ok(report)
}

/// Returns one report for each program.
fn score_programs(repo: &Repo, lab: &Lab, sources: &[Source]) -> Result<Vec<Report>> {
    let build = patches::Build::new(repo, lab, Purpose::Mistakes)?;
    let mut reports = Vec::new();
    for source in sources {
        let Some(program) = source.regions.first().and_then(|region| Program::of(&region.id)) else {
            continue;
        };
        let folder = build.compile(program, &source.text, "released")?;
        let screen = folder.join("screen.txt");
        reports.push(build.report(program, &folder, &screen, &[("SCORE_TIMEOUT_MS", TIMEOUT_MS)])?);
    }
    Ok(reports)
}

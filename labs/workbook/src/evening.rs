//! The book's short route, "In one evening", and where the learner is on it.
//!
//! The route takes one or two exercises from the middle of four labs, so the order of the labs would lead its
//! reader astray. No file records that a learner has chosen it. We infer that from the code: something is
//! written, and all of it belongs to the route.

use anyhow::Result;
use colored::Colorize;
use terminal::say;

use crate::exercises::{self, Exercise};
use crate::progress::{Progress, history, is_written};
use crate::repo::{Lab, Repo};
use crate::scoring;

/// The exercises in the order of `book/src/evening.md`. A test compares them with that page.
pub(crate) const ROUTE: [&str; 5] = ["2.3", "4.7", "5.1", "5.2", "6.5"];

/// The position of a learner who has written nothing but exercises of the route.
pub(crate) struct Evening {
    /// The exercise to work on. `None` once all of them pass, when the drill is next.
    pub(crate) next: Option<(Lab, Exercise)>,
    /// The next exercise of the main path.
    pub(crate) main_path: Option<(Lab, Exercise)>,
    /// Whether commands without an argument follow the route. They stay with the current lab if the learner
    /// has just scored something off the route, or may simply have begun a chapter.
    pub(crate) is_default: bool,
    /// The index of the current lab.
    current: usize,
}

impl Evening {
    /// Returns `None` if nothing is written, or if anything outside the route is.
    pub(crate) fn find(repo: &Repo, progress: &Progress) -> Result<Option<Evening>> {
        let (mut route, mut written) = (Vec::new(), Vec::new());
        // 5.1 and 5.2 are also how chapter 5 begins. Only a skipped core exercise is evidence of the route.
        let mut has_skipped = false;
        for lab in &repo.labs {
            let mut follows_other_core = false;
            for exercise in exercises::load_all(repo, lab)? {
                let has_code = progress.done(&exercise.id) || is_written(repo, lab, &exercise);
                if !is_on_route(&exercise.id) {
                    if has_code {
                        return Ok(None);
                    }
                    follows_other_core |= exercise.core;
                    continue;
                }
                if has_code {
                    has_skipped |= follows_other_core;
                    written.push(exercise.id.clone());
                }
                route.push((lab, exercise));
            }
        }
        if written.is_empty() || route.len() < ROUTE.len() {
            return Ok(None);
        }

        let current = scoring::current(repo, progress).unwrap_or(0);
        let here = &repo.labs[current];
        let selection = history::read(repo, here).selection;
        let has_scored_route = !ids_in(here).is_empty() && selection.iter().all(|id| is_on_route(id));
        let is_default = has_skipped && has_scored_route;

        // As on the main path, the exercises scored last come first, and skipped labs come last.
        let open = route.into_iter().filter(|(_, exercise)| !progress.passed(&exercise.id));
        let next = open.min_by_key(|(lab, Exercise { id, .. })| {
            (!selection.contains(id), lab.id < here.id, !progress.failed(id), !written.contains(id))
        });
        let next = next.map(|(lab, exercise)| (lab.clone(), exercise));

        // The route's reader has skipped chapter 1, so the main path begins there and not in the current lab.
        let main_path = scoring::next_from(repo, progress, (!is_default).then_some(current))?;
        Ok(Some(Evening { next, main_path, is_default, current }))
    }

    /// Like [`Evening::find`], but only if commands without an argument follow the route.
    pub(crate) fn for_defaults(repo: &Repo) -> Result<Option<Evening>> {
        Ok(Evening::find(repo, &Progress::load(repo)?)?.filter(|evening| evening.is_default))
    }

    /// The lab whose exercises `score` and `watch` take. That is the lab of the next exercise, unless the
    /// learner has not begun that one and has changed an answer that passed.
    pub(crate) fn lab_to_score<'a>(&'a self, repo: &'a Repo) -> Result<&'a Lab> {
        if let Some((lab, _)) = self.next.as_ref().filter(|(lab, next)| is_written(repo, lab, next)) {
            return Ok(lab);
        }
        let progress = Progress::load(repo)?;
        for lab in labs(repo) {
            if history::stale(repo, lab, &progress)?.iter().any(|id| progress.passed(id)) {
                return Ok(lab);
            }
        }
        Ok(self.next.as_ref().map_or(&repo.labs[self.current], |(lab, _)| lab))
    }

    /// Names the main path as the alternative to the route's next step.
    pub(crate) fn offer_main_path(&self) {
        let Some((_, exercise)) = &self.main_path else { return };
        say!("  {}    The main path: {} {}", "Or".bold(), exercise.id, exercise.display_title);
        say!("        read the book, {}", exercise.chapter);
        say!("        stuck?   cargo workbook hint {}\n", exercise.id);
    }
}

/// Names the route's last step.
pub(crate) fn offer_drill() {
    say!("  {}  Run your five answers in running nodes (In one evening)", "Next".bold());
    say!("        read the book, graduation.html#capstone");
    say!("        run      cargo workbook drill all\n");
}

/// The labs that the route visits.
pub(crate) fn labs(repo: &Repo) -> impl Iterator<Item = &Lab> {
    repo.labs.iter().filter(|lab| !ids_in(lab).is_empty())
}

/// The route's exercises in one lab, which the page scores together.
pub(crate) fn ids_in(lab: &Lab) -> Vec<&'static str> {
    ROUTE.into_iter().filter(|id| exercises::number(id).0 == lab.id).collect()
}

fn is_on_route(id: &str) -> bool {
    ROUTE.contains(&id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::repo;

    #[test]
    fn the_route_has_the_exercises_that_the_page_scores() {
        let repo = Repo::find().unwrap();
        let page = repo::read(&repo.path("book/src/evening.md")).unwrap();
        let section = page.split_once("## Route").unwrap().1.split("\n## ").next().unwrap();
        let mut on_page = Vec::new();
        for command in section.split('`').filter(|code| code.starts_with("cargo test ")) {
            if !on_page.contains(&command) {
                on_page.push(command);
            }
        }
        let command = |lab: &Lab| format!("cargo test -p {} -- {}", lab.package(), ids_in(lab).join(" "));
        assert_eq!(on_page, Vec::from_iter(labs(&repo).map(command)), "change ROUTE together with the page");
        assert!(section.contains("graduation.md#capstone"), "`offer_drill` names this section");
    }
}

//! Looks up the exercises of a lab. [`lessons::exercises`] defines and loads them.

use anyhow::{Context, Result};
pub use lessons::exercises::{Exercise, number};
use lessons::section::Section;

use crate::lab_name::LabName;
use crate::repo::{self, Lab, Repo};

/// The exercises of a lab in order, without its design task.
pub fn load(repo: &Repo, lab: &Lab) -> Result<Vec<Exercise>> {
    let mut exercises = load_all(repo, lab)?;
    exercises.retain(|exercise| exercise.world.is_none());
    Ok(exercises)
}

pub fn task(repo: &Repo, lab: &Lab) -> Result<Option<Exercise>> {
    Ok(load_all(repo, lab)?.into_iter().find(|exercise| exercise.world.is_some()))
}

/// The exercises of a lab and its design task.
pub fn load_all(repo: &Repo, lab: &Lab) -> Result<Vec<Exercise>> {
    Ok(lessons::exercises::load(&repo.path(&lab.solution))?)
}

/// Finds an exercise by its ID. The error lists the lab's exercises.
pub fn find(repo: &Repo, id: &str) -> Result<(Lab, Exercise)> {
    let lab = repo.lab(number(id).0)?;
    let all = load_all(repo, lab)?;
    let known = all.iter().map(|exercise| exercise.id.as_str()).collect::<Vec<_>>().join(", ");
    let found = all.iter().find(|exercise| exercise.id == id).cloned();
    let found = found.with_context(|| match id.contains('.') {
        true => format!("lab {} has no exercise {id}. It has: {known}", lab.id),
        false => format!("{id} is a whole lab; name an exercise of it: {known}"),
    })?;
    Ok((lab.clone(), found))
}

/// The title to show for an exercise in a JSON report, which only has the frozen `title`.
pub fn display_title(repo: &Repo, id: &str, title: &str) -> String {
    find(repo, id).map_or_else(|_| title.to_string(), |(_, exercise)| exercise.display_title)
}

/// The link to the book's run without a promise, on the page of the lab's first exercise.
pub fn address_without(repo: &Repo, lab: &Lab, promise: &str) -> Result<String> {
    let first = load_all(repo, lab)?.into_iter().next().unwrap_or_default();
    Ok(format!("{}#without-{promise}", first.chapter.split('#').next().unwrap_or_default()))
}

/// The section at an address such as `ch00-the-wire.html#hello`.
pub fn section(repo: &Repo, address: &str) -> Option<Section> {
    let (page, fragment) = address.split_once(".html#")?;
    let text = repo::read(&repo.path(format!("book/src/{page}.md"))).ok()?;
    let headings = text.lines().filter(|line| line.starts_with("##"));
    headings
        .map(|line| Section::of(line.trim_start_matches('#')))
        .find(|section| section.fragment == fragment)
}

/// Fails if the lab or exercise does not exist.
pub fn require(repo: &Repo, name: LabName) -> Result<()> {
    match name.exercise {
        Some(_) => find(repo, &name.to_string()).map(drop),
        None => repo.lab(name.lab).map(drop),
    }
}

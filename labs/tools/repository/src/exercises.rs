//! Looks up the exercises of a lab. [`lessons::exercises`] defines and loads them.

use anyhow::{Context, Result};
use formats::files;
use lessons::exercise_id;
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use lessons::section::Section;
use lessons::sessions::markdown;

use crate::lab_name::LabName;
use crate::repo::Repo;

impl Repo {
    /// The exercises of a lab in order, without its design task.
    pub fn exercises(&self, lab: &Lab) -> Result<Vec<Exercise>> {
        let mut exercises = self.exercises_and_task(lab)?;
        exercises.retain(|exercise| exercise.world.is_none());
        Ok(exercises)
    }

    /// The design task of a lab, if it has one.
    pub fn design_task(&self, lab: &Lab) -> Result<Option<Exercise>> {
        Ok(self.exercises_and_task(lab)?.into_iter().find(|exercise| exercise.world.is_some()))
    }

    /// The exercises of a lab and its design task.
    pub fn exercises_and_task(&self, lab: &Lab) -> Result<Vec<Exercise>> {
        Ok(lessons::exercises::load(&self.path(&lab.solution))?)
    }

    /// Finds an exercise by its ID. The error lists the lab's exercises.
    pub fn find_exercise(&self, name: impl Into<LabName>) -> Result<(Lab, Exercise)> {
        let name: LabName = name.into();
        let lab = self.lab(name.lab)?;
        let all = self.exercises_and_task(lab)?;
        let known = exercise_id::join(all.iter().map(|exercise| exercise.id), ", ");
        let found = all.iter().find(|exercise| Some(exercise.id) == name.id()).cloned();
        let found = found.with_context(|| match name.id() {
            Some(id) => format!("lab {} has no exercise {id}. It has: {known}", lab.id),
            None => format!("{name} is a whole lab; name an exercise of it: {known}"),
        })?;
        Ok((lab.clone(), found))
    }

    /// The link to the book's run without a promise, on the page of the lab's core exercises.
    pub fn address_without(&self, lab: &Lab, promise: &str) -> Result<String> {
        let all = self.exercises_and_task(lab)?;
        let first = all.iter().find(|exercise| exercise.core).or(all.first());
        let section = first.map_or("", |exercise| &exercise.chapter);
        Ok(format!("{}#without-{promise}", section.split('#').next().unwrap_or_default()))
    }

    /// The section at an address such as `ch00-the-wire.html#hello`.
    pub fn section(&self, address: &str) -> Option<Section> {
        let (page, fragment) = address.split_once(".html#")?;
        let text = files::read(&self.path(format!("book/src/{page}.md"))).ok()?;
        let headings = markdown::prose(&text).map(|(_, line)| line).filter(|line| line.starts_with('#'));
        headings
            .map(|line| Section::of(line.trim_start_matches('#')))
            .find(|section| section.fragment == fragment)
    }
}

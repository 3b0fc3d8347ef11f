//! `cargo workbook author mutants`: tests the suites and their help with mistakes that nobody has declared.
//!
//! A mutant is a reference answer with one small change, which a learner could make too. Its exercise must
//! fail, or else the mutant must be [listed](survivors) as a correct answer.
//!
//! Each mutant is an [alternative body](crate::suite_runner) of a function, which is selected at run time. So
//! the mutants of a lab's [small exercises](small_exercises) share one build, and each
//! [design or program](designs_and_programs) needs one build for all of its mutants.

mod deletions;
mod design;
mod designs_and_programs;
mod functions;
mod program;
mod replacements;
mod small_exercises;
mod statements;
mod survivors;
mod swaps;

use std::collections::BTreeMap;
use std::num::NonZeroUsize;
use std::str::FromStr;

use anyhow::{Context, Result, ensure};
use clap::Args;
use formats::copy::{Choice, Source};
use lessons::exercises::Exercise;
use lessons::labs::Lab;
use lessons::programs::Program;
use repository::{LabName, Repo};

use self::swaps::Effects;
use crate::suite_runner::{self, CompileError};

/// Which mutants to run.
#[derive(Args)]
pub(crate) struct Options {
    /// Only this lab, or this exercise
    pub(crate) name: Option<LabName>,
    /// Only the core exercises
    #[arg(long)]
    core: bool,
    /// Only the mutants whose name contains this text (may be repeated)
    #[arg(long, value_name = "TEXT")]
    only: Vec<String>,
    /// Only the mutants that survived when they last ran, and are not listed
    #[arg(long)]
    survivors: bool,
    /// Of the slow mutants of designs and programs, only every Nth, starting with number K (from 0)
    #[arg(long, value_name = "K/N")]
    shard: Option<Shard>,
    /// How many slow mutants run at a time [default: 1 per core for a design, 8 for a program]
    #[arg(long, value_name = "N")]
    jobs: Option<NonZeroUsize>,
}

impl Options {
    fn wants(&self, exercise: &Exercise) -> bool {
        let named = self.name.filter(|name| name.id().is_some());
        (exercise.core || !self.core) && named.is_none_or(|name| name.to_string() == exercise.id)
    }

    /// Whether `--only` and `--shard` select the mutant with this index in its exercise.
    fn selects(&self, index: usize, mutant: &Mutant<'_>) -> bool {
        let shard = self.shard.filter(|_| is_whole(mutant.exercise));
        shard.is_none_or(|shard| index % shard.count == shard.index)
            && (self.only.is_empty() || self.only.iter().any(|text| mutant.name.contains(text)))
    }
}

#[derive(Clone, Copy)]
struct Shard {
    index: usize,
    count: usize,
}

impl FromStr for Shard {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Shard> {
        let (index, count) = text.split_once('/').context("a shard looks like 0/7")?;
        let shard = Shard { index: index.parse()?, count: count.parse()? };
        ensure!(shard.index < shard.count, "K must be less than N");
        Ok(shard)
    }
}

struct Mutant<'a> {
    /// The region and the change. It has no line number, so that it survives edits elsewhere.
    name: String,
    exercise: &'a Exercise,
    /// The label of the region.
    function: Option<String>,
    choice: Choice,
}

/// What the exercises of one lab have in common.
struct Session<'a> {
    repo: &'a Repo,
    lab: &'a Lab,
    options: &'a Options,
    replacements: Vec<replacements::Mutant>,
}

/// Tests the mutants of a lab or of some exercises. Returns false if it has printed a problem.
pub(crate) fn mutants(repo: &Repo, lab: &Lab, options: &Options) -> Result<bool> {
    println!("\n  Lab {} · {}", lab.id, lab.title);
    let session = Session { repo, lab, options, replacements: replacements::list(repo, lab)? };
    let wanted = repo.exercises_and_task(lab)?.into_iter().filter(|exercise| options.wants(exercise));
    let (whole, small): (Vec<_>, Vec<_>) = wanted.partition(is_whole);
    let mut good = small_exercises::test(&session, &small)?;
    for exercise in &whole {
        good &= designs_and_programs::test(&session, exercise)?;
    }
    Ok(good)
}

/// Whether the exercise is a design or a program.
fn is_whole(exercise: &Exercise) -> bool {
    exercise.world.is_some() || Program::of(&exercise.id.to_string()).is_some()
}

impl Session<'_> {
    /// All mutants of an exercise, including those that will not compile.
    fn generate<'a>(&self, sources: &[Source], exercise: &'a Exercise) -> Vec<Mutant<'a>> {
        let (mut mutants, mut counts) = (Vec::new(), BTreeMap::new());
        for source in sources {
            let effects = is_whole(exercise).then(|| Effects::of(source));
            for region in source.regions.iter().filter(|region| region.id == exercise.id) {
                let lines = region.body(&source.text);
                let mut changes = replacements::of_region(&self.replacements, source, region);
                changes.extend(deletions::of_body(&lines));
                changes.extend(effects.iter().flat_map(|effects| swaps::of_body(&lines, effects)));
                for (change, body) in changes {
                    let name = format!("{}: {change}", region.name());
                    let count = *counts.entry(name.clone()).and_modify(|count| *count += 1).or_insert(1);
                    let name = if count == 1 { name } else { format!("{name} ({count})") };
                    let choice = Choice {
                        name: format!("{}/{}", region.id, mutants.len()),
                        region: region.name(),
                        body,
                    };
                    mutants.push(Mutant { name, exercise, function: region.label.clone(), choice });
                }
            }
        }
        mutants
    }
}

/// Calls `compile` until it succeeds, and drops the mutants that it rejects.
fn build<T>(
    mutants: &mut Vec<Mutant<'_>>,
    compile: impl Fn(&[Choice]) -> Result<Result<T, Vec<CompileError>>>,
) -> Result<T> {
    loop {
        let bodies: Vec<Choice> = mutants.iter().map(|mutant| mutant.choice.clone()).collect();
        let errors = match compile(&bodies)? {
            Ok(built) => return Ok(built),
            Err(errors) => errors,
        };
        mutants
            .retain(|mutant| errors.iter().all(|error| error.choice.as_ref() != Some(&mutant.choice.name)));
        if mutants.len() == bodies.len() {
            return Err(suite_runner::compile_failure("mutants", &errors));
        }
    }
}

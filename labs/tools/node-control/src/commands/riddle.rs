//! `cargo workbook riddle N`: running nodes that break one promise of a chapter. The user finds out which.

mod toolbox;

use std::hash::{BuildHasher, RandomState};

use anyhow::{Context, Result, bail};
use clap::Args;
use colored::Colorize;
use formats::files;
use lessons::text::without_markup;
use repository::Repo;
use terminal::say;

use self::toolbox::Row;
use super::cluster::{self, UpOptions};
use crate::topology::riddle::{Riddle, candidates, latest_path};
use crate::topology::without::{self, Missing, Without};
use crate::topology::{FIRST_PORT, Plan, Shape, first_port};
use crate::{lifecycle, locks, ports};

/// The options of `riddle`.
#[derive(Args)]
pub struct Options {
    /// The chapter, 1 to 9
    #[arg(value_parser = repository::parse_lab)]
    chapter: u32,
    /// Start the riddle with this number on fresh nodes; it is the same on every machine
    #[arg(long, conflicts_with = "answer")]
    number: Option<u32>,
    /// List the promises that can be missing, each with a letter; the nodes keep running
    #[arg(long, group = "answer")]
    candidates: bool,
    /// Name the missing promise, or give its letter from `--candidates`
    #[arg(long, value_name = "PROMISE", group = "answer")]
    guess: Option<String>,
    /// Show the answer, and how to find it
    #[arg(long, group = "answer")]
    give_up: bool,
    /// Go on without this chapter's riddle
    #[arg(long, group = "answer")]
    skip: bool,
    /// The port of the first node (default: 7000, or a free one); the others use the following ports
    #[arg(long, value_parser = first_port, conflicts_with = "answer")]
    port: Option<u16>,
}

fn is_riddle(plan: &Plan) -> bool {
    matches!(plan.without, Some(Without::Riddle(_)))
}

/// Starts a riddle, or continues the latest one. Returns false if a guess is wrong.
pub(super) fn run(repo: &Repo, options: &Options) -> Result<bool> {
    let chapter = options.chapter;
    let candidates = candidates(repo, chapter)?;
    if options.guess.is_some() || options.give_up {
        return answer(repo, chapter, options.guess.as_deref(), &candidates);
    }

    if options.candidates {
        list_candidates(chapter, &candidates);
    } else if options.skip {
        repo.record_skipped_riddle(chapter)?;
        say!("\n  Skipped the riddle of chapter {chapter}.\n");
        print_ways_on(repo, chapter, "Try it later:");
    } else {
        let random = Riddle { chapter, number: 100 + (RandomState::new().hash_one(0) % 800) as u32 };
        let riddle = match options.number {
            Some(number) => Riddle { chapter, number },
            None => random.unlike(Riddle::latest(repo, chapter).map(|(riddle, _)| riddle), candidates.len()),
        };
        let port = start(repo, riddle, options.port)?;
        say!("{}", introduction(repo, riddle, port, &candidates)?);
    }
    Ok(true)
}

/// Checks a guess for the chapter's latest riddle, or without a guess shows its answer. Returns false if the
/// guess is wrong.
fn answer(repo: &Repo, chapter: u32, guess: Option<&str>, candidates: &[Missing]) -> Result<bool> {
    let (riddle, port) = Riddle::latest(repo, chapter)
        .with_context(|| format!("start a riddle first: cargo workbook riddle {chapter}"))?;
    // Without `--port`, a riddle inherits the ports of the one that it replaces, even of another chapter.
    let port = Plan::load(repo).filter(is_riddle).map_or(port, |plan| plan.port);
    let answer = &candidates[riddle.answer_index(candidates.len())];
    let promises = without::of_chapter(repo, chapter)?;
    let named = match guess {
        Some(guess) => match guessed(guess, candidates, &promises) {
            Some(named) => named,
            None => bail!(
                "chapter {chapter} has no promise {guess:?}. Give a name from {}\n       \
                 or a letter from this list: cargo workbook riddle {chapter} --candidates",
                promises_url(repo, answer)?
            ),
        },
        None => answer,
    };

    let is_right = named.promise.id == answer.promise.id;
    let name = named.name().bold();
    match (is_right, guess) {
        (true, None) => say!("\n  The missing promise is \"{name}\"."),
        (true, Some(_)) => say!("\n  {} The missing promise is \"{name}\".", "Right.".green()),
        (false, _) => say!("\n  {} The missing promise is not \"{name}\".", "Not quite.".yellow()),
    }
    match named.recipe() {
        Some(recipe) if recipe.spoiled_by.contains(&answer.promise.id) => {
            say!("  But you are close: the missing promise makes it look broken. Try a simpler failure.\n");
        }
        Some(_) => {
            say!("  This experiment shows it on fresh nodes:\n\n      {}", riddle.command_at(port));
            cluster::print_experiment(repo, named, port);
        }
        None => println!(),
    }

    if !is_right {
        say!("  Guess again, or see the candidates: cargo workbook riddle {chapter} --candidates");
        say!("  To see the answer:                  cargo workbook riddle {chapter} --give-up\n");
        return Ok(false);
    }
    if guess.is_some() {
        repo.record_solved_riddle(chapter)?;
    } else {
        repo.record_skipped_riddle(chapter)?;
    }
    say!("  See the consequences:    {}", repo.book().url(&answer.address(repo)?));
    print_ways_on(repo, chapter, "Another riddle:");
    Ok(true)
}

/// Says what the learner can do after a riddle. `again` labels the command that starts a new one.
fn print_ways_on(repo: &Repo, chapter: u32, again: &str) {
    say!("  {again:<25}cargo workbook riddle {chapter}");
    if Plan::load(repo).is_some_and(|plan| is_riddle(&plan)) {
        say!("  Stop the nodes:          cargo workbook cluster down");
    }
    println!();
    repo.print_next_step(chapter);
    println!();
}

/// Starts the nodes in place of any earlier ones, and returns the first one's port.
fn start(repo: &Repo, riddle: Riddle, requested: Option<u16>) -> Result<u16> {
    let _lock = locks::nodes(repo)?;
    locks::require_no_drill(repo)?;
    let preferred = Plan::load(repo).filter(is_riddle).map_or(FIRST_PORT, |earlier| earlier.port);
    lifecycle::remove_earlier_nodes(repo)?;
    let shape = Shape::of_chapter(riddle.chapter);
    let nodes_at = |port| Plan { shape, port, ..Plan::default() }.nodes();
    let port = ports::choose(repo, requested, preferred, nodes_at)?;
    cluster::up(repo, &UpOptions::for_riddle(riddle, Some(port)))?;
    files::write(&latest_path(repo, riddle.chapter), &format!("{} {port}\n", riddle.number))?;
    Ok(port)
}

/// The task and the commands for it. The text names no promise, or the learner could solve the riddle by
/// elimination.
fn introduction(repo: &Repo, riddle: Riddle, port: u16, candidates: &[Missing]) -> Result<String> {
    let Riddle { chapter, number } = riddle;
    let table = |rows: Vec<Row>| -> String {
        rows.iter().map(|(what, command)| format!("    {what:<23}{command}\n")).collect()
    };
    let lines = toolbox::recipe_lines(candidates);
    let shell_commands = cluster::localised(repo, &table(toolbox::shell_commands(chapter, &lines)));
    let redis_commands = table(toolbox::redis_commands(&lines));
    let answers = table(vec![
        ("Start over", riddle.command_at(port)),
        ("Narrow it down", format!("cargo workbook riddle {chapter} --candidates")),
        ("Answer", format!("cargo workbook riddle {chapter} --guess \"NAME OF THE PROMISE\"")),
        ("Skip the riddle", format!("cargo workbook riddle {chapter} --skip")),
    ]);

    let title = format!("Riddle {number}.").bold();
    let promises = promises_url(repo, &candidates[0])?;
    Ok(format!(
        "  {title} These nodes break one promise of chapter {chapter}. Which one?\n  \
         The promises: {promises}\n\n  \
         Think of a situation in which a promise matters, and create it.\n\n{shell_commands}\n  \
         These Redis commands are enough:\n\n{redis_commands}\n{answers}"
    ))
}

/// The link to the table of all promises in this promise's chapter.
fn promises_url(repo: &Repo, promise: &Missing) -> Result<String> {
    let address = promise.address(repo)?;
    let (page, _) = address.split_once('#').unwrap_or_default();
    Ok(repo.book().url(&format!("{page}#the-promises")))
}

fn list_candidates(chapter: u32, candidates: &[Missing]) {
    say!("\n  A riddle of chapter {chapter} breaks one of these promises:\n");
    for (letter, missing) in ('a'..).zip(candidates) {
        say!("    {letter}  {}\n       {}", missing.name().bold(), without_markup(&missing.promise.says));
    }
    say!("\n  To answer: cargo workbook riddle {chapter} --guess LETTER\n");
}

/// The candidate with this letter, or the promise with this name. A learner who has not asked for the
/// candidates may name any of the chapter's `promises`.
fn guessed<'a>(guess: &str, candidates: &'a [Missing], promises: &'a [Missing]) -> Option<&'a Missing> {
    let lettered =
        ('a'..).zip(candidates).find(|(letter, _)| guess.eq_ignore_ascii_case(&letter.to_string()));
    lettered
        .map(|(_, candidate)| candidate)
        .or_else(|| promises.iter().find(|promise| promise.is_called(guess)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_introduction_names_no_promise_and_is_the_same_for_each_answer() {
        // Other tests turn the colours off for the whole process, which could happen between two calls here.
        colored::control::set_override(false);
        let repo = Repo::find().unwrap();
        for chapter in 1..=9 {
            let candidates = candidates(&repo, chapter).unwrap();
            let text = |number: u32| {
                let text = introduction(&repo, Riddle { chapter, number }, FIRST_PORT, &candidates).unwrap();
                text.replace(&format!(" {number}"), " N")
            };
            assert!((101..120).all(|number| text(number) == text(100)));
            for promise in without::of_chapter(&repo, chapter).unwrap() {
                assert!(!text(100).to_lowercase().contains(&promise.name().to_lowercase()), "{}", text(100));
            }
            let address = candidates[0].address(&repo).unwrap();
            let page = repo.path(format!("book/src/{}.md", address.split_once(".html").unwrap().0));
            assert!(
                files::read(&page).unwrap().contains("\n## The promises\n"),
                "the link needs this heading"
            );
        }
    }

    #[test]
    fn any_promise_of_the_chapter_is_a_valid_guess() {
        let repo = Repo::find().unwrap();
        let (candidates, promises) = (candidates(&repo, 9).unwrap(), without::of_chapter(&repo, 9).unwrap());
        let id = |guess| guessed(guess, &candidates, &promises).map(|promise| promise.promise.id.as_str());
        assert_eq!(id("B"), Some(candidates[1].promise.id.as_str()));
        assert_eq!(id("Saved before sent"), Some("saved-before-sent"));
        assert_eq!([id("d"), id("one direction")], [None, None]);
    }
}

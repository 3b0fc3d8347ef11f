//! `hint`, `reset`, `solution` and `diff`: they compare or replace the learner's answers.

use std::fs;
use std::io::{self, BufRead, Write};
use std::path::{Path, PathBuf};

use colored::Colorize;
use terminal::say;

use crate::author::generate;
use crate::exercises::{self, Exercise};
use crate::handout::{self, Handout};
use crate::name::Name;
use crate::progress::{self, Progress};
use crate::region::{self, Region};
use crate::repo::{self, Lab, Repo};
use crate::source;

const RUNGS: [&str; 3] = ["A nudge", "The rule", "A sketch"];
/// A design task has no rule but its promise: its hints are questions.
const QUESTIONS: [&str; 3] = ["A question", "A second question", "A third question"];

/// One more rung each time; `all` shows every rung. Of a lab, those of the exercise that is next.
pub(crate) fn hint(repo: &Repo, name: Name, all: bool) -> Result<(), String> {
    let progress = Progress::load(repo)?;
    let exercise = match name.exercise {
        Some(_) => exercises::find(repo, &name.to_string())?.1,
        None => {
            let mut exercises = exercises::load(repo, repo.lab(name.lab)?)?;
            exercises.retain(|exercise| !progress.passed(&exercise.id));
            let next = exercises.into_iter().next();
            next.ok_or_else(|| {
                format!("lab {name} is done. To see an old hint, name the exercise, as in {name}.1")
            })?
        }
    };
    let id = &exercise.id;
    let rungs = exercise.hints.len();
    let progress = Progress::edit(repo, |progress| {
        let entry = progress.exercise(id);
        entry.hints = if all { rungs } else { (entry.hints + 1).min(rungs) };
    })?;
    let shown = progress.exercises[id].hints;
    say!("\n  {}\n", format!("{} {}", exercise.id, exercise.title).bold());
    let names = if exercise.world.is_some() { QUESTIONS } else { RUNGS };
    for (number, text) in exercise.hints.iter().take(shown).enumerate() {
        let name = names.get(number).unwrap_or(&"More");
        say!("  {}", name.dimmed());
        for line in text.trim().lines().flat_map(laid_out) {
            say!("      {line}");
        }
        println!();
    }
    if shown < rungs {
        say!("  {} more. Try first, then: cargo workbook hint {id}\n", rungs - shown);
    } else {
        say!("  That was the last hint. The book explains the rest: {}\n", exercise.chapter);
    }
    Ok(())
}

/// Prose in lines that fit; a sketch, which is indented, stays as it is.
fn laid_out(line: &str) -> Vec<String> {
    if line.starts_with(' ') { vec![line.to_string()] } else { terminal::paragraph(line, 6) }
}

/// Puts back one exercise (`0.3`) or a whole lab (`0`).
pub(crate) fn reset(repo: &Repo, name: Name, yes: bool) -> Result<(), String> {
    if name.exercise.is_none() {
        let lab = repo.lab(name.lab)?;
        let files = generate::files(repo, lab)?;
        let sources = files.into_iter().filter(|(path, _)| path.starts_with(lab.lab.join("src"))).collect();
        let ids = exercises::load(repo, lab)?.into_iter().map(|exercise| exercise.id).collect();
        return put_back(repo, &format!("lab {name}"), lab, ids, sources, yes);
    }
    let what = &name.to_string();
    let (lab, exercise) = exercises::find(repo, what)?;
    let path = lab.lab.join(&exercise.file);
    let text = source::read(&repo.path(&path))?;
    let regions = region::parse(&path, &text)?;
    if !regions.iter().any(|region| region.id == *what) {
        return Err(missing_marker(&path, what));
    }
    let text = region::replace(&text, &regions, |region| {
        (region.id == *what).then(|| format!("{}{}\n", region.indent, generate::unwritten(&exercise)))
    });
    put_back(repo, &format!("exercise {what}"), &lab, vec![exercise.id], vec![(path, text)], yes)
}

fn missing_marker(path: &Path, id: &str) -> String {
    let file = repo::slashes(path);
    let lab = id.split('.').next().unwrap_or_default();
    format!(
        "{file} has no region `// <exercise {id}>` … `// </exercise>` any more. \
         Put these two comment lines around the body again, or reset the whole lab: cargo workbook reset {lab}"
    )
}

fn put_back(
    repo: &Repo,
    what: &str,
    lab: &Lab,
    ids: Vec<String>,
    files: Vec<(PathBuf, String)>,
    yes: bool,
) -> Result<(), String> {
    // Other line ends are no change. Another encoding is: the compiler reads UTF-8 only.
    let is_as_it_was = |path: &Path, text: &str| {
        fs::read_to_string(repo.path(path)).is_ok_and(|old| old.replace("\r\n", "\n") == text)
    };
    let changed: Vec<_> = files.into_iter().filter(|(path, text)| !is_as_it_was(path, text)).collect();
    if changed.is_empty() {
        say!("  {what} is still as it was at the start. There is nothing to reset.");
        return Ok(());
    }
    for (path, _) in &changed {
        say!("  {}", repo::slashes(path));
    }
    if !yes && !confirm(&format!("Reset {what}? A copy of your code is kept. [y/N] "))? {
        say!("  Nothing was changed.");
        return Ok(());
    }
    let backup = backup(repo, changed.iter().map(|(path, _)| path.as_path()))?;
    for (path, text) in &changed {
        repo::write(&repo.path(path), text)?;
    }
    Progress::edit(repo, |progress| {
        for id in ids {
            progress.exercise(&id).state = "not-started".to_string();
        }
        // What was scored last holds no more, but the learner is in this lab.
        let _ = repo::write(&progress::last_score(repo, lab), "{}");
    })?;
    say!("  Reset {what}. Your code is in {}", backup.display());
    Ok(())
}

fn confirm(question: &str) -> Result<bool, String> {
    print!("  {question}");
    io::stdout().flush().map_err(|error| error.to_string())?;
    let mut answer = String::new();
    io::stdin().lock().read_line(&mut answer).map_err(|error| format!("cannot read your answer: {error}"))?;
    Ok(matches!(answer.trim(), "y" | "Y" | "yes"))
}

/// Copies files to `progress-backup/N`, the first number that is free.
pub(crate) fn backup<'a>(repo: &Repo, files: impl Iterator<Item = &'a Path>) -> Result<PathBuf, String> {
    let all = Path::new("progress-backup");
    // Git need not know about it, whatever its own settings are.
    repo::write(&repo.path(all).join(".gitignore"), "*\n")?;
    let free = (1..).map(|number| all.join(format!("{number:03}"))).find(|path| !repo.path(path).exists());
    let directory = free.ok_or("no free number in progress-backup")?;
    for file in files {
        let (from, to) = (repo.path(file), repo.path(&directory).join(file));
        if !from.exists() {
            continue;
        }
        // Byte for byte, whatever the encoding.
        let copied = to.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::copy(&from, &to));
        copied.map_err(|error| format!("cannot copy {} to {}: {error}", from.display(), to.display()))?;
    }
    Ok(directory)
}

/// Someone gives up, perhaps with the key of a handout.
pub(crate) type GivesUp<'a> = Option<Option<&'a str>>;

/// Shows the reference answer of an exercise that passes, or to someone who gives up.
pub(crate) fn solution(repo: &Repo, name: Name, gives_up: GivesUp<'_>) -> Result<(), String> {
    let id = &name.to_string();
    let (lab, exercise) = exercises::find(repo, id)?;
    if !Progress::load(repo)?.passed(id) {
        let Some(key) = gives_up else {
            return Err(format!(
                "{id} does not pass yet, or was not scored after your last change. A hint helps more: cargo workbook hint {id}. \
                 To see the answer anyway: cargo workbook solution {id} --give-up"
            ));
        };
        may_give_up(repo, key)?;
        Progress::edit(repo, |progress| progress.exercise(id).gave_up = true)?;
    }
    let path = lab.solution.join(&exercise.file);
    say!("\n  {} {}, {}\n", exercise.id, exercise.title, repo::slashes(&path));
    for (_, body) in regions_of(repo, &path, id)? {
        println!("{}", region::reindent(&body, "      "));
    }
    Ok(())
}

/// In the full repository everybody may.
fn may_give_up(repo: &Repo, key: Option<&str>) -> Result<(), String> {
    Handout::load(repo)?.map_or(Ok(()), |handout| handout.may_give_up(key))
}

/// What to compare with.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Other<'a> {
    Starter,
    /// Where the exercise passes, or everywhere.
    Reference(GivesUp<'a>),
}

/// Compares the learner's regions with others, of one exercise or of all.
pub(crate) fn diff(repo: &Repo, name: Name, other: Other<'_>) -> Result<(), String> {
    let (lab, exercises) = match name.exercise {
        Some(_) => {
            let (lab, exercise) = exercises::find(repo, &name.to_string())?;
            (lab, vec![exercise])
        }
        None => {
            let lab = repo.lab(name.lab)?;
            (lab.clone(), exercises::load(repo, lab)?)
        }
    };
    let progress = Progress::load(repo)?;
    if let Other::Reference(Some(key)) = other {
        may_give_up(repo, key)?;
    }
    let starter = matches!(other, Other::Starter);
    for exercise in exercises {
        let heading = format!("{} {}", exercise.id, exercise.title);
        if matches!(other, Other::Reference(None)) && !progress.passed(&exercise.id) {
            say!("  {}  (does not pass yet; the reference stays hidden)", heading.dimmed());
            continue;
        }
        say!("  {}", heading.bold());
        let others = if starter {
            starter_bodies(repo, &lab, &exercise)?
        } else {
            reference_bodies(repo, &lab, &exercise)?
        };
        for (name, yours) in regions_of(repo, &lab.lab.join(&exercise.file), &exercise.id)? {
            let other = others.iter().find(|(other, _)| *other == name).map_or("", |(_, body)| body);
            for (mark, line) in line_diff(&region::reindent(other, ""), &region::reindent(&yours, "")) {
                match mark {
                    '-' => println!("    {}", format!("- {line}").red()),
                    '+' => println!("    {}", format!("+ {line}").green()),
                    _ => println!("      {line}"),
                }
            }
        }
        println!();
    }
    let other = if starter { "the starter" } else { "the reference" };
    say!("  {} {other}   {} yours", "-".red(), "+".green());
    Ok(())
}

type Bodies = Vec<(String, String)>;

fn reference_bodies(repo: &Repo, lab: &Lab, exercise: &Exercise) -> Result<Bodies, String> {
    regions_of(repo, &lab.solution.join(&exercise.file), &exercise.id)
}

fn starter_bodies(repo: &Repo, lab: &Lab, exercise: &Exercise) -> Result<Bodies, String> {
    let names = reference_bodies(repo, lab, exercise)?;
    Ok(names.into_iter().map(|(name, _)| (name, generate::unwritten(exercise))).collect())
}

/// The bodies of an exercise in a file, by the names of their regions.
pub(crate) fn regions_of(repo: &Repo, path: &Path, id: &str) -> Result<Bodies, String> {
    let text = source::read(&repo.path(path))?;
    let regions = region::parse(path, &text)?;
    let body = |region: &Region| {
        let body = handout::unsealed(&region.body(&text).join("\n"))?;
        Ok::<_, String>((region.name(), body))
    };
    let bodies: Bodies =
        regions.iter().filter(|region| region.id == id).map(body).collect::<Result<_, _>>()?;
    if bodies.is_empty() { Err(missing_marker(path, id)) } else { Ok(bodies) }
}

/// Line by line, by the longest common subsequence: bodies are short.
fn line_diff<'a>(old: &'a str, new: &'a str) -> Vec<(char, &'a str)> {
    let (old, new): (Vec<_>, Vec<_>) = (old.lines().collect(), new.lines().collect());
    let mut longest = vec![vec![0usize; new.len() + 1]; old.len() + 1];
    for a in (0..old.len()).rev() {
        for b in (0..new.len()).rev() {
            longest[a][b] = if old[a] == new[b] {
                longest[a + 1][b + 1] + 1
            } else {
                longest[a + 1][b].max(longest[a][b + 1])
            };
        }
    }
    let (mut a, mut b) = (0, 0);
    let mut lines = Vec::new();
    while a < old.len() || b < new.len() {
        if a < old.len() && b < new.len() && old[a] == new[b] {
            lines.push((' ', old[a]));
            (a, b) = (a + 1, b + 1);
        } else if b == new.len() || (a < old.len() && longest[a + 1][b] >= longest[a][b + 1]) {
            lines.push(('-', old[a]));
            a += 1;
        } else {
            lines.push(('+', new[b]));
            b += 1;
        }
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixture::small_workbook;

    fn name(text: &str) -> Name {
        text.parse().unwrap()
    }

    #[test]
    fn a_reset_puts_the_region_back_and_loses_nothing() {
        let (_folder, repo) = small_workbook();
        assert_eq!(repo.labs[0].title, "The wire");
        reset(&repo, name("0.1"), true).unwrap();
        let file = repo.path("labs/lab-0-wire/src/lib.rs");
        let text = repo::read(&file).unwrap();
        assert!(
            text.contains("    // <exercise 0.1>\n    todo!(\"lab 0.1: One\")\n    // </exercise>\n"),
            "{text}"
        );
        let kept = repo::read(&repo.path("progress-backup/001/labs/lab-0-wire/src/lib.rs")).unwrap();
        assert!(kept.contains("    2\n"));
        reset(&repo, name("0"), true).unwrap();
        assert!(repo::read(&file).unwrap().contains("#![allow(unused)]"));
        assert!(repo.path("progress-backup/002").is_dir());
    }

    #[test]
    fn a_reset_repairs_what_the_compiler_cannot_read() {
        let (_folder, repo) = small_workbook();
        let file = repo.path("labs/lab-0-wire/src/lib.rs");
        reset(&repo, name("0"), true).unwrap();
        let starter = repo::read(&file).unwrap();
        // Windows line ends alone are no change.
        fs::write(&file, starter.replace('\n', "\r\n")).unwrap();
        reset(&repo, name("0"), true).unwrap();
        assert!(!repo.path("progress-backup/002").exists());
        let utf16: Vec<u8> = format!("\u{feff}{starter}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        let mut latin1 = b"// f\xfcr\n".to_vec();
        latin1.extend_from_slice(starter.as_bytes());
        for (number, (what, bytes)) in
            [("0", &utf16), ("0.1", &utf16), ("0", &latin1)].into_iter().enumerate()
        {
            fs::write(&file, bytes).unwrap();
            reset(&repo, name(what), true).unwrap();
            assert_eq!(repo::read(&file).unwrap(), starter);
            let backup = format!("progress-backup/{:03}/labs/lab-0-wire/src/lib.rs", number + 2);
            assert_eq!(fs::read(repo.path(backup)).unwrap(), *bytes);
        }
    }

    #[test]
    fn what_does_not_exist_is_explained() {
        let (_folder, repo) = small_workbook();
        let error = |result: Result<(), String>| result.unwrap_err();
        assert_eq!(error(hint(&repo, name("7.1"), false)), "there is no lab 7. The labs so far: 0");
        assert_eq!(error(hint(&repo, name("0.9"), false)), "lab 0 has no exercise 0.9. It has: 0.1");
        assert_eq!(error(solution(&repo, name("0"), None)), "0 is a whole lab; name an exercise of it: 0.1");
        assert!(error(solution(&repo, name("0.1"), None)).starts_with("0.1 does not pass yet"));
        repo::write(&repo.path("labs/lab-0-wire/src/lib.rs"), "pub fn one() -> u8 {\n    2\n}\n").unwrap();
        assert!(error(reset(&repo, name("0.1"), true)).contains("has no region `// <exercise 0.1>`"));
    }

    #[test]
    fn a_difference_keeps_what_both_have() {
        let lines = line_diff("a\nb\nc\n", "a\nx\nc\nd\n");
        assert_eq!(lines, [(' ', "a"), ('-', "b"), ('+', "x"), (' ', "c"), ('+', "d")]);
        assert!(line_diff("", "").is_empty());
    }
}

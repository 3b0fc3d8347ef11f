//! `cargo workbook prepare`: builds everything that learners run, so that a class needs no network and no
//! wait.

use anyhow::{Result, ensure};
use terminal::say;

use super::build_progress::follow;
use super::{book_server, programs};
use crate::rebuild;
use crate::repo::{Lab, Repo};
use crate::scoring::cargo;

/// Prepares these labs, or by default those on the main path.
pub(crate) fn prepare(repo: &Repo, labs: &[u32]) -> Result<()> {
    let labs = chosen(repo, labs)?;
    say!("\n  This takes a few minutes the first time. Anything already built is skipped.\n");
    let run = |arguments: &[&str]| {
        let mut command = cargo();
        command.current_dir(&repo.root).args(arguments);
        command
    };
    ensure!(run(&["fetch", "--locked"]).status()?.success(), "the crates could not be fetched");
    book_server::english_server(repo)?;
    programs::build_reference(repo)?;
    // Drills, riddles and `--without` share this build for all labs.
    programs::build_mine(repo, &[], &[])?;
    for lab in &labs {
        // Build each lab separately, as learners do: a joint build may enable different features.
        let tests = run(&["test", "--package", &lab.package(), "--no-run"]);
        follow(tests, &format!("the tests of lab {}", lab.id))?;
        rebuild::check(repo, lab)?;
    }
    let labs: Vec<String> = labs.iter().map(|lab| lab.id.to_string()).collect();
    say!(
        "\n  Ready for offline use: the book, the nodes, all drills and riddles, and the tests of lab {}.\n",
        labs.join(", ")
    );
    Ok(())
}

fn chosen<'a>(repo: &'a Repo, labs: &[u32]) -> Result<Vec<&'a Lab>> {
    match labs {
        [] => Ok(repo.labs.iter().filter(|lab| !lab.detour).collect()),
        _ => labs.iter().map(|&lab| repo.lab(lab)).collect(),
    }
}

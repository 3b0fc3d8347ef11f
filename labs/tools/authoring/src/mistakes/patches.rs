//! `cargo workbook author mistakes` for whole programs, whose known mistakes are [patches].
//!
//! Each patched program gets a folder under `target/mistakes`, with a `commands.toml` that names it, and the
//! solution's suite runs there. The compiler is called directly, because cargo builds only the sources in the
//! tree. It builds one patch after another incrementally, while the earlier ones are being scored.

use std::collections::{BTreeMap, BTreeSet};
use std::env::consts::EXE_SUFFIX;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, fs, thread};

use anyhow::{Context, Result, ensure};
use formats::files;
use formats::report::Report;
use lessons::exercise_id::ExerciseId;
use lessons::labs::Lab;
use lessons::patches::{self, Patch};
use lessons::programs::{self, COMMANDS, Program};
use node_control::Purpose;
use repository::{Repo, executable, read_source, temporary_file};
use serde_json::Value;

use crate::mistakes;

/// Many mistakes show only as a timeout, so the long `SCORE_TIMEOUT_MS` of CI does not apply here.
const TIMEOUT_MS: &str = "5000";

/// Returns true if every patched program fails first at its stage, with the recorded fingerprint. A `sample`
/// has only the first patch of each stage.
pub(crate) fn mistakes(repo: &Repo, lab: &Lab, record: bool, sample: bool) -> Result<bool> {
    let build = Build::new(repo, lab, Purpose::Mistakes)?;
    let recorded = repo.catalog(lab)?;
    let mut found = BTreeMap::new();
    let mut good = true;
    for program @ Program { id, .. } in programs::ALL {
        let solution = repo.path(&lab.solution);
        let reference = read_source(&solution.join(format!("src/{}.rs", program.name)))?;
        let mut patches = patches::load(&solution, id)?;
        let mut stages = BTreeSet::new();
        patches.retain(|patch| !sample || stages.insert(patch.stage.clone()));
        for (Patch { name, .. }, outcome) in
            patches.iter().zip(build.score_all(program, &reference, &patches))
        {
            let expected = mistakes::failure(&recorded, ExerciseId::of(id), name).fingerprint;
            let outcome = outcome.and_then(|fingerprint| {
                ensure!(
                    record || fingerprint == expected,
                    mistakes::changed_fingerprint(&expected, &fingerprint)
                );
                Ok(fingerprint)
            });
            good &= outcome.is_ok();
            match outcome {
                Ok(fingerprint) if fingerprint.is_empty() => println!("  ✓ {id}/{name}"),
                Ok(fingerprint) => {
                    // Seen from outside, two mistakes may behave alike. The verdict then names neither.
                    let same = mistakes::same_fingerprint(&found, ExerciseId::of(id), &fingerprint);
                    println!("  ✓ {id}/{name}{}", same.map_or(String::new(), |same| format!(" ({same})")));
                    found.insert(
                        (ExerciseId::of(id), name.clone()),
                        mistakes::Failure { fingerprint, run: None },
                    );
                }
                Err(error) => println!("  ✗ {id}/{name}: {error:#}"),
            }
        }
    }
    if record {
        mistakes::write_catalog(repo, lab, |_| None, &found)?;
    }
    Ok(good)
}

/// The solution's suite and libraries, as cargo has built them.
pub(crate) struct Build {
    suite: PathBuf,
    /// The compiler's options for the solution's dependencies.
    options: Vec<String>,
    pub(crate) folder: PathBuf,
}

impl Build {
    pub(crate) fn new(repo: &Repo, lab: &Lab, purpose: Purpose) -> Result<Build> {
        let mut cargo = repo.suite(&lab.solution_package());
        cargo
            .args(["--quiet", "--no-run", "--message-format=json-render-diagnostics"])
            .stderr(Stdio::inherit());
        let output = cargo.output().context("cannot run cargo")?;
        ensure!(output.status.success(), "{} does not compile", lab.solution_package());
        let messages = String::from_utf8_lossy(&output.stdout);
        let manifest: toml::Table = lessons::read_toml(&repo.path(&lab.solution).join("Cargo.toml"))?;
        let mut options = Vec::new();
        for (name, file) in messages.lines().filter_map(library) {
            options.extend(file.parent().map(|folder| format!("-Ldependency={}", folder.display())));
            if manifest["dependencies"].get(&name).is_some() {
                options.push(format!("--extern={name}={}", file.display()));
            }
        }
        options.sort();
        options.dedup();
        let suite = executable(&messages, "score")?;
        Ok(Build { suite, options, folder: purpose.folder(repo, lab) })
    }

    /// The command that compiles a changed program in `folder`.
    pub(crate) fn rustc(&self, folder: &Path) -> Command {
        let mut rustc = Command::new(env::var_os("RUSTC").unwrap_or_else(|| "rustc".into()));
        rustc.args(["--edition=2024", "--cap-lints=allow", "-Cstrip=symbols"]);
        rustc.args(&self.options).current_dir(folder);
        rustc
    }

    /// Scores the [binary] in `folder` with further environment variables. The verdict goes to `screen`.
    pub(crate) fn report(
        &self,
        program: Program,
        folder: &Path,
        screen: &Path,
        variables: &[(&str, &str)],
    ) -> Result<Report> {
        let json = temporary_file()?;
        let mut suite = Command::new(&self.suite);
        suite.arg(program.id).current_dir(folder).stdout(fs::File::create(screen)?);
        suite.env("SCORE_JSON", &json).env("SCORE_TIMEOUT_MS", TIMEOUT_MS).env("COLUMNS", "80");
        suite.envs(variables.iter().copied()).status().context("cannot run the suite")?;
        Report::read(&json).context("the suite wrote no score")
    }

    /// The fingerprint of each patch. The runs mostly wait, so each gets a thread.
    fn score_all(&self, program: Program, reference: &str, patches: &[Patch]) -> Vec<Result<String>> {
        thread::scope(|scope| {
            let mut runs = Vec::new();
            for patch in patches {
                let patched =
                    patch.apply(reference).context("`old` must occur exactly once in the reference");
                let folder = patched.and_then(|text| self.compile(program, &text, &patch.name));
                runs.push(scope.spawn(move || self.score(program, patch, &folder?)));
            }
            runs.into_iter().map(|run| run.join().expect("scoring does not panic")).collect()
        })
    }

    /// Compiles a version of the program from `text`, into a folder with this `name`. Returns the folder.
    pub(crate) fn compile(&self, program: Program, text: &str, name: &str) -> Result<PathBuf> {
        let source = format!("{}.rs", program.name);
        files::write(&self.folder.join(&source), text)?;
        let output = self.rustc(&self.folder).args([&source, "-Cincremental=cache"]).output();
        let output = output.context("cannot run rustc")?;
        ensure!(output.status.success(), "does not compile:\n{}", String::from_utf8_lossy(&output.stderr));
        let folder = self.folder.join(program.id).join(name);
        let binary = binary(program, &folder)?;
        fs::rename(self.folder.join(&binary), folder.join(&binary)).context("cannot move the program")?;
        Ok(folder)
    }

    /// Scores a patched program, and leaves the screen in its folder for the author to read.
    fn score(&self, program: Program, patch: &Patch, folder: &Path) -> Result<String> {
        let screen = folder.join("screen.txt");
        let report = self.report(program, folder, &screen, &[])?;
        let fingerprint = mistakes::caught(&report, ExerciseId::of(program.id))?;
        let stage = &patch.stage;
        ensure!(
            fingerprint.starts_with(&format!("stage {stage} |")),
            "should fail at \"{stage}\", but fails at {fingerprint}"
        );
        let expected = match patch.edge_cases {
            Some(count) => format!("stages work; {count} edge case"),
            None => ", stage ".into(),
        };
        ensure!(
            read_source(&screen)?.contains(&expected),
            "`edge_cases` does not match the verdict in {}",
            screen.display()
        );
        Ok(if patch.ambiguous { String::new() } else { fingerprint })
    }
}

/// Tells the suite in `folder` to run a binary there instead of the reference, and returns its file name.
pub(crate) fn binary(program: Program, folder: &Path) -> Result<String> {
    let binary = format!("{}{EXE_SUFFIX}", program.name);
    files::write(&folder.join(COMMANDS), &format!("{} = ['./{binary}']\n", program.name))?;
    Ok(binary)
}

/// The name and the file of the crate that a message from cargo reports as built.
fn library(line: &str) -> Option<(String, PathBuf)> {
    let message: Value = serde_json::from_str(line).ok()?;
    Some((message["target"]["name"].as_str()?.into(), message["filenames"][0].as_str()?.into()))
}

//! The result as JSON, for `cargo workbook` and the author tool.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::{env, fs};

use formats::history::History;
use formats::report::{CURRENT_LAB, Design, Diagnosis, HISTORY, Report, Score, Stars};

use crate::error::Error;
use crate::screen::{Row, Screen};
use crate::verdict::{FailedStage, Outcome};
use crate::{settings, snapshot};

/// Writes the result to `SCORE_JSON`, or else to `target/score/lab-N.json`, where `cargo workbook` finds it.
/// `digests` identifies the code that was scored. If that is unknown, the result is not saved for later.
pub(crate) fn write(screen: &Screen<'_>, digests: Option<&BTreeMap<String, u64>>) -> Result<(), Error> {
    let report = of(screen);
    if let Some(path) = env::var_os(settings::JSON) {
        let path = PathBuf::from(path);
        return fs::write(&path, format!("{:#}\n", report.to_json()))
            .map_err(|error| Error::Write(path, error));
    }
    // The result of a single seed is not saved.
    if screen.seed.is_none()
        && !screen.is_empty()
        && screen.package == format!("lab-{}", screen.lab)
        && let Some(digests) = digests
        && let Some(root) = snapshot::root(screen.lab)
    {
        // Ignore errors: scoring must also work in a read-only checkout.
        let directory = root.join(HISTORY);
        let _ = History::edit(&directory, screen.lab, |history| {
            let run = settings::nextest_run();
            if run.is_none() || run != history.run {
                history.selection.clear();
            }
            if screen.filtered_out > 0 {
                history.selection.extend(report.ids());
            }
            history.run = run;
            history.add(&directory, &report, digests)?;
            fs::write(directory.join(CURRENT_LAB), screen.lab.to_string())
        });
    }
    Ok(())
}

/// The result of this run.
pub(crate) fn of(screen: &Screen<'_>) -> Report {
    Report::new(screen.lab, screen.rows.iter().map(score).collect(), screen.task.map(design))
}

fn score(Row { exercise, outcome, .. }: &Row) -> Score {
    let mut score = Score {
        id: exercise.id.clone(),
        title: exercise.title.clone(),
        points: if outcome.is_passed() { exercise.points } else { 0 },
        of: exercise.points,
        state: outcome.state(),
        ..Score::default()
    };
    if let Outcome::NotStarted { reached, .. } = outcome {
        score.blocked_by = (*reached != exercise.id).then(|| reached.clone());
    }
    if let Outcome::Failed(verdict) = outcome {
        score.rule = [&verdict.rule, &exercise.rule].into_iter().find(|rule| !rule.is_empty()).cloned();
        score.happened = Some(verdict.happened.clone());
        score.details = Some(verdict.details.clone());
        score.diagnosis = (!verdict.fingerprint.is_empty()).then(|| Diagnosis {
            fingerprint: verdict.fingerprint.clone(),
            mistake: verdict.cause(exercise).map(|mistake| mistake.name.clone()),
        });
    }
    score
}

fn design(Row { exercise, outcome, .. }: &Row) -> Design {
    let (stars, verdict) = match outcome {
        Outcome::Judged(stars, verdict) => (stars.clone(), verdict.as_ref()),
        _ => (Stars::default(), None),
    };
    let verdict = verdict.filter(|_| !stars.is_enough());
    let rule = verdict.map(|verdict| verdict.rule.clone());
    let stage = verdict.and_then(|verdict| verdict.stage.as_ref()).map(FailedStage::number);
    Design {
        id: exercise.id.clone(),
        title: exercise.title.clone(),
        state: outcome.state(),
        stars,
        rule,
        stage,
    }
}

//! The complete run that failed or was replayed, and the reference's run, for `cargo workbook show`.

use std::{env, fs};

use formats::run::FailedRun;
use serde_json::Value;
use trace::Trace;

use crate::verdict::Verdict;
use crate::{compare, settings};

/// Writes the learner's run to `SCORE_RUNS`, with the reference's run if the two are compared.
pub(crate) fn keep(
    exercise: &str,
    verdict: &Verdict,
    yours: &Trace,
    reference: Option<&Trace>,
    violation: &[usize],
    needed: &[usize],
) {
    let Some(path) = env::var_os(settings::RUNS) else { return };
    let divergence =
        reference.and_then(|reference| compare::first_divergence(&yours.lines(), &reference.lines()));
    let run = FailedRun {
        exercise: exercise.to_string(),
        title: yours.title.clone(),
        seed: verdict.seed,
        rule: verdict.rule.clone(),
        happened: verdict.happened.clone(),
        details: verdict.details.clone(),
        yours: yours.text_lines(),
        reference: reference.map(Trace::text_lines),
        divergence: divergence.map(|divergence| divergence.index),
        trace: recorded(yours),
        whole: yours.whole.as_deref().map(recorded),
        violation: violation.to_vec(),
        needed: needed.to_vec(),
        test: verdict.test.clone(),
    };
    // Ignore errors: `cargo workbook show` handles a missing file.
    let _ = fs::write(path, run.to_json());
}

/// Writes the output and the messages of a program's failing stage to `SCORE_RUNS`.
pub(crate) fn keep_stage(exercise: &str, verdict: &Verdict, messages: Vec<String>, output: Vec<String>) {
    let Some(path) = env::var_os(settings::RUNS) else { return };
    let run = FailedRun {
        exercise: exercise.to_string(),
        title: verdict.stage.as_ref().map(ToString::to_string).unwrap_or_default(),
        rule: verdict.rule.clone(),
        happened: verdict.happened.clone(),
        yours: output.iter().map(|line| format!("your output: {line}")).chain(messages).collect(),
        ..FailedRun::default()
    };
    let _ = fs::write(path, run.to_json());
}

fn recorded(trace: &Trace) -> Value {
    serde_json::from_str(&trace.to_json()).unwrap_or_default()
}

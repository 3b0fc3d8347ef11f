//! The design task of a lab: judged by its outcome, and not compared with a reference.

use core_types::Broken;
use formats::report::{Cost, Stars};
use formats::run::OVER_BUDGET;
use storm::{Figure, Judgement, RedStage, Request, Shown};
use trace::Kind;

use crate::child::Job;
use crate::compare::{self, Gutter, Timeline, Window};
use crate::panic::Panic;
use crate::verdict::{FailedStage, Verdict};
use crate::{runs, sleep, source};

/// How a design is judged.
pub struct Task {
    /// Runs the storms, and reports the seed of each to the callback before it starts.
    pub judge: fn(Request, &mut dyn FnMut(u64)) -> Judgement,
    /// The learner's file.
    pub yours: &'static str,
    /// The starter of that file.
    pub starter: &'static str,
}

impl Task {
    /// Whether only comments or layout have changed, so that there is no design to judge yet.
    pub(crate) fn is_untouched(&self) -> bool {
        source::design(self.yours) == source::design(self.starter)
    }

    /// Whether the keyword `static` occurs outside a line comment. The lifetime `'static` does not count.
    fn declares_static(&self) -> bool {
        let code = self.yours.lines().filter_map(|line| line.split("//").next());
        code.flat_map(|line| line.split([' ', '\t', '{', '(', ';'])).any(|word| word == "static")
    }
}

/// Judges the design in the child process. The verdict explains the first missing star. If none is missing,
/// it only holds the timeline of a replay, or an unusual number of storms.
pub(crate) fn judge(
    id: &str,
    task: &Task,
    job: &Job,
    begin: &mut dyn FnMut(u64),
) -> (Stars, Option<Verdict>) {
    if sleep::is_called(task.yours) {
        return (Stars::default(), Some(sleep_verdict()));
    }
    let seeds = job.storms.unwrap_or(storm::DEFAULT_SEEDS);
    let request = Request { seeds, only: job.seed, until: job.until.map(|call| call as u64) };
    let judgement = (task.judge)(request, begin);
    let Judgement { safe, live, lean, figures, progress, stage, shown, is_repeatable, .. } =
        if task.declares_static() { judgement.with_static() } else { judgement };
    let costs = figures.into_iter().map(|(Figure { name, unit, most, reference }, yours)| Cost {
        name: name.into(),
        unit: unit.into(),
        yours,
        most,
        reference,
    });
    let stars = Stars { safe, live, lean, costs: costs.collect() };
    let verdict = shown.map(|shown| {
        let verdict = match &shown.broken {
            Some(broken) if safe && live => cost_verdict(&shown, broken),
            _ => verdict(&shown),
        };
        runs::keep(id, &verdict, &shown.story, None, &shown.violation, &shown.needed);
        Verdict { is_nondeterministic: !is_repeatable, stage: stage.map(failed_stage), ..verdict }
    });
    match progress {
        Some(progress) => {
            (stars, Some(Verdict { progress: progress.to_string(), ..verdict.unwrap_or_default() }))
        }
        None => (stars, verdict),
    }
}

fn failed_stage(RedStage { name, passed, total }: RedStage) -> FailedStage {
    let passed = passed.into_iter().map(String::from).collect();
    FailedStage { name: name.into(), passed, total, edge_cases_left: 0 }
}

fn sleep_verdict() -> Verdict {
    Verdict {
        progress: "not run: wait with `io.alarm(…)` instead of `thread::sleep`".into(),
        rule: "A member waits by setting an alarm.".into(),
        happened: "Your design calls `thread::sleep`, so it was not run.".into(),
        details: vec![
            "Time is simulated, so sleeping does not advance `io.now()`.".into(),
            "To wait 100 ms, call `io.alarm(Millis(100))` and return.".into(),
            "Your `alarm` method is called when that time has passed.".into(),
        ],
        ..Verdict::default()
    }
}

/// The verdict on a design that is not lean. No single event is at fault, so the timeline has no arrow.
fn cost_verdict(shown: &Shown, broken: &Broken) -> Verdict {
    let mut timeline = compare::whole_timeline(&shown.story, Window::FULL);
    timeline.insert(0, (Gutter::Remark, format!("{}:", shown.story.title)));
    Verdict {
        rule: broken.rule.clone(),
        happened: OVER_BUDGET.into(),
        details: broken.detail.lines().map(str::to_string).collect(),
        seed: Some(shown.seed),
        timeline,
        ..Verdict::default()
    }
}

/// Every row of the summary, with an arrow at each event of the violation, and a dot at each that it needs.
fn timeline(shown: &Shown) -> Timeline {
    let gutter = |index: usize| match &shown.story.events[index].kind {
        _ if shown.violation.contains(&index) => Gutter::Here,
        _ if shown.needed.contains(&index) => Gutter::Needed,
        Kind::Note { host: None, label } if label.starts_with('…') => Gutter::Remark,
        _ => Gutter::Plain,
    };
    shown.timeline().into_iter().map(|(index, row)| (gutter(index), row)).collect()
}

fn verdict(shown: &Shown) -> Verdict {
    let (seed, test) = (Some(shown.seed), shown.test.clone());
    let mut verdict = Verdict { seed, timeline: timeline(shown), test, ..Verdict::default() };
    match (&shown.broken, Panic::take()) {
        (Some(Broken { rule, .. }), _) => {
            verdict.rule.clone_from(rule);
            verdict.happened = "What happened:".into();
            verdict.details = shown.evidence();
        }
        (None, Some(panic)) => panic.explain(&mut verdict, "design"),
        (None, None) => {}
    }
    verdict
}

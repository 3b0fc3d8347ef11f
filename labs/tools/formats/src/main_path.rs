//! The order of the main path: a lab's core exercises, its drill, its riddle, its design task, and then the
//! next chapter. The score and `cargo workbook` both take the next step from here, so that they agree.
//!
//! The steps belong to the lab that was scored last. So a learner skips the rest of a lab by scoring a later
//! one, and the path never leads back to an earlier lab.

use std::path::Path;

use crate::book_address::BookAddress;
use crate::catalog::{Catalog, Exercise};
use crate::finished_steps::{FinishedSteps, drill_key, riddle_key};
use crate::report::State;

/// The chapter whose riddle continues the lab of bugs, because those bugs are in the cluster's failover.
const RIDDLE_AFTER_BUGS: u32 = 9;

/// The design task whose answer can run as a server.
const SERVER_TASK: &str = "9.11";

/// The hands-on page that runs the answer to [`SERVER_TASK`].
const SERVER_PAGE: &str = "ch09-run-your-design.html";

/// The exercises of "In one evening". Its readers follow another order, which only `cargo workbook` knows.
pub const EVENING_EXERCISES: [&str; 5] = ["2.3", "4.7", "5.1", "5.2", "6.5"];

/// What is known about an exercise that the learner could work on.
#[derive(Clone, Copy)]
pub struct Status {
    /// The result of the last score.
    pub state: State,
    /// Whether the learner has written part of the exercise.
    pub is_started: bool,
}

/// Why an exercise is suggested. An earlier reason takes precedence.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Reason {
    Failing,
    Started,
    Core,
    Recommended,
    Extra,
}

/// The exercise to work on within a lab. `status` returns `None` for an exercise that is not to be suggested.
pub fn next_exercise(catalog: &Catalog, status: impl Fn(&Exercise) -> Option<Status>) -> Option<&Exercise> {
    let reason = |exercise: &Exercise| {
        let Status { state, is_started } = status(exercise)?;
        match state {
            State::Passed => None,
            State::Failed => Some(Reason::Failing),
            // Whole programs are alternatives to each other, so none of them is due before the others.
            State::NotStarted if is_started && !catalog.programs => Some(Reason::Started),
            State::NotStarted if exercise.core && !catalog.programs => Some(Reason::Core),
            State::NotStarted if catalog.recommended.as_ref() == Some(&exercise.id) => {
                Some(Reason::Recommended)
            }
            State::NotStarted => Some(Reason::Extra),
        }
    };
    let open = catalog.exercises.iter().enumerate().filter_map(|(index, one)| Some((reason(one)?, index)));
    open.min().map(|(_, index)| &catalog.exercises[index])
}

/// The steps that are left in a lab whose core passes.
pub struct AfterCore {
    lab: u32,
    /// The design task, unless the lab has none or it is done.
    pub design: Option<Exercise>,
    /// Whether the lab's design task is done, and can run as a server.
    can_run_design: bool,
    /// What the drill runs, unless the lab has no drill or it has passed.
    drill: Option<&'static str>,
    /// Whether the learner has gone on to the riddle without the drill, which is then only mentioned.
    has_skipped_drill: bool,
    /// Whether the chapter has a riddle that the learner has neither solved nor skipped.
    has_riddle: bool,
    /// Whether to mention [`RIDDLE_AFTER_BUGS`]. It is never the next step, because the learner may have
    /// skipped it in its own chapter.
    mentions_earlier_riddle: bool,
    /// The lab of the next chapter. `None` at the end of the main path, where Graduation follows.
    pub chapter: Option<Catalog>,
}

/// A line on the screen.
pub struct Line {
    /// The word in the left column.
    pub label: &'static str,
    /// The rest of the line.
    pub text: String,
    /// Whether a screen that already has a verdict can do without this line.
    pub is_detail: bool,
}

impl Line {
    fn new(label: &'static str, text: String) -> Line {
        Line { label, text, is_detail: false }
    }

    fn detail(label: &'static str, text: String) -> Line {
        Line { label, text, is_detail: true }
    }
}

/// What follows a step that has passed in this lab: a score of some exercises, a drill or a riddle. The first
/// line has the label `Next`. `show_path` is as in [`AfterCore::lines`].
pub fn after_step(
    root: &Path,
    catalog: &Catalog,
    finished: &FinishedSteps,
    show_path: impl Fn(&str) -> String,
) -> Vec<Line> {
    let book = BookAddress::find(root);
    let open_core = catalog.exercises.iter().find(|one| one.core && !finished.contains(&one.id));
    // One whole program is enough to pass its lab.
    let Some(exercise) = open_core.filter(|_| !catalog.programs) else {
        return AfterCore::find(root, catalog, finished).lines(&book, show_path);
    };

    let has_only_evening = finished.exercises().all(|id| EVENING_EXERCISES.contains(&id));
    if has_only_evening && finished.exercises().next().is_some() {
        return vec![Line::new(
            "Next",
            "cargo workbook  (where to go on, also in \"In one evening\")".into(),
        )];
    }
    let mut lines = vec![Line::new("Next", format!("{} {}", exercise.id, exercise.title))];
    lines.extend(instructions(catalog.lab, exercise, &book, show_path));
    lines
}

/// The lines that say how to work on an exercise or a design task.
pub fn instructions(
    lab: u32,
    Exercise { id, file, chapter, .. }: &Exercise,
    book: &BookAddress,
    show_path: impl Fn(&str) -> String,
) -> [Line; 4] {
    [
        Line::detail("Open", show_path(file)),
        Line::detail("Read", book.url(chapter)),
        Line::new("Score", format!("cargo test -p lab-{lab} -- {id}")),
        Line::detail("Hint", format!("cargo workbook hint {id}")),
    ]
}

impl AfterCore {
    /// The steps after the core of the lab with this `catalog`. `root` is the repository root.
    pub fn find(root: &Path, catalog: &Catalog, finished: &FinishedSteps) -> AfterCore {
        let lab = catalog.lab;
        let drill = if catalog.programs {
            // The learner may finish the programs weeks apart, so each has a result of its own.
            let awaits_drill = |program: &Exercise| {
                finished.contains(&program.id) && !finished.contains(&drill_key(&program.id))
            };
            catalog.exercises.iter().any(awaits_drill).then_some("your programs among real servers")
        } else {
            (catalog.layer && !finished.contains(&drill_key(lab))).then_some("your code in running nodes")
        };
        let has_bugs = catalog.exercises.iter().any(|exercise| exercise.bug.is_some());

        AfterCore {
            lab,
            design: catalog.task.clone().filter(|task| !finished.contains(&task.id)),
            can_run_design: catalog.task.as_ref().is_some_and(|task| task.id == SERVER_TASK)
                && finished.contains(SERVER_TASK),
            drill,
            has_skipped_drill: drill.is_some() && finished.contains(&riddle_key(lab)),
            has_riddle: catalog.riddle && !finished.contains(&riddle_key(lab)),
            mentions_earlier_riddle: has_bugs && !finished.contains(&riddle_key(RIDDLE_AFTER_BUGS)),
            chapter: next_chapter(root, catalog, finished),
        }
    }

    /// The steps in their order. The first line has the label `Next`. `show_path` converts a path from the
    /// repository root into one from the learner's current folder.
    pub fn lines(&self, book: &BookAddress, show_path: impl Fn(&str) -> String) -> Vec<Line> {
        let riddle = |chapter| format!("cargo workbook riddle {chapter}  (find a bug in running nodes)");
        let (lab, mut lines) = (self.lab, Vec::new());
        let drill = self.drill.map(|what| format!("cargo workbook drill {lab}  ({what})"));
        let (skipped_drill, due_drill) = if self.has_skipped_drill { (drill, None) } else { (None, drill) };

        lines.extend(due_drill.map(|drill| Line::new("Then", drill)));
        if self.has_riddle {
            lines.push(Line::new("Then", riddle(lab)));
        }
        if let Some(task) = &self.design {
            let is_next = lines.is_empty();
            lines.push(Line::new("Then", format!("{} {}, the design task", task.id, task.title)));
            if is_next {
                lines.extend(instructions(lab, task, book, show_path));
            } else {
                lines.push(Line::detail("Read", book.url(&task.chapter)));
            }
        }
        // Nothing records that a page was read, so this step stays until the learner scores another lab.
        if self.can_run_design {
            lines.extend([
                Line::new("Then", format!("Run your design  (buy tickets from your {SERVER_TASK})")),
                Line::new("Read", book.url(SERVER_PAGE)),
            ]);
        }

        let (name, page) = match &self.chapter {
            Some(Catalog { lab, title, exercises, .. }) => {
                // Extras and later core exercises may be on other pages than the chapter's first.
                let first = exercises.iter().find(|exercise| exercise.core).or(exercises.first());
                let section = first.map_or("", |exercise| &exercise.chapter);
                (format!("Chapter {lab}: {title}"), section.split('#').next().unwrap_or_default())
            }
            None => ("Graduation".into(), "graduation.html"),
        };
        lines.extend([Line::new("Then", name), Line::new("Read", book.url(page))]);

        lines.extend(self.way_to_skip().map(|command| Line::new("Or skip", command)));
        lines.extend(skipped_drill.map(|drill| Line::new("Also", drill)));
        if self.mentions_earlier_riddle {
            lines.push(Line::new("Also", riddle(RIDDLE_AFTER_BUGS)));
        }

        lines[0].label = "Next";
        lines
    }

    /// The command that skips the next step, if that step is optional.
    fn way_to_skip(&self) -> Option<String> {
        let next_lab = match &self.chapter {
            Some(chapter) => format!("cargo test -p lab-{}", chapter.lab),
            None => "cargo workbook drill all".into(),
        };
        if self.drill.is_some() && !self.has_skipped_drill {
            let steps = if self.has_riddle || self.design.is_some() { "these steps" } else { "the drill" };
            self.chapter.is_some().then(|| format!("{next_lab}  (nothing later needs {steps})"))
        } else if self.has_riddle {
            Some(format!("cargo workbook riddle {} --skip", self.lab))
        } else if self.design.is_some() {
            Some(format!("{next_lab}  (nothing later needs the design task)"))
        } else {
            self.can_run_design.then(|| format!("{next_lab}  (nothing later needs the page)"))
        }
    }
}

/// The first later lab of the main path whose core does not pass yet.
fn next_chapter(root: &Path, current: &Catalog, finished: &FinishedSteps) -> Option<Catalog> {
    let main_path_from = |first: u32| {
        (first..).map_while(move |lab| Catalog::read(root, lab)).filter(|catalog| !catalog.detour)
    };
    let core_passes = |catalog: &Catalog| {
        catalog.exercises.iter().filter(|exercise| exercise.core).all(|core| finished.contains(&core.id))
    };
    // A whole program can be written at any time, so the path resumes after the last core that passes.
    let last = match current.programs {
        true => main_path_from(0).filter(core_passes).last().map_or(0, |catalog| catalog.lab),
        false => current.lab,
    };
    main_path_from(last + 1).find(|catalog| !core_passes(catalog))
}

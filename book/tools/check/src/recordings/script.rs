//! Scripts: runs that are written as data, with a scene, steps, and a view that selects what the page shows.
//!
//! The scripts are in `book/runs`, whose `README.md` describes their fields. They do not use
//! the page's engine, because its network has random delays, whereas every message in a figure takes one
//! millisecond.

mod example;
mod logbook;
mod run;
mod setup;
mod story;
mod view;

use std::collections::BTreeMap;
use std::path::Path;

use anyhow::{Context, Result, bail};
use lessons::steps::Step;
use serde::Deserialize;
use sim::Trace;
use toml::{Table, Value};

use book_preprocessor::data::Recording;

use super::Recorded;
use crate::selection::Selection;
use example::Outline;
use logbook::Logbook;
pub(super) use run::Run;

use setup::Setup;
use view::View;

use crate::experiments::Values;
pub(super) use view::retain;

/// The scripts of one chapter.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Scripts {
    /// Default fields for all scripts in the file.
    common: Table,
    /// Scripts that are recorded directly, keyed by recording name.
    run: Table,
    /// Scripts that a function of the chapter's module plays, to measure something.
    measured: Table,
    /// The views of runs that functions have recorded, keyed by recording name.
    view: BTreeMap<String, View>,
}

/// One run. Times are milliseconds.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Script {
    title: String,
    scene: Setup,
    /// The steps that the reader does not see.
    before: Vec<Step>,
    /// The time at which the figure begins. The times of `steps` and `until` count from here.
    begin: u64,
    steps: Vec<Step>,
    until: u64,
    /// The conditions that must hold at the end, because the page relies on them.
    #[serde(rename = "if")]
    conditions: Vec<String>,
    pub(super) view: View,
    /// With an outline, the run is told in steps.
    example: Option<Outline>,
    /// With a logbook, the run becomes a table.
    logbook: Option<Logbook>,
}

impl Scripts {
    /// Reads the scripts of a chapter, such as `ch05`. A chapter may have none.
    pub(super) fn of(chapter: &str) -> Result<Scripts> {
        let file = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../../runs/{chapter}.toml"));
        if !file.exists() {
            return Ok(Scripts::default());
        }
        toml::from_str(&std::fs::read_to_string(&file)?).with_context(|| file.display().to_string())
    }

    /// Records the selected scripts under `run`.
    pub(super) fn record(&self, only: &Selection) -> Result<Recorded> {
        let record = |name: &String| {
            let recording =
                self.get(name).and_then(|script| script.record()).with_context(|| name.clone())?;
            // Leaking is harmless: each name is made once, and is needed until the program ends.
            Ok((&*name.clone().leak(), recording))
        };
        self.run.keys().filter(|name| only.matches(name)).map(record).collect()
    }

    /// Applies the views to what the chapter's function has recorded.
    pub(super) fn with_views(&self, mut recorded: Recorded) -> Result<Recorded> {
        for (name, view) in &self.view {
            match recorded.iter_mut().find(|(known, _)| known == name) {
                Some((_, Recording::Run(trace))) => view.apply(trace).with_context(|| name.clone())?,
                _ => bail!("no function records the run `{name}`"),
            }
        }
        Ok(recorded)
    }

    pub(super) fn get(&self, name: &str) -> Result<Script> {
        Ok(self.fields(name)?.try_into()?)
    }

    /// A script's own fields, merged over those of the script that `like` names, or over the common ones.
    fn fields(&self, name: &str) -> Result<Table> {
        let own = self.run.get(name).or(self.measured.get(name)).and_then(Value::as_table);
        let mut own = own.with_context(|| format!("there is no script `{name}`"))?.clone();
        let base = match own.remove("like") {
            Some(other) => {
                let mut fields =
                    self.fields(other.as_str().context("`like` must be the name of a script")?)?;
                // The same run is shown in another way.
                fields.retain(|name, _| !["view", "example"].contains(&name));
                merge(self.common.clone(), fields)
            }
            None => self.common.clone(),
        };
        Ok(merge(base, own))
    }
}

/// Overrides the fields of `base` with those of `own`. Nested tables are merged, and view patterns are
/// prepended.
fn merge(mut base: Table, own: Table) -> Table {
    for (name, value) in own {
        let merged = match (base.remove(&name), value) {
            (Some(Value::Table(base)), Value::Table(own)) => merge(base, own).into(),
            (Some(Value::Array(base)), Value::Array(own)) if ["show", "hide", "words"].contains(&&*name) => {
                [own, base].concat().into()
            }
            (_, own) => own,
        };
        base.insert(name, merged);
    }
    base
}

impl Script {
    /// Plays all steps, and then calls `resume` with the run. The trace starts at `begin`, and has host names
    /// instead of IDs.
    pub(super) fn play<T>(&self, resume: impl FnOnce(&mut Run<'_>) -> Result<T>) -> Result<(Trace, T)> {
        let mut trace = Trace::new(&self.title);
        let mut run = self.run(&mut trace)?;
        let result = resume(&mut run)?;
        run.end();
        Ok((trace, result))
    }

    /// Plays all steps, and returns what the page shows.
    pub(super) fn record(&self) -> Result<Recording> {
        let mut trace = Trace::new(&self.title);
        let logbook = self.run(&mut trace)?.end();
        if let Some(logbook) = logbook {
            return Ok(logbook.table(trace, &self.view)?.into());
        }
        if let Some(outline) = &self.example {
            return Ok(outline.example(&trace, &self.view)?.into());
        }
        self.view.apply(&mut trace)?;
        Ok(trace.into())
    }

    fn run<'t>(&self, trace: &'t mut Trace) -> Result<Run<'t>> {
        let mut run = Run::new(&self.scene, trace)?;
        run.start_all_but(self.before.iter().chain(&self.steps))?;
        run.play("before", &self.before, self.begin)?;
        run.playback.begin_now();
        run.logbook.clone_from(&self.logbook);
        run.play("steps", &self.steps, self.until)?;
        match run.unmet(&self.conditions)? {
            Some(why) => bail!(why),
            None => Ok(run),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn error_of(fields: &str) -> String {
        let text = format!("[common]\nscene.hosts = ['m: master', 'c: client of m']\n[run.a]\n{fields}");
        let scripts: Scripts = toml::from_str(&text).unwrap();
        let recorded = scripts.get("a").and_then(|script| script.record());
        format!("{:#}", recorded.err().unwrap_or_else(|| panic!("`{fields}` is recorded")))
    }

    #[test]
    fn errors_in_a_script_are_reported() {
        for (fields, expected) in [
            ("untill = 5", "unknown field `untill`"),
            ("like = 'b'", "no script `b`"),
            ("scene.config.x = ['port 1']", "no host \"x\""),
            ("scene.config.m = ['prot 1']", "prot 1"),
            ("steps = [{ do = 'kil', host = 'm' }]", "step 1 of `steps`: there is no action \"kil\""),
            ("steps = [{ do = 'kill', hots = 'm' }]", "unknown field `hots`"),
            (
                "steps = [{ repeat = { times = 5, every = 10, burst = 2 } }, { at = 19 }]",
                "19 ms have passed already",
            ),
            ("steps = [{ at = 9 }, { at = 5 }]", "step 2 of `steps`: 5 ms have passed already"),
            ("steps = [{ do = 'ask', host = 'c', command = 'PING' }]", "c has no connection"),
            ("steps = [{ on = 'm log: never' }]", "step 1 of `steps` does not happen"),
            ("view.last = 'm log: never'", "`m log: never` does not come"),
            ("if = ['keys.m == 1']", "the values are 0 and 1"),
        ] {
            let error = error_of(fields);
            assert!(error.contains(expected), "{fields}: {error}");
        }
    }
}

//! Makes a fork of two runs, and requires the difference that the page tells.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use lessons::forks::{Fork, Line, Side};
use lessons::promises::Promise;
use serde_json::{Map, Value, json};
use switch::Mistakes;

use crate::programs::Setup;
use crate::run::Run;
use crate::script::{Branch, Script};
use crate::values::Values;

/// The seed of the runs in the page.
pub const RECORDED_SEED: u64 = 1;
/// The seeds with which an experiment must end as the page says.
pub const SEEDS: RangeInclusive<u64> = 1..=20;

/// The experiment of one promise.
pub struct Experiment {
    id: String,
    mistakes: Vec<String>,
    script: Script,
    /// The chapter's scene with the experiment's own fields.
    scene: Map<String, Value>,
}

impl Experiment {
    /// Reads a promise's experiment. `scene` is its chapter's.
    pub fn new(promise: &Promise, scene: &toml::Table) -> Result<Experiment, String> {
        let table = promise.experiment.clone().ok_or("the promise has no experiment")?;
        let script: Script =
            table.try_into().map_err(|error| error.to_string().trim_end().replace('\n', " "))?;
        script.validate()?;
        let differs = |branch| {
            !script.ending(branch).scene.is_empty() || script.steps().any(|step| step.only == Some(branch))
        };
        if !promise.mistakes.is_empty() && (differs(Branch::With) || differs(Branch::Without)) {
            return Err(
                "the wrong answers must be the only difference: `only` and a side's `scene` are for habits"
                    .into(),
            );
        }
        let scene = scene
            .iter()
            .map(|(name, value)| (name.clone(), json!(value)))
            .chain(script.scene.clone())
            .collect();
        Ok(Experiment { id: promise.id.clone(), mistakes: promise.mistakes.clone(), script, scene })
    }

    /// Plays one branch. With `messages`, its journal has all messages.
    pub fn play(&self, branch: Branch, seed: u64, messages: bool) -> Result<Run<'_>, String> {
        let missing = (branch == Branch::Without).then_some(self);
        self.play_without(missing, branch, seed, messages).map_err(|why| format!("{branch}: {why}"))
    }

    /// Plays the steps of a branch with the wrong answers of the `missing` promise.
    fn play_without(
        &self,
        missing: Option<&Experiment>,
        branch: Branch,
        seed: u64,
        messages: bool,
    ) -> Result<Run<'_>, String> {
        let mut run = Run::new(&self.script, branch)?;
        if let Some(program) = &self.script.program {
            let mistakes = Mistakes::named(missing.iter().flat_map(|missing| &missing.mistakes))?;
            run.play_program(program, &Setup { seed, mistakes, input: &self.script.input })?;
        } else {
            let mut scene = self.scene.clone();
            scene.extend(self.script.ending(branch).scene.clone());
            let mistakes = missing.map(|missing| self.mistakes_by_host(missing)).unwrap_or_default();
            run.play_scene(
                json!({ "version": 1, "scene": scene, "seed": seed, "mistakes": mistakes }),
                messages,
            )?;
        }
        Ok(run)
    }

    /// The hosts that the `missing` promise names get its wrong answers. In a scene with other hosts than its own, all do.
    fn mistakes_by_host<'a>(&self, missing: &'a Experiment) -> BTreeMap<String, &'a [String]> {
        let all = self.scene.get("hosts").and_then(Value::as_array).into_iter().flatten();
        let all = all.filter_map(|host| Some(host.as_str()?.split_once(':')?.0.to_string()));
        let same_hosts = self.scene.get("hosts") == missing.scene.get("hosts");
        let hosts = missing.script.hosts.clone().filter(|_| same_hosts).unwrap_or_else(|| all.collect());
        hosts
            .into_iter()
            .filter(|_| !missing.mistakes.is_empty())
            .map(|host| (host, &missing.mistakes[..]))
            .collect()
    }

    /// Requires that a run ends as its branch says, and not as the other branch says.
    fn judge(&self, run: &Run<'_>, branch: Branch) -> Result<(), String> {
        let other = if branch == Branch::With { Branch::Without } else { Branch::With };
        let why = if let Some(early_end) = &run.early_end {
            format!("the run ends early: {early_end}")
        } else if let Some(place) = (0..self.script.shared.len()).find(|place| run.time_of(*place).is_none())
        {
            format!("{} does not happen", self.script.describe(place))
        } else if let Some(why) = run.unmet(&self.script.ending(branch).conditions)? {
            why
        } else if run.unmet(&self.script.ending(other).conditions)?.is_none() {
            format!("the conditions of the run {other} hold here, too")
        } else {
            return Ok(());
        };
        Err(format!("{branch}: {why}"))
    }

    /// Plays and judges both branches.
    pub fn prove(&self, seed: u64) -> Result<(Run<'_>, Run<'_>), String> {
        let proven =
            |branch| self.play(branch, seed, false).and_then(|run| self.judge(&run, branch).map(|()| run));
        Ok((proven(Branch::With)?, proven(Branch::Without)?))
    }

    /// The fork for the page. `chapter` has the experiments whose promises a riddle may take away instead.
    pub fn fork(&self, seed: u64, chapter: &[&Experiment]) -> Result<Fork, String> {
        let (with, without) = self.prove(seed)?;
        let is_dead = |place: &usize| with.time_of(*place).or(without.time_of(*place)).is_none();
        if let Some(place) = (0..self.script.steps().count()).find(is_dead) {
            return Err(format!("{} happens in neither run", self.script.describe(place)));
        }
        let (shared, also) = (self.shared_lines(&with)?, self.shared_lines(&without)?);
        if let Some((one, other)) = shared.iter().zip(&also).find(|(one, other)| one.text != other.text) {
            return Err(format!("the runs differ above the fork: \"{}\" and \"{}\"", one.text, other.text));
        }
        // A wrong answer can shift a shared line a little. The earlier time keeps both sides in order.
        let earlier = |(one, other): (Line, Line)| Line { at: one.at.min(other.at), ..one };
        Ok(Fork {
            change: self.script.change.clone(),
            question: with.fill(&self.script.question)?,
            with: self.side(&with, Branch::With, shared.len())?,
            without: self.side(&without, Branch::Without, shared.len())?,
            shared: shared.into_iter().zip(also).map(earlier).collect(),
            despite: chapter
                .iter()
                .filter_map(|other| Some((other.id.clone(), self.despite(other, seed)?)))
                .collect(),
        })
    }

    fn shared_lines(&self, run: &Run<'_>) -> Result<Vec<Line>, String> {
        let is_shared = |(place, _): &&(usize, Line)| *place < self.script.shared.len();
        let shared: Vec<Line> =
            run.lines.iter().take_while(is_shared).map(|(_, line)| line.clone()).collect();
        match run.lines[shared.len()..].iter().find(is_shared) {
            Some((place, _)) => Err(format!("{} comes after a line of `then`", self.script.describe(*place))),
            None => Ok(shared),
        }
    }

    /// This experiment on nodes that lack another promise, if this promise holds there.
    fn despite(&self, other: &Experiment, seed: u64) -> Option<Side> {
        if other.id == self.id || other.mistakes.is_empty() || self.mistakes.is_empty() {
            return None;
        }
        let run = self.play_without(Some(other), Branch::With, seed, false).ok()?;
        self.judge(&run, Branch::With).and_then(|()| self.side(&run, Branch::With, 0)).ok()
    }

    fn side(&self, run: &Run<'_>, branch: Branch, first_line: usize) -> Result<Side, String> {
        let ending = self.script.ending(branch);
        Ok(Side {
            answer: run.fill(&ending.answer)?,
            lines: run.lines[first_line..].iter().map(|(_, line)| line.clone()).collect(),
            outcome: run.fill(&ending.outcome)?,
            writes: run.writes.clone(),
            request: run.request.clone(),
        })
    }
}

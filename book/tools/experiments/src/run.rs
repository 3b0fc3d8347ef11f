//! Plays one branch of an experiment: reads the journal as it grows, and takes each step when it is due.

use std::cell::Cell;
use std::collections::BTreeSet;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

use lessons::forks::Line;
use play::stepper::{Entry, Stepper, Stop};
use serde_json::{Value, json};

use crate::pattern::{self, Captures, Piece};
use crate::programs::{self, Journal, Setup};
use crate::script::{Branch, Script, Step};
use crate::values::Values;

/// One branch of an experiment with one seed.
pub struct Run<'a> {
    script: &'a Script,
    steps: Vec<Progress<'a>>,
    /// The steps that wait only for their time: the time, the step's place, and how often it has acted before.
    due: BTreeSet<(u64, usize, u64)>,
    now: u64,
    captures: Captures,
    nodes: Option<Stepper>,
    acts: Vec<Value>,
    /// All that has happened.
    pub journal: Vec<Entry>,
    /// The lines that the page shows, each with the place of its step.
    pub lines: Vec<(usize, Line)>,
    /// A panic or a flood that no step expects.
    pub(crate) early_end: Option<String>,
    pub(crate) writes: String,
    pub(crate) request: Option<Value>,
}

struct Progress<'a> {
    step: &'a Step,
    state: State,
    on: Option<Vec<Piece<'a>>>,
    /// How many lines have matched `on`.
    matches: usize,
    /// The places of its acts.
    acts: Vec<usize>,
}

#[derive(Clone, Copy, PartialEq)]
enum State {
    /// It belongs to the other branch.
    Excluded,
    /// It waits for the step `after`.
    Blocked,
    /// It waits for a line that matches `on`.
    Listening,
    /// It waits for its time or its reply; or its conditions did not hold.
    Triggered,
    Happened(u64),
}

impl<'a> Run<'a> {
    pub(crate) fn new(script: &'a Script, branch: Branch) -> Result<Run<'a>, String> {
        let progress = |step: &'a Step| {
            let state =
                if step.only.is_none_or(|only| only == branch) { State::Blocked } else { State::Excluded };
            let on = step.on.as_deref().map(pattern::parse).transpose()?;
            Ok(Progress { step, state, on, matches: 0, acts: Vec::new() })
        };
        let mut run = Run {
            script,
            steps: script.steps().map(progress).collect::<Result<_, String>>()?,
            due: BTreeSet::new(),
            now: 0,
            captures: Captures::new(),
            nodes: None,
            acts: Vec::new(),
            journal: Vec::new(),
            lines: Vec::new(),
            early_end: None,
            writes: String::new(),
            request: None,
        };
        run.unblock(None);
        Ok(run)
    }

    /// Plays the scene of a request. The journal has the `messages` if they are asked for, or if a step needs them.
    pub(crate) fn play_scene(&mut self, mut request: Value, messages: bool) -> Result<(), String> {
        let mut patterns = self.script.steps().filter_map(|step| step.on.as_ref());
        let messages = messages || patterns.any(|on| on.contains(" -> ") || on.contains(" <- "));
        let until = self.script.until;
        self.nodes = Some(Stepper::new(&request)?);
        let end = catch_end(|| {
            loop {
                self.take_due_steps(self.now)?;
                let limit = self.due.first().map_or(until, |(at, ..)| until.min(*at));
                let Some(nodes) = &mut self.nodes else { return Ok(()) };
                let mut news = nodes.news(messages);
                while news.is_empty() && nodes.now() < limit {
                    nodes.advance(limit)?;
                    news = nodes.news(messages);
                }
                if news.is_empty() && self.now == until {
                    return Ok(());
                }
                self.now = nodes.now();
                news.into_iter().try_for_each(|entry| self.read(entry).map(drop))?;
            }
        })?;
        if let Some(nodes) = &self.nodes {
            (self.now, self.writes) = (nodes.now(), nodes.writes());
        }
        self.end(end)?;
        request["acts"] = json!(self.acts);
        request["until"] = json!(until);
        self.request = Some(request);
        Ok(())
    }

    pub(crate) fn play_program(&mut self, name: &str, setup: &Setup<'_>) -> Result<(), String> {
        let mut journal = Journal::default();
        let end = catch_end(|| Ok(programs::run(name, setup, &mut journal)?))?;
        self.writes = journal.writes;
        catch_end(|| {
            for entry in journal.entries {
                self.take_due_steps(entry.at)?;
                self.now = entry.at;
                self.read(entry)?;
            }
            self.take_due_steps(if end.is_some() { self.now } else { u64::MAX })
        })?;
        self.end(end)
    }

    /// Shows the steps why the run has ended early, if it has.
    fn end(&mut self, why: Option<String>) -> Result<(), String> {
        let Some(why) = why else { return Ok(()) };
        self.due.clear();
        self.early_end = Some(why.clone());
        catch_end(|| {
            if self.read(Entry { at: self.now, text: format!("end: {why}"), reply_to: None })? {
                self.early_end = None;
            }
            Ok(())
        })
        .map(drop)
    }

    /// Shows a line of the journal to all steps. True if it triggers one.
    fn read(&mut self, entry: Entry) -> Result<bool, Stop> {
        let (mut triggers, mut answered) = (false, None);
        for (place, progress) in self.steps.iter_mut().enumerate() {
            let Progress { step, state, on, matches, acts } = progress;
            if matches!(state, State::Excluded | State::Blocked) || self.now < step.at {
                continue;
            }
            if let Some(found) = on.as_ref().and_then(|on| pattern::find(on, &entry.text, &self.captures)) {
                *matches += 1;
                if *state == State::Listening {
                    (*state, triggers) = (State::Triggered, true);
                    self.captures.extend(found);
                    self.due.insert((self.now + step.delay, place, 0));
                }
            }
            if *state == State::Triggered
                && entry.reply_to.is_some_and(|act| acts.contains(&act))
                && let (Some(wanted), Some((_, reply))) = (&step.reply, entry.text.split_once(": "))
                && let Some(found) = pattern::find(&pattern::parse(wanted)?, reply, &self.captures)
            {
                self.captures.extend(found);
                answered = Some(place);
            }
        }
        self.journal.push(entry);
        answered.map(|place| self.complete(place)).transpose()?;
        self.take_due_steps(self.now)?;
        Ok(triggers)
    }

    fn take_due_steps(&mut self, until: u64) -> Result<(), Stop> {
        while let Some(&(at, place, round)) = self.due.first().filter(|(at, ..)| *at <= until) {
            self.due.pop_first();
            self.now = at;
            self.take(place, round).map_err(|stop| match stop {
                Stop::Invalid(why) => Stop::Invalid(format!("{}: {why}", self.script.describe(place))),
                broken => broken,
            })?;
        }
        Ok(())
    }

    fn take(&mut self, place: usize, round: u64) -> Result<(), Stop> {
        let Progress { step, state, .. } = self.steps[place];
        if let Some(repeat) = step.repeat.filter(|repeat| round + 1 < repeat.times) {
            self.due.insert((self.now + repeat.every, place, round + 1));
        }
        if self.unmet(&step.conditions)?.is_some() {
            return Ok(());
        }
        // The words come first, because the act may end the run.
        if state == State::Triggered && step.reply.is_none() {
            self.complete(place)?;
        }
        if step.act.is_empty() {
            return Ok(());
        }
        let mut act = json!({ "at": self.now });
        for (name, field) in &step.act {
            act[name] = self.fill_field(field)?;
        }
        self.steps[place].acts.push(self.acts.len());
        self.acts.push(act.clone());
        self.nodes.as_mut().ok_or_else(|| "the steps of a program cannot act".to_string())?.act(&act)
    }

    fn complete(&mut self, place: usize) -> Result<(), String> {
        let step = self.steps[place].step;
        self.steps[place].state = State::Happened(self.now);
        if let Some(text) = &step.say {
            let action = step.action.unwrap_or(!step.act.is_empty() && step.reply.is_none());
            self.lines.push((place, Line { at: self.now, text: self.fill(text)?, action }));
        }
        self.unblock(step.id.as_deref());
        Ok(())
    }

    /// Starts the steps that wait for the step with this id, or for none.
    fn unblock(&mut self, id: Option<&str>) {
        for (place, Progress { step, state, .. }) in self.steps.iter_mut().enumerate() {
            if *state != State::Blocked || step.after.as_deref() != id {
                continue;
            }
            *state = State::Listening;
            if step.on.is_none() {
                *state = State::Triggered;
                self.due.insert((self.now.max(step.at) + step.delay, place, 0));
            }
        }
    }

    /// When the step at this place has happened.
    pub(crate) fn time_of(&self, place: usize) -> Option<u64> {
        match self.steps[place].state {
            State::Happened(at) => Some(at),
            _ => None,
        }
    }
}

impl Values for Run<'_> {
    fn value(&self, name: &str) -> Option<String> {
        match name.split_once('.') {
            Some(("time", id)) => Some(self.time_of(self.script.place(id).ok()?)?.to_string()),
            Some(("count", id)) => Some(self.steps[self.script.place(id).ok()?].matches.to_string()),
            _ => self.captures.get(name).cloned().or_else(|| self.nodes.as_ref()?.measure(name)),
        }
    }

    fn happened(&self, id: &str) -> Result<bool, String> {
        Ok(self.time_of(self.script.place(id)?).is_some())
    }
}

/// Does the work, and says why it has ended early: a wrong answer may panic, or break a rule of the simulator.
fn catch_end(work: impl FnOnce() -> Result<(), Stop>) -> Result<Option<String>, String> {
    thread_local! {
        static CATCHING: Cell<bool> = const { Cell::new(false) };
    }
    static HOOK: Once = Once::new();
    // A panic that goes into the journal is not printed as well.
    HOOK.call_once(|| {
        let print = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if !CATCHING.get() {
                print(info);
            }
        }));
    });
    CATCHING.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(work));
    CATCHING.set(false);
    match result {
        Ok(Ok(())) => Ok(None),
        Ok(Err(Stop::Invalid(why))) => Err(why),
        Ok(Err(Stop::Broken(why))) => Ok(Some(why)),
        Err(panic) => Ok(Some(format!("panic: {}", play::panic_message(&*panic)))),
    }
}

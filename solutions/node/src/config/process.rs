//! How the process is started, and what the signals that end it ask for.

use super::Config;
use super::values::{self, Choice, WRONG_NUMBER};

/// Who is told when the process is ready (`supervised`).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Supervised {
    /// No process.
    No,
    /// Upstart, which needs to be told nothing here.
    Upstart,
    /// systemd, by the socket that it names in the environment.
    Systemd,
    /// The supervisor that the environment names.
    Auto,
}

impl Choice for Supervised {
    const WORDS: &'static [(&'static str, Self)] =
        &[("upstart", Self::Upstart), ("systemd", Self::Systemd), ("auto", Self::Auto), ("no", Self::No)];
}

/// Whether the process asks the system for something when memory runs out (`oom-score-adj`).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OomScoreMode {
    /// Nothing.
    No,
    /// To add to what it has.
    Relative,
    /// To take this and nothing else.
    Absolute,
}

impl Choice for OomScoreMode {
    const WORDS: &'static [(&'static str, Self)] = &[
        ("no", Self::No),
        ("yes", Self::Relative),
        ("relative", Self::Relative),
        ("absolute", Self::Absolute),
    ];
}

/// `oom-score-adj-values`: for a master, a replica, and a process that saves.
pub(super) fn set_oom_scores(config: &mut Config, words: &[&str]) -> Result<(), String> {
    let &[master, replica, saving] = words else { return Err(WRONG_NUMBER.into()) };
    let mut scores = [0; 3];
    for (score, word) in scores.iter_mut().zip([master, replica, saving]) {
        *score = word
            .parse()
            .ok()
            .filter(|score| (-2000..=2000).contains(score))
            .ok_or("Invalid oom-score-adj-values, elements must be between -2000 and 2000.")?;
    }
    config.oom_score_adj_values = scores;
    Ok(())
}

/// What a signal asks for besides the end: the options of `SHUTDOWN`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct ShutdownOn {
    /// Save, or do not; by default a node saves if it has save points.
    pub save: Option<bool>,
    /// Do not wait for replicas.
    pub now: bool,
    /// End even if the save fails.
    pub force: bool,
}

impl ShutdownOn {
    pub(super) fn show(self) -> String {
        let words = [
            (self.save == Some(true), "save"),
            (self.save == Some(false), "nosave"),
            (self.now, "now"),
            (self.force, "force"),
        ];
        let shown: Vec<&str> = words.into_iter().filter_map(|(is, word)| is.then_some(word)).collect();
        if shown.is_empty() { "default".into() } else { shown.join(" ") }
    }
}

pub(super) fn set_shutdown(of: &mut ShutdownOn, words: &[&str]) -> Result<(), String> {
    const WORDS: &[&str] = &["default", "save", "nosave", "now", "force"];
    let mut wanted = ShutdownOn::default();
    // No word at all is none of these either.
    for word in if words.is_empty() { &[""] } else { words } {
        let word = WORDS[values::place_among(word, WORDS)?];
        match word {
            "save" | "nosave" => {
                let save = word == "save";
                if wanted.save == Some(!save) {
                    return Err("shutdown options SAVE and NOSAVE can't be used simultaneously".into());
                }
                wanted.save = Some(save);
            }
            "now" => wanted.now = true,
            "force" => wanted.force = true,
            _ => {}
        }
    }
    *of = wanted;
    Ok(())
}

/// `unixsocketperm`: an octal number, as `chmod` takes it.
pub(super) fn set_permissions(config: &mut Config, words: &[&str]) -> Result<(), String> {
    let &[word] = words else { return Err(WRONG_NUMBER.into()) };
    let Ok(number) = i64::from_str_radix(word, 8) else {
        return Err("argument couldn't be parsed as an octal number".into());
    };
    config.unixsocketperm = match u32::try_from(number) {
        Ok(mode @ 0..=0o777) => mode,
        _ => return Err("argument must be between 0 and 777 inclusive".into()),
    };
    Ok(())
}

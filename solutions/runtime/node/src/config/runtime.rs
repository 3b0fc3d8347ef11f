use std::fmt::Display;

use core_types::Args;
use keyspace::ErrorReply;

use super::Config;
use super::table::{Change, Directive, all, find};

/// What a `CONFIG SET` changed.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Changed {
    /// The current names of the directives that were set, even if their values did not change.
    pub names: Vec<&'static str>,
    /// Warnings about the new values, for the log.
    pub notes: Vec<String>,
}

impl Config {
    /// Answers `CONFIG GET pattern…`. `patterns` are the arguments after `GET`.
    ///
    /// Returns pairs of name and value, without duplicate names. A pattern without wildcards is echoed with
    /// its original case. Old names match too, and are listed next to the new ones.
    ///
    /// ```
    /// # use core_types::ArgsBuf;
    /// # let config = node::config::Config::default();
    /// let asked = ArgsBuf::from_parts(["repl-time*", "PORT"]);
    /// let found = config.get_matching(asked.as_args());
    /// assert_eq!(found, [("repl-timeout".into(), "60".into()), ("PORT".into(), "6379".into())]);
    /// ```
    pub fn get_matching(&self, patterns: Args<'_>) -> Vec<(String, String)> {
        let mut found: Vec<(String, String)> = Vec::new();
        let mut add = |name: &str, directive: &Directive| {
            if !found.iter().any(|(known, _)| known.eq_ignore_ascii_case(name)) {
                found.push((name.to_owned(), directive.show(self)));
            }
        };
        for pattern in patterns.iter() {
            if !pattern.iter().any(|byte| b"*?[".contains(byte)) {
                let name = String::from_utf8_lossy(pattern);
                if let Some(directive) = find(&name) {
                    add(&name, directive);
                }
                continue;
            }
            // Names are lower-case, and Redis ignores case here.
            let pattern = pattern.to_ascii_lowercase();
            for directive in all().filter(|directive| !directive.hidden) {
                for name in [Some(directive.name), directive.alias()].into_iter().flatten() {
                    if keyspace::matches(&pattern, name.as_bytes()) {
                        add(name, directive);
                    }
                }
            }
        }
        found
    }

    /// Carries out `CONFIG SET name value [name value …]`. `pairs` are the arguments after `SET`, and `local`
    /// is true for a client on this machine.
    ///
    /// Either all pairs are applied or none. The error is the complete reply, including its code. After
    /// success, the caller logs [`Changed::notes`] and acts on [`Changed::names`] where necessary (a new
    /// `masterauth`, for example, is simply read at the next handshake).
    ///
    /// ```
    /// # use core_types::ArgsBuf;
    /// # let mut config = node::config::Config::default();
    /// let pairs = ArgsBuf::from_parts(["hz", "50", "timeout", "soon"]);
    /// let error = config.set(pairs.as_args(), true).unwrap_err();
    /// assert_eq!(&*error, "ERR CONFIG SET failed (possibly related to argument 'timeout') \
    ///                      - argument couldn't be parsed into an integer");
    /// assert_eq!(config.hz, 10);
    /// ```
    pub fn set(&mut self, pairs: Args<'_>, local: bool) -> Result<Changed, ErrorReply> {
        let words: Vec<&[u8]> = pairs.iter().collect();
        if !words.len().is_multiple_of(2) {
            return Err("ERR syntax error".into());
        }
        let mut chosen: Vec<(String, &Directive, &[u8])> = Vec::new();
        for pair in words.chunks(2) {
            let name = String::from_utf8_lossy(pair[0]).into_owned();
            let Some(directive) = find(&name) else {
                let text = format!("ERR Unknown option or number of arguments for CONFIG SET - '{name}'");
                return Err(text.into());
            };
            match directive.change {
                Change::AtStart => return Err(failed(&name, "can't set immutable config")),
                Change::Protected if !self.enable_protected_configs.allows(local) => {
                    return Err(failed(&name, "can't set protected config"));
                }
                Change::Protected | Change::Any => {}
            }
            if chosen.iter().any(|(other, ..)| other.eq_ignore_ascii_case(&name)) {
                return Err(failed(&name, "duplicate parameter"));
            }
            chosen.push((name, directive, pair[1]));
        }
        let mut next = self.clone();
        for (name, directive, value) in &chosen {
            let value =
                std::str::from_utf8(value).map_err(|_| failed(name, "argument must be UTF-8 text"))?;
            directive.set_value(&mut next, value).map_err(|why| failed(name, why))?;
        }
        let mut notes = Vec::new();
        if next.ignored != self.ignored || next.newer_values != self.newer_values {
            let old_notes = self.notes();
            notes.extend(next.notes().into_iter().filter(|note| !old_notes.contains(note)));
        }
        *self = next;
        Ok(Changed { names: chosen.iter().map(|(_, directive, _)| directive.name).collect(), notes })
    }
}

/// The error reply for a `CONFIG SET` that failed because of the directive `name`.
pub(crate) fn failed(name: &str, why: impl Display) -> ErrorReply {
    format!("ERR CONFIG SET failed (possibly related to argument '{name}') - {why}").into()
}

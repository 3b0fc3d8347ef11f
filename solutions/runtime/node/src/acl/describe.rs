//! Converts permissions back to rules, for `ACL LIST`, `ACL GETUSER` and the configuration file.

use std::io::Write;

use super::command_index;
use super::selector::{Selector, is_newer_name};
use super::user::User;
use crate::table::CATEGORIES;

/// How the rules for commands are written.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Wording {
    /// As they were given. Files need this, because a category has more commands on a newer server: in place
    /// of a list of most hash commands, `+@hash` would also allow `HEXPIRE` there.
    AsGiven,
    /// Summarised by the categories that fit best, as Redis 7.0 shows them.
    Summary,
}

impl User {
    /// The user's flags, in Redis's order.
    pub(crate) fn flags(&self) -> Vec<&'static str> {
        let flags = [
            (if self.enabled { "on" } else { "off" }, true),
            ("nopass", self.no_password),
            ("skip-sanitize-payload", self.skip_sanitize),
            ("sanitize-payload", self.sanitize),
        ];
        flags.into_iter().filter(|(_, set)| *set).map(|(word, _)| word).collect()
    }

    /// The line `user name …`.
    pub(super) fn line(&self, name: &[u8], wording: Wording) -> Vec<u8> {
        let mut line = [b"user ", name, b" ", self.flags().join(" ").as_bytes()].concat();
        for password in &self.passwords {
            line.extend([b" #", password.as_bytes()].concat());
        }
        line.push(b' ');
        line.extend(describe_selectors(&self.selectors, wording));
        if !self.roles.is_empty() {
            line.extend(b" role=");
            line.extend(self.roles.join(&b','));
        }
        line
    }
}

/// The rules of the root selector, followed by those of each other selector in parentheses.
pub(super) fn describe_selectors(selectors: &[Selector], wording: Wording) -> Vec<u8> {
    let mut text = selectors[0].describe(wording);
    for selector in &selectors[1..] {
        text.extend(b" (");
        text.extend(selector.describe(wording));
        text.push(b')');
    }
    text
}

impl Selector {
    fn describe(&self, wording: Wording) -> Vec<u8> {
        let mut words = Vec::new();
        words.extend(Some(self.keys_text()).filter(|text| !text.is_empty()));
        if !self.all_channels {
            words.push(b"resetchannels".to_vec());
        }
        words.extend(Some(self.channels_text()).filter(|text| !text.is_empty()));
        words.extend(self.databases_text().map(String::into_bytes));
        words.push(self.commands_text(wording));
        words.join(&b' ')
    }

    /// The keys, as `ACL GETUSER` shows them.
    pub(crate) fn keys_text(&self) -> Vec<u8> {
        if self.all_keys {
            return "~*".into();
        }
        let words = self.keys.iter().map(|known| {
            let access = match (known.read, known.write) {
                (true, false) => "%R",
                (false, true) => "%W",
                _ => "",
            };
            [access.as_bytes(), b"~", &known.pattern].concat()
        });
        words.collect::<Vec<_>>().join(&b' ')
    }

    /// The channels, as `ACL GETUSER` shows them.
    pub(crate) fn channels_text(&self) -> Vec<u8> {
        if self.all_channels {
            return "&*".into();
        }
        let words = self.channels.iter().map(|pattern| [b"&", pattern.as_slice()].concat());
        words.collect::<Vec<_>>().join(&b' ')
    }

    /// The rule for databases, if they are restricted.
    pub(crate) fn databases_text(&self) -> Option<String> {
        self.databases.rule()
    }

    /// The command rules, starting with `+@all` or `-@all`.
    pub(crate) fn commands_text(&self, wording: Wording) -> Vec<u8> {
        // A summary is computed from the commands of Redis 7.0, so it would omit the rules for newer ones.
        let has_newer_rule = || self.command_rules.iter().any(|rule| is_newer_name(&rule[1..]));
        if wording == Wording::Summary && !has_newer_rule() {
            return self.summary();
        }
        let mut text = if self.future { b"+@all" } else { b"-@all" }.to_vec();
        for rule in &self.command_rules {
            text.push(b' ');
            text.extend(rule);
        }
        text
    }

    /// First `+@all` or `-@all`, then the categories that fit best, then single commands for the remaining
    /// differences. `so_far` tracks the effect of the rules chosen so far.
    fn summary(&self) -> Vec<u8> {
        let mut so_far = Selector::new(false);
        let mut text = b"-@all".to_vec();
        if self.future {
            text = "+@all".into();
            so_far.apply(b"+@all").expect("this rule is always right");
        }
        let sign = if self.future { '-' } else { '+' };
        for category in self.fitting_categories() {
            so_far.allow_category(category, !self.future);
            let _ = write!(text, " {sign}@{}", CATEGORIES[category]);
        }
        let all = command_index::all();
        // Sort, so that a command precedes its subcommands: a rule for the command also changes them.
        let mut indexes: Vec<usize> = (0..all.len()).collect();
        indexes.sort_by_key(|index| all[*index].name);
        for index in indexes {
            let (name, allowed) = (all[index].name, self.commands[index]);
            if so_far.commands[index] != allowed {
                let _ = write!(text, " {}{name}", if allowed { '+' } else { '-' });
                so_far.allow(index, allowed);
            }
            for word in self.words.get(&index).filter(|_| !allowed).into_iter().flatten() {
                text.extend([b" +", name.as_bytes(), b"|", word].concat());
            }
        }
        text
    }

    /// Greedily chooses the categories that describe the permissions best. Commands that a chosen category
    /// covers do not count in favour of later categories.
    fn fitting_categories(&self) -> Vec<usize> {
        let mut rest = self.clone();
        let mut found = Vec::new();
        loop {
            let fits = |category: usize| {
                let members = command_index::members(category);
                let same = members.iter().filter(|index| rest.commands[**index] != self.future).count();
                (same, members.len() - same)
            };
            let candidates = (0..CATEGORIES.len()).filter(|category| !found.contains(category));
            let useful = candidates
                .map(|category| (category, fits(category)))
                .filter(|(_, (same, other))| same > other);
            // Prefer the category with the fewest mismatches, then with the most matches, then the first.
            let best = useful.min_by_key(|(_, (same, other))| (*other, usize::MAX - same));
            let Some((category, _)) = best else { return found };
            rest.allow_category(category, self.future);
            found.push(category);
        }
    }
}

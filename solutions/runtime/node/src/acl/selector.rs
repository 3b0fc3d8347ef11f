//! A selector: a set of allowed commands, keys and channels. One selector must allow a call's command, keys
//! and channels together.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use core_types::Args;
use keyspace::{CommandSpec, Flags, KeyAccess};

use super::command_index;
use super::databases::Databases;
use super::newer_names::{is_newer_category, is_newer_command};
use crate::table::Call;

/// Why a command is denied. If several selectors deny it, the greatest value is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Denied {
    /// A database that the command uses.
    Database,
    /// The command itself.
    Command,
    /// The key at this argument index.
    Key(usize),
    /// The channel at this argument index.
    Channel(usize),
    /// A `SORT` option whose pattern can refer to any key, with the pattern's argument index.
    Pattern(&'static str, usize),
}

/// An invalid rule. [`fmt::Display`] gives Redis's message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RuleError {
    Unknown,
    Syntax,
    AfterAllKeys,
    AfterAllChannels,
    NoSuchPassword,
    Hash,
    WordOfSubcommand,
}

impl fmt::Display for RuleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            RuleError::Unknown => "Unknown command or category name in ACL",
            RuleError::Syntax => "Syntax error",
            RuleError::AfterAllKeys => {
                "Adding a pattern after the * pattern (or the 'allkeys' flag) is not valid and does not have any effect. \
                 Try 'resetkeys' to start with an empty list of patterns"
            }
            RuleError::AfterAllChannels => {
                "Adding a pattern after the * pattern (or the 'allchannels' flag) is not valid and does not have any \
                 effect. Try 'resetchannels' to start with an empty list of channels"
            }
            RuleError::NoSuchPassword => "The password you are trying to remove from the user does not exist",
            RuleError::Hash => {
                "The password hash must be exactly 64 characters and contain only lowercase hexadecimal characters"
            }
            RuleError::WordOfSubcommand => "Allowing first-arg of a subcommand is not supported",
        })
    }
}

/// A pattern of keys, and the access that it grants.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct KeyPattern {
    pub(super) pattern: Vec<u8>,
    pub(super) read: bool,
    pub(super) write: bool,
}

/// The allowed commands, keys and channels.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Selector {
    /// Whether each command is allowed, by its index in the catalogue.
    pub(super) commands: Vec<bool>,
    /// The rules started with `+@all`, so commands added in later versions are allowed too.
    pub(super) future: bool,
    /// Commands that are allowed with certain first arguments only (`+select|0`).
    pub(super) words: BTreeMap<usize, Vec<Vec<u8>>>,
    /// The rules for commands and categories since the last `+@all` or `-@all`, in order and in lower case.
    pub(super) command_rules: Vec<Vec<u8>>,
    pub(super) databases: Databases,
    pub(super) all_keys: bool,
    pub(super) keys: Vec<KeyPattern>,
    pub(super) all_channels: bool,
    pub(super) channels: Vec<Vec<u8>>,
}

impl Selector {
    /// A selector that allows nothing, except possibly all channels (`acl-pubsub-default`).
    pub(super) fn new(all_channels: bool) -> Selector {
        Selector {
            commands: vec![false; command_index::all().len()],
            future: false,
            words: BTreeMap::new(),
            command_rules: Vec::new(),
            databases: Databases::All,
            all_keys: false,
            keys: Vec::new(),
            all_channels,
            channels: Vec::new(),
        }
    }

    pub(super) fn allows_all(&self) -> bool {
        self.all_keys
            && self.all_channels
            && self.databases == Databases::All
            && self.commands.iter().all(|allowed| *allowed)
    }

    pub(super) fn apply(&mut self, rule: &[u8]) -> Result<(), RuleError> {
        match rule.to_ascii_lowercase().as_slice() {
            b"allkeys" | b"~*" => (self.all_keys, self.keys) = (true, Vec::new()),
            b"resetkeys" => (self.all_keys, self.keys) = (false, Vec::new()),
            b"allchannels" | b"&*" => (self.all_channels, self.channels) = (true, Vec::new()),
            b"resetchannels" => (self.all_channels, self.channels) = (false, Vec::new()),
            b"allcommands" | b"+@all" => self.allow_all_commands(true),
            b"nocommands" | b"-@all" => self.allow_all_commands(false),
            b"alldbs" => self.databases = Databases::All,
            b"resetdbs" => self.databases = Databases::Only(BTreeSet::new()),
            [b'd', b'b', b'=', list @ ..] => self.databases = Databases::parse(list)?,
            _ => match rule {
                [b'~', pattern @ ..] => self.add_keys(pattern, true, true)?,
                [b'%', rest @ ..] => {
                    let (read, write, pattern) = split_access(rest)?;
                    self.add_keys(pattern, read, write)?;
                }
                [b'&', pattern @ ..] => self.add_channels(pattern)?,
                [b'+' | b'-', ..] => self.apply_command_rule(rule)?,
                _ => return Err(RuleError::Syntax),
            },
        }
        Ok(())
    }

    /// Applies and records a rule such as `+get`, `-client|kill` or `+@read`.
    fn apply_command_rule(&mut self, rule: &[u8]) -> Result<(), RuleError> {
        let allowed = rule[0] == b'+';
        let name = &rule[1..];
        let applied = match name {
            [b'@', category @ ..] => {
                let category = command_index::category(category).ok_or(RuleError::Unknown);
                category.map(|category| self.allow_category(category, allowed))
            }
            command if allowed => self.allow_command(command),
            command => {
                command_index::find(command).ok_or(RuleError::Unknown).map(|index| self.allow(index, false))
            }
        };
        match applied {
            Err(RuleError::Unknown) if is_newer_name(name) => {}
            other => other?,
        }

        // The new rule overrides every effect of an earlier one for the same name.
        self.command_rules.retain(|earlier| !earlier[1..].eq_ignore_ascii_case(name));
        self.command_rules.push(rule.to_ascii_lowercase());
        Ok(())
    }

    fn allow_all_commands(&mut self, allowed: bool) {
        self.commands.fill(allowed);
        self.future = allowed;
        self.words.clear();
        self.command_rules.clear();
    }

    pub(super) fn allow_category(&mut self, category: usize, allowed: bool) {
        for index in command_index::members(category) {
            self.allow(*index, allowed);
        }
    }

    /// Allows or denies a command with all its subcommands.
    pub(super) fn allow(&mut self, index: usize, allowed: bool) {
        self.commands[index] = allowed;
        self.words.remove(&index);
        for sub in command_index::subcommands(index) {
            self.commands[sub] = allowed;
        }
    }

    fn allow_command(&mut self, command: &[u8]) -> Result<(), RuleError> {
        let Some(bar) = command.iter().rposition(|byte| *byte == b'|') else {
            self.allow(command_index::find(command).ok_or(RuleError::Unknown)?, true);
            return Ok(());
        };
        let (name, word) = (&command[..bar], &command[bar + 1..]);
        let index = command_index::find(name).ok_or(RuleError::Unknown)?;
        if name.contains(&b'|') {
            return Err(RuleError::WordOfSubcommand);
        }
        if word.is_empty() || !super::user::is_word(word) {
            return Err(RuleError::Syntax);
        }
        if command_index::subcommands(index).next().is_some() {
            self.allow(command_index::find(command).ok_or(RuleError::Unknown)?, true);
            return Ok(());
        }
        let words = self.words.entry(index).or_default();
        if !words.iter().any(|known| known.eq_ignore_ascii_case(word)) {
            words.push(word.to_vec());
        }
        Ok(())
    }

    fn add_keys(&mut self, pattern: &[u8], read: bool, write: bool) -> Result<(), RuleError> {
        if self.all_keys {
            return Err(RuleError::AfterAllKeys);
        }
        check_word(pattern)?;
        match self.keys.iter_mut().find(|known| known.pattern == pattern) {
            Some(known) => (known.read, known.write) = (known.read || read, known.write || write),
            None => self.keys.push(KeyPattern { pattern: pattern.to_vec(), read, write }),
        }
        Ok(())
    }

    fn add_channels(&mut self, pattern: &[u8]) -> Result<(), RuleError> {
        if self.all_channels {
            return Err(RuleError::AfterAllChannels);
        }
        check_word(pattern)?;
        if !self.channels.iter().any(|known| known == pattern) {
            self.channels.push(pattern.to_vec());
        }
        Ok(())
    }

    /// Checks whether this selector allows the command, for a client that has selected the database `db`.
    pub(super) fn check(&self, call: Call, args: Args<'_>, db: usize) -> Result<(), Denied> {
        let spec = call.spec;
        if !self.databases.allow(spec, args, db) {
            return Err(Denied::Database);
        }
        if !self.commands[call.index] && !spec.flags.contains(Flags::NO_AUTH) {
            let word = args.get(1).unwrap_or_default();
            let words = self.words.get(&call.index);
            if !words.is_some_and(|words| words.iter().any(|known| known.eq_ignore_ascii_case(word))) {
                return Err(Denied::Command);
            }
        }
        if !self.all_keys && spec.group != "pubsub" {
            let mut indexes = spec.key_places(args).enumerate();
            let denied =
                indexes.find(|(nth, index)| !self.allows_key(&args[*index], spec.access_to_key(args, *nth)));
            if let Some((_, index)) = denied {
                return Err(Denied::Key(index));
            }
        }
        let mut channels = channels_of(spec, args.len());
        let by_pattern = spec.name == "psubscribe";
        if let Some(index) = channels.find(|index| !self.allows_channel(&args[*index], by_pattern)) {
            return Err(Denied::Channel(index));
        }
        match pattern_of_sort(spec, args).filter(|_| !self.reads_all_keys()) {
            Some((option, index)) => Err(Denied::Pattern(option, index)),
            None => Ok(()),
        }
    }

    fn reads_all_keys(&self) -> bool {
        self.all_keys || self.keys.iter().any(|known| known.read && known.pattern == b"*")
    }

    fn allows_key(&self, key: &[u8], access: KeyAccess) -> bool {
        let fits = |known: &KeyPattern| (known.read || !access.read) && (known.write || !access.write);
        self.all_keys || self.keys.iter().any(|known| fits(known) && keyspace::matches(&known.pattern, key))
    }

    /// Checks a channel. A pattern subscription must match a rule literally.
    pub(crate) fn allows_channel(&self, channel: &[u8], is_pattern: bool) -> bool {
        let fits = |known: &Vec<u8>| match is_pattern {
            true => known == channel,
            false => keyspace::matches(known, channel),
        };
        self.all_channels || self.channels.iter().any(fits)
    }

    /// Does each of this selector's rules for channels appear in one of `others`, or do they allow all?
    pub(crate) fn channels_are_within(&self, others: &[Selector]) -> bool {
        if others.iter().any(|other| other.all_channels) {
            return true;
        }
        let is_kept = |pattern| others.iter().any(|other| other.channels.contains(pattern));
        !self.all_channels && self.channels.iter().all(is_kept)
    }
}

/// Does a rule, without its sign, name a command or category of a newer server?
pub(super) fn is_newer_name(name: &[u8]) -> bool {
    match name {
        [b'@', category @ ..] => is_newer_category(category),
        command => is_newer_command(command),
    }
}

/// The argument indexes of the channels that a command publishes or subscribes to.
fn channels_of(spec: &CommandSpec, count: usize) -> std::ops::Range<usize> {
    match spec.name {
        "publish" | "spublish" => 1..2,
        "subscribe" | "ssubscribe" | "psubscribe" => 1..count,
        _ => 0..0,
    }
}

/// The first `SORT` option with a pattern, which reads keys that are not named in the command.
fn pattern_of_sort(spec: &CommandSpec, args: Args<'_>) -> Option<(&'static str, usize)> {
    if !matches!(spec.name, "sort" | "sort_ro") {
        return None;
    }
    let mut index = 2;
    while index + 1 < args.len() {
        if args.is(index, "get") {
            return Some(("GET", index + 1));
        }
        if args.is(index, "by") && args[index + 1].contains(&b'*') {
            return Some(("BY", index + 1));
        }
        index += match () {
            _ if args.is(index, "limit") => 3,
            _ if args.is(index, "by") || args.is(index, "store") => 2,
            _ => 1,
        };
    }
    None
}

/// Parses `R~pattern`, `W~pattern` or `RW~pattern`, after the `%`.
fn split_access(rest: &[u8]) -> Result<(bool, bool, &[u8]), RuleError> {
    let tilde = rest.iter().position(|byte| *byte == b'~').ok_or(RuleError::Syntax)?;
    let (read, write) = match rest[..tilde].to_ascii_lowercase().as_slice() {
        b"r" => (true, false),
        b"w" => (false, true),
        b"rw" | b"wr" => (true, true),
        _ => return Err(RuleError::Syntax),
    };
    Ok((read, write, &rest[tilde + 1..]))
}

/// Rules are separated by spaces when shown, so they must not contain whitespace.
fn check_word(text: &[u8]) -> Result<(), RuleError> {
    if super::user::is_word(text) { Ok(()) } else { Err(RuleError::Syntax) }
}

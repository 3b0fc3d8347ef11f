//! Finds the keys and values of a reply, in any of the forms that `redis-cli` prints.
//!
//! The numbered forms, CSV and JSON differ only in their punctuation, so each becomes a sequence of items. A
//! key that matters takes the next item as its value. Other items are skipped, so a reply may be abridged.

use super::directives::{IDENTITY, MODELLED, PASSWORDS};
use super::facts::{Form, Origin};
use super::reader::{Outcome, Reader, canonical, find, is_number};
use super::records::{Record, SENTINEL_KEYS, SHARD_KEYS, Shard};
use super::unmodelled::UNMODELLED;

/// The value of this directive is `ip`, which must not be taken for a key.
const ENDPOINT_TYPE: &str = "cluster-preferred-endpoint-type";

#[derive(Default)]
pub(super) struct Replies {
    /// The key whose value comes next.
    key: Option<(Origin, &'static str)>,
    /// That key had a line to itself without quotes, as `redis-cli` prints it to a pipe.
    is_raw: bool,
    pub(super) record: Record,
    pub(super) shard: Option<Shard>,
}

impl Replies {
    pub(super) fn is_in_reply(&self) -> bool {
        self.key.is_some() || self.shard.is_some()
    }
}

/// Removes `1)` and `1#`, and returns the rest with the numbers.
fn without_numbers(mut line: &str) -> (Vec<&str>, &str) {
    let mut numbers = Vec::new();
    while let Some((number, rest)) = line.split_once([')', '#']).filter(|(number, _)| is_number(number)) {
        numbers.push(number);
        line = rest.trim_start();
    }
    (numbers, line)
}

/// The quoted strings and the numbers of a line, up to a remark. An item that is cut off is `None`.
fn items(mut rest: &str) -> Vec<Option<&str>> {
    let mut items = Vec::new();
    loop {
        rest = rest.trim_start_matches([' ', '\t', ',', ':', '[', ']', '{', '}', '=', '>']);
        let is_end = |ch: char| !ch.is_ascii_alphanumeric() && !"-.".contains(ch);
        let (word, after) = rest.split_at(rest.find(is_end).unwrap_or(rest.len()));
        if let Some(quote) = rest.chars().next().filter(|ch| ['"', '\''].contains(ch)) {
            let mut is_escaped = false;
            let end = rest[1..].find(|ch| {
                let is_end = ch == quote && !is_escaped;
                is_escaped = ch == '\\' && !is_escaped;
                is_end
            });
            items.push(end.map(|end| &rest[1..=end]));
            rest = end.map_or("", |end| &rest[end + 2..]);
        } else if let Some(after) = rest.strip_prefix("(integer)") {
            rest = after;
        } else if word.parse::<f64>().is_ok() || find("null NULL true false True False None", word).is_some()
        {
            items.push(Some(word));
            rest = after;
        } else {
            return items;
        }
    }
}

impl Reader {
    fn key(&self, item: &str) -> Option<&'static str> {
        let name = canonical(item);
        let shard_keys = if self.replies.shard.is_some() { SHARD_KEYS } else { "slots" };
        let lists = [MODELLED, UNMODELLED, IDENTITY, PASSWORDS, SENTINEL_KEYS, shard_keys, ENDPOINT_TYPE];
        let is_lower_case = !item.starts_with(char::is_uppercase);
        lists.into_iter().find_map(|list| find(list, &name)).filter(|_| is_lower_case)
    }

    /// Takes the first line as the value of a key on the line above, if it is one.
    pub(super) fn take_value(&mut self, lines: &[&str]) -> Outcome<bool> {
        let (Some((_, key)), true) = (self.replies.key, self.replies.is_raw) else { return Ok(false) };
        let (line, next) = (lines[0], lines.get(1).copied().unwrap_or_default());
        let words: Vec<_> = line.split_whitespace().collect();
        let first = words.first().copied().unwrap_or_default();
        // An empty value may have lost its line, and RESP3 prints none.
        let is_value = match key {
            _ if line.is_empty() && next.starts_with(|ch: char| ch.is_ascii_digit()) => return Ok(true),
            "name" => true,
            _ if line.is_empty() => true,
            "save" => is_number(first),
            "replicaof" => words.len() == 2 && !next.contains(' ') && !self.is_directive(&canonical(first)),
            ENDPOINT_TYPE | "shutdown-on-sigterm" | "shutdown-on-sigint" => true,
            _ => self.key(first).is_none(),
        };
        self.take_item(if is_value { line } else { "" })?;
        Ok(is_value)
    }

    /// Returns false if the line is not part of a reply.
    pub(super) fn take_reply(&mut self, line: &str) -> Outcome<bool> {
        let (numbers, rest) = without_numbers(line);
        let mut found = if numbers.is_empty() && !line.starts_with(['"', '\'', '[', '{']) {
            Vec::new()
        } else {
            items(rest)
        };
        let is_raw = found.is_empty();
        if is_raw {
            let words: Vec<_> = rest.trim_end_matches(',').split_whitespace().collect();
            let (Some(first), count) = (words.first(), words.len()) else { return Ok(false) };
            let is_part = match self.key(first) {
                _ if rest.starts_with("(empty") => return Ok(true),
                Some(_) if count == 1 => true,
                Some("port" | "availability-zone" | "replica-priority") => {
                    count == 2 && self.replies.record.is_open()
                }
                Some("nodes") => count == 3,
                Some(key) => {
                    count == 2 && [SENTINEL_KEYS, SHARD_KEYS].iter().any(|list| find(list, key).is_some())
                }
                None => {
                    self.replies.shard.as_ref().is_some_and(Shard::expects_slots)
                        && count == 1
                        && is_number(first)
                }
            };
            if !is_part {
                return self.end_key().map(|()| false);
            }
            found = words.into_iter().map(Some).collect();
        }
        if numbers == ["1", "1"] && found.first() == Some(&Some("name")) {
            self.begin_list()?;
        }
        if line.starts_with(['[', '{'])
            && found.len() > 2
            && !line.trim_end_matches(',').ends_with([']', '}'])
        {
            self.warn("cut-off", "");
        }
        let (notes, had_key) = (self.facts.notes.len(), self.replies.key.is_some());
        for item in found {
            match item {
                Some(item) => self.take_item(item)?,
                None if self.replies.key.is_some() || self.replies.record.is_open() => {
                    return Err(self.malformed("redis-cli"));
                }
                None => self.warn("cut-off", ""),
            }
        }
        // The page has masked the value.
        if line.ends_with("***") {
            self.replies.key = None;
        }
        self.replies.is_raw = is_raw;
        if self.facts.notes.len() == notes && !had_key && self.replies.key.is_none() {
            self.note("", Some("not-modelled"));
        }
        Ok(true)
    }

    fn take_item(&mut self, item: &str) -> Outcome {
        let Some((origin, key)) = self.replies.key.take() else {
            match self.key(item) {
                Some("slots") => self.begin_shard()?,
                Some("nodes") => self.end_slots(),
                Some(key) => self.replies.key = Some((self.origin, key)),
                None => self.replies.shard.iter_mut().for_each(|shard| shard.take_slot(item)),
            }
            return Ok(());
        };
        let current = std::mem::replace(&mut self.origin, origin);
        if find(PASSWORDS, key).is_some() {
            self.note(key, Some("password"));
        } else if find(UNMODELLED, key).is_some() {
            self.take_unmodelled(key, &item.split_whitespace().collect::<Vec<_>>());
        } else if key != ENDPOINT_TYPE && !self.take_pair(key, item)? {
            self.set(Form::Reply, key, &item.split_whitespace().collect::<Vec<_>>())?;
        }
        self.origin = current;
        Ok(())
    }

    /// A key without a value means that the reply is cut off.
    fn end_key(&mut self) -> Outcome {
        match self.replies.key.take() {
            Some((_, "name" | "role")) if !self.replies.record.is_open() => Ok(()),
            // Its default is empty, so a reply may end with its name.
            Some((_, "preload-file")) => Ok(()),
            Some((origin, key)) if find(PASSWORDS, key).is_none() => {
                self.origin = origin;
                Err(self.malformed("redis-cli"))
            }
            _ => Ok(()),
        }
    }

    pub(super) fn end_replies(&mut self) -> Outcome {
        self.end_key()?;
        self.end_shard()?;
        self.end_record()
    }
}

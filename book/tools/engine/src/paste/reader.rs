//! Gives each line to the parser of its format, and divides the text into the sections of single processes.

use std::collections::{BTreeMap, BTreeSet};

use core_types::ArgsBuf;
use node::config::Config;

use super::address::{Address, is_plain};
use super::error::Refusal;
use super::facts::{Facts, Form, Note, Origin, Role, Section, warn};
use super::replies::Replies;

/// Enough for ten files or replies of each host.
const MAX_SECTIONS: usize = 300;
const MAX_HEADING_WORDS: usize = 8;
/// What may accompany a role in a comment that is a heading.
const HEADING_WORDS: &str = "redis valkey conf config configuration file info node server on of the for my";

/// The same in Chinese, where 主 is a master and 从 a replica.
const HEADING_SIGNS: &str = "节点库服务器机配置文件的：";

pub(super) type Outcome<T = ()> = Result<T, Refusal>;

/// What a prompt or a heading has shown about the lines after it.
#[derive(Default)]
pub(super) struct Context {
    address: Address,
    role: Option<Role>,
    pub(super) is_partial: bool,
    /// The index of the first member since the prompt.
    pub(super) first_member: usize,
    /// `--cluster create` has printed its plan, which the final table replaces.
    pub(super) has_plan: bool,
    pub(super) pods_have_more_columns: bool,
}

#[derive(Default)]
pub(super) struct Reader {
    pub(super) origin: Origin,
    pub(super) facts: Facts,
    pub(super) context: Context,
    pub(super) replies: Replies,
    /// The names of the directives that our node lists in `CONFIG GET *`.
    directives: BTreeSet<String>,
    defaults: Config,
    open: BTreeMap<Form, Section>,
}

pub(super) fn read(texts: &[&str]) -> Outcome<Facts> {
    let defaults = Config::default();
    let all = defaults.get_matching(ArgsBuf::from_parts(["*"]).as_args());
    let directives = all.into_iter().map(|(name, _)| canonical(name.as_ref())).collect();
    let mut reader = Reader { directives, defaults, ..Reader::default() };
    for text in texts {
        let lines: Vec<_> = text.split('\n').map(|line| line.trim_start_matches('\u{feff}').trim()).collect();
        let (start, mut index) = (reader.origin.line, 0);
        while index < lines.len() {
            reader.origin.line = start + index + 1;
            index += reader.take(&lines[index..], index.checked_sub(1).map_or("", |above| lines[above]))?;
        }
        reader.origin.line = start + lines.len();
        reader.end_context()?;
    }
    reader.facts.sections.sort_by_key(|section| section.origin.line);
    reader.facts.use_pod_addresses();
    Ok(reader.facts)
}

/// The spelling of Redis 7 for a name of Redis 4 or Valkey.
pub(super) fn canonical(name: &str) -> String {
    name.to_ascii_lowercase().replace("slave", "replica").replace("primary-", "master-")
}

pub(super) fn find(list: &'static str, name: &str) -> Option<&'static str> {
    list.split(' ').find(|known| *known == name)
}

pub(super) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

impl Reader {
    /// Reads the first line, and returns how many lines it has used: a line may be wrapped.
    fn take(&mut self, lines: &[&str], above: &str) -> Outcome<usize> {
        let line = lines[0];
        if let Some(words) = line.strip_prefix("#paste") {
            self.take_prompt(words)?;
        } else if self.take_value(lines)? || line.is_empty() || self.take_joined_info(line)? {
        } else if line.starts_with('#') {
            self.facts.comment_lines += 1;
            self.note_unread(line);
            let is_alone =
                !above.starts_with('#') && !lines.get(1).is_some_and(|next| next.starts_with("# "));
            if is_alone || lines.get(1).is_some_and(|next| ["# Replication", "# Server"].contains(next)) {
                self.take_heading(line)?;
            }
        } else if let used @ 1.. = self.take_members(lines, above)? {
            return Ok(used);
        } else if !(self.take_table_line(line)?
            || self.take_pod(line)?
            || self.take_foreign(lines)
            || self.take_reply(line)?
            || self.take_field(line)?
            || self.take_directive(line)?)
        {
            self.take_heading(line)?;
            self.note("", Some("unknown"));
            self.note_unread(line);
        }
        Ok(1)
    }

    fn take_prompt(&mut self, words: &str) -> Outcome {
        self.end_context()?;
        for word in words.split_whitespace() {
            match word.split_once('=').unwrap_or((word, "")) {
                ("host", host) => self.context.address.host = Address::new(host, 0).host,
                ("port", port) => self.context.address.port = port.parse().unwrap_or(0),
                ("role", "master") => self.context.role = Some(Role::Master),
                ("role", "replica") => self.context.role = Some(Role::Replica),
                ("filtered", _) => self.context.is_partial = true,
                ("pod", _) => self.facts.mentions_pods = true,
                ("container", _) => self.facts.mentions_containers = true,
                ("changes", _) => self.warn("changed", ""),
                ("earlier", _) => (self.origin.age, self.context.role) = (self.origin.age + 1, None),
                _ => {}
            }
        }
        Ok(())
    }

    /// A line such as `Slave 1:` or `# master.conf` ends the sections above it, and may name a role.
    fn take_heading(&mut self, line: &str) -> Outcome {
        let line = canonical(line).replace('主', " master ").replace('从', " replica ");
        let words = line.split(|ch: char| !ch.is_ascii_alphabetic()).filter(|word| !word.is_empty());
        let words: Vec<_> = words.map(|word| if word == "primary" { "master" } else { word }).collect();
        let is_role = |word: &&str| ["master", "replica", "replicas", "sentinel"].contains(word);
        let is_bare = words.iter().all(|word| is_role(word) || find(HEADING_WORDS, word).is_some())
            && line.chars().all(|ch| ch.is_ascii() || HEADING_SIGNS.contains(ch));
        let is_label =
            !line.starts_with('#') && line.trim_end_matches(['*', '|', '-', ' ']).ends_with([':', '：']);
        let mut roles = words.iter().copied().filter(is_role);
        let role = (roles.next(), roles.next());
        if !(is_label || is_bare && role.0.is_some()) {
            return Ok(());
        }
        self.end_context()?;
        self.context.role = match role {
            _ if words.len() > MAX_HEADING_WORDS => None,
            (Some("master"), None) => Some(Role::Master),
            (Some("replica" | "replicas"), None) => Some(Role::Replica),
            _ => None,
        };
        Ok(())
    }

    fn end_context(&mut self) -> Outcome {
        self.end_replies()?;
        for form in [Form::File, Form::Info, Form::Reply] {
            self.close(form)?;
        }
        for member in &mut self.facts.members[self.context.first_member..] {
            member.is_partial = self.context.is_partial;
        }
        // A heading also holds for the prompt or the code block below it.
        let first_member = self.facts.members.len();
        let role = self.context.role.filter(|_| first_member == self.context.first_member);
        self.context = Context { first_member, role, ..Context::default() };
        Ok(())
    }

    pub(super) fn close(&mut self, form: Form) -> Outcome {
        let Some(mut section) = self.open.remove(&form) else { return Ok(()) };
        super::directives::validate(&mut section)?;
        self.facts.sections.push(section);
        // A prompt says nothing about a second process.
        (self.context.address, self.context.role) = Default::default();
        if self.facts.sections.len() > MAX_SECTIONS { Err(Refusal::TooManyFiles) } else { Ok(()) }
    }

    pub(super) fn section(&mut self, form: Form) -> &mut Section {
        let Context { address, role, .. } = &self.context;
        let origin = self.origin;
        let new = || Section { origin, form, own: address.clone(), role: *role, ..Section::default() };
        self.open.entry(form).or_insert_with(new)
    }

    /// Whether our node knows this directive. It hides those of newer servers from a pattern.
    pub(super) fn is_directive(&self, name: &str) -> bool {
        let is_name =
            name.contains('-') && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-');
        self.directives.contains(name)
            || is_name && !self.defaults.get_matching(ArgsBuf::from_parts([name]).as_args()).is_empty()
    }

    pub(super) fn is_in_sentinel_file(&self) -> bool {
        self.open.get(&Form::File).is_some_and(|section| section.is_sentinel)
    }

    /// The section for a key that each process states only once.
    pub(super) fn section_for(&mut self, form: Form, key: &'static str) -> Outcome<&mut Section> {
        if self.section(form).seen.contains(key) {
            self.close(form)?;
        }
        let section = self.section(form);
        section.seen.insert(key);
        Ok(section)
    }

    pub(super) fn name_master(&mut self, name: &str) -> Outcome {
        let name = if is_plain(name) { name } else { "<name>" };
        let known = self.facts.master_name.get_or_insert_with(|| name.into());
        if known == name { Ok(()) } else { Err(Refusal::SecondMaster(self.origin.line)) }
    }

    pub(super) fn malformed(&self, what: &'static str) -> Refusal {
        Refusal::Malformed(self.origin.line, what)
    }

    pub(super) fn note(&mut self, name: &str, why: Option<&'static str>) {
        self.facts.notes.push(Note { line: self.origin.line, name: name.into(), why });
    }

    pub(super) fn warn(&mut self, code: &'static str, name: &str) {
        warn(&mut self.facts.warnings, code, name);
    }
}

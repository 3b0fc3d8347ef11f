//! Reads the directives of `redis.conf`, `sentinel.conf` and `CONFIG GET`.

use core_types::ArgsBuf;
use node::config::Config;

use super::address::{Address, is_plain};
use super::error::Refusal;
use super::facts::{Form, Peer, Role, Section};
use super::reader::{Outcome, Reader, canonical, find, is_number};
use super::unmodelled::UNMODELLED;
use crate::scenes::{MAX_SERVERS, SENTINEL_SETTINGS};

/// The directives that change the outcome of a failure.
pub(super) const MODELLED: &str = "appendonly appendfsync save min-replicas-to-write min-replicas-max-lag \
    repl-timeout repl-ping-replica-period repl-backlog-size repl-diskless-sync repl-diskless-sync-delay \
    cluster-node-timeout cluster-require-full-coverage cluster-replica-validity-factor \
    cluster-migration-barrier cluster-allow-replica-migration replica-priority cluster-replica-no-failover";
/// The directives that say which node this is.
pub(super) const IDENTITY: &str = "replicaof cluster-enabled port bind availability-zone replica-announce-ip \
    replica-announce-port cluster-announce-ip cluster-announce-port";
pub(super) const PASSWORDS: &str = "requirepass masterauth primaryauth auth-pass sentinel-pass \
    tls-key-file-pass tls-client-key-file-pass tls-alt-key-file-pass";
const SENTINEL_LINES: &str = "monitor myid known-replica known-sentinel announce-ip announce-port";
const SENTINEL_CONF: &str = "sentinel.conf";
/// A line of words that begins with a directive's name is a sentence, such as "save the file first".
const MIN_SENTENCE_WORDS: usize = 4;
const MAX_SAVE_BYTES: usize = 200;

/// The words of a line without their quotes, up to a remark.
fn words(line: &str) -> Vec<&str> {
    let is_remark = |word: &str| {
        ["//", "<-", "<=", "--", "->", "=>"].iter().any(|mark| word.starts_with(mark))
            || word.starts_with(|ch: char| !ch.is_ascii())
    };
    let code = line.split(['#', '(', '（', '←', ';']).next().unwrap_or_default();
    code.split_whitespace()
        .take_while(|word| !is_remark(word))
        .map(|word| word.trim_matches(['"', '\'']))
        .collect()
}

/// Checks a section's values with the node's parser, and replaces them with their canonical spelling.
pub(super) fn validate(section: &mut Section) -> Outcome {
    for (name, (origin, value)) in
        section.settings.iter_mut().filter(|(name, _)| find(MODELLED, name).is_some())
    {
        let line = format!("{name} {}", if value.is_empty() { "\"\"" } else { value.as_str() });
        let what = if section.form == Form::File { "redis.conf" } else { "CONFIG GET" };
        let config = Config::from_args(&["redis.conf"], &mut |_| Ok(line.clone().into()));
        let config = config.map_err(|_| Refusal::Malformed(origin.line, what))?;
        *value = config.get_matching(ArgsBuf::from_parts([*name]).as_args()).pop().unwrap_or_default().1;
    }
    Ok(())
}

impl Reader {
    /// Returns false if the line is not a directive.
    pub(super) fn take_directive(&mut self, line: &str) -> Outcome<bool> {
        let words = words(line);
        let Some((first, values)) = words.split_first() else { return Ok(false) };
        let name = canonical(first);
        let is_word = |word: &&str| word.trim_end_matches([',', '.', ':']).chars().all(char::is_alphabetic);
        let is_sentence = words.len() >= MIN_SENTENCE_WORDS
            && values[..2]
                .iter()
                .all(|word| is_word(word) && find("yes no monitor", &canonical(word)).is_none());
        if let Some(name) = find(PASSWORDS, &name).or(find("user", &name)) {
            self.note(name, Some("password"));
        } else if let Some(name) = find(UNMODELLED, &name) {
            self.take_unmodelled(name, values);
        } else if is_sentence {
            return Ok(false);
        } else if "sentinel".starts_with(line) && self.is_in_sentinel_file() {
            return Err(self.malformed(SENTINEL_CONF));
        } else if name == "sentinel" {
            return self.take_sentinel_line(values);
        } else if let Some(name) = find(MODELLED, &name).or(find(IDENTITY, &name)) {
            self.set(Form::File, name, values)?;
        } else if name == "include" && values.len() == 1 {
            self.warn("include", "");
            self.note("include", Some("not-modelled"));
        } else if name == "vars" || self.is_directive(&name) {
            self.note(&first.to_ascii_lowercase(), Some("not-modelled"));
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    /// Records a directive of [`MODELLED`] or [`IDENTITY`].
    pub(super) fn set(&mut self, form: Form, name: &'static str, values: &[&str]) -> Outcome {
        if form == Form::File && !["port", "bind"].contains(&name) {
            self.switch_file(false)?;
        }
        if find(IDENTITY, name).is_some() {
            return self.identify(form, name, values);
        }
        let origin = self.origin;
        let mut value = self.modelled_value(name, values.join(" "));
        let known = self.section(form).settings.get(name).map(|(_, known)| known.clone());
        match known {
            Some(known) if form == Form::File && name == "save" && !value.is_empty() => {
                value = format!("{known} {value}").trim_start().into();
            }
            Some(known) if known != value && form == Form::File => self.warn("repeated", name),
            Some(known) if known != value => self.close(form)?,
            _ => {}
        }
        if value.len() > MAX_SAVE_BYTES || form == Form::File && values.is_empty() {
            return Err(self.malformed("redis.conf"));
        }
        self.section(form).settings.insert(name, (origin, value));
        self.note(name, None);
        Ok(())
    }

    /// Ends a node's file at the first line of a sentinel's, and the other way round.
    fn switch_file(&mut self, is_sentinel: bool) -> Outcome {
        let section = self.section(Form::File);
        let is_empty = section.settings.is_empty() && section.master.is_none() && !section.is_sentinel;
        let ends_with_address = std::mem::take(&mut section.ends_with_address);
        if is_empty || section.is_sentinel == is_sentinel {
            return Ok(());
        }
        // A `bind` or a `port` between the two could belong to either.
        if ends_with_address {
            section.own = Address::default();
        }
        self.close(Form::File)
    }

    fn identify(&mut self, form: Form, name: &'static str, values: &[&str]) -> Outcome {
        let (origin, wrong) = (self.origin, self.malformed("redis.conf"));
        let first = values.first().copied().unwrap_or_default();
        // `CONFIG GET *` prints some values twice, under an old name and a new one.
        let is_alias = form == Form::Reply && name.starts_with("replica");
        let section = if is_alias { self.section(form) } else { self.section_for(form, name)? };
        section.ends_with_address = ["port", "bind"].contains(&name);
        match (name, values) {
            ("replicaof", [] | [""]) => section.role = Some(Role::Master),
            ("replicaof", [no, one]) if no.eq_ignore_ascii_case("no") && one.eq_ignore_ascii_case("one") => {
                section.role = Some(Role::Master);
            }
            ("replicaof", [host, port]) => {
                section.master = Some((origin, Address::from_parts(host, port).ok_or(wrong)?));
                section.role = Some(Role::Replica);
            }
            ("cluster-enabled", _) if ["yes", "no"].contains(&first.to_ascii_lowercase().as_str()) => {
                section.cluster_enabled = Some(first.eq_ignore_ascii_case("yes"));
            }
            ("replicaof" | "cluster-enabled", _) => return Err(wrong),
            ("port", _) => section.own.port = first.parse().unwrap_or(0),
            ("bind", _) => {
                let all = values.iter().map(|host| Address::new(host.trim_start_matches('-'), 0));
                if let [only] = &all.filter(|at| !at.is_loopback()).collect::<Vec<_>>()[..]
                    && only.is_global()
                {
                    section.own.host.clone_from(&only.host);
                }
            }
            ("availability-zone", _) if is_plain(first) => {
                section.settings.insert(name, (origin, first.into()));
            }
            (_, [_]) if name.ends_with("-ip") && !first.is_empty() => {
                section.announced.host = Address::new(first, 0).host;
            }
            (_, [_]) if name.ends_with("-port") && first != "0" => {
                section.announced.port = first.parse().unwrap_or(0);
            }
            _ => {}
        }
        self.note(name, None);
        Ok(())
    }

    fn take_sentinel_line(&mut self, words: &[&str]) -> Outcome<bool> {
        let Some((name, values)) = words.split_first() else { return Ok(false) };
        let name = canonical(name);
        let setting = SENTINEL_SETTINGS.into_iter().find(|known| *known == name);
        if let Some(name) = find(PASSWORDS, &name) {
            self.note(name, Some("password"));
        } else if let Some(name) = setting.or(find(SENTINEL_LINES, &name)) {
            self.switch_file(true)?;
            self.set_sentinel(name, values)?;
            self.section(Form::File).is_sentinel = true;
            self.note(name, None);
        } else if SENTINEL_LINES.split(' ').chain(SENTINEL_SETTINGS).any(|known| known.starts_with(&name))
            || name.starts_with("known-")
        {
            return if name == "master" { Ok(false) } else { Err(self.malformed(SENTINEL_CONF)) };
        } else if name.contains('-') {
            self.note("sentinel", Some("not-modelled"));
        } else {
            return Ok(false);
        }
        Ok(true)
    }

    fn set_sentinel(&mut self, name: &'static str, values: &[&str]) -> Outcome {
        let origin = self.origin;
        let wrong = || Refusal::Malformed(origin.line, SENTINEL_CONF);
        let address = |host, port| Address::from_parts(host, port).ok_or_else(wrong);
        let integer =
            |word: &str| word.parse::<u64>().map(|value| (origin, value.to_string())).map_err(|_| wrong());
        if name != "myid" && !name.starts_with("announce") && values.len() > 1 {
            self.name_master(values[0])?;
        }
        match (name, values) {
            ("myid", [id]) => self.section_for(Form::File, name)?.id = (*id).into(),
            ("announce-ip", [host]) => {
                self.section_for(Form::File, name)?.announced.host = Address::new(host, 0).host;
            }
            ("announce-port", [port]) => {
                self.section_for(Form::File, name)?.announced.port = address("", port)?.port;
            }
            ("monitor", [_, host, port, quorum]) => {
                let section = self.section_for(Form::File, name)?;
                section.master = Some((origin, address(host, port)?));
                section.settings.insert("quorum", integer(quorum)?);
            }
            ("known-replica", [_, host, port]) => {
                self.list_replica(
                    Form::File,
                    Peer { origin, address: address(host, port)?, ..Peer::default() },
                )?;
            }
            ("known-sentinel", [_, host, port, id @ ..]) if id.len() <= 1 => {
                // A sentinel sets the port to 0 when another one has taken over the address.
                let (address, id) = (address(host, port)?, id.concat());
                let down = (address.port == 0).then_some(true);
                self.list_sentinel(Form::File, Peer { origin, id, address, down, priority: None })?;
            }
            (_, [_, value]) if SENTINEL_SETTINGS.contains(&name) && is_number(value) => {
                let value = integer(value)?;
                let known = self.section(Form::File).settings.insert(name, value.clone());
                if known.is_some_and(|known| known.1 != value.1) {
                    self.warn("repeated", name);
                }
            }
            _ => return Err(wrong()),
        }
        Ok(())
    }

    pub(super) fn list_replica(&mut self, form: Form, peer: Peer) -> Outcome {
        let replicas = &mut self.section(form).replicas;
        // Behind NAT, a master sees several replicas at one address. A sentinel takes them for one.
        let may_repeat = form == Form::Info || peer.address.is_unknown();
        replicas.retain(|other| may_repeat || other.address != peer.address);
        replicas.push(peer);
        if replicas.len() >= MAX_SERVERS { Err(Refusal::TooManyHosts) } else { Ok(()) }
    }

    pub(super) fn list_sentinel(&mut self, form: Form, peer: Peer) -> Outcome {
        let sentinels = &mut self.section(form).sentinels;
        let is_same = |other: &Peer| other.id == peer.id && other.address == peer.address;
        if sentinels.iter().any(is_same) && !peer.address.is_unknown() {
            return Err(Refusal::RepeatedSentinel(peer.origin.line));
        }
        sentinels.push(peer);
        if sentinels.len() >= MAX_SERVERS { Err(Refusal::TooManyHosts) } else { Ok(()) }
    }
}

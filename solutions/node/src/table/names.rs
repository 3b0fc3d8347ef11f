//! What a name means: `rename-command` gives commands other names, or none.
//!
//! A name that is typed stays as it is wherever the command goes: to the replicas, the append-only file, `MONITOR` and
//! `SLOWLOG`. What the server itself writes there (`DEL` for an expired key, `SET … PXAT` for `SET … EX`) has the command's
//! own name. `INFO`, `ACL` and `COMMAND` always speak of a command by its own name.

use std::collections::BTreeMap;

use core_types::Args;

use super::{Call, Command, exists, find_sub, unknown_command};

/// The names under which this node's commands are called.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Names {
    /// Commands by their own names, with the name that each is called by; it is empty for a command that is not to be had.
    others: BTreeMap<String, String>,
}

impl Names {
    /// The own name of the command that is called by this other name.
    pub(crate) fn own_name(&self, called: &str) -> Option<&str> {
        let mut named = self.others.iter().filter(|(_, other)| !other.is_empty());
        named.find(|(_, other)| other.eq_ignore_ascii_case(called)).map(|(own, _)| &**own)
    }

    /// Does this command have another name, or none?
    pub(crate) fn is_renamed(&self, own: &str) -> bool {
        self.others.contains_key(own)
    }

    /// From now on the command with this own name is called by the other one.
    pub(crate) fn rename(&mut self, own: String, other: String) {
        self.others.insert(own, other);
    }

    /// Finds a command by the name that clients call it by.
    #[inline]
    pub(crate) fn lookup(&self, name: &[u8]) -> Option<&'static Command> {
        if self.others.is_empty() { super::lookup(name) } else { self.lookup_renamed(name) }
    }

    #[cold]
    fn lookup_renamed(&self, name: &[u8]) -> Option<&'static Command> {
        match std::str::from_utf8(name).ok().and_then(|name| self.own_name(name)) {
            Some(own) => super::lookup(own.as_bytes()),
            None => super::lookup(name).filter(|command| !self.is_renamed(command.spec.name)),
        }
    }

    /// Finds a command from a master or an append-only file: by the name that a client of it has typed, or by the own name, which
    /// the server has written.
    #[inline]
    pub(crate) fn lookup_propagated(&self, name: &[u8]) -> Option<&'static Command> {
        self.lookup(name).or_else(|| super::lookup(name))
    }

    /// Finds a command or a subcommand by its full name, `client|kill`.
    pub(crate) fn lookup_full(&self, name: &[u8]) -> Option<Call> {
        match name.iter().position(|byte| *byte == b'|') {
            Some(bar) => find_sub(self.lookup(&name[..bar])?, &name[bar + 1..]).ok(),
            None => self.lookup(name).map(Call::family),
        }
    }

    /// The commands that can be called on this kind of node.
    pub(crate) fn known(&self, sentinel: bool) -> impl Iterator<Item = &'static Command> {
        let hidden = |name: &str| self.others.get(name).is_some_and(String::is_empty);
        super::all()
            .values()
            .filter(move |command| exists(command.spec.name, sentinel) && !hidden(command.spec.name))
    }

    /// Finds what is called, and checks the number of arguments. The error is the whole text for the client.
    #[inline]
    pub(crate) fn resolve(&self, args: Args<'_>, sentinel: bool) -> Result<Call, String> {
        let call = self.find(args, sentinel)?;
        if !call.spec.accepts(args.len()) {
            return Err(format!("ERR wrong number of arguments for '{}' command", call.spec.name));
        }
        Ok(call)
    }

    /// The same with any number of arguments.
    #[inline]
    pub(crate) fn find(&self, args: Args<'_>, sentinel: bool) -> Result<Call, String> {
        let command = self.lookup(args.name()).filter(|command| {
            // The first comparison is all that a node with data spends on it.
            !(sentinel || command.spec.group == "sentinel") || exists(command.spec.name, sentinel)
        });
        let Some(command) = command else { return Err(unknown_command(args)) };
        match args.get(1) {
            Some(sub) if !command.subs.is_empty() => find_sub(command, sub),
            _ => Ok(Call::family(command)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_that_is_taken_over_means_the_new_command_everywhere() {
        let mut names = Names::default();
        names.rename("set".into(), "write".into());
        names.rename("del".into(), "set".into());
        names.rename("keys".into(), String::new());
        let name = |found: Option<&Command>| found.map(|command| command.spec.name);
        for (called, by_clients, propagated) in [
            ("WRITE", Some("set"), Some("set")),
            ("Set", Some("del"), Some("del")),
            ("del", None, Some("del")),
            ("keys", None, Some("keys")),
            ("get", Some("get"), Some("get")),
            ("", None, None),
        ] {
            assert_eq!(name(names.lookup(called.as_bytes())), by_clients, "{called}");
            assert_eq!(name(names.lookup_propagated(called.as_bytes())), propagated, "{called}");
        }
        assert_eq!(names.known(false).count() + 1, Names::default().known(false).count());
    }
}

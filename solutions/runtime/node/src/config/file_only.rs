//! Configuration lines that `CONFIG` does not know, such as `rename-command` and `user`.

use super::error::ValueError;
use super::{Config, values};
use crate::acl::{self, Role, User, UserError};

/// Directives of earlier versions that are now ignored (`deprecated_configs` in Redis's `config.c`).
const DEPRECATED: [&str; 3] =
    ["list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands"];

impl Config {
    /// Applies a line that is not in the table of directives. `name` is in lower case.
    pub(super) fn take_other(&mut self, name: &str, values: &[&str]) -> Result<(), ValueError> {
        match (name, values) {
            ("enable-test-partition", [value]) => {
                self.enable_test_partition = values::yes_or_no(value)?;
                Ok(())
            }
            ("rename-command", [old, new]) => self.rename_command(old, new),
            ("loadmodule", [_, ..]) => Err("modules cannot be loaded here".into()),
            (name, [_]) if DEPRECATED.contains(&name) => Ok(()),
            (name, [_, ..]) if name.contains('.') => {
                Err("there are no modules here that this could be for".into())
            }
            _ => Err("Bad directive or wrong number of arguments".into()),
        }
    }

    /// Adds a line `user name rule …`. The main file may redefine the user of an included file, because
    /// `CONFIG REWRITE` cannot change that file.
    pub(super) fn add_user(
        &mut self,
        name: &[u8],
        rules: Vec<Vec<u8>>,
        is_included: bool,
    ) -> Result<(), UserError> {
        if let Some(known) = self.users.get(name) {
            let redefines_included = !is_included && self.included_users.get(name) == Some(known);
            if !redefines_included {
                return Err(UserError::Duplicate(name.to_vec()));
            }
        }
        User::from_line(name, &rules, self.acl_opens_channels)?;

        if is_included {
            self.included_users.insert(name.to_vec(), rules.clone());
        }
        self.users.insert(name.to_vec(), rules);
        Ok(())
    }

    /// Adds a line `role name rule …`.
    pub(super) fn add_role(&mut self, name: &[u8], rules: Vec<Vec<u8>>) -> Result<(), UserError> {
        if self.roles.contains_key(name) {
            return Err(UserError::DuplicateRole(name.to_vec()));
        }
        Role::from_line(rules.iter().map(Vec::as_slice), self.acl_opens_channels)?;
        self.roles.insert(name.to_vec(), rules);
        Ok(())
    }

    /// Checks the users and roles again after the last line. A user may name a role that a later line
    /// defines, and a later `acl-pubsub-default` can make a channel rule invalid.
    pub(super) fn check_users(&self) -> Result<(), UserError> {
        for rules in self.roles.values() {
            Role::from_line(rules.iter().map(Vec::as_slice), self.acl_opens_channels)?;
        }
        for (name, rules) in &self.users {
            let user = User::from_line(name, rules, self.acl_opens_channels)?;
            user.check_roles(&self.roles)?;
        }
        Ok(())
    }

    fn rename_command(&mut self, old: &str, new: &str) -> Result<(), ValueError> {
        let (old, new) = (old.to_ascii_lowercase(), new.to_ascii_lowercase());
        // Accept commands that only Redis has, so that Redis's files load. Any other unknown name is a typo.
        let exists = |name: &str| acl::is_command(name.as_bytes());
        let is_known = exists(&old) || acl::is_newer_command(old.as_bytes());
        // A command that is renamed twice is identified by the name from the first rename.
        let own = match self.commands.own_name(&old) {
            Some(own) => own.to_owned(),
            None if is_known && !self.commands.is_renamed(&old) => old,
            None => return Err("No such command in rename-command".into()),
        };
        let taken = exists(&new) && !self.commands.is_renamed(&new) && new != own;
        if !new.is_empty() && (taken || self.commands.own_name(&new).is_some_and(|other| other != own)) {
            return Err("Target command name already exists".into());
        }
        self.commands.rename(own, new);
        Ok(())
    }
}

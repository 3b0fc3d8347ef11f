//! Valkey's roles. A line `role name rule …` names a set of permissions, and the rule `role=a,b` gives them
//! to a user, in addition to the user's own.

use super::describe::{Wording, describe_selectors};
use super::selector::Selector;
use super::user::{UserError, apply_to_selectors, rules_of};

/// Permissions without credentials. Only a file can define a role, because there is no `ACL SETROLE`.
#[derive(Clone, Debug)]
pub(crate) struct Role {
    pub(super) selectors: Vec<Selector>,
}

impl Role {
    /// Parses the words after the role's name.
    pub(crate) fn from_line<'a>(
        words: impl Iterator<Item = &'a [u8]>,
        all_channels: bool,
    ) -> Result<Role, UserError> {
        let mut selectors = vec![Selector::new(all_channels)];
        for rule in rules_of(words.filter(|word| !word.is_empty()))? {
            apply_to_selectors(&mut selectors, &rule, all_channels)
                .map_err(|error| UserError::Rule(rule, error))?;
        }
        Ok(Role { selectors })
    }

    /// The line `role name …`.
    pub(super) fn line(&self, name: &[u8], wording: Wording) -> Vec<u8> {
        [b"role ", name, b" ", &describe_selectors(&self.selectors, wording)].concat()
    }
}

//! Users and their permissions: `ACL SETUSER`, `AUTH user password`, and `user …` lines in the configuration.
//!
//! An authenticated connection holds a [`UserId`], and each command is first checked against that user's
//! rules. The user `default` always exists. New clients are authenticated as `default` if it is enabled and
//! needs no password.
//!
//! Rules may name any command of Redis 7.0. A rule for an unsupported command is kept but has no effect.
//!
//! # Differences from Redis
//!
//! - `ACL DRYRUN` and `ACL LOG` cover the `SORT` options that read keys which the command does not name.
//! - A blocked command is checked again when its key is ready, as in Redis 7.4 and Valkey. Redis 7.0 serves
//!   it even if its user has lost the permission meanwhile.
//! - `requirepass` protects `default` even if an ACL file omits that user. Redis then accepts every client.
//! - `CONFIG REWRITE` writes no `user default` line if the `requirepass` of the next start describes that
//!   user fully. Redis writes one, and at the next start it overrides a `requirepass` that you have edited in
//!   the file.
//! - `CONFIG REWRITE` writes the user of an included file only if it has changed, and as `off` if it was
//!   deleted. That line overrides the included one. Redis writes a duplicate, and then does not start.
//! - Rules may also name the commands and categories of Redis 8.12, Valkey 9.2 and modules, without effect.
//!   Any other unknown name is an error, so that a misspelt `-flushall` does not leave that command allowed.
//! - `ACL SAVE` and `CONFIG REWRITE` write the rules for commands as they were given, as Redis does since
//!   7.2. `ACL LIST` summarises them by categories, as Redis 7.0 does.
//! - Valkey's roles and its rules for databases (`db=0,1`) are enforced. Only a file can define a role. A
//!   user with a list of databases cannot run `FLUSHALL`, and must select an allowed database before `MULTI`.

mod command_index;
mod databases;
mod describe;
mod file;
mod log;
mod newer_names;
mod role;
mod selector;
mod user;

use std::collections::BTreeMap;

use core_types::Args;

use crate::config::{Config, RulesByName};
use crate::table::Call;

pub(crate) use command_index::is_command;
pub(crate) use describe::Wording;
pub(crate) use file::{Users, read_users};
pub(crate) use log::{AclLog, Context, Denial, Reason};
pub(crate) use newer_names::is_newer_command;
pub(crate) use role::Role;
pub(crate) use selector::{Denied, Selector};
pub(crate) use user::{User, UserError, is_word, rules_of};

/// Identifies a user until that user is deleted. The first ID belongs to `default`, which is never deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UserId(usize);

/// All users.
#[derive(Debug)]
pub(crate) struct Acl {
    /// Indexed by `UserId`. The slot of a deleted user is reused.
    users: Vec<Option<User>>,
    /// The user IDs by name, in the order in which users are listed.
    names: BTreeMap<Vec<u8>, UserId>,
    pub(crate) roles: BTreeMap<Vec<u8>, Role>,
    pub(crate) acl_log: AclLog,
}

/// The name of the user that every client starts as.
pub(crate) const DEFAULT: &[u8] = b"default";

impl Acl {
    /// Creates the users and roles of the configuration's lines, or of its ACL file.
    pub(crate) fn new(config: &Config) -> Acl {
        let requirepass = config.requirepass.as_deref();
        let all_channels = config.acl_opens_channels;
        let mut acl = Acl::with_users(requirepass, &config.users, all_channels);
        for (name, rules) in &config.roles {
            if let Ok(role) = Role::from_line(rules.iter().map(Vec::as_slice), all_channels) {
                acl.roles.insert(name.clone(), role);
            }
        }
        if let Some(Ok(users)) = config.acl_file.as_ref().map(|text| read_users("", text, all_channels)) {
            acl.replace_all(users, requirepass);
        }
        acl
    }

    /// Creates `default` with the password of `requirepass`, then the users of the `user …` lines.
    pub(crate) fn with_users(requirepass: Option<&str>, lines: &RulesByName, all_channels: bool) -> Acl {
        let mut acl = Acl::with_default(User::default_with(requirepass));
        // The lines were validated when the configuration was read.
        for (name, rules) in lines {
            let _ = User::from_line(name, rules, all_channels).map(|user| acl.put(name, user));
        }
        acl
    }

    fn with_default(user: User) -> Acl {
        let mut acl = Acl {
            users: Vec::new(),
            names: BTreeMap::new(),
            roles: BTreeMap::new(),
            acl_log: AclLog::default(),
        };
        acl.put(DEFAULT, user);
        acl
    }

    /// Creates or replaces a user.
    pub(crate) fn put(&mut self, name: &[u8], user: User) -> UserId {
        if let Some(id) = self.names.get(name) {
            self.users[id.0] = Some(user);
            return *id;
        }
        let has_free_slot = self.names.len() < self.users.len();
        let free = has_free_slot.then(|| self.users.iter().position(Option::is_none)).flatten();
        let id = UserId(free.unwrap_or(self.users.len()));
        match free {
            Some(index) => self.users[index] = Some(user),
            None => self.users.push(Some(user)),
        }
        self.names.insert(name.to_vec(), id);
        id
    }

    /// Deletes a user. The caller must close that user's connections.
    pub(crate) fn remove(&mut self, name: &[u8]) -> Option<UserId> {
        let id = self.names.remove(name)?;
        self.users[id.0] = None;
        Some(id)
    }

    pub(crate) fn find(&self, name: &[u8]) -> Option<UserId> {
        self.names.get(name).copied()
    }

    /// Returns `None` for a deleted user.
    pub(crate) fn user(&self, id: UserId) -> Option<&User> {
        self.users.get(id.0)?.as_ref()
    }

    /// The name of a user; empty if it was deleted.
    pub(crate) fn name_of(&self, id: UserId) -> &[u8] {
        self.names.iter().find(|(_, known)| **known == id).map_or(b"", |(name, _)| name)
    }

    /// All users, by name.
    pub(crate) fn all(&self) -> impl ExactSizeIterator<Item = (&[u8], &User)> {
        self.names
            .iter()
            .map(|(name, id)| (name.as_slice(), self.users[id.0].as_ref().expect("a name leads to a user")))
    }

    /// Is the user `default` without a password?
    pub(crate) fn needs_no_password(&self) -> bool {
        self.user(UserId::default()).is_some_and(|user| user.no_password)
    }

    /// Are new clients authenticated as `default` automatically?
    pub(crate) fn is_open(&self) -> bool {
        self.user(UserId::default()).is_some_and(|user| user.enabled && user.no_password)
    }

    /// The user of this name, if the password is right and the user may log in.
    pub(crate) fn log_in(&self, name: &[u8], password: &[u8]) -> Option<UserId> {
        let id = self.find(name)?;
        self.user(id)?.accepts(password).then_some(id)
    }

    /// Applies a new `requirepass`.
    pub(crate) fn set_default_password(&mut self, password: Option<&str>) {
        if let Some(user) = self.users[0].as_mut() {
            user.set_only_password(password);
        }
    }

    /// Checks whether the user may run this command in the database `db`. The common case, an unrestricted
    /// user, must stay cheap.
    #[inline]
    pub(crate) fn check(&self, id: UserId, call: Call, args: Args<'_>, db: usize) -> Result<(), Denied> {
        match self.user(id) {
            Some(user) if user.may_do_all() => Ok(()),
            Some(user) => self.check_selectors(user, call, args, db),
            None => Err(Denied::Command),
        }
    }

    fn check_selectors(&self, user: &User, call: Call, args: Args<'_>, db: usize) -> Result<(), Denied> {
        let mut denied = Denied::Database;
        for selector in self.selectors_of(user) {
            match selector.check(call, args, db) {
                Ok(()) => return Ok(()),
                Err(why) => denied = denied.max(why),
            }
        }
        Err(denied)
    }

    /// The user's own selectors, followed by those of the user's roles. Any one of them can allow a command.
    pub(crate) fn selectors_of<'a>(&'a self, user: &'a User) -> impl Iterator<Item = &'a Selector> {
        let roles = user.roles.iter().filter_map(|name| self.roles.get(name));
        user.selectors.iter().chain(roles.flat_map(|role| &role.selectors))
    }

    /// A line for each role and each user, for `ACL LIST` and the ACL file.
    pub(crate) fn all_lines(&self, wording: Wording) -> Vec<Vec<u8>> {
        let roles = self.roles.iter().map(|(name, role)| role.line(name, wording));
        roles.chain(self.all().map(|(name, user)| user.line(name, wording))).collect()
    }

    /// The configuration lines for the users that differ from those in `implied`.
    pub(crate) fn lines(&self, implied: &Acl) -> Vec<Vec<u8>> {
        let changed = self
            .all()
            .filter(|(name, user)| implied.find(name).and_then(|id| implied.user(id)) != Some(user));
        // No line can delete the user of an included file, so replace it by one that may do nothing.
        let nobody = User::new(false);
        let deleted = implied.all().filter(|(name, _)| self.find(name).is_none());
        let users = changed.chain(deleted.map(|(name, _)| (name, &nobody)));
        users.map(|(name, user)| user.line(name, Wording::AsGiven)).collect()
    }
}

//! Users and what they may do: `ACL SETUSER`, `AUTH user password`, lines `user …` of the configuration.
//!
//! A connection that has logged in holds the number of its user ([`UserId`]); every command is checked against that
//! user's rules before anything else is looked at. The user `default` is there always: a client that has not logged in is it,
//! if it is on and needs no password.
//!
//! | file | |
//! |---|---|
//! | `catalogue` | every command of Redis 7.0 with its categories, those that we do not have included |
//! | `selector` | what may be run, on which keys and channels |
//! | `user` | one user: passwords, and one selector or several |
//! | `describe` | rules back to the words that make them |
//! | `journal` | what was refused lately: `ACL LOG` |
//! | `file` | the lines of the file of users |
//!
//! Rules may name any command of Redis 7.0. A permission for one that is not here has no effect, and is kept.
//!
//! # Differences from Redis
//!
//! - `ACL DRYRUN` and `ACL LOG` know of the options of `SORT` that read keys which the command does not name.
//! - `requirepass` protects `default` also if there is a file of users without it. Redis lets everybody in then.
//! - One `ACL LOAD` or `ACL SAVE` runs at a time; a second client is told so.

mod catalogue;
mod describe;
mod file;
mod journal;
mod selector;
mod user;

use std::collections::BTreeMap;

use core_types::Args;

use crate::table::Call;

pub(crate) use catalogue::is_command;
pub(crate) use file::{Users, read_users};
pub(crate) use journal::{Context, Journal, Reason, Refusal};
pub(crate) use selector::{Denied, Selector};
pub(crate) use user::{User, is_word, rules_of};

/// Names a user for as long as it exists. The first one is `default`, who is never deleted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct UserId(usize);

/// All users.
#[derive(Debug)]
pub(crate) struct Acl {
    /// By number. The place of one who was deleted is taken by the next new one.
    users: Vec<Option<User>>,
    /// By name, in the order in which they are listed.
    names: BTreeMap<Vec<u8>, UserId>,
    pub(crate) journal: Journal,
}

/// The name of the user that every client is at first.
pub(crate) const DEFAULT: &[u8] = b"default";

impl Acl {
    /// The users of a configuration: `default` with the password of `requirepass`, then what the lines `user …` say, or the
    /// text of a file of users.
    pub(crate) fn new(
        requirepass: Option<&str>,
        lines: &[Vec<Vec<u8>>],
        file: Option<&[u8]>,
        all_channels: bool,
    ) -> Acl {
        let mut acl = Acl::with_default(User::default_with(requirepass));
        // All of them have been checked when the configuration was read.
        for line in lines {
            let _ = User::from_line(line, all_channels).map(|user| acl.put(&line[0], user));
        }
        if let Some(Ok(users)) = file.map(|text| read_users("", text, all_channels)) {
            acl.replace_all(users, requirepass);
        }
        acl
    }

    fn with_default(user: User) -> Acl {
        let mut acl = Acl { users: Vec::new(), names: BTreeMap::new(), journal: Journal::default() };
        acl.put(DEFAULT, user);
        acl
    }

    /// Makes or replaces a user.
    pub(crate) fn put(&mut self, name: &[u8], user: User) -> UserId {
        if let Some(id) = self.names.get(name) {
            self.users[id.0] = Some(user);
            return *id;
        }
        let free = self.users.iter().position(Option::is_none);
        let id = UserId(free.unwrap_or(self.users.len()));
        match free {
            Some(place) => self.users[place] = Some(user),
            None => self.users.push(Some(user)),
        }
        self.names.insert(name.to_vec(), id);
        id
    }

    /// Deletes a user. The caller ends the connections of that user.
    pub(crate) fn remove(&mut self, name: &[u8]) -> Option<UserId> {
        let id = self.names.remove(name)?;
        self.users[id.0] = None;
        Some(id)
    }

    pub(crate) fn find(&self, name: &[u8]) -> Option<UserId> {
        self.names.get(name).copied()
    }

    /// `None` for one who was deleted.
    pub(crate) fn user(&self, id: UserId) -> Option<&User> {
        self.users.get(id.0)?.as_ref()
    }

    /// The name of a user; of one who was deleted, nothing.
    pub(crate) fn name_of(&self, id: UserId) -> &[u8] {
        self.names.iter().find(|(_, known)| **known == id).map_or(b"", |(name, _)| name)
    }

    /// All users, by name.
    pub(crate) fn all(&self) -> impl ExactSizeIterator<Item = (&[u8], &User)> {
        self.names
            .iter()
            .map(|(name, id)| (name.as_slice(), self.users[id.0].as_ref().expect("a name leads to a user")))
    }

    /// The user `default` has no password.
    pub(crate) fn needs_no_password(&self) -> bool {
        self.user(UserId::default()).is_some_and(|user| user.no_password)
    }

    /// Every new client is the user `default` at once.
    pub(crate) fn is_open(&self) -> bool {
        self.user(UserId::default()).is_some_and(|user| user.enabled && user.no_password)
    }

    /// The user of this name, if the password is right and the user may log in.
    pub(crate) fn log_in(&self, name: &[u8], password: &[u8]) -> Option<UserId> {
        let id = self.find(name)?;
        self.user(id)?.accepts(password).then_some(id)
    }

    /// `requirepass` has changed.
    pub(crate) fn set_default_password(&mut self, password: Option<&str>) {
        if let Some(user) = self.users[0].as_mut() {
            user.set_only_password(password);
        }
    }

    /// May this user run this command? The usual case, a user who may do everything, must cost no more than this.
    #[inline]
    pub(crate) fn check(&self, id: UserId, call: Call, args: Args<'_>) -> Result<(), Denied> {
        match self.user(id) {
            Some(user) if user.may_do_all() => Ok(()),
            Some(user) => user.check(call, args),
            None => Err(Denied::Command),
        }
    }

    /// The lines that make these users again; none if there is no user but the `default` of `requirepass`.
    pub(crate) fn lines(&self, requirepass: Option<&str>) -> Vec<Vec<u8>> {
        let said_already =
            |name: &[u8], user: &User| name == DEFAULT && *user == User::default_with(requirepass);
        let missing = self.all().filter(|(name, user)| !said_already(name, user));
        missing.map(|(name, user)| user.line(name)).collect()
    }
}

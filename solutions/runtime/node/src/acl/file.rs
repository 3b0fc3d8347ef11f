//! Parses the ACL file (`aclfile`), in any encoding, at startup and for `ACL LOAD`.

use std::collections::BTreeMap;
use std::fmt;

use core_types::show_bytes;

use super::selector::RuleError;
use super::{Acl, Role, User, UserError, is_word, rules_of};

/// The users and roles of an ACL file, by name.
#[derive(Debug, Default)]
pub(crate) struct Users {
    users: BTreeMap<Vec<u8>, User>,
    roles: BTreeMap<Vec<u8>, Role>,
}

/// The invalid lines of an ACL file, with their numbers. [`fmt::Display`] gives Redis's message.
#[derive(Debug)]
pub(crate) struct FileError {
    file: String,
    lines: Vec<(usize, LineError)>,
}

#[derive(Debug)]
enum LineError {
    NoKeyword,
    InvalidName(Vec<u8>),
    User(UserError),
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, error) in &self.lines {
            let at = format!("{}:{number}", self.file);
            match error {
                LineError::NoKeyword => {
                    write!(f, "{at} should start with user keyword followed by the username")
                }
                LineError::InvalidName(name) => {
                    write!(f, "{at}: username '{}' contains invalid characters", show_bytes(name))
                }
                LineError::User(UserError::Duplicate(name)) => {
                    write!(
                        f,
                        "WARNING: Duplicate user '{}' found on line {number}",
                        String::from_utf8_lossy(name)
                    )
                }
                // Quote only an unknown command or category, because any other rule may contain a password.
                LineError::User(UserError::Rule(rule, error @ RuleError::Unknown)) => {
                    write!(f, "{at}: Error in applying operation '{}': {error}", show_bytes(rule))
                }
                LineError::User(UserError::Rule(_, error)) => write!(f, "{at}: {error}"),
                LineError::User(error) => write!(f, "{at}: {}", error.to_string().trim_end_matches('.')),
            }?;
            f.write_str(". ")?;
        }
        f.write_str(
            "WARNING: ACL errors detected, no change to the previously active ACL rules was performed",
        )
    }
}

/// Parses all users and roles. A line is empty, `user name rule …` or `role name rule …`. There are no
/// comments, since `ACL SAVE` rewrites the whole file.
pub(crate) fn read_users(file: &str, text: &[u8], all_channels: bool) -> Result<Users, FileError> {
    // Redis treats a line as a C string that ends at NUL.
    let lines = text.split(|byte| *byte == b'\n');
    let lines = lines.map(|line| trim(line.split(|byte| *byte == 0).next().unwrap_or_default(), b" \t\r"));
    let numbered = (1..).zip(lines).filter(|(_, line)| !line.is_empty());
    let (role_lines, other_lines): (Vec<_>, Vec<_>) =
        numbered.partition(|(_, line)| line.starts_with(b"role "));

    // Roles come first, because a user may name a role that a later line defines.
    let mut users = Users::default();
    let mut errors = Vec::new();
    for (number, line) in role_lines.into_iter().chain(other_lines) {
        if let Err(error) = users.add_line(line, all_channels) {
            errors.push((number, error));
        }
    }
    if errors.is_empty() { Ok(users) } else { Err(FileError { file: file.to_owned(), lines: errors }) }
}

impl Users {
    fn add_line(&mut self, line: &[u8], all_channels: bool) -> Result<(), LineError> {
        let mut words = line.split(|byte| *byte == b' ');
        let (Some(keyword @ (b"user" | b"role")), Some(name)) = (words.next(), words.next()) else {
            return Err(LineError::NoKeyword);
        };
        if !is_word(name) {
            return Err(LineError::InvalidName(name.to_vec()));
        }

        if keyword == b"role" {
            let role = Role::from_line(words, all_channels).map_err(LineError::User)?;
            if self.roles.insert(name.to_vec(), role).is_some() {
                return Err(LineError::User(UserError::DuplicateRole(name.to_vec())));
            }
        } else {
            let user = read_user(words, all_channels)?;
            user.check_roles(&self.roles).map_err(LineError::User)?;
            if self.users.insert(name.to_vec(), user).is_some() {
                return Err(LineError::User(UserError::Duplicate(name.to_vec())));
            }
        }
        Ok(())
    }
}

fn read_user<'a>(words: impl Iterator<Item = &'a [u8]>, all_channels: bool) -> Result<User, LineError> {
    let mut user = User::new(all_channels);
    for rule in rules_of(words).map_err(LineError::User)? {
        let rule = trim(&rule, b"\t\r");
        user.apply(rule, all_channels)
            .map_err(|error| LineError::User(UserError::Rule(rule.to_vec(), error)))?;
    }
    Ok(user)
}

fn trim<'a>(mut text: &'a [u8], blanks: &[u8]) -> &'a [u8] {
    while let [first, rest @ ..] = text
        && blanks.contains(first)
    {
        text = rest;
    }
    while let [rest @ .., last] = text
        && blanks.contains(last)
    {
        text = rest;
    }
    text
}

impl Acl {
    /// Replaces all users. If `default` is not among them, it gets the password of `requirepass`.
    pub(crate) fn replace_all(&mut self, users: Users, requirepass: Option<&str>) {
        let acl_log = std::mem::take(&mut self.acl_log);
        *self = Acl { acl_log, roles: users.roles, ..Acl::with_default(User::default_with(requirepass)) };
        for (name, user) in users.users {
            self.put(&name, user);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::acl::Wording;

    fn lines_of(text: &[u8]) -> Result<Vec<Vec<u8>>, String> {
        let users = read_users("users.acl", text, false).map_err(|error| error.to_string())?;
        Ok(users.users.iter().map(|(name, user)| user.line(name, Wording::AsGiven)).collect())
    }

    /// The expected results come from `redis-server` 7.0.
    #[test]
    fn an_acl_file_may_use_any_whitespace_and_encoding() {
        let bob = b"user bob on nopass ~a* resetchannels -@all +get".to_vec();
        for text in [
            &b"user bob on nopass ~a* +get"[..],
            b"\n  user bob on nopass ~a* +get \t\r\n\t\n",
            b"user bob on  nopass   ~a* +get\n",
            b"user bob on\t nopass \t~a* +get\n",
            b"user bob on nopass ~a* +get\0\n",
        ] {
            assert_eq!(lines_of(text).as_deref(), Ok(&[bob.clone()][..]), "{}", show_bytes(text));
        }
        // Names, patterns and passwords are bytes, and only a space ends a word.
        let all = read_users("", b"user b\xf6b on >p\xe4ss >a\xc2\xa0b >c\rd ~\xe4*", false).unwrap();
        let (name, user) = all.users.first_key_value().unwrap();
        assert!([&b"p\xe4ss"[..], b"a\xc2\xa0b", b"c\rd"].iter().all(|password| user.accepts(password)));
        let line = user.line(name, Wording::AsGiven);
        assert!(line.starts_with(b"user b\xf6b on #") && line.ends_with(b" ~\xe4* resetchannels -@all"));
        assert_eq!(lines_of(&line), Ok(vec![line]), "what is written is read again");
    }

    #[test]
    fn invalid_files_get_the_same_errors_as_in_redis() {
        let end = "WARNING: ACL errors detected, no change to the previously active ACL rules was performed";
        for (text, why) in [
            (&b"# users\n"[..], "users.acl:1 should start with user keyword followed by the username. "),
            (b"\xef\xbb\xbfuser a", "users.acl:1 should start with user keyword followed by the username. "),
            (b"user\ta\n", "users.acl:1 should start with user keyword followed by the username. "),
            (b"user a\nuser a on", "WARNING: Duplicate user 'a' found on line 2. "),
            (
                b"user a +x",
                "users.acl:1: Error in applying operation '+x': Unknown command or category name in ACL. ",
            ),
            (b"user a \">b c\"", "users.acl:1: Syntax error. "),
            (b"user a (+get", "users.acl:1: Unmatched parenthesis in acl selector starting at '(+get'. "),
        ] {
            assert_eq!(lines_of(text), Err(format!("{why}{end}")));
        }
    }
}

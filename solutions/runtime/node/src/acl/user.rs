//! One user: its credentials and permissions.

use std::collections::BTreeMap;
use std::fmt;

use sha2::{Digest, Sha256};

use super::selector::{RuleError, Selector};

/// An invalid declaration of a user. [`fmt::Display`] gives Redis's message for a configuration file.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum UserError {
    /// The selector that starts with this word has no closing parenthesis.
    Unclosed(Vec<u8>),
    Rule(Vec<u8>, RuleError),
    /// The user of this name is declared twice.
    Duplicate(Vec<u8>),
    DuplicateRole(Vec<u8>),
    /// A `role=` rule names this role, and no line defines it.
    UndefinedRole(Vec<u8>),
}

impl fmt::Display for UserError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let text = String::from_utf8_lossy;
        match self {
            UserError::Unclosed(word) => {
                write!(f, "Unmatched parenthesis in acl selector starting at '{}'.", text(word))
            }
            UserError::Rule(rule, error) => write!(f, "Error in user declaration '{}': {error}", text(rule)),
            UserError::Duplicate(name) => write!(
                f,
                "Error in user declaration '{}': Duplicate user found. A user can only be defined once in \
                 config files",
                text(name)
            ),
            UserError::DuplicateRole(name) => write!(f, "The role '{}' is defined twice", text(name)),
            UserError::UndefinedRole(name) => write!(f, "The role '{}' is not defined", text(name)),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct User {
    /// Whether the user can log in. Disabling a user does not affect existing connections.
    pub(crate) enabled: bool,
    /// Any password is accepted.
    pub(crate) no_password: bool,
    /// Accepted without effect: `RESTORE` payloads are always validated.
    pub(super) skip_sanitize: bool,
    pub(super) sanitize: bool,
    /// The SHA-256 of each password, in hexadecimal digits.
    pub(crate) passwords: Vec<String>,
    /// The root selector, followed by those given in parentheses. Any one of them can allow a command.
    pub(crate) selectors: Vec<Selector>,
    /// The names of the user's roles, whose selectors can allow a command too.
    pub(crate) roles: Vec<Vec<u8>>,
    /// Some selector allows everything.
    unrestricted: bool,
}

impl User {
    /// A user who can do nothing, not even log in.
    pub(crate) fn new(all_channels: bool) -> User {
        User {
            enabled: false,
            no_password: false,
            skip_sanitize: false,
            sanitize: false,
            passwords: Vec::new(),
            selectors: vec![Selector::new(all_channels)],
            roles: Vec::new(),
            unrestricted: false,
        }
    }

    /// The initial user `default`, with an optional password.
    pub(super) fn default_with(password: Option<&str>) -> User {
        let mut user = User { enabled: true, ..User::new(true) };
        for rule in ["allkeys", "allcommands"] {
            user.selectors[0].apply(rule.as_bytes()).expect("these rules are always right");
        }
        user.unrestricted = true;
        user.set_only_password(password);
        user
    }

    pub(super) fn set_only_password(&mut self, password: Option<&str>) {
        self.no_password = password.is_none();
        self.passwords = password.map(|password| hash(password.as_bytes())).into_iter().collect();
    }

    /// Parses a line `user name rule …`.
    pub(crate) fn from_line(name: &[u8], words: &[Vec<u8>], all_channels: bool) -> Result<User, UserError> {
        // In Redis, `default` already exists and is reset here, and a reset sets `sanitize-payload`.
        let mut user = User { sanitize: name == super::DEFAULT, ..User::new(all_channels) };
        let rules = rules_of(words.iter().map(Vec::as_slice))?;
        for rule in rules {
            user.apply(&rule, all_channels).map_err(|error| UserError::Rule(rule, error))?;
        }
        Ok(user)
    }

    /// Applies one rule. `all_channels` is the channel access of a reset user or a new selector.
    pub(crate) fn apply(&mut self, rule: &[u8], all_channels: bool) -> Result<(), RuleError> {
        match rule.to_ascii_lowercase().as_slice() {
            b"" => {}
            b"on" => self.enabled = true,
            b"off" => self.enabled = false,
            b"skip-sanitize-payload" => (self.skip_sanitize, self.sanitize) = (true, false),
            b"sanitize-payload" => (self.skip_sanitize, self.sanitize) = (false, true),
            b"nopass" => (self.no_password, self.passwords) = (true, Vec::new()),
            b"resetpass" => (self.no_password, self.passwords) = (false, Vec::new()),
            b"resetroles" => self.roles.clear(),
            lower if lower.starts_with(b"role=") => self.set_roles(&rule[b"role=".len()..])?,
            b"reset" => *self = User { sanitize: true, ..User::new(all_channels) },
            _ => match rule {
                [b'>', password @ ..] => self.add_password(hash(password)),
                [b'#', digits @ ..] => self.add_password(check_hash(digits)?),
                [b'<', password @ ..] => self.remove_password(&hash(password))?,
                [b'!', digits @ ..] => self.remove_password(&check_hash(digits)?)?,
                rule => apply_to_selectors(&mut self.selectors, rule, all_channels)?,
            },
        }
        self.unrestricted = self.selectors.iter().any(Selector::allows_all);
        Ok(())
    }

    /// Replaces the user's roles by those in a comma-separated list.
    fn set_roles(&mut self, list: &[u8]) -> Result<(), RuleError> {
        let names: Vec<Vec<u8>> = list.split(|byte| *byte == b',').map(<[u8]>::to_vec).collect();
        if !is_word(list) || names.iter().any(Vec::is_empty) {
            return Err(RuleError::Syntax);
        }
        self.roles = names;
        Ok(())
    }

    /// Checks that each of the user's roles is a key of `defined`.
    pub(crate) fn check_roles<T>(&self, defined: &BTreeMap<Vec<u8>, T>) -> Result<(), UserError> {
        match self.roles.iter().find(|name| !defined.contains_key(*name)) {
            Some(name) => Err(UserError::UndefinedRole(name.clone())),
            None => Ok(()),
        }
    }

    fn add_password(&mut self, hash: String) {
        self.no_password = false;
        if !self.passwords.contains(&hash) {
            self.passwords.push(hash);
        }
    }

    fn remove_password(&mut self, hash: &str) -> Result<(), RuleError> {
        let index = self.passwords.iter().position(|known| known == hash).ok_or(RuleError::NoSuchPassword)?;
        self.passwords.remove(index);
        Ok(())
    }

    /// Can the user log in with this password?
    pub(super) fn accepts(&self, password: &[u8]) -> bool {
        let given = hash(password);
        self.enabled && (self.no_password || self.passwords.iter().any(|known| same_secret(known, &given)))
    }

    pub(crate) fn may_do_all(&self) -> bool {
        self.unrestricted
    }
}

/// Applies a rule about permissions to the selectors of a user or a role. The first is the root selector.
pub(super) fn apply_to_selectors(
    selectors: &mut Vec<Selector>,
    rule: &[u8],
    all_channels: bool,
) -> Result<(), RuleError> {
    match rule {
        [b'(', rules @ .., b')'] => {
            let mut selector = Selector::new(all_channels);
            for rule in rules.split(u8::is_ascii_whitespace).filter(|rule| !rule.is_empty()) {
                selector.apply(rule)?;
            }
            selectors.push(selector);
        }
        rule if rule.eq_ignore_ascii_case(b"clearselectors") => selectors.truncate(1),
        rule => selectors[0].apply(rule)?,
    }
    Ok(())
}

/// Groups words into rules. A selector in parentheses may span several words.
///
/// # Errors
/// A parenthesis that is not closed.
pub(crate) fn rules_of<'a>(words: impl Iterator<Item = &'a [u8]>) -> Result<Vec<Vec<u8>>, UserError> {
    let mut rules: Vec<Vec<u8>> = Vec::new();
    let mut open: Option<(Vec<u8>, &[u8])> = None;
    for word in words {
        let mut rule = word.to_vec();
        let mut begin = word;
        if let Some((so_far, first)) = open.take() {
            rule = [&so_far, b" ".as_slice(), word].concat();
            begin = first;
        }
        match rule.first() == Some(&b'(') && rule.last() != Some(&b')') {
            true => open = Some((rule, begin)),
            false => rules.push(rule),
        }
    }
    match open {
        None => Ok(rules),
        Some((_, first)) => Err(UserError::Unclosed(first.to_vec())),
    }
}

/// Names and patterns must not contain whitespace or NUL bytes.
pub(crate) fn is_word(text: &[u8]) -> bool {
    !text.iter().any(|byte| byte.is_ascii_whitespace() || matches!(byte, 0 | 0x0b))
}

fn hash(password: &[u8]) -> String {
    Sha256::digest(password).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn check_hash(digits: &[u8]) -> Result<String, RuleError> {
    let right = digits.len() == 64 && digits.iter().all(|digit| matches!(digit, b'0'..=b'9' | b'a'..=b'f'));
    if right { Ok(String::from_utf8_lossy(digits).into_owned()) } else { Err(RuleError::Hash) }
}

/// Compares in constant time, so that timing does not reveal how many digits match.
fn same_secret(ours: &str, theirs: &str) -> bool {
    ours.len() == theirs.len() && ours.bytes().zip(theirs.bytes()).fold(0, |all, (a, b)| all | (a ^ b)) == 0
}

//! A handout: a copy of the repository for a class, in which the answers are sealed.
//!
//! A handout cannot do without the answers: scores compare a learner's run with them, and nodes run them. Compiled
//! answers would fit only one kind of machine and one compiler. So the source files stay, with their types and
//! documentation, which the book's listings show, and each body becomes a `seal::open!("…")` that a macro opens
//! while it is compiled.
//!
//! The seal prevents that somebody sees an answer by accident, in a search or through an editor's completion. It
//! does not stop anyone who wants to see it, because what the compiler can open, its user can open, too. The same
//! is true of a handout's key: it is an agreement between a teacher and a class, and `cargo workbook` keeps to it.

use std::hash::{BuildHasher, Hasher, RandomState};

use regions::seals::sum;
pub(crate) use regions::seals::{sealed, unsealed};
use serde::{Deserialize, Serialize};

use crate::repo::{self, Repo};

/// What makes a copy a handout, at its root.
pub(crate) const FILE: &str = "handout.toml";

const HEAD: &str = "\
# This copy of the workbook is a handout: the reference answers in solutions/ compile and run, but their bodies are
# sealed. Everything else is as it always is: begin with `cargo workbook start`, or with README.md.
#
# `cargo workbook solution N.M` and `diff N` open an answer when your own passes. To give up before takes the key that
# whoever made this handout may have; without the line below there is none.
";

/// What a handout says of itself.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Handout {
    /// The sum of the key, if there is one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    key: Option<String>,
}

impl Handout {
    /// None: this is the full repository.
    pub(crate) fn load(repo: &Repo) -> Result<Option<Handout>, String> {
        let path = repo.path(FILE);
        path.is_file().then(|| repo::read_toml(&path)).transpose()
    }

    /// A handout whose answers open before they are earned to whoever says this word; to nobody, if there is none.
    pub(crate) fn with_key(word: Option<&str>) -> Handout {
        Handout { key: word.map(sum) }
    }

    /// The file.
    pub(crate) fn text(&self) -> Result<String, String> {
        let body = toml::to_string(self).map_err(|error| format!("cannot write down the key: {error}"))?;
        Ok(format!("{HEAD}{body}"))
    }

    /// Whether an answer may be shown that has not been earned.
    pub(crate) fn may_give_up(&self, word: Option<&str>) -> Result<(), String> {
        let first = "This is a handout: an answer opens when your own passes";
        match (&self.key, word) {
            (None, _) => Err(format!("{first}, and not before. A hint helps: cargo workbook hint N.M")),
            (Some(_), None) => {
                Err(format!("{first}. To give up, add --key and the word that your teacher has"))
            }
            (Some(key), Some(word)) if *key == sum(word) => Ok(()),
            (Some(_), Some(_)) => Err("that is not the key of this handout".to_string()),
        }
    }
}

/// A word that nobody can know: the operating system's randomness, in letters that are easy to read out.
pub(crate) fn new_key() -> String {
    const LETTERS: &[u8] = b"bcdfghjkmnpqrstvwxz";
    let mut rest = RandomState::new().build_hasher().finish();
    let mut letters = std::iter::from_fn(|| {
        let letter = LETTERS[(rest % LETTERS.len() as u64) as usize];
        rest /= LETTERS.len() as u64;
        Some(char::from(letter))
    });
    let mut part = || letters.by_ref().take(4).collect::<String>();
    format!("{}-{}", part(), part())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn giving_up_takes_the_key_and_some_handouts_have_none() {
        let none = Handout::with_key(None);
        assert!(none.may_give_up(Some("x")).is_err_and(|complaint| complaint.contains("and not before")));
        let some = Handout::with_key(Some("open sesame"));
        assert!(some.may_give_up(None).is_err_and(|complaint| complaint.contains("--key")));
        assert!(some.may_give_up(Some("sesame")).is_err());
        assert_eq!(some.may_give_up(Some("open sesame ")), Ok(()));
        for handout in [none, some] {
            let text = handout.text().expect("it can be written");
            assert!(!text.contains("sesame"));
            assert_eq!(toml::from_str(&text), Ok(handout));
        }
    }
}

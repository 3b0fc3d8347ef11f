//! Parses the command line: libtest's arguments, several exercise IDs, and `--seed N`.

use std::ffi::OsString;

use libtest_mimic::Arguments;
use regions::region::is_id;

use crate::error::Error;

/// The parsed command line.
pub(crate) struct Request {
    pub(crate) arguments: Arguments,
    /// The exercise IDs, if several are named. `arguments` can hold only one filter.
    pub(crate) ids: Vec<String>,
    pub(crate) seed: Option<u64>,
}

impl Request {
    /// Whether exercises are selected by their IDs.
    pub(crate) fn names_exercises(&self) -> bool {
        !self.ids.is_empty() || self.arguments.filter.as_deref().is_some_and(is_id)
    }

    /// Whether unstarted extras fail instead of being ignored. They do if the user has asked for them
    /// explicitly.
    pub(crate) fn demands_extras(&self) -> bool {
        let arguments = &self.arguments;
        arguments.include_ignored || arguments.ignored || arguments.filter.is_some() || !self.ids.is_empty()
    }
}

/// Removes `--seed N` or `--seed=N` from the arguments, and returns the rest for libtest.
pub(crate) fn take_seed(
    arguments: impl IntoIterator<Item = OsString>,
) -> Result<(Vec<OsString>, Option<u64>), Error> {
    let mut rest = Vec::new();
    let mut seed = None;
    let mut arguments = arguments.into_iter();
    while let Some(argument) = arguments.next() {
        let text = argument.to_string_lossy();
        if text == "--seed" {
            let value = arguments.next().ok_or(Error::Seed(None))?;
            seed = Some(parse_seed(&value.to_string_lossy())?);
        } else if let Some(value) = text.strip_prefix("--seed=") {
            seed = Some(parse_seed(value)?);
        } else if text == "--no-capture" {
            // Translate libtest's newer spelling of this flag, which libtest-mimic does not know.
            rest.push("--nocapture".into());
        } else {
            rest.push(argument);
        }
    }
    Ok((rest, seed))
}

fn parse_seed(text: &str) -> Result<u64, Error> {
    text.parse().map_err(|_| Error::Seed(Some(text.into())))
}

/// Removes and returns the exercise IDs if there are several, as in `5.1 5.2 5.4`.
pub(crate) fn take_ids(arguments: &mut Vec<OsString>) -> Vec<String> {
    let is_filter = |at: &usize| arguments[*at].to_str().is_some_and(is_id) && arguments[at - 1] != "--skip";
    let indexes: Vec<usize> = (1..arguments.len()).filter(is_filter).collect();
    if indexes.len() < 2 {
        return Vec::new();
    }
    indexes.into_iter().rev().map(|at| arguments.remove(at).to_string_lossy().into_owned()).collect()
}

/// The indexes of the exercises that the arguments select.
///
/// A filter that is an exercise's ID selects only that exercise (`1.1` is not `1.10`). Any other filter is a
/// case-insensitive search in the ID and title.
pub(crate) fn select(arguments: &Arguments, ids: &[String], exercises: &[(String, String)]) -> Vec<usize> {
    if arguments.bench {
        return Vec::new();
    }
    let names_one = |filter: &str| exercises.iter().any(|(id, _)| id == filter);
    let matches = |filter: &str, (id, title): &(String, String)| {
        if arguments.exact || names_one(filter) {
            return id == filter;
        }
        format!("{id} {title}").to_lowercase().contains(&filter.to_lowercase())
    };
    let filters: Vec<&String> = arguments.filter.iter().chain(ids).collect();
    let wanted = |exercise: &(String, String)| {
        (filters.is_empty() || filters.iter().any(|filter| matches(filter, exercise)))
            && !arguments.skip.iter().any(|filter| matches(filter, exercise))
    };
    (0..exercises.len()).filter(|&index| wanted(&exercises[index])).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_seed_option_is_accepted_at_any_position() {
        let parse = |line: &str| take_seed(line.split_whitespace().map(OsString::from));
        assert_eq!(parse("score 1.2 --seed 7").unwrap(), (vec!["score".into(), "1.2".into()], Some(7)));
        assert_eq!(parse("score --seed=0 --list").unwrap(), (vec!["score".into(), "--list".into()], Some(0)));
        assert_eq!(parse("score").unwrap(), (vec!["score".into()], None));
        assert!(matches!(parse("score --seed"), Err(Error::Seed(None))));
        assert!(matches!(parse("score --seed x"), Err(Error::Seed(Some(text))) if text == "x"));
    }

    fn selected(line: &str) -> Vec<usize> {
        let mut words = ["score"].into_iter().chain(line.split_whitespace()).map(OsString::from).collect();
        let ids = take_ids(&mut words);
        let exercises = [("1.1", "Six steps"), ("1.2", "The answer"), ("1.10", "Steps back")];
        let exercises = exercises.map(|(id, title)| (id.to_string(), title.to_string()));
        select(&Arguments::from_iter(words), &ids, &exercises)
    }

    #[test]
    fn filters_match_an_exact_id_or_part_of_a_title() {
        assert_eq!(selected(""), [0, 1, 2]);
        assert_eq!(selected("1.1"), [0]);
        assert_eq!(selected("1.2 --nocapture 1.1"), [0, 1]);
        assert_eq!(selected("1.1 1.2 back --skip 1.2"), [0, 2]);
        assert_eq!(selected("steps"), [0, 2]);
        assert_eq!(selected("steps --skip 1.10"), [0]);
        assert_eq!(selected("--exact 1.10"), [2]);
        assert!(selected("--exact steps").is_empty());
    }
}

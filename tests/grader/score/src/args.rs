//! Parses the command line: libtest's arguments, `--seed N` and `--in-process`.

use std::ffi::OsString;

use formats::region::is_id;
use lexopt::prelude::*;

use crate::error::Error;
use crate::source::Functions;

pub(crate) const USAGE: &str = "\
Options and filters follow `--`, as in `cargo test -p lab-5 -- 5.2 --seed 7`.
A filter is an exercise's ID, the name of one of its functions, or part of its title.

  --seed N             Replay the random scenario with this seed
  --list               List the exercises
  --skip FILTER        Leave out the exercises that match
  --exact              Match filters only against whole IDs and function names
  --ignored            Score only the extras that are not started
  --include-ignored    Score these extras, too
  --nocapture          Show what your code prints
  --in-process         Run your code in this process, for a debugger (labs/README.md)
  --test-threads N     Score this many exercises at a time
  --color WHEN         auto, always or never";

/// The parsed command line. A library that mimics libtest would add clap to the first build of each learner.
#[derive(Default)]
pub(crate) struct Arguments {
    pub(crate) filters: Vec<String>,
    pub(crate) skip: Vec<String>,
    pub(crate) seed: Option<u64>,
    pub(crate) test_threads: Option<usize>,
    /// Whether to use colours; `None` leaves it to the terminal.
    pub(crate) color: Option<bool>,
    pub(crate) exact: bool,
    pub(crate) ignored: bool,
    pub(crate) include_ignored: bool,
    pub(crate) nocapture: bool,
    /// Run the answers in this process, where a debugger can stop them.
    pub(crate) in_process: bool,
    pub(crate) terse: bool,
    pub(crate) bench: bool,
    pub(crate) list: bool,
    pub(crate) help: bool,
}

impl Arguments {
    /// Parses the arguments after the program's name.
    pub(crate) fn parse(arguments: impl IntoIterator<Item = OsString>) -> Result<Arguments, Error> {
        let mut parsed = Arguments::default();
        let mut parser = lexopt::Parser::from_args(arguments);
        while let Some(argument) = parser.next()? {
            match argument {
                Value(filter) => parsed.filters.push(filter.string()?),
                Long("skip") => parsed.skip.push(parser.value()?.string()?),
                Long("seed") => {
                    let text = parser.value().map_err(|_| Error::Seed(None))?.string()?;
                    parsed.seed = Some(text.parse().map_err(|_| Error::Seed(Some(text)))?);
                }
                Long("test-threads") => parsed.test_threads = Some(parser.value()?.parse()?),
                Long("color") => parsed.color = parser.value()?.parse_with(parse_color)?,
                Long("format") => parsed.terse = parser.value()? == "terse",
                Long("exact") => parsed.exact = true,
                Long("ignored") => parsed.ignored = true,
                Long("include-ignored") => parsed.include_ignored = true,
                Long("nocapture" | "no-capture" | "show-output") => parsed.nocapture = true,
                Long("in-process") => parsed.in_process = true,
                Long("bench") => parsed.bench = true,
                Long("list") => parsed.list = true,
                Long("help") | Short('h') => parsed.help = true,
                // Cargo and editors pass these to every test program.
                Long("test" | "quiet") | Short('q') => {}
                Long("logfile") | Short('Z') => drop(parser.value()?),
                _ => return Err(argument.unexpected().into()),
            }
        }
        Ok(parsed)
    }

    /// The filters that are exercise IDs.
    pub(crate) fn ids(&self) -> impl Iterator<Item = &String> {
        self.filters.iter().filter(|filter| is_id(filter))
    }

    /// Whether unstarted extras fail instead of being ignored. They do if the user has asked for them
    /// explicitly.
    pub(crate) fn demands_extras(&self) -> bool {
        self.include_ignored || self.ignored || !self.filters.is_empty()
    }
}

fn parse_color(text: &str) -> Result<Option<bool>, &'static str> {
    match text {
        "auto" => Ok(None),
        "always" | "never" => Ok(Some(text == "always")),
        _ => Err("--color is auto, always or never"),
    }
}

/// The names by which a filter can select an exercise.
pub(crate) struct Names {
    pub(crate) id: String,
    pub(crate) title: String,
    pub(crate) functions: Functions,
}

/// How a filter matches an exercise, from the best match to the worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Match {
    Id,
    Function,
    PartOfTitle,
    PartOfFunction,
}

impl Names {
    fn find(&self, filter: &str) -> Option<Match> {
        let Names { id, title, functions: Functions { outer, inner } } = self;
        // A function may be named by its path, as in `Backlog::trim`.
        let function = filter.rsplit("::").next().filter(|name| !name.is_empty()).unwrap_or(filter);
        if id == filter {
            Some(Match::Id)
        } else if outer.iter().any(|name| name == function) {
            Some(Match::Function)
        } else if format!("{id} {title}").to_lowercase().contains(&filter.to_lowercase()) {
            Some(Match::PartOfTitle)
        } else {
            outer.iter().chain(inner).any(|name| name.contains(function)).then_some(Match::PartOfFunction)
        }
    }
}

/// The indexes of the exercises that match a filter best. So `1.1` does not select 1.10, and `step` does not
/// select `wait_step` if there is also a function `step`.
pub(crate) fn matching(filter: &str, exact: bool, exercises: &[Names]) -> Vec<usize> {
    let best = exercises.iter().filter_map(|names| names.find(filter)).min();
    let best = best.filter(|best| !exact || *best <= Match::Function);
    (0..exercises.len()).filter(|&index| best.is_some() && exercises[index].find(filter) == best).collect()
}

/// The indexes of the exercises that the arguments select.
pub(crate) fn select(arguments: &Arguments, exercises: &[Names]) -> Vec<usize> {
    if arguments.bench {
        return Vec::new();
    }
    let all = |filters: &[String]| {
        Vec::from_iter(filters.iter().flat_map(|filter| matching(filter, arguments.exact, exercises)))
    };
    let (wanted, skipped) = (all(&arguments.filters), all(&arguments.skip));
    let is_wanted = |index: &usize| arguments.filters.is_empty() || wanted.contains(index);
    (0..exercises.len()).filter(|index| is_wanted(index) && !skipped.contains(index)).collect()
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use super::*;

    fn parse(line: &str) -> Result<Arguments, Error> {
        Arguments::parse(line.split_whitespace().map(OsString::from))
    }

    #[test]
    fn options_are_accepted_at_any_position_and_checked() {
        assert_eq!(parse("1.2 --seed 7").unwrap().seed, Some(7));
        assert_eq!(parse("--seed=0 -Z unstable-options --list").unwrap().seed, Some(0));
        assert_matches!(parse("--seed").err(), Some(Error::Seed(None)));
        assert_matches!(parse("--seed x").err(), Some(Error::Seed(Some(text))) if text == "x");
        for line in ["--sead 7", "--color red", "--skip", "--test-threads many"] {
            assert_matches!(parse(line).err(), Some(Error::Usage(_)), "{line}");
        }
    }

    fn selected(line: &str) -> Vec<usize> {
        let exercises = [
            ("1.1", "Six steps", "wait"),
            ("1.2", "The answer", "step"),
            ("1.10", "Steps back", "wait_step"),
        ];
        let exercises = exercises.map(|(id, title, function)| Names {
            id: id.into(),
            title: title.into(),
            functions: Functions { outer: vec![function.into()], inner: Vec::new() },
        });
        select(&parse(line).unwrap(), &exercises)
    }

    #[test]
    fn a_whole_function_name_selects_only_its_exercise() {
        assert_eq!(selected("step"), [1]);
        assert_eq!(selected("Handshake::step"), [1]);
        assert_eq!(selected("--exact wait_step"), [2]);
        assert_eq!(selected("--skip wait"), [1, 2]);
        assert_eq!(selected("wai"), [0, 2]);
        assert!(selected("tests::").is_empty());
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

//! Valkey's rules for databases: `alldbs`, `resetdbs` and `db=0,1`.

use std::collections::BTreeSet;

use core_types::Args;
use keyspace::CommandSpec;

use super::selector::RuleError;
use crate::table::has_category;

/// The databases that a selector may access.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Databases {
    All,
    Only(BTreeSet<usize>),
}

impl Databases {
    /// Parses the list after `db=`.
    pub(super) fn parse(list: &[u8]) -> Result<Databases, RuleError> {
        let numbers: Option<BTreeSet<usize>> = list.split(|byte| *byte == b',').map(parse_number).collect();
        numbers.map(Databases::Only).ok_or(RuleError::Syntax)
    }

    /// The rule that describes these databases. `All` has none, because Redis could not read it.
    pub(super) fn rule(&self) -> Option<String> {
        let Databases::Only(allowed) = self else { return None };
        let numbers: Vec<String> = allowed.iter().map(usize::to_string).collect();
        Some(if numbers.is_empty() { "resetdbs".into() } else { format!("db={}", numbers.join(",")) })
    }

    /// Does the command stay within these databases, if the client has selected the database `selected`?
    pub(super) fn allow(&self, spec: &CommandSpec, args: Args<'_>, selected: usize) -> bool {
        let Databases::Only(allowed) = self else { return true };
        let allows_selected = allowed.contains(&selected);
        let allows_argument = |index: usize| {
            args.get(index).and_then(parse_number).is_some_and(|number| allowed.contains(&number))
        };
        match spec.name {
            "flushall" => false,
            "select" => allows_argument(1),
            "swapdb" => allows_argument(1) && allows_argument(2),
            "move" => allows_selected && allows_argument(2),
            "copy" => {
                let mut options = (3..args.len()).filter(|index| args.is(*index, "db"));
                allows_selected && options.all(|index| allows_argument(index + 1))
            }
            _ => allows_selected || !uses_data(spec, args),
        }
    }
}

fn uses_data(spec: &CommandSpec, args: Args<'_>) -> bool {
    // The "keys" of a Pub/Sub command are shard channels.
    let has_keys = spec.group != "pubsub" && spec.key_places(args).next().is_some();
    has_keys || ["keyspace", "read", "write"].iter().any(|category| has_category(spec, category))
}

fn parse_number(digits: &[u8]) -> Option<usize> {
    std::str::from_utf8(digits).ok()?.parse().ok()
}

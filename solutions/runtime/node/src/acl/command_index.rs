//! Every command that an ACL rule can name, with its categories.

use std::sync::OnceLock;

use crate::table::{self, CATEGORIES};

/// One command or subcommand.
pub(super) struct Entry {
    pub(super) name: &'static str,
    /// A bit for each category.
    categories: u32,
}

/// All commands. The supported ones come first, in the order of [`table::specs`].
pub(super) fn all() -> &'static [Entry] {
    static ALL: OnceLock<Vec<Entry>> = OnceLock::new();
    ALL.get_or_init(|| {
        let ours = table::specs()
            .map(|spec| Entry { name: spec.name, categories: bits(table::categories(spec).into_iter()) });
        let others =
            ABSENT.iter().map(|(name, categories)| Entry { name, categories: bits(categories.split(' ')) });
        ours.chain(others).collect()
    })
}

fn bits<'a>(categories: impl Iterator<Item = &'a str>) -> u32 {
    categories.filter_map(|name| category(name.as_bytes())).fold(0, |bits, index| bits | 1 << index)
}

/// The index of a category in [`CATEGORIES`].
pub(super) fn category(name: &[u8]) -> Option<usize> {
    CATEGORIES.iter().position(|known| known.as_bytes().eq_ignore_ascii_case(name))
}

/// The indexes of the commands in a category.
pub(super) fn members(category: usize) -> &'static [usize] {
    static MEMBERS: OnceLock<[Vec<usize>; CATEGORIES.len()]> = OnceLock::new();
    let members_of = |category: usize| -> Vec<usize> {
        let bit = 1u32 << category;
        (0..all().len()).filter(|index| all()[*index].categories & bit != 0).collect()
    };
    &MEMBERS.get_or_init(|| std::array::from_fn(members_of))[category]
}

/// The index of a command, or of a subcommand given by its full name.
pub(super) fn find(name: &[u8]) -> Option<usize> {
    all().iter().position(|entry| entry.name.as_bytes().eq_ignore_ascii_case(name))
}

/// Does Redis have a command of this name? The command need not be supported here.
pub(crate) fn is_command(name: &[u8]) -> bool {
    !name.contains(&b'|') && find(name).is_some()
}

/// The indexes of this command's subcommands, which directly follow it.
pub(super) fn subcommands(index: usize) -> impl Iterator<Item = usize> {
    let family = all()[index].name;
    let belongs =
        move |entry: &Entry| entry.name.strip_prefix(family).is_some_and(|rest| rest.starts_with('|'));
    (index + 1..all().len()).take_while(move |index| belongs(&all()[*index]))
}

/// Commands of Redis 7.0 that we do not support. ACL rules written for Redis may name them.
const ABSENT: &[(&str, &str)] = &[
    ("bitfield", "write bitmap slow"),
    ("bitfield_ro", "read bitmap fast"),
    ("eval", "slow scripting"),
    ("eval_ro", "slow scripting"),
    ("evalsha", "slow scripting"),
    ("evalsha_ro", "slow scripting"),
    ("fcall", "slow scripting"),
    ("fcall_ro", "slow scripting"),
    ("geoadd", "write geo slow"),
    ("geodist", "read geo slow"),
    ("geohash", "read geo slow"),
    ("geopos", "read geo slow"),
    ("georadius", "write geo slow"),
    ("georadius_ro", "read geo slow"),
    ("georadiusbymember", "write geo slow"),
    ("georadiusbymember_ro", "read geo slow"),
    ("geosearch", "read geo slow"),
    ("geosearchstore", "write geo slow"),
    ("pfadd", "write hyperloglog fast"),
    ("pfcount", "read hyperloglog slow"),
    ("pfdebug", "write hyperloglog admin slow dangerous"),
    ("pfmerge", "write hyperloglog slow"),
    ("pfselftest", "hyperloglog admin slow dangerous"),
    ("xack", "write stream fast"),
    ("xadd", "write stream fast"),
    ("xautoclaim", "write stream fast"),
    ("xclaim", "write stream fast"),
    ("xdel", "write stream fast"),
    ("xgroup", "slow"),
    ("xgroup|create", "write stream slow"),
    ("xgroup|createconsumer", "write stream slow"),
    ("xgroup|delconsumer", "write stream slow"),
    ("xgroup|destroy", "write stream slow"),
    ("xgroup|help", "stream slow"),
    ("xgroup|setid", "write stream slow"),
    ("xinfo", "slow"),
    ("xinfo|consumers", "read stream slow"),
    ("xinfo|groups", "read stream slow"),
    ("xinfo|help", "stream slow"),
    ("xinfo|stream", "read stream slow"),
    ("xlen", "read stream fast"),
    ("xpending", "read stream slow"),
    ("xrange", "read stream slow"),
    ("xread", "read stream slow blocking"),
    ("xreadgroup", "write stream slow blocking"),
    ("xrevrange", "read stream slow"),
    ("xsetid", "write stream fast"),
    ("xtrim", "write stream slow"),
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_command_is_listed_twice() {
        let mut seen = std::collections::BTreeSet::new();
        for entry in all() {
            assert!(
                seen.insert(entry.name),
                "{}: a command that we have now still counts as absent",
                entry.name
            );
        }
    }

    #[test]
    fn catalogue_indexes_match_the_command_table() {
        for name in ["get", "client|kill", "sentinel|masters", "zunionstore"] {
            let call = table::Names::default().lookup_full(name.as_bytes()).expect(name);
            assert_eq!(find(name.as_bytes()), Some(call.index));
        }
    }
}

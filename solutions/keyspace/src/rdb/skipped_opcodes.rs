//! The parts of an RDB file that are skipped: size hints, pre-release functions and module data.

use super::RdbErrorKind;
use super::input::Input;

/// Module metadata for the next key.
#[derive(Default)]
pub(super) struct Meta {
    /// The number of metadata classes left to read.
    pub(super) left: u64,
    /// True if the metadata is mandatory: a server without its module must not skip it.
    pub(super) needed: bool,
}

impl Meta {
    /// Starts the next class, whose `description` holds its flags.
    pub(super) fn begin_class(&mut self, description: u32) {
        self.left -= 1;
        self.needed |= description & MAY_BE_IGNORED == 0;
    }
}

/// An item to skip.
#[derive(Clone, Copy)]
pub(super) enum Part {
    Length,
    Four,
    Eight,
    String,
    /// A flag, encoded as a length: whether a description string precedes the code.
    HasDescription,
}

/// A database's key count and expiry count. These are allocation hints, which our tables do not need.
pub(super) const SIZES: &[Part] = &[Part::Length, Part::Length];
/// A slot number, and the slot's number of keys and of expiries.
pub(super) const SLOT_INFO: &[Part] = &[Part::Length, Part::Length, Part::Length];
/// A function in the pre-release format of Redis 7.0: name, engine, optional description, code.
pub(super) const FUNCTION_PRE_GA: &[Part] = &[Part::String, Part::String, Part::HasDescription];
pub(super) const DESCRIBED: &[Part] = &[Part::String, Part::String];
pub(super) const NOT_DESCRIBED: &[Part] = &[Part::String];

/// The flag that lets a server without the module skip a metadata class (`KEY_META_FLAG_ALLOW_IGNORE`).
const MAY_BE_IGNORED: u32 = 1;

/// Module data is a sequence of items, each prefixed with its type, so it can be skipped without the module.
/// The first item specifies when to load the data. Type 0 ends the sequence.
pub(super) fn of_module(code: u64) -> Result<Part, RdbErrorKind> {
    Ok(match code {
        1 | 2 => Part::Length,
        3 => Part::Four,
        4 => Part::Eight,
        5 => Part::String,
        _ => return Err(RdbErrorKind::ModuleItem(code)),
    })
}

/// Skips one part. Returns the value of a length, 0 for any other part, or `None` if more bytes are needed.
pub(super) fn skip(input: &mut Input, part: Part) -> Result<Option<u64>, RdbErrorKind> {
    Ok(match part {
        Part::Length | Part::HasDescription => input.length()?,
        Part::Four => input.bytes::<4>().map(|_| 0),
        Part::Eight => input.bytes::<8>().map(|_| 0),
        Part::String => input.string()?.map(|_| 0),
    })
}

//! Why a member is called, as far as the search can tell without reading a message or a disk.

use std::fmt::{self, Debug, Write};

use design::Call;

/// Calls of different kinds run different code, even if their effects look alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum CallKind {
    StartWithoutDisk,
    StartWithDisk,
    Message,
    Alarm,
    /// A request, with a hash of its variant's name.
    Request(u64),
}

impl CallKind {
    pub(crate) fn of<R: Debug>(call: &Call<'_, R>) -> CallKind {
        match call {
            Call::Start(None) => CallKind::StartWithoutDisk,
            Call::Start(Some(_)) => CallKind::StartWithDisk,
            Call::Message(..) => CallKind::Message,
            Call::Alarm => CallKind::Alarm,
            Call::Request(request) => CallKind::Request(hash_name(request)),
        }
    }

    pub(super) fn id(self) -> u64 {
        match self {
            CallKind::StartWithoutDisk => 1,
            CallKind::StartWithDisk => 2,
            CallKind::Message => 3,
            CallKind::Alarm => 4,
            CallKind::Request(name) => name.wrapping_add(5),
        }
    }
}

/// Hashes the name with which a value's `Debug` text begins. The hash of `mem::discriminant` may change with
/// the compiler, and the aimed storms would change with it.
fn hash_name(value: &dyn Debug) -> u64 {
    let mut hasher = NameHasher(0);
    // An error only means that the name has ended.
    let _ = write!(hasher, "{value:?}");
    hasher.0
}

/// Hashes letters, and stops the formatting at the first other character.
struct NameHasher(u64);

impl Write for NameHasher {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        for byte in text.bytes() {
            if !byte.is_ascii_alphabetic() {
                return Err(fmt::Error);
            }
            self.0 = self.0.wrapping_mul(31).wrapping_add(u64::from(byte));
        }
        Ok(())
    }
}

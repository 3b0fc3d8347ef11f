//! Creating a file that takes over from another, without destroying a third or widening permissions.

use std::fs::{File, OpenOptions};
use std::io::{self, ErrorKind};

/// Creates a file that did not exist, with the permissions of `like`. If `name` is taken, by a user's file or
/// by a node with the same process ID in another container, a random suffix is added to it.
pub(crate) fn create_temporary(name: &mut String, like: &str) -> io::Result<File> {
    let create = |name: &str| open_like(File::options().write(true).create_new(true), name, like, 0);
    match create(name) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => {
            let suffix = getrandom::u64().map_err(|error| io::Error::other(error.to_string()))?;
            *name = format!("{name}.{suffix:016x}");
            create(name)
        }
        result => result,
    }
}

/// Creates or empties a file. It gets the permissions of `like`, but its owner can always open it again.
pub(crate) fn create(name: &str, like: &str) -> io::Result<File> {
    open_like(File::options().write(true).create(true).truncate(true), name, like, 0o600)
}

/// Opens a new file, and gives it the owner, group and mode of `like`, plus the bits of `extra_mode`.
#[cfg(unix)]
fn open_like(options: &mut OpenOptions, name: &str, like: &str, extra_mode: u32) -> io::Result<File> {
    use std::fs::{self, Permissions};
    use std::os::unix::fs::{MetadataExt, OpenOptionsExt, PermissionsExt, fchown};

    let Some(old) = fs::metadata(like).ok().filter(fs::Metadata::is_file) else {
        return options.mode(0o644).open(name);
    };
    // Permissions are checked only when a file is opened, so it must be private until it has the right group.
    let file = options.mode(0o600).open(name)?;
    let mut mode = (old.mode() & 0o777) | extra_mode;
    if fchown(&file, None, Some(old.gid())).is_err() {
        // The file has another group, which gets no more than everybody else.
        mode &= 0o707 | ((mode & 0o007) << 3);
    }
    // Some file systems have no modes, and only root can give a file away.
    let _ = file.set_permissions(Permissions::from_mode(mode));
    let _ = fchown(&file, Some(old.uid()), None);
    Ok(file)
}

/// On Windows, a new file inherits the permissions of its folder.
#[cfg(not(unix))]
fn open_like(options: &mut OpenOptions, name: &str, _like: &str, _extra_mode: u32) -> io::Result<File> {
    options.open(name)
}

//! Renaming a file durably, on every platform. `ticket-driver` includes this file too, so it uses nothing
//! else of this crate.

use std::path::Path;
use std::time::Duration;
use std::{fs, io};

/// Renames a file, retrying for up to a second. Windows refuses a rename while another program, such as a
/// virus scanner, briefly has one of the files open.
pub(crate) fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    const ERROR_ACCESS_DENIED: i32 = 5;
    const ERROR_SHARING_VIOLATION: i32 = 32;
    let in_use = |error: &io::Error| {
        cfg!(windows) && matches!(error.raw_os_error(), Some(ERROR_ACCESS_DENIED | ERROR_SHARING_VIOLATION))
    };
    for _ in 0..50 {
        match fs::rename(&from, &to) {
            #[expect(clippy::disallowed_methods, reason = "the other program needs real time")]
            Err(error) if in_use(&error) => std::thread::sleep(Duration::from_millis(20)),
            outcome => return outcome,
        }
    }
    fs::rename(from, to)
}

/// Syncs the folder that contains `file`, because only then is a rename durable. Succeeds also where a folder
/// cannot be synced, as `fsyncFileDir` does in Redis's `util.c`.
#[cfg(unix)]
pub(crate) fn sync_folder_of(file: impl AsRef<Path>) -> io::Result<()> {
    let folder = file.as_ref().parent().filter(|folder| !folder.as_os_str().is_empty());
    match fs::File::open(folder.unwrap_or(Path::new(".")))?.sync_all() {
        Err(error) if matches!(error.raw_os_error(), Some(libc::EINVAL | libc::EBADF)) => Ok(()),
        result => result,
    }
}

/// Does nothing, because `File::open` cannot open a folder on Windows.
#[cfg(not(unix))]
pub(crate) fn sync_folder_of(_file: impl AsRef<Path>) -> io::Result<()> {
    Ok(())
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_folder_that_cannot_be_synced_does_not_fail_a_save() {
        let folder = fs::File::open("/proc").unwrap();
        assert_eq!(folder.sync_all().unwrap_err().raw_os_error(), Some(libc::EINVAL));
        sync_folder_of("/proc/version").unwrap();
    }
}

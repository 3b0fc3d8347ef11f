//! The system's open file limit, which also limits the number of clients.

use crate::log::Log;

/// File descriptors reserved for uses other than clients (`CONFIG_MIN_RESERVED_FDS` in Redis's `server.h`).
#[cfg(unix)]
const RESERVED: u64 = 32;

/// Raises the open file limit for `clients` clients and `others` other sockets. Returns how many clients fit,
/// or `None` for zero. If fewer fit than requested, logs the reason with the role character `mark`.
#[cfg(unix)]
pub(crate) fn allowed_clients(clients: usize, others: usize, log: &Log, mark: char) -> Option<usize> {
    use core_types::LogLevel;
    use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

    let reserved = RESERVED + others as u64;
    let wanted = clients as u64 + reserved;
    let limit = getrlimit(Resource::Nofile);
    // `None` means unlimited.
    let Some(current) = limit.current.filter(|current| *current < wanted) else { return Some(clients) };
    // Only a privileged process can raise the hard limit. Others raise the soft limit up to the hard one.
    let asked = Rlimit { current: Some(wanted), maximum: limit.maximum.map(|hard| hard.max(wanted)) };
    let Err(why) = setrlimit(Resource::Nofile, asked) else { return Some(clients) };
    let hard = limit.maximum.unwrap_or(wanted).min(wanted);
    let raised = Rlimit { current: Some(hard), maximum: limit.maximum };
    let now = if setrlimit(Resource::Nofile, raised).is_ok() { hard } else { current };
    let warn = |text: String| log.line(mark, LogLevel::Warning, &text);
    if now <= reserved {
        warn(format!(
            "Your current 'ulimit -n' of {now} is not enough for the server to start. Please increase your open file limit \
             to at least {wanted}. Exiting."
        ));
        return None;
    }
    let allowed = (now - reserved) as usize;
    let why = crate::reason(&why.into());
    warn(format!("You requested maxclients of {clients} requiring at least {wanted} max file descriptors."));
    warn(format!("Server can't set maximum open files to {wanted} because of OS error: {why}."));
    warn(format!(
        "Current maximum open files is {now}. maxclients has been reduced to {allowed} to compensate for low ulimit. If you \
         need higher maxclients increase 'ulimit -n'."
    ));
    Some(allowed)
}

/// On other platforms, sockets do not count as open files.
#[cfg(not(unix))]
pub(crate) fn allowed_clients(clients: usize, _others: usize, _log: &Log, _mark: char) -> Option<usize> {
    Some(clients)
}

//! Daemonizing, and notifying systemd.

use node::config::Config;

/// Forks into the background if `daemonize` is set and there is no supervisor. The parent exits here, and the
/// child detaches from the terminal. Call this only while the process has a single thread.
#[cfg(unix)]
pub(crate) fn daemonize(config: &Config) -> std::io::Result<bool> {
    if !config.daemonize || supervisor(config).is_some() {
        return Ok(false);
    }
    #[expect(unsafe_code, reason = "a process can be divided in no other way")]
    // SAFETY: there is no other thread yet, so the child inherits no held locks.
    let child = unsafe { libc::fork() };
    match child {
        -1 => return Err(std::io::Error::last_os_error()),
        0 => {}
        _ => std::process::exit(0),
    }
    // `setsid` fails only for a process group leader, and a new child is not one.
    let _ = rustix::process::setsid();
    let null = std::fs::File::options().read(true).write(true).open("/dev/null")?;
    rustix::stdio::dup2_stdin(&null)?;
    rustix::stdio::dup2_stdout(&null)?;
    rustix::stdio::dup2_stderr(&null)?;
    Ok(true)
}

#[cfg(not(unix))]
pub(crate) fn daemonize(config: &Config) -> std::io::Result<bool> {
    match config.daemonize {
        true => Err(std::io::Error::other("'daemonize yes' is not supported on this platform")),
        false => Ok(false),
    }
}

/// The path of systemd's notification socket, if the process is supervised.
#[cfg(unix)]
fn supervisor(config: &Config) -> Option<std::ffi::OsString> {
    use node::config::Supervised;

    let wanted = matches!(config.supervised, Supervised::Systemd | Supervised::Auto);
    std::env::var_os("NOTIFY_SOCKET").filter(|_| wanted)
}

/// Sends a state such as `READY=1` or `STOPPING=1` to systemd. Does nothing without a supervisor.
#[cfg(target_os = "linux")]
pub(crate) fn notify_supervisor(config: &Config, what: &str) {
    use std::os::linux::net::SocketAddrExt;
    use std::os::unix::ffi::OsStrExt;
    use std::os::unix::net::{SocketAddr, UnixDatagram};

    let Some(path) = supervisor(config) else { return };
    let address = match path.as_bytes() {
        [b'@', name @ ..] => SocketAddr::from_abstract_name(name),
        _ => SocketAddr::from_pathname(&path),
    };
    // Ignore errors: the supervisor may not be listening.
    let _ = address.and_then(|address| UnixDatagram::unbound()?.send_to_addr(what.as_bytes(), &address));
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn notify_supervisor(_config: &Config, _what: &str) {}

//! A process in the background, and whoever watches over it.

use node::config::Config;

/// Goes on in the background, if that is configured and nobody watches over the process: as a child, without the terminal.
/// The process that was started ends here. Only for a process with one thread.
#[cfg(unix)]
pub(crate) fn go_to_background(config: &Config) -> std::io::Result<bool> {
    if !config.daemonize || supervisor(config).is_some() {
        return Ok(false);
    }
    #[expect(unsafe_code, reason = "a process can be divided in no other way")]
    // SAFETY: no other thread runs yet that could hold a lock in the copy.
    let child = unsafe { libc::fork() };
    match child {
        -1 => return Err(std::io::Error::last_os_error()),
        0 => {}
        _ => std::process::exit(0),
    }
    // It can only fail for the leader of a group, which a new child is not.
    let _ = rustix::process::setsid();
    let nowhere = std::fs::File::options().read(true).write(true).open("/dev/null")?;
    rustix::stdio::dup2_stdin(&nowhere)?;
    rustix::stdio::dup2_stdout(&nowhere)?;
    rustix::stdio::dup2_stderr(&nowhere)?;
    Ok(true)
}

#[cfg(not(unix))]
pub(crate) fn go_to_background(config: &Config) -> std::io::Result<bool> {
    match config.daemonize {
        true => Err(std::io::Error::other("there is no background here: leave 'daemonize' at 'no'")),
        false => Ok(false),
    }
}

/// The socket by which systemd wants to hear of us.
#[cfg(unix)]
fn supervisor(config: &Config) -> Option<std::ffi::OsString> {
    use node::config::Supervised;

    let wanted = matches!(config.supervised, Supervised::Systemd | Supervised::Auto);
    std::env::var_os("NOTIFY_SOCKET").filter(|_| wanted)
}

/// Tells systemd what we do: `READY=1`, `STOPPING=1`. Nobody is told if nobody has asked.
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
    // Who does not listen has no use for it.
    let _ = address.and_then(|address| UnixDatagram::unbound()?.send_to_addr(what.as_bytes(), &address));
}

#[cfg(not(target_os = "linux"))]
pub(crate) fn notify_supervisor(_config: &Config, _what: &str) {}

//! Opens the listening sockets, with Redis's `bind` rules and error messages.

use std::io;
use std::net::{SocketAddr, TcpListener, ToSocketAddrs};
#[cfg(unix)]
use std::os::unix::net::UnixListener;

use core_types::LogLevel;
use node::config::Config;
use socket2::{Domain, Socket, Type};

use crate::log::Log;
use crate::reason;

/// The sockets opened at startup.
pub(crate) struct Opened {
    pub(crate) clients: Vec<TcpListener>,
    /// The listeners of the cluster bus.
    pub(crate) nodes: Vec<TcpListener>,
    #[cfg(unix)]
    pub(crate) unix: Option<(UnixListener, String)>,
}

/// Opens all configured listeners. On failure, logs the reason and returns `None`.
pub(crate) fn open_all(config: &Config, log: &Log) -> Option<Opened> {
    let warn = |text: &str| log.line('M', LogLevel::Warning, text);
    let clients = listen_for_clients(config, log)?;
    #[cfg(unix)]
    let unix = match config.unixsocket.as_str() {
        "" => None,
        path => match listen_at(path, config) {
            Ok(listener) => Some((listener, path.to_owned())),
            Err(error) => {
                let (why, path) = (reason(&error.source), crate::files::full_path(path));
                warn(&format!("Failed opening Unix socket: {}{why} (file {path})", error.step));
                return None;
            }
        },
    };
    let at_path = cfg_select! {
        unix => unix.is_some(),
        _ => false,
    };
    if clients.is_empty() && !at_path {
        warn("Configured to not listen anywhere, exiting.");
        return None;
    }
    let nodes = listen_for_nodes(config, log)?;
    Some(Opened {
        clients,
        nodes,
        #[cfg(unix)]
        unix,
    })
}

/// Opens a listener for each address of `bind`.
pub(crate) fn listen_for_clients(config: &Config, log: &Log) -> Option<Vec<TcpListener>> {
    if config.port == 0 { Some(Vec::new()) } else { listen_on(config, config.port, "TCP", log) }
}

/// Listens on a Unix socket, replacing one left by an earlier run.
#[cfg(unix)]
fn listen_at(path: &str, config: &Config) -> Result<UnixListener, ListenError> {
    use std::os::unix::fs::PermissionsExt;

    let at = |step| move |source| ListenError { step, source };
    let _ = std::fs::remove_file(path);
    let socket = Socket::new(Domain::UNIX, Type::STREAM, None).map_err(at("socket: "))?;
    socket.bind(&socket2::SockAddr::unix(path).map_err(at("bind: "))?).map_err(at("bind: "))?;
    if config.unixsocketperm != 0 {
        // As in Redis, a failure is not fatal.
        let _ = std::fs::set_permissions(path, std::fs::Permissions::from_mode(config.unixsocketperm));
    }
    socket.listen(config.tcp_backlog.min(i32::MAX as u32) as i32).map_err(at("listen: "))?;
    socket.set_nonblocking(true).map_err(at("fcntl: "))?;
    Ok(socket.into())
}

/// Opens the cluster bus port. The list is empty unless cluster mode is enabled.
fn listen_for_nodes(config: &Config, log: &Log) -> Option<Vec<TcpListener>> {
    if !config.cluster_enabled {
        return Some(Vec::new());
    }
    let warn = |text: &str| log.line('M', LogLevel::Warning, text);
    let port = match config.cluster_port {
        0 => config.port.checked_add(BUS_PORT_OFFSET),
        port => Some(port),
    };
    let Some(port) = port else {
        warn(
            "Redis port number too high for cluster mode. The port of the cluster bus is 10,000 higher than the port \
             for clients, which must be 55535 or less.",
        );
        return None;
    };
    if config.bind.is_empty() {
        warn("No bind address is configured, but it is required for the Cluster bus.");
        return None;
    }
    listen_on(config, port, "cluster", log)
}

/// The bus port's offset from the client port (`CLUSTER_PORT_INCR` in Redis's `cluster.h`).
const BUS_PORT_OFFSET: u16 = 10_000;

fn listen_on(config: &Config, port: u16, what: &str, log: &Log) -> Option<Vec<TcpListener>> {
    let mut listeners = Vec::new();
    for address in &config.bind {
        let (address, optional) = match address.strip_prefix('-') {
            Some(address) => (address, true),
            None => (address.as_str(), false),
        };
        match listen(address, port, config) {
            Ok(listener) => listeners.push(listener),
            Err(error) => {
                // Silently skip an optional address that this machine lacks.
                if optional && may_be_missing(&error.source) {
                    continue;
                }
                let (step, why) = (error.step, reason(&error.source));
                let text = format!(
                    "Warning: Could not create server TCP listening socket {address}:{port}: {step}{why}"
                );
                log.line('M', LogLevel::Warning, &text);
                let text = format!("Failed listening on port {port} ({what}), aborting.");
                log.line('M', LogLevel::Warning, &text);
                return None;
            }
        }
    }
    Some(listeners)
}

struct ListenError {
    /// The call that failed, as Redis names it: `bind: `, or empty for the resolver.
    step: &'static str,
    source: io::Error,
}

fn listen(host: &str, port: u16, config: &Config) -> Result<TcpListener, ListenError> {
    let at = |step| move |source| ListenError { step, source };
    let address = resolve(host, port).map_err(at(""))?;
    let socket = Socket::new(Domain::for_address(address), Type::STREAM, None).map_err(at("socket: "))?;
    if address.is_ipv6() {
        socket.set_only_v6(true).map_err(at("setsockopt: "))?;
    }
    // Unix only: on Windows, `SO_REUSEADDR` would let two servers share one port.
    #[cfg(unix)]
    socket.set_reuse_address(true).map_err(at("setsockopt SO_REUSEADDR: "))?;
    socket.bind(&address.into()).map_err(at("bind: "))?;
    socket.listen(config.tcp_backlog.min(i32::MAX as u32) as i32).map_err(at("listen: "))?;
    socket.set_nonblocking(true).map_err(at("fcntl: "))?;
    Ok(socket.into())
}

fn resolve(host: &str, port: u16) -> io::Result<SocketAddr> {
    let host = match host {
        "*" => "0.0.0.0",
        "::*" => "::",
        host => host,
    };
    let found = (host, port).to_socket_addrs()?.next();
    found.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "Name or service not known"))
}

fn may_be_missing(error: &io::Error) -> bool {
    // `Unsupported` means that the machine has no IPv6.
    matches!(error.kind(), io::ErrorKind::AddrNotAvailable | io::ErrorKind::Unsupported)
        || error.raw_os_error().is_some_and(|code| NOT_SUPPORTED.contains(&code))
}

/// Error codes for an unsupported protocol, socket type or address family. As in Redis, an optional address
/// is skipped on these errors.
#[cfg(unix)]
const NOT_SUPPORTED: [i32; 5] =
    [libc::ENOPROTOOPT, libc::EPROTONOSUPPORT, libc::ESOCKTNOSUPPORT, libc::EPFNOSUPPORT, libc::EAFNOSUPPORT];
/// The Winsock codes for an unsupported protocol, socket type or address family.
#[cfg(not(unix))]
const NOT_SUPPORTED: [i32; 5] = [10042, 10043, 10044, 10046, 10047];

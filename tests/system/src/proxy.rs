use std::path::Path;
use std::process::Command;

use crate::process::Process;
use crate::{Client, free_port, programs, redis_tool};

/// The proxy implementation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ProxyKind {
    /// `ha-proxy`.
    Ours,
    /// Twemproxy; its program is called `nutcracker`.
    Twemproxy,
}

/// A proxy in front of some servers. Dropping it kills the process.
#[derive(Debug)]
pub struct Proxy(Process);

impl Proxy {
    /// Starts a proxy with one pool on a free port and waits until it answers. Both kinds read the same file;
    /// `settings` are keys and values of the pool; each server has weight 1 and its address as its name.
    ///
    /// # Panics
    /// If the proxy does not reply. The message includes its log.
    pub fn start(kind: ProxyKind, settings: &[(&str, &str)], servers: &[u16]) -> Proxy {
        Proxy::start_with(kind, settings, &addresses(servers), |command| command)
    }

    /// Like `start`, with each server given as `host:port:weight`, optionally followed by a name.
    pub fn start_weighted(kind: ProxyKind, settings: &[(&str, &str)], servers: &[String]) -> Proxy {
        Proxy::start_with(kind, settings, servers, |command| command)
    }

    /// Starts `ha-proxy` with a hard limit on open files.
    pub fn start_with_file_limit(limit: usize, servers: &[u16]) -> Proxy {
        Proxy::start_with(ProxyKind::Ours, &[], &addresses(servers), |proxy| {
            let mut shell = Command::new("sh");
            shell.arg("-c").arg(format!("ulimit -n {limit}\nexec \"$0\" \"$@\""));
            shell.arg(proxy.get_program()).args(proxy.get_args());
            shell
        })
    }

    fn start_with(
        kind: ProxyKind,
        settings: &[(&str, &str)],
        servers: &[String],
        wrap: impl FnOnce(Command) -> Command,
    ) -> Proxy {
        let dir = tempfile::tempdir().expect("a temporary directory");
        let port = free_port();
        let file = dir.path().join("pools");
        std::fs::write(&file, yaml(port, settings, servers)).expect("a configuration file");
        let mut process = Process::spawn(wrap(command(kind, &file, dir.path())), port, dir);
        process.wait_for_answer().expect("the proxy starts");
        Proxy(process)
    }

    /// The proxy's port.
    pub fn port(&self) -> u16 {
        self.0.port
    }

    /// The proxy's process ID.
    pub fn pid(&self) -> u32 {
        self.0.program.child.id()
    }

    /// Opens a new connection to the proxy.
    pub fn client(&self) -> Client {
        Client::connect(self.0.port).expect("the proxy takes connections")
    }

    /// The proxy's log so far.
    pub fn log(&self) -> String {
        self.0.log()
    }
}

fn command(kind: ProxyKind, file: &Path, dir: &Path) -> Command {
    let mut command = Command::new(match kind {
        ProxyKind::Ours => programs::ours("ha-proxy"),
        ProxyKind::Twemproxy => redis_tool("nutcracker").expect("nutcracker is installed"),
    });
    if kind == ProxyKind::Twemproxy {
        command.args(["-a", "127.0.0.1", "-s", &free_port().to_string()]);
        command.arg("-o").arg(dir.join("log")).arg("-p").arg(dir.join("pid")).arg("-c");
    }
    command.arg(file);
    command
}

fn addresses(ports: &[u16]) -> Vec<String> {
    ports.iter().map(|port| format!("127.0.0.1:{port}:1")).collect()
}

fn yaml(port: u16, settings: &[(&str, &str)], servers: &[String]) -> String {
    let mut text = format!("pool:\n  listen: 127.0.0.1:{port}\n  redis: true\n");
    for (key, value) in settings {
        let quoted = if value.contains(['{', '}']) { format!("{value:?}") } else { (*value).to_owned() };
        text += &format!("  {key}: {quoted}\n");
    }
    servers.iter().fold(text + "  servers:\n", |text, server| format!("{text}   - {server}\n"))
}

//! The processes that a case runs against.

use std::fs::OpenOptions;
use std::io::Write;

use anyhow::{Context, Result, bail};
use system::{Cluster, Kind, Proxy, ProxyKind, Sentinel, Server, redis_tool};
use tempfile::{NamedTempFile, TempPath};

/// Running programs. Dropping it kills them.
#[derive(Default)]
pub(super) struct Testbed {
    proxy: Option<Proxy>,
    sentinels: Vec<Sentinel>,
    pub(super) servers: Vec<Server>,
    /// The configuration file of a `configured` server.
    config_file: Option<TempPath>,
}

impl Testbed {
    /// Starts the programs that a heading of `cases.txt` names. The words after the first are servers' flags.
    pub(super) fn start(heading: &str, kind: Kind, size: usize) -> Result<Testbed> {
        let words: Vec<&str> = heading.split(' ').collect();
        let flags = &words[1..];
        let servers = |kind, count| (0..count).map(|_| Server::start(kind, flags)).collect();
        let servers = match words[0] {
            "server" => servers(kind, 1),
            "configured" => return Testbed::with_config_file(kind, flags),
            "pair" => servers(kind, 2),
            "member" => vec![Server::start_member(kind, flags)],
            "cli" => servers(Kind::Redis, 1),
            "cli-cluster" => Cluster::masters(&[Kind::Redis; 3], flags).servers,
            "proxy" => servers(Kind::Redis, 3),
            "sentinels" => servers(Kind::Redis, size),
            other => bail!("unknown heading: {other}"),
        };
        let mut testbed = Testbed { servers, ..Testbed::default() };
        let ports: Vec<u16> = testbed.servers.iter().map(Server::port).collect();
        if words[0] == "proxy" {
            redis_tool("nutcracker").context("nutcracker is not installed")?;
            let kind = if kind == Kind::Ours { ProxyKind::Ours } else { ProxyKind::Twemproxy };
            testbed.proxy = Some(Proxy::start(kind, &[], &ports));
        } else if words[0] == "sentinels" {
            let line = |(index, port)| format!("sentinel monitor group-{index} 127.0.0.1 {port} 2\n");
            let lines: String = ports.iter().enumerate().map(line).collect();
            let lines = format!("bind 127.0.0.1\n{lines}");
            testbed.sentinels = (0..3).map(|_| Sentinel::with_lines(kind, &lines)).collect();
        }
        Ok(testbed)
    }

    fn with_config_file(kind: Kind, flags: &[&str]) -> Result<Testbed> {
        let path = NamedTempFile::new()?.into_temp_path();
        // The file must be the first argument, so the shell puts it before the flags of the harness.
        let prelude = format!("set -- '{}' \"$@\"", path.display());
        let server = Server::start_in_shell(kind, &prelude, flags);
        Ok(Testbed { servers: vec![server], config_file: Some(path), ..Testbed::default() })
    }

    /// Adds lines to the configuration file. The server reads them at its next start.
    pub(super) fn append_config(&self, lines: &str) -> Result<()> {
        let path = self.config_file.as_ref().context("only a `configured` server has a file")?;
        Ok(OpenOptions::new().append(true).open(path)?.write_all(lines.as_bytes())?)
    }

    /// The port of the program that the steps talk to.
    pub(super) fn port(&self) -> u16 {
        let front = self.proxy.as_ref().map(Proxy::port).or(self.sentinels.first().map(Sentinel::port));
        front.unwrap_or(self.servers[0].port())
    }

    /// The process ID of that program.
    pub(super) fn pid(&self) -> Result<u32> {
        Ok(match (&self.proxy, self.sentinels.first()) {
            (Some(proxy), _) => proxy.pid(),
            (_, Some(sentinel)) => sentinel.client().info("process_id").parse()?,
            _ => self.servers[0].pid(),
        })
    }

    /// The CPU time of the children that the server has reaped, in milliseconds. `/proc` rounds it to 10 ms.
    pub(super) fn children_millis(&self) -> f64 {
        if self.proxy.is_some() || !self.sentinels.is_empty() {
            return 0.0;
        }
        let info = self.servers[0].run("INFO cpu");
        let seconds = |name| system::reply::info_field(&info, name).parse().unwrap_or(0.0);
        1000.0 * (seconds("used_cpu_sys_children") + seconds("used_cpu_user_children"))
    }
}

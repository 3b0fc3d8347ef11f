use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use core_types::Frame;
use supervisor::release::Release;

use crate::process::Process;
use crate::reply::info_field;
use crate::{Client, ask, free_port, programs, timeout, wait};

/// The server implementation.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// `ha-server`.
    Ours,
    /// `redis-server`.
    Redis,
    /// A `redis-server` newer than 7.0.
    NewRedis,
    /// `valkey-server`, which also counts as newer than Redis 7.0.
    Valkey,
}

impl Kind {
    /// The path of the server program.
    ///
    /// # Panics
    /// If it is not installed. See [`redis_tool_or_skip`](crate::redis_tool_or_skip) and
    /// [`newer_or_skip`](crate::newer_or_skip).
    pub fn program(self) -> PathBuf {
        match self {
            Kind::Ours => programs::ours("ha-server"),
            Kind::Redis => programs::redis_tool("redis-server").expect("redis-server is installed"),
            Kind::NewRedis => programs::new_redis_server().expect("HA_NEW_REDIS_SERVER names it"),
            Kind::Valkey => programs::valkey_server().expect("valkey-server is installed"),
        }
    }
}

/// A server process with its own directory. Dropping it kills the process.
#[derive(Debug)]
pub struct Server {
    kind: Kind,
    flags: Vec<String>,
    /// Shell commands that run before the server is executed.
    prelude: Option<String>,
    process: Process,
}

impl Server {
    /// Starts a server on a free port and waits until it serves. `flags` override the defaults: port,
    /// directory, no persistence, no diskless sync delay, and `DEBUG` enabled.
    ///
    /// # Panics
    /// If the server does not reply. The message includes its log.
    pub fn start(kind: Kind, flags: &[&str]) -> Server {
        Server::launch(kind, None, flags).started()
    }

    /// Like `start`, through a shell that runs `prelude` first. The server ignores SIGXFSZ, so a file size
    /// limit causes a write error, as a full disk does.
    pub fn start_in_shell(kind: Kind, prelude: &str, flags: &[&str]) -> Server {
        Server::launch(kind, Some(prelude), flags).started()
    }

    /// Starts a replica of `master`, and waits until its link is up.
    pub fn start_replica(kind: Kind, master: &Server, flags: &[&str]) -> Server {
        let replica =
            Server::start(kind, &[&["--replicaof", "127.0.0.1", &master.port_text()], flags].concat());
        replica.wait_for_link();
        replica
    }

    /// Starts a server without waiting for it, through a shell if there is a `prelude`.
    pub fn launch(kind: Kind, prelude: Option<&str>, flags: &[&str]) -> Server {
        let (dir, port) = (tempfile::tempdir().expect("a temporary directory"), free_port());
        let flags: Vec<String> = flags.iter().map(|flag| (*flag).to_owned()).collect();
        let process = Process::spawn(command(kind, prelude, port, dir.path(), &flags), port, dir);
        Server { kind, flags, prelude: prelude.map(str::to_owned), process }
    }

    fn started(mut self) -> Server {
        for _ in 0..5 {
            if self.answers() {
                // A server with a password replies `NOAUTH` even while it is loading.
                self.wait_for_log("Ready to accept connections");
                return self;
            }
            // Another process may have taken the port meanwhile. Try another one.
            assert!(self.log().contains("Address already in use"), "the server does not start");
            self.process.port = free_port();
            self.relaunch();
        }
        panic!("no free port");
    }

    /// Waits until the server replies (true) or exits (false).
    fn answers(&mut self) -> bool {
        wait::find("the server's start", || {
            if self.process.wait_for_answer().is_err() {
                return Some(false);
            }
            // Check the PID, in case another server took this port first. A server that requires a password
            // does not report its PID.
            let pid = info_field(&ask(self.port(), "INFO server")?, "process_id");
            (pid.is_empty() || pid == self.pid().to_string()).then_some(true)
        })
    }

    /// The implementation.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// The server's port.
    pub fn port(&self) -> u16 {
        self.process.port
    }

    /// The server's port as a string.
    pub fn port_text(&self) -> String {
        self.port().to_string()
    }

    /// The server's process ID.
    pub fn pid(&self) -> u32 {
        self.process.program.child.id()
    }

    /// The server's working directory.
    pub fn dir(&self) -> &Path {
        self.process.dir.path()
    }

    /// Opens a new connection to the server.
    pub fn client(&self) -> Client {
        Client::connect(self.port()).expect("the server takes connections")
    }

    /// Calls [`Client::run`] on a new connection.
    pub fn run(&self, command: &str) -> Frame {
        self.client().run(command)
    }

    /// Calls [`Client::ok`] on a new connection.
    pub fn ok(&self, command: &str) {
        self.client().ok(command);
    }

    /// Calls [`Client::text`] on a new connection.
    pub fn text(&self, command: &str) -> String {
        self.client().text(command)
    }

    /// Calls [`Client::info`] on a new connection.
    pub fn info(&self, field: &str) -> String {
        self.client().info(field)
    }

    /// Sets a directive to a value that may be empty, or have spaces.
    pub fn configure(&self, name: &str, value: &str) {
        assert_eq!(self.client().call(&["CONFIG", "SET", name, value]), crate::reply::ok(), "{name}");
    }

    /// The number of keys in database 0.
    pub fn size(&self) -> i64 {
        self.client().integer("DBSIZE")
    }

    /// The server's log so far.
    pub fn log(&self) -> String {
        self.process.log()
    }

    /// Waits until the server's log contains `text`.
    pub fn wait_for_log(&self, text: &str) {
        wait::until(&format!("`{text}` in the log"), || self.log().contains(text));
    }

    /// Waits until an `INFO` field has this value. Each poll uses a new connection and may fail, because a
    /// sentinel disconnects clients when it changes a server's role.
    pub fn wait_for_info(&self, field: &str, value: &str) {
        wait::for_success(&format!("{field}:{value} at port {}", self.port()), || {
            let info = ask(self.port(), "INFO").ok_or("the server does not reply")?;
            if info_field(&info, field) == value { Ok(()) } else { Err(format!("{info:?}")) }
        });
    }

    /// Waits until the server is a replica whose link is up.
    pub fn wait_for_link(&self) {
        self.wait_for_info("master_link_status", "up");
    }

    /// Waits until the server is a replica of `master`, and the link is up.
    pub fn wait_until_it_follows(&self, master: &Server) {
        self.wait_for_info("master_port", &master.port_text());
        self.wait_for_link();
    }

    /// Waits until this replica's offset equals that of `master`, and the master's has not changed meanwhile.
    pub fn wait_for_offset_of(&self, master: &Server) {
        self.wait_for_link();
        let (mut mine, mut other) = (self.client(), master.client());
        wait::until("equal offsets", || {
            let before = other.info("master_repl_offset");
            mine.info("slave_repl_offset") == before && other.info("master_repl_offset") == before
        });
    }

    /// True while the process lives.
    pub fn is_alive(&mut self) -> bool {
        self.process.program.status().is_none()
    }

    /// Waits until the process exits.
    pub fn wait_for_exit(&mut self) -> ExitStatus {
        timeout::status_of(&mut self.process.program.child)
    }

    /// Stops the server with `SHUTDOWN` and this option.
    pub fn shut_down(&mut self, option: &str) {
        // There is no reply: the connection closes.
        ask(self.port(), &format!("SHUTDOWN {option}"));
        self.wait_for_exit();
    }

    /// Kills the server, to simulate a crash.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// True from [`kill`](Server::kill) until the server is restarted.
    pub(crate) fn was_killed(&self) -> bool {
        self.process.killed
    }

    /// Limits the size of the server's files. `None` removes the limit. See [`Server::start_in_shell`].
    #[cfg(target_os = "linux")]
    pub fn limit_files(&self, bytes: Option<u64>) {
        use rustix::process::{Pid, Resource, Rlimit, prlimit};

        let (pid, limit) =
            (Pid::from_child(&self.process.program.child), Rlimit { current: bytes, maximum: None });
        prlimit(Some(pid), Resource::Fsize, limit).expect("limits of a child can be set");
    }

    /// Writes `bytes` to the file `name` in the server's directory, and restarts the server.
    pub fn restart_with_file(&mut self, name: &str, bytes: &[u8]) {
        self.kill();
        std::fs::write(self.dir().join(name), bytes).expect("its directory takes a file");
        self.restart();
    }

    /// Restarts the server on another port, with additional flags that override the old ones.
    pub fn restart_at(&mut self, port: u16, flags: &[&str]) {
        self.process.port = port;
        self.flags.extend(flags.iter().map(|flag| (*flag).to_owned()));
        self.restart();
    }

    /// Kills the server and restarts it on the same port, with the same flags.
    pub fn restart(&mut self) {
        self.relaunch();
        assert!(self.answers(), "the server does not start again");
    }

    /// Like `restart`, with `flags` instead of the old ones. Returns false if the server exits at once.
    pub fn try_restart_with(&mut self, flags: &[&str]) -> bool {
        self.flags = flags.iter().map(|flag| (*flag).to_owned()).collect();
        self.relaunch();
        self.answers()
    }

    /// Like `restart`, without waiting for the server.
    pub fn relaunch(&mut self) {
        let command = command(self.kind, self.prelude.as_deref(), self.port(), self.dir(), &self.flags);
        self.process.respawn(command);
    }
}

fn command(kind: Kind, prelude: Option<&str>, port: u16, dir: &Path, flags: &[String]) -> Command {
    let mut command = Command::new(kind.program());
    if let Some(prelude) = prelude {
        command = Command::new("sh");
        command.arg("-c").arg(format!("trap '' XFSZ\n{prelude}\nexec \"$0\" \"$@\"")).arg(kind.program());
    }
    command.args(["--port", &port.to_string(), "--save", "", "--dir"]).arg(dir);
    command.args(["--bind", "127.0.0.1", "--repl-diskless-sync-delay", "0", "--enable-debug-command", "yes"]);
    if kind != Kind::Ours && flags.iter().any(|flag| flag == "--cluster-enabled") {
        command.args(Release::of(&kind.program()).expect("a server has a version").cluster_flags());
    }
    command.args(flags);
    command
}

use std::path::{Path, PathBuf};
use std::process::{Command, ExitStatus};

use core_types::Frame;

use crate::process::Process;
use crate::reply::info_field;
use crate::{Client, ask, bounded, free_port, programs, wait};

/// Whose server it is.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Kind {
    /// `ha-server`.
    Ours,
    /// `redis-server`.
    Redis,
    /// A `redis-server` of today, newer than the one that behaviour is settled by.
    NewRedis,
    /// `valkey-server`, which is newer, too.
    Valkey,
}

impl Kind {
    /// The path of its program.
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

/// A server process with a directory of its own. It ends when this is dropped.
#[derive(Debug)]
pub struct Server {
    kind: Kind,
    flags: Vec<String>,
    /// What a shell does before it becomes the server.
    prelude: Option<String>,
    process: Process,
}

impl Server {
    /// Starts a server on a free port and waits until it serves. Flags of ours come first (port, directory, no persistence, no
    /// delay before a snapshot, `DEBUG` allowed), so that `flags` win.
    ///
    /// # Panics
    /// If it does not answer; with its log.
    pub fn start(kind: Kind, flags: &[&str]) -> Server {
        Server::launch(kind, None, flags).started()
    }

    /// The same through a shell, which runs `prelude` first. This server ignores the signal for files that have reached their
    /// limit, and sees an error instead, as on a disk that is full.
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
                // One that wants a password does not tell a client that it is still loading.
                self.wait_for_log("Ready to accept connections");
                return self;
            }
            // A port that was free a moment ago may be taken now: then try another.
            assert!(self.log().contains("Address already in use"), "the server does not start");
            self.process.port = free_port();
            self.relaunch();
        }
        panic!("no free port");
    }

    /// True once it answers, false once it has ended.
    fn answers(&mut self) -> bool {
        wait::find("the server's start", || {
            if self.process.wait_for_answer().is_err() {
                return Some(false);
            }
            // Another server may have been faster at this port; ours then ends in a moment. One that wants a password tells no id.
            let pid = info_field(&ask(self.port(), "INFO server")?, "process_id");
            (pid.is_empty() || pid == self.pid().to_string()).then_some(true)
        })
    }

    /// Whose it is.
    pub fn kind(&self) -> Kind {
        self.kind
    }

    /// Its port.
    pub fn port(&self) -> u16 {
        self.process.port
    }

    /// Its port as a word for a command.
    pub fn port_text(&self) -> String {
        self.port().to_string()
    }

    /// Its process id.
    pub fn pid(&self) -> u32 {
        self.process.child.id()
    }

    /// Its directory.
    pub fn dir(&self) -> &Path {
        self.process.dir.path()
    }

    /// A new connection to it.
    pub fn client(&self) -> Client {
        Client::connect(self.port()).expect("the server takes connections")
    }

    /// [`Client::run`] on a connection of its own.
    pub fn run(&self, command: &str) -> Frame {
        self.client().run(command)
    }

    /// [`Client::ok`] on a connection of its own.
    pub fn ok(&self, command: &str) {
        self.client().ok(command);
    }

    /// [`Client::text`] on a connection of its own.
    pub fn text(&self, command: &str) -> String {
        self.client().text(command)
    }

    /// [`Client::info`] on a connection of its own.
    pub fn info(&self, field: &str) -> String {
        self.client().info(field)
    }

    /// Sets a directive to a value that may be empty, or have spaces.
    pub fn configure(&self, name: &str, value: &str) {
        assert_eq!(self.client().call(&["CONFIG", "SET", name, value]), crate::reply::ok(), "{name}");
    }

    /// How many keys it has in database 0.
    pub fn size(&self) -> i64 {
        self.client().integer("DBSIZE")
    }

    /// Everything it has logged so far.
    pub fn log(&self) -> String {
        self.process.log()
    }

    /// Waits until a text is in its log.
    pub fn wait_for_log(&self, text: &str) {
        wait::until(&format!("`{text}` in the log"), || self.log().contains(text));
    }

    /// Waits until a field of `INFO` has this value. A sentinel that changes a server's role sends its clients away, so each
    /// question has a connection of its own, and may go without an answer.
    pub fn wait_for_info(&self, field: &str, value: &str) {
        wait::until(&format!("{field}:{value} at port {}", self.port()), || {
            ask(self.port(), "INFO").is_some_and(|info| info_field(&info, field) == value)
        });
    }

    /// Waits until it is a replica whose link is up.
    pub fn wait_for_link(&self) {
        self.wait_for_info("master_link_status", "up");
    }

    /// Waits until it is a replica of `master`, and its link is up.
    pub fn wait_until_it_follows(&self, master: &Server) {
        self.wait_for_info("master_port", &master.port_text());
        self.wait_for_link();
    }

    /// Waits until everything that `master` has said up to now is applied here, and the other way round:
    /// until the offsets are equal and stay so while they are compared.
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
        self.process.status().is_none()
    }

    /// Waits until the process has ended by itself.
    pub fn wait_for_its_end(&mut self) -> ExitStatus {
        bounded::status_of(&mut self.process.child)
    }

    /// Ends it by `SHUTDOWN` with this option.
    pub fn shut_down(&mut self, option: &str) {
        // The answer is the end of the connection.
        ask(self.port(), &format!("SHUTDOWN {option}"));
        self.wait_for_its_end();
    }

    /// Kills it without warning, as a crash would.
    pub fn kill(&mut self) {
        self.process.kill();
    }

    /// True from [`kill`](Server::kill) until its next start.
    pub(crate) fn was_killed(&self) -> bool {
        self.process.killed
    }

    /// From now on no file of it may grow beyond so many bytes; `None`: as long as there is room. See [`Server::start_in_shell`].
    #[cfg(target_os = "linux")]
    pub fn limit_files(&self, bytes: Option<u64>) {
        use rustix::process::{Pid, Resource, Rlimit, prlimit};

        let (pid, limit) = (Pid::from_child(&self.process.child), Rlimit { current: bytes, maximum: None });
        prlimit(Some(pid), Resource::Fsize, limit).expect("limits of a child can be set");
    }

    /// Starts it again with a file of these bytes in its directory.
    pub fn restart_with_file(&mut self, name: &str, bytes: &[u8]) {
        self.kill();
        std::fs::write(self.dir().join(name), bytes).expect("its directory takes a file");
        self.restart();
    }

    /// Starts it again on another port, and with more flags, which win.
    pub fn restart_at(&mut self, port: u16, flags: &[&str]) {
        self.process.port = port;
        self.flags.extend(flags.iter().map(|flag| (*flag).to_owned()));
        self.restart();
    }

    /// Kills it and starts it again on the same port, with the same flags.
    pub fn restart(&mut self) {
        self.relaunch();
        assert!(self.answers(), "the server does not start again");
    }

    /// The same without waiting for it.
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
    command.args(flags);
    command
}

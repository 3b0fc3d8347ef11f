//! `cargo book serve` and the processes that it starts, with a script in the place of cargo.
#![cfg(target_os = "linux")]

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{self, Receiver, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use tempfile::TempDir;

const TIMEOUT: Duration = Duration::from_secs(30);

/// A build that outlasts [`TIMEOUT`].
const LONG_BUILD: &str = "echo compiling >&2; exec sleep 60";

/// What `cargo metadata` prints.
const METADATA: &str = r#"echo '{"target_directory":"target","build_directory":"target"}'"#;

/// Waits until the server has a second child, which is the watchdog of this one.
const AWAIT_WATCHDOG: &str = r#"
for try in $(seq 200); do
    [ "$(grep -ls "^PPid:.$PPID\$" /proc/[0-9]*/status | wc -l)" -ge 2 ] && break
done
"#;

struct Server {
    process: Child,
    /// The lines of standard output and standard error.
    lines: Receiver<String>,
    _folder: TempDir,
}

impl Server {
    /// Serves an empty book. With `CARGO=sh`, `cargo run` runs the file `run`, which contains `script`.
    fn start(arguments: &[&str], script: &str) -> Server {
        let folder = tempfile::tempdir().unwrap();
        fs::create_dir_all(folder.path().join("book/po")).unwrap();
        let files =
            [("book/book.toml", ""), ("book/po/zh-CN.po", ""), ("metadata", METADATA), ("run", script)];
        for (file, text) in files {
            fs::write(folder.path().join(file), text).unwrap();
        }

        let (reader, writer) = std::io::pipe().unwrap();
        let mut book = Command::new(env!("CARGO_BIN_EXE_book"));
        book.args(["serve", "--port", "0"]).args(arguments).current_dir(&folder).env("CARGO", "sh");
        book.stdin(Stdio::null()).stdout(writer.try_clone().unwrap()).stderr(writer);

        let (sender, lines) = mpsc::channel();
        thread::spawn(move || {
            BufReader::new(reader).lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
        });
        Server { process: book.spawn().unwrap(), lines, _folder: folder }
    }

    #[track_caller]
    fn wait_for(&self, text: &str) {
        while !self.lines.recv_timeout(TIMEOUT).expect(text).contains(text) {}
    }

    /// Kills the server, and returns whether all processes that share its output have exited too.
    fn kill(&mut self) -> bool {
        self.process.kill().unwrap();
        loop {
            if let Err(error) = self.lines.recv_timeout(TIMEOUT) {
                return error == RecvTimeoutError::Disconnected;
            }
        }
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.process.kill();
        let _ = self.process.wait();
    }
}

#[test]
fn kill_stops_the_server_of_a_translation() {
    let mut server = Server::start(&["--language", "zh-CN"], LONG_BUILD);
    server.wait_for("compiling");
    assert!(server.kill(), "a child is still running");
}

#[test]
fn kill_stops_the_build_of_the_engine() {
    let mut server = Server::start(&["--mine", "5"], &format!("{AWAIT_WATCHDOG}{LONG_BUILD}"));
    server.wait_for("compiling");
    assert!(server.kill(), "a child is still running");
}

#[test]
fn the_build_of_the_engine_is_announced_before_it_ends() {
    Server::start(&["--mine", "5"], "cat >/dev/null").wait_for("Building the scenes' engine");
    Server::start(&["--mine", "5"], "cat").wait_for("The scenes now run your code");
}

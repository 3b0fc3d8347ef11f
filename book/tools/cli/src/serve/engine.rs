//! Runs the engine natively, so that scenes can use the learner's code. Pages then send their requests here
//! instead of to their worker.
//!
//! The engine is a separate program, and is built only with `--mine`.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Sender, channel};

use anyhow::{Context, Result};
use formats::cargo_folders::CargoFolders;
use formats::stale_build::Build;
use launch::Watchdog;
use tiny_http::{Method, Request, Response};

use super::{header, respond};

/// The path to which pages send their requests.
pub(super) const PATH: &str = "/play/run";

const SCRIPT: &str = "<script>document.documentElement.dataset.playEngine = \"/play/run\";</script>\n";

/// The maximum size of a request body, which is above the engine's own limit.
const MAX_BODY_LEN: u64 = 8 * 1024 * 1024;

/// A handle to the engine's thread. The thread ends when the last handle is dropped.
#[derive(Clone)]
pub(super) struct Engine {
    requests: Sender<(String, Request)>,
    /// The address of the HTTP server.
    address: SocketAddr,
}

impl Engine {
    /// Starts the engine, but only if the server listens on a loopback address.
    pub(super) fn start(address: SocketAddr, mut program: Command) -> Option<Engine> {
        if !address.ip().is_loopback() {
            eprintln!("warning: the scenes do not run your code, because --mine needs a loopback --hostname");
            return None;
        }

        // The first build takes minutes, and a scene that waits for it looks broken.
        println!(
            "Building the scenes' engine with your code. You can read meanwhile, but scenes wait for it."
        );
        let (requests, asked) = channel::<(String, Request)>();
        std::thread::spawn(move || {
            let mut player = match Player::start(&mut program) {
                Ok(player) => player,
                Err(why) => return eprintln!("the scenes' engine does not start: {why}"),
            };
            println!("The scenes now run your code.");

            for (text, request) in asked {
                let answer = match player.answer(&text) {
                    Ok(answer) => {
                        Response::from_string(answer).with_header(header("Content-Type", "application/json"))
                    }
                    Err(why) => return refuse(request, 500, &format!("the engine has ended: {why}\n")),
                };
                // Ignore errors from a page that has been closed.
                let _ = respond(request, answer);
            }
        });
        Some(Engine { requests, address })
    }

    /// The script that makes a page use this engine. The player checks for it before it starts a worker.
    pub(super) fn script(&self, request: &Request) -> &'static str {
        if self.host(request).is_some() { SCRIPT } else { "" }
    }

    /// Answers a request, if it comes from a page of this book.
    pub(super) fn answer(&self, mut request: Request) {
        if *request.method() != Method::Post {
            return refuse(request, 405, "only POST\n");
        }
        if !self.is_ours(&request) {
            return refuse(request, 403, "only for the pages of this book\n");
        }
        let mut text = String::new();
        let read = request.as_reader().take(MAX_BODY_LEN + 1).read_to_string(&mut text);
        if read.is_err() || text.len() as u64 > MAX_BODY_LEN {
            return refuse(request, 400, "not a request to the engine\n");
        }
        if let Err(gone) = self.requests.send((text, request)) {
            refuse(gone.0.1, 500, "the engine has ended: start `cargo book serve` again\n");
        }
    }

    /// The `Host` header, if it names this server directly. A page that was loaded under another name,
    /// perhaps through a proxy, uses its own worker.
    pub(super) fn host<'a>(&self, request: &'a Request) -> Option<&'a str> {
        let names = [format!("localhost:{}", self.address.port()), self.address.to_string()];
        field(request, "Host").filter(|host| names.iter().any(|name| name == host))
    }

    /// Rejects cross-site requests. Such a request has a foreign `Origin` header, and with DNS rebinding also
    /// a foreign `Host` header.
    fn is_ours(&self, request: &Request) -> bool {
        let origin = field(request, "Origin").and_then(|origin| origin.strip_prefix("http://"));
        origin.is_some() && origin == self.host(request)
    }
}

/// The command that builds and runs the engine, with the learner's code for these labs.
pub(super) fn program(root: &Path, mine: &[u32]) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(["run", "--quiet", "--profile", "reader", "--package", "book-engine"]);
    command.arg("--manifest-path").arg(root.join("Cargo.toml"));
    for lab in mine {
        command.args(["--features", &format!("lab-{lab}")]);
    }
    launch::show_progress(&mut command);
    command
}

/// Makes cargo rebuild those of these labs in which a file was replaced by an older one.
pub(super) fn touch_stale_labs(root: &Path, mine: &[u32]) -> Result<()> {
    let folders = CargoFolders::of(root).context("cargo does not name its folders")?;
    for profile in folders.profile_folders("reader") {
        for build in mine.iter().flat_map(|&lab| Build::all(root, &profile, lab)) {
            build.touch_if_stale().with_context(|| format!("cannot touch {}", build.library().display()))?;
        }
    }
    Ok(())
}

/// The engine's process. It exits when its input is closed.
struct Player {
    process: Child,
    answers: BufReader<std::process::ChildStdout>,
    /// The process is cargo at first, which does not read its input.
    _watchdog: Watchdog,
}

impl Player {
    fn start(command: &mut Command) -> Result<Player> {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let watchdog = Watchdog::start(&process);
        let answers = BufReader::new(process.stdout.take().context("it has no output")?);
        let mut player = Player { process, answers, _watchdog: watchdog };
        // Block until the engine is built and answers an empty request.
        player.answer("{}")?;
        Ok(player)
    }

    fn answer(&mut self, request: &str) -> Result<String> {
        let input = self.process.stdin.as_mut().context("it has no input")?;
        // The engine reads one request per line.
        writeln!(input, "{}", request.replace(['\r', '\n'], " "))?;
        let mut answer = String::new();
        let length = self.answers.read_line(&mut answer)?;
        anyhow::ensure!(length > 0, "it has said nothing");
        Ok(answer)
    }
}

/// The value of a header that occurs exactly once.
fn field<'a>(request: &'a Request, name: &'static str) -> Option<&'a str> {
    let mut fields = request.headers().iter().filter(|field| field.field.equiv(name));
    fields.next().map(|field| field.value.as_str()).filter(|_| fields.next().is_none())
}

fn refuse(request: Request, status: u16, why: &str) {
    let _ = respond(request, Response::from_string(why).with_status_code(status));
}

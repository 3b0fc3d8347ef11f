//! The scenes' engine for the book's own pages: they ask here in place of their worker, and get the same answers.
//!
//! It is a program of its own, with the learner's layers. Without those, pages do all by themselves: nothing has to be built
//! for them.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::SocketAddr;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::mpsc::{Sender, channel};

use anyhow::{Context, Result};
use tiny_http::{Method, Request, Response};

use super::{header, respond};

/// Where pages ask.
pub(super) const PATH: &str = "/play/run";

const SCRIPT: &str = "<script>document.documentElement.dataset.playEngine = \"/play/run\";</script>\n";

/// More than the engine reads.
const LONGEST: u64 = 8 * 1024 * 1024;

/// Takes requests to the engine's thread. The thread ends with the last one of these.
#[derive(Clone)]
pub(super) struct Engine {
    requests: Sender<(String, Request)>,
    /// Where the server listens.
    address: SocketAddr,
}

impl Engine {
    /// Only for a server that other machines cannot reach.
    pub(super) fn start(address: SocketAddr, mut program: Command) -> Option<Engine> {
        if !address.ip().is_loopback() {
            return None;
        }
        let (requests, asked) = channel::<(String, Request)>();
        std::thread::spawn(move || {
            let mut player = match Player::start(&mut program) {
                Ok(player) => player,
                Err(why) => return eprintln!("the scenes' engine does not start: {why}"),
            };
            for (text, request) in asked {
                let answer = match player.answer(&text) {
                    Ok(answer) => {
                        Response::from_string(answer).with_header(header("Content-Type", "application/json"))
                    }
                    // It has ended: the page says so.
                    Err(why) => {
                        refuse(request, 500, &format!("the engine has ended: {why}\n"));
                        return;
                    }
                };
                // The page may be gone; then its answer is of no use.
                let _ = respond(request, answer);
            }
        });
        Some(Engine { requests, address })
    }

    /// What a page is told, so that it asks here. The player looks for this before it starts a worker.
    pub(super) fn script(&self, request: &Request) -> &'static str {
        if self.host(request).is_some() { SCRIPT } else { "" }
    }

    /// Answers a page of this book, and nobody else's.
    pub(super) fn answer(&self, mut request: Request) {
        if *request.method() != Method::Post {
            return refuse(request, 405, "only POST\n");
        }
        if !self.is_ours(&request) {
            return refuse(request, 403, "only for the pages of this book\n");
        }
        let mut text = String::new();
        let read = request.as_reader().take(LONGEST + 1).read_to_string(&mut text);
        if read.is_err() || text.len() as u64 > LONGEST {
            return refuse(request, 400, "not a request to the engine\n");
        }
        if let Err(gone) = self.requests.send((text, request)) {
            refuse(gone.0.1, 500, "the engine has ended: start `cargo book serve` again\n");
        }
    }

    /// Under which of its own names a request asks for this server. A page that came under another name, through a
    /// proxy perhaps, plays its scenes itself.
    pub(super) fn host<'a>(&self, request: &'a Request) -> Option<&'a str> {
        let names = [format!("localhost:{}", self.address.port()), self.address.to_string()];
        field(request, "Host").filter(|host| names.iter().any(|name| name == host))
    }

    /// A page of another site can send requests here, but not under our name: its own stands in `Origin`, and if its
    /// name leads to this machine, that name stands in `Host`.
    fn is_ours(&self, request: &Request) -> bool {
        let origin = field(request, "Origin").and_then(|origin| origin.strip_prefix("http://"));
        origin.is_some() && origin == self.host(request)
    }
}

/// The engine of this book, built first if need be, with the learner's layers of these labs.
pub(super) fn program(root: &Path, mine: &[u32]) -> Command {
    let mut command = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    command.args(["run", "--quiet", "--profile", "reader", "--package", "play"]);
    command.arg("--manifest-path").arg(root.join("Cargo.toml"));
    for lab in mine {
        command.args(["--features", &format!("lab-{lab}")]);
    }
    command
}

/// The program that runs. It ends with the end of its input.
struct Player {
    process: Child,
    answers: BufReader<std::process::ChildStdout>,
}

impl Player {
    fn start(command: &mut Command) -> Result<Player> {
        let mut process = command.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn()?;
        let answers = BufReader::new(process.stdout.take().context("it has no output")?);
        let mut player = Player { process, answers };
        // It answers when it is built.
        player.answer("{}")?;
        Ok(player)
    }

    fn answer(&mut self, request: &str) -> Result<String> {
        let input = self.process.stdin.as_mut().context("it has no input")?;
        // A request is one line, however the page has written it.
        writeln!(input, "{}", request.replace(['\r', '\n'], " "))?;
        let mut answer = String::new();
        let length = self.answers.read_line(&mut answer)?;
        anyhow::ensure!(length > 0, "it has said nothing");
        Ok(answer)
    }
}

/// A field of a request's head, if it is there once.
fn field<'a>(request: &'a Request, name: &'static str) -> Option<&'a str> {
    let mut fields = request.headers().iter().filter(|field| field.field.equiv(name));
    fields.next().map(|field| field.value.as_str()).filter(|_| fields.next().is_none())
}

fn refuse(request: Request, status: u16, why: &str) {
    let _ = respond(request, Response::from_string(why).with_status_code(status));
}

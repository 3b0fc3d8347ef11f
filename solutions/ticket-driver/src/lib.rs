//! The driver of `ticket-server`: it runs one member of a design of exercise 9.11 on real sockets.
//!
//! A design does no I/O. It is called with an event, and returns a list of effects. The storm simulator
//! performs them on a simulated network and disk, and this driver performs them on real ones:
//!
//! | effect | here |
//! |---|---|
//! | `io.send` | a UDP datagram, which may be lost, as the design already expects |
//! | `io.save` | the file `tickets-N.dat`, replaced atomically |
//! | `io.alarm` | a tokio timer |
//! | `io.report` | the reply to a client's `INCR tickets` |
//!
//! One loop owns the design, so there are no locks. Each client has a task that decodes its commands, and
//! passes them to the loop through a channel.
//!
//! The design's encoding has no field names or types, so a member could misread what another version of the
//! design has written. The file and each datagram therefore identify the *shape* of their type. Members can
//! be edited and restarted one by one, as long as the shapes stay the same.

#[path = "../../server/src/durable_rename.rs"]
mod durable_rename;
mod envelope;
mod shape;
mod state_file;
mod timeline;

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, bail, ensure};
use bytes::{Buf, BytesMut};
use clap::value_parser;
use core_types::{ArgsBuf, Millis, Protocol, Reply};
use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};
use design::{Actor, Call, Effect, Id, Member, Place};
use serde::{Deserialize, Serialize};
use socket2::SockRef;
use solution_0::{CommandDecoder, Encoder, Limits};
use solution_6::key_slot;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use crate::envelope::Header;
use crate::state_file::StateFile;
use crate::timeline::Timeline;

const MEMBERS: usize = 3;
const KEY: &[u8] = b"tickets";
/// The most that UDP over IPv4 can carry.
const MAX_DATAGRAM: usize = 65_507;
/// A design may ignore a request, for example during an election, so a client waits only this long.
const REPLY_TIMEOUT: Duration = Duration::from_secs(3);
/// Our commands are short, so a client has no reason to make us buffer much.
const LIMITS: Limits = Limits { inline: 4096, multibulk: 64, bulk: 4096, ..Limits::DEFAULT };
const NO_ANSWER: &str = "ERR the design did not answer in time; the outcome is unknown";
const USAGE: &str = "ERR this server supports only INCR tickets, PING, PARTITION CUT <port> [<port> ...], \
                     PARTITION HEAL and PARTITION LIST";

/// The command line.
#[derive(clap::Args)]
pub struct Options {
    /// The member to run: 0, 1 or 2. It keeps its state in tickets-MEMBER.dat, in the current folder
    #[arg(value_parser = value_parser!(u16).range(0..=2))]
    member: u16,
    /// The port of member 0. Members 1 and 2 use the next two
    #[arg(long, default_value_t = 7100, value_parser = value_parser!(u16).range(1..=65533))]
    port: u16,
    /// Do not wait for the disk. A save then survives kill -9, but not a power failure
    #[arg(long)]
    no_fsync: bool,
    /// Print each message, save and report, as the simulator's timeline shows them
    #[arg(long)]
    trace: bool,
    /// Write the process ID into this file
    #[arg(long, value_name = "FILE")]
    pidfile: Option<PathBuf>,
}

/// Runs one member of the design `M`, until an error occurs.
#[tokio::main(flavor = "current_thread")]
pub async fn run<M: Member<Task = LosslessFailover>>(options: Options) -> ExitCode {
    let Err(error) = serve::<M>(options).await;
    eprintln!("error: {error:#}");
    ExitCode::FAILURE
}

/// A client's command, and the channel for its reply, which is encoded in RESP.
type Request = (ArgsBuf, oneshot::Sender<Vec<u8>>);

/// What one member sends to another.
#[derive(Serialize, Deserialize)]
enum Datagram {
    /// A message of the design.
    Message(Vec<u8>),
    /// A reply for one of the receiver's clients.
    Reply(Client, Vec<u8>),
}

struct Server {
    options: Options,
    design: Box<dyn Actor<LosslessFailover>>,
    /// The checksum of the shape of the design's type `Message`. Every datagram begins with it.
    fingerprint: Header,
    /// The fingerprint of each member's latest datagram. It is our own until one has arrived.
    peer_fingerprints: [Header; MEMBERS],
    socket: UdpSocket,
    file: StateFile,
    /// When this process started, on the monotonic clock and as Unix time.
    started: (Instant, Duration),
    alarm: Option<Instant>,
    /// The clients that wait for the design's answer.
    waiting: BTreeMap<Client, oneshot::Sender<Vec<u8>>>,
    /// The ports that `PARTITION CUT` has cut off.
    cut_ports: Vec<u16>,
    timeline: Option<Timeline>,
}

async fn serve<M: Member<Task = LosslessFailover>>(options: Options) -> Result<!> {
    // Two processes with one file would overwrite each other's saves. A save replaces the file, which would
    // lose a lock on it, so we lock a second file. The system releases that lock even after `kill -9`.
    let file = PathBuf::from(format!("tickets-{}.dat", options.member));
    let lock_file = file.with_extension("lock");
    let lock = File::create(&lock_file).with_context(|| format!("cannot create {}", lock_file.display()))?;
    match lock.try_lock() {
        Err(TryLockError::WouldBlock) => bail!("another process is using {}", file.display()),
        result => result.with_context(|| format!("cannot lock {}", lock_file.display()))?,
    }

    // There is no authentication, so only this machine may connect.
    let address = SocketAddr::from((Ipv4Addr::LOCALHOST, options.port + options.member));
    let cannot_listen = || format!("cannot listen on {address} (--port moves the group)");
    let listener = TcpListener::bind(address).await.with_context(cannot_listen)?;
    let socket = UdpSocket::bind(address).await.with_context(cannot_listen)?;
    // macOS refuses a datagram that is larger than the send buffer, which by default has 9 kB.
    SockRef::from(&socket).set_send_buffer_size(4 * MAX_DATAGRAM)?;

    let fingerprint = envelope::checksum(shape::of::<M::Message>().as_bytes());
    let mut server = Server {
        file: StateFile::new::<M::Disk>(file, !options.no_fsync),
        timeline: options.trace.then(|| Timeline::new::<M>(options.member.into())),
        options,
        design: design::launch::<M>(),
        fingerprint,
        peer_fingerprints: [fingerprint; MEMBERS],
        socket,
        started: (Instant::now(), SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?),
        alarm: None,
        waiting: BTreeMap::new(),
        cut_ports: Vec::new(),
    };
    let saved = server.file.load().with_context(|| format!("cannot load {}", server.file.path.display()))?;
    server.call(Call::Start(saved.as_deref())).await?;

    if let Some(pidfile) = &server.options.pidfile {
        let pid = format!("{}\n", std::process::id());
        fs::write(pidfile, pid).with_context(|| format!("cannot write {}", pidfile.display()))?;
    }
    println!("member {} is ready on {address}", server.options.member);

    let (sender, requests) = mpsc::channel(64);
    tokio::spawn(accept_clients(listener, sender));
    server.handle_events(requests).await
}

impl Server {
    async fn handle_events(&mut self, mut requests: mpsc::Receiver<Request>) -> Result<!> {
        let mut buffer = vec![0; MAX_DATAGRAM];
        // ANCHOR: select
        loop {
            // If several events are ready, `select!` picks one at random, so busy clients cannot starve the
            // alarm. Each event is handled completely before the next one, as in the simulator.
            tokio::select! {
                received = next_datagram(&self.socket, &mut buffer) => {
                    let (length, sender) = received.context("cannot receive a datagram")?;
                    self.receive(&buffer[..length], sender).await?;
                }
                Some((command, reply_to)) = requests.recv() => {
                    self.execute(&command, reply_to).await?;
                }
                () = wait_for(self.alarm) => {
                    self.alarm = None;
                    self.call(Call::Alarm).await?;
                }
            }
            // Forget the requests that have timed out, because the design may never answer them.
            self.waiting.retain(|_, reply_to| !reply_to.is_closed());
        }
        // ANCHOR_END: select
    }

    /// Calls the design, and performs its effects.
    async fn call(&mut self, call: Call<'_, Incr>) -> Result<()> {
        // A design may save a time, so its clock continues across restarts. While the process runs, only the
        // monotonic clock advances it, so that setting the system's clock cannot disturb a timeout.
        let (instant, unix_time) = self.started;
        let now = Millis((unix_time + instant.elapsed()).as_millis().try_into()?);
        let is_traced = self.timeline.is_some();
        let place = Place { me: self.me(), members: MEMBERS, now, seed: getrandom::u64()?, is_traced };
        if let Some(timeline) = &self.timeline {
            timeline.call(&call);
        }

        // ANCHOR: effects
        // Each effect is complete before the next begins. A design that saves and then sends relies on this:
        // otherwise a crash could erase a ticket that the member has already acknowledged.
        for effect in self.design.call(place, call) {
            if let Some(timeline) = &self.timeline {
                timeline.effect(&effect, |to| self.is_cut(to));
            }
            match effect {
                Effect::Send { to, bytes, .. } => self.send(to, &Datagram::Message(bytes)).await?,
                Effect::Alarm { after } => {
                    self.alarm = Instant::now().checked_add(Duration::from_millis(after.0));
                }
                Effect::Save { bytes, .. } => {
                    // A failed save ends the process, because the next effect may claim that it succeeded.
                    let path = self.file.path.display();
                    self.file.save(&bytes).with_context(|| format!("cannot save {path}"))?;
                }
                Effect::Report(answer) => self.report(answer).await?,
            }
        }
        // ANCHOR_END: effects
        Ok(())
    }

    /// Executes a client's command. Only `INCR tickets` reaches the design, which may answer it later.
    async fn execute(&mut self, command: &ArgsBuf, reply_to: oneshot::Sender<Vec<u8>>) -> Result<()> {
        let args = command.as_args();
        let is_partition = |subcommand| args.is(0, "partition") && args.is(1, subcommand);
        let reply = match args.len() {
            2 if args.is(0, "incr") && args.get(1) == Some(KEY) => {
                // The ID is random, so that a late answer does not match a request made after a restart. Its
                // remainder modulo 3 tells `report` which member the client is connected to.
                let random = getrandom::u64()? % (u64::MAX / MEMBERS as u64);
                let client = random * MEMBERS as u64 + self.me() as u64;
                self.waiting.insert(client, reply_to);
                return self.call(Call::Request(Incr(client))).await;
            }
            1 if args.is(0, "ping") => encode(|out| out.simple("PONG")),
            3.. if is_partition("cut")
                && let Some(ports) = args.iter().skip(2).map(parse_port).collect() =>
            {
                self.cut_ports = ports;
                encode(|out| out.simple("OK"))
            }
            2 if is_partition("heal") => {
                self.cut_ports.clear();
                encode(|out| out.simple("OK"))
            }
            2 if is_partition("list") => encode(|out| {
                out.array(self.cut_ports.len());
                self.cut_ports.iter().for_each(|port| out.bulk(port.to_string().as_bytes()));
            }),
            _ => encode(|out| out.error(USAGE)),
        };
        // This fails only if the request has timed out.
        _ = reply_to.send(reply);
        Ok(())
    }

    /// Turns the design's answer into a reply.
    async fn report(&mut self, answer: Answer) -> Result<()> {
        let (client, reply) = match answer {
            Answer::Ticket(client, number) => {
                let number = number.try_into().context("the design sold a ticket too large for RESP")?;
                (client, encode(|out| out.integer(number)))
            }
            Answer::Moved(client, owner) => {
                ensure!(owner < MEMBERS, "the design redirected to member {owner}, which does not exist");
                let redirection = format!("MOVED {} {}", key_slot(KEY), self.address(owner));
                (client, encode(|out| out.error(&redirection)))
            }
        };
        // A design may forward a request and answer it on another member, which lacks the connection.
        let connected_to = (client % MEMBERS as u64) as Id;
        if connected_to != self.me() {
            return self.send(connected_to, &Datagram::Reply(client, reply)).await;
        }
        self.reply(client, reply);
        Ok(())
    }

    /// Replies, unless the request has already been answered or has timed out.
    fn reply(&mut self, client: Client, reply: Vec<u8>) {
        if let Some(reply_to) = self.waiting.remove(&client) {
            _ = reply_to.send(reply);
        }
    }

    async fn send(&self, to: Id, datagram: &Datagram) -> Result<()> {
        let bytes = envelope::pack(self.fingerprint, &postcard::to_vec(datagram)?);
        let size = bytes.len();
        ensure!(size <= MAX_DATAGRAM, "a message needs {size} bytes, but a datagram holds {MAX_DATAGRAM}");

        if !self.is_cut(to) {
            // A failure to send is one more lost message, which every design must tolerate.
            _ = self.socket.send_to(&bytes, self.address(to)).await;
        }
        Ok(())
    }

    async fn receive(&mut self, bytes: &[u8], sender: SocketAddr) -> Result<()> {
        // Any program can send to our port, but a design trusts its messages. So we drop a datagram unless
        // it comes from a member's address, and is intact.
        let Some(from) = (0..MEMBERS).find(|member| self.address(*member) == sender) else { return Ok(()) };
        let Some((fingerprint, payload)) = envelope::unpack(bytes) else { return Ok(()) };
        if self.is_cut(from) {
            return Ok(());
        }

        // A member with another type of message keeps sending, so we warn only when its fingerprint changes.
        let previous = std::mem::replace(&mut self.peer_fingerprints[from], fingerprint);
        if fingerprint != self.fingerprint {
            if fingerprint != previous {
                warn(&format!(
                    "member {} drops the datagrams of member {from} ({sender}), because their builds \
                     differ in the type `Message` or in its encoding. Restart all three from one build",
                    self.me()
                ));
            }
            return Ok(());
        }

        let Ok(datagram) = postcard::from_bytes(payload) else { return Ok(()) };
        match datagram {
            Datagram::Message(message) => self.call(Call::Message(from, &message)).await?,
            Datagram::Reply(client, reply) => self.reply(client, reply),
        }
        Ok(())
    }

    fn me(&self) -> Id {
        self.options.member.into()
    }

    fn is_cut(&self, member: Id) -> bool {
        self.cut_ports.contains(&self.address(member).port())
    }

    fn address(&self, member: Id) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.options.port + member as u16))
    }
}

/// Waits for a datagram. If one that we have sent finds its port closed, Windows fails the next receive with
/// `ConnectionReset`. Unix reports `ConnectionRefused`, but only on a connected socket. Either way a member
/// is down, which every design must tolerate.
async fn next_datagram(socket: &UdpSocket, buffer: &mut [u8]) -> io::Result<(usize, SocketAddr)> {
    loop {
        match socket.recv_from(buffer).await {
            Err(error)
                if matches!(error.kind(), ErrorKind::ConnectionReset | ErrorKind::ConnectionRefused) => {}
            result => return result,
        }
    }
}

/// Waits until the alarm is due, or for ever if none is set.
async fn wait_for(alarm: Option<Instant>) {
    match alarm {
        Some(due) => sleep_until(due).await,
        None => std::future::pending().await,
    }
}

async fn accept_clients(listener: TcpListener, requests: mpsc::Sender<Request>) {
    loop {
        match listener.accept().await {
            // An error in this task ends only its own connection.
            Ok((stream, _)) => _ = tokio::spawn(serve_client(stream, requests.clone())),
            // If we have run out of file descriptors, an immediate retry would only spin.
            Err(_) => sleep(Duration::from_millis(100)).await,
        }
    }
}

/// Passes a client's commands to the loop one at a time, so that pipelined commands are answered in order.
async fn serve_client(mut stream: TcpStream, requests: mpsc::Sender<Request>) -> Result<()> {
    stream.set_nodelay(true)?;
    let mut decoder = CommandDecoder::new();
    let mut input = BytesMut::new();
    loop {
        let length = match decoder.decode(&input, &LIMITS) {
            Ok(Some(length)) => length,
            Ok(None) if stream.read_buf(&mut input).await? == 0 => return Ok(()),
            Ok(None) => continue,
            Err(error) => {
                // We cannot tell where the next command begins, so we close the connection, as Redis does.
                stream.write_all(&encode(|out| out.error(&format!("ERR Protocol error: {error}")))).await?;
                return Ok(());
            }
        };
        let command = decoder.args(&input).to_buf();
        input.advance(length);
        if command.as_args().is_empty() {
            continue;
        }

        let (reply_to, reply) = oneshot::channel();
        requests.send((command, reply_to)).await?;
        let reply = match timeout(REPLY_TIMEOUT, reply).await {
            Ok(reply) => reply?,
            Err(_) => encode(|out| out.error(NO_ANSWER)),
        };
        stream.write_all(&reply).await?;
    }
}

/// Returns what `write` writes, in RESP2.
fn encode(write: impl FnOnce(&mut Encoder<'_>)) -> Vec<u8> {
    let mut bytes = BytesMut::new();
    write(&mut Encoder::new(&mut bytes, Protocol::Resp2));
    bytes.into()
}

/// Unlike `eprintln!`, this does not panic if the member has outlived its terminal.
fn warn(text: &str) {
    _ = io::stderr().write_all(format!("warning: {text}\n").as_bytes());
}

fn parse_port(word: &[u8]) -> Option<u16> {
    str::from_utf8(word).ok()?.parse().ok().filter(|port| *port != 0)
}

#[cfg(test)]
mod tests;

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

use std::collections::BTreeMap;
use std::fs::{self, File, TryLockError};
use std::io::{ErrorKind, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::process::ExitCode;
use std::time::{Duration, SystemTime};

use anyhow::{Context, Result, bail, ensure};
use bytes::{Buf, BytesMut};
use clap::value_parser;
use core_types::{ArgsBuf, Millis, Protocol, Reply};
use crc::{CRC_64_XZ, Crc};
use design::lossless_failover::{Answer, Client, Incr, LosslessFailover};
use design::{Actor, Call, Effect, Id, Launch, Place};
use serde::{Deserialize, Serialize};
use socket2::SockRef;
use solution_0::{CommandDecoder, Encoder, Limits};
use solution_6::key_slot;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream, UdpSocket};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{Instant, sleep, sleep_until, timeout};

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
    /// Write the process ID into this file
    #[arg(long, value_name = "FILE")]
    pidfile: Option<PathBuf>,
}

/// Serves until an error occurs. `source` is the design's source code, which identifies its version.
#[tokio::main(flavor = "current_thread")]
pub async fn run(options: Options, launch: Launch<LosslessFailover>, source: &str) -> ExitCode {
    let Err(error) = serve(options, launch, source).await;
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
    /// The checksum of the design's source code. The file and every datagram begin with it.
    fingerprint: [u8; 8],
    socket: UdpSocket,
    file: PathBuf,
    /// When this process started, on the monotonic clock and as Unix time.
    started: (Instant, Duration),
    alarm: Option<Instant>,
    /// The clients that wait for the design's answer.
    waiting: BTreeMap<Client, oneshot::Sender<Vec<u8>>>,
    /// The ports that `PARTITION CUT` has cut off.
    cut_ports: Vec<u16>,
}

async fn serve(options: Options, launch: Launch<LosslessFailover>, source: &str) -> Result<!> {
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

    let mut server = Server {
        options,
        design: launch(),
        fingerprint: checksum(source.as_bytes()),
        socket,
        file,
        started: (Instant::now(), SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?),
        alarm: None,
        waiting: BTreeMap::new(),
        cut_ports: Vec::new(),
    };
    let saved = server.load().with_context(|| format!("cannot load {}", server.file.display()))?;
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
                received = self.socket.recv_from(&mut buffer) => {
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
        let place = Place { me: self.me(), members: MEMBERS, now, seed: getrandom::u64()?, is_traced: false };

        // ANCHOR: effects
        // Each effect is complete before the next begins. A design that saves and then sends relies on this:
        // otherwise a crash could erase a ticket that the member has already acknowledged.
        for effect in self.design.call(place, call) {
            match effect {
                Effect::Send { to, bytes, .. } => self.send(to, &Datagram::Message(bytes)).await?,
                Effect::Alarm { after } => {
                    self.alarm = Instant::now().checked_add(Duration::from_millis(after.0));
                }
                Effect::Save { bytes, .. } => {
                    // A failed save ends the process, because the next effect may claim that it succeeded.
                    self.save(&bytes).with_context(|| format!("cannot save {}", self.file.display()))?;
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
        let bytes = self.pack(&postcard::to_vec(datagram)?);
        let size = bytes.len();
        ensure!(size <= MAX_DATAGRAM, "a message needs {size} bytes, but a datagram holds {MAX_DATAGRAM}");

        let address = self.address(to);
        if !self.cut_ports.contains(&address.port()) {
            // A failure to send is one more lost message, which every design must tolerate.
            _ = self.socket.send_to(&bytes, address).await;
        }
        Ok(())
    }

    async fn receive(&mut self, bytes: &[u8], sender: SocketAddr) -> Result<()> {
        // Any program can send to our port, but a design trusts its messages. So we drop a datagram unless
        // it comes from a member's address, and from the same version of the design.
        let Some(from) = (0..MEMBERS).find(|member| self.address(*member) == sender) else { return Ok(()) };
        let Ok(payload) = self.unpack(bytes) else { return Ok(()) };
        let Ok(datagram) = postcard::from_bytes(payload) else { return Ok(()) };
        if self.cut_ports.contains(&sender.port()) {
            return Ok(());
        }
        match datagram {
            Datagram::Message(message) => self.call(Call::Message(from, &message)).await?,
            Datagram::Reply(client, reply) => self.reply(client, reply),
        }
        Ok(())
    }

    /// Replaces the file, so that a crash at any moment leaves either the old contents or the new ones.
    /// This blocks the thread, which is acceptable here because the design must wait for it in any case.
    fn save(&self, state: &[u8]) -> std::io::Result<()> {
        let sync = |file: File| if self.options.no_fsync { Ok(()) } else { file.sync_all() };
        let temporary_path = self.file.with_extension("tmp");
        let mut temporary = File::create(&temporary_path)?;
        temporary.write_all(&self.pack(state))?;
        // Sync before the rename, or a power failure could leave the new name on an empty file.
        sync(temporary)?;
        fs::rename(&temporary_path, &self.file)?;
        // A rename changes the folder, so it is durable only once the folder is synced.
        sync(File::open(".")?)
    }

    /// Reads the last save. A file that we cannot use is an error, because a member that started empty
    /// could sell a ticket again.
    fn load(&self) -> Result<Option<Vec<u8>>> {
        match fs::read(&self.file) {
            Ok(bytes) => Ok(Some(self.unpack(&bytes)?.to_vec())),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) => Err(error.into()),
        }
    }

    /// Puts `payload` between the fingerprint and a checksum. The design's encoding has no field names or
    /// types, so bytes that are damaged, or from another version, could otherwise decode as wrong values.
    fn pack(&self, payload: &[u8]) -> Vec<u8> {
        let mut bytes = [&self.fingerprint, payload].concat();
        bytes.extend(checksum(&bytes));
        bytes
    }

    /// Checks what `pack` has added, and returns the payload.
    fn unpack<'a>(&self, bytes: &'a [u8]) -> Result<&'a [u8]> {
        match bytes.split_last_chunk() {
            Some((body, stored)) if *stored == checksum(body) => {
                body.strip_prefix(&self.fingerprint).context(
                    "another design, or another version of task.rs, saved it. To start again from the first \
                 ticket, run all three members in an empty folder",
                )
            }
            _ => bail!("it is truncated or corrupt"),
        }
    }

    fn me(&self) -> Id {
        self.options.member.into()
    }

    fn address(&self, member: Id) -> SocketAddr {
        SocketAddr::from((Ipv4Addr::LOCALHOST, self.options.port + member as u16))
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

fn checksum(bytes: &[u8]) -> [u8; 8] {
    // Redis's CRC-64 would accept a file of zeros, which a power failure can leave after `--no-fsync`.
    static CRC: Crc<u64> = Crc::<u64>::new(&CRC_64_XZ);
    CRC.checksum(bytes).to_be_bytes()
}

fn parse_port(word: &[u8]) -> Option<u16> {
    str::from_utf8(word).ok()?.parse().ok().filter(|port| *port != 0)
}

#[cfg(test)]
mod tests;

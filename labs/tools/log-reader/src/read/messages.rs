//! Turns a message into an [`Event`].
//!
//! A message that no rule knows is a [`Event::Warning`] if the server logs it as one, or if Troubleshooting
//! quotes it. Otherwise it is routine.

use std::sync::LazyLock;

use super::event::{
    Abort, Action, Answer, Cause, Cluster, Event, LinkFailure, Master, Monitored, Replica, Sentinel, Server,
    Stall,
};
use super::pattern::{Fields, Patterns};
use super::peer::{Address, ID_LENGTH, Id, Peer};
use super::routine::ROUTINE;
use super::symptoms;

/// Builds an event from a pattern's captures. `None` if a capture is malformed.
type Build = fn(&Fields<'_>) -> Option<Event>;

/// Makes a table of patterns, each with the expression that builds one part of [`Event`] from the captures.
macro_rules! rules {
    ($part:ident, $fields:ident: $($($pattern:literal)|+ => $event:expr,)*) => {
        &[$((&[$($pattern),+], |#[allow(unused_variables)] $fields| Some(Event::$part($event))),)*]
    };
}

type Rules = &'static [(&'static [&'static str], Build)];

const ACTIONS: Rules = rules! { Action, f:
    "You: kill {names}" => Action::Kill { names: f.text("names")? },
    "You: partition {sides}" => Action::Partition { sides: f.text("sides")? },
    "You: heal" => Action::Heal,
    "You: up {names}" => Action::Up { names: f.text("names")? },
    "You: down" => Action::Down,
};

const SERVER: Rules = rules! { Server, f:
    "Running mode=…, port={port}" => Server::Port(f.number("port")?),
    "No cluster configuration found, I'm {id}" => Server::OwnId { id: f.id("id")?, is_new: true },
    "Node configuration loaded, I'm {id}" | "Sentinel ID is {id}" | "Sentinel runid is {id}"
        => Server::OwnId { id: f.id("id")?, is_new: false },
    "IP address for this node updated to {host}" => Server::OwnHost(f.text("host")?),
    "Server initialized" | "Server started" => Server::Start,
    "DB loaded from " | "DB pre-loaded from " => Server::DataLoaded,
    "Ready to accept connections" | "The server is now ready to accept connections on port {port}"
        => Server::Ready { port: f.number("port") },
    "User requested shutdown" => Server::Shutdown,
    "Redis … crashed by signal" | "Valkey … crashed by signal" | "Out Of Memory allocating"
        | "==> … is not true" | "Guru Meditation" => Server::Crash,
    "Failed listening on port" | "Fatal error" | "Cannot start: " | "Unrecoverable error"
        | "Can't recover from AOF write error" | "Bad file format reading the append only file"
        | "Sorry, the cluster configuration file" | "FATAL: " | "Fatal: " | "Aborting … startup because"
        | "Can't load module from " | "Module Configuration detected without" | "Failed opening Unix socket"
        | "Failed finding TLS support" | "Failed to configure TLS. " | "Can't open or create append-only dir"
        | "Configuring … at the same setting an ACL file path is invalid" | "Invalid preload-file configuration"
        | "Failed to persist the local AOF manifest after preload" | "Configured to not listen anywhere"
        | "Terminating server after rdb file reading failure" => Server::Fatal,
    "Replication backlog created, my new replication IDs are '{id}'"
        | "Setting secondary replication ID to {earlier}, … New replication ID is {id}"
        => Server::NewHistory { id: f.text("id")?, earlier: f.text("earlier") },
};

const REPLICA: Rules = rules! { Replica, f:
    "Connecting to MASTER {master}" | "Reconnecting to MASTER {master}"
        => Replica::Connecting { master: f.address("master")? },
    "Error condition on socket for SYNC: {error}" | "Unable to connect to MASTER: {error}"
        | "Unable to connect to Master: {error}" => Replica::ConnectFailed { error: f.text("error")? },
    "Timeout connecting to the MASTER" => Replica::ConnectFailed { error: "timeout".into() },
    "Error reply to PING from master: {error}" | "Unable to AUTH to MASTER: {error}"
        | "Unexpected reply to PSYNC from master: {error}" | "MASTER aborted replication with an error: {error}"
        | "Master is currently unable to PSYNC but should be in the future: {error}"
        => Replica::Rejected { error: f.get("error")?.trim_matches(['\'', '-', '.']).into() },
    "Connection with master lost" => Replica::LinkLost,
    "MASTER timeout" => Replica::LinkFailed(LinkFailure::Timeout),
    "Timeout receiving bulk data from MASTER" => Replica::LinkFailed(LinkFailure::SnapshotTimeout),
    "I/O error trying to sync with MASTER" => Replica::LinkFailed(LinkFailure::Transfer),
    "Failed trying to load the MASTER synchronization DB" => Replica::LinkFailed(LinkFailure::Load),
    "Can't handle RDB format version" | "Opening the temp file needed for MASTER"
        | "Write error or short write writing to the DB dump file" | "Error writing the received RDB"
        | "Error finalizing the received RDB" | "Main channel closed by master"
        | "Master connection lost while streaming" | "Master replied +CONTINUE to a full resynchronization"
        | "I/O error reading bulk count from MASTER" | "Master did not respond to command during SYNC handshake"
        => Replica::LinkFailed(LinkFailure::Other),
    "Trying a partial resynchronization …(request {id}:{offset})" | "Partial resynchronization not possible"
        => Replica::Request { position: f.text("id").zip(f.number("offset")) },
    "Full resync from master: {id}:{offset}" | "PSYNC is not possible"
        => Replica::FullSync { position: f.text("id").zip(f.number("offset")) },
    "MASTER <-> REPLICA sync: receiving {bytes} bytes from master"
        => Replica::SnapshotSize { bytes: f.number("bytes")? },
    "Done loading RDB, keys loaded: {keys}," => Replica::KeysLoaded { keys: f.number("keys")? },
    "MASTER <-> REPLICA sync: Finished with success" => Replica::FullSyncDone,
    "Successful partial resynchronization with master" => Replica::PartialSyncDone,
    "Master replication ID changed to {id}" => Replica::HistoryRenamed { id: f.text("id")? },
    "Before turning into a replica" => Replica::OffersOwnHistory,
    "REPLICAOF … enabled (user request{client}" | "SLAVE OF … enabled (user request{client}"
        => Replica::Told { own: f.local_address("client") },
    "MASTER MODE enabled{why}" => Replica::MasterMode { cause: cause(f.get("why")?), own: f.local_address("why") },
};

const MASTER: Rules = rules! { Master, f:
    "Replica {replica} asks for synchronization" => Master::Asked { replica: f.address("replica") },
    "Replica … is capable of … channel synchronization" => Master::SecondChannel,
    "Partial resynchronization not accepted: Requested offset for second ID was {offset}, but I can reply up to {limit}"
        => Master::Answered(Answer::Diverged { offset: f.number("offset")?, limit: f.number("limit")? }),
    "Partial resynchronization not accepted: … asked for '{id}'" | "Partial resynchronization not accepted"
        => Master::Answered(Answer::OtherHistory { id: f.text("id") }),
    "Unable to partial resync with … request was: {offset}" | "Unable to partial resync with "
        => Master::Answered(Answer::NotInBacklog { offset: f.number("offset") }),
    "Full resync requested by replica" => Master::Answered(Answer::NoHistory),
    "Partial resynchronization request from … starting from offset {offset}"
        | "Partial resynchronization request from … accepted"
        => Master::Answered(Answer::Continue { offset: f.number("offset") }),
    "Synchronization with replica {replica} succeeded" => Master::Synced { replica: f.address("replica") },
    "Connection with replica {replica} lost" => Master::LinkLost { replica: f.address("replica") },
    "Disconnecting timedout replica…: {replica}" => Master::TimedOut { replica: f.address("replica") },
    "Client {client} for overcoming of output buffer limits"
        => Master::OutputLimit { is_replica: f.client_field("client", "flags")?.contains('S') },
    "FAILOVER requested" => Master::Handover,
};

const CLUSTER: Rules = rules! { Cluster, f:
    "Marking node {node} as failing" | "FAIL message received from {sender} about {node}"
        => Cluster::Failed { node: f.peer("node")?, sender: f.peer("sender") },
    "Clear FAIL state for node {node}" => Cluster::Cleared { node: f.peer("node")? },
    "Cluster state changed: fail" => Cluster::Down,
    "Cluster state changed: ok" => Cluster::Up,
    "Manual failover user request accepted" => Cluster::Manual { is_forced: false },
    "Forced failover user request accepted" => Cluster::Manual { is_forced: true },
    "Start of election delayed for {delay} milliseconds (rank #{rank},…offset {offset})"
        => Cluster::Scheduled { delay: f.number("delay")?, rank: f.number("rank")?, offset: f.number("offset")? },
    "Starting a failover election for epoch {epoch}" => Cluster::Election { epoch: f.number("epoch")? },
    "Failover auth granted to {candidate} for epoch {epoch}"
        => Cluster::Vote { candidate: f.peer("candidate")?, epoch: f.number("epoch")? },
    "Failover auth denied to {candidate}: {reason}"
        => Cluster::Denied { candidate: f.peer("candidate")?, reason: f.text("reason")? },
    "Currently unable to failover: Waiting for votes" => Cluster::Stalled(Stall::Votes),
    "Currently unable to failover: Failover attempt expired" => Cluster::Stalled(Stall::Expired),
    "Currently unable to failover: {reason}" => Cluster::Stalled(Stall::Other(f.text("reason")?)),
    "Manual failover timed out" => Cluster::Stalled(Stall::ManualTimeout),
    "Needed quorum: {needed}. Number of votes received so far: {received}"
        => Cluster::Tally { needed: f.number("needed")?, received: f.number("received")? },
    "Failover election won" => Cluster::Won,
    "Taking over the master" => Cluster::Takeover,
    "configEpoch set to {epoch} after successful failover" => Cluster::ConfigEpoch { epoch: f.number("epoch")? },
    "Setting myself to primary in shard … my old primary is {master}"
        => Cluster::FormerMaster { master: f.peer("master")? },
    "A failover occurred in shard …; node {old} to node {new} with a config epoch of {epoch}"
        => Cluster::Succession { old: f.peer("old")?, new: f.peer("new")?, epoch: f.number("epoch")? },
    "Configuration change detected. Reconfiguring myself as a replica of {master}"
        => Cluster::Reconfigured { master: f.peer("master")? },
    "Migrating to orphaned master {master}" => Cluster::Migrating { master: f.peer("master")? },
    "Address updated for node {node}, now {address}"
        => Cluster::Moved { node: f.id("node")?, address: f.address("address")? },
    "NODE {node} possibly failing" => Cluster::Mention { node: f.peer("node")? },
};

const SENTINEL: Rules = rules! { Sentinel, f:
    "+sentinel sentinel {peer} @ " | "+sentinel-address-switch … for {peer}" => Sentinel::Met { peer: f.peer("peer")? },
    "+sdown master {master}" => Sentinel::Down(f.monitored("master")?),
    "+odown master {master} #quorum …/{quorum}"
        => Sentinel::ObjectivelyDown { master: f.monitored("master")?, quorum: f.number("quorum")? },
    "-sdown master {master}" => Sentinel::Up(f.monitored("master")?),
    "+reset-master master {master}" | "-monitor master {master}" => Sentinel::Reset(f.monitored("master")?),
    "+reboot master {master}" => Sentinel::Rebooted(f.monitored("master")?),
    "+sdown {kind} {peer} @ "
        => Sentinel::PeerDown { peer: f.peer("peer")?, is_sentinel: f.get("kind")? == "sentinel" },
    "-sdown … {peer} @ " => Sentinel::PeerUp { peer: f.peer("peer")? },
    "+new-epoch {epoch}" => Sentinel::NewEpoch { epoch: f.number("epoch")? },
    "+try-failover master {master}" => Sentinel::Attempt(f.monitored("master")?),
    "Executing user requested FAILOVER" => Sentinel::Manual,
    "+vote-for-leader {candidate} {epoch}"
        => Sentinel::Vote { candidate: f.id("candidate")?, epoch: f.number("epoch")? },
    "+elected-leader master {master}" => Sentinel::Elected(f.monitored("master")?),
    "+failover-state-send-slaveof-noone slave … {replica} @ {master}"
        => Sentinel::Promoting { replica: f.address("replica")?, master: f.monitored("master")? },
    "+promoted-slave slave … {replica} @ {master}"
        => Sentinel::Promoted { replica: f.address("replica")?, master: f.monitored("master")? },
    "+config-update-from sentinel {peer} @ " => Sentinel::Met { peer: f.peer("peer")? },
    "+switch-master {master}" => {
        let new = f.get("master")?.splitn(4, ' ').nth(3)?;
        Sentinel::Switch { master: f.monitored("master")?, new: Address::parse(new)? }
    },
    "+convert-to-slave slave … {node} @ " => Sentinel::Converting { node: f.address("node")? },
    "+fix-slave-config slave … {node} @ " => Sentinel::Repointing { node: f.address("node")? },
    "+failover-end-for-timeout " => Sentinel::EndedEarly,
    "-failover-abort-not-elected master {master}"
        => Sentinel::Aborted { master: f.monitored("master")?, why: Abort::NotElected },
    "-failover-abort-no-good-slave master {master}"
        => Sentinel::Aborted { master: f.monitored("master")?, why: Abort::NoGoodReplica },
    "-failover-abort-slave-timeout master {master}"
        => Sentinel::Aborted { master: f.monitored("master")?, why: Abort::ReplicaTimeout },
    "Next failover delay: I will not start a failover before {until}"
        => Sentinel::RetryDelay { until: f.text("until")? },
    "+tilt " => Sentinel::Tilt,
    "-tilt " => Sentinel::TiltOver,
};

/// Redis 8.12 warns whenever its main thread has been off the CPU for 10 ms, which on a busy machine is every
/// second. Only a stall of this many microseconds is long enough to explain a timeout.
const MIN_STALL: u64 = 500_000;

const STALLS: Rules = &[(
    &["Event loop cycle off-CPU…: took {micros}us", "Slow command off-CPU…: took {micros}us"],
    |fields| {
        let micros: u64 = fields.number("micros")?;
        Some(if micros >= MIN_STALL { Event::Warning } else { Event::Routine })
    },
)];

/// Problems that a server logs only as notices.
const NOTICES: Rules = &[(
    &[
        "Asynchronous AOF fsync is taking too long",
        "Disconnecting … to renegotiate replication compression",
        "Failover election for epoch … cannot reach quorum",
        "Ignoring failover auth NACK",
        "Import task … is not retried",
    ],
    |_| Some(Event::Warning),
)];

/// The routine messages come first, because some of them are special cases of a rule.
static PATTERNS: LazyLock<Patterns<Option<Build>>> = LazyLock::new(|| {
    let rules = [ACTIONS, SERVER, REPLICA, MASTER, CLUSTER, SENTINEL, STALLS, NOTICES].into_iter().flatten();
    let rules = rules.flat_map(|(patterns, build)| patterns.iter().map(|pattern| (*pattern, Some(*build))));
    Patterns::new(ROUTINE.iter().map(|pattern| (*pattern, None)).chain(rules))
});

/// Longer than any message that a server logs regularly, and shorter than those of `ha-server`'s safeguards.
const LONG: usize = 60;

/// The event of a message. `None` for a routine message.
pub(crate) fn recognise(message: &str, is_warning: bool) -> Option<Event> {
    if let Some((build, fields)) = PATTERNS.find(message) {
        let event = build?(&fields).unwrap_or(Event::Warning);
        return (event != Event::Routine).then_some(event);
    }
    // Most errors that end the process say so, and each release adds some.
    if message.trim_end_matches('.').ends_with(". Exiting") {
        return Some(Event::Server(Server::Fatal));
    }
    // This is the only message that begins with a value.
    if message.as_bytes().get(ID_LENGTH + 1) == Some(&b'v')
        && let Some(event) = vote_received(message)
    {
        return Some(Event::Sentinel(event));
    }
    let is_safeguard = message.len() > LONG && message.contains(". Redis would ");
    let is_problem = is_warning || is_safeguard;
    (is_problem || symptoms::entry_for(message).is_some()).then_some(Event::Warning)
}

fn vote_received(message: &str) -> Option<Sentinel> {
    let (candidate, epoch) = message.split_once(" voted for ")?.1.split_once(' ')?;
    Some(Sentinel::VoteReceived {
        voter: Id::parse(message)?,
        candidate: Id::parse(candidate)?,
        epoch: number(epoch)?,
    })
}

/// Reads what follows `MASTER MODE enabled`.
fn cause(why: &str) -> Cause {
    match why.trim_start_matches([' ', '(']) {
        why if why.starts_with("failover request") => Cause::Handover,
        why if why.starts_with("CLUSTER RESET") => Cause::Reset,
        why if why.contains(" name=sentinel-") => Cause::Sentinel,
        why if why.contains(" name=") => Cause::Command,
        _ => Cause::Unknown,
    }
}

/// The number with which a text begins.
fn number<T: std::str::FromStr>(text: &str) -> Option<T> {
    text.split(|ch: char| !ch.is_ascii_digit()).next()?.parse().ok()
}

impl Fields<'_> {
    fn text(&self, name: &str) -> Option<Box<str>> {
        self.get(name).map(Box::from)
    }

    fn number<T: std::str::FromStr>(&self, name: &str) -> Option<T> {
        number(self.get(name)?)
    }

    fn id(&self, name: &str) -> Option<Id> {
        Id::parse(self.get(name)?)
    }

    fn address(&self, name: &str) -> Option<Address> {
        Address::parse(self.get(name)?)
    }

    fn peer(&self, name: &str) -> Option<Peer> {
        Peer::parse(self.get(name)?)
    }

    /// Reads `NAME HOST PORT`.
    fn monitored(&self, name: &str) -> Option<Monitored> {
        let (name, address) = self.get(name)?.split_once(' ')?;
        Some(Monitored { name: name.into(), address: Address::parse(address)? })
    }

    /// A field of a client's description, which has the form of a line of `CLIENT LIST`.
    fn client_field(&self, name: &str, field: &str) -> Option<&str> {
        self.get(name)?.split(' ').find_map(|word| word.strip_prefix(field)?.strip_prefix('='))
    }

    /// The node's own end of a client's connection.
    fn local_address(&self, name: &str) -> Option<Address> {
        Address::parse(self.client_field(name, "laddr")?)
    }
}

/// The message without its final full stop, and without the credit that a node gives to the learner's code.
pub(crate) fn bare(message: &str) -> &str {
    let credit = message.find(" by your code (").and_then(|end| message[..end].rfind(", "));
    message[..credit.unwrap_or(message.len())].trim_end_matches(['.', ' ', '"'])
}

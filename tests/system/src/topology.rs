//! What tests of several servers share: who follows whom, when all is equal, which way it came about.

use std::panic::{AssertUnwindSafe, catch_unwind};

use core_types::Frame;

use crate::{Cable, Client, Kind, Server, data, has_redis, newer_or_skip, wait};

/// Flags for servers whose offsets are compared: nothing gets into the stream just because time goes by, and no link is given up
/// for its silence.
pub const QUIET: [&str; 4] = ["--repl-ping-replica-period", "3600", "--repl-timeout", "7200"];

/// How many synchronisations a master has done: full ones, partial ones, and partial ones it was asked for
/// and could not do.
#[derive(Clone, Copy, PartialEq, Eq, Default, Debug)]
pub struct Syncs {
    /// `sync_full`
    pub full: u64,
    /// `sync_partial_ok`
    pub partial: u64,
    /// `sync_partial_err`
    pub refused: u64,
}

impl Syncs {
    /// As `server` counts them.
    pub fn of(server: &Server) -> Syncs {
        let mut client = server.client();
        let [full, partial, refused] =
            ["sync_full", "sync_partial_ok", "sync_partial_err"].map(|field| client.number(field));
        Syncs { full, partial, refused }
    }
}

/// Tells `replica` to follow what listens on `port`.
///
/// # Panics
/// If it does not say `OK`.
pub fn follow(replica: &Server, port: u16) {
    replica.ok(&format!("REPLICAOF 127.0.0.1 {port}"));
}

/// The same over a new cable; waits until the link is up.
pub fn follow_by_cable(replica: &Server, master: &Server) -> Cable {
    let cable = Cable::to(master.port());
    follow(replica, cable.port());
    replica.wait_for_link();
    cable
}

/// Cuts a replica's cable and waits until the replica knows.
pub fn cut_off(replica: &Server, cable: &Cable) {
    cable.cut();
    replica.wait_for_info("master_link_status", "down");
}

/// What one server holds, and how far it is.
#[derive(Clone, PartialEq, Debug)]
struct Standing {
    history: String,
    offset: String,
    digest: Frame,
}

fn standing(client: &mut Client) -> Standing {
    Standing {
        history: client.info("master_replid"),
        offset: client.info("master_repl_offset"),
        digest: client.run("DEBUG DIGEST"),
    }
}

/// True if a master counts all replicas that are attached to it as online: only then do they take part in
/// `WAIT`, and in a failover.
pub fn all_online(master: &mut Client) -> bool {
    (0..master.number("connected_slaves"))
        .all(|index| master.info(&format!("slave{index}")).contains("state=online"))
}

/// Waits until all these servers have equal data at equal offsets of the same history, nothing being written,
/// and their replicas are online.
///
/// # Panics
/// With a line for each server, if that does not come about.
pub fn settle(servers: &[&Server]) {
    let mut clients: Vec<Client> = servers.iter().map(|server| server.client()).collect();
    let mut last = Vec::new();
    let settled = wait::poll(wait::PATIENCE, wait::LONG_PAUSE, || {
        last = clients.iter_mut().map(standing).collect();
        let equal = last.iter().all(|standing| *standing == last[0]);
        // A replica says all this also while its link is down.
        let linked = clients.iter_mut().all(|client| client.info("master_link_status") != "down");
        (equal && linked && clients.iter_mut().all(all_online)).then_some(())
    });
    if settled.is_none() {
        for (server, standing) in servers.iter().zip(&last) {
            let link = server.info("master_link_status");
            eprintln!("{:?} {} link {link:?}: {standing:?}", server.kind(), server.port());
        }
        // If keys differ, this names them.
        servers.iter().for_each(|server| data::assert_equal(&data::read(servers[0]), &data::read(server)));
        panic!("the servers do not become equal");
    }
}

/// Runs a scenario with each combination of master and replica that has one of ours in it, all at the same
/// time. Without Redis only that of ours with ours is run, and the name of the test is printed as skipped.
///
/// # Panics
/// If one of them does; with who was who.
pub fn each_pair(scenario: impl Fn(Kind, Kind) + Sync) {
    let mut pairs = vec![(Kind::Ours, Kind::Ours)];
    if has_redis() {
        pairs.extend([(Kind::Ours, Kind::Redis), (Kind::Redis, Kind::Ours)]);
    }
    together(pairs, |(master, replica)| scenario(*master, *replica));
}

/// Runs a scenario with each server newer than Redis 7.0 that is installed, at the same time; see
/// [`newer_or_skip`](crate::newer_or_skip).
///
/// # Panics
/// If one of them does; with which.
pub fn each_newer(scenario: impl Fn(Kind) + Sync) {
    together(newer_or_skip(), |newer| scenario(*newer));
}

/// Runs a scenario for each of these at the same time.
///
/// # Panics
/// If one of them does; with which.
pub fn together<T: std::fmt::Debug + Send, R: Send>(
    cases: impl IntoIterator<Item = T>,
    scenario: impl Fn(&T) -> R + Sync,
) -> Vec<R> {
    let scenario = &scenario;
    std::thread::scope(|scope| {
        let run = |case: T| {
            // A thread's name tells which test skips something.
            let name = std::thread::current().name().unwrap_or_default().to_owned();
            let run = move || {
                catch_unwind(AssertUnwindSafe(|| scenario(&case)))
                    .map_err(|panic| (format!("{case:?}"), panic))
            };
            std::thread::Builder::new().name(name).spawn_scoped(scope, run).expect("a thread")
        };
        let handles: Vec<_> = cases.into_iter().map(run).collect();
        let results: Vec<_> =
            handles.into_iter().map(|handle| handle.join().expect("it is caught")).collect();
        let result = |result: Result<R, (String, _)>| {
            result.unwrap_or_else(|(case, panic)| {
                eprintln!("the case that failed: {case}");
                std::panic::resume_unwind(panic)
            })
        };
        results.into_iter().map(result).collect()
    })
}

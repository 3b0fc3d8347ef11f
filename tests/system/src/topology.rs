//! Helpers for tests with several servers: linking replicas, waiting for convergence, and counting syncs.

use std::panic::{AssertUnwindSafe, catch_unwind};

use core_types::Frame;

use crate::{Client, Kind, LinkProxy, Server, data, has_redis, newer_or_skip, wait};

/// Flags for servers whose offsets are compared: no periodic pings in the stream, and no link timeouts.
pub const QUIET: [&str; 4] = ["--repl-ping-replica-period", "3600", "--repl-timeout", "7200"];

/// A master's counts of full syncs, accepted partial syncs, and refused partial syncs.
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
    /// Reads the counters from `INFO`.
    pub fn of(server: &Server) -> Syncs {
        let mut client = server.client();
        let [full, partial, refused] =
            ["sync_full", "sync_partial_ok", "sync_partial_err"].map(|field| client.number(field));
        Syncs { full, partial, refused }
    }
}

/// Makes `replica` replicate the server on `port`.
///
/// # Panics
/// If the reply is not `OK`.
pub fn follow(replica: &Server, port: u16) {
    replica.ok(&format!("REPLICAOF 127.0.0.1 {port}"));
}

/// Makes `replica` replicate `master` through a new cable, and waits until the link is up.
pub fn follow_by_cable(replica: &Server, master: &Server) -> LinkProxy {
    let link_proxy = LinkProxy::to(master.port());
    follow(replica, link_proxy.port());
    replica.wait_for_link();
    link_proxy
}

/// Cuts a replica's cable, and waits until the replica reports the link as down.
pub fn cut_off(replica: &Server, link_proxy: &LinkProxy) {
    link_proxy.cut();
    replica.wait_for_info("master_link_status", "down");
}

/// A server's replication ID, offset and data digest.
#[derive(Clone, PartialEq, Debug)]
struct ReplState {
    replid: String,
    offset: String,
    digest: Frame,
}

fn repl_state(client: &mut Client) -> ReplState {
    ReplState {
        replid: client.info("master_replid"),
        offset: client.info("master_repl_offset"),
        digest: client.run("DEBUG DIGEST"),
    }
}

/// True if all of a master's replicas are online. Only then do they count for `WAIT` and for a failover.
pub fn all_online(master: &mut Client) -> bool {
    (0..master.number("connected_slaves"))
        .all(|index| master.info(&format!("slave{index}")).contains("state=online"))
}

/// Waits until these servers have the same replication ID, offset and data, and their replicas are online.
/// There must be no writes meanwhile.
///
/// # Panics
/// On timeout, after printing each server's state.
pub fn settle(servers: &[&Server]) {
    let mut clients: Vec<Client> = servers.iter().map(|server| server.client()).collect();
    let mut last = Vec::new();
    let settled = wait::poll(wait::TIMEOUT, wait::LONG_PAUSE, || {
        last = clients.iter_mut().map(repl_state).collect();
        let equal = last.iter().all(|repl_state| *repl_state == last[0]);
        // Equal states are not enough, because a link may still be down.
        let linked = clients.iter_mut().all(|client| client.info("master_link_status") != "down");
        (equal && linked && clients.iter_mut().all(all_online)).then_some(())
    });
    if settled.is_none() {
        for (server, repl_state) in servers.iter().zip(&last) {
            let link = server.info("master_link_status");
            eprintln!("{:?} {} link {link:?}: {repl_state:?}", server.kind(), server.port());
        }
        // Report the keys that differ, if any.
        servers.iter().for_each(|server| data::assert_equal(&data::read(servers[0]), &data::read(server)));
        panic!("the servers do not become equal");
    }
}

/// Runs a scenario concurrently for each pair of master and replica kinds that includes ours. Without Redis,
/// it runs only with our servers, and the test is reported as skipped.
///
/// # Panics
/// If a scenario panics. The failing pair is printed.
pub fn each_pair(scenario: impl Fn(Kind, Kind) + Sync) {
    let mut pairs = vec![(Kind::Ours, Kind::Ours)];
    if has_redis() {
        pairs.extend([(Kind::Ours, Kind::Redis), (Kind::Redis, Kind::Ours)]);
    }
    together(pairs, |(master, replica)| scenario(*master, *replica));
}

/// Like [`each_pair`], with two servers that are started with [`QUIET`] and not yet linked.
pub fn each_quiet_pair(scenario: impl Fn(Server, Server) + Sync) {
    each_pair(|master, replica| scenario(Server::start(master, &QUIET), Server::start(replica, &QUIET)));
}

/// Runs a scenario with each server newer than Redis 7.0 that is installed, at the same time; see
/// [`newer_or_skip`].
///
/// # Panics
/// If a scenario panics. The failing kind is printed.
pub fn each_newer(scenario: impl Fn(Kind) + Sync) {
    together(newer_or_skip(), |&newer| scenario(newer));
}

/// Runs a scenario for all cases concurrently.
///
/// # Panics
/// If a scenario panics. The failing case is printed.
pub fn together<T: std::fmt::Debug + Send, R: Send>(
    cases: impl IntoIterator<Item = T>,
    scenario: impl Fn(&T) -> R + Sync,
) -> Vec<R> {
    let scenario = &scenario;
    std::thread::scope(|scope| {
        let run = |case: T| {
            // Keep the test's thread name, which `skipped` prints.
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

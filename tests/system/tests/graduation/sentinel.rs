//! Migrates a master, two replicas and three sentinels from our servers to Redis or a newer server.
//!
//! `SENTINEL FAILOVER` alone does not stop the old master. It acknowledges writes until a sentinel demotes
//! it, and those writes are lost (see the last test). So the master first runs `FAILOVER`, which loses
//! nothing, and `SENTINEL FAILOVER` then updates the sentinels. In between, the old master replies `READONLY`
//! to writes.

use std::assert_matches;
use std::sync::{Arc, Mutex};

use core_types::Frame;
use redis::sentinel::{SentinelClient, SentinelServerType};
use redis::{Connection, RedisResult};
use system::topology::each_newer;
use system::writers::{Account, Outcome, Writers, figures};
use system::{Kind, Sentinel, Server, WATCHED, has_redis, wait, with_redis};

use crate::{each_run, outcome, values, wait_for_small_lag};

use Kind::{Ours, Redis};

const WRITERS: usize = 2;

/// How many sentinels must agree.
const QUORUM: usize = 2;

/// The current servers and sentinels.
struct Setup {
    /// The kind of server to migrate to.
    engine: Kind,
    /// Our servers, starting with the original master.
    ours: Vec<Server>,
    /// The real servers, starting with the future master.
    theirs: Vec<Server>,
    sentinels: Vec<Sentinel>,
    sentinel_ports: SentinelPorts,
}

/// The sentinel ports that the clients are configured with.
#[derive(Clone)]
struct SentinelPorts(Arc<Mutex<Vec<u16>>>);

impl Setup {
    fn new(engine: Kind, replicas: usize) -> Setup {
        let mut ours = vec![Server::start(Ours, &[])];
        for _ in 0..replicas {
            ours.push(replica(Ours, &ours[0], 100));
        }

        let watch = |_| Sentinel::start(Ours, ours[0].port(), QUORUM);
        let sentinels: Vec<Sentinel> = (0..3).map(watch).collect();
        let sentinel_ports = SentinelPorts(Arc::default());
        sentinel_ports.set(&sentinels);
        let setup = Setup { ours, engine, theirs: Vec::new(), sentinels, sentinel_ports };
        setup.until_all_see(replicas);
        setup
    }

    /// Waits until each sentinel knows all others and this many linked replicas, and reports a quorum.
    fn until_all_see(&self, replicas: usize) {
        for sentinel in &self.sentinels {
            sentinel.wait_until_it_knows(self.sentinels.len() - 1, replicas);
            let quorum = sentinel.run(&format!("SENTINEL CKQUORUM {WATCHED}"));
            assert_matches!(&quorum, Frame::Simple(text) if text.starts_with("OK"));
        }
    }

    fn until_all_know_priorities(&self, priorities: &[&str]) {
        for sentinel in &self.sentinels {
            wait::until("the priorities to be known", || {
                sentinel.fields_of("REPLICAS", "slave-priority") == priorities
            });
        }
    }
}

impl SentinelPorts {
    fn set(&self, sentinels: &[Sentinel]) {
        *self.0.lock().expect("no client panics") = sentinels.iter().map(Sentinel::port).collect();
    }

    /// Connects to the master that the sentinels report.
    fn connect(&self) -> RedisResult<Connection> {
        let ports = self.0.lock().expect("no client panics").clone();
        let urls: Vec<String> = ports.iter().map(|port| format!("redis://127.0.0.1:{port}")).collect();
        SentinelClient::build(urls, WATCHED.to_owned(), None, SentinelServerType::Master)?.get_connection()
    }

    /// A client that appends numbers to a list, and reconnects after any failure.
    fn writer(self, index: usize) -> impl FnMut(u64, u64) -> Outcome + Send {
        let (list, mut connection, mut connected_in) = (list_of(index), None, 0);
        move |number, generation| {
            let mut open = match connection.take().filter(|_| connected_in == generation) {
                Some(open) => open,
                None => match self.connect() {
                    Ok(fresh) => fresh,
                    Err(error) => return Outcome::Unsent(error.to_string()),
                },
            };
            let outcome = outcome(redis::cmd("RPUSH").arg(&list).arg(number).exec(&mut open));
            if matches!(outcome, Outcome::Done) {
                (connection, connected_in) = (Some(open), generation);
            }
            outcome
        }
    }
}

fn list_of(index: usize) -> String {
    format!("log:{index}")
}

/// Starts a replica. A lower priority is preferred, but 0 is never promoted.
fn replica(kind: Kind, of: &Server, priority: u32) -> Server {
    Server::start_replica(kind, of, &["--replica-priority", &priority.to_string()])
}

/// Adds three real replicas. Once they have the data, the first becomes the only one that may be promoted.
fn join(setup: &mut Setup) {
    for _ in 0..3 {
        setup.theirs.push(replica(setup.engine, &setup.ours[0], 0));
    }
    setup.theirs.iter().for_each(|server| wait_for_small_lag(server, &setup.ours[0]));
    setup.theirs[0].ok("CONFIG SET replica-priority 10");
    for server in &setup.ours {
        server.ok("CONFIG SET replica-priority 0");
    }
    setup.until_all_see(5);
    setup.until_all_know_priorities(&["0", "0", "0", "0", "10"]);
}

/// Fails the master over to the first real replica, and updates the sentinels.
fn take_over(setup: &Setup) {
    let (old, new) = (&setup.ours[0], &setup.theirs[0]);
    old.ok(&format!("FAILOVER TO 127.0.0.1 {} TIMEOUT 5000", new.port()));
    new.wait_for_info("role", "master");
    setup.sentinels[0].ok(&format!("SENTINEL FAILOVER {WATCHED}"));
    setup.sentinels.iter().for_each(|sentinel| sentinel.wait_until_it_names(new.port()));
    for server in setup.ours.iter().chain(&setup.theirs[1..]) {
        server.wait_until_it_follows(new);
    }
    // From now on only real servers may be promoted.
    for server in &setup.theirs {
        server.ok("CONFIG SET replica-priority 100");
    }
    setup.until_all_see(5);
    setup.until_all_know_priorities(&["0", "0", "0", "100", "100"]);
}

/// Resets the sentinels one at a time, so that they forget removed nodes. Each must rediscover the group
/// before the next is reset.
fn reset_all(setup: &Setup, replicas: usize) {
    for sentinel in &setup.sentinels {
        assert_eq!(sentinel.run(&format!("SENTINEL RESET {WATCHED}")), Frame::Integer(1));
        sentinel.wait_until_it_knows(setup.sentinels.len() - 1, replicas);
    }
    setup.until_all_see(replicas);
}

/// Adds a real sentinel before it removes one of ours, so that the group never shrinks.
fn replace_a_sentinel(setup: &mut Setup) {
    setup.sentinels.push(Sentinel::start(setup.engine, setup.theirs[0].port(), QUORUM));
    setup.until_all_see(5);
    // Update the clients' sentinel list before our sentinel is removed.
    setup.sentinel_ports.set(&setup.sentinels[1..]);
    drop(setup.sentinels.remove(0));
    // Hellos are replicated, so a lagging replica could announce the removed sentinel again after a reset.
    let offset = |server: &Server| server.client().number("master_repl_offset");
    let last_hello = offset(&setup.theirs[0]);
    for server in setup.ours.iter().chain(&setup.theirs) {
        wait::until("the last hello to be replicated", || offset(server) >= last_hello);
    }
    reset_all(setup, 5);
}

fn numbers(connection: &mut Connection, index: usize) -> Vec<u64> {
    redis::cmd("LRANGE").arg(list_of(index)).arg(0).arg(-1).query(connection).expect("a list")
}

fn settle(accounts: &[Account], setup: &Setup) {
    let mut connection = wait::find("a connection", || setup.sentinel_ports.connect().ok());
    for (index, account) in accounts.iter().enumerate() {
        account.settle(&numbers(&mut connection, index));
        assert!(account.unanswered.is_empty(), "{:?}", account.errors);
    }
}

/// Runs `act`, which changes the setup, while clients write.
fn during(setup: &mut Setup, act: impl FnOnce(&mut Setup, &Writers)) -> Vec<Account> {
    let writers = (0..WRITERS).map(|index| setup.sentinel_ports.clone().writer(index)).collect();
    Writers::during(writers, |load| act(setup, load))
}

fn graduate(engine: Kind) -> String {
    let mut setup = Setup::new(engine, 2);
    values::write(&mut setup.sentinel_ports.connect().expect("a connection"));
    let values = values::read(&setup.ours[..1]);
    let accounts = during(&mut setup, |setup, load| {
        join(setup);
        load.wait_for_more();
        take_over(setup);
        load.wait_for_more();
        for _ in 0..3 {
            replace_a_sentinel(setup);
            load.reconnect();
        }
        for mut server in setup.ours.drain(..) {
            server.shut_down("NOSAVE");
        }
        reset_all(setup, 2);
        load.reconnect();
    });
    assert!(setup.sentinels.iter().all(|sentinel| sentinel.kind() == engine));
    settle(&accounts, &setup);
    assert_eq!(values::read(&setup.theirs[..1]), values);
    // All replicas used a partial sync with the new master.
    assert_eq!(setup.theirs[0].info("sync_full"), "0");
    survives(&mut setup);
    settle(&accounts, &setup);
    figures(&accounts)
}

/// Checks that the group works without our servers: real sentinels replace a killed real master.
fn survives(setup: &mut Setup) {
    for replica in &setup.theirs[1..] {
        replica.wait_for_offset_of(&setup.theirs[0]);
    }
    let dead = setup.theirs.remove(0);
    let port = dead.port();
    drop(dead);
    for sentinel in &setup.sentinels {
        wait::until("a failover", || sentinel.master_port().is_some_and(|named| named != port));
    }
}

#[test]
fn a_sentinel_group_migrates_to_redis_without_losing_writes() {
    with_redis(|| each_run(|| graduate(Redis)));
}

#[test]
fn a_sentinel_group_migrates_to_newer_servers_without_losing_writes() {
    each_newer(|newer| each_run(|| graduate(newer)));
}

/// Without `FAILOVER` on the master, the writes that it acknowledges after the promotion are lost.
#[test]
fn a_failover_by_sentinel_alone_loses_writes() {
    if !has_redis() {
        return;
    }
    let mut setup = Setup::new(Redis, 0);
    let accounts = during(&mut setup, |setup, _| {
        setup.theirs.push(replica(setup.engine, &setup.ours[0], 10));
        wait_for_small_lag(&setup.theirs[0], &setup.ours[0]);
        setup.until_all_see(1);
        setup.until_all_know_priorities(&["10"]);
        setup.sentinels[0].ok(&format!("SENTINEL FAILOVER {WATCHED}"));
        setup.ours[0].wait_until_it_follows(&setup.theirs[0]);
    });
    let mut connection = setup.sentinel_ports.connect().expect("a connection");
    let lost: usize =
        (0..WRITERS).map(|index| accounts[index].lost(&numbers(&mut connection, index)).len()).sum();
    let done: usize = accounts.iter().map(|account| account.done.len()).sum();
    eprintln!("by SENTINEL FAILOVER alone, {lost} of {done} acknowledged writes are lost");
    assert!(lost > 0, "the old master went on, and nobody ever heard of it");
}

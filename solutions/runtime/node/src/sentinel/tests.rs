//! Tests of one sentinel against fake instances, in virtual time.

use std::assert_matches;
use std::collections::BTreeMap;

use core_types::{Args, Endpoint, Epoch, Frame, Millis, Offset, Rng, RunId};

use super::down_state::answer_without_vote;
use super::instance::Settings;
use super::links::pong_or_error;
use super::replica_selection::Trigger;
use super::{LinkId, Output, Sentinel};
use crate::layers::failover::{Ballot, VoteRequest};

const NAME: &str = "watched";
const DOWN_AFTER: Millis = Millis(1000);
const MASTER: u16 = 7000;
const REPLICA: u16 = 7001;

/// A sentinel, a fake master that can be killed, and fake replicas that are always up.
struct Bench {
    sentinel: Sentinel,
    now: Millis,
    rng: Rng,
    alive: bool,
    /// Whether instances refuse `SUBSCRIBE`.
    refuses_subscribe: bool,
    /// The master of each replica, by port; a replica that was promoted has none.
    masters: BTreeMap<u16, Option<u16>>,
    /// The port of a replica that ignores `SLAVEOF`.
    stubborn: Option<u16>,
    /// The link status lines in the replicas' `INFO`.
    link_status: &'static str,
    /// More lines for the `INFO` of a port.
    extra_info: BTreeMap<u16, String>,
    /// The number of `INFO` requests that the replicas have received.
    infos: usize,
    /// The remote port of each connection.
    links: BTreeMap<LinkId, u16>,
    events: Vec<(Millis, &'static str)>,
    scripts: Vec<Vec<String>>,
}

impl Bench {
    fn new(seed: u64) -> Bench {
        let now = Millis::from_secs(1000);
        let mut rng = Rng::new(seed);
        let mut sentinel = Sentinel::new(RunId::random(&mut rng), 26379, seed, now);
        let settings = Settings {
            down_after: DOWN_AFTER,
            notification_script: Some("/bin/tell".into()),
            ..Settings::new(1)
        };
        sentinel
            .monitor(now, NAME, Endpoint::new("localhost", MASTER), settings)
            .expect("the first of that name");
        Bench {
            sentinel,
            now,
            rng,
            alive: true,
            refuses_subscribe: false,
            masters: BTreeMap::new(),
            stubborn: None,
            link_status: "master_link_status:up\r\n",
            extra_info: BTreeMap::new(),
            infos: 0,
            links: BTreeMap::new(),
            events: Vec::new(),
            scripts: Vec::new(),
        }
    }

    /// Advances time, with a tick every 50 to 100 ms, as in the node.
    fn run(&mut self, time: Millis) {
        let end = self.now + time;
        loop {
            let next = self.now + Millis(1000 / (10 + self.rng.below(10)));
            if next > end {
                self.now = end;
                return;
            }
            self.now = next;
            self.sentinel.tick(next);
            self.serve();
        }
    }

    /// Executes the sentinel's outputs, without any delay.
    fn serve(&mut self) {
        let now = self.now;
        loop {
            let outputs = self.sentinel.take_outputs();
            if outputs.is_empty() {
                return;
            }
            for output in outputs {
                match output {
                    Output::Connect { link, to } if self.alive || to.port != MASTER => {
                        self.links.insert(link, to.port);
                        self.sentinel.link_connected(now, link, "127.0.0.1", "127.0.0.1");
                    }
                    Output::Connect { link, .. } => self.sentinel.link_lost(now, link, "Connection refused"),
                    Output::Send { link, command } => {
                        let Some(port) = self.links.get(&link) else { continue };
                        let reply = self.answer(*port, command.as_args());
                        self.sentinel.answered(now, link, reply);
                    }
                    Output::Close { link } => drop(self.links.remove(&link)),
                    Output::Event { name, .. } => self.events.push((now, name)),
                    Output::Script { args, .. } => self.scripts.push(args),
                    _ => {}
                }
            }
        }
    }

    fn answer(&mut self, port: u16, command: Args<'_>) -> Frame {
        let extra = self.extra_info.get(&port).map_or("", String::as_str);
        match command.name() {
            b"PING" => Frame::Simple("PONG".into()),
            b"INFO" if port != MASTER => {
                self.infos += 1;
                let its_master = self.masters.get(&port).copied().unwrap_or(Some(MASTER));
                let role = its_master.map_or_else(
                    || "role:master\r\n".to_owned(),
                    |its_master| {
                        let status = self.link_status;
                        format!("role:slave\r\nmaster_host:127.0.0.1\r\nmaster_port:{its_master}\r\n{status}")
                    },
                );
                Frame::Bulk(
                    format!("run_id:{port:040}\r\n{role}slave_priority:{port}\r\n{extra}")
                        .into_bytes()
                        .into(),
                )
            }
            b"INFO" => Frame::Bulk(format!("role:master\r\n{extra}").into_bytes().into()),
            b"SLAVEOF" if self.stubborn != Some(port) => {
                let its_master = std::str::from_utf8(&command[2]).expect("a port, or ONE").parse().ok();
                self.masters.insert(port, its_master);
                Frame::Simple("OK".into())
            }
            b"SUBSCRIBE" if self.refuses_subscribe => Frame::Error("NOPERM".into()),
            _ => Frame::Simple("OK".into()),
        }
    }

    /// Kills the master, which closes all its connections.
    fn kill(&mut self) {
        self.alive = false;
        let is_lost = |_: &LinkId, port: &mut u16| *port == MASTER;
        let lost = self.links.iter_mut().filter_map(|(link, state)| is_lost(link, state).then_some(*link));
        for link in lost.collect::<Vec<_>>() {
            self.links.remove(&link);
            self.sentinel.link_lost(self.now, link, "Server closed the connection");
        }
        self.serve();
    }

    fn first(&self, name: &str) -> Option<Millis> {
        self.events.iter().find(|(_, event)| *event == name).map(|(at, _)| *at)
    }

    fn flags(&self) -> Vec<String> {
        let mut reply = bytes::BytesMut::new();
        let mut encoder = crate::layers::wire::Encoder::new(&mut reply, core_types::Protocol::Resp2);
        self.sentinel.show(self.sentinel.masters[NAME].key, &mut encoder);
        String::from_utf8_lossy(&reply).split("\r\n").map(str::to_owned).collect()
    }
}

#[test]
fn sdown_of_a_killed_master_waits_for_the_full_timeout() {
    let mut rng = Rng::new(1);
    for seed in 0..20 {
        let mut bench = Bench::new(seed);
        bench.run(Millis(5000 + rng.below(1000)));
        let killed = bench.now;
        bench.kill();
        bench.run(Millis::from_secs(3));
        let took = bench.first("+sdown").expect("it is down").since(killed);
        // Allow one tick to retry the connection, and one to notice the timeout.
        assert!((DOWN_AFTER..=DOWN_AFTER + Millis(200)).contains(&took), "seed {seed}: after {took:?}");
    }
}

#[test]
fn a_lone_sentinel_fails_over_at_once_even_with_stale_info() {
    let mut rng = Rng::new(1);
    for seed in 0..20 {
        let mut bench = Bench::new(seed);
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", REPLICA)).expect("it is new");
        bench.run(Millis(20_000 + rng.below(10_000)));
        bench.kill();
        bench.run(Millis::from_secs(3));
        assert!(bench.first("+selected-slave").is_some(), "seed {seed}: {:?}", bench.events);
    }
}

#[test]
fn replicas_with_one_replication_id_are_ranked_by_offset() {
    let (old, new) = ("a".repeat(40), "b".repeat(40));
    let parent = |next: u64| format!("master_replid2:{old}\r\nsecond_repl_offset:{next}\r\n");
    // The first replica is ahead in each case.
    let cases = [
        ("it knows no parent after a full sync", [String::new(), parent(101)], false),
        ("it resumed from an earlier offset", [parent(51), parent(101)], false),
        ("only it was flagged as foreign", [String::new(), String::new()], true),
    ];
    for (case, parents, is_flagged) in cases {
        let mut bench = Bench::new(1);
        bench.extra_info.insert(MASTER, format!("master_replid:{old}\r\ndb0:keys=1\r\n"));
        bench.run(Millis(500));
        bench.kill();
        bench.link_status = "master_link_status:down\r\n";
        let replicas = [(0, 500), (1, 400)].map(|(index, offset)| {
            let (port, parent) = (REPLICA + index, &parents[usize::from(index)]);
            let data = format!("master_replid:{new}\r\n{parent}slave_repl_offset:{offset}\r\n");
            bench.extra_info.insert(port, data + "slave_priority:100\r\ndb0:keys=1\r\n");
            bench.sentinel.add_replica(NAME, Endpoint::new("localhost", port)).expect("it is new")
        });
        bench.sentinel.instance_mut(replicas[0]).origin.foreign = is_flagged;
        bench.run(Millis::from_secs(3));
        assert_eq!(bench.masters.get(&REPLICA), Some(&None), "the first replica is not promoted: {case}");
    }
}

#[test]
fn empty_replicas_with_one_replication_id_are_ranked_by_priority() {
    let mut bench = Bench::new(1);
    bench.extra_info.insert(MASTER, format!("master_replid:{}\r\ndb0:keys=1\r\n", "a".repeat(40)));
    bench.run(Millis(500));
    bench.kill();
    bench.link_status = "master_link_status:down\r\n";
    // The preferred replica is a demoted master, whose link has never been up.
    for (port, since) in [(REPLICA, -1), (REPLICA + 1, 1)] {
        let data = format!("master_replid:{}\r\nmaster_link_down_since_seconds:{since}\r\n", "b".repeat(40));
        bench.extra_info.insert(port, data);
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", port)).expect("it is new");
    }
    bench.run(Millis::from_secs(3));
    assert_eq!(bench.masters.get(&REPLICA), Some(&None));
}

#[test]
fn empty_replicas_of_equal_priority_are_ranked_by_offset() {
    let mut bench = Bench::new(1);
    bench.extra_info.insert(MASTER, format!("master_replid:{}\r\ndb0:keys=1\r\n", "a".repeat(40)));
    bench.run(Millis(500));
    bench.kill();
    bench.link_status = "master_link_status:down\r\nmaster_link_down_since_seconds:-1\r\n";
    // The second replica is ahead, and would lose a tie by its run ID.
    for (port, offset) in [(REPLICA, 100), (REPLICA + 1, 200)] {
        let data = format!("master_replid:{}\r\nslave_repl_offset:{offset}\r\n", "b".repeat(40));
        bench.extra_info.insert(port, data + "slave_priority:100\r\n");
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", port)).expect("it is new");
    }
    bench.run(Millis::from_secs(3));
    assert_eq!(bench.masters.get(&(REPLICA + 1)), Some(&None));
}

#[test]
fn an_empty_first_snapshot_does_not_outrank_an_append_only_file() {
    let id = format!("master_replid:{}\r\n", "a".repeat(40));
    let mut bench = Bench::new(1);
    bench.extra_info.insert(MASTER, format!("{id}db0:keys=1\r\n"));
    bench.run(Millis(500));
    bench.kill();
    bench.link_status = "master_link_status:down\r\nmaster_link_down_since_seconds:-1\r\n";
    bench.extra_info.insert(REPLICA, "slave_repl_offset:1\r\ndb0:keys=1\r\n".into());
    bench.extra_info.insert(REPLICA + 1, format!("{id}slave_repl_offset:0\r\n"));
    for port in [REPLICA, REPLICA + 1] {
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", port)).expect("it is new");
    }
    bench.run(Millis::from_secs(3));
    assert_eq!(bench.masters.get(&REPLICA), Some(&None));
}

#[test]
fn a_slow_disk_does_not_abort_the_failover_of_a_lone_sentinel() {
    let mut bench = Bench::new(1);
    bench.sentinel.add_replica(NAME, Endpoint::new("localhost", REPLICA)).expect("it is new");
    bench.run(Millis::from_secs(26));
    bench.kill();
    while bench.sentinel.masters[NAME].failover.is_none() {
        bench.serve();
        bench.now += Millis(100);
        bench.sentinel.tick(bench.now);
    }
    assert!(
        bench.sentinel.choose_replica(NAME, Trigger::Automatic).is_none(),
        "the replica's INFO is too old"
    );
    // The write takes three ticks, during which no output is executed.
    for _ in 0..3 {
        bench.now += Millis(100);
        bench.sentinel.tick(bench.now);
    }
    bench.run(Millis(500));
    assert!(bench.first("+selected-slave").is_some(), "{:?}", bench.events);
}

/// Runs a failover in which one of three replicas ignores `SLAVEOF`. Returns the time from the promotion to
/// the switch, and the timeout events.
fn failover_with_a_stubborn_replica(parallel: usize) -> (Millis, Vec<&'static str>) {
    let mut bench = Bench::new(1);
    let settings = &mut bench.sentinel.masters.get_mut(NAME).expect("it is watched").settings;
    (settings.parallel_syncs, settings.failover_timeout) = (parallel, Millis::from_secs(60));
    for port in REPLICA..REPLICA + 3 {
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", port)).expect("it is new");
    }
    bench.stubborn = Some(REPLICA + 2);
    bench.run(Millis(5000));
    bench.kill();
    bench.run(Millis::from_secs(100));
    let promoted = bench.first("+promoted-slave").expect("there is a replica that takes orders");
    let took = bench.first("+switch-master").expect("each failover ends").since(promoted);
    let reported = |name: &&str| ["-slave-reconf-sent-timeout", "+failover-end-for-timeout"].contains(name);
    (took, bench.events.iter().map(|(_, name)| *name).filter(reported).collect())
}

#[test]
fn an_unresponsive_replica_stalls_a_failover_if_parallel_syncs_is_1() {
    let (took, reported) = failover_with_a_stubborn_replica(2);
    assert!((Millis(10_000)..Millis(12_000)).contains(&took), "{took:?}");
    assert_eq!(reported, ["-slave-reconf-sent-timeout"], "it counts as done, once");

    let (took, reported) = failover_with_a_stubborn_replica(1);
    assert!((Millis(60_000)..Millis(61_000)).contains(&took), "{took:?}");
    assert_eq!(reported.last(), Some(&"+failover-end-for-timeout"));
}

#[test]
fn a_replica_without_a_master_link_is_polled_every_second() {
    let asked = |link_status| {
        let mut bench = Bench::new(1);
        bench.link_status = link_status;
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", REPLICA)).expect("it is new");
        bench.run(Millis::from_secs(30));
        bench.infos
    };
    assert!(asked("master_link_status:up\r\n") < 5);
    for since in ["-1", "7"] {
        let status = format!("master_link_status:down\r\nmaster_link_down_since_seconds:{since}\r\n");
        assert!(asked(status.leak()) > 20, "down since {since}");
    }
}

#[test]
fn a_master_that_returns_within_the_timeout_is_not_flagged_down() {
    for seed in 0..20 {
        let mut bench = Bench::new(seed);
        bench.run(Millis(5000 + 50 * seed));
        bench.kill();
        // The reconnect can take a second, so the timeout is raised to 1.5 seconds below.
        bench.run(Millis(200));
        bench.alive = true;
        bench.sentinel.masters.get_mut(NAME).expect("it is watched").settings.down_after = Millis(1500);
        bench.run(Millis::from_secs(3));
        assert_eq!(bench.first("+sdown"), None, "seed {seed}");
    }
}

#[test]
fn the_notification_script_runs_for_every_warning() {
    let mut bench = Bench::new(1);
    bench.run(Millis(100));
    let candidate = RunId::random(&mut Rng::new(7));
    bench.sentinel.give_opinion(bench.now, "127.0.0.1", 7000, Epoch(3), Some(candidate));
    let hello = format!("127.0.0.1,26380,{candidate},3,{NAME},127.0.0.1,7001,3");
    bench.sentinel.receive_hello(bench.now, &hello);
    bench.run(Millis(100));
    let notifications: Vec<String> = bench.scripts.iter().map(|args| args.join(" ")).collect();
    assert_eq!(
        notifications,
        [
            "+new-epoch 3".to_owned(),
            format!("+vote-for-leader {candidate} 3"),
            format!("+config-update-from sentinel {candidate} 127.0.0.1 26380 @ {NAME} 127.0.0.1 7000"),
            format!("+switch-master {NAME} 127.0.0.1 7000 127.0.0.1 7001"),
        ]
    );
}

#[test]
fn a_refused_subscription_flags_the_instance_as_disconnected() {
    let mut bench = Bench::new(1);
    bench.run(Millis(100));
    assert!(bench.flags().contains(&"master".into()), "{:?}", bench.flags());
    bench.kill();
    (bench.alive, bench.refuses_subscribe) = (true, true);
    bench.run(Millis::from_secs(2));
    assert!(bench.flags().contains(&"master,disconnected".into()), "{:?}", bench.flags());
}

#[test]
fn announce_hostnames_selects_the_name_or_the_address() {
    let mut bench = Bench::new(1);
    bench.run(Millis(100));
    let shown = |bench: &Bench| bench.sentinel.master_address(NAME).expect("it is watched").host;
    assert_eq!(shown(&bench), "127.0.0.1");
    bench.sentinel.announce_hostnames = true;
    assert_eq!(shown(&bench), "localhost");
    bench.sentinel.announce_hostnames = false;
    assert_eq!(shown(&bench), "127.0.0.1");
}

#[test]
fn a_reply_to_ping_reaches_the_layer_as_pong_or_as_an_error_with_a_message() {
    let error = |text: &str| Frame::Error(text.into());
    for reply in
        [Frame::Simple("PONG".into()), error("LOADING Redis is loading"), error("BUSY with a script")]
    {
        assert_eq!(pong_or_error(&reply), reply);
    }
    assert_eq!(pong_or_error(&error("LOADING")), error("LOADING without a message"));
    for reply in [Frame::Simple("OK".into()), Frame::Bulk("PONG".into()), Frame::Integer(1), Frame::Null] {
        assert_eq!(pong_or_error(&reply), error("ERR unexpected reply to PING"), "{reply:?}");
    }
}

#[test]
fn a_request_for_epoch_0_gets_the_last_vote_without_reaching_the_layer() {
    let mut rng = Rng::new(7);
    let [first, second] = [(); 2].map(|()| RunId::random(&mut rng));
    let request = |epoch| VoteRequest { epoch: Epoch(epoch), candidate: first };
    assert!(answer_without_vote(&Ballot::default(), request(0)).is_some());
    assert_eq!(answer_without_vote(&Ballot::default(), request(1)), None);

    let mut bench = Bench::new(1);
    let mut ask = |epoch, candidate| {
        let (_, vote) =
            bench.sentinel.give_opinion(bench.now, "localhost", MASTER, Epoch(epoch), Some(candidate));
        vote.map(|vote| (vote.leader, vote.leader_epoch.0, vote.voted))
    };
    assert_eq!(ask(0, second), Some((None, 0, false)));
    assert_eq!(ask(3, first), Some((Some(first), 3, true)));
    assert_eq!(ask(0, second), Some((Some(first), 3, false)));
}

#[test]
fn a_sentinel_that_its_own_file_lists_is_not_one_of_the_others() {
    let Bench { mut sentinel, mut rng, now, .. } = Bench::new(1);
    let other = RunId::random(&mut rng);
    for (port, id) in [("26379", sentinel.id), ("26380", other)] {
        sentinel
            .configure(now, &["known-sentinel", NAME, "127.0.0.1", port, id.as_str()])
            .expect("it is valid");
    }
    let others = sentinel.other_sentinels(NAME).into_iter().map(|key| sentinel.instance(key).run_id);
    assert_eq!(Vec::from_iter(others), [Some(other)]);

    // The layer's index refers to the shorter list.
    sentinel.receive_hello(now, &format!("127.0.0.1,26381,{other},0,{NAME},127.0.0.1,{MASTER},0"));
    let ports = sentinel.masters[NAME].sentinels.iter().map(|key| sentinel.instance(*key).at.port);
    assert_eq!(Vec::from_iter(ports), [26379, 26381]);
}

#[test]
fn a_replica_whose_info_lacks_a_run_id_gets_one_that_loses_every_tie() {
    let mut bench = Bench::new(1);
    let replicas = [(REPLICA, "run_id:\r\n"), (REPLICA + 1, "")].map(|(port, run_id)| {
        bench.extra_info.insert(port, format!("{run_id}slave_priority:100\r\n"));
        bench.sentinel.add_replica(NAME, Endpoint::new("localhost", port)).expect("it is new")
    });
    bench.run(Millis(500));
    assert!(bench.sentinel.candidate(replicas[0], Offset(0), Trigger::Forced).id.is_some());
    assert_eq!(bench.sentinel.choose_replica(NAME, Trigger::Forced), Some(replicas[1]));
}

const PEER: u16 = 26380;
const GROUPS: [&str; 3] = [NAME, "second", "third"];

/// Three groups, and one other sentinel that has announced itself in all of them.
fn bench_with_peer() -> Bench {
    let mut bench = Bench::new(1);
    for (name, port) in GROUPS.into_iter().zip(MASTER..) {
        let _ = bench.sentinel.monitor(bench.now, name, Endpoint::new("localhost", port), Settings::new(2));
        bench.hello(name, 'a', PEER);
    }
    bench.run(Millis(500));
    bench
}

impl Bench {
    fn hello(&mut self, group: &str, id: char, port: u16) {
        let id = id.to_string().repeat(40);
        self.sentinel.receive_hello(self.now, &format!("127.0.0.1,{port},{id},0,{group},127.0.0.1,1,0"));
    }

    fn links_to(&self, port: u16) -> Vec<LinkId> {
        self.links.iter().filter(|(_, to)| **to == port).map(|(link, _)| *link).collect()
    }

    fn peer_in(&self, group: &str) -> &super::Instance {
        self.sentinel.instance(self.sentinel.masters[group].sentinels[0])
    }
}

#[test]
fn groups_share_the_link_to_a_peer_until_the_last_one_drops_it() {
    for order in [[0, 1, 2], [2, 1, 0], [0, 2, 1]] {
        let mut bench = bench_with_peer();
        let link = bench.links_to(PEER);
        assert_eq!(link.len(), 1);
        for (dropped, index) in order.into_iter().enumerate() {
            assert_eq!(bench.links_to(PEER), link);
            let peer = bench.peer_in(GROUPS[index]);
            assert_eq!(bench.sentinel.link_refcount(peer), 3 - dropped);
            assert!(!peer.is_down() && bench.now.since(peer.contact.hello_at) < Millis(2200));
            bench.sentinel.reset(GROUPS[index]);
            bench.run(Millis::from_secs(40));
        }
        assert_eq!(bench.links_to(PEER), []);
    }
}

#[test]
fn a_reply_on_a_shared_link_reaches_only_the_group_that_has_asked() {
    let mut bench = bench_with_peer();
    for group in GROUPS {
        let peer = bench.sentinel.masters[group].sentinels[0];
        bench.sentinel.send(peer, super::links::Asked::Opinion(Epoch(1)), &["SENTINEL"]);
    }
    bench.sentinel.reset(NAME);
    bench.hello(NAME, 'a', PEER);
    for epoch in 1..=3 {
        let vote = vec![Frame::Integer(1), Frame::Bulk("b".repeat(40).into()), Frame::Integer(epoch)];
        bench.sentinel.answered(bench.now, bench.links_to(PEER)[0], Frame::Array(vote));
    }
    let votes = GROUPS.map(|group| bench.peer_in(group).vote.map(|(_, epoch)| epoch.0));
    assert_eq!(votes, [None, Some(2), Some(3)]);
}

#[test]
fn a_new_address_or_id_of_a_peer_replaces_its_link_in_all_groups() {
    let mut bench = bench_with_peer();
    bench.hello("second", 'a', PEER + 1);
    bench.run(Millis(500));
    assert_eq!(GROUPS.map(|group| bench.peer_in(group).at.port), [PEER + 1; 3]);
    let moved = bench.links_to(PEER + 1);
    assert_eq!((bench.links_to(PEER).len(), moved.len()), (0, 1));

    bench.hello("third", 'b', PEER + 1);
    bench.run(Millis(500));
    assert_eq!(GROUPS.map(|group| bench.sentinel.masters[group].sentinels.len()), [0, 0, 1]);
    assert_matches!(bench.links_to(PEER + 1)[..], [link] if link != moved[0]);
}

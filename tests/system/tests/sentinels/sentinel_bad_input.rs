//! Invalid hellos and odd replies from a master have the same effect on our sentinel as on one of Redis 7.0.
//!
//! # Known differences, and why
//!
//! - A hello is ignored here if it has an invalid port (0, 99999), an ID that is not 40 digits long, or a
//!   non-numeric epoch. Redis uses whatever it can parse: an invalid port makes it forget a known sentinel
//!   until that one's next valid hello.
//! - A hello with the sentinel's own ID is ignored even if it is published directly to the sentinel. Redis
//!   recognises its own ID only on the monitored channel.

use core_types::Frame;
use system::fake_master::FakeMaster;
use system::reply::{pair_value, text_of};
use system::topology::together;
use system::{Kind, Sentinel, Server, WATCHED, both, cases, has_redis, wait, watching};

const FIRST: &str = "1111111111111111111111111111111111111111";
const SECOND: &str = "2222222222222222222222222222222222222222";

/// A sentinel of either kind, with its own master.
struct Side {
    master: Server,
    sentinel: Sentinel,
}

impl Side {
    fn start(kind: Kind) -> Side {
        let master = Server::start(Kind::Ours, &[]);
        let sentinel = Sentinel::start(kind, master.port(), 2);
        wait::until("the first INFO", || sentinel.master_field("runid").len() == 40);
        Side { master, sentinel }
    }

    /// Publishes a hello to the sentinel, as another sentinel would.
    fn hello(&self, hello: &str) {
        let hello = hello.replace("{master}", &self.master.port_text());
        let receivers = self.sentinel.client().call(&["PUBLISH", "__sentinel__:hello", &hello]);
        assert_eq!(receivers, Frame::Integer(1));
    }

    /// Everything that a hello can change.
    fn state(&self) -> Vec<String> {
        let own = self.master.port_text();
        let shown = |name: &str| self.sentinel.master_field(name).replace(&own, "<master>");
        let mut state: Vec<String> = ["ip", "port", "config-epoch", "num-slaves", "num-other-sentinels"]
            .map(|name| format!("{name} {}", shown(name)))
            .into();
        if let Frame::Array(peers) = self.sentinel.run(&format!("SENTINEL SENTINELS {WATCHED}")) {
            let of_peer = |peer: &Frame| {
                let value = |name| text_of(pair_value(peer, name));
                format!("sentinel {}:{} {}", value("ip"), value("port"), value("runid"))
            };
            state.extend(peers.iter().map(of_peer));
        }
        self.sentinel.run("SENTINEL FLUSHCONFIG");
        let epochs = |line: &&str| line.contains("-epoch") || line.contains(" monitor ");
        let file = self.sentinel.file();
        let mut lines: Vec<String> =
            file.lines().filter(epochs).map(|line| line.replace(&own, "<master>")).collect();
        lines.sort();
        state.extend(lines);
        state
    }
}

#[test]
fn invalid_and_forged_hellos_are_handled_as_in_redis() {
    if !has_redis() {
        return;
    }
    let sides = [Kind::Ours, Kind::Redis].map(Side::start);
    let mut before = Vec::new();
    for line in cases(include_str!("../../scripts/hellos.txt"), "hellos") {
        let (hello, changes) = line.strip_suffix(" changes").map_or((line, false), |hello| (hello, true));
        let hello = hello.replace("{first}", FIRST).replace("{second}", SECOND);
        sides.iter().for_each(|side| side.hello(&hello));
        let [ours, real] = sides.each_ref().map(Side::state);
        assert_eq!(ours, real, "after {hello}");
        assert_eq!(ours != before, changes || before.is_empty(), "{hello}: {before:?} became {ours:?}");
        before = ours;
    }
}

/// Runs a scenario with each kind of sentinel and each of the `replies`, which its master sends to `PING`.
fn each_reply(replies: &[&'static str], scenario: impl Fn(&str, &FakeMaster, &Sentinel) + Sync) {
    let kinds = both();
    let cases = replies.iter().flat_map(|pong| kinds.iter().map(move |kind| (*pong, *kind)));
    together(cases, |&(pong, kind)| {
        let master = FakeMaster::start(move |command| {
            let reply = match command.split(' ').next().unwrap_or_default() {
                name if name == "PING" || pong.starts_with("-NOAUTH") => pong,
                "INFO" => "$13\r\nrole:master\r\n\r\n",
                "SUBSCRIBE" => "*3\r\n$9\r\nsubscribe\r\n$18\r\n__sentinel__:hello\r\n:1\r\n",
                "PUBLISH" => ":1\r\n",
                _ => "+OK\r\n",
            };
            Some(reply.into())
        });
        let sentinel = Sentinel::with_lines(kind, &watching(master.port(), 2));
        sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 400"));
        sentinel.ok("SENTINEL DEBUG ping-period 100 info-period 300");
        scenario(pong, &master, &sentinel);
    });
}

fn is_down(sentinel: &Sentinel) -> bool {
    sentinel.master_field("flags").split(',').any(|flag| flag == "s_down")
}

#[test]
fn loading_and_masterdown_replies_count_as_alive() {
    let replies = ["+PONG\r\n", "-LOADING Redis is loading\r\n", "-MASTERDOWN Link with MASTER is down\r\n"];
    each_reply(&replies, |_, master, sentinel| {
        // Wait five times as long as `down-after-milliseconds`.
        wait::until("many answers", || master.received("PING").len() >= 20);
        wait::until("a master that is up", || !is_down(sentinel));
    });
}

#[test]
fn ping_errors_and_timeouts_count_as_down() {
    let busy = "-BUSY Redis is busy running a script.\r\n";
    let replies = ["-NOAUTH Authentication required.\r\n", "-ERR no\r\n", busy, "", "nonsense\r\n", ":1\r\n"];
    each_reply(&replies, |reply, master, sentinel| {
        wait::until("+sdown", || is_down(sentinel));
        // The sentinel keeps pinging, and the master stays down.
        let pings = master.received("PING").len();
        wait::until("more questions", || master.received("PING").len() > pings + 2);
        assert!(is_down(sentinel));
        if reply == busy {
            wait::until("SCRIPT KILL", || master.received("SCRIPT").len() == 1);
            assert!(sentinel.master_field("flags").contains("script_kill_sent"));
        }
    });
}

/// Sentinels with the same ID ignore each other's hellos, so they never reach a quorum. An operator who has
/// copied a file can see that in `num-other-sentinels`.
#[test]
fn sentinels_with_the_same_id_ignore_each_other() {
    if !has_redis() {
        return;
    }
    let master = Server::start(Kind::Ours, &[]);
    let lines = format!("sentinel myid {FIRST}\n{}", watching(master.port(), 2));
    let mut twins = [Kind::Ours, Kind::Ours, Kind::Redis, Kind::Redis]
        .map(|kind| (Sentinel::with_lines(kind, &lines), master.client()));
    for (twin, listener) in &mut twins {
        twin.shorten_periods();
        listener.run("SUBSCRIBE __sentinel__:hello");
        // Wait for three hellos from each, so that all have received the others' hellos.
        let port = format!(",{},", twin.port());
        let (mut received, mut others) = (0, 0);
        while received < 3 {
            others += 1;
            assert!(others < 1000, "port {} says nothing", twin.port());
            let Ok(Frame::Array(parts)) = listener.next_reply() else { panic!("a message") };
            received += usize::from(text_of(&parts[2]).contains(&port));
        }
    }
    for (twin, _) in &twins {
        assert_eq!(twin.master_field("num-other-sentinels"), "0");
        let Frame::Error(text) = twin.run(&format!("SENTINEL CKQUORUM {WATCHED}")) else {
            panic!("no quorum")
        };
        assert!(text.starts_with("NOQUORUM 1 usable Sentinels."), "{text}");
    }
}

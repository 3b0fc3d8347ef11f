//! Invalid hellos and odd replies from a master have the same effect on our sentinel as on one of Redis 7.0.
//!
//! # Known differences, and why
//!
//! - A hello is ignored here if it has an invalid port (0, 99999), an ID that is not 40 digits long, or a
//!   non-numeric epoch. Redis uses whatever it can parse: an invalid port makes it forget a known sentinel
//!   until that one's next valid hello.
//! - A hello with the sentinel's own ID is ignored even if it is published directly to the sentinel. Redis
//!   recognises its own ID only on the monitored channel.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use core_types::Frame;
use system::reply::{pair_value, text_of};
use system::scripted::ScriptedMaster;
use system::topology::together;
use system::{Kind, Sentinel, Server, WATCHED, has_redis, wait, watching};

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
        let hello = hello
            .replace("{master}", &self.master.port_text())
            .replace("{me}", &self.sentinel.port().to_string());
        assert_eq!(
            self.sentinel.client().call(&["PUBLISH", "__sentinel__:hello", &hello]),
            Frame::Integer(1)
        );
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
    // Each hello, and whether it changes the state.
    for (hello, changes) in [
        ("nonsense", false),
        ("127.0.0.1,1,{first},0,watched,127.0.0.1,{master}", false),
        ("127.0.0.1,1,{first},0,watched,127.0.0.1,{master},0,more", false),
        ("127.0.0.1,1,{first},9,another,127.0.0.1,{master},9", false),
        ("127.0.0.1,1,{first},9,Watched,127.0.0.1,{master},9", false),
        // A valid hello from a new sentinel.
        ("127.0.0.1,1,{first},0,watched,127.0.0.1,{master},0", true),
        // The same hello again.
        ("127.0.0.1,1,{first},0,watched,127.0.0.1,{master},0", false),
        // A newer epoch, then a stale one with an old configuration.
        ("127.0.0.1,1,{first},5,watched,127.0.0.1,{master},0", true),
        ("127.0.0.1,1,{first},3,watched,127.0.0.1,1,0", false),
        // A newer configuration with the same master, then stale ones with another master.
        ("127.0.0.1,1,{first},5,watched,127.0.0.1,{master},4", true),
        ("127.0.0.1,1,{first},5,watched,127.0.0.1,1,4", false),
        ("127.0.0.1,1,{first},5,watched,127.0.0.1,1,2", false),
        // A forged port moves the known sentinel, and an invalid host removes it.
        ("127.0.0.1,2,{first},5,watched,127.0.0.1,{master},4", true),
        ("127.0.0.1,2,{second},5,watched,127.0.0.1,{master},4", true),
        ("127.0.0.1,99999,{first},5,watched,127.0.0.1,{master},4", false),
        ("no..host,3,{first},5,watched,127.0.0.1,{master},4", false),
        (",3,{first},5,watched,127.0.0.1,{master},4", false),
        ("no..host,2,{second},5,watched,127.0.0.1,{master},4", true),
        // From an unresolvable sender, the epoch is adopted but the configuration is not.
        ("no..host,2,{second},7,watched,127.0.0.1,1,7", true),
        ("127.0.0.1,2,{second},7,watched,127.0.0.1,{master},4", true),
        // A newer configuration with an invalid master address, then one with another valid address.
        ("127.0.0.1,2,{second},7,watched,no..host,1,5", true),
        ("127.0.0.1,2,{second},7,watched,127.0.0.1,1,7", true),
    ] {
        let hello = hello.replace("{first}", FIRST).replace("{second}", SECOND);
        sides.iter().for_each(|side| side.hello(&hello));
        let [ours, real] = sides.each_ref().map(Side::state);
        assert_eq!(ours, real, "after {hello}");
        assert_eq!(ours != before, changes || before.is_empty(), "{hello}: {before:?} became {ours:?}");
        before = ours;
    }
}

/// A master that replies to `PING` with `pong`. Also returns its counts of `PING` and `SCRIPT KILL`.
fn odd_master(pong: &'static [u8]) -> (ScriptedMaster, Arc<AtomicUsize>, Arc<AtomicUsize>) {
    let counters = [0, 1].map(|_| Arc::new(AtomicUsize::new(0)));
    let [pings, kills] = counters.clone();
    let master = ScriptedMaster::start(move |command| {
        let answer: &[u8] = match command.split(' ').next().unwrap_or_default() {
            "PING" => {
                pings.fetch_add(1, Ordering::SeqCst);
                pong
            }
            _ if pong.starts_with(b"-NOAUTH") => pong,
            "INFO" => b"$13\r\nrole:master\r\n\r\n",
            "SUBSCRIBE" => b"*3\r\n$9\r\nsubscribe\r\n$18\r\n__sentinel__:hello\r\n:1\r\n",
            "PUBLISH" => b":1\r\n",
            "SCRIPT" => {
                kills.fetch_add(1, Ordering::SeqCst);
                b"+OK\r\n"
            }
            _ => b"+OK\r\n",
        };
        Some(answer.to_vec())
    });
    let [pings, kills] = counters;
    (master, pings, kills)
}

fn sentinel_of(kind: Kind, master: &ScriptedMaster) -> Sentinel {
    let sentinel = Sentinel::with_lines(kind, &watching(master.port(), 2));
    sentinel.ok(&format!("SENTINEL SET {WATCHED} down-after-milliseconds 400"));
    sentinel.ok("SENTINEL DEBUG ping-period 100 info-period 300");
    sentinel
}

fn is_down(sentinel: &Sentinel) -> bool {
    sentinel.master_field("flags").split(',').any(|flag| flag == "s_down")
}

#[test]
fn loading_and_masterdown_replies_count_as_alive() {
    if !has_redis() {
        return;
    }
    let answers: [&[u8]; 3] =
        [b"+PONG\r\n", b"-LOADING Redis is loading\r\n", b"-MASTERDOWN Link with MASTER is down\r\n"];
    let cases = answers.iter().flat_map(|answer| [Kind::Ours, Kind::Redis].map(|kind| (*answer, kind)));
    together(cases, |(answer, kind)| {
        let (master, pings, _) = odd_master(answer);
        let sentinel = sentinel_of(*kind, &master);
        // Wait five times as long as `down-after-milliseconds`.
        wait::until("many answers", || pings.load(Ordering::SeqCst) >= 20);
        wait::until(&format!("a master that is up: {}", String::from_utf8_lossy(answer)), || {
            !is_down(&sentinel)
        });
    });
}

#[test]
fn ping_errors_and_timeouts_count_as_down() {
    if !has_redis() {
        return;
    }
    let answers: [&[u8]; 6] = [
        b"-NOAUTH Authentication required.\r\n",
        b"-ERR no\r\n",
        b"-BUSY Redis is busy running a script.\r\n",
        b"",
        b"nonsense\r\n",
        b":1\r\n",
    ];
    let cases = answers.iter().flat_map(|answer| [Kind::Ours, Kind::Redis].map(|kind| (*answer, kind)));
    together(cases, |(answer, kind)| {
        let (master, pings, kills) = odd_master(answer);
        let sentinel = sentinel_of(*kind, &master);
        wait::until("+sdown", || is_down(&sentinel));
        // The sentinel keeps pinging, and the master stays down.
        let asked = pings.load(Ordering::SeqCst);
        wait::until("more questions", || pings.load(Ordering::SeqCst) > asked + 2);
        assert!(is_down(&sentinel), "{}", String::from_utf8_lossy(answer));
        if answer.starts_with(b"-BUSY") {
            wait::until("SCRIPT KILL", || kills.load(Ordering::SeqCst) == 1);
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

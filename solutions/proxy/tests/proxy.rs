//! Tests of the proxy without I/O. The tests play the clients, the servers and the clock.

use std::collections::{BTreeMap, VecDeque};

use bytes::BytesMut;
use core_types::{Millis, Rng};
use node::layers::wire::{CommandDecoder, Limits};
use proxy::config::Config;
use proxy::{Effect, LinkId, Proxy};

/// A proxy with a fake driver.
struct Stage {
    proxy: Proxy,
    now: Millis,
    /// Links to servers, by port.
    links: BTreeMap<u16, LinkId>,
    closed: Vec<LinkId>,
    /// What was written to connections before they were closed.
    last_words: BTreeMap<LinkId, String>,
    log: Vec<String>,
    down: Vec<u16>,
}

impl Stage {
    fn new(settings: &str, servers: u16) -> Stage {
        let list: Vec<String> = (1..=servers).map(|port| format!("\"s:{port}:1\"")).collect();
        let text = format!("[p]\nlisten = \"l:1\"\n{settings}\nservers = [{}]\n", list.join(", "));
        let now = Millis(1000);
        let proxy = Proxy::new(&Config::parse(&text).unwrap(), now);
        let (links, closed, last_words, log, down) = Default::default();
        Stage { proxy, now, links, closed, last_words, log, down }
    }

    fn client(&mut self) -> LinkId {
        self.proxy.accept(self.now, 0)
    }

    fn say(&mut self, client: LinkId, text: &str) {
        self.proxy.receive(self.now, client, text.as_bytes());
        self.settle();
    }

    /// Performs the effects. Connections succeed at once, unless the server is down.
    fn settle(&mut self) {
        while let Some(effect) = self.proxy.poll_effect() {
            match effect {
                Effect::Connect { link, to } if self.down.contains(&to.port) => {
                    self.proxy.connect_failed(self.now, link, "Connection refused");
                    self.proxy.closed(self.now, link);
                }
                Effect::Connect { link, to } => {
                    self.links.insert(to.port, link);
                    self.proxy.connected(self.now, link);
                }
                Effect::Close { link } => {
                    self.closed.push(link);
                    let bytes = self.proxy.pending(link).to_vec();
                    self.last_words.insert(link, String::from_utf8(bytes).unwrap());
                    self.links.retain(|_, known| *known != link);
                    self.proxy.closed(self.now, link);
                }
                Effect::Log { text, .. } => self.log.push(text),
            }
        }
    }

    /// Takes all that is pending for a connection.
    fn take(&mut self, link: LinkId) -> String {
        let bytes = self.proxy.pending(link).to_vec();
        if !bytes.is_empty() {
            self.proxy.sent(self.now, link, bytes.len());
            self.settle();
        }
        let last_words = self.last_words.remove(&link).unwrap_or_default();
        String::from_utf8(bytes).unwrap() + &last_words
    }

    /// Takes the commands that were sent to a server since the last call.
    fn asked(&mut self, port: u16) -> String {
        self.links.get(&port).copied().map(|link| self.take(link)).unwrap_or_default()
    }

    fn answer(&mut self, port: u16, reply: &str) {
        let link = self.links[&port];
        self.proxy.receive(self.now, link, reply.as_bytes());
        self.settle();
    }

    fn wait(&mut self, time: u64) {
        self.now += Millis(time);
        self.proxy.tick(self.now);
        self.settle();
    }

    /// Finds a key that currently maps to this server.
    fn key_at(&mut self, port: u16) -> String {
        let probe = self.client();
        for number in 0.. {
            let key = format!("key{number}");
            self.say(probe, &get(&key));
            let ports: Vec<u16> = self.links.keys().copied().collect();
            for other in ports {
                if !self.asked(other).is_empty() {
                    self.answer(other, "$-1\r\n");
                    if other == port {
                        self.proxy.closed(self.now, probe);
                        return key;
                    }
                }
            }
        }
        unreachable!()
    }
}

fn bulk(size: usize) -> String {
    format!("${size}\r\n{}\r\n", "x".repeat(size))
}

fn get(key: &str) -> String {
    format!("*2\r\n$3\r\nGET\r\n${}\r\n{key}\r\n", key.len())
}

#[test]
fn replies_come_in_the_order_of_the_questions() {
    let mut stage = Stage::new("", 2);
    let (one, two) = (stage.key_at(1), stage.key_at(2));
    let client = stage.client();
    stage.say(client, &format!("{}{}PING\r\nGET {one}\r\n", get(&one), get(&two)));
    assert_eq!(
        stage.asked(1),
        format!("{}{}", get(&one), get(&one)),
        "an inline command goes on as an array"
    );
    assert_eq!(stage.asked(2), get(&two));
    stage.answer(2, "$1\r\nb\r\n");
    assert_eq!(stage.take(client), "");
    stage.answer(1, "$1\r\na\r\n$1");
    assert_eq!(stage.take(client), "$1\r\na\r\n$1\r\nb\r\n+PONG\r\n");
    stage.answer(1, "\r\nc\r\n");
    assert_eq!(stage.take(client), "$1\r\nc\r\n");
}

#[test]
fn a_command_for_several_servers_is_divided_and_put_together() {
    let mut stage = Stage::new("", 2);
    let (one, two) = (stage.key_at(1), stage.key_at(2));
    let client = stage.client();
    stage.say(client, &format!("MGET {two} {one} {two}\r\nDEL {one} {two}\r\nMSET {one} x {two} y\r\n"));
    let (size_one, size_two) = (one.len(), two.len());
    let first = stage.asked(1);
    assert!(first.starts_with(&format!("*2\r\n$4\r\nMGET\r\n${size_one}\r\n{one}\r\n")), "{first}");
    assert!(
        stage
            .asked(2)
            .starts_with(&format!("*3\r\n$4\r\nMGET\r\n${size_two}\r\n{two}\r\n${size_two}\r\n{two}\r\n"))
    );
    stage.answer(1, "*1\r\n$3\r\none\r\n:1\r\n+OK\r\n");
    assert_eq!(stage.take(client), "");
    stage.answer(2, "*2\r\n$3\r\ntwo\r\n$-1\r\n:0\r\n-OOM no room\r\n");
    assert_eq!(stage.take(client), "*3\r\n$3\r\ntwo\r\n$3\r\none\r\n$-1\r\n:1\r\n-OOM no room\r\n");
}

#[test]
fn what_needs_one_server_is_refused_and_the_connection_lives() {
    let mut stage = Stage::new("", 2);
    let client = stage.client();
    stage.say(client, "SUBSCRIBE x\r\nMULTI\r\nGET\r\nNOSUCH x\r\nSELECT 1\r\nPING\r\n");
    let replies = stage.take(client);
    let lines: Vec<&str> = replies.lines().collect();
    assert_eq!(lines.len(), 6, "{replies}");
    assert!(lines[..5].iter().all(|line| line.starts_with("-ERR")), "{replies}");
    assert_eq!(lines[5], "+PONG");
    stage.say(client, "*1\r\n$x\r\n");
    assert!(stage.take(client).starts_with("-ERR Protocol error"));
    assert_eq!(stage.closed, [client]);
}

#[test]
fn a_server_that_fails_answers_everybody_and_is_asked_again() {
    let mut stage = Stage::new("", 2);
    let (one, two) = (stage.key_at(1), stage.key_at(2));
    let client = stage.client();
    stage.say(client, &format!("{}{}MGET {one} {two}\r\n", get(&one), get(&two)));
    let link = stage.links[&1];
    stage.proxy.closed(stage.now, link);
    stage.links.remove(&1);
    stage.settle();
    stage.answer(2, "$1\r\nb\r\n*1\r\n$1\r\nb\r\n");
    let replies = stage.take(client);
    let failed = "-ERR the proxy's server s:1 failed: it closed the connection\r\n";
    assert_eq!(replies, format!("{failed}$1\r\nb\r\n{failed}"));
    assert!(stage.log[0].contains("2 answers are missing"), "{:?}", stage.log);
    // Without auto_eject_hosts the next command tries again.
    stage.down = vec![1];
    stage.say(client, &get(&one));
    assert_eq!(stage.take(client), "-ERR the proxy's server s:1 failed: Connection refused\r\n");
    stage.down.clear();
    stage.say(client, &get(&one));
    stage.answer(1, "$-1\r\n");
    assert_eq!(stage.take(client), "$-1\r\n");
}

#[test]
fn a_dead_server_is_ejected_and_comes_back() {
    let settings =
        "auto_eject_hosts = true\nserver_failure_limit = 2\nserver_retry_timeout = 5000\ntimeout = 400";
    let mut stage = Stage::new(settings, 2);
    let one = stage.key_at(1);
    let client = stage.client();
    stage.say(client, &get(&one));
    assert_eq!(stage.proxy.next_deadline(), Some(stage.now + Millis(400)));
    stage.wait(399);
    assert_eq!(stage.take(client), "");
    stage.wait(1);
    assert_eq!(stage.take(client), "-ERR the proxy's server s:1 failed: it did not answer in time\r\n");
    stage.down = vec![1];
    stage.say(client, &get(&one));
    assert!(stage.take(client).contains("Connection refused"));
    assert!(stage.log.last().unwrap().contains("is ejected for 5000 ms"), "{:?}", stage.log);
    // The ejected server's keys go to the other server.
    stage.say(client, &get(&one));
    assert_eq!(stage.asked(2), get(&one));
    stage.answer(2, "$-1\r\n");
    assert_eq!(stage.take(client), "$-1\r\n");
    stage.down.clear();
    stage.wait(5000);
    stage.say(client, &get(&one));
    assert_eq!(stage.asked(1), get(&one));
}

#[test]
fn without_any_server_the_pool_says_so() {
    let mut stage = Stage::new("auto_eject_hosts = true\nserver_failure_limit = 1", 1);
    let client = stage.client();
    stage.down = vec![1];
    stage.say(client, "GET a\r\nGET a\r\n");
    let replies = stage.take(client);
    stage.say(client, "GET a\r\nPING\r\n");
    assert!(replies.contains("Connection refused"), "{replies}");
    assert_eq!(stage.take(client), "-ERR no server of pool p is in service\r\n+PONG\r\n");
}

#[test]
fn a_server_that_talks_nonsense_is_dropped() {
    for nonsense in ["hello\r\n", "+OK\r\n+OK\r\n", "$-2\r\n"] {
        let mut stage = Stage::new("", 1);
        let client = stage.client();
        stage.say(client, "GET a\r\n");
        let link = stage.links[&1];
        stage.answer(1, nonsense);
        assert_eq!(stage.closed, [link], "{nonsense}");
        assert_eq!(stage.take(client).lines().count(), 1, "{nonsense}");
        stage.say(client, "GET a\r\n");
        stage.answer(1, ":1\r\n");
        assert_eq!(stage.take(client), ":1\r\n", "{nonsense}");
    }
}

#[test]
fn a_password_is_asked_for_and_given() {
    let mut stage = Stage::new("redis_auth = \"secret\"", 1);
    let client = stage.client();
    stage.say(client, "GET a\r\nAUTH wrong\r\nAUTH secret\r\nGET a\r\n");
    let replies = stage.take(client);
    assert!(replies.starts_with("-NOAUTH") && replies.contains("-WRONGPASS") && replies.ends_with("+OK\r\n"));
    assert_eq!(stage.asked(1), format!("*2\r\n$4\r\nAUTH\r\n$6\r\nsecret\r\n{}", get("a")));
    stage.answer(1, "+OK\r\n$-1\r\n");
    assert_eq!(stage.take(client), "$-1\r\n");
}

/// The handshake commands of redis-py, node-redis, ioredis, redis-rs and Lettuce, combined.
#[test]
fn a_client_shakes_hands_in_the_newer_protocol() {
    let mut stage = Stage::new("", 2);
    let client = stage.client();
    stage.say(client, "HELLO 3 SETNAME me\r\n");
    let hello = stage.take(client);
    assert!(hello.starts_with("%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n"), "{hello}");
    assert!(hello.contains("$5\r\nproto\r\n:3\r\n$2\r\nid\r\n:1\r\n"), "{hello}");
    stage.say(client, "CLIENT SETINFO LIB-NAME x\r\nCLIENT GETNAME\r\nSELECT 0\r\nCLIENT TRACKING ON\r\n");
    let replies = stage.take(client);
    assert!(
        replies.starts_with("+OK\r\n$2\r\nme\r\n+OK\r\n-ERR a proxy cannot do CLIENT TRACKING"),
        "{replies}"
    );
    stage.say(client, "INFO\r\n");
    let info = stage.take(client);
    assert!(
        info.starts_with('=') && info.contains("\r\nredis_version:7.") && info.contains("\r\npool:p\r\n")
    );

    // The server link uses RESP3 too. Replies are forwarded unchanged, and push messages are skipped.
    let key = "k";
    stage.say(client, &format!("HGETALL {key}\r\n"));
    let port = if stage.links.contains_key(&1) { 1 } else { 2 };
    let hgetall = "*2\r\n$7\r\nHGETALL\r\n$1\r\nk\r\n";
    assert_eq!(stage.asked(port), format!("*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n{hgetall}"));
    stage.answer(port, "%1\r\n+proto\r\n:3\r\n>1\r\n+news\r\n%1\r\n$1\r\na\r\n$1\r\nb\r\n");
    assert_eq!(stage.take(client), "%1\r\n$1\r\na\r\n$1\r\nb\r\n");
}

#[test]
fn several_answers_are_joined_in_the_client_s_protocol() {
    let mut stage = Stage::new("", 2);
    let (one, two) = (stage.key_at(1), stage.key_at(2));
    stage.links.clear();
    let client = stage.client();
    stage.say(client, &format!("HELLO 3\r\nMGET {one} {two}\r\n"));
    stage.take(client);
    stage.answer(1, "%0\r\n*1\r\n_\r\n");
    stage.answer(2, "%0\r\n*1\r\n$1\r\nx\r\n");
    assert_eq!(stage.take(client), "*2\r\n_\r\n$1\r\nx\r\n");
}

#[test]
fn servers_without_the_newer_protocol_are_found_out_once() {
    let mut stage = Stage::new("auto_eject_hosts = true\nserver_failure_limit = 1", 1);
    let client = stage.client();
    stage.say(client, "HELLO 3\r\nGET a\r\n");
    stage.take(client);
    stage.answer(1, "-ERR unknown command `HELLO`\r\n$-1\r\n");
    let reply = stage.take(client);
    assert!(reply.starts_with("-ERR the proxy's server s:1 failed: it speaks RESP2 only"), "{reply}");
    // The server is not ejected, and the next client's `HELLO 3` is refused.
    let client = stage.client();
    stage.say(client, "HELLO 3\r\nHELLO 2\r\nGET a\r\n");
    let replies = stage.take(client);
    assert!(replies.starts_with("-NOPROTO") && replies.contains("proto\r\n:2\r\n"), "{replies}");
    stage.answer(1, "$-1\r\n");
    assert_eq!(stage.take(client), "$-1\r\n");
}

#[test]
fn a_server_that_wants_a_password_is_told_from_an_old_one() {
    let mut stage = Stage::new("", 1);
    let client = stage.client();
    stage.say(client, "HELLO 3\r\nGET a\r\n");
    stage.take(client);
    stage.answer(1, "-NOAUTH HELLO must be called with the client already authenticated\r\n");
    assert!(stage.take(client).contains("it wants a password"));
    stage.say(client, "HELLO 3\r\n");
    assert!(stage.take(client).starts_with('%'));
}

#[test]
fn a_password_may_come_with_the_greeting() {
    let mut stage = Stage::new("redis_auth = \"secret\"\nredis_db = 2", 1);
    let client = stage.client();
    stage.say(client, "HELLO 3\r\nHELLO 3 AUTH default wrong\r\nGET a\r\n");
    let replies = stage.take(client);
    let errors: Vec<&str> = replies.lines().map(|line| line.split(' ').next().unwrap()).collect();
    assert_eq!(errors, ["-NOAUTH", "-WRONGPASS", "-NOAUTH"]);
    stage.say(client, "HELLO 3 AUTH default secret\r\nGET a\r\n");
    assert!(stage.take(client).starts_with("%7\r\n"));
    let words: Vec<String> =
        stage.asked(1).lines().filter(|line| !line.starts_with(['*', '$'])).map(str::to_owned).collect();
    assert_eq!(words.join(" "), "AUTH secret HELLO 3 SELECT 2 GET a");
}

#[test]
fn an_http_request_is_hung_up_on() {
    for request in ["POST / HTTP/1.1\r\n", "GET / HTTP/1.1\r\nHost: localhost:22121\r\n"] {
        let mut stage = Stage::new("", 1);
        let client = stage.client();
        stage.say(client, &format!("{request}\r\nSET a 1\r\n"));
        assert_eq!((stage.take(client).as_str(), &stage.closed[..]), ("", &[client][..]), "{request}");
        assert!(!stage.asked(1).contains("SET"), "{request}");
        assert!(stage.log[0].contains("speaks HTTP"), "{:?}", stage.log);
        let client = stage.client();
        stage.say(client, request);
        assert_eq!(stage.log.len(), 1, "the log is not to be filled by a web page");
    }
}

#[test]
fn any_server_will_do_where_the_file_says_so() {
    let mut stage = Stage::new("distribution = \"random\"\npreconnect = true", 3);
    stage.settle();
    assert_eq!(stage.links.len(), 3, "they are connected to before anybody asks");
    let client = stage.client();
    let mut counts = [0; 3];
    for _ in 0..300 {
        // All keys of a command go to the same server.
        stage.say(client, "SINTER a b\r\n");
        let port = (1..=3).find(|&port| !stage.asked(port).is_empty()).unwrap();
        stage.answer(port, "*0\r\n");
        assert_eq!(stage.take(client), "*0\r\n");
        counts[usize::from(port) - 1] += 1;
    }
    assert!(counts.iter().all(|&count| count > 60), "{counts:?}");
}

#[test]
fn the_rate_limit_refuses_what_is_too_much() {
    let mut stage = Stage::new("rate_limit = 2", 1);
    let client = stage.client();
    // A client library's handshake does not count against the limit.
    stage.say(client, "HELLO 2\r\nCLIENT SETINFO LIB-NAME x\r\nCLIENT SETINFO LIB-VER 1\r\nINFO\r\n");
    assert!(!stage.take(client).contains("rate limit"));
    stage.say(client, "PING\r\nPING\r\nPING\r\n");
    assert_eq!(stage.take(client), "+PONG\r\n+PONG\r\n-ERR the rate limit of pool p is reached\r\n");
    stage.wait(500);
    stage.say(client, "PING\r\nPING\r\n");
    assert_eq!(stage.take(client), "+PONG\r\n-ERR the rate limit of pool p is reached\r\n");
}

#[test]
fn who_does_not_read_is_not_served() {
    let mut stage = Stage::new("", 1);
    let client = stage.client();
    assert!(stage.proxy.accepts_input(client));
    stage.say(client, "GET a\r\n");
    stage.answer(1, &bulk(2 << 20));
    assert!(!stage.proxy.accepts_input(client));
    assert_eq!(stage.proxy.poll_resumed(), None);
    stage.take(client);
    assert_eq!(stage.proxy.poll_resumed(), Some(client));
    // A client is also paused if its server does not read.
    stage.say(client, &format!("SET a {}\r\n", "x".repeat(60_000)));
    for _ in 0..300 {
        stage.say(client, &format!("SET a {}\r\n", "x".repeat(60_000)));
    }
    assert!(!stage.proxy.accepts_input(client));
    let other = stage.client();
    assert!(stage.proxy.accepts_input(other), "it may want another server");
    stage.say(other, "GET a\r\n");
    assert!(!stage.proxy.accepts_input(other));
    stage.asked(1);
    assert_eq!([stage.proxy.poll_resumed(), stage.proxy.poll_resumed()], [Some(client), Some(other)]);
}

#[test]
fn an_endless_command_closes_only_its_client() {
    let mut stage = Stage::new("client_query_buffer_limit = 1048576", 1);
    let (client, other) = (stage.client(), stage.client());
    stage.say(client, "GET a\r\n*100000\r\n");
    for _ in 0..20 {
        stage.say(client, &bulk(60_000));
    }
    stage.say(other, "GET b\r\n");
    stage.answer(1, ":1\r\n:2\r\n");
    assert_eq!(
        stage.take(client),
        ":1\r\n-ERR the command exceeds client_query_buffer_limit (1048576 bytes)\r\n"
    );
    assert_eq!((stage.take(other), stage.closed), (":2\r\n".to_owned(), vec![client]));
}

const OUTPUT_LIMIT: &str = "client_output_buffer_limit = 1048576";
const OVER_OUTPUT_LIMIT: &str = "-ERR unread replies exceed client_output_buffer_limit (1048576 bytes)\r\n";

#[test]
fn unread_replies_close_only_their_client_and_no_reply_is_cut() {
    let mut stage = Stage::new(OUTPUT_LIMIT, 1);
    let (client, other) = (stage.client(), stage.client());
    stage.say(client, &get("a").repeat(10));
    stage.say(other, "GET b\r\n");
    stage.answer(1, &bulk(300_000));
    stage.proxy.sent(stage.now, client, 100);
    stage.answer(1, &(bulk(300_000).repeat(9) + ":2\r\n"));
    assert!(stage.take(client) == format!("{}{OVER_OUTPUT_LIMIT}", &bulk(300_000)[100..]));
    assert_eq!((stage.take(other), stage.closed), (":2\r\n".to_owned(), vec![client]));
}

#[test]
fn replies_behind_a_slow_server_count_as_unread() {
    let mut stage = Stage::new(OUTPUT_LIMIT, 2);
    let (one, two) = (stage.key_at(1), stage.key_at(2));
    for command in [get(&two), format!("MGET {one} {two}\r\n")] {
        let client = stage.client();
        stage.say(client, &(get(&one) + &command.repeat(4)));
        stage.answer(2, &format!("*1\r\n{}", bulk(300_000)).repeat(4));
        assert_eq!(stage.take(client), OVER_OUTPUT_LIMIT);
    }
}

#[test]
fn one_endless_reply_is_skipped_on_the_shared_link() {
    let mut stage = Stage::new(OUTPUT_LIMIT, 1);
    let (client, other) = (stage.client(), stage.client());
    stage.say(client, "LRANGE a 0 -1\r\n");
    stage.say(other, "GET b\r\n");
    let reply = format!("*10\r\n{}", bulk(300_000).repeat(10));
    let (first, rest) = reply.split_at(2_000_000);
    stage.answer(1, first);
    assert_eq!(stage.take(client), OVER_OUTPUT_LIMIT);
    stage.answer(1, &format!("{rest}:2\r\n"));
    assert_eq!((stage.take(other), stage.closed), (":2\r\n".to_owned(), vec![client]));
}

#[test]
fn one_client_too_many_is_refused_until_another_leaves() {
    for (settings, max_clients) in [("client_connections = 2", 10), ("client_connections = 0", 2)] {
        let mut stage = Stage::new(settings, 1);
        stage.proxy.set_max_clients(max_clients);
        let [first, _, third] = [(); 3].map(|()| stage.client());
        stage.settle();
        assert_eq!(stage.take(third), "-ERR max number of clients reached\r\n");
        stage.say(first, "QUIT\r\n");
        let fourth = stage.client();
        stage.say(fourth, "PING\r\n");
        assert_eq!((stage.take(fourth), stage.closed), ("+PONG\r\n".to_owned(), vec![third, first]));
    }
}

#[test]
fn errors_about_the_state_of_a_server_count_as_failures() {
    for (error, ejected) in [("OOM", true), ("LOADING", true), ("BUSY", true), ("BUSYKEY", false)] {
        let mut stage = Stage::new("auto_eject_hosts = true\nserver_failure_limit = 2", 1);
        let client = stage.client();
        stage.say(client, "SET a 1\r\nSET a 1\r\n");
        let replies = format!("-{error} no\r\n").repeat(2);
        stage.answer(1, &replies);
        assert_eq!(stage.take(client), replies);
        assert_eq!(stage.log.iter().any(|line| line.contains("is ejected")), ejected, "{error}");
    }
}

#[test]
fn a_full_server_is_not_mistaken_for_one_without_resp3() {
    let mut stage = Stage::new("", 1);
    let client = stage.client();
    stage.say(client, "HELLO 3\r\nGET a\r\n");
    stage.answer(1, "-ERR max number of clients reached\r\n");
    assert!(stage.take(client).ends_with("it is loading, busy or full\r\n"));
    stage.say(client, "HELLO 3\r\n");
    assert!(stage.take(client).starts_with('%'));
}

/// The servers echo each key, so that every reply can be matched to its command.
#[test]
fn many_clients_and_servers_never_mix_up_their_replies() {
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let servers = 1 + rng.below(4) as u16;
        let mut stage = Stage::new("", servers);
        let mut clients: Vec<(LinkId, VecDeque<String>, Vec<u8>, String)> = (0..1 + rng.below(4))
            .map(|_| (stage.client(), VecDeque::new(), Vec::new(), String::new()))
            .collect();
        let mut echoes: BTreeMap<u16, Echo> = BTreeMap::new();
        for step in 0..400 {
            let quiet = step > 300;
            let index = rng.below(clients.len() as u64) as usize;
            let (client, expected, unsent, _) = &mut clients[index];
            if !quiet && rng.below(2) == 0 {
                let key = format!("k{}", rng.below(50));
                match rng.below(5) {
                    0 => {
                        let other = format!("k{}", rng.below(50));
                        unsent.extend(format!("MGET {key} {other}\r\n").bytes());
                        let (a, b) = (key.len(), other.len());
                        expected.push_back(format!("*2\r\n${a}\r\n{key}\r\n${b}\r\n{other}\r\n"));
                    }
                    1 => {
                        unsent.extend(b"PING\r\n");
                        expected.push_back("+PONG\r\n".to_owned());
                    }
                    _ => {
                        unsent.extend(get(&key).bytes());
                        expected.push_back(format!("${}\r\n{key}\r\n", key.len()));
                    }
                }
            }
            // Part of the client's output arrives.
            let count = if quiet { unsent.len() } else { rng.below(unsent.len() as u64 + 1) as usize };
            let piece: Vec<u8> = unsent.drain(..count).collect();
            let client = *client;
            stage.proxy.receive(stage.now, client, &piece);
            stage.settle();
            // One server reads its commands, and sends part of its replies.
            let port = 1 + rng.below(u64::from(servers)) as u16;
            let some = |owed| if quiet { owed } else { rng.below(owed as u64 + 1) as usize };
            echoes.entry(port).or_default().serve(&mut stage, port, some);
            for (client, _, _, heard) in &mut clients {
                let said = stage.take(*client);
                heard.push_str(&said);
            }
        }
        for _ in 0..3 {
            for port in 1..=servers {
                echoes.entry(port).or_default().serve(&mut stage, port, |owed| owed);
            }
        }
        for (client, expected, unsent, heard) in &mut clients {
            if !unsent.is_empty() {
                continue;
            }
            heard.push_str(&stage.take(*client));
            let expected: String = expected.iter().map(String::as_str).collect();
            assert_eq!(*heard, expected, "seed {seed}");
        }
    }
}

/// A server that answers `GET key` with the key, and `MGET` with its keys.
#[derive(Default)]
struct Echo {
    input: BytesMut,
    owed: String,
}

impl Echo {
    /// Reads all complete commands, and sends `some` of the pending output.
    fn serve(&mut self, stage: &mut Stage, port: u16, some: impl FnOnce(usize) -> usize) {
        self.input.extend_from_slice(stage.asked(port).as_bytes());
        let mut decoder = CommandDecoder::new();
        while let Some(length) = decoder.decode(&self.input, &Limits::DEFAULT).unwrap() {
            let words = decoder.args(&self.input);
            if words.is(0, "MGET") {
                self.owed += &format!("*{}\r\n", words.len() - 1);
            }
            for key in words.from(1).iter() {
                self.owed += &format!("${}\r\n{}\r\n", key.len(), String::from_utf8_lossy(key));
            }
            let _ = self.input.split_to(length);
        }
        let piece: String = self.owed.drain(..some(self.owed.len())).collect();
        if !piece.is_empty() {
            stage.answer(port, &piece);
        }
    }
}

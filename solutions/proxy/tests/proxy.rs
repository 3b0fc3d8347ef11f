//! Tests of the proxy without I/O. The tests play the clients, the servers and the clock.

use std::collections::{BTreeMap, VecDeque};

use bytes::BytesMut;
use core_types::{Millis, Rng};
use node::layers::wire::{CommandDecoder, Limits};
use proxy::config::Config;
use proxy::{Effect, LinkId, Proxy};

/// A proxy with a fake driver.
struct Setup {
    proxy: Proxy,
    now: Millis,
    /// Links to servers, by port.
    links: BTreeMap<u16, LinkId>,
    closed: Vec<LinkId>,
    /// What was written to connections before they were closed.
    final_output: BTreeMap<LinkId, String>,
    log: Vec<String>,
    down: Vec<u16>,
}

impl Setup {
    fn new(settings: &str, servers: u16) -> Setup {
        let list: Vec<String> = (1..=servers).map(|port| format!("\"s:{port}:1\"")).collect();
        let text = format!("[p]\nlisten = \"l:1\"\n{settings}\nservers = [{}]\n", list.join(", "));
        let now = Millis(1000);
        let proxy = Proxy::new(&Config::parse(&text).unwrap(), now);
        let (links, closed, final_output, log, down) = Default::default();
        Setup { proxy, now, links, closed, final_output, log, down }
    }

    fn client(&mut self) -> LinkId {
        self.proxy.accept(self.now, 0)
    }

    fn send(&mut self, client: LinkId, text: &str) {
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
                    self.final_output.insert(link, String::from_utf8(bytes).unwrap());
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
        let final_output = self.final_output.remove(&link).unwrap_or_default();
        String::from_utf8(bytes).unwrap() + &final_output
    }

    /// Takes the commands that were sent to a server since the last call.
    fn requests(&mut self, port: u16) -> String {
        self.links.get(&port).copied().map(|link| self.take(link)).unwrap_or_default()
    }

    fn reply(&mut self, port: u16, reply: &str) {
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
            self.send(probe, &get(&key));
            let ports: Vec<u16> = self.links.keys().copied().collect();
            for other in ports {
                if !self.requests(other).is_empty() {
                    self.reply(other, "$-1\r\n");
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
fn replies_keep_the_order_of_the_commands() {
    let mut setup = Setup::new("", 2);
    let (one, two) = (setup.key_at(1), setup.key_at(2));
    let client = setup.client();
    setup.send(client, &format!("{}{}PING\r\nGET {one}\r\n", get(&one), get(&two)));
    assert_eq!(
        setup.requests(1),
        format!("{}{}", get(&one), get(&one)),
        "an inline command goes on as an array"
    );
    assert_eq!(setup.requests(2), get(&two));
    setup.reply(2, "$1\r\nb\r\n");
    assert_eq!(setup.take(client), "");
    setup.reply(1, "$1\r\na\r\n$1");
    assert_eq!(setup.take(client), "$1\r\na\r\n$1\r\nb\r\n+PONG\r\n");
    setup.reply(1, "\r\nc\r\n");
    assert_eq!(setup.take(client), "$1\r\nc\r\n");
}

#[test]
fn a_multi_key_command_is_split_and_its_replies_are_joined() {
    let mut setup = Setup::new("", 2);
    let (one, two) = (setup.key_at(1), setup.key_at(2));
    let client = setup.client();
    setup.send(client, &format!("MGET {two} {one} {two}\r\nDEL {one} {two}\r\nMSET {one} x {two} y\r\n"));
    let (size_one, size_two) = (one.len(), two.len());
    let first = setup.requests(1);
    assert!(first.starts_with(&format!("*2\r\n$4\r\nMGET\r\n${size_one}\r\n{one}\r\n")), "{first}");
    assert!(
        setup
            .requests(2)
            .starts_with(&format!("*3\r\n$4\r\nMGET\r\n${size_two}\r\n{two}\r\n${size_two}\r\n{two}\r\n"))
    );
    setup.reply(1, "*1\r\n$3\r\none\r\n:1\r\n+OK\r\n");
    assert_eq!(setup.take(client), "");
    setup.reply(2, "*2\r\n$3\r\ntwo\r\n$-1\r\n:0\r\n-OOM no room\r\n");
    assert_eq!(setup.take(client), "*3\r\n$3\r\ntwo\r\n$3\r\none\r\n$-1\r\n:1\r\n-OOM no room\r\n");
}

#[test]
fn unsupported_commands_are_refused_without_closing_the_client() {
    let mut setup = Setup::new("", 2);
    let client = setup.client();
    setup.send(client, "SUBSCRIBE x\r\nMULTI\r\nGET\r\nNOSUCH x\r\nSELECT 1\r\nPING\r\n");
    let replies = setup.take(client);
    let lines: Vec<&str> = replies.lines().collect();
    assert_eq!(lines.len(), 6, "{replies}");
    assert!(lines[..5].iter().all(|line| line.starts_with("-ERR")), "{replies}");
    assert_eq!(lines[5], "+PONG");
    setup.send(client, "*1\r\n$x\r\n");
    assert!(setup.take(client).starts_with("-ERR Protocol error"));
    assert_eq!(setup.closed, [client]);
}

#[test]
fn a_lost_link_fails_its_requests_and_is_reopened() {
    let mut setup = Setup::new("", 2);
    let (one, two) = (setup.key_at(1), setup.key_at(2));
    let client = setup.client();
    setup.send(client, &format!("{}{}MGET {one} {two}\r\n", get(&one), get(&two)));
    let link = setup.links[&1];
    setup.proxy.closed(setup.now, link);
    setup.links.remove(&1);
    setup.settle();
    setup.reply(2, "$1\r\nb\r\n*1\r\n$1\r\nb\r\n");
    let replies = setup.take(client);
    let failed = "-ERR the proxy's server s:1 failed: it closed the connection\r\n";
    assert_eq!(replies, format!("{failed}$1\r\nb\r\n{failed}"));
    assert!(setup.log[0].contains("2 answers are missing"), "{:?}", setup.log);
    // Without auto_eject_hosts the next command tries again.
    setup.down = vec![1];
    setup.send(client, &get(&one));
    assert_eq!(setup.take(client), "-ERR the proxy's server s:1 failed: Connection refused\r\n");
    setup.down.clear();
    setup.send(client, &get(&one));
    setup.reply(1, "$-1\r\n");
    assert_eq!(setup.take(client), "$-1\r\n");
}

#[test]
fn a_dead_server_is_ejected_and_later_readmitted() {
    let settings =
        "auto_eject_hosts = true\nserver_failure_limit = 2\nserver_retry_timeout = 5000\ntimeout = 400";
    let mut setup = Setup::new(settings, 2);
    let one = setup.key_at(1);
    let client = setup.client();
    setup.send(client, &get(&one));
    assert_eq!(setup.proxy.next_deadline(), Some(setup.now + Millis(400)));
    setup.wait(399);
    assert_eq!(setup.take(client), "");
    setup.wait(1);
    assert_eq!(setup.take(client), "-ERR the proxy's server s:1 failed: it did not answer in time\r\n");
    setup.down = vec![1];
    setup.send(client, &get(&one));
    assert!(setup.take(client).contains("Connection refused"));
    assert!(setup.log.last().unwrap().contains("is ejected for 5000 ms"), "{:?}", setup.log);
    // The ejected server's keys go to the other server.
    setup.send(client, &get(&one));
    assert_eq!(setup.requests(2), get(&one));
    setup.reply(2, "$-1\r\n");
    assert_eq!(setup.take(client), "$-1\r\n");
    setup.down.clear();
    setup.wait(5000);
    setup.send(client, &get(&one));
    assert_eq!(setup.requests(1), get(&one));
}

#[test]
fn commands_fail_when_all_servers_are_ejected() {
    let mut setup = Setup::new("auto_eject_hosts = true\nserver_failure_limit = 1", 1);
    let client = setup.client();
    setup.down = vec![1];
    setup.send(client, "GET a\r\nGET a\r\n");
    let replies = setup.take(client);
    setup.send(client, "GET a\r\nPING\r\n");
    assert!(replies.contains("Connection refused"), "{replies}");
    assert_eq!(setup.take(client), "-ERR no server of pool p is in service\r\n+PONG\r\n");
}

#[test]
fn an_invalid_reply_closes_the_server_link() {
    for invalid in ["hello\r\n", "+OK\r\n+OK\r\n", "$-2\r\n"] {
        let mut setup = Setup::new("", 1);
        let client = setup.client();
        setup.send(client, "GET a\r\n");
        let link = setup.links[&1];
        setup.reply(1, invalid);
        assert_eq!(setup.closed, [link], "{invalid}");
        assert_eq!(setup.take(client).lines().count(), 1, "{invalid}");
        setup.send(client, "GET a\r\n");
        setup.reply(1, ":1\r\n");
        assert_eq!(setup.take(client), ":1\r\n", "{invalid}");
    }
}

#[test]
fn the_password_is_required_from_clients_and_sent_to_servers() {
    let mut setup = Setup::new("redis_auth = \"secret\"", 1);
    let client = setup.client();
    setup.send(client, "GET a\r\nAUTH wrong\r\nAUTH secret\r\nGET a\r\n");
    let replies = setup.take(client);
    assert!(replies.starts_with("-NOAUTH") && replies.contains("-WRONGPASS") && replies.ends_with("+OK\r\n"));
    assert_eq!(setup.requests(1), format!("*2\r\n$4\r\nAUTH\r\n$6\r\nsecret\r\n{}", get("a")));
    setup.reply(1, "+OK\r\n$-1\r\n");
    assert_eq!(setup.take(client), "$-1\r\n");
}

/// The handshake commands of redis-py, node-redis, ioredis, redis-rs and Lettuce, combined.
#[test]
fn hello_3_selects_the_newer_protocol_for_client_and_server() {
    let mut setup = Setup::new("", 2);
    let client = setup.client();
    setup.send(client, "HELLO 3 SETNAME me\r\n");
    let hello = setup.take(client);
    assert!(hello.starts_with("%7\r\n$6\r\nserver\r\n$5\r\nredis\r\n$7\r\nversion\r\n"), "{hello}");
    assert!(hello.contains("$5\r\nproto\r\n:3\r\n$2\r\nid\r\n:1\r\n"), "{hello}");
    setup.send(client, "CLIENT SETINFO LIB-NAME x\r\nCLIENT GETNAME\r\nSELECT 0\r\nCLIENT TRACKING ON\r\n");
    let replies = setup.take(client);
    assert!(
        replies.starts_with("+OK\r\n$2\r\nme\r\n+OK\r\n-ERR a proxy cannot do CLIENT TRACKING"),
        "{replies}"
    );
    setup.send(client, "INFO\r\n");
    let info = setup.take(client);
    assert!(
        info.starts_with('=') && info.contains("\r\nredis_version:7.") && info.contains("\r\npool:p\r\n")
    );

    // The server link uses RESP3 too. Replies are forwarded unchanged, and push messages are skipped.
    let key = "k";
    setup.send(client, &format!("HGETALL {key}\r\n"));
    let port = if setup.links.contains_key(&1) { 1 } else { 2 };
    let hgetall = "*2\r\n$7\r\nHGETALL\r\n$1\r\nk\r\n";
    assert_eq!(setup.requests(port), format!("*2\r\n$5\r\nHELLO\r\n$1\r\n3\r\n{hgetall}"));
    setup.reply(port, "%1\r\n+proto\r\n:3\r\n>1\r\n+news\r\n%1\r\n$1\r\na\r\n$1\r\nb\r\n");
    assert_eq!(setup.take(client), "%1\r\n$1\r\na\r\n$1\r\nb\r\n");
}

#[test]
fn joined_replies_use_the_protocol_of_the_client() {
    let mut setup = Setup::new("", 2);
    let (one, two) = (setup.key_at(1), setup.key_at(2));
    setup.links.clear();
    let client = setup.client();
    setup.send(client, &format!("HELLO 3\r\nMGET {one} {two}\r\n"));
    setup.take(client);
    setup.reply(1, "%0\r\n*1\r\n_\r\n");
    setup.reply(2, "%0\r\n*1\r\n$1\r\nx\r\n");
    assert_eq!(setup.take(client), "*2\r\n_\r\n$1\r\nx\r\n");
}

#[test]
fn hello_3_is_refused_after_a_server_rejects_the_newer_protocol() {
    let mut setup = Setup::new("auto_eject_hosts = true\nserver_failure_limit = 1", 1);
    let client = setup.client();
    setup.send(client, "HELLO 3\r\nGET a\r\n");
    setup.take(client);
    setup.reply(1, "-ERR unknown command `HELLO`\r\n$-1\r\n");
    let reply = setup.take(client);
    assert!(reply.starts_with("-ERR the proxy's server s:1 failed: it speaks RESP2 only"), "{reply}");
    // The server is not ejected, and the next client's `HELLO 3` is refused.
    let client = setup.client();
    setup.send(client, "HELLO 3\r\nHELLO 2\r\nGET a\r\n");
    let replies = setup.take(client);
    assert!(replies.starts_with("-NOPROTO") && replies.contains("proto\r\n:2\r\n"), "{replies}");
    setup.reply(1, "$-1\r\n");
    assert_eq!(setup.take(client), "$-1\r\n");
}

#[test]
fn a_noauth_error_is_not_mistaken_for_missing_resp3() {
    let mut setup = Setup::new("", 1);
    let client = setup.client();
    setup.send(client, "HELLO 3\r\nGET a\r\n");
    setup.take(client);
    setup.reply(1, "-NOAUTH HELLO must be called with the client already authenticated\r\n");
    assert!(setup.take(client).contains("it wants a password"));
    setup.send(client, "HELLO 3\r\n");
    assert!(setup.take(client).starts_with('%'));
}

#[test]
fn hello_can_authenticate_a_client() {
    let mut setup = Setup::new("redis_auth = \"secret\"\nredis_db = 2", 1);
    let client = setup.client();
    setup.send(client, "HELLO 3\r\nHELLO 3 AUTH default wrong\r\nGET a\r\n");
    let replies = setup.take(client);
    let errors: Vec<&str> = replies.lines().map(|line| line.split(' ').next().unwrap()).collect();
    assert_eq!(errors, ["-NOAUTH", "-WRONGPASS", "-NOAUTH"]);
    setup.send(client, "HELLO 3 AUTH default secret\r\nGET a\r\n");
    assert!(setup.take(client).starts_with("%7\r\n"));
    let args: Vec<String> =
        setup.requests(1).lines().filter(|line| !line.starts_with(['*', '$'])).map(str::to_owned).collect();
    assert_eq!(args.join(" "), "AUTH secret HELLO 3 SELECT 2 GET a");
}

#[test]
fn an_http_request_closes_the_connection() {
    for request in ["POST / HTTP/1.1\r\n", "GET / HTTP/1.1\r\nHost: localhost:22121\r\n"] {
        let mut setup = Setup::new("", 1);
        let client = setup.client();
        setup.send(client, &format!("{request}\r\nSET a 1\r\n"));
        assert_eq!((setup.take(client).as_str(), &setup.closed[..]), ("", &[client][..]), "{request}");
        assert!(!setup.requests(1).contains("SET"), "{request}");
        assert!(setup.log[0].contains("speaks HTTP"), "{:?}", setup.log);
        let client = setup.client();
        setup.send(client, request);
        assert_eq!(setup.log.len(), 1, "the log is not to be filled by a web page");
    }
}

#[test]
fn random_distribution_uses_all_servers() {
    let mut setup = Setup::new("distribution = \"random\"\npreconnect = true", 3);
    setup.settle();
    assert_eq!(setup.links.len(), 3, "they are connected to before anybody asks");
    let client = setup.client();
    let mut counts = [0; 3];
    for _ in 0..300 {
        // All keys of a command go to the same server.
        setup.send(client, "SINTER a b\r\n");
        let port = (1..=3).find(|&port| !setup.requests(port).is_empty()).unwrap();
        setup.reply(port, "*0\r\n");
        assert_eq!(setup.take(client), "*0\r\n");
        counts[usize::from(port) - 1] += 1;
    }
    assert!(counts.iter().all(|&count| count > 60), "{counts:?}");
}

#[test]
fn commands_over_the_rate_limit_are_refused() {
    let mut setup = Setup::new("rate_limit = 2", 1);
    let client = setup.client();
    // A client library's handshake does not count against the limit.
    setup.send(client, "HELLO 2\r\nCLIENT SETINFO LIB-NAME x\r\nCLIENT SETINFO LIB-VER 1\r\nINFO\r\n");
    assert!(!setup.take(client).contains("rate limit"));
    setup.send(client, "PING\r\nPING\r\nPING\r\n");
    assert_eq!(setup.take(client), "+PONG\r\n+PONG\r\n-ERR the rate limit of pool p is reached\r\n");
    setup.wait(500);
    setup.send(client, "PING\r\nPING\r\n");
    assert_eq!(setup.take(client), "+PONG\r\n-ERR the rate limit of pool p is reached\r\n");
}

#[test]
fn a_client_is_paused_while_its_output_or_its_server_is_full() {
    let mut setup = Setup::new("", 1);
    let client = setup.client();
    assert!(setup.proxy.accepts_input(client));
    setup.send(client, "GET a\r\n");
    setup.reply(1, &bulk(2 << 20));
    assert!(!setup.proxy.accepts_input(client));
    assert_eq!(setup.proxy.poll_resumed(), None);
    setup.take(client);
    assert_eq!(setup.proxy.poll_resumed(), Some(client));
    // A client is also paused if its server does not read.
    setup.send(client, &format!("SET a {}\r\n", "x".repeat(60_000)));
    for _ in 0..300 {
        setup.send(client, &format!("SET a {}\r\n", "x".repeat(60_000)));
    }
    assert!(!setup.proxy.accepts_input(client));
    let other = setup.client();
    assert!(setup.proxy.accepts_input(other), "it may want another server");
    setup.send(other, "GET a\r\n");
    assert!(!setup.proxy.accepts_input(other));
    setup.requests(1);
    assert_eq!([setup.proxy.poll_resumed(), setup.proxy.poll_resumed()], [Some(client), Some(other)]);
}

#[test]
fn an_oversized_command_closes_only_its_client() {
    let mut setup = Setup::new("client_query_buffer_limit = 1048576", 1);
    let (client, other) = (setup.client(), setup.client());
    setup.send(client, "GET a\r\n*100000\r\n");
    for _ in 0..20 {
        setup.send(client, &bulk(60_000));
    }
    setup.send(other, "GET b\r\n");
    setup.reply(1, ":1\r\n:2\r\n");
    assert_eq!(
        setup.take(client),
        ":1\r\n-ERR the command exceeds client_query_buffer_limit (1048576 bytes)\r\n"
    );
    assert_eq!((setup.take(other), setup.closed), (":2\r\n".to_owned(), vec![client]));
}

const OUTPUT_LIMIT: &str = "client_output_buffer_limit = 1048576";
const OVER_OUTPUT_LIMIT: &str = "-ERR unread replies exceed client_output_buffer_limit (1048576 bytes)\r\n";

#[test]
fn unread_replies_close_only_their_client_and_no_reply_is_cut() {
    let mut setup = Setup::new(OUTPUT_LIMIT, 1);
    let (client, other) = (setup.client(), setup.client());
    setup.send(client, &get("a").repeat(10));
    setup.send(other, "GET b\r\n");
    setup.reply(1, &bulk(300_000));
    setup.proxy.sent(setup.now, client, 100);
    setup.reply(1, &(bulk(300_000).repeat(9) + ":2\r\n"));
    assert!(setup.take(client) == format!("{}{OVER_OUTPUT_LIMIT}", &bulk(300_000)[100..]));
    assert_eq!((setup.take(other), setup.closed), (":2\r\n".to_owned(), vec![client]));
}

#[test]
fn replies_behind_a_slow_server_count_as_unread() {
    let mut setup = Setup::new(OUTPUT_LIMIT, 2);
    let (one, two) = (setup.key_at(1), setup.key_at(2));
    for command in [get(&two), format!("MGET {one} {two}\r\n")] {
        let client = setup.client();
        setup.send(client, &(get(&one) + &command.repeat(4)));
        setup.reply(2, &format!("*1\r\n{}", bulk(300_000)).repeat(4));
        assert_eq!(setup.take(client), OVER_OUTPUT_LIMIT);
    }
}

#[test]
fn an_oversized_reply_is_skipped_on_the_shared_link() {
    let mut setup = Setup::new(OUTPUT_LIMIT, 1);
    let (client, other) = (setup.client(), setup.client());
    setup.send(client, "LRANGE a 0 -1\r\n");
    setup.send(other, "GET b\r\n");
    let reply = format!("*10\r\n{}", bulk(300_000).repeat(10));
    let (first, rest) = reply.split_at(2_000_000);
    setup.reply(1, first);
    assert_eq!(setup.take(client), OVER_OUTPUT_LIMIT);
    setup.reply(1, &format!("{rest}:2\r\n"));
    assert_eq!((setup.take(other), setup.closed), (":2\r\n".to_owned(), vec![client]));
}

#[test]
fn clients_over_the_limit_are_refused_until_one_leaves() {
    for (settings, max_clients) in [("client_connections = 2", 10), ("client_connections = 0", 2)] {
        let mut setup = Setup::new(settings, 1);
        setup.proxy.set_max_clients(max_clients);
        let [first, _, third] = [(); 3].map(|()| setup.client());
        setup.settle();
        assert_eq!(setup.take(third), "-ERR max number of clients reached\r\n");
        setup.send(first, "QUIT\r\n");
        let fourth = setup.client();
        setup.send(fourth, "PING\r\n");
        assert_eq!((setup.take(fourth), setup.closed), ("+PONG\r\n".to_owned(), vec![third, first]));
    }
}

#[test]
fn oom_loading_and_busy_errors_count_as_server_failures() {
    for (error, ejected) in [("OOM", true), ("LOADING", true), ("BUSY", true), ("BUSYKEY", false)] {
        let mut setup = Setup::new("auto_eject_hosts = true\nserver_failure_limit = 2", 1);
        let client = setup.client();
        setup.send(client, "SET a 1\r\nSET a 1\r\n");
        let replies = format!("-{error} no\r\n").repeat(2);
        setup.reply(1, &replies);
        assert_eq!(setup.take(client), replies);
        assert_eq!(setup.log.iter().any(|line| line.contains("is ejected")), ejected, "{error}");
    }
}

#[test]
fn a_full_server_is_not_mistaken_for_one_without_resp3() {
    let mut setup = Setup::new("", 1);
    let client = setup.client();
    setup.send(client, "HELLO 3\r\nGET a\r\n");
    setup.reply(1, "-ERR max number of clients reached\r\n");
    assert!(setup.take(client).ends_with("it is loading, busy or full\r\n"));
    setup.send(client, "HELLO 3\r\n");
    assert!(setup.take(client).starts_with('%'));
}

/// The servers echo each key, so that every reply can be matched to its command.
#[test]
fn many_clients_and_servers_never_mix_up_their_replies() {
    for seed in 0..300 {
        let mut rng = Rng::new(seed);
        let servers = 1 + rng.below(4) as u16;
        let mut setup = Setup::new("", servers);
        let mut clients: Vec<(LinkId, VecDeque<String>, Vec<u8>, String)> = (0..1 + rng.below(4))
            .map(|_| (setup.client(), VecDeque::new(), Vec::new(), String::new()))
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
            setup.proxy.receive(setup.now, client, &piece);
            setup.settle();
            // One server reads its commands, and sends part of its replies.
            let port = 1 + rng.below(u64::from(servers)) as u16;
            let some = |pending| if quiet { pending } else { rng.below(pending as u64 + 1) as usize };
            echoes.entry(port).or_default().serve(&mut setup, port, some);
            for (client, _, _, received) in &mut clients {
                let output = setup.take(*client);
                received.push_str(&output);
            }
        }
        for _ in 0..3 {
            for port in 1..=servers {
                echoes.entry(port).or_default().serve(&mut setup, port, |pending| pending);
            }
        }
        for (client, expected, unsent, received) in &mut clients {
            if !unsent.is_empty() {
                continue;
            }
            received.push_str(&setup.take(*client));
            let expected: String = expected.iter().map(String::as_str).collect();
            assert_eq!(*received, expected, "seed {seed}");
        }
    }
}

/// A server that answers `GET key` with the key, and `MGET` with its keys.
#[derive(Default)]
struct Echo {
    input: BytesMut,
    pending: String,
}

impl Echo {
    /// Reads all complete commands, and sends `some` of the pending output.
    fn serve(&mut self, setup: &mut Setup, port: u16, some: impl FnOnce(usize) -> usize) {
        self.input.extend_from_slice(setup.requests(port).as_bytes());
        let mut decoder = CommandDecoder::new();
        while let Some(length) = decoder.decode(&self.input, &Limits::DEFAULT).unwrap() {
            let args = decoder.args(&self.input);
            if args.is(0, "MGET") {
                self.pending += &format!("*{}\r\n", args.len() - 1);
            }
            for key in args.from(1).iter() {
                self.pending += &format!("${}\r\n{}\r\n", key.len(), String::from_utf8_lossy(key));
            }
            let _ = self.input.split_to(length);
        }
        let piece: String = self.pending.drain(..some(self.pending.len())).collect();
        if !piece.is_empty() {
            setup.reply(port, &piece);
        }
    }
}

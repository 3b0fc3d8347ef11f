//! `ha-proxy` in front of real processes, and compared with Twemproxy.

use std::assert_matches;
use std::collections::BTreeMap;
use std::io::Write;
use std::net::{Shutdown, TcpStream};
use std::time::Duration;

use core_types::Frame;
use redis::TypedCommands;
use system::reply::{bulk, ok};
use system::{Client, Kind, Proxy, ProxyKind, Server, redis_tool_or_skip, wait};

fn servers(count: usize) -> Vec<Server> {
    (0..count).map(|_| Server::start(Kind::Ours, &[])).collect()
}

fn ports(servers: &[Server]) -> Vec<u16> {
    servers.iter().map(Server::port).collect()
}

#[test]
fn the_proxy_presents_three_servers_as_one() {
    let servers = servers(3);
    // Avoid fnv1a_64, which puts keys that differ only in their last character close together on the ring.
    let settings = [("hash", "md5"), ("hash_tag", "{}")];
    let proxy = Proxy::start(ProxyKind::Ours, &settings, &ports(&servers));
    let mut client = proxy.client();
    assert_eq!(client.run_all((0..1000).map(|n| format!("SET key:{n} value:{n}"))), vec![ok(); 1000]);
    for (n, reply) in client.run_all((0..1000).map(|n| format!("GET key:{n}"))).into_iter().enumerate() {
        assert_eq!(reply, bulk(&format!("value:{n}")));
    }
    let sizes: Vec<i64> = servers.iter().map(Server::size).collect();
    assert_eq!(sizes.iter().sum::<i64>(), 1000);
    assert!(sizes.iter().all(|&size| size > 100), "every server has its share: {sizes:?}");

    let names: Vec<String> = (0..100).map(|n| format!("key:{n}")).collect();
    let reply = client.run(&format!("MGET {} none", names.join(" ")));
    let mut values: Vec<Frame> = (0..100).map(|n| bulk(&format!("value:{n}"))).collect();
    values.push(Frame::Null);
    assert_eq!(reply, Frame::Array(values));
    assert_eq!(client.run(&format!("EXISTS {} none", names.join(" "))), Frame::Integer(100));
    assert_eq!(client.run(&format!("DEL {}", names.join(" "))), Frame::Integer(100));
    let pairs: Vec<String> = (0..50).map(|n| format!("new:{n} {n}")).collect();
    client.ok(&format!("MSET {}", pairs.join(" ")));
    assert_eq!(client.run("GET new:49"), bulk("49"));
    // A multi-key command works if its keys share a hash tag. Otherwise it may be refused, but the connection
    // stays open.
    client.run("SADD {a}one x y");
    client.run("SADD {a}two y z");
    assert_eq!(client.run("SINTER {a}one {a}two"), Frame::Array(vec![bulk("y")]));
    let apart: Vec<Frame> = (0..20).map(|n| client.run(&format!("SINTER {n} other"))).collect();
    assert!(apart.iter().any(|reply| matches!(reply, Frame::Error(_))), "{apart:?}");
    assert_eq!(client.run("PING"), Frame::Simple("PONG".to_owned()));
}

#[test]
fn a_killed_server_is_ejected_until_it_restarts() {
    let mut servers = servers(2);
    let settings =
        [("auto_eject_hosts", "true"), ("server_failure_limit", "1"), ("server_retry_timeout", "300")];
    let proxy = Proxy::start(ProxyKind::Ours, &settings, &ports(&servers));
    let mut client = proxy.client();
    let key = (0..)
        .map(|n| format!("key:{n}"))
        .find(|key| {
            client.run(&format!("SET {key} 1"));
            servers[0].run(&format!("EXISTS {key}")) == Frame::Integer(1)
        })
        .expect("some key lives at the first server");
    servers[0].kill();
    // The first request fails and ejects the server. The key then maps to the other one.
    let reply = client.run(&format!("GET {key}"));
    assert_matches!(&reply, Frame::Error(text) if text.contains("failed"));
    wait::until("a write to the other server", || client.run(&format!("SET {key} 2")) == ok());
    assert!(proxy.log().contains("is ejected for 300 ms"), "{}", proxy.log());
    servers[0].restart();
    wait::until("the first server's return", || {
        client.run(&format!("SET {key} 3"));
        servers[0].run(&format!("EXISTS {key}")) == Frame::Integer(1)
    });
    assert!(proxy.log().contains("is in service again"), "{}", proxy.log());
}

#[cfg(unix)]
#[test]
fn a_reply_that_arrives_while_the_proxy_is_stopped_does_not_time_out() {
    use system::timeout::signal;

    let clock = Server::start(Kind::Ours, &[]);
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    let port = listener.local_addr().expect("an address").port();
    let proxy = Proxy::start(ProxyKind::Ours, &[("timeout", "2000")], &[port]);
    let mut client = proxy.client();
    client.send_command(&["GET", "key"]).expect("the proxy reads");
    let mut server = Client::over(listener.accept().expect("the proxy connects").0).expect("a connection");
    assert_eq!(server.next_command().as_deref(), Some("GET key"));

    // The order of timer and input is in doubt only if the signal interrupts the wait for sockets.
    clock.run("BLPOP nothing 0.1");
    signal(proxy.pid(), "-STOP");
    server.send(b"$5\r\nvalue\r\n").expect("the socket has room");
    clock.run("BLPOP nothing 2.2");
    signal(proxy.pid(), "-CONT");
    assert_eq!(client.next_reply().expect("a reply"), bulk("value"));
}

#[test]
fn a_large_value_round_trips_through_the_proxy() {
    let servers = servers(1);
    let proxy = Proxy::start(ProxyKind::Ours, &[], &ports(&servers));
    let mut client = proxy.client();
    let value = vec![b'x'; 20 << 20];
    assert_eq!(client.set("big", &value), ok());
    assert_eq!(client.call(&["GET", "big"]), Frame::Bulk(value.into()));
}

/// Our proxy, and Twemproxy if it is installed.
fn both_kinds() -> Vec<ProxyKind> {
    let twemproxy = redis_tool_or_skip("nutcracker").map(|_| ProxyKind::Twemproxy);
    [ProxyKind::Ours].into_iter().chain(twemproxy).collect()
}

#[test]
fn our_proxy_and_twemproxy_both_eject_a_server_that_is_out_of_memory() {
    for kind in both_kinds() {
        let servers = servers(2);
        servers[1].configure("maxmemory", "1");
        let settings = [("hash", "md5"), ("auto_eject_hosts", "true"), ("server_failure_limit", "1")];
        let proxy = Proxy::start(kind, &settings, &ports(&servers));
        let refused = (0..100).filter(|n| proxy.client().run(&format!("SET key:{n} 1")) != ok());
        assert_eq!(refused.count(), 1, "{kind:?}");
    }
}

#[test]
fn redis_auth_guards_a_pool_whose_server_has_no_password() {
    let servers = servers(1);
    for kind in both_kinds() {
        let proxy = Proxy::start(kind, &[("redis_auth", "secret")], &ports(&servers));
        let mut client = proxy.client();
        assert_matches!(client.run("SET key 1"), Frame::Error(_), "{kind:?}");
        client.ok("AUTH secret");
        client.ok("SET key 1");
    }
}

/// The commands and the replies are each larger than the buffers of the sockets.
#[test]
fn a_client_may_write_a_whole_pipeline_and_shut_down_before_it_reads() {
    const COUNT: usize = 4000;
    let servers = servers(1);
    let text = "x".repeat(10_000);
    assert_eq!(servers[0].client().set(&text, text.as_bytes()), ok());
    for kind in both_kinds() {
        let proxy = Proxy::start(kind, &[], &ports(&servers));
        let mut stream = TcpStream::connect(("127.0.0.1", proxy.port())).expect("a connection");
        stream.set_write_timeout(Some(Duration::from_secs(10))).expect("a timeout");
        let get = format!("*2\r\n$3\r\nGET\r\n$10000\r\n{text}\r\n");
        stream.write_all(get.repeat(COUNT).as_bytes()).expect("the proxy keeps reading");
        stream.shutdown(Shutdown::Write).expect("the connection is open");
        let replies = Client::over(stream).expect("a client").read_to_end();
        assert!(replies == format!("$10000\r\n{text}\r\n").repeat(COUNT).as_bytes(), "{kind:?}");
    }
}

#[test]
#[cfg(unix)]
fn twemproxy_logging_signals_do_not_stop_the_proxy() {
    let servers = servers(1);
    for kind in both_kinds() {
        let proxy = Proxy::start(kind, &[], &ports(&servers));
        for signal in ["-USR1", "-USR2", "-HUP", "-TTIN", "-TTOU"] {
            system::timeout::signal(proxy.pid(), signal);
            proxy.client().ok("SET key 1");
        }
    }
}

#[test]
#[cfg(unix)]
fn the_proxy_serves_clients_up_to_the_open_file_limit_and_refuses_the_rest() {
    let servers = servers(1);
    let proxy = Proxy::start_with_file_limit(64, &ports(&servers));
    let mut clients: Vec<_> = (0..120).map(|_| proxy.client()).collect();
    let refusal = clients[119].next_reply().expect("a reply");
    assert_eq!(refusal, Frame::Error("ERR max number of clients reached".into()));
    // The link to the server is opened only now.
    clients[0].ok("SET key 1");
}

#[test]
fn a_client_that_stops_reading_is_closed_while_others_stay_connected() {
    let servers = servers(1);
    let proxy = Proxy::start(ProxyKind::Ours, &[("client_output_buffer_limit", "4000000")], &ports(&servers));
    let (mut idle, mut other) = (proxy.client(), proxy.client());
    assert_eq!(other.set("big", &vec![b'x'; 1 << 20]), ok());
    idle.send("GET big\r\n".repeat(100).as_bytes()).expect("it is sent");
    wait::until("the end of the idle client", || other.info("connected_clients") == "1");
    assert!(proxy.log().contains("exceed client_output_buffer_limit"), "{}", proxy.log());
    assert_eq!(other.integer("STRLEN big"), 1 << 20);
}

/// Each proxy reads what the other has written. (`key_distribution.rs` compares all hashes and
/// distributions.)
#[test]
fn our_proxy_and_twemproxy_can_share_servers() {
    if redis_tool_or_skip("nutcracker").is_none() {
        return;
    }
    let servers = servers(3);
    let settings = [("hash", "md5"), ("hash_tag", "{}")];
    let proxies =
        [ProxyKind::Ours, ProxyKind::Twemproxy].map(|kind| Proxy::start(kind, &settings, &ports(&servers)));
    let [mut one, mut other] = proxies.each_ref().map(Proxy::client);
    let key = |n: u32| format!("key:{n}{{tag{}}}", n % 70);
    one.run_all((0..300).map(|n| format!("SET {} {n}", key(n))));
    other.run_all((300..600).map(|n| format!("SET {} {n}", key(n))));
    for client in [&mut one, &mut other] {
        for (n, reply) in client.run_all((0..600).map(|n| format!("GET {}", key(n)))).into_iter().enumerate()
        {
            assert_eq!(reply, bulk(&n.to_string()), "key {n}");
        }
    }
}

/// Uses redis-rs with its own handshake, in both protocols. `solutions/runtime/proxy/tests` replays the
/// handshakes of other clients.
#[test]
fn a_client_library_works_with_its_default_settings() {
    let servers = servers(2);
    let proxy = Proxy::start(ProxyKind::Ours, &[("hash", "md5")], &ports(&servers));
    for protocol in ["", "?protocol=resp3"] {
        let client = redis::Client::open(format!("redis://127.0.0.1:{}/{protocol}", proxy.port()));
        let mut client = client.and_then(|client| client.get_connection()).expect("a connection");
        let fields = [("one", "1"), ("two", "2")];
        let mut query = redis::pipe();
        query.del("hash").ignore().hset_multiple("hash", &fields).ignore().hgetall("hash");
        let (found,): (BTreeMap<String, String>,) = query.query(&mut client).expect("an answer");
        assert_eq!(found, fields.map(|(name, value)| (name.to_owned(), value.to_owned())).into());
        client.set("a", 1).expect("an answer");
        assert_eq!(client.mget(&["a", "none"]).expect("two answers"), [Some("1".to_owned()), None]);
    }
}

//! Function libraries pass through our node, which cannot run them, back to a server that can.

use std::assert_matches;

use core_types::Frame;
use system::topology::{each_newer, follow};
use system::{Client, Kind, Server, redis_tool_or_skip, timeout, with_redis};

/// Loads or replaces a library with one function, which has the library's name and returns `value`.
fn load(client: &mut Client, name: &str, value: u8) {
    let code =
        format!("#!lua name=\"{name}\"\nredis.register_function('{name}', function() return {value} end)");
    let reply = client.call(&["FUNCTION", "LOAD", "REPLACE", &code]);
    assert!(!matches!(reply, Frame::Error(_)), "{reply:?}");
}

fn restore(server: &Server, payload: &Frame, policy: &str) -> Frame {
    server.client().call(&[
        b"FUNCTION".as_slice(),
        b"RESTORE",
        payload.as_bytes().unwrap(),
        policy.as_bytes(),
    ])
}

/// The name, engine and code of each library, sorted.
fn libraries(server: &Server) -> Vec<String> {
    let Frame::Array(list) = server.run("FUNCTION LIST WITHCODE") else { panic!("an array of libraries") };
    let describe = |library: &Frame| match library {
        Frame::Array(fields) => format!("{:?} {:?}", &fields[..5], &fields[6..]),
        other => panic!("not a library: {other:?}"),
    };
    let mut list: Vec<String> = list.iter().map(describe).collect();
    list.sort();
    list
}

fn libraries_survive_a_failover(kind: Kind) {
    let master = Server::start(kind, &[]);
    let mut client = master.client();
    load(&mut client, "shop", 1);
    let payload = master.run("FUNCTION DUMP");
    let mut ours = Server::start_replica(Kind::Ours, &master, &["--appendonly", "yes"]);
    let assert_same = |ours: &Server, count: usize| {
        ours.wait_for_offset_of(&master);
        assert_eq!(libraries(ours), libraries(&master));
        assert_eq!(ours.info("number_of_libraries"), count.to_string());
    };
    assert_same(&ours, 1);
    client.ok("FUNCTION FLUSH ASYNC");
    assert_same(&ours, 0);
    for (policy, count) in [("APPEND", 2), ("REPLACE", 2), ("FLUSH", 1)] {
        load(&mut client, "other", 2);
        assert_eq!(restore(&master, &payload, policy), Frame::Simple("OK".into()));
        assert_same(&ours, count);
        load(&mut client, "shop", 3);
    }
    client.ok("MULTI");
    load(&mut client, "gone", 4);
    load(&mut client, "cart", 5);
    client.run_all(["FUNCTION DELETE gone", "FLUSHALL", "EXEC"].map(String::from));
    assert_same(&ours, 2);

    // The libraries go back in the append-only file, in both kinds of full sync, and in a backup.
    let expected = libraries(&master);
    ours.ok("REPLICAOF NO ONE");
    ours.wait_for_info("aof_rewrite_in_progress", "0");
    for diskless in ["yes", "no"] {
        ours.configure("repl-diskless-sync", diskless);
        master.client().run_all(["REPLICAOF NO ONE", "FUNCTION FLUSH"].map(String::from));
        follow(&master, ours.port());
        master.wait_for_link();
        assert_eq!(libraries(&master), expected);
    }
    master.ok("REPLICAOF NO ONE");
    assert_eq!(master.run("FCALL shop 0"), Frame::Integer(3));

    let mut copy = Server::start(kind, &[]);
    copy.kill();
    let backup = copy.dir().join("dump.rdb");
    let args = ["-p", &ours.port_text(), "--functions-rdb", &backup.to_string_lossy()];
    let Some(cli) = redis_tool_or_skip("redis-cli") else { return };
    assert!(timeout::run(&cli, &args).1);
    copy.restart();
    copy.wait_for_info("loading", "0");
    assert_eq!(libraries(&copy), expected);

    ours.shut_down("NOSAVE");
    copy.kill();
    std::fs::rename(ours.dir().join("appendonlydir"), copy.dir().join("appendonlydir")).unwrap();
    copy.restart_at(copy.port(), &["--appendonly", "yes"]);
    copy.wait_for_info("loading", "0");
    assert_eq!((libraries(&copy), copy.info("unexpected_error_replies")), (expected, "0".into()));
}

#[test]
fn libraries_of_redis_survive_a_failover() {
    with_redis(|| libraries_survive_a_failover(Kind::Redis));
}

#[test]
fn libraries_of_newer_servers_survive_a_failover() {
    each_newer(libraries_survive_a_failover);
}

#[test]
fn a_client_can_restore_libraries_but_not_merge_them() {
    with_redis(|| {
        let (redis, ours) = (Server::start(Kind::Redis, &[]), Server::start(Kind::Ours, &[]));
        let [shop, cart] = ["shop", "cart"].map(|name| {
            load(&mut redis.client(), name, 1);
            let payload = redis.run("FUNCTION DUMP");
            redis.ok("FUNCTION FLUSH");
            payload
        });
        for (payload, policy) in [(&shop, "APPEND"), (&shop, "APPEND"), (&shop, "REPLACE"), (&cart, "FLUSH")]
        {
            assert_eq!(restore(&ours, payload, policy), restore(&redis, payload, policy));
            assert_eq!(libraries(&ours), libraries(&redis));
        }
        assert_matches!(restore(&ours, &shop, "APPEND"), Frame::Error(text) if text.contains("merged"));
        redis.ok("FUNCTION FLUSH");
        restore(&redis, &ours.run("FUNCTION DUMP"), "APPEND");
        assert_eq!(redis.run("FCALL cart 0"), Frame::Integer(1));
    });
}

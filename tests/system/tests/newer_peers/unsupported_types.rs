//! Values of unsupported types in a newer master's data.

use std::assert_matches;

use system::topology::each_newer;
use system::{Kind, Server, wait};

use Kind::Ours;

/// Commands that create a value of an unsupported type, and the message that our replica logs for it.
const VALUES: [(&[&str], &str); 7] = [
    (&["XADD odd * f v"], "key \"odd\" in database 3 is a stream"),
    (
        &["HSET odd f v g w", "HEXPIRE odd 10000 FIELDS 1 f"],
        "key \"odd\" in database 3 is a hash with fields that expire",
    ),
    (&["ARSET odd 5 v"], "key \"odd\" in database 3 is a sparse array"),
    (&["PHSET odd /a FIELDS 1 f v"], "key \"odd\" in database 3 is a path hash"),
    (
        &["SADD odd a b", "SEXPIRE odd 10000 MEMBERS 1 a"],
        "key \"odd\" in database 3 is a set with members that expire",
    ),
    (
        &["CONFIG SET bitmap-default-roaring yes", "SETBIT odd 100 1"],
        "key \"odd\" in database 3 is a compressed bitmap",
    ),
    (
        &["CONFIG SET hash-min-template-entries 2", "HSET odd a 1 b 2"],
        "key \"odd\" in database 3 is a hash with a template",
    ),
];

/// The replica keeps its old data, logs the key and its type, and does not retry. Once the key is deleted,
/// `REPLICAOF` starts a new full sync.
#[test]
fn a_value_of_a_newer_type_aborts_the_full_sync() {
    each_newer(|newer| {
        for (commands, named) in VALUES {
            let master = Server::start(newer, &[]);
            let mut client = master.client();
            client.run("DEBUG POPULATE 1000 before");
            client.run("SELECT 3");
            let made = commands.iter().all(|line| !matches!(client.run(line), core_types::Frame::Error(_)));
            if !made {
                // This version does not have the type.
                continue;
            }
            client.run("SELECT 5");
            client.run("SET after 1");

            let replica = Server::start(Ours, &[]);
            replica.run("SET old data");
            let follow = format!("REPLICAOF 127.0.0.1 {}", master.port());
            replica.ok(&follow);
            replica.wait_for_log(named);
            assert_eq!(
                (replica.text("GET old"), replica.info("master_link_status")),
                ("data".into(), "down".into())
            );
            assert_eq!(replica.run("DBSIZE"), core_types::Frame::Integer(1));
            let asked = master.info("sync_full");
            let seconds = || replica.client().number("uptime_in_seconds");
            let begun = seconds();
            wait::until("time to ask again", || seconds() > begun + 3);
            assert_eq!(master.info("sync_full"), asked, "{}", replica.log());

            client.run("SELECT 3");
            client.run("DEL odd");
            replica.ok(&follow);
            replica.wait_for_offset_of(&master);
            assert_eq!(replica.run("DBSIZE"), master.run("DBSIZE"));
        }
    });
}

#[test]
fn the_error_for_migrating_a_newer_type_names_the_key_and_the_type() {
    each_newer(|newer| {
        let (source, target) = (Server::start(newer, &[]), Server::start(Ours, &[]));
        for (commands, named) in VALUES {
            source.run("DEL odd");
            if commands.iter().any(|line| matches!(source.run(line), core_types::Frame::Error(_))) {
                continue;
            }
            let reply = source.run(&format!("MIGRATE 127.0.0.1 {} odd 0 60000", target.port()));
            let named = named.replace(" in database 3", "");
            assert_matches!(&reply, core_types::Frame::Error(text) if text.contains(&named));
            assert_eq!((source.size(), target.size()), (1, 0));
        }
    });
}

/// After the last TTL of its elements is removed, a hash or a set is an ordinary one again, in whatever
/// encoding it is sent.
#[test]
fn collections_of_newer_servers_are_accepted_once_no_element_expires() {
    each_newer(|newer| {
        let master = Server::start(newer, &[]);
        for line in ["HSET h f v g w", "HEXPIRE h 10000 FIELDS 1 f", "HPERSIST h FIELDS 1 f"] {
            master.run(line);
        }
        for line in ["SADD s a b", "SEXPIRE s 10000 MEMBERS 1 a", "SPERSIST s MEMBERS 1 a"] {
            master.run(line);
        }
        let replica = Server::start_replica(Ours, &master, &[]);
        replica.wait_for_offset_of(&master);
        assert_eq!((replica.text("HGET h f"), replica.text("HGET h g")), ("v".into(), "w".into()));
        assert_eq!(replica.run("SORT_RO s ALPHA"), master.run("SORT_RO s ALPHA"));
    });
}

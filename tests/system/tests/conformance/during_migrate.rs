//! Other clients during `MIGRATE`, which blocks the whole node.

use std::net::TcpListener;

use core_types::Frame;
use system::reply::{bulk, ok};
use system::{Client, Server, both, wait};

/// A fake target of `MIGRATE` that replies only when the test tells it to.
struct FakeTarget {
    listener: TcpListener,
    node: Option<Client>,
}

impl FakeTarget {
    fn new() -> FakeTarget {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        listener.set_nonblocking(true).expect("an option that is always there");
        FakeTarget { listener, node: None }
    }

    fn port(&self) -> u16 {
        self.listener.local_addr().expect("its address").port()
    }

    /// Waits until a key has been sent here.
    fn wait_for_key(&mut self) {
        let node = self.node.get_or_insert_with(|| {
            let (stream, _) = wait::find("the node to connect", || self.listener.accept().ok());
            stream.set_nonblocking(false).expect("an option that is always there");
            Client::over(stream).expect("a connection")
        });
        while !node.next_command().expect("the node sends a key").starts_with("RESTORE") {}
    }

    /// Sends this many `+OK` replies. The initial `SELECT` needs one, and so does each key.
    fn take(&mut self, answers: usize) {
        let node = self.node.as_mut().expect("somebody has asked");
        node.send("+OK\r\n".repeat(answers).as_bytes()).expect("the node listens");
    }
}

fn queued(client: &mut Client, commands: &[&str]) {
    for command in commands {
        assert_eq!(client.run(command), Frame::Simple("QUEUED".into()), "{command}");
    }
}

/// A transaction with two `MIGRATE` commands is atomic for all other clients.
#[test]
fn a_transaction_with_migrate_is_atomic() {
    for kind in both() {
        let node = Server::start(kind, &[]);
        let replica = Server::start_replica(kind, &node, &[]);
        node.run("MSET a 1 b 1 c 1");
        let mut target = FakeTarget::new();
        let [mut one, mut other] = [node.client(), node.client()];
        let migrate = |key: &str| format!("MIGRATE 127.0.0.1 {} {key} 0 60000", target.port());
        let commands = ["INCR c", &migrate("a"), "EXISTS a", "INCR c", &migrate("b"), "EXISTS b", "GET c"];
        one.ok("MULTI");
        queued(&mut one, &commands);
        one.send(b"EXEC\r\n").expect("it is taken");
        target.wait_for_key();
        other.send(b"GET c\r\n").expect("it is taken");
        assert!(other.is_silent(), "{kind:?}: in the middle of a transaction");
        target.take(2);
        target.wait_for_key();
        assert!(other.is_silent(), "{kind:?}: in the middle of a transaction");
        target.take(1);
        let integer = Frame::Integer;
        let wanted = vec![integer(2), ok(), integer(0), integer(3), ok(), integer(0), bulk("3")];
        assert_eq!(one.next_reply().expect("the end of it"), Frame::Array(wanted), "{kind:?}");
        assert_eq!(other.next_reply().expect("its turn"), bulk("3"), "{kind:?}");
        replica.wait_for_offset_of(&node);
        assert_eq!(replica.run("MGET a b c"), node.run("MGET a b c"), "{kind:?}");
        assert_eq!(replica.run("DBSIZE"), integer(1), "{kind:?}");
    }
}

/// `SWAPDB` and `REPLICAOF` wait for the migration, and the migrating client stays connected.
#[test]
fn replicaof_waits_for_a_running_migrate() {
    for kind in both() {
        let node = Server::start(kind, &[]);
        node.run("MSET a 1 b 1");
        let mut target = FakeTarget::new();
        let [mut mover, mut other] = [node.client(), node.client()];
        let migrate = format!("MIGRATE 127.0.0.1 {} a 0 60000\r\nPING\r\n", target.port());
        mover.send(migrate.as_bytes()).expect("it is taken");
        target.wait_for_key();
        let commands = b"SWAPDB 0 1\r\nREPLICAOF 127.0.0.1 1\r\nDBSIZE\r\nSELECT 1\r\nDBSIZE\r\n";
        other.send(commands).expect("they are taken");
        assert!(other.is_silent(), "{kind:?}");
        target.take(2);
        for answer in [ok(), Frame::Simple("PONG".into())] {
            assert_eq!(mover.next_reply().expect("an answer"), answer, "{kind:?}");
        }
        for answer in [ok(), ok(), Frame::Integer(0), ok(), Frame::Integer(1)] {
            assert_eq!(other.next_reply().expect("an answer"), answer, "{kind:?}");
        }
        assert_eq!(node.info("role"), "slave", "{kind:?}");
    }
}

/// Each of these writes would be deleted with the migrated key, if it ran before the target has replied.
#[test]
fn a_write_during_migrate_runs_afterwards_and_is_kept() {
    for (kind, write) in
        both().into_iter().flat_map(|kind| [(kind, "COPY b a DB 0 REPLACE"), (kind, "MOVE a 0")])
    {
        let node = Server::start(kind, &[]);
        node.ok("SET a old");
        let mut target = FakeTarget::new();
        let [mut mover, mut writer] = [node.client(), node.client()];
        writer.ok("SELECT 1");
        writer.ok("MSET a new b new");
        mover
            .send(format!("MIGRATE 127.0.0.1 {} a 0 60000\r\n", target.port()).as_bytes())
            .expect("it is taken");
        target.wait_for_key();
        writer.send(format!("{write}\r\n").as_bytes()).expect("it is taken");
        assert!(writer.is_silent(), "{kind:?}: {write}");
        target.take(2);
        assert_eq!(writer.next_reply().expect("its turn"), Frame::Integer(1), "{kind:?}: {write}");
        assert_eq!(node.run("GET a"), bulk("new"), "{kind:?}: {write}");
    }
}

#[test]
fn commands_behind_a_blocking_one_run_although_their_client_has_left() {
    for kind in both() {
        let (node, target) = (Server::start(kind, &["--save", "3600", "1"]), Server::start(kind, &[]));
        let migrate = format!("MIGRATE 127.0.0.1 {} last 0 60000", target.port());
        for command in ["FLUSHALL", "SAVE", &migrate] {
            node.client()
                .send(format!("{command}\r\nSET last \"{command}\"\r\n").as_bytes())
                .expect("it is taken");
            wait::find(command, || (node.run("GET last") == bulk(command)).then_some(()));
        }
    }
}

#[test]
fn no_key_expires_while_a_transaction_waits_for_its_migrate() {
    for kind in both() {
        let (node, silent) = (Server::start(kind, &[]), FakeTarget::new());
        let mut client = node.client();
        client.ok("MULTI");
        let migrate = format!("MIGRATE 127.0.0.1 {} a 0 200", silent.port());
        queued(&mut client, &["SET a 1", "SET counter 5 PX 100", &migrate, "INCR counter"]);
        let Frame::Array(replies) = client.run("EXEC") else { panic!("{kind:?}: no replies") };
        assert_eq!(replies[3], Frame::Integer(6), "{kind:?}");
    }
}

/// The command in a monitor's next line.
fn next_shown(monitor: &mut Client) -> String {
    let Frame::Simple(line) = monitor.next_reply().expect("a line") else { panic!("not a monitor's line") };
    line.split('"').nth(1).expect("a command").to_owned()
}

#[test]
fn a_monitor_sees_migrate_when_it_has_ended_and_exec_last() {
    for kind in both() {
        let node = Server::start(kind, &[]);
        node.ok("SET a 1");
        let mut target = FakeTarget::new();
        let [mut mover, mut monitor] = [node.client(), node.client()];
        monitor.ok("MONITOR");
        mover.ok("MULTI");
        assert_eq!(next_shown(&mut monitor), "MULTI", "{kind:?}");

        queued(&mut mover, &[&format!("MIGRATE 127.0.0.1 {} a 0 60000 COPY", target.port()), "GET a"]);
        mover.send(b"EXEC\r\n").expect("it is taken");
        target.wait_for_key();
        assert!(monitor.is_silent(), "{kind:?}");
        target.take(2);
        for command in ["MIGRATE", "GET", "EXEC"] {
            assert_eq!(next_shown(&mut monitor), command, "{kind:?}");
        }
    }
}

#[test]
#[cfg(unix)]
fn a_second_sigint_does_not_wait_for_migrate() {
    for kind in both() {
        let mut node = Server::start(kind, &[]);
        node.ok("SET a 1");
        let mut target = FakeTarget::new();
        let mut mover = node.client();
        let migrate = format!("MIGRATE 127.0.0.1 {} a 0 600000\r\n", target.port());
        mover.send(migrate.as_bytes()).expect("it is taken");
        target.wait_for_key();

        system::timeout::signal(node.pid(), "-INT");
        node.wait_for_log("Received SIGINT scheduling shutdown...");
        system::timeout::signal(node.pid(), "-INT");
        assert_eq!(node.wait_for_exit().code(), Some(1), "{kind:?}");
    }
}

//! Newer servers check the permissions of a blocked command again when its key is ready, and so do we.

use core_types::Frame;
use system::topology::each_newer;
use system::{Kind, Server};

fn assert_denied_after_permission_change(kind: Kind) {
    let server = Server::start(kind, &[]);
    for rules in ["-blpop", "resetkeys ~jobs"] {
        server.ok("ACL SETUSER ann reset on nopass +@all ~*");
        let mut worker = server.client();
        worker.ok("AUTH ann any");
        worker.send(b"BLPOP jobs other 0\r\n").expect("the server reads");
        server.wait_for_info("blocked_clients", "1");

        server.ok(&format!("ACL SETUSER ann {rules}"));
        server.run("RPUSH jobs one");
        let reply = worker.read_line();
        assert!(reply.starts_with(b"-NOPERM"), "{kind:?}, {rules}: {}", reply.escape_ascii());
        assert_eq!(server.run("DEL jobs"), Frame::Integer(1), "{kind:?}, {rules}");
    }
}

#[test]
fn a_blocked_client_that_has_lost_a_permission_is_denied_as_by_newer_servers() {
    each_newer(assert_denied_after_permission_change);
    assert_denied_after_permission_change(Kind::Ours);
}

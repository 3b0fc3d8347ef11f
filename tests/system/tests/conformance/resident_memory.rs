//! An emptied server returns its memory to the operating system. A debug build has only the system's
//! allocator, and the server can ask only glibc's to do so.

use system::reply::ok;
use system::{Kind, Server, wait};

const KEYS: usize = 1_000;
const VALUE_BYTES: usize = 50_000;

fn resident_bytes(server: &Server) -> usize {
    server.info("used_memory_rss").parse().expect("a number")
}

#[test]
fn an_emptied_server_returns_its_memory() {
    let server = Server::start(Kind::Ours, &[]);
    let limit = resident_bytes(&server) + KEYS * VALUE_BYTES / 3;
    let mut client = server.client();
    let value = vec![b'x'; VALUE_BYTES];
    for number in 0..KEYS {
        assert_eq!(client.set(&format!("key:{number}"), &value), ok());
    }
    wait::until("the data in memory", || resident_bytes(&server) > limit);

    // The name is allocated after the values, so the heap cannot simply shrink from its top.
    client.ok(&format!("CLIENT SETNAME {}", "x".repeat(VALUE_BYTES)));
    client.ok("FLUSHALL");
    wait::until("the release of the memory", || resident_bytes(&server) < limit);
}

//! The file of users: what `ACL LOAD` makes of it, a start makes too, and both as in real Redis.
#![cfg(unix)]

use core_types::Frame;
use system::{Client, Fenced, both, wait};

/// Files, as editors, templates and people leave them behind.
const FILES: [&[u8]; 18] = [
    b"user bob on >pw ~a* +get",
    b"\n  user bob on >pw ~a* +get \t \r\n\n",
    b"user bob on  >pw   ~a* +get\n",
    b"user bob on >pw ~a* +get (~b* +set)\n",
    b"user bob on >p\xe4ss ~\xe4* +get\n",
    b"user b\xf6b on >pw ~a* +get\n",
    b"user bob on >a\xc2\xa0b ~a* +get\n",
    b"user bob on >a\xe2\x80\x83b ~a* +get\n",
    b"user \"bob\" on >pw ~a* +get\n",
    b"user default on >pw ~* &* +@all\n",
    b"\xef\xbb\xbfuser bob on >pw ~a* +get\n",
    b"user\tbob\ton >pw ~a* +get\n",
    b"user  bob on >pw ~a* +get\n",
    b"USER bob on >pw ~a* +get\n",
    b"# users\nuser bob on >pw ~a* +get\n",
    b"user bob on >pw ~a* +get # he reads\n",
    b"user bob on >a ~a* +get\nuser bob on >b ~a* +get\n",
    b"user bob on >pw ~a* +nosuch\n",
];

#[test]
fn a_start_and_acl_load_make_the_same_of_a_file() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = folder.path().join("users.acl");
    let flags = ["--aclfile", path.to_str().expect("a plain name")];
    let mut results = Vec::new();
    for kind in both("a_start_and_acl_load_make_the_same_of_a_file") {
        let mut replies = Vec::new();
        for text in FILES {
            let name = String::from_utf8_lossy(text);
            std::fs::write(&path, b"").expect("the file is written");
            let mut server = Fenced::start(kind, "", &flags);
            server.wait_until_it_serves();
            std::fs::write(&path, text).expect("the file is written");
            // The connection outlives this: its user is `default`.
            let mut client = server.client();
            let loaded = client.run("ACL LOAD");
            let users = client.run("ACL LIST");
            server.kill_and_restart();
            match &loaded {
                Frame::Error(_) => {
                    assert_eq!(server.wait_for_its_end().code(), Some(1), "{kind:?}: {name}");
                }
                _ => {
                    // With a password there is no PONG to wait for.
                    let mut client = wait::find("the server", || Client::connect(server.port()).ok());
                    client.run("AUTH default pw");
                    assert_eq!(client.run("ACL LIST"), users, "{kind:?}: {name}");
                }
            }
            replies.push((name.into_owned(), loaded, users));
        }
        results.push(replies);
    }
    for (ours, real) in results.iter().skip(1).flat_map(|real| results[0].iter().zip(real)) {
        assert_eq!(ours, real);
    }
}

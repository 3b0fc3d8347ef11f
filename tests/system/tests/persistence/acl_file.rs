//! The ACL file is parsed the same way by `ACL LOAD`, at startup, and by Redis.

use core_types::Frame;
use system::compare::alike;
use system::{Server, binary_cases};

#[test]
fn acl_genpass_returns_random_passwords_of_the_requested_length() {
    alike(|kind| {
        let server = Server::start(kind, &[]);
        let [one, other, short] =
            ["ACL GENPASS", "ACL GENPASS", "ACL GENPASS 5"].map(|line| server.text(line));
        vec![(one.len(), one == other, short.len())]
    });
}

#[test]
fn an_acl_file_is_parsed_the_same_way_at_startup_and_by_acl_load() {
    alike(|kind| {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("users.acl");
        let flags = ["--aclfile", path.to_str().expect("a plain name")];
        let mut replies = Vec::new();
        for text in &binary_cases(include_str!("../../scripts/config.txt"), "ACL files") {
            let name = String::from_utf8_lossy(text);
            std::fs::write(&path, b"").expect("the file is written");
            let mut server = Server::start(kind, &flags);
            std::fs::write(&path, text).expect("the file is written");
            // This connection survives `ACL LOAD`, because its user is `default`.
            let mut client = server.client();
            let loaded = client.run("ACL LOAD");
            let users = client.run("ACL LIST");
            if let Frame::Error(_) = loaded {
                server.relaunch();
                assert_eq!(server.wait_for_exit().code(), Some(1), "{kind:?}: {name}");
            } else {
                server.restart();
                let mut client = server.client();
                client.run("AUTH default pw");
                assert_eq!(client.run("ACL LIST"), users, "{kind:?}: {name}");
            }
            // Mask the path, which differs between the servers.
            replies.push((name.into_owned(), format!("{loaded:?}").replace(flags[1], "<file>"), users));
        }
        replies
    });
}

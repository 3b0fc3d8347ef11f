//! Replacing a file on a full disk: the old file is unchanged, no temporary file remains, and a retry
//! succeeds once there is space. (`aof.rs` covers the append-only file.)
#![cfg(target_os = "linux")]

use std::assert_matches;
use std::collections::BTreeMap;
use std::path::Path;

use core_types::Frame;
use system::compare::alike;
use system::reply::ok;
use system::{Server, wait};

/// Creates an ACL file and a configuration file, which must be the first argument. `$6` is the server's
/// folder.
pub(crate) const FILES: &str = "touch \"$6/redis.conf\" \"$6/users.acl\"\nset -- \"$6/redis.conf\" \"$@\"";

fn files(dir: &Path) -> BTreeMap<String, Vec<u8>> {
    let entries = std::fs::read_dir(dir).expect("a folder").map(|entry| entry.expect("an entry").path());
    let files = entries.filter(|path| path.is_file() && !path.ends_with("log"));
    let named = files.map(|path| (path.file_name().expect("a name").to_string_lossy().into_owned(), path));
    // A temporary file may be gone by now.
    named.filter_map(|(name, path)| Some((name, std::fs::read(path).ok()?))).collect()
}

#[test]
fn files_are_replaced_atomically_on_a_full_disk() {
    let commands = ["SAVE", "ACL SAVE", "CONFIG REWRITE"];
    alike(|kind| {
        let mut server = Server::start_in_shell(kind, FILES, &["--aclfile", "users.acl"]);
        let mut client = server.client();
        let mut change = |number: u32| {
            client.run(&format!("SET key {}", number.to_string().repeat(10)));
            client.run(&format!("ACL SETUSER bob{number} on nopass ~* +@all"));
            client.run(&format!("CONFIG SET timeout 100{number}"));
            commands.map(|command| client.run(command))
        };
        let ok = commands.map(|_| ok());
        assert_eq!(change(1), ok, "{kind:?}");
        let before = files(server.dir());
        server.limit_files(Some(20));
        let refusals = change(2);
        // The disk thread deletes the temporary file concurrently with the error reply.
        wait::until("no temporary file to be left", || files(server.dir()).keys().eq(before.keys()));
        assert!(files(server.dir()) == before, "{kind:?}: a file has changed");
        server.limit_files(None);
        assert_eq!(change(3), ok, "{kind:?}");
        server.restart();
        let mut client = server.client();
        assert_eq!(client.run("GET key"), Frame::Bulk("3".repeat(10).into()), "{kind:?}");
        assert_matches!(client.run("ACL GETUSER bob3"), Frame::Array(_), "{kind:?}");
        let timeout = ["timeout", "1003"].map(|word| Frame::Bulk(word.into()));
        assert_eq!(client.run("CONFIG GET timeout"), Frame::Array(timeout.into()), "{kind:?}");
        refusals.into()
    });
}

//! A file that is replaced keeps its permissions, and its temporary file destroys no other file.
#![cfg(target_os = "linux")]

use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;

use system::{Kind, Server, both, wait};

use crate::full_disk::FILES;

const FLAGS: [&str; 4] = ["--aclfile", "users.acl", "--appendonly", "yes"];

/// Replaces the snapshot, the ACL file, the configuration, and the parts and manifest of the AOF.
fn replace_all(server: &Server) {
    for command in ["SAVE", "ACL SAVE", "CONFIG REWRITE"] {
        server.ok(command);
    }
    server.run("BGREWRITEAOF");
    wait::until("the new base to replace the old one", || {
        let has = |name: &str| server.dir().join("appendonlydir").join(name).exists();
        has("appendonly.aof.2.base.rdb") && !has("appendonly.aof.1.base.rdb")
    });
}

fn synchronise(replica: &Server) {
    let master = Server::start(Kind::Ours, &[]);
    replica.ok(&format!("REPLICAOF 127.0.0.1 {}", master.port()));
    replica.wait_for_link();
}

/// Redis overwrites the names that have its process ID, and that of the manifest's temporary file.
#[test]
fn a_temporary_file_never_takes_the_name_of_another_file() {
    let server = Server::start_in_shell(Kind::Ours, FILES, &FLAGS);
    let pid = server.pid();
    let mut names = vec![format!("temp-{pid}.rdb"), format!("appendonlydir/temp-rewriteaof-bg-{pid}.aof")];
    for prefix in ["temp-".to_owned(), format!("temp-{pid}-")] {
        names.extend(["dump.rdb", "users.acl", "redis.conf"].map(|name| format!("{prefix}{name}")));
        names.push(format!("appendonlydir/{prefix}appendonly.aof.manifest"));
    }
    let now: u64 = server.info("server_time_usec").parse().unwrap();
    names.extend((0..60).map(|seconds| format!("temp-{}.{pid}.rdb", now / 1_000_000 + seconds)));
    // The first manifest must be complete, or this would overwrite its temporary file.
    wait::until("a manifest", || server.dir().join("appendonlydir/appendonly.aof.manifest").exists());
    for name in &names {
        fs::write(server.dir().join(name), "mine").unwrap();
    }

    replace_all(&server);
    synchronise(&server);

    for name in &names {
        assert_eq!(fs::read(server.dir().join(name)).unwrap_or_default(), b"mine", "{name}");
    }
}

#[test]
fn a_replaced_file_keeps_its_mode() {
    const MANIFEST: &str = "appendonlydir/appendonly.aof.manifest";
    const PARTS: [&str; 2] =
        ["appendonlydir/appendonly.aof.2.base.rdb", "appendonlydir/appendonly.aof.2.incr.aof"];
    for (umask, mode) in [("002", 0o600), ("077", 0o664)] {
        let server = Server::start_in_shell(Kind::Ours, &format!("umask {umask}\n{FILES}"), &FLAGS);
        let mode_of =
            |name: &str| fs::metadata(server.dir().join(name)).unwrap().permissions().mode() & 0o777;
        server.ok("SAVE");
        let names = ["dump.rdb", "users.acl", "redis.conf", MANIFEST];
        for name in names {
            fs::set_permissions(server.dir().join(name), Permissions::from_mode(mode)).unwrap();
        }

        replace_all(&server);
        for name in names.into_iter().chain(PARTS) {
            assert_eq!(mode_of(name), mode, "{name}");
        }
        synchronise(&server);
        assert_eq!(mode_of("dump.rdb"), mode, "after a full synchronisation");
    }
}

#[test]
fn a_snapshot_with_the_data_of_a_module_is_refused_as_in_redis() {
    let file =
        b"REDIS0010\xf7\x81\x12\x34\x56\x78\x9a\xbc\xdc\x01\x02\x02\x05\x04data\x00\xff\0\0\0\0\0\0\0\0";
    for kind in both() {
        for (flags, name) in
            [(&[][..], "dump.rdb"), (&["--appendonly", "yes"], "appendonlydir/appendonly.aof.1.base.rdb")]
        {
            let mut server = Server::start(kind, flags);
            server.shut_down("NOSAVE");
            fs::write(server.dir().join(name), file).unwrap();
            assert!(!server.try_restart_with(flags), "{kind:?} has loaded {name}");
            assert!(server.log().contains("module"), "{kind:?}: {}", server.log());
            assert_eq!(fs::read(server.dir().join(name)).unwrap(), file, "{kind:?}");
        }
    }
}

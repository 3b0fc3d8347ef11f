//! Configuration files that a newer server has rewritten.

use std::fs;

use core_types::Frame;
use system::reply::text_of;
use system::topology::each_newer;
use system::{Kind, Sentinel, Server, WATCHED, watching};

/// Directives whose value belongs to one process, or that need a feature which these servers may not have.
fn is_local(name: &str) -> bool {
    ["tls-", "unixsocket", "replicaof", "slaveof", "port", "dir", "pidfile", "oom-score-adj-values"]
        .iter()
        .any(|start| name.starts_with(start))
}

#[test]
fn our_server_reads_config_files_rewritten_by_newer_servers() {
    let changed = [("masterauth", "sesame"), ("masteruser", "bob"), ("slowlog-log-slower-than", "7")];
    let Frame::Array(fields) = Server::start(Kind::Ours, &[]).run("CONFIG GET *") else { panic!("a list") };
    // `CONFIG REWRITE` writes each directive of the file under the name that the server prefers.
    let pairs = fields.chunks(2).map(|pair| (text_of(&pair[0]), text_of(&pair[1])));
    let mut text: String = pairs
        .filter(|(name, _)| !is_local(name))
        .map(|(name, value)| format!("{name} {value:?}\n"))
        .collect();
    text += "user bob on >secret ~b:* &news +@read -keys (~c:* +get)\n";
    each_newer(|newer| {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let path = folder.path().join("redis.conf");
        fs::write(&path, &text).expect("the file is written");
        let prelude = format!("set -- '{}' \"$@\"", path.display());
        let writer = Server::start_in_shell(newer, &prelude, &[]);
        changed.iter().for_each(|(name, value)| writer.configure(name, value));
        writer.ok("CONFIG REWRITE");

        let mut ours = Server::start_in_shell(Kind::Ours, &prelude, &[]);
        for (name, value) in changed {
            let Frame::Array(found) = ours.run(&format!("CONFIG GET {name}")) else { panic!("a list") };
            assert_eq!(text_of(&found[1]), value, "{newer:?}: {name}");
        }
        ours.ok("AUTH bob secret");
        // Our rewrite must replace the line with the newer name, or the old password would remain.
        ours.configure("masterauth", "changed");
        ours.ok("CONFIG REWRITE");
        assert!(!fs::read_to_string(&path).expect("the file").contains("sesame"), "{newer:?}");
        ours.restart();
    });
}

#[test]
fn our_sentinel_reads_the_config_file_of_a_newer_sentinel() {
    each_newer(|newer| {
        let master = Server::start(Kind::Ours, &[]);
        let lines = watching(master.port(), 2)
            + &format!("sentinel master-reboot-down-after-period {WATCHED} 1234\n");
        let writer = Sentinel::with_lines(newer, &lines);
        writer.ok("SENTINEL FLUSHCONFIG");
        let file = writer.file();
        let shared = file.lines().filter(|line| !is_local(line));
        let ours =
            Sentinel::with_lines(Kind::Ours, &shared.map(|line| format!("{line}\n")).collect::<String>());
        assert_eq!(ours.run("SENTINEL MYID"), writer.run("SENTINEL MYID"));
        assert_eq!(ours.master_port(), Some(master.port()));
    });
}

/// A failure names what a new release has added, and `acl/newer_names.rs` of the node lacks.
#[test]
fn our_acl_rules_can_name_every_command_and_category_of_newer_servers() {
    let ours = Server::start(Kind::Ours, &[]);
    each_newer(|newer| {
        let server = Server::start(newer, &[]);
        let mut client = ours.client();
        let mut refused = Vec::new();
        for (query, prefix) in [("COMMAND LIST", "-"), ("ACL CAT", "-@")] {
            let Frame::Array(names) = server.run(query) else { panic!("a list") };
            for name in &names {
                let rule = format!("{prefix}{}", text_of(name));
                if let Frame::Error(_) = client.call(&["ACL", "SETUSER", "bob", &rule]) {
                    refused.push(rule);
                }
            }
        }
        assert!(refused.is_empty(), "{newer:?}: {refused:?}");
    });
}

/// A failure names what a new release has added, and `config/newer_versions.rs` of the node lacks.
#[test]
fn our_server_knows_every_directive_of_newer_servers() {
    let ours = Server::start(Kind::Ours, &[]);
    each_newer(|newer| {
        let Frame::Array(fields) = Server::start(newer, &[]).run("CONFIG GET *") else { panic!("a list") };
        let mut client = ours.client();
        let names = fields.chunks(2).map(|pair| text_of(&pair[0]));
        let unknown: Vec<String> =
            names.filter(|name| client.call(&["CONFIG", "GET", name]) == Frame::Array(Vec::new())).collect();
        assert!(unknown.is_empty(), "{newer:?}: {unknown:?}");
    });
}

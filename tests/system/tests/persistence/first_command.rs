//! A node with nothing to load serves its first command, however soon it arrives.

use core_types::Frame;
use system::{Client, Server, both, wait};

fn connect_at_once(server: &Server) -> Client {
    wait::find("an open port", || Client::connect(server.port()).ok())
}

#[test]
fn a_node_with_an_empty_folder_never_answers_loading() {
    for kind in both() {
        for appendonly in ["no", "yes"] {
            let server = Server::launch(kind, None, &["--appendonly", appendonly, "--appendfsync", "always"]);
            assert_eq!(connect_at_once(&server).run("SET k v"), Frame::Simple("OK".into()), "{kind:?}");
        }
    }
}

/// A named pipe in place of the manifest is a disk that is as slow as the test wants.
#[cfg(unix)]
#[test]
fn the_first_command_waits_for_a_slow_disk_and_is_durable() {
    let mut server = Server::start(system::Kind::Ours, &["--appendonly", "yes", "--appendfsync", "always"]);
    server.kill();
    let manifest = server.dir().join("appendonlydir/appendonly.aof.manifest");
    let text = std::fs::read(&manifest).unwrap();
    std::fs::remove_file(&manifest).unwrap();
    assert!(std::process::Command::new("mkfifo").arg(&manifest).status().unwrap().success());
    server.relaunch();
    let mut client = connect_at_once(&server);
    client.send_command(&["SET", "k", "v"]).unwrap();
    assert!(client.is_silent() && client.is_silent());
    std::fs::write(&manifest, &text).unwrap();
    assert_eq!(client.next_reply().unwrap(), Frame::Simple("OK".into()));

    server.kill();
    std::fs::remove_file(&manifest).unwrap();
    std::fs::write(&manifest, &text).unwrap();
    server.restart();
    assert_eq!(server.text("GET k"), "v");
}

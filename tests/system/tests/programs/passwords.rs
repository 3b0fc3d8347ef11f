//! Passwords do not stay in the process list, and old ones do not return after `CONFIG REWRITE`.

#![cfg(unix)]

use std::path::Path;
use std::process::Command;

use system::reply::ok;
use system::{Client, Kind, Server, free_port, ha_cli, redis_or_skip, timeout, wait};

/// The command line that other users see.
fn listed(pid: u32) -> String {
    let output = timeout::output(Command::new("ps").args(["-ww", "-o", "args=", "-p", &pid.to_string()]));
    String::from_utf8_lossy(&output.stdout).into_owned()
}

#[test]
fn a_server_shows_its_port_in_the_process_list_but_no_password() {
    let flags = ["--masterauth", "sesame", "--user", "bob", "on", ">sesame", "--MASTERAUTH sesame"];
    for server in [Some(Server::start(Kind::Ours, &flags)), redis_or_skip(&flags)].into_iter().flatten() {
        let line = listed(server.pid());
        assert!(line.contains(&server.port_text()) && !line.contains("sesame"), "{line}");
    }
}

#[test]
fn the_client_shows_no_password_in_the_process_list() {
    let server = Server::start(Kind::Ours, &["--user", "bob", "on", ">sesame", "~*", "+@all"]);
    let (port, uri) = (server.port_text(), format!("redis://bob:sesame@127.0.0.1:{}", server.port()));
    for login in [&["-p", &port, "--user", "bob", "-a", "sesame"][..], &["-u", &uri]] {
        let mut client = timeout::spawn(Command::new(ha_cli()).args(login).args(["BLPOP", "list", "0"]));
        server.wait_for_info("blocked_clients", "1");
        let line = listed(client.id());
        server.run("RPUSH list done");
        assert!(timeout::status_of(&mut client).success());
        assert!(line.contains("ha-cli") && !line.contains("sesame"), "{line}");
    }
}

#[test]
fn the_users_of_an_included_file_keep_their_changes_after_a_rewrite() {
    let (dir, port) = (tempfile::tempdir().expect("a directory"), free_port());
    let (main, included) = (dir.path().join("main.conf"), dir.path().join("users.conf"));
    let users = ["default", "changed", "deleted", "same"].map(|name| format!("user {name} on >old +@all\n"));
    std::fs::write(&included, users.concat()).expect("a file");
    std::fs::write(&main, format!("bind 127.0.0.1\nport {port}\ninclude users.conf\n")).expect("a file");
    let accepted = |commands: &[&str]| accepted(&main, &[], port, commands);
    let changes = ["CONFIG SET requirepass new", "ACL SETUSER changed <old >new", "ACL DELUSER deleted"];
    let replies = accepted(&[&["AUTH old"][..], &changes, &["CONFIG REWRITE"]].concat());
    assert_eq!(replies, [true, true, true, false, true], "DELUSER replies with a number");
    assert_eq!(accepted(&["AUTH old", "AUTH changed old", "AUTH deleted old"]), [false; 3]);
    assert_eq!(accepted(&["AUTH new", "AUTH changed new", "AUTH same old"]), [true; 3]);
}

#[test]
fn a_rewritten_password_replaces_that_of_the_command_line() {
    let (dir, port) = (tempfile::tempdir().expect("a directory"), free_port());
    let file = dir.path().join("main.conf");
    std::fs::write(&file, format!("bind 127.0.0.1\nport {port}\n")).expect("a file");
    let (flags, changes) =
        (["--requirepass", "old"], ["AUTH old", "CONFIG SET requirepass new", "CONFIG REWRITE"]);
    assert_eq!(accepted(&file, &flags, port, &changes), [true; 3]);
    assert_eq!(accepted(&file, &flags, port, &["AUTH old", "AUTH new"]), [false, true]);
}

#[test]
fn the_client_does_not_repeat_a_uri_that_it_rejects() {
    for uri in ["rediss://bob:sesame@127.0.0.1", "redis://bob:sesame@127.0.0.1/first"] {
        let output = timeout::output(Command::new(ha_cli()).args(["-u", uri, "PING"]));
        let error = String::from_utf8_lossy(&output.stderr);
        assert!(error.contains("-u <uri>") && !error.contains("sesame"), "{error}");
    }
}

/// Starts our server with this file, and tells which of the commands get `OK`.
fn accepted(file: &Path, flags: &[&str], port: u16, commands: &[&str]) -> Vec<bool> {
    let folder = file.parent().expect("a folder");
    let mut child =
        timeout::spawn(Command::new(Kind::Ours.program()).arg(file).args(flags).current_dir(folder));
    let mut client = wait::find("a server", || Client::connect(port).ok());
    let accepted = commands.iter().map(|command| client.run(command) == ok()).collect();
    child.kill().expect("it can be killed");
    timeout::status_of(&mut child);
    accepted
}

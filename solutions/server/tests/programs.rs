//! How the programs respond to `--version` and to a mistyped option.
//!
//! These tests also make `cargo test` build the programs, which the system tests need (`HA_BIN_DIR`).

use std::process::{Command, Output};

fn run(program: &str, args: &[&str]) -> Output {
    Command::new(program).args(args).output().expect("it starts")
}

#[test]
fn each_program_prints_its_name_and_version() {
    for (name, program) in [
        ("ha-server", env!("CARGO_BIN_EXE_ha-server")),
        ("ha-cli", env!("CARGO_BIN_EXE_ha-cli")),
        ("ha-proxy", env!("CARGO_BIN_EXE_ha-proxy")),
    ] {
        let output = run(program, &["--version"]);
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert!(output.status.success(), "{name}: {output:?}");
        assert!(text.starts_with(name) && text.contains(env!("CARGO_PKG_VERSION")), "{name}: {text}");
    }
}

#[test]
fn the_startup_error_quotes_an_unknown_directive() {
    let output = run(env!("CARGO_BIN_EXE_ha-server"), &["--port", "0", "--prot", "7000"]);
    let text = String::from_utf8_lossy(&output.stderr).into_owned();
    assert_eq!(output.status.code(), Some(1), "{text}");
    assert!(text.contains(">>> 'prot \"7000\"'\nBad directive or wrong number of arguments"), "{text}");
}

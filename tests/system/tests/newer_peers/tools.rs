//! Everyday uses of `redis-cli` and `valkey-cli` with a single `ha-server`.

use std::path::{Path, PathBuf};

use system::topology::each_newer;
use system::{Kind, Server, data, redis_tool_or_skip, timeout};

/// The client that comes with a newer server.
pub(crate) fn cli_of(newer: Kind) -> PathBuf {
    newer.program().with_file_name(if newer == Kind::Valkey { "valkey-cli" } else { "redis-cli" })
}

#[test]
fn redis_cli_7_can_run_help_bigkeys_and_backup() {
    if let Some(cli) = redis_tool_or_skip("redis-cli") {
        check_help_bigkeys_and_backup(&cli, Kind::Redis);
    }
}

#[test]
fn help_bigkeys_and_backup_work_with_newer_clis() {
    each_newer(|newer| check_help_bigkeys_and_backup(&cli_of(newer), newer));
}

/// The backups are restored on a server of `kind`, the server that `cli` comes with.
fn check_help_bigkeys_and_backup(cli: &Path, kind: Kind) {
    let ours = Server::start(Kind::Ours, &[]);
    data::write(&mut ours.client(), 1, 300);
    ours.ok(&format!("SET largest {}", "x".repeat(1_000_000)));
    let call = |args: &[&str]| {
        let (text, succeeded) = timeout::run(cli, &[&["-p", &ours.port().to_string()], args].concat());
        assert!(succeeded, "{} {args:?} fails:\n{text}", cli.display());
        text
    };
    let help = call(&["help", "setrange"]);
    assert!(help.contains("key offset value"), "{help}");
    let survey = call(&["--bigkeys"]);
    assert!(survey.contains("has 1000000 bytes"), "{survey}");

    let restored = |option: &str| {
        let mut server = Server::start(kind, &[]);
        server.kill();
        call(&[option, &server.dir().join("dump.rdb").to_string_lossy()]);
        server.restart();
        data::read(&server)
    };
    data::assert_equal(&data::read(&ours), &restored("--rdb"));
    assert!(restored("--functions-rdb").is_empty());
}

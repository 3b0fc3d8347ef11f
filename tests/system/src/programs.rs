use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::OnceLock;

use crate::Kind;

/// The folder of `ha-server`, `ha-cli` and `ha-proxy`.
static DIR: OnceLock<PathBuf> = OnceLock::new();

/// Takes our programs from the folder of this one, and builds nothing. It is for a test of the package
/// `server`, whose programs Cargo has built already.
pub fn use_programs_beside(program: &Path) {
    DIR.get_or_init(|| program.parent().expect("a program is in a folder").to_owned());
}

/// Builds a package that has one program of the same name, and returns the program's path.
pub fn build_program(package: &str) -> PathBuf {
    build(package).join(package).with_extension(std::env::consts::EXE_EXTENSION)
}

/// The path of `ha-cli`, which is rebuilt first if needed.
pub fn ha_cli() -> PathBuf {
    ours("ha-cli")
}

/// The path of one of our programs, which is rebuilt first if needed.
pub(crate) fn ours(name: &str) -> PathBuf {
    let dir = DIR.get_or_init(|| match std::env::var_os("HA_BIN_DIR") {
        Some(dir) => dir.into(),
        None => build("server"),
    });
    dir.join(format!("{name}{}", std::env::consts::EXE_SUFFIX))
}

/// Builds a package's programs with the current program's target directory and profile. Cargo reports their
/// folder, which may include a platform (`--target`, `CARGO_BUILD_TARGET`).
fn build(package: &str) -> PathBuf {
    let me = std::env::current_exe().expect("a running program has a path");
    let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into()));
    cargo.args(["build", "--quiet", "--package", package, "--bins"]);
    cargo.arg("--message-format=json-render-diagnostics");
    // Cargo does not pass `--target-dir` to child processes. This file marks the top of a target directory.
    if let Some(target_dir) = me.ancestors().find(|dir| dir.join(".rustc_info.json").is_file()) {
        cargo.arg("--target-dir").arg(target_dir);
    }
    let profile_dir = me.ancestors().find(|dir| dir.ends_with("debug") || dir.ends_with("release"));
    let is_release = profile_dir.is_some_and(|dir| dir.ends_with("release"));
    cargo.arg(if is_release { "--profile=release" } else { "--profile=test" });
    // Prefer the package folder at run time. The compile-time one is wrong if the target directory was copied
    // from another checkout.
    let package_dir = std::env::var_os("CARGO_MANIFEST_DIR").map(PathBuf::from);
    cargo.current_dir(package_dir.as_deref().unwrap_or(Path::new(env!("CARGO_MANIFEST_DIR"))));
    let output = cargo.stderr(Stdio::inherit()).output().expect("cargo runs");
    assert!(output.status.success(), "`cargo build -p {package}` failed");
    let messages = String::from_utf8_lossy(&output.stdout);
    let mut paths =
        messages.lines().filter_map(|line| line.split_once("\"executable\":\"")?.1.split_once('"'));
    // In JSON each backslash of a Windows path is written twice.
    let program = paths.next_back().map(|(path, _)| PathBuf::from(path.replace("\\\\", "\\")));
    let dir = program.as_deref().and_then(Path::parent).expect("cargo says where it puts the programs");
    dir.to_owned()
}

/// The path of a Redis newer than 7.0, if the environment variable `HA_NEW_REDIS_SERVER` names one.
pub(crate) fn new_redis_server() -> Option<PathBuf> {
    std::env::var_os("HA_NEW_REDIS_SERVER").map(PathBuf::from)
}

/// The path of `valkey-server`, if there is one: the environment variable `HA_VALKEY_SERVER` names it, or it
/// is on `PATH`.
pub(crate) fn valkey_server() -> Option<PathBuf> {
    match std::env::var_os("HA_VALKEY_SERVER") {
        Some(path) => Some(PathBuf::from(path)),
        None => redis_tool("valkey-server"),
    }
}

/// The installed kinds of server that are newer than Redis 7.0. Missing ones are reported as skipped even
/// with `HA_REQUIRE_REDIS`, since many systems do not package them.
pub fn newer_or_skip() -> Vec<Kind> {
    let found = [
        (Kind::NewRedis, new_redis_server(), "a redis-server newer than 7.0 (HA_NEW_REDIS_SERVER)"),
        (Kind::Valkey, valkey_server(), "valkey-server (HA_VALKEY_SERVER)"),
    ];
    let installed = found.into_iter().filter_map(|(kind, path, name)| {
        if path.is_none() {
            skipped(name);
        }
        path.map(|_| kind)
    });
    installed.collect()
}

/// The path of a program that comes with Redis, if it is installed.
pub fn redis_tool(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).map(|dir| dir.join(name)).find(|path| path.is_file())
}

/// Like [`redis_tool`], but reports the test as skipped if the program is missing. The test should then
/// return.
///
/// # Panics
/// If the program is missing and `HA_REQUIRE_REDIS=1` is set.
pub fn redis_tool_or_skip(name: &str) -> Option<PathBuf> {
    let found = redis_tool(name);
    if found.is_none() {
        let required = std::env::var("HA_REQUIRE_REDIS").is_ok_and(|value| value == "1");
        assert!(!required, "{name} was not found, and HA_REQUIRE_REDIS=1 is set");
        skipped(name);
    }
    found
}

/// Reports the running test as skipped. It writes to standard error directly, to bypass output capturing.
pub fn skipped(missing: &str) {
    // The harness names each test's thread after the test.
    let thread = std::thread::current();
    let _ = writeln!(std::io::stderr(), "SKIPPED {}: {missing} not found", thread.name().unwrap_or("a test"));
}

//! The waits between `git clone` and a result, for one or more commits of this repository.
//!
//! Each group of commands runs in a fresh clone, with the crates already fetched. CPU time includes all
//! child processes, and is known only on Linux. It depends much less on other load than wall time does.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use clap::{Args, ValueEnum};
use system::{ask, free_port, wait};
use tempfile::TempDir;

#[derive(Args, Debug)]
pub(crate) struct Options {
    /// The commits to measure, one after the other for each group.
    #[arg(default_value = "HEAD")]
    commits: Vec<String>,
    /// The groups of commands.
    #[arg(long, value_delimiter = ',', default_value = "mdbook,labs,start,test")]
    only: Vec<Group>,
    /// The port of the first node.
    #[arg(long, default_value_t = 7300)]
    port: u16,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Group {
    Mdbook,
    Labs,
    Start,
    Test,
}

const TIMEOUT: Duration = Duration::from_secs(1800);

pub(crate) fn run(options: &Options) -> Result<String> {
    let mut table = "| command | commit | wall s | CPU s | target MB |\n|---|---|---:|---:|---:|".to_owned();
    for group in &options.only {
        for commit in &options.commits {
            let clone = &mut FreshClone::new(commit, &mut table)?;
            measure(clone, *group, options.port).with_context(|| clone.output())?;
        }
    }
    Ok(table)
}

fn measure(clone: &mut FreshClone<'_>, group: Group, port: u16) -> Result<()> {
    let book = free_port();
    match group {
        Group::Mdbook => {
            let mut server = clone.start(&format!("mdbook serve book --hostname 127.0.0.1 --port {book}"))?;
            let served = wait_for(&mut server, || has_page(book));
            server.kill()?;
            server.wait()?;
            served?;
            clone.record("`mdbook serve book`, first page");
        }
        Group::Labs => {
            clone.finish("cargo test -p lab-1", "`cargo test -p lab-1`, first score")?;
            clone.finish("cargo test -p lab-10", "then `cargo test -p lab-10`")?;
        }
        Group::Start => measure_start(clone, port, book)?,
        Group::Test => clone.finish("cargo test", "`cargo test`")?,
    }
    Ok(())
}

/// Measures `start`, and then the first score and the first drill twice: cold, and after `start` has built
/// ahead.
fn measure_start(clone: &mut FreshClone<'_>, port: u16, book: u16) -> Result<()> {
    let line = format!("cargo workbook start --port {port} --book-port {book}");
    let mut start = clone.start(&line)?;
    wait_for(&mut start, || has_page(book))?;
    let page = clone.began.elapsed().as_secs();
    let is_up = |reply| format!("{reply:?}").contains("cluster_state:ok");
    wait_for(&mut start, || ask(port, "CLUSTER INFO").is_some_and(is_up))?;
    // This closes its standard input, which stops it before it builds ahead.
    start.wait()?;
    clone.record(&format!("`cargo workbook start`, nodes (book after {page} s)"));

    // Both measurements begin with this build, which saves a second clone.
    clone.run(&["cp", "-a", "target", "target-of-start"])?;
    measure_first_results(clone, port, "cold")?;
    clone.finish(&format!("cargo workbook drill 2 --port {port}"), "then a drill with another lab")?;
    clone.run(&["rm", "-r", "target"])?;
    clone.run(&["mv", "target-of-start", "target"])?;
    clone.run(&["git", "checkout", "--quiet", "labs"])?;

    let mut start = clone.start(&line)?;
    wait_for(&mut start, || clone.output().contains("Ctrl-C stops"))?;
    clone.began = wait::now();
    // An older commit does not build ahead. In the others, this program is the last result.
    if clone.output().contains("in the background") {
        wait_for(&mut start, || clone.folder.path().join("target/cluster/bin/ha-cli").exists())?;
    }
    start.wait()?;
    clone.record("`start` builds ahead");
    measure_first_results(clone, port, "after `start`")
}

/// Edits the evening's labs, as its reader does, and measures the first score and the first drill.
fn measure_first_results(clone: &mut FreshClone<'_>, port: u16, state: &str) -> Result<()> {
    for lab in ["lab-2-offsets", "lab-4-watching", "lab-5-failover", "lab-6-sharding"] {
        let library = clone.folder.path().join("labs").join(lab).join("src/lib.rs");
        writeln!(File::options().append(true).open(library)?, "\nconst _EDITED: bool = true;")?;
    }
    clone.finish("cargo test -p lab-2 -- 2.3", &format!("the first score, {state}"))?;
    clone.finish(&format!("cargo workbook drill 1 --port {port}"), &format!("the first drill, {state}"))
}

/// A clone in a temporary folder, with the clocks of its current command.
struct FreshClone<'a> {
    folder: TempDir,
    commit: &'a str,
    table: &'a mut String,
    began: Instant,
    cpu_before: Option<u64>,
}

impl<'a> FreshClone<'a> {
    fn new(commit: &'a str, table: &'a mut String) -> Result<FreshClone<'a>> {
        let clone =
            FreshClone { folder: TempDir::new()?, commit, table, began: wait::now(), cpu_before: None };
        let repository = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
        let steps: [&[&str]; 3] = [
            &["git", "clone", "--quiet", repository, "."],
            &["git", "checkout", "--quiet", commit],
            &["cargo", "fetch", "--quiet"],
        ];
        for step in steps {
            clone.run(step)?;
        }
        Ok(clone)
    }

    /// Runs a command that is not measured.
    fn run(&self, words: &[&str]) -> Result<()> {
        let status = Command::new(words[0]).args(&words[1..]).current_dir(&self.folder).status()?;
        ensure!(status.success(), "`{}` failed", words.join(" "));
        Ok(())
    }

    fn start(&mut self, line: &str) -> Result<Child> {
        let log = File::create(self.folder.path().join("output.log"))?;
        let words: Vec<&str> = line.split(' ').collect();
        (self.began, self.cpu_before) = (wait::now(), children_cpu_seconds());
        let mut command = Command::new(words[0]);
        command.args(&words[1..]).current_dir(&self.folder).env_remove("CARGO_TARGET_DIR");
        // `cargo run` has set this to our own repository, whose snapshots may differ from the clone's.
        command.env_remove("INSTA_WORKSPACE_ROOT");
        if line.contains("workbook start") {
            command.env("HA_EXIT_WITH_PARENT", "1");
        }
        command.stdin(Stdio::piped()).stdout(log.try_clone()?).stderr(log);
        command.spawn().with_context(|| format!("cannot run {}", words[0]))
    }

    /// Measures a command that must succeed. An untouched lab is red, so a score counts as success.
    fn finish(&mut self, line: &str, row: &str) -> Result<()> {
        let status = self.start(line)?.wait()?;
        let is_score = line.contains("-p lab-") && self.output().contains("test result:");
        ensure!(status.success() || is_score, "`{line}` failed");
        self.record(row);
        Ok(())
    }

    fn output(&self) -> String {
        fs::read_to_string(self.folder.path().join("output.log")).unwrap_or_default()
    }

    fn record(&mut self, name: &str) {
        let wall = self.began.elapsed().as_secs();
        let cpu = children_cpu_seconds().zip(self.cpu_before).map(|(now, before)| (now - before).to_string());
        let disk = megabytes(&self.folder.path().join("target"));
        let [cpu, disk] = [cpu, disk].map(|value| value.unwrap_or_else(|| "?".into()));
        let row = format!("| {name} | {} | {wall} | {cpu} | {disk} |", self.commit);
        eprintln!("{row}");
        *self.table += &format!("\n{row}");
    }
}

fn wait_for(process: &mut Child, is_ready: impl Fn() -> bool) -> Result<()> {
    let has_ended = |process: &mut Child| !matches!(process.try_wait(), Ok(None));
    wait::find_within(TIMEOUT, || (has_ended(process) || is_ready()).then_some(()));
    ensure!(is_ready(), "the command ended or timed out before it was ready");
    Ok(())
}

fn has_page(port: u16) -> bool {
    let Ok(mut stream) = TcpStream::connect(("127.0.0.1", port)) else { return false };
    let mut page = String::new();
    let _ = stream.write_all(b"GET /introduction.html HTTP/1.0\r\nHost: 127.0.0.1\r\n\r\n");
    stream.read_to_string(&mut page).is_ok() && page.contains("mdbook-sidebar")
}

/// The CPU time of all descendants that have ended: `cutime` and `cstime` in proc(5), which count 100 ticks
/// per second.
fn children_cpu_seconds() -> Option<u64> {
    let stat = fs::read_to_string("/proc/self/stat").ok()?;
    let fields = stat.rsplit_once(") ")?.1.split(' ').skip(13).take(2);
    fields.map(|ticks| ticks.parse::<u64>().ok()).sum::<Option<u64>>().map(|ticks| ticks / 100)
}

fn megabytes(folder: &Path) -> Option<String> {
    let output = Command::new("du").arg("-sm").arg(folder).output().ok()?;
    String::from_utf8_lossy(&output.stdout).split_whitespace().next().map(str::to_owned)
}

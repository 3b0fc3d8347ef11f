//! `cargo workbook show`, with scripts in the places of cargo and the book's server.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use formats::history::{FailedStorm, History};
use formats::report::HISTORY;
use formats::run::FailedRun;
use serde_json::json;

use super::untouched_copy;

#[test]
fn kill_stops_show_and_its_server() {
    let copy = untouched_copy();
    let run = FailedRun { trace: json!({"hosts": ["a"], "timeless": false}), ..FailedRun::default() };
    // The server is `sh`, so `book serve` runs the file `serve`.
    for (file, text) in [
        ("run.json", run.to_json().as_str()),
        ("test", r#"cp run.json "$SCORE_RUNS"; echo failed; exit 101"#),
        ("build", r#"echo '{"target": {"name": "book"}, "executable": "sh"}'"#),
        ("serve", "echo serving; exec sleep 60"),
    ] {
        fs::write(copy.path().join(file), text).unwrap();
    }

    let mut show = crate::plain_command(env!("CARGO_BIN_EXE_workbook"));
    show.args(["show", "1.1", "--open"]).current_dir(&copy).env("CARGO", "sh").stdout(Stdio::piped());
    let mut show = show.spawn().unwrap();
    let mut lines = BufReader::new(show.stdout.take().unwrap()).lines().map_while(Result::ok);
    assert!(lines.any(|line| line == "serving"));

    // The output ends when the last of the processes has exited.
    assert!(Command::new("sh").args(["-c", "kill $0", &show.id().to_string()]).status().unwrap().success());
    let (sender, ended) = mpsc::channel();
    thread::spawn(move || sender.send(lines.count()));
    assert!(ended.recv_timeout(Duration::from_secs(30)).is_ok(), "`show` or its server is still running");
    assert!(show.wait().unwrap().success());
}

#[test]
fn the_storm_that_failed_last_is_repeated_until_it_passes() {
    let copy = untouched_copy();
    let (history, failed) = (copy.path().join(HISTORY), FailedStorm { seed: 256, storms: Some(1000) });
    History::edit(&history, 8, |history| history.failed_storm = Some(failed)).unwrap();
    let run = FailedRun {
        seed: Some(256),
        rule: "No key is lost.".into(),
        yours: vec!["the first row".into()],
        ..FailedRun::default()
    };
    fs::write(copy.path().join("run.json"), run.to_json()).unwrap();
    // Only the replay writes a run, and exits with `code`. The usual storms pass.
    let show = |name: &str, code: u8| {
        let replay = format!(r#"cp run.json "$SCORE_RUNS"; exit {code}"#);
        let script = format!(r#"case "$STORM_SEEDS $*" in "1000 "*"--seed 256") {replay};; esac; echo ★★★"#);
        fs::write(copy.path().join("test"), script).unwrap();
        let mut show = crate::plain_command(env!("CARGO_BIN_EXE_workbook"));
        let output = show.args(["show", name]).current_dir(&copy).env("CARGO", "sh").output().unwrap();
        String::from_utf8([output.stdout, output.stderr].concat()).unwrap()
    };

    for name in ["8.11", "8"] {
        let screen = show(name, 101);
        let (_, after_promise) = screen.split_once("Promise: No key is lost.").expect(&screen);
        assert!(after_promise.contains("the first row") && screen.contains("8.11 --seed 256"), "{screen}");
    }

    let screen = show("8.11", 0);
    assert!(screen.contains("passes now") && screen.contains("★★★"), "{screen}");
    assert_eq!(History::read(&history, 8).failed_storm, None);
}

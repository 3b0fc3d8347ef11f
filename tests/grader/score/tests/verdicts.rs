//! End-to-end tests of the harness: a tiny lab whose answers fail in every possible way, and the screen for
//! each.
//!
//! The test program is also the fake lab. With `SCORE_FAKE=kind` it scores that kind of answer. Otherwise it
//! starts itself once for each kind.

mod common_mistakes;

use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Output};
use std::sync::atomic::{AtomicU32, Ordering};
use std::{env, fs, hint};

use core_types::{Broken, Millis, Rng};
use design::one_leader::{Leader, OneLeader};
use design::{Id, Io, Member, launch};
use formats::book_address::BookAddress;
use formats::history::{FailedStorm, History};
use libtest_mimic::{Arguments, Failed, Trial};
use trace::Trace;

const CATALOG: &str = include_str!("fake/catalog.json");

/// The kind of answer under test, or the right answer for the reference.
fn kind(is_subject: bool) -> String {
    if is_subject { env::var("SCORE_FAKE").unwrap_or_default() } else { "right".into() }
}

/// Exercise 9.1, as each kind of answer writes it.
#[expect(clippy::todo, reason = "what a starter holds")]
fn twice(kind: &str, number: u64) -> u64 {
    match kind {
        "untouched" => todo!("lab 9.1"),
        // A bug that calls the unwritten 9.2.
        "strays" if number == 3 => todo!("lab 9.2"),
        "squares" => number * number,
        // Begins to fail as "squares" does.
        "unchanged" => number,
        "wrong_then_panics" => look_up([0, 7, 4], number),
        "unlucky" if number > 900 => 0,
        // Prints in every case, and is wrong in one.
        "chatty" => {
            print!("twice of {number}");
            println!("?");
            eprintln!("that is {}", number + number);
            if number == 2 { 5 } else { number + number }
        }
        // Prints just before the wrong row, as if the suite wrote two rows after one call.
        "prints_earlier" => {
            if number == 1 {
                println!("twice of {number}?");
            }
            if number == 2 { 5 } else { number + number }
        }
        "panics" => {
            println!("twice of {number}?");
            look_up([0, 2, 4], number)
        }
        "loops" => {
            while hint::black_box(number) == 3 {}
            number + number
        }
        "deep" if number == 3 => recurse(0),
        "hungry" => {
            let mut hoard = Vec::new();
            while hint::black_box(number) == 3 {
                hoard.push(vec![1u8; 1 << 20]);
            }
            number + number
        }
        // Panics with hardly any memory left.
        "stuffed" => {
            let hoard = hint::black_box(vec![1u8; (MEMORY_MB << 20) - (64 << 10)]);
            look_up([0, 2, 4], number) + u64::from(hoard[0]) - 1
        }
        _ => number + number,
    }
}

/// Panics with its own message, so that no snapshot depends on the wording of the standard library.
fn look_up(table: [u64; 3], index: u64) -> u64 {
    *table.get(index as usize).unwrap_or_else(|| panic!("the table has no entry {index}"))
}

/// Exercise 9.2, as each kind of answer writes it.
#[expect(clippy::todo, reason = "what a starter holds")]
fn answers(kind: &str, questions: u64) -> Vec<u64> {
    match kind {
        "untouched" => vec![twice(kind, questions)],
        "core" => todo!("lab 9.2"),
        "forgets" => vec![0],
        "exits" => std::process::exit(3),
        "aborts" => std::process::abort(),
        _ => (0..questions).collect(),
    }
}

/// Overflows the stack.
fn recurse(depth: u64) -> u64 {
    let below = if hint::black_box(depth) == u64::MAX { 0 } else { recurse(depth + 1) };
    hint::black_box(below) + 1
}

fn table<const IS_SUBJECT: bool>(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("twice");
    score::why(trace, "Two halves of this size make the whole.");
    for number in [0, 1, 2, 3, 40] {
        if number == 3 {
            score::why(trace, "From three on, a square is larger than the double.");
        }
        trace.call(format!("twice {number}"), twice(&kind(IS_SUBJECT), number).to_string());
    }
    // These events must not shift the search for the output of an earlier row.
    score::unrecorded(|trace| trace.call("a hidden row", ""));
    Ok(())
}

fn any_number<const IS_SUBJECT: bool>(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("twice of any number");
    let mut rng = Rng::new(seed);
    for _ in 0..4 {
        let number = rng.below(1000);
        trace.call(format!("twice {number}"), twice(&kind(IS_SUBJECT), number).to_string());
    }
    Ok(())
}

fn conversation<const IS_SUBJECT: bool>(trace: &mut Trace) -> Result<(), Broken> {
    for question in 0..3 {
        trace.message(Millis(question), "asker", "oracle", format!("question {question}"));
    }
    let answers = answers(&kind(IS_SUBJECT), 3);
    for (at, answer) in (10..).zip(&answers) {
        trace.message(Millis(at), "oracle", "asker", format!("answer {answer}"));
    }
    match (0..3).find(|question| !answers.contains(question)) {
        Some(missed) => {
            Err(Broken::new("Every question is answered", format!("question {missed} got no answer")))
        }
        None => Ok(()),
    }
}

/// A design with the bug `BUG`, which triggers after member 3 has been called a few times.
struct Design<const BUG: u8> {
    calls: u32,
}

const PANICS: u8 = 0;
const LOOPS: u8 = 1;
const TALKS: u8 = 2;
const HOARDS: u8 = 3;
const REMEMBERS: u8 = 4;
const DIVES: u8 = 5;
const PRINTS: u8 = 6;

impl<const BUG: u8> Member for Design<BUG> {
    type Task = OneLeader;
    type Message = u32;
    type Disk = Vec<u8>;

    fn start(_: Option<Vec<u8>>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(100));
        Design { calls: 0 }
    }

    fn message(&mut self, _: Id, _: u32, _: &mut Io<Self>) {}

    fn alarm(&mut self, io: &mut Io<Self>) {
        static EVER: AtomicU32 = AtomicU32::new(0);
        self.calls += 1;
        io.alarm(Millis(100));
        io.send(0, self.calls);
        if BUG == PRINTS && io.me() == 3 {
            design::timeline_println!("alarm {}", self.calls);
        }
        if io.me() != 3 || self.calls < 3 {
            return;
        }
        match BUG {
            PANICS | PRINTS => panic!("{} calls are too many", self.calls),
            LOOPS => while hint::black_box(self.calls) > 0 {},
            TALKS => loop {
                io.send(1, 0);
            },
            HOARDS => io.save(&vec![1; 2 << 20]),
            REMEMBERS => io.send(1, EVER.fetch_add(1, Ordering::Relaxed)),
            _ => drop(recurse(0)),
        }
    }
}

/// A safe and live design with a heartbeat every `BEAT` ms. The members lead the epochs in turn.
struct Turns<const BEAT: u64> {
    epoch: u64,
}

#[derive(Debug, serde::Serialize, serde::Deserialize)]
struct Beat(u64);

impl<const BEAT: u64> Member for Turns<BEAT> {
    type Task = OneLeader;
    type Message = Beat;
    type Disk = ();

    fn start(_: Option<()>, io: &mut Io<Self>) -> Self {
        io.alarm(Millis(BEAT));
        Turns { epoch: 0 }
    }

    fn message(&mut self, id: Id, Beat(epoch): Beat, io: &mut Io<Self>) {
        if epoch >= self.epoch {
            self.epoch = epoch;
            io.report(Leader { epoch, id });
            io.alarm(Millis(4 * BEAT));
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if self.epoch as usize % io.members() == io.me() {
            io.report(Leader { epoch: self.epoch, id: io.me() });
            io.others().for_each(|other| io.send(other, Beat(self.epoch)));
            if BEAT == 50 {
                design::timeline_println!("beat in epoch {}", self.epoch);
            }
        } else {
            self.epoch += 1;
        }
        io.alarm(Millis(BEAT));
    }
}

fn task<M: Member<Task = OneLeader> + 'static>() -> Option<score::Task> {
    let judge = |request, begin: &mut dyn FnMut(u64)| {
        score::storm::judge::<score::storm::tasks::one_leader::OneLeaderWorld>(launch::<M>, request, begin)
    };
    Some(score::Task { judge, yours: "const NAME: &'static str; // not a static", starter: "given" })
}

fn suite<const IS_SUBJECT: bool>() -> Vec<score::Check> {
    let family = score::Family { seeds: 50, run: any_number::<IS_SUBJECT>, agree: true };
    vec![
        score::Check { id: "9.1", scenario: table::<IS_SUBJECT>, family: Some(family), program: None },
        score::Check::fixed("9.2", conversation::<IS_SUBJECT>),
    ]
}

fn fake(kind: &str) -> ExitCode {
    let task = match kind {
        "design_panics" => task::<Design<PANICS>>(),
        "design_prints" => task::<Design<PRINTS>>(),
        "design_loops" => task::<Design<LOOPS>>(),
        "design_talks" => task::<Design<TALKS>>(),
        "design_hoards" => task::<Design<HOARDS>>(),
        "design_remembers" => {
            task::<Design<REMEMBERS>>().map(|task| score::Task { yours: "static EVER: AtomicU32", ..task })
        }
        "design_sleeps" => {
            task::<Turns<50>>().map(|task| score::Task { yours: "std::thread::sleep(pause)", ..task })
        }
        "design_is_chatty" => task::<Turns<50>>(),
        "design_is_slow" => task::<Turns<400>>(),
        "design_is_untouched" => task::<Turns<50>>().map(|task| score::Task { yours: task.starter, ..task }),
        "design_dives" => task::<Design<DIVES>>(),
        _ => common_mistakes::design(kind),
    };
    // Only a reference package may write snapshots. To update `fake/*.snap`, run `SCORE_FAKE=author
    // INSTA_UPDATE=always cargo test -p score --test verdicts`.
    let package = if kind == "author" { "solution-9" } else { "lab-9" };
    let (subject, reference) = (suite::<true>(), suite::<false>());
    score::main(score::Lab { id: 9, package, catalog: CATALOG, subject, reference, task })
}

fn main() -> ExitCode {
    if let Ok(kind) = env::var("SCORE_FAKE") {
        return fake(&kind);
    }
    let screens: &[(&str, &str, &[&str], i32)] = &[
        ("right", "right", &[], 0),
        ("untouched", "untouched", &[], 101),
        ("untouched_in_a_narrow_window", "untouched", &[], 101),
        ("the_core_is_written", "core", &[], 0),
        ("the_drill_follows_the_core", "design_is_untouched", &[], 0),
        ("every_extra_is_demanded", "core", &["--include-ignored"], 101),
        ("only_ignored_extras_run", "core", &["--ignored"], 101),
        ("an_extra_is_named", "core", &["9.2"], 101),
        ("an_extra_is_half_written", "core", &[], 101),
        ("prints_in_every_case", "chatty", &[], 101),
        ("prints_before_the_wrong_row", "prints_earlier", &["9.1"], 101),
        ("prints_without_capture", "chatty", &["--no-capture"], 101),
        ("known_mistake_on_a_short_screen", "squares", &[], 101),
        ("strays_into_an_exercise_that_is_not_needed", "strays", &[], 101),
        ("known_mistake", "squares", &[], 101),
        ("known_mistake_in_a_narrow_window", "squares", &[], 101),
        ("fails_for_some_seeds", "unlucky", &[], 101),
        ("replays_a_seed", "unlucky", &["9.1", "--seed", "1"], 101),
        ("replays_a_seed_that_passes", "right", &["9.1", "--seed", "7"], 0),
        ("replays_without_family", "right", &["9.2", "--seed", "7"], 101),
        ("rule_broken", "forgets", &[], 101),
        ("panics", "panics", &[], 101),
        ("panics_after_a_wrong_row", "wrong_then_panics", &["9.1"], 101),
        ("shares_only_its_fingerprint_with_a_known_mistake", "unchanged", &["9.1"], 101),
        ("loops", "loops", &[], 101),
        ("sleeps", "right", &[], 101),
        ("overflows_the_stack", "deep", &[], 101),
        ("eats_memory", "hungry", &[], 101),
        ("panics_with_its_memory_full", "stuffed", &[], 101),
        ("exits", "exits", &[], 101),
        ("aborts", "aborts", &[], 101),
        ("one_exercise", "squares", &["9.2"], 0),
        ("no_such_exercise", "right", &["9.7"], 2),
        ("a_typo_among_several_exercises", "right", &["9.1", "9.22"], 2),
        ("list", "right", &["--list"], 0),
        ("list_for_tools", "right", &["--list", "--format", "terse"], 0),
        ("design_beside_the_points", "design_panics", &[], 0),
        ("design_panics", "design_panics", &["9.3"], 101),
        ("design_prints_only_in_the_shown_run", "design_prints", &["9.3"], 101),
        ("design_loops", "design_loops", &["9.3"], 101),
        ("design_talks_without_end", "design_talks", &["9.3"], 101),
        ("design_writes_too_much", "design_hoards", &["9.3"], 101),
        ("design_keeps_a_static", "design_remembers", &["9.3"], 101),
        ("design_sleeps", "design_sleeps", &["9.3"], 101),
        ("design_overflows_the_stack", "design_dives", &["9.3"], 101),
        ("design_sends_too_much", "design_is_chatty", &["9.3"], 101),
        ("design_waits_too_long", "design_is_slow", &["9.3"], 101),
        ("design_replays_its_cost", "design_is_slow", &["9.3", "--seed", "1"], 101),
        ("design_has_no_cost_in_a_targeted_replay", "design_is_slow", &["9.3", "--seed", "1000008"], 0),
        ("bad_seed", "right", &["--seed", "seven"], 2),
    ];
    let mut trials: Vec<Trial> = screens
        .iter()
        .map(|&(name, kind, arguments, code)| Trial::test(name, move || screen(name, kind, arguments, code)))
        .collect();
    trials.push(Trial::test("the_quiz_is_offered_once", quiz_offer));
    trials.push(Trial::test("a_pass_of_other_code_does_not_complete_the_core", outdated_pass));
    trials.push(Trial::test("the_drill_follows_a_design_once_the_core_passes", drill_after_design));
    trials.push(Trial::test("links_lead_to_the_running_book", links_to_the_book));
    trials.push(Trial::test("the_learners_own_tests_run", own_tests));
    trials.push(Trial::test("paths_work_from_the_shells_folder", paths_from_the_shells_folder));
    trials.push(Trial::test("json_report", json_report));
    trials.push(Trial::test("a_designs_report_names_the_broken_rule", broken_rule));
    trials.push(Trial::test("a_selected_storm_that_fails_is_remembered", failed_storm));
    trials.push(Trial::test("an_invalid_number_of_storms_is_refused", invalid_storms));
    trials.push(Trial::test("the_runs_of_a_failure_are_kept", kept_runs));
    trials.push(Trial::test("a_missing_snapshot_is_not_the_learners_fault", missing_snapshot));
    trials.extend(common_mistakes::trials());
    libtest_mimic::run(&Arguments::from_args(), trials).exit_code()
}

/// The memory limit of a fake answer.
const MEMORY_MB: usize = 64;

fn command(kind: &str) -> Result<Command, Failed> {
    let mut command = Command::new(env::current_exe()?);
    command.env("SCORE_FAKE", kind).env("SCORE_SNAPSHOTS", here().join("fake")).env("NO_COLOR", "1");
    // Do not write to `target/score`: it has the learner's results, and lab 9 also exists there.
    command.env("SCORE_JSON", Path::new(env!("CARGO_TARGET_TMPDIR")).join("score-of-a-fake.json"));
    command.env("SCORE_MEMORY_MB", MEMORY_MB.to_string()).env_remove("CLICOLOR_FORCE").env_remove("COLUMNS");
    command.env_remove("RUST_BACKTRACE");
    if kind.ends_with("loops") {
        command.env("SCORE_TIMEOUT_MS", "2000");
    }
    Ok(command)
}

fn here() -> PathBuf {
    // Cross-compiled for Windows, the path has no drive, and insta would use that of the temporary folder.
    std::path::absolute(env!("CARGO_MANIFEST_DIR")).expect("a path").join("tests")
}

/// A repository with the fake lab and the next lab's catalog. `answer` is the text of the file for 9.2.
fn repository(answer: &str) -> Result<tempfile::TempDir, Failed> {
    let root = tempfile::tempdir()?;
    for (file, text) in [
        (
            "labs/lab-9-tiny/Cargo.toml",
            "[workspace]\n[package]\nname = 'lab-9'\nedition = '2024'\n[lib]\ntest = false",
        ),
        ("labs/lab-9-tiny/src/lib.rs", "mod answer;"),
        ("labs/lab-9-tiny/src/answer.rs", answer),
        ("tests/lab-9/catalog.json", CATALOG),
        (
            "tests/lab-10/catalog.json",
            r#"{"lab": 10, "title": "Another lab", "exercises": [{"chapter": "ch10.html#first", "core": true}]}"#,
        ),
    ] {
        let path = root.path().join(file);
        fs::create_dir_all(path.parent().ok_or("a file has a folder")?)?;
        fs::write(path, text)?;
    }
    Ok(root)
}

fn own_tests() -> Result<(), Failed> {
    let root = repository("#[test]\nfn good() {}\n#[test]\nfn bad() { panic!(\"my own message\") }\n")?;
    let run = |arguments: &[&str]| -> Result<(bool, String), Failed> {
        let mut command = command("right")?;
        command.env("INSTA_WORKSPACE_ROOT", root.path()).env("CARGO_TARGET_DIR", root.path().join("target"));
        let output = command.env_remove("SCORE_JSON").args(arguments).output()?;
        Ok((output.status.success(), String::from_utf8(output.stdout)?))
    };
    let (passes, text) = run(&[])?;
    assert!(!passes && text.contains("my own message") && text.contains("Your own tests fail"), "{text}");
    let (passes, text) = run(&["good"])?;
    assert!(passes && text.contains("running 1 test"), "{text}");
    let (passes, text) = run(&["9.1"])?;
    assert!(passes && !text.lines().any(|line| line.starts_with("running")), "{text}");
    Ok(())
}

fn screen(name: &str, kind: &str, arguments: &[&str], code: i32) -> Result<(), Failed> {
    let mut command = command(kind)?;
    let begun = match name {
        "an_extra_is_half_written" => "let answers = Vec::new();",
        "sleeps" => "std::thread::sleep(pause);",
        _ => "",
    };
    let root = repository(&format!("// <exercise 9.2>\n{begun}\ntodo!(\"lab 9.2: …\")\n// </exercise>\n"))?;
    command.env("INSTA_WORKSPACE_ROOT", root.path());
    if name.ends_with("_on_a_short_screen") {
        command.env("SCORE_ROWS", "16");
    }
    if name.ends_with("_in_a_narrow_window") {
        command.env("COLUMNS", "60");
    }
    let Output { status, stdout, stderr } = command.args(arguments).output()?;
    let text = String::from_utf8(stdout)? + &String::from_utf8(stderr)?;
    let mut settings = insta::Settings::clone_current();
    settings.set_snapshot_path(here().join("snapshots"));
    settings.set_prepend_module_to_snapshot(false);
    settings.set_omit_expression(true);
    settings.bind(|| insta::assert_snapshot!(name, masked(&text)));
    assert_eq!(status.code(), Some(code), "{status}");
    Ok(())
}

/// Masks what differs between runs: times, and line numbers in this file.
fn masked(text: &str) -> String {
    let masked = text.lines().map(|line| {
        let line = line.split(" finished in ").next().unwrap_or(line);
        match line.split_once("verdicts.rs:") {
            Some((place, _)) => format!("{place}verdicts.rs:LINE"),
            None => line.to_string(),
        }
    });
    masked.collect::<Vec<_>>().join("\n")
}

fn paths_from_the_shells_folder() -> Result<(), Failed> {
    let root = repository("")?;
    let scratch = root.path().join("target/scratch-1");
    fs::create_dir_all(&scratch)?;
    fs::create_dir_all(root.path().join("tests/grader/score/tests"))?;
    fs::write(root.path().join("tests/grader/score/tests/verdicts.rs"), "")?;
    fs::write(root.path().join("tests/lab-9/twice.rs"), "")?;
    let report = root.path().join("score.json");
    for (kind, tools_folder, expected) in [
        ("untouched", None, "Open      ../../labs/lab-9-tiny/src/twice.rs,"),
        ("untouched", Some(root.path()), "Open      labs/lab-9-tiny/src/twice.rs,"),
        ("squares", None, "Test      ../../tests/lab-9/twice.rs"),
        ("panics", None, "panicked at ../../tests/grader/score/tests/verdicts.rs:"),
    ] {
        let mut command = command(kind)?;
        command.env("INSTA_WORKSPACE_ROOT", root.path()).env("SCORE_JSON", &report).env("PWD", &scratch);
        command.envs(tools_folder.map(|folder| ("SCORE_FOLDER", folder)));
        let screen = String::from_utf8(command.output()?.stdout)?;
        assert!(screen.contains(expected), "{screen}");
        assert!(!fs::read_to_string(&report)?.contains("../"), "the report depends on the folder");
    }
    Ok(())
}

fn quiz_offer() -> Result<(), Failed> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("history-of-a-fake");
    let _ = fs::remove_dir_all(&folder);
    let offers = |kind: &str, arguments: &[&str]| -> Result<bool, Failed> {
        let output = command(kind)?.env("SCORE_HISTORY", &folder).args(arguments).output()?;
        Ok(String::from_utf8(output.stdout)?.contains("cargo workbook quiz 9"))
    };
    assert!(!offers("squares", &[])? && !offers("right", &["9.2"])?, "the core has not passed");
    assert!(offers("core", &["9.1", "9.2"])?);
    assert!(!offers("right", &[])?, "a second time");
    Ok(())
}

fn outdated_pass() -> Result<(), Failed> {
    let root = repository("")?;
    let run = |id: &str, body: &str| -> Result<String, Failed> {
        let code = format!("// <exercise 9.1>\n{body}\n// </exercise>\n");
        fs::write(root.path().join("labs/lab-9-tiny/src/answer.rs"), code)?;
        let history = root.path().join(formats::report::HISTORY);
        let _ = fs::remove_file(history.join("lab-9.quiz-offered"));

        let mut command = command("right")?;
        command.env("INSTA_WORKSPACE_ROOT", root.path()).env("SCORE_HISTORY", history);
        Ok(String::from_utf8(command.env_remove("SCORE_JSON").arg(id).output()?.stdout)?)
    };
    for (id, body, claim) in [
        ("9.1", "2 * number", Some("The core exercises pass.")),
        ("9.2", "2 * number", Some("Each core exercise passed when it was last scored.")),
        ("9.2", "todo!()", None),
    ] {
        let screen = run(id, body)?;
        assert!(claim.map_or(!screen.contains("quiz"), |claim| screen.contains(claim)), "{screen}");
    }
    Ok(())
}

fn drill_after_design() -> Result<(), Failed> {
    const DRILL: &str = "Next      cargo workbook drill 9";
    let root = repository("// <exercise 9.1>\n2 * number\n// </exercise>\n")?;
    let run = |kind: &str, id: &str| -> Result<String, Failed> {
        let mut command = command(kind)?;
        command.env("INSTA_WORKSPACE_ROOT", root.path()).env_remove("SCORE_JSON");
        Ok(String::from_utf8(command.arg(id).output()?.stdout)?)
    };
    let screen = run("design_is_slow", "9.3")?;
    assert!(screen.contains("Next      9.1 Twice"), "the core has not passed:\n{screen}");
    assert!(run("right", "9.1")?.contains(DRILL), "the last core exercise was scored alone");
    assert!(!run("design_panics", "9.3")?.contains(DRILL), "the design is not done");
    let screen = run("design_is_slow", "9.3")?;
    assert!(screen.contains(DRILL) && screen.contains("Then      Chapter 10"), "{screen}");
    Ok(())
}

fn links_to_the_book() -> Result<(), Failed> {
    let root = repository("")?;
    let _server = BookAddress::announce(root.path(), "127.0.0.1:3001".parse()?, "/zh-CN/")?;
    let output = command("squares")?.env("INSTA_WORKSPACE_ROOT", root.path()).output()?;
    let screen = String::from_utf8(output.stdout)?;
    assert!(screen.contains("Read      http://127.0.0.1:3001/zh-CN/ch09.html#twice\n"), "{screen}");
    Ok(())
}

/// Scores this kind of answer, and returns the JSON file that the harness writes to `variable`.
fn written(kind: &str, variable: &str) -> Result<serde_json::Value, Failed> {
    let path = tempfile::NamedTempFile::new()?.into_temp_path();
    command(kind)?.env(variable, &path).output()?;
    Ok(serde_json::from_str(&fs::read_to_string(&path)?)?)
}

fn json_report() -> Result<(), Failed> {
    let report = written("squares", "SCORE_JSON")?;
    let expected = serde_json::json!({
        "lab": 9, "points": 20, "of": 30,
        "exercises": [
            {
                "id": "9.1", "title": "Twice", "points": 0, "of": 10, "state": "failed",
                "rule": "Twice a number is the number added to itself.",
                "fingerprint": "parts | twice 1 ⇒ 1 | twice 1 ⇒ 2", "mistake": "squares",
                "happened": "Your run and the reference's run diverge here:", "details": [],
            },
            {
                "id": "9.2", "title": "Answering questions", "points": 20, "of": 20, "state": "passed",
                "rule": null,
            },
        ],
    });
    assert_eq!(report, expected);
    Ok(())
}

/// `cargo workbook hint` chooses its topic by this rule.
fn broken_rule() -> Result<(), Failed> {
    let rule = |kind| written(kind, "SCORE_JSON").map(|report| report["task"]["rule"].clone());
    assert_eq!(rule("design_remembers")?, formats::report::Design::DETERMINISM);
    assert_eq!(rule("design_panics")?, "");
    Ok(())
}

/// `cargo workbook show` repeats this storm.
fn failed_storm() -> Result<(), Failed> {
    let folder = tempfile::tempdir()?;
    let remembered = |kind: &str, storms: &str, options: &[&str]| -> Result<_, Failed> {
        let mut command = command(kind)?;
        command.env("SCORE_HISTORY", folder.path()).env("STORM_SEEDS", storms);
        command.arg("9.3").args(options).output()?;
        Ok(History::read(folder.path(), 9).failed_storm)
    };
    let replayed = Some(FailedStorm { seed: 256, storms: None });
    assert_eq!(remembered("design_panics", "", &["--seed", "256"])?, replayed);
    assert_eq!(remembered("hash_order", "", &["--seed", "7"])?, replayed, "another storm passes");
    assert_eq!(remembered("design_panics", "1", &[])?.and_then(|failed| failed.storms), Some(1));
    assert_eq!(remembered("design_panics", "", &[])?, None, "an ordinary score shows this failure");
    Ok(())
}

fn invalid_storms() -> Result<(), Failed> {
    for storms in ["0", "10_000", "1000001"] {
        let output = command("design_panics")?.env("STORM_SEEDS", storms).arg("9.3").output()?;
        assert_eq!(output.status.code(), Some(2), "{storms}");
        assert!(String::from_utf8(output.stderr)?.contains("STORM_SEEDS needs a number from 1 to"));
    }
    Ok(())
}

/// Checks the file that `cargo workbook show` reads: the broken rule and the recorded run.
fn kept_runs() -> Result<(), Failed> {
    let runs = written("forgets", "SCORE_RUNS")?;
    let trace = Trace::from_json(&runs["trace"].to_string())?;
    let lines: Vec<String> = serde_json::from_value(runs["yours"].clone())?;
    assert!(runs["exercise"] == "9.2" && runs["rule"] != "" && !trace.hosts.is_empty(), "{runs:#}");
    assert_eq!(trace.text_lines(), lines);
    // A run that passes is kept only in a replay, or it would replace the failing run of another exercise.
    let path = tempfile::NamedTempFile::new()?.into_temp_path();
    for (arguments, is_kept) in [(&["9.1"][..], false), (&["9.1", "--seed", "0"], true)] {
        command("right")?.env("SCORE_RUNS", &path).args(arguments).output()?;
        assert_eq!(formats::run::FailedRun::read(&path).is_some(), is_kept, "{arguments:?}");
    }
    Ok(())
}

fn missing_snapshot() -> Result<(), Failed> {
    let nowhere = here().join("no-such-directory");
    let output = command("right")?.env("SCORE_SNAPSHOTS", nowhere).output()?;
    let text = String::from_utf8(output.stdout)?;
    for part in ["This is a fault of the workbook", "there is no snapshot", "2 failed"] {
        assert!(text.contains(part), "no {part:?} in:\n{text}");
    }
    Ok(())
}

//! `cluster up --without`, `riddle` and `drill` with real processes, as a user types them. These tests build
//! nodes, so they run only when asked: `cargo test -p workbook --test without -- --ignored NAME`.
#![cfg(unix)]

use std::assert_matches;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, thread};

use formats::{copy, files, region};
use lessons::exercise_id::ExerciseId;
use lessons::exercises::{self, Exercise};
use lessons::mistakes;
use lessons::terminal_experiments::{self, TerminalExperiment};
use supervisor::Ports;

/// A mistake in each exercise of "In one evening". The nodes recover from all incidents despite them.
const EVENING_MISTAKES: [&str; 5] = [
    "2.3/common-past-one-short",
    "4.7/own-opinion-is-enough",
    "5.1/votes-twice",
    "5.2/half-is-enough",
    "6.5/whole-key",
];

/// The height of a lab's passing drill, without the lines that only a slow machine prints.
const MAX_PASSING_ROWS: usize = 56;

/// The verdict of a drill that passes.
const RECOVERED: &str = "Recovered.";

/// The heading of each table of incidents.
const REPORT: &str = "Report:";

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

/// The copy of this repository that `HA_SCRATCH_TREE` names. Tests may overwrite its labs.
fn scratch_tree() -> Option<PathBuf> {
    env::var_os("HA_SCRATCH_TREE").map(PathBuf::from)
}

/// A terminal whose nodes have their own ports and folder, and are stopped on drop.
struct Terminal {
    folder: tempfile::TempDir,
    port: u16,
    _reservation: Ports,
}

impl Terminal {
    fn new() -> Terminal {
        let mut reservation = Ports::with_bus_ports(12_000..22_000);
        let port = reservation.take_consecutive(7).expect("free ports");
        Terminal { folder: tempfile::tempdir().expect("a temporary folder"), port, _reservation: reservation }
    }

    /// Runs a command line, in the scratch tree if there is one, and returns its output.
    fn run(&self, line: &str) -> String {
        let line = line
            .replace("cargo workbook", "\"$WORKBOOK\"")
            .replace("ha-cli", "target/cluster/bin/ha-cli")
            .replace("target/cluster", "\"$WORKBOOK_NODES\"");
        let mut shell = Command::new("sh");
        shell.args(["-c", &line]).current_dir(scratch_tree().unwrap_or_else(root));
        shell.env("WORKBOOK", env!("CARGO_BIN_EXE_workbook")).env("WORKBOOK_NODES", self.folder.path());
        let output = shell.output().expect("a shell");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    }

    #[track_caller]
    fn expect(&self, line: &str, expected: &str) {
        let output = self.run(line);
        assert!(output.contains(expected), "{line}: no {expected:?} in\n{output}");
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        self.run("cargo workbook cluster down");
    }
}

#[test]
#[ignore = "builds nodes"]
fn quick_a_disabled_promise_stays_limited_to_the_chosen_node_after_a_restart() {
    for (node, answer) in [("replica", "OK"), ("master", "READONLY")] {
        let terminal = Terminal::new();
        let port = terminal.port;
        let up = format!("cargo workbook cluster up --without 'One direction' --nodes {node} --port {port}");
        terminal.expect(&up, "#without-one-direction");
        terminal
            .expect(&format!("head -n 1 target/cluster/{node}.log"), "without the promise \"one direction\"");
        terminal.expect("cargo workbook cluster kill replica", "has crashed");
        terminal.expect("cargo workbook cluster up", "link up");
        terminal.expect(&format!("ha-cli -p {} SET color red", port + 1), answer);
    }
}

#[test]
#[ignore = "builds nodes"]
fn quick_a_recipe_is_printed_only_if_the_chapter_has_no_experiment() {
    for (promise, is_in_chapter) in [("exactly once", true), ("one direction", false)] {
        let terminal = Terminal::new();
        let output = terminal
            .run(&format!("cargo workbook cluster up --without '{promise}' --port {}", terminal.port));
        let shown = ["The experiment:", "Try this:"].map(|text| output.contains(text));
        assert_eq!(shown, [is_in_chapter, !is_in_chapter], "{output}");
    }
}

#[test]
#[ignore = "builds nodes"]
fn quick_a_riddles_answer_is_hidden_from_the_user() {
    let terminal = Terminal::new();
    terminal.expect("cargo workbook riddle 1 --guess a", "start a riddle first");
    let mut seen = [false; 2];
    for number in 1..=20 {
        terminal.expect(
            &format!("cargo workbook riddle 1 --number {number} --port {}", terminal.port),
            "Which one?",
        );
        let files = ["shape.toml", "replica.log"]
            .map(|file| fs::read_to_string(terminal.folder.path().join(file)).expect(file));
        assert!(!(files.concat() + &terminal.run("cargo workbook cluster status")).contains("direction"));
        let takes_writes =
            terminal.run(&format!("ha-cli -p {} SET color red", terminal.port + 1)).contains("OK");
        terminal.expect(
            "cargo workbook riddle 1 --guess 'one direction'",
            if takes_writes { "Right." } else { "Not quite." },
        );
        seen[usize::from(takes_writes)] = true;
        if seen == [true; 2] {
            return;
        }
    }
    panic!("twenty riddles gave one result");
}

/// Runs each experiment of a chapter against each of its riddles. `CHAPTERS=4,5` selects the chapters.
#[test]
#[ignore = "a tool for authors: the experiments wait for real timeouts, for minutes in all"]
fn each_experiment_detects_its_own_broken_promise_and_no_other() {
    let chapters = env::var("CHAPTERS").unwrap_or_else(|_| "1,2,3,4,5,6,7,8,9".into());
    let mut good = true;
    for chapter in chapters.split(',').map(|chapter| chapter.parse().expect("a chapter")) {
        let mut all = terminal_experiments::load(&root(), chapter).expect("experiments").all;
        all.retain(|experiment| experiment.recipe.is_some());
        for experiment in &all {
            thread::scope(|scope| {
                let spoiled_by = &experiment.recipe.as_ref().expect("a recipe").spoiled_by;
                let others = all.iter().filter(|other| !spoiled_by.contains(&other.promise));
                let runs: Vec<_> = others
                    .map(|other| scope.spawn(move || play(chapter, experiment, &other.promise)))
                    .collect();
                runs.into_iter().for_each(|run| good &= run.join().is_ok());
            });
        }
    }
    assert!(good, "see above");
}

fn play(chapter: u32, experiment: &TerminalExperiment, missing: &str) {
    let terminal = Terminal::new();
    let shape = if chapter > 5 { "--shape cluster" } else { "" };
    terminal.expect(
        &format!("cargo workbook cluster up --without {missing} {shape} --port {}", terminal.port),
        &format!("#without-{missing}"),
    );
    let port_of = |name: &str| {
        let number = match name.split_once('-') {
            Some(("sentinel", number)) => number.parse::<u16>().ok()? + 2,
            Some((_, number)) => number.parse().ok()?,
            None => u16::from(name == "replica"),
        };
        Some(terminal.port + number)
    };
    let recipe = experiment.recipe.as_ref().expect("a recipe");
    let output: Vec<String> =
        recipe.commands(&experiment.steps, port_of).iter().map(|line| terminal.run(line)).collect();
    let last = output.last().expect("a command");
    let shown = [&recipe.with, &recipe.without].map(|outcome| last.contains(&outcome.prints));
    let is_away = missing == experiment.promise;
    assert!(shown == [!is_away, is_away], "{chapter}: {} without {missing}: {output:?}", experiment.promise);
}

#[test]
#[ignore = "builds the nodes twice, and waits for real failovers"]
fn a_drill_passes_with_the_reference_answers_and_fails_with_a_known_mistake() {
    let tree = scratch_tree().expect("HA_SCRATCH_TREE names a copy");
    write_answers(&tree, |_| true);
    let kept = "✓ a majority of all (9.5)";
    let output = drill("9", &["Your code decided", kept, "with one line", REPORT, "promises kept", "exit 0"]);
    assert_passes_on_one_screen(&output);

    // One clean crash needs no majority, so only an experiment can show this mistake.
    write_mistakes(&tree, &["9.5/first-vote-wins"]);
    let terminal = Terminal::new();
    let output =
        terminal.run(&format!("cargo workbook drill 9 --keep --port {}; echo exit $?", terminal.port));
    for part in ["✗ a majority of all (9.5)", "1 vote of 3", "✓ one vote per epoch", "1 broken", "exit 1"]
    {
        assert!(output.contains(part), "no {part:?} in\n{output}");
    }
    assert!(!output.contains(RECOVERED) && !output.contains(REPORT), "{output}");
    assert!(output.contains("node-4 replaced node-0") && output.contains("were skipped"), "{output}");
    for master in [terminal.port, terminal.port + 4] {
        terminal.expect(&format!("ha-cli -p {master} SET key:0 lamp"), "OK");
    }
    terminal.expect("cargo workbook cluster log", "node-4 replaced node-0");
}

#[test]
#[ignore = "builds the nodes, and waits for real failovers"]
fn a_drill_shows_the_evenings_split_brain_on_one_screen() {
    let tree = scratch_tree().expect("HA_SCRATCH_TREE names a copy");
    write_answers(&tree, |exercise| ["5.1", "5.2"].map(ExerciseId::of).contains(&exercise.id));
    let leader = tree.join("labs/lab-5-failover/src/leader.rs");
    let wrong = files::read(&leader).expect("lab 5").replace("majority.max(quorum)", "quorum");
    files::write(&leader, &wrong).expect("lab 5");

    let timeline = ["replica-1 replaced master", "promoted to master", "demoted to replica"];
    let end = ["14 acknowledged writes", "Exercise 5.2 ", "were skipped", "exit 1"];
    let output = drill("5", &[&timeline[..], &end].concat());
    let height = rows(&output).skip_while(|line| !line.contains("Testing your code's promises")).count();
    assert!((1..40).contains(&height), "{height} rows");
    let with_all = Vec::from_iter(output.lines().filter(|line| line.contains("--all")));
    assert_matches!(with_all[..], [line] if line.contains("cluster log --all"));
}

#[test]
#[ignore = "builds a lab's tests four times, and waits for their timeout"]
fn a_drill_shows_what_the_tests_find_before_any_node_starts() {
    let tree = scratch_tree().expect("HA_SCRATCH_TREE names a copy");
    for (slip, expected) in [
        ("std::thread::sleep(std::time::Duration::from_millis(10));", ["Time is an argument", "exit 1"]),
        ("while std::hint::black_box(true) {}", ["did not return", "exit 1"]),
        ("while std::hint::black_box(true) { vec![1u8; 1 << 20].leak(); }", ["MiB of memory", "exit 1"]),
        ("if true {", ["unclosed delimiter", "exit 2"]),
    ] {
        write_answers(&tree, |exercise| exercise.id == ExerciseId::new(5, 2));
        let leader = tree.join("labs/lab-5-failover/src/leader.rs");
        let marker = "// <exercise 5.2 leader>\n";
        let wrong = files::read(&leader).expect("lab 5").replace(marker, &format!("{marker}{slip}\n"));
        files::write(&leader, &wrong).expect("lab 5");
        assert!(drill("5", &expected).to_lowercase().contains("no node was started"));
    }
}

#[test]
#[ignore = "builds the nodes, and waits for real failovers"]
fn a_drill_shows_each_labs_success_on_one_screen() {
    write_answers(&scratch_tree().expect("HA_SCRATCH_TREE names a copy"), |_| true);
    for lab in lessons::labs::load(&root()).expect("labs").iter().filter(|lab| lab.layer) {
        assert_passes_on_one_screen(&drill(&lab.id.to_string(), &["exit 0"]));
    }
}

/// Checks the height of a passing drill. The rows that are counted must include its verdict.
#[track_caller]
fn assert_passes_on_one_screen(output: &str) {
    assert!(rows(output).any(|line| line.contains(RECOVERED)), "{output}");
    assert!(rows(output).count() <= MAX_PASSING_ROWS, "{output}");
}

/// The lines of a drill whose number does not depend on the machine's speed.
fn rows(output: &str) -> impl Iterator<Item = &str> {
    let lines = output.lines().take_while(|line| !line.starts_with("exit"));
    lines.filter(|line| !line.contains("(still running, "))
}

/// `drill all` with five sets of answers.
#[test]
#[ignore = "builds the nodes five times, and waits for real failovers"]
fn capstone_passes_with_correct_answers_and_identifies_a_wrong_answer() {
    let tree = scratch_tree().expect("HA_SCRATCH_TREE names a copy");
    let drill_all = |expected: &[&str]| {
        let output = drill("all", expected);
        let end = Vec::from_iter(output.lines().rev().take(40));
        let count_losses = |lines: &[&str]| lines.iter().filter(|line| line.contains("Lost writes")).count();
        assert_eq!(count_losses(&end), count_losses(&Vec::from_iter(output.lines())));
        if let Some(verdict) = output.lines().find(|line| line.contains(RECOVERED)) {
            assert_eq!(count_losses(&end) == 0, verdict.contains("none lost"), "{verdict}");
        }
        if !output.contains(REPORT) {
            return assert!(output.contains("were skipped"));
        }
        // Two titles, eight incidents, two lines on decisions and an empty line precede the first table.
        let progress = rows(&output).skip_while(|line| !line.contains("drill.log")).skip(1);
        assert!((1..=13).contains(&progress.take_while(|line| !line.contains(REPORT)).count()));
    };
    write_answers(&tree, |_| true);
    refuse_votes_in_the_current_epoch(&tree);
    drill_all(&["No replica has replaced the master", "Exercise 9.3 ", "exit 1"]);
    write_answers(&tree, |_| true);
    drill_all(&["Your code decided", RECOVERED, "exit 0"]);
    assert!(files::read(&tree.join("progress.toml")).expect("the progress").contains("evening-capstone"));
    write_answers(&tree, |exercise| exercise.core);
    drill_all(&["Your code decided", "reference: ", RECOVERED, "exit 0"]);
    write_answers(&tree, |_| false);
    write_mistakes(&tree, &EVENING_MISTAKES);
    drill_all(&[
        "✗ the old ID stays valid (2.3)",
        "✗ nobody acts alone (4.7)",
        "✗ one vote per epoch (5.1)",
        "✗ a majority of all (5.2)",
        "✗ same tag, same slot (6.5)",
        "exit 1",
    ]);
    write_answers(&tree, |_| false);
    drill_all(&["You have written nothing yet", RECOVERED, "exit 0"]);
}

/// Runs a drill, which must print these texts and leave no node running. Returns its output.
fn drill(lab: &str, expected: &[&str]) -> String {
    let terminal = Terminal::new();
    let output = terminal.run(&format!("cargo workbook drill {lab} --port {}; echo exit $?", terminal.port));
    println!("{output}");
    for part in expected {
        assert!(output.contains(part), "no {part:?} above");
    }
    terminal.expect("cargo workbook cluster down", "No node");
    output
}

/// Puts a mistake into the answer to exercise 9.3, with which no election is won.
fn refuse_votes_in_the_current_epoch(tree: &Path) {
    let votes = tree.join("labs/lab-9-election/src/votes.rs");
    let right = files::read(&votes).expect("lab 9");
    let wrong = right.replace("request.epoch < voter", "request.epoch <= voter");
    assert_ne!(right, wrong);
    files::write(&votes, &wrong).expect("lab 9");
}

/// Writes the bodies of these known mistakes into the labs of `tree`.
fn write_mistakes(tree: &Path, names: &[&str]) {
    for lab in lessons::labs::load(&root()).expect("labs").iter().filter(|lab| lab.layer) {
        let solution = root().join(&lab.solution);
        let sources = copy::reference(&solution).expect("a solution");
        let choices = mistakes::choices(&solution, &sources).expect("mistakes");
        for choice in choices.iter().filter(|choice| names.contains(&choice.name.as_str())) {
            let is_its = |region: &region::Region| region.name() == choice.region;
            let source = sources.iter().find(|source| source.regions.iter().any(is_its)).expect("a region");
            let path = tree.join(&lab.lab).join("src").join(&source.file);
            let text = files::read(&path).expect("a lab");
            let regions = region::parse(&path, &text).expect("regions");
            let text = region::replace(&text, &regions, |region| is_its(region).then(|| choice.body.clone()));
            files::write(&path, &text).expect("a lab");
        }
    }
}

/// Writes this repository's labs into `tree`, with the reference answers to the chosen exercises.
fn write_answers(tree: &Path, is_chosen: fn(&Exercise) -> bool) {
    assert_ne!(tree.canonicalize().ok(), root().canonicalize().ok(), "these labs are somebody's work");
    let read = |path: PathBuf| {
        let text = files::read(&path).ok()?;
        Some((region::parse(&path, &text).expect("regions"), text))
    };
    for lab in lessons::labs::load(&root()).expect("labs") {
        let (target, solution, lab) =
            (tree.join(&lab.lab), root().join(&lab.solution), root().join(&lab.lab));
        let exercises = exercises::load(&solution).expect("exercises");
        for file in files::rust_files(&lab.join("src")).expect("sources") {
            let (regions, starter) = read(lab.join("src").join(&file)).expect("a starter");
            let (answers, reference) = read(solution.join("src").join(&file)).unwrap_or_default();
            let text = region::replace(&starter, &regions, |region| {
                let exercise = exercises.iter().find(|exercise| exercise.id == region.id)?;
                let answer = answers.iter().find(|answer| answer.name() == region.name())?;
                is_chosen(exercise).then(|| answer.body(&reference).join("\n"))
            });
            files::write(&target.join("src").join(file), &text).expect("a copy");
        }
    }
}

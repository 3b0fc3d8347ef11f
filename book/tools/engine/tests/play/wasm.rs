//! Compares the committed `engine.wasm` with this crate. Node.js runs WebAssembly as browsers do.

use std::io::Write;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::json;

use crate::chaos::reader;
use crate::requests::{fresh, scenes};
use crate::{demos, stories};

#[test]
#[ignore = "needs Node.js: cargo test --package book-engine -- --ignored"]
fn the_committed_wasm_matches_the_native_engine() {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    let mut requests = vec![json!({ "version": 1, "scenes": true }), json!({ "version": 1 })];
    requests.extend(demos::all());
    requests.extend(stories::all().into_iter().map(|story| story.request));
    requests.extend(scenes().iter().map(|scene| reader(scene, 1, 50, 30_000)));
    let mut node = Command::new("node")
        .arg(package.join("tests/play/engine.mjs"))
        .arg(package.join("../../src/play/engine.wasm"))
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()
        .expect("Node.js runs");
    let mut stdin = node.stdin.take().expect("it is piped");
    let lines: Vec<String> = requests.iter().map(|request| format!("{request}\n")).collect();
    let writer = std::thread::spawn(move || stdin.write_all(lines.concat().as_bytes()));
    let output = node.wait_with_output().expect("it ends");
    writer.join().expect("it does not panic").expect("all requests are taken");
    let answers = String::from_utf8(output.stdout).expect("answers are text");
    let mut answers = answers.lines();
    for request in requests {
        // WebAssembly has 32 bits. Nothing else in a run may depend on the platform.
        let ours = fresh(&request).replace("arch_bits:64", "arch_bits:32");
        let theirs = answers.next().unwrap_or("nothing");
        if ours != theirs {
            let offset = ours.bytes().zip(theirs.bytes()).take_while(|(one, other)| one == other).count();
            let near = |text: &str| {
                String::from_utf8_lossy(&text.as_bytes()[offset.saturating_sub(80)..])
                    .chars()
                    .take(160)
                    .collect::<String>()
            };
            panic!(
                "the page's engine plays another run: rebuild it with book/tools/engine/build\n{request}\n  here: {}\n  page: {}",
                near(&ours),
                near(theirs)
            );
        }
    }
}

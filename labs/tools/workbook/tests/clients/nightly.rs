//! What each night checks: all three libraries, and the book's table of their default settings.

use std::assert_matches;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::{Value, json};

use crate::drills::{self, Drill, Outcome};
use crate::{
    IOREDIS, PYTHON, Row, SHAPES, Symptom, assert_passes_all, installed, rows, run_pattern_tests, start,
    start_node_script,
};

const TABLE: &str = "book/src/traces/measured/client-libraries.json";

struct Library {
    name: &'static str,
    /// A file that exists once the library is installed.
    installation: &'static str,
    /// `{}` stands for `default` or `fixed`.
    command: &'static str,
    /// The file that pins the version, and the text before the version.
    pin: (&'static str, &'static str),
}

const LIBRARIES: [Library; 3] = [
    Library {
        name: "redis-py",
        installation: PYTHON,
        command: "target/python/bin/python labs/clients/redis-py/{}.py",
        pin: ("requirements.txt", "redis=="),
    },
    Library {
        name: "ioredis",
        installation: IOREDIS,
        command: "node labs/clients/ioredis/{}.mjs",
        pin: ("package.json", "\"ioredis\": \""),
    },
    Library {
        name: "redis-rs",
        installation: "labs/clients/redis-rs/target/debug/fixed",
        command: "labs/clients/redis-rs/target/debug/{}",
        pin: ("Cargo.toml", "version = \"="),
    },
];

impl Library {
    fn start(&self, server: &Path, shape: &str, variant: &str) -> Drill {
        start(server, &format!("--shape {shape} {}", self.command.replace("{}", variant)))
    }

    fn title(&self) -> String {
        let (file, prefix) = self.pin;
        let text =
            fs::read_to_string(drills::root().join("labs/clients").join(self.name).join(file)).unwrap();
        let (_, rest) = text.split_once(prefix).unwrap();
        format!("{} {}", self.name, rest.split(['"', '\n']).next().unwrap())
    }
}

fn are_installed() -> bool {
    LIBRARIES.iter().all(|library| installed(library.installation).is_some())
}

#[test]
#[ignore = "needs three libraries and four servers"]
fn the_fixed_wrappers_and_the_patterns_pass_on_every_server() {
    for server in drills::redis().into_iter().chain(drills::other_servers()).filter(|_| are_installed()) {
        let drills = SHAPES.map(|shape| LIBRARIES.map(|library| library.start(&server, shape, "fixed")));
        for (shape, outcomes) in SHAPES.iter().zip(drills.map(|drills| drills.map(Drill::finish))) {
            for (library, outcome) in LIBRARIES.iter().zip(outcomes) {
                println!("{} on {}:{}", library.name, server.display(), outcome.screen);
                assert_passes_all(shape, &outcome);
            }
        }
        run_pattern_tests(&server);
    }
}

#[test]
#[ignore = "needs redis-py, and waits for a timeout"]
fn the_safe_retry_cannot_write_while_its_slot_migrates() {
    let Some(server) = installed(PYTHON).and(drills::redis()) else { return };
    let args = format!("--shape cluster --fault migration {PYTHON} labs/clients/redis-py/safe_retry.py");
    let screen = start(&server, &args).finish().screen;
    assert_matches!(rows(&screen)[..], [Row { passes: false, twice: 0, .. }], "{screen}");
}

/// The table below shows that the same client does not recover by itself.
#[test]
#[ignore = "needs ioredis, and waits for a real failover"]
fn default_ioredis_recovers_once_the_old_master_closes_its_connection() {
    let Some(server) = installed(IOREDIS).and(drills::redis()) else { return };
    let script = r#"
        import { Redis } from "ioredis";
        import { serve } from "./wrapper.mjs";
        await serve((sentinels) => {
          const client = new Redis({ sentinels, name: "mymaster" });
          const increment = client.incr.bind(client);
          client.incr = (key) => increment(key).catch(async (error) => {
            if (error.message.startsWith("READONLY")) {
              const operator = new Redis(client.stream.remotePort, client.stream.remoteAddress);
              await operator.client("KILL", "TYPE", "normal");
              operator.disconnect();
            }
            throw error;
          });
          return client;
        });"#;
    let Outcome { passes, screen } = start_node_script(&server, "planned", script).finish();
    assert!(passes, "{screen}");
    assert_matches!(rows(&screen)[..], [Row { errors: 1.., .. }], "{screen}");
}

#[test]
#[ignore = "needs three libraries and a newer Redis"]
fn the_table_of_default_settings_is_up_to_date() {
    let Some(server) = drills::newer_redis().filter(|_| are_installed()) else { return };
    let drills = SHAPES.map(|shape| LIBRARIES.map(|library| library.start(&server, shape, "default")));
    let mut lines = Vec::new();
    for (shape, outcomes) in SHAPES.iter().zip(drills.map(|drills| drills.map(Drill::finish))) {
        outcomes.iter().for_each(|outcome| println!("{}", outcome.screen));
        let reports = outcomes.map(|outcome| rows(&outcome.screen));
        for (index, Row { fault, .. }) in reports[0].iter().enumerate() {
            let cells = reports.iter().map(|report| cell(&report[index]));
            lines.push(Vec::from_iter([*shape, fault].into_iter().chain(cells).map(String::from)));
        }
    }
    let names = ["shape".into(), "fault".into()].into_iter().chain(LIBRARIES.iter().map(Library::title));
    let version = output(Command::new(&server).arg("--version"));
    let version = version.split(' ').find_map(|word| word.strip_prefix("v=")).unwrap();
    let table = json!({
        "kind": "table",
        "title": "Three client libraries with their default settings",
        "columns": Vec::from_iter(names.map(|name| json!({ "name": name, "unit": "" }))),
        "rows": lines,
        "measured": {
            "command": "cargo test --test clients -- --ignored the_table",
            "machine": format!("{}, loopback", output(&mut Command::new("uname"))),
            "with": format!("redis-server {version}"),
            "date": output(Command::new("date").arg("+%F")),
        },
    });
    let new = Path::new(env!("CARGO_TARGET_TMPDIR")).join("client-libraries.json");
    fs::write(&new, format!("{table:#}\n")).unwrap();
    let old = fs::read(drills::root().join(TABLE)).unwrap_or_default();
    let old: Value = serde_json::from_slice(&old).unwrap_or_default();
    let is_same = ["columns", "rows"].iter().all(|field| old[field] == table[field]);
    assert!(is_same, "the results have changed. To accept them: cp {} {TABLE}", new.display());
}

fn cell(row: &Row) -> &'static str {
    match row.recovery {
        _ if row.passes => "✓",
        Err(Symptom::Hangs) => "hangs",
        Err(Symptom::Fails) => "fails",
        Ok(_) if row.twice > 0 => "counts twice",
        _ => panic!("the page does not explain {row:?}"),
    }
}

fn output(command: &mut Command) -> String {
    String::from_utf8(command.output().unwrap().stdout).unwrap().trim().to_owned()
}

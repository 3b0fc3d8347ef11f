//! `cargo book record --costs`: runs the runbooks' tests on the real servers, and writes the table of what
//! they cost a client.

use std::path::PathBuf;

use anyhow::{Context, Result, ensure};

use super::{Options, sessions};
use crate::selection::Selection;
use crate::session::{Cost, Programs, installed_releases};
use book_preprocessor::data::{Cell, Column, Measured, Recording, Table, Unit};
use book_preprocessor::session::{Action, REAL_SERVERS};
use book_preprocessor::workspace::Workspace;

/// The names of [`REAL_SERVERS`] in the table.
const LABELS: [&str; 3] = ["Redis 7.0", "Redis 8", "Valkey 9"];

/// Measures the table, and returns its file. Fails if a server is not installed, or a session fails.
pub fn write(workspace: &Workspace) -> Result<PathBuf> {
    let programs = Programs::find(&workspace.root)?;
    let releases = installed_releases();
    let release = |server| releases.get(server).with_context(|| format!("{server} is not installed"));
    let [old, redis, valkey] = REAL_SERVERS.map(release);
    let measured = Measured {
        command: "cargo book record --costs".into(),
        machine: format!(
            "{} cores, {}, loopback",
            std::thread::available_parallelism()?,
            std::env::consts::OS.replace("linux", "Linux")
        ),
        with: format!("{}, {} and {}", old?, redis?, valkey?),
        date: chrono::Local::now().date_naive().to_string(),
    };
    let (on, only) = (REAL_SERVERS.map(String::from).into(), Selection(vec!["runbooks".into()]));
    let options = Options { programs: Some(programs), on, only, ..Options::default() };
    let findings = sessions::run(workspace, &options, |script| {
        script.actions().any(|action| matches!(action, Action::Lost { row: Some(_), .. }))
    });
    let problems: Vec<String> = findings.problems.iter().map(ToString::to_string).collect();
    ensure!(problems.is_empty(), "{}", problems.join("\n"));
    let table = Table { measured: Some(measured), ..table(&findings.costs) };
    let file = workspace.traces().join("measured/runbook-costs.json");
    std::fs::write(&file, Recording::from(table).to_json())?;
    Ok(file)
}

/// Costs with the same server and row add up, because a runbook may need two clients in turn.
fn table(costs: &[(String, String, Cost)]) -> Table {
    let mut table = Table::new("What each runbook costs a client", &[("runbook", Unit::Number)]);
    for (what, unit) in [("lost", Unit::Number), ("outage", Unit::Millis)] {
        table.columns.extend(LABELS.map(|label| Column { name: format!("{what}, {label}"), unit }));
    }
    let mut names: Vec<&str> = Vec::new();
    for (_, name, _) in costs {
        if !names.contains(&name.as_str()) {
            names.push(name);
        }
    }
    for name in names {
        let of = |server: &'static str| {
            costs.iter().filter(move |(on, row, _)| on == server && row == name).map(|(_, _, cost)| cost)
        };
        let lost = REAL_SERVERS.map(|server| of(server).map(|cost| cost.lost as u64).sum::<u64>());
        let outage = REAL_SERVERS.map(|server| of(server).map(|cost| cost.outage_ms).sum::<u64>());
        // The client tries each key only six times a second.
        let outage = outage.map(|millis| (millis + 50) / 100 * 100);
        let numbers = lost.into_iter().chain(outage).map(Cell::from);
        table.rows.push([name.into()].into_iter().chain(numbers).collect());
    }
    table
}

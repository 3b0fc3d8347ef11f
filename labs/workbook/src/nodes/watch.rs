//! `cluster status --watch`: redraws the status continuously, with a list of changes below it.

use std::io::{self, IsTerminal, Write};
use std::sync::mpsc;
use std::time::Duration;

use anyhow::{Context, Result};
use terminal::say;

use super::picture::{Aspect, Facts, Picture};
use super::{credit, now};

const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The maximum and minimum number of changes shown. In a short terminal they replace the end of the status.
const MAX_CHANGES: usize = 12;
const MIN_CHANGES: usize = 3;

/// How a healthy node is described.
pub(super) const HEALTHY: &str = "healthy";

/// Polls until Ctrl-C. In a terminal, redraws the status in place, and prints all changes at the end. In a
/// pipe, prints the status once, followed by the changes.
pub(super) fn watch(mut probe: impl FnMut() -> Picture) -> Result<()> {
    let mut probe = || credit::summarise(probe());
    let (stop, stopped) = mpsc::channel();
    ctrlc::set_handler(move || {
        let _ = stop.send(());
    })
    .context("cannot listen for Ctrl-C")?;
    let screen = (io::stdout().is_terminal() && !terminal::is_dumb()).then(Screen::open);
    let began = now();
    let mut picture = probe();
    if screen.is_none() {
        picture.print();
    }
    let mut history: Vec<String> = Vec::new();
    loop {
        if let Some(screen) = &screen {
            screen.draw(&screen_lines(&picture, &history, terminal::columns(), terminal::rows()));
        }
        if stopped.recv_timeout(POLL_INTERVAL) != Err(mpsc::RecvTimeoutError::Timeout) {
            break;
        }
        let before = std::mem::replace(&mut picture, probe()).facts;
        let since = now().duration_since(began).as_secs_f32();
        let news =
            changes(&before, &picture.facts).into_iter().map(|change| format!("  {since:7.1} s  {change}"));
        match screen {
            Some(_) => history.extend(news),
            None => news.for_each(|change| println!("{change}")),
        }
    }
    // Leaving the alternate screen erases it.
    drop(screen);
    history.iter().for_each(|change| say!("{change}"));
    Ok(())
}

/// The status followed by the latest changes, for a terminal of this size.
fn screen_lines(
    picture: &Picture,
    history: &[String],
    columns: Option<usize>,
    rows: Option<usize>,
) -> Vec<String> {
    let heading =
        if history.is_empty() { "  Press Ctrl-C to stop." } else { "  Changes (press Ctrl-C to stop):" };
    let history = terminal::fit(&history[history.len().saturating_sub(MAX_CHANGES)..].join("\n"), columns);
    let history: Vec<&str> = history.lines().collect();
    // The heading, an empty line and the cursor take three rows.
    let height = rows.unwrap_or(usize::MAX).saturating_sub(3);
    let mut lines = picture.lines(columns);
    if let Some(columns) = columns
        && lines.len() + history.len().min(MAX_CHANGES) > height
    {
        lines = picture.compact_lines(columns);
        lines.retain(|line| !line.trim().is_empty());
    }
    let shown = height.saturating_sub(lines.len()).clamp(MIN_CHANGES, MAX_CHANGES).min(history.len());
    lines.truncate(height.saturating_sub(shown));
    lines.extend(["", heading].iter().chain(&history[history.len() - shown..]).map(|line| line.to_string()));
    lines
}

/// Describes the differences. The same change in several nodes is reported once.
pub(super) fn changes(before: &Facts, after: &Facts) -> Vec<String> {
    // Each group has the observed node (if any), the change, and the nodes that report it.
    let mut groups: Vec<(Option<&str>, String, Vec<&str>)> = Vec::new();
    let mut facts = Vec::from_iter(after);
    facts.sort_by_key(|((_, aspect), now)| causal_order(aspect, now));
    for (what @ (name, aspect), now) in facts {
        let label = |text: &str| match aspect {
            Aspect::Epoch => format!("epoch {text}"),
            Aspect::Slots if text != "no slots" => format!("slots {text}"),
            _ => text.to_owned(),
        };
        let seen = if let Aspect::Sees(other) = aspect { Some(other.as_str()) } else { None };
        let text = match before.get(what) {
            Some(then) if then == now => continue,
            // One node is named "master", so a bare role would read "master: master".
            Some(_) if *aspect == Aspect::Role && now == "master" => "promoted to master".to_owned(),
            Some(then) if *aspect == Aspect::Role && then == "master" => format!("demoted to {now}"),
            None if *aspect == Aspect::Role => format!("comes up as a {now}"),
            Some(then) => format!("{} → {}", label(then), label(now)),
            // A node that comes back reports on all its peers again. Skip the healthy ones.
            None if seen.is_some() && now == HEALTHY => continue,
            None => label(now),
        };
        match groups.iter_mut().find(|(other, same, _)| *other == seen && *same == text) {
            Some((.., names)) => names.push(name),
            None => groups.push((seen, text, vec![name])),
        }
    }
    let line = |(seen, text, names): (Option<&str>, String, Vec<&str>)| match (seen, &names[..]) {
        (None, _) => format!("{}: {text}", names.join(", ")),
        (Some(seen), [name]) => format!("{name} sees {seen}: {text}"),
        (Some(seen), _) => format!("{} see {seen}: {text}", names.join(", ")),
    };
    groups.into_iter().map(line).collect()
}

/// The sort key of a change to the state `now`. One poll often finds several steps of a failover, and the
/// order of the nodes' names would put an effect before its cause.
fn causal_order(aspect: &Aspect, now: &str) -> (Aspect, bool) {
    match (aspect, now) {
        (Aspect::Sees(_), "objectively down" | "FAIL") => (aspect.clone(), true),
        (Aspect::Role, _) => (Aspect::Role, now != "master"),
        // These stages of a sentinel's failover follow the promotion.
        (Aspect::Failover, "failover: reconf_slaves" | "failover: update_config" | "no failover") => {
            (Aspect::Configuration, true)
        }
        _ => (aspect.clone(), false),
    }
}

/// The terminal's alternate screen. The normal screen is restored on drop.
struct Screen;

impl Screen {
    fn open() -> Screen {
        // Switch to the alternate screen, hide the cursor, and turn off line wrapping.
        print!("\x1b[?1049h\x1b[?25l\x1b[?7l");
        Screen
    }

    fn draw(&self, lines: &[String]) {
        // Clear line by line instead of the whole screen, to avoid flicker. Reset the colour too, because
        // a line may have been shortened in the middle of a coloured text.
        let text: String = lines.iter().map(|line| format!("\x1b[K{line}\x1b[m\n")).collect();
        print!("\x1b[H{text}\x1b[J");
        let _ = io::stdout().flush();
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        print!("\x1b[?7h\x1b[?25h\x1b[?1049l");
        let _ = io::stdout().flush();
    }
}

#[cfg(test)]
mod tests {
    use super::super::picture::Row;
    use super::*;

    #[test]
    fn a_short_terminal_shows_the_first_rows_and_the_latest_changes() {
        let numbered = |name: &str| (1..=9).map(|number| format!("{name} {number}")).collect::<Vec<_>>();
        let picture = Picture { notes: numbered("node"), ..Picture::default() };
        let lines = |rows| screen_lines(&picture, &numbered("change"), Some(60), Some(rows));
        assert_eq!(lines(40).len(), 20);
        assert_eq!(lines(8)[..2], ["  node 1", "  node 2"]);
        assert_eq!(lines(8)[4..], ["change 7", "change 8", "change 9"]);
    }

    #[test]
    fn details_make_room_for_the_changes_in_80_columns_and_24_rows() {
        let details = vec!["0 keys, offset 14, link up, in sync, lag 0 s".to_string(); 2];
        let row = |number| Row { name: format!("node-{number}"), details: details.clone(), ..Row::default() };
        let picture = Picture { rows: (0..6).map(row).collect(), ..Picture::default() };
        let count = |changes, text: &str| {
            let lines = screen_lines(&picture, &vec!["change".to_string(); changes], Some(80), Some(24));
            assert!(lines.len() < 24 && lines.iter().all(|line| terminal::width(line) <= 80), "{lines:#?}");
            lines.concat().matches(text).count()
        };
        assert_eq!(count(0, "lag 0 s"), 12);
        assert_eq!((count(20, "node-"), count(20, "change")), (6, MAX_CHANGES));
    }

    #[test]
    fn a_shortened_row_keeps_its_role_beside_a_long_program_name() {
        for program in ["ha-server", "ha-server, your lab 5", "ha-server, your labs 1, 2, 4, 5"] {
            let row = |number| Row {
                name: format!("replica-{number}"),
                summary: format!("127.0.0.1:7101  {program}"),
                brief: ["master", "1 replica", "offset 23027"].map(String::from).into(),
                details: vec!["master, 1 replica, offset 23027  (process 21539)".into()],
                ..Row::default()
            };
            let picture = Picture { rows: (0..6).map(row).collect(), ..Picture::default() };
            let lines = screen_lines(&picture, &vec!["change".to_string(); 20], Some(80), Some(24));
            assert!(lines[..6].iter().all(|line| line.contains("  master")), "{lines:#?}");
            assert!(["master", "replica", "23027"].iter().any(|end| lines[0].ends_with(end)), "{lines:#?}");
        }
    }

    fn sees(name: &str) -> Aspect {
        Aspect::Sees(name.into())
    }

    fn facts(rows: &[(&str, Aspect, &str)]) -> Facts {
        rows.iter()
            .map(|(name, aspect, text)| ((name.to_string(), aspect.clone()), text.to_string()))
            .collect()
    }

    #[test]
    fn the_watch_command_reports_changes_and_nothing_else() {
        let before = facts(&[
            ("node-1", Aspect::Process, "runs"),
            ("node-1", Aspect::Role, "master"),
            ("node-4", Aspect::Role, "replica of node-1"),
            ("node-4", Aspect::Slots, "no slots"),
            ("node-4", Aspect::Epoch, "2"),
            ("node-0", sees("node-1"), HEALTHY),
            ("node-4", sees("node-1"), HEALTHY),
            ("node-4", sees("node-2"), HEALTHY),
        ]);
        let after = facts(&[
            ("node-1", Aspect::Process, "down"),
            ("node-4", Aspect::Role, "master"),
            ("node-4", Aspect::Slots, "5461-10922"),
            ("node-4", Aspect::Epoch, "7"),
            ("node-0", sees("node-1"), "FAIL"),
            ("node-4", sees("node-1"), "FAIL"),
            ("node-4", sees("node-2"), "PFAIL"),
        ]);
        assert_eq!(
            changes(&before, &after),
            [
                "node-1: runs → down",
                "node-0, node-4 see node-1: healthy → FAIL",
                "node-4 sees node-2: healthy → PFAIL",
                "node-4: epoch 2 → epoch 7",
                "node-4: promoted to master",
                "node-4: no slots → slots 5461-10922",
            ]
        );
        assert!(changes(&after, &after).is_empty());
        let back = changes(&after, &before);
        assert_eq!(back[4..6], ["node-1: comes up as a master", "node-4: demoted to replica of node-1"]);
    }

    #[test]
    fn the_steps_of_a_failover_within_one_poll_are_reported_in_causal_order() {
        let steps = [
            ("sentinel-2", sees("master"), HEALTHY, "subjectively down"),
            ("sentinel-1", sees("master"), HEALTHY, "objectively down"),
            ("replica-2", Aspect::Role, "replica of master", "master"),
            ("replica-1", Aspect::Role, "replica of master", "replica of replica-2"),
            ("sentinel-1", Aspect::Failover, "no failover", "failover: reconf_slaves"),
        ];
        let before = facts(&steps.clone().map(|(name, aspect, then, _)| (name, aspect, then)));
        let after = facts(&steps.map(|(name, aspect, _, now)| (name, aspect, now)));
        assert_eq!(
            changes(&before, &after),
            [
                "sentinel-2 sees master: healthy → subjectively down",
                "sentinel-1 sees master: healthy → objectively down",
                "replica-2: promoted to master",
                "replica-1: replica of master → replica of replica-2",
                "sentinel-1: no failover → failover: reconf_slaves",
            ]
        );
    }
}

//! Chapter 10 includes its examples from this file, so the compiler checks them.

use core_types::Millis;
use drill::*;

fn schedule() -> Schedule {
    // ANCHOR: schedule
    Schedule::new()
        .at(Millis(1_000), cut(&["replica-2"], &[REST]))
        .at(Millis(2_000), send("client", "SET order:1 lamp"))
        .at(Millis(40_000), heal_all())
    // ANCHOR_END: schedule
}

fn settings() -> Settings {
    // ANCHOR: settings
    Settings::new()
        .nodes("min-replicas-to-write 1") // in every node's file
        .of("replica-2", "min-replicas-max-lag 5") // in this node's file
    // ANCHOR_END: settings
}

#[allow(clippy::disallowed_methods, reason = "only decisions must do without I/O")]
fn chapter() -> String {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../book/src/ch10-running-it.md");
    std::fs::read_to_string(path).expect(path)
}

#[test]
fn the_example_schedule_has_three_events() {
    assert_eq!(schedule().len(), 3);
}

#[test]
fn the_example_settings_give_one_node_an_extra_line() {
    assert_eq!(settings().lines_of("replica-1").count(), 1);
    assert_eq!(settings().lines_of("replica-2").count(), 2);
}

#[test]
fn the_chapter_has_no_listing_that_is_not_compiled() {
    assert!(!chapter().contains("```rust,ignore"));
}

#[test]
fn every_event_in_the_chapters_table_exists() {
    macro_rules! names {
        ($($function:ident),*) => { [$({ let _ = $function; stringify!($function) }),*] };
    }
    let events =
        names![cut, cut_one_way, heal, heal_all, slow, fast, kill, restart, pause, resume, send, load];
    let chapter = chapter();
    let table = chapter.lines().skip_while(|line| !line.starts_with("> | event |"));
    let cells = table.map_while(|row| row.split('|').nth(1));
    let listed = Vec::from_iter(cells.flat_map(|cell| cell.split('`').skip(1).step_by(2)));
    assert_eq!(listed, events);
}

//! Tests with logs recorded from Redis 7.0 and 8.8. The system tests compare accounts with live servers.

mod claims;
mod newer_servers;
mod orders;
mod recordings;
mod sentences;
mod summaries;

use chrono::TimeDelta;
use core_types::Rng;

use crate::read::{Timestamp, date, line, symptoms};
use crate::{Account, FORMAT, Finding, Layout, Reader, word};

/// node-0 was frozen after a `SET` of 53 bytes that its replica node-4 had not received.
const PARTITION: [(&str, &str); 3] = [
    ("node-0", include_str!("recorded/node-0.log")),
    ("node-1", include_str!("recorded/node-1.log")),
    ("node-4", include_str!("recorded/node-4.log")),
];

/// One failover, as two sentinels saw it. The third one was the leader.
const SENTINELS: [(&str, &str); 2] =
    [("s1", include_str!("recorded/sentinel-1.log")), ("s2", include_str!("recorded/sentinel-2.log"))];

fn read(logs: &[(&str, impl AsRef<[u8]>)]) -> Account {
    colored::control::set_override(false);
    let mut reader = Reader::default();
    logs.iter().for_each(|(name, text)| reader.read(name, text.as_ref()).unwrap());
    reader.finish()
}

fn account(logs: &[(&str, impl AsRef<[u8]>)]) -> String {
    read(logs).report(Layout { all: true, ..Layout::default() })
}

fn time_of(line: &str) -> chrono::NaiveDateTime {
    let Some(Timestamp::Local(time)) = Timestamp::parse(line::parse(line).unwrap().timestamp) else {
        panic!("{line}")
    };
    date(time)
}

fn shifted(log: &str, millis: i64) -> String {
    let shift = |text| {
        let time = time_of(text) + TimeDelta::milliseconds(millis);
        text.replace(line::parse(text).unwrap().timestamp, &time.format(FORMAT).to_string()) + "\n"
    };
    log.lines().map(shift).collect()
}

/// A log of one process, with each message at the given second.
fn log(role: char, lines: &[(u32, &str)]) -> String {
    let line = |(second, message): &(u32, &str)| {
        format!("7:{role} 02 Jan 2027 10:{:02}:{:02}.000 * {message}\n", second / 60, second % 60)
    };
    lines.iter().map(line).collect()
}

#[test]
fn a_partition_is_told_with_its_cost_within_80_columns_and_24_rows() {
    let text = read(&PARTITION).report(Layout { all: false, columns: Some(80), rows: Some(24) });
    assert!(text.starts_with("  Failover in epoch 7: node-4 replaced node-0"), "{text}");
    assert!(
        text.contains("node-0 discarded 53 bytes of its replication stream that node-4 never got."),
        "{text}"
    );
    assert!(text.contains("node-1, 4  flag node-0 as FAIL"), "{text}");
    assert!(text.lines().count() <= 22 && text.lines().all(|line| line.len() <= 80), "{text}");
}

/// One of the forms in which a server writes a line.
fn reformatted(text: &str, form: u64) -> String {
    let (line::Line { pid, role, timestamp, message, .. }, time) =
        (line::parse(text).unwrap(), time_of(text));
    let role = format!("{role:?}").to_lowercase().replace("master", "primary");
    match form {
        0 => text.replace(timestamp, &time.format("%Y-%m-%dT%H:%M:%S%.3f+08:00").to_string()),
        1 => format!(r#"pid={pid} role={role} timestamp="{timestamp}" level=notice message="{message}""#),
        2 => serde_json::json!({ "pid": pid, "role": role, "timestamp": timestamp, "message": message })
            .to_string(),
        3 => text
            .replace(message, &message.replace("MASTER", "PRIMARY").replace("with master", "with primary")),
        4 => text
            .replace("REPLICA ", "SLAVE ")
            .replace("with replica", "with slave")
            .replace("* Replica", "* Slave"),
        _ => text.to_owned(),
    }
}

/// One of the forms in which a tool passes a node's line on.
fn wrapped(node: &str, line: &str, form: u64) -> String {
    match form {
        0 => format!("\x1b[36m{node}  |\x1b[0m {line}\r"),
        1 => format!("[pod/{node}/redis] 2027-01-02T21:03:28.472554652Z {line}"),
        2 => format!("Jan 02 21:03:28 {node} redis-server[812]: {line}"),
        3 => format!("logs/{node}.log:17:{line}"),
        4 => serde_json::json!({ "log": format!("{line}\n"), "kubernetes": { "pod_name": node } })
            .to_string()
            .replace('<', "\\u003c"),
        _ => format!("> {node} \x1b[33m{line}\x1b[m"),
    }
}

#[test]
fn the_account_does_not_depend_on_format_wrapper_or_order() {
    let expected = account(&PARTITION);
    for seed in 0..40 {
        let mut rng = Rng::new(seed);
        let mut lines = Vec::new();
        for (node, log) in PARTITION {
            let (form, wrapper) = (rng.below(6), rng.below(6));
            lines.extend(
                log.lines().map(|line| (time_of(line), wrapped(node, &reformatted(line, form), wrapper))),
            );
        }
        if rng.below(2) == 0 {
            lines.sort_by_key(|(time, _)| *time);
        }
        if rng.below(2) == 0 {
            lines.reverse();
        }
        let stream: String = lines.into_iter().map(|(_, line)| line + "\n").collect();
        // The rows of one millisecond may change places.
        let sorted = |text: &str| std::collections::BTreeSet::from_iter(text.lines().map(str::to_owned));
        assert_eq!(sorted(&account(&[("-", stream)])), sorted(&expected), "seed {seed}");
    }
}

#[test]
fn damaged_logs_cause_no_panic_and_send_no_control_character_to_the_terminal() {
    let whole = [PARTITION.map(|(_, log)| log).concat(), SENTINELS.map(|(_, log)| log).concat()].concat();
    let noise = [
        "\x1b]0;title\x07",
        "\x1b[2J",
        "\u{9b}",
        "\u{202e}",
        "\r",
        "\x08",
        "{",
        "}",
        " ",
        "é",
        "\n",
        "9999999999999999999",
    ];
    for seed in 0..60 {
        let (mut rng, mut bytes) = (Rng::new(seed), whole.clone().into_bytes());
        for _ in 0..200 {
            let at = rng.below(bytes.len() as u64 - 20) as usize;
            bytes.splice(
                at..at + rng.below(20) as usize,
                noise[rng.below(noise.len() as u64) as usize].bytes(),
            );
        }
        let timeline = read(&[("a\x1b[1mb", bytes)]);
        let text = timeline.report(Layout::default()) + &timeline.lines(true);
        assert!(text.chars().all(|ch| ch == '\n' || !(ch.is_control() || ch == '\u{202e}')), "seed {seed}");
    }
}

#[test]
fn utf_16_and_logs_without_a_year_are_read() {
    let expected = account(&PARTITION);
    let wide = |log: &str| Vec::from_iter(format!("\u{feff}{log}").encode_utf16().flat_map(u16::to_le_bytes));
    assert_eq!(account(&PARTITION.map(|(node, log)| (node, wide(log)))), expected);
    let warning = log('S', &[(1, "Connection with master lost.")]).replace("lost.", "lost. 上海");
    assert!(read(&[("a", wide(&warning))]).lines(true).contains("上海"));
    let old = PARTITION.map(|(node, log)| (node, log.replace(" Jan 2027 ", " Jan ")));
    assert_eq!(account(&old), expected.replace(" Jan 2027", " Jan"));

    let new_year = "7:S 01 Jan 00:00:01.000 * MASTER MODE enabled\n\
                    7:S 01 Jan 00:00:00.000 * Connecting to MASTER h:1\n\
                    7:S 31 Dec 23:59:59.000 # Connection with master lost.";
    let text = account(&[("a", new_year)]);
    let [before, after] = ["23:59:59", "00:00:01"].map(|time| text.find(time).expect(&text));
    assert!(before < after && text.contains("(31 Dec)"), "{text}");
}

#[test]
fn an_old_replica_that_copies_a_tiny_snapshot_is_reported_without_certainty() {
    let lines = [
        "Connecting to MASTER 10.0.0.1:6379",
        "Trying a partial resynchronization (request ab:9001).",
        "Full resync from master: cd:1",
        "MASTER <-> SLAVE sync: receiving 76 bytes from master",
        "MASTER <-> SLAVE sync: Finished with success",
    ];
    for head in ["7:S ", "[7] ", ""] {
        let text =
            account(&[("a", lines.map(|line| format!("{head}02 Mar 13:35:21.947 * {line}\n")).concat())]);
        assert!(text.contains("a copied a nearly empty master") && text.contains("only 76 bytes"), "{text}");
    }
}

#[test]
fn nodes_in_one_stream_are_told_apart_by_their_processes() {
    let text = account(&[("all.log", PARTITION.map(|(_, log)| log).concat())]);
    assert!(text.contains("all:21124 replaced all:21120"), "{text}");
    let with_headings = PARTITION.map(|(node, log)| format!("==> /var/log/{node}.log <==\n{log}\n")).concat();
    assert_eq!(account(&[("all.log", with_headings)]), account(&PARTITION));
}

#[test]
fn a_failover_counts_once_although_the_clocks_disagree() {
    let same = account(&SENTINELS);
    assert!(!same.contains("clocks"), "{same}");
    for (millis, note) in [(40_000, "s2 is 40.0 s ahead of s1"), (-3_600_000, "s1 is 60 min ahead of s2")] {
        let text = account(&[("s1", SENTINELS[0].1.to_owned()), ("s2", shifted(SENTINELS[1].1, millis))]);
        assert!(text.contains(note), "{text}");
        assert_eq!(text.matches("Failover in epoch 1").count(), 1, "{text}");
    }
}

#[test]
fn a_failover_counts_once_although_a_sentinel_learns_of_it_again() {
    let switch = |old, new| format!("+switch-master shop 10.0.0.{old} 6379 10.0.0.{new} 6379");
    let failovers = |messages: &[&str]| {
        let lines: Vec<_> = (0..).step_by(20).zip(messages.iter().copied()).collect();
        let account = read(&[("s1", log('X', &lines))]);
        account.conclusions().filter(|one| matches!(one.finding, Finding::Failover { .. })).count()
    };
    let first = switch(1, 2);
    let second = switch(2, 3);
    for forgets in ["Running mode=sentinel, port=26379.", "-monitor master shop 10.0.0.2 6379"] {
        // A failed attempt, or another master's failover, may have raised the epoch meanwhile.
        for epoch in ["+new-epoch 1", "+new-epoch 2"] {
            assert_eq!(failovers(&["+new-epoch 1", &first, forgets, epoch, &first]), 1);
        }
        assert_eq!(failovers(&[&first, &second, forgets, &switch(1, 3)]), 2);
        assert_eq!(failovers(&[&first, &second, forgets, &first, &second]), 2);
        assert_eq!(failovers(&[&first, forgets, &first, &switch(2, 1), &first]), 3);
    }
}

#[test]
fn an_export_keeps_its_nodes_apart_with_any_date_and_order_of_columns() {
    let expected = account(&PARTITION);
    for row in [
        r#""Mar 3, 2025 @ 09:01:10.000","NODE","LINE""#,
        r#""March 3rd 2025, 09:01:10.000","NODE","LINE""#,
        r#""März 3. 2025, 09:01:10.000",NODE,"LINE""#,
        r#"NODE,"September 22nd 2025, 09:01:10.000","LINE""#,
        r#""March 3rd 2025, 09:01:10.000","LINE",NODE"#,
        r#""LINE";"Mar 3, 2025 @ 09:01:10.000";"NODE""#,
        "Monday, September 22nd 2025 at 09:01:10 PDT\tNODE\tLINE",
    ] {
        let rows = |(node, log): (&str, &str)| -> String {
            log.lines().map(|line| row.replace("NODE", node).replace("LINE", line) + "\n").collect()
        };
        assert_eq!(account(&[("export.csv", PARTITION.map(rows).concat())]), expected, "{row}");
    }
}

#[test]
fn a_sentinel_that_learns_late_has_no_wrong_clock() {
    let switch = "+switch-master shop 10.0.0.1 6379 10.0.0.2 6379";
    let (prompt, late) =
        (log('X', &[(1, "+new-epoch 1"), (2, switch)]), log('X', &[(40, "+new-epoch 1"), (40, switch)]));
    let text = account(&[("a", prompt), ("b", late)]);
    assert!(
        !text.contains("clocks") && text.contains("Failover in epoch 1: 10.0.0.2:6379 replaced"),
        "{text}"
    );
}

#[test]
fn a_loss_is_claimed_only_as_far_as_the_lines_go() {
    let [_, _, new_master] = PARTITION;
    let (before, _) = new_master.1.split_once("* Starting BGSAVE").unwrap();
    let text = account(&[("new", before)]);
    assert!(text.contains("would discard 53 bytes") && text.contains("No log could be matched to"), "{text}");
    let (before, _) = new_master.1.split_once("asks for synchronization").unwrap();
    assert!(account(&[("new", before)]).contains("No line shows that 127.0.0.1:21120 has synchronised"));
}

#[test]
fn an_excerpt_that_begins_with_a_refused_request_has_its_loss() {
    let refusal = "Partial resynchronization not accepted: Requested offset for second ID was 129, but I can reply up to 60";
    let lines = [
        (0, "Replica h:1 asks for synchronization"),
        (0, refusal),
        (0, "Synchronization with replica h:1 succeeded"),
    ];
    let text = account(&[("a", log('M', &lines))]);
    assert!(text.contains("h:1 discarded 69 bytes"), "{text}");
}

#[test]
fn a_line_that_troubleshooting_quotes_needs_no_rule() {
    let refusal = "Unable to AUTH to PRIMARY: -WRONGPASS invalid username-password pair or user is disabled.";
    let text = account(&[("a", log('S', &[(1, refusal), (2, refusal), (3, refusal)]))]);
    assert!(
        text.contains("(3 times in 2.0 s)") && text.contains("troubleshooting.html#masterauth"),
        "{text}"
    );
    for id in word::ENTRIES {
        assert!(symptoms::has_entry(id), "{id}");
    }
}

#[test]
fn a_slow_reader_has_one_incident_and_the_next_fault_begins_another() {
    let you = log('M', &[(10, "You: kill a"), (400, "You: up a"), (405, "You: kill a"), (410, "You: down")]);
    let replica = log(
        'S',
        &[
            (0, "Connecting to MASTER h:1"),
            (10, "Connection with master lost."),
            (200, "MASTER MODE enabled"),
            (411, "MASTER MODE enabled"),
        ],
    );
    let timeline = read(&[("you", you), ("b", replica)]);
    let all = timeline.report(Layout { all: true, ..Layout::default() });
    assert!(
        all.contains("Promotion by a command: b replaced h:1") && all.contains("390.0 s  you  up a"),
        "{all}"
    );
    let latest = timeline.report(Layout::default());
    assert!(!latest.contains("Promotion") && latest.contains("Earlier: 1 incident"), "{latest}");
}

#[test]
fn routine_and_repeated_lines_take_no_memory() {
    let messages =
        ["DB saved on disk", "Connecting to MASTER h:1", "Error condition on socket for SYNC: refused"];
    let hour = Vec::from_iter((0..60).flat_map(|minute| messages.map(|message| (minute * 60, message))));
    let mut reader = Reader::default();
    reader.read("a", log('S', &hour).as_bytes()).unwrap();
    assert_eq!((reader.entries.len(), reader.entries[1].count), (2, 60));
}

#[test]
fn unreadable_lines_are_counted() {
    let text = account(&[("a", format!("my master's log:\n\n{}{}\n", PARTITION[0].1, "x".repeat(200_000)))]);
    assert!(text.contains("Lines that could not be read: 2 of "), "{text}");
    assert!(!read(&[("a", "GET / HTTP/1.1\n")]).has_lines());
}

#[test]
fn binary_data_is_refused_before_its_end() {
    let mut rng = Rng::new(1);
    let noise = Vec::from_iter((0..1 << 16).map(|_| rng.below(256) as u8));
    for (pattern, count) in [(&[0][..], 80 << 20), (&[0xff], 2 << 20), (&noise, 32)] {
        let bytes = pattern.repeat(count);
        let mut input = &bytes[..];
        let error = Reader::default().read("a", std::io::BufReader::new(&mut input)).unwrap_err();
        assert!(error.to_string().contains("binary") && !input.is_empty(), "{error}");
    }
}

#[test]
fn a_run_of_nuls_hides_no_line() {
    let before = log('S', &[(1, "Connection with master lost.")]);
    let after = log('S', &[(2, "MASTER MODE enabled")]);
    let expected = account(&[("a", format!("{before}{after}"))]);
    let nuls = |megabytes: usize| "\0".repeat(megabytes << 20);
    assert_eq!(account(&[("a", format!("{}{before}{}{after}", nuls(8), nuls(80)))]), expected);
}

#[test]
fn a_long_text_may_precede_the_first_line() {
    let text = format!("{}\n{}", "x".repeat(2 << 20), PARTITION[0].1);
    assert!(read(&[("a", &text)]).has_lines());
    assert!(read(&[("a", text.replace("xx", "x\0"))]).has_lines());
}

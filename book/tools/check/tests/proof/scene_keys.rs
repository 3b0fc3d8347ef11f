//! Compares the squares inside a scene's nodes with the nodes' own replies to `KEYS`.

use std::collections::BTreeSet;

use serde_json::json;

use crate::browser::Reader;

/// Opens a page's first scene on a phone, and plays it until its question is answered.
pub(crate) fn play(reader: &mut Reader, page: &str) {
    reader.visit(&(page.into(), 0), 360, "");
    reader.value("stepUntil(answer)");
}

/// The positions of a node's squares of one kind, with the height measured from the top of its box.
pub(crate) fn squares(reader: &mut Reader, host: &str, kind: &str) -> BTreeSet<(u64, u64)> {
    let corners = reader.value(&format!(
        r"[...part('[data-host={host}] .{kind}').getAttribute('d').matchAll(/M(\d+)\S* (\d+)/g)]
            .map(([, x, y]) => [Number(x), y - part('[data-host={host}] rect:not(.ring)').getBBox().y])"
    ));
    serde_json::from_value(corners).expect("pairs of numbers")
}

/// A node's reply to a command at the moment that is shown.
pub(crate) fn ask(reader: &mut Reader, host: &str, command: &str) -> String {
    let reply = reader.value(&format!(
        "(async ({{ plan, at }}) => {{
            const ask = {{ at, do: 'ask', host: '{host}', command: '{command}' }};
            const acts = [...plan.acts.filter(act => act.at <= at), ask];
            return (await player().request({{ ...plan, acts }}, at + 100)).answers.at(-1).text;
        }})(player())"
    ));
    reply.as_str().expect("a reply").into()
}

/// The sorted numbers of the keys that a node lists at the moment that is shown. A killed node lists none.
fn stored(reader: &mut Reader, host: &str) -> Vec<usize> {
    let number = |line: &str| line.strip_suffix('"')?.rsplit_once(':')?.1.parse().ok();
    let numbers: BTreeSet<usize> = ask(reader, host, "KEYS *").lines().filter_map(number).collect();
    Vec::from_iter(numbers)
}

#[test]
fn a_node_shows_the_writes_that_it_stores_also_when_time_runs_backwards() {
    let Some(mut reader) = Reader::new() else { return };
    // A split brain, a crash and a restart, a full synchronisation, and a slot migration in a cluster.
    for (page, hosts) in [
        ("introduction.html", ["redis-1", "redis-2"]),
        ("ch01-one-replica.html", ["redis-1", "redis-2"]),
        ("ch02-offsets.html", ["redis-1", "redis-2"]),
        ("ch08-redirection.html", ["A", "B"]),
    ] {
        play(&mut reader, page);
        let end = reader.value("Math.ceil(player().at / 500) * 500").as_u64().expect("a time");
        let mut have_differed = false;
        // The client writes every 500 ms, so no write is in flight at these times.
        for at in [end + 1250, end / 1000 * 500 + 250, 3250, 2250, 1250] {
            reader.value(&format!("player().jump({at})"));
            let keys = hosts.map(|host| stored(&mut reader, host));
            have_differed |= keys[0] != keys[1];
            for (host, keys) in hosts.iter().zip(keys) {
                assert_eq!(squares(&mut reader, host, "kept").len(), keys.len(), "{page}: {host} at {at}");
                let ranges = keys.chunk_by(|one, next| one + 1 == *next).map(|range| match range {
                    [first, .., last] => format!("{first}–{last}"),
                    _ => range[0].to_string(),
                });
                let label = format!("part('[data-host={host}] .writes')?.textContent");
                reader.shows(&label, &Vec::from_iter(ranges).join(", "));
            }
        }
        assert!(have_differed, "{page}");
        reader.assert_no_errors();
    }
}

#[test]
fn lost_writes_leave_hollow_squares_where_they_were() {
    let Some(mut reader) = Reader::new() else { return };
    play(&mut reader, "introduction.html");
    let lost = squares(&mut reader, "redis-1", "lost");
    assert!(!lost.is_empty());
    assert_eq!(reader.value("player().run.tally(player().at).lost"), json!(lost.len()));
    assert!(squares(&mut reader, "redis-2", "lost").is_empty());

    reader.value("player().jump(player().settled.at - 1)");
    assert!(squares(&mut reader, "redis-1", "lost").is_empty());
    assert!(squares(&mut reader, "redis-1", "kept").is_superset(&lost));
}

#[test]
fn the_number_of_a_lost_key_does_not_look_like_a_count() {
    let Some(mut reader) = Reader::new() else { return };
    for width in [360, 1280] {
        reader.visit(&("ch09-election.html".into(), 1), width, "");
        reader.value("stepUntil(answer)");
        let label = reader.value("part('[data-host=C] .writes').textContent");
        let label = label.as_str().expect("a text");
        assert!(["lost {order}:2", "lost #2", "1 lost"].iter().any(|end| label.ends_with(end)), "{label}");
    }
}

#[test]
fn hundreds_of_writes_fit_into_a_node() {
    let Some(mut reader) = Reader::new() else { return };
    reader.visit(&("introduction.html".into(), 0), 360, "");
    reader.value("player().act({ do: 'load', client: 'client', every: 100 }), player().pause()");
    reader.value("player().jump(40050)");
    let count = stored(&mut reader, "redis-2").len();
    assert!(count > 300);
    reader.shows("part('.fork-legend').textContent", "8 writes");
    assert_eq!(squares(&mut reader, "redis-2", "kept").len(), count.div_ceil(8));
    let bounds = |part| format!("part('[data-host=redis-2] {part}').getBoundingClientRect()");
    for side in ["right", "bottom"] {
        reader.holds(&format!("{}.{side} < {}.{side}", bounds(".kept"), bounds("rect")));
    }
}

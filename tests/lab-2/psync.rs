//! 2.3 and 2.4: the master's PSYNC decision and the replica's request.

use core_types::{Broken, History, Offset, Position, ReplId, Rng, show_command};
use trace::Trace;

use super::lab::{self, Held, Verdict, Why, Window};
use super::support::{any_of, any_offset, heading, id};

fn show_verdict(verdict: Verdict) -> String {
    match verdict {
        Verdict::Continue { from } => format!("+CONTINUE, after byte {from}"),
        Verdict::Full(why) => format!("+FULLRESYNC: {}", why_in_words(why)),
    }
}

fn why_in_words(why: Why) -> &'static str {
    match why {
        Why::Asked => "the replica asked for it",
        Why::OtherHistory => "another history",
        Why::BeyondCommonPast => "after the end of the shared history",
        Why::NoBacklog => "no backlog",
        Why::Forgotten => "no longer in the backlog",
        Why::Future => "more than was ever written",
    }
}

fn decide(trace: &mut Trace, history: &History, window: Option<Window>, asked: &str, offset: i64) {
    let verdict = lab::psync(history, window, asked.as_bytes(), offset);
    trace.call(format!("PSYNC {} {offset}", show_id(asked)), show_verdict(verdict));
}

/// Formats a requested ID. One that only repeats a digit is abbreviated.
fn show_id(asked: &str) -> String {
    let repeats = asked.len() == ReplId::LEN && asked == asked[..1].repeat(ReplId::LEN);
    if repeats { format!("{}…", &asked[..4]) } else { asked.into() }
}

pub(super) fn decisions(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "PSYNC at a master".into();
    trace.timeless = true;
    let (present, earlier, other) = (id('a').to_string(), id('e').to_string(), id('0').to_string());
    let plain = History::new(id('a'));
    let window = Some(Window { start: Offset(100), end: Offset(500) });

    trace.call("A master aaaa…", "its backlog: the bytes 101 to 500");
    for wanted in [301, 501, 502, 101, 100, 1] {
        decide(trace, &plain, window, &present, wanted);
    }
    decide(trace, &plain, window, &other, 301);
    decide(trace, &plain, window, "?", -1);

    trace.call("The same", "no backlog");
    for (asked, wanted) in [(&*present, 501), (&other, 501), ("?", -1)] {
        decide(trace, &plain, None, asked, wanted);
    }

    trace.call("The same, at 100", "a backlog that is still empty");
    let nothing = Some(Window { start: Offset(100), end: Offset(100) });
    for wanted in [100, 101, 102] {
        decide(trace, &plain, nothing, &present, wanted);
    }

    trace.call("A master aaaa…, secondary ID eeee… up to 400", "its backlog: the bytes 101 to 500");
    let promoted = History { earlier: Some(Position { id: id('e'), offset: Offset(400) }), ..plain };
    for (asked, wanted) in [
        (&earlier, 301),
        (&earlier, 401),
        (&earlier, 402),
        (&earlier, 100),
        (&earlier, 600),
        (&present, 402),
        (&other, 301),
    ] {
        decide(trace, &promoted, window, asked, wanted);
    }
    decide(trace, &promoted, None, &earlier, 402);
    Ok(())
}

/// An ID that a replica may have: mostly one of the master's, sometimes one that differs in a single digit.
fn requested_id(rng: &mut Rng) -> String {
    let mut asked = id(any_of(rng, &['a', 'a', 'a', 'a', 'e', 'e', 'e', '0'])).to_string();
    if rng.chance(10) {
        let index = rng.below(ReplId::LEN as u64) as usize;
        asked.replace_range(index..=index, "b");
    }
    asked
}

pub(super) fn decisions_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    trace.timeless = true;
    let base = any_offset(&mut rng);
    let start = base + rng.below(20);
    let end = start + rng.below(20) + if rng.chance(10) { 5 << 30 } else { 0 };
    let window = rng.chance(90).then_some(Window { start: Offset(start), end: Offset(end) });
    let shared = rng.between(base, end);
    let past = Position { id: id('e'), offset: Offset(shared) };
    let history = History { id: id('a'), earlier: rng.chance(60).then_some(past) };
    let past = history
        .earlier
        .map_or("no secondary ID".into(), |past| format!("secondary ID eeee… up to {}", past.offset));
    let kept =
        window.map_or("no backlog".into(), |window| format!("backlog after {start} up to {}", window.end));
    heading(trace, &format!("a master aaaa…, {past}, {kept}"));
    for _ in 0..12 {
        let wanted = match rng.below(12) {
            0 => {
                decide(trace, &history, window, "?", -1);
                continue;
            }
            1 => 1,
            2..6 => rng.between(base, end + 5),
            _ => any_of(&mut rng, &[start, shared, end]) + rng.below(3),
        };
        decide(trace, &history, window, &requested_id(&mut rng), wanted.max(1) as i64);
    }
    Ok(())
}

fn question(trace: &mut Trace, text: String, held: Option<&Held>) {
    let asked = lab::psync_request(held);
    trace.call(text, show_command(asked.as_args().iter()));
}

pub(super) fn questions(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "what a replica asks for".into();
    trace.timeless = true;
    question(trace, "it has no data".into(), None);
    for (text, received, applied) in [
        ("all that it received is applied", 500, 500),
        ("half a command had arrived", 523, 500),
        ("a snapshot of an empty stream", 0, 0),
        ("a transaction without its end", 900, 500),
    ] {
        let held = Held { id: id('a'), received: Offset(received), applied: Offset(applied) };
        question(trace, format!("received {received}, applied {applied}: {text}"), Some(&held));
    }
    Ok(())
}

pub(super) fn questions_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    trace.timeless = true;
    let digits = any_of(&mut rng, &[1, 8, 40]);
    let applied = rng.below(1 << digits);
    let received = applied + if rng.chance(50) { 0 } else { rng.below(1000) };
    let held = Held { id: ReplId::random(&mut rng), received: Offset(received), applied: Offset(applied) };
    question(trace, format!("received {received}, applied {applied}"), Some(&held));
    Ok(())
}

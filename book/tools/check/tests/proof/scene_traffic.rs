//! Follows the dots of a playing scene to where they end.

use serde_json::{Value, json};

use crate::browser::{Reader, elements};

fn reader() -> Option<Reader> {
    Some(Reader { helpers: concat!(include_str!("traffic.js"), include_str!("play.js")), ..Reader::new()? })
}

/// Asserts that dots arrive until this time, and only where a message does. Returns their counts.
fn watch(reader: &mut Reader, until: &str, case: &str) -> Value {
    let dots = reader.value(&format!("watchDots(player(), {until})"));
    assert_eq!(dots["wrong"], json!([]), "{case}");
    assert_ne!(dots["prompt"], 0, "{case}");
    dots
}

#[test]
fn no_dot_reaches_a_host_that_did_not_receive_its_message() {
    let Some(mut reader) = reader() else { return };
    let mut scenes = elements("ha-play");
    scenes.retain(|(page, _)| {
        page == "introduction.html" || book_check::is_all_wanted() && page != "sandbox.html"
    });
    for scene in scenes {
        reader.visit(&scene, 360, "");
        // Before the repair, the messages on a cut link are neither received nor dropped.
        reader.value("first().click()");
        watch(&mut reader, "6000", &format!("{scene:?}, after its first step"));
        reader.value("player().restart()");
        reader.value("stepUntil(answer)");
        watch(&mut reader, "player().at + 3000", &format!("{scene:?}"));
        reader.assert_no_errors();
    }
}

#[test]
fn a_fault_holds_dots_up_until_their_messages_arrive() {
    let Some(mut reader) = reader() else { return };
    reader.visit(&("ch01-one-replica.html".into(), 0), 1440, "");
    let (link, host) = ("from: ['redis-1'], to: ['redis-2']", "host: 'redis-2'");
    for (fault, target, repair) in [
        ("'cut'", link, "heal"),
        ("'cut', oneWay: true", link, "heal"),
        ("'slow', ms: 2000", link, "fast"),
        ("'pause'", host, "resume"),
        ("'kill'", host, "restart"),
    ] {
        reader.value(&format!(
            "player().replay({{}}, [player().plan.acts[0],
                {{ at: 2250, do: {fault}, {target} }}, {{ at: 5250, do: '{repair}', {target} }}])"
        ));
        let is_delayed = repair != "restart";
        assert_eq!(watch(&mut reader, "8000", fault)["late"] != 0, is_delayed, "{fault}");
        reader.value("player().jump(5100)");
        reader.holds(&format!("Boolean(part('.play-waiting')) === {is_delayed}"));
        reader.holds(&format!("Boolean(part('.one-way')) === {}", fault.contains("oneWay")));

        // The dot of the last write before the fault is still moving when the fault is drawn.
        reader.value("player().jump(1950)");
        let heads_for_replica = reader.value(
            "[200, 200].map(step => {
                player().advance(step, 0);
                player().view.show();
                return landings(player()).some(({ host }) => host === 'redis-2');
            })",
        );
        assert_eq!(heads_for_replica, json!([true, repair == "fast"]), "{fault}");
    }
    reader.assert_no_errors();
}

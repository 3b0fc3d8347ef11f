use super::trace_annotations::kind;
use super::*;

#[test]
fn any_type_of_message_has_a_kind() {
    let texts =
        ["Ping", "Full_Sync { at: 1 }", "(3, Vote(1))", "Some(Ack)", "\"ping\"", "[1, 2]", "17", "()"];
    assert_eq!(
        texts.map(|text| kind(text, false)),
        ["`Ping`", "`Full_Sync`", "`Vote`", "`Ack`", "`ping`", "unnamed", "unnamed", "unnamed"]
    );
    assert_eq!(kind("Packet { leader: None, body: Ping }", true), "`Packet`/`Ping`");
}

#[test]
fn rounded_shares_add_up_to_the_figure() {
    let (mut parts, mut rest) = (Parts::default(), 100);
    for name in ["a", "b", "c"] {
        parts.add(name, 1);
    }
    assert_eq!(["a", "b", "c", "d"].map(|name| parts.take(name, &mut rest)), [33, 34, 33, 0]);
}

/// At 70 ms, an alarm makes `a` send 50 bytes, which are queued for 20 ms. `b` reports them at 100 ms.
fn parts(measured: Measured) -> Vec<String> {
    let (mut trace, mut ledger, at) = (Trace::default(), Ledger::default(), Millis(70));
    ledger.called(Millis::ZERO, 0, Trigger::Start, 0);
    ledger.alarm_set();
    ledger.called(at, 0, Trigger::Alarm, 0);
    let id = trace.send(at, "a", "b", "Data");
    ledger.sent(Message { id: 0, at, from: 0, to: 1, bytes: 50, queued: Millis(20), lacked: None });
    trace.receive(Millis(100), id);
    ledger.called(Millis(100), 1, Trigger::Message, 2);
    ledger.reported(2);
    let explanation =
        Explanation::new(Traced { seed: 0, spent: 0, evidence: measured.with(""), ledger, trace });
    explanation.parts(&explanation.run).0.iter().map(|(name, amount)| format!("{amount} {name}")).collect()
}

#[test]
fn a_wait_is_divided_along_its_critical_path() {
    let since = |start| parts(Measured::Waits(vec![Span::new(Millis(start), Millis(100)).ended_by(0)]));
    assert_eq!(
        since(5),
        ["65 waiting for an alarm", "20 `Data` queued on a busy link", "10 `Data` in transit"]
    );
    assert_eq!(since(95), ["5 `Data` in transit"]);
}

#[test]
fn only_the_traffic_that_the_figure_counts_is_listed() {
    let span = Span::new(Millis(50), Millis(80));
    assert_eq!(parts(Measured::Bytes(span)), ["50 `Data` messages"]);
    assert_eq!(parts(Measured::Messages(span)), ["1 `Data` messages"]);
    assert!(parts(Measured::Bytes(span.of(1))).is_empty());
    assert!(parts(Measured::Bytes(Span { start: Millis(75), ..span })).is_empty());
}

#[test]
fn a_backlog_names_the_methods_that_sent_its_repeats() {
    let (mut trace, mut ledger, at) = (Trace::default(), Ledger::default(), Millis(10));
    for trigger in [Trigger::Request, Trigger::Alarm, Trigger::Message, Trigger::Message] {
        if trigger == Trigger::Message {
            let id = trace.events.len();
            ledger.sent(Message { id, at, from: 1, to: 0, bytes: 50, queued: Millis::ZERO, lacked: None });
            let id = trace.send(at, "b", "a", "Ack");
            trace.receive(at, id);
        }
        let id = trace.events.len();
        ledger.called(at, 0, trigger, id);
        ledger.sent(Message { id, at, from: 0, to: 1, bytes: 50, queued: Millis(500), lacked: None });
        trace.send(at, "a", "b", "Data");
    }
    let text = congestion::explain(&ledger, &trace, at).unwrap();
    assert_eq!(
        Vec::from_iter(text.lines().skip(1)),
        [
            "3 of them repeat earlier ones. These were sent:",
            "  2 from `message`, in response to `Ack` messages",
            "  1 from `alarm`"
        ]
    );
}

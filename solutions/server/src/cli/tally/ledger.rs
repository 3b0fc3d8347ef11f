//! The reply to each write, compared with what the lists hold.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::{Duration, Instant};

use core_types::Endpoint;

use super::router::Outcome;

/// The outcome of a write that was not acknowledged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Status {
    Refused,
    Unsent,
    Unanswered,
}

/// The outcome of every write. Only failed writes are stored individually, so a long run needs little memory.
#[derive(Debug)]
pub(super) struct Ledger {
    lists: Vec<String>,
    /// The next number to write. Number `n` goes to list `n % lists.len()`.
    next: u64,
    exceptions: BTreeMap<u64, Status>,
    began: Instant,
    last_done: Instant,
    /// The longest time between two acknowledgements, and when it ended.
    gap: (Duration, Duration),
    /// The current error message, if writes are failing.
    error: Option<String>,
}

impl Ledger {
    pub(super) fn new(lists: Vec<String>, now: Instant) -> Ledger {
        Ledger {
            lists,
            next: 0,
            exceptions: BTreeMap::new(),
            began: now,
            last_done: now,
            gap: (Duration::ZERO, Duration::ZERO),
            error: None,
        }
    }

    pub(super) fn lists(&self) -> &[String] {
        &self.lists
    }

    /// The next number, and the list it belongs to.
    pub(super) fn next(&self) -> (String, u64) {
        let count = self.lists.len() as u64;
        (self.lists[(self.next % count) as usize].clone(), self.next)
    }

    /// Records the outcome for the number from [`next`](Ledger::next). Returns a line to print if the error
    /// has changed, or if writes succeed again.
    pub(super) fn enter(&mut self, outcome: Outcome, now: Instant) -> Option<String> {
        let number = self.next;
        self.next += 1;
        let at = now - self.began;
        let (status, message) = match outcome {
            Outcome::Reply(_) => {
                let gap = now - self.last_done;
                self.last_done = now;
                if gap > self.gap.0 {
                    self.gap = (gap, at);
                }
                let was_wrong = self.error.take().is_some();
                return was_wrong
                    .then(|| format!("{} acknowledged again, after {}", seconds(at), seconds(gap)));
            }
            Outcome::Refused(message) => (Status::Refused, format!("refused: {message}")),
            Outcome::Unsent(message) => (Status::Unsent, format!("not sent: {message}")),
            Outcome::Unanswered(message) => (Status::Unanswered, format!("no answer: {message}")),
        };
        self.exceptions.insert(number, status);
        let is_new = self.error.as_ref() != Some(&message);
        let line = is_new.then(|| format!("{} {message}", seconds(at)));
        self.error = Some(message);
        line
    }

    /// The `--json` line for a write. Call this before `enter`.
    pub(super) fn json(&self, outcome: &Outcome, server: &Endpoint, sent: Instant, done: Instant) -> String {
        let outcome = match outcome {
            Outcome::Reply(_) => "acknowledged",
            Outcome::Refused(_) => "refused",
            Outcome::Unsent(_) => "unsent",
            Outcome::Unanswered(_) => "unanswered",
        };
        let [sent, done] = [sent, done].map(|time| (time - self.began).as_millis());
        let (number, Endpoint { host, port }) = (self.next, server);
        format!(
            r#"{{"number":{number},"sent_ms":{sent},"done_ms":{done},"outcome":"{outcome}","host":{host:?},"port":{port}}}"#
        )
    }

    /// Starts a comparison with the lists.
    pub(super) fn balance(&self) -> Balance<'_> {
        let is_found = vec![false; self.next as usize];
        Balance {
            ledger: self,
            last: BTreeMap::new(),
            is_found,
            done: 0,
            unanswered: 0,
            unexpected: 0,
            misordered: 0,
        }
    }

    fn count(&self, status: Status) -> u64 {
        self.exceptions.values().filter(|other| **other == status).count() as u64
    }

    fn acknowledged(&self) -> u64 {
        self.next - self.exceptions.len() as u64
    }
}

fn seconds(time: Duration) -> String {
    format!("{:.3} s", time.as_secs_f64())
}

/// Compares the replies with the contents of the lists.
#[derive(Debug)]
pub(super) struct Balance<'a> {
    ledger: &'a Ledger,
    /// The number found last, by list.
    last: BTreeMap<String, u64>,
    /// For each number, whether it was found.
    is_found: Vec<bool>,
    /// Acknowledged numbers that were found.
    done: u64,
    /// Unanswered numbers that were found.
    unanswered: u64,
    /// Numbers in the lists whose write was refused, or never sent.
    unexpected: u64,
    /// Numbers that are duplicated or out of order.
    misordered: u64,
}

impl Balance<'_> {
    /// Records the next element of a list.
    pub(super) fn found(&mut self, list: &str, element: &[u8]) {
        let number = std::str::from_utf8(element).ok().and_then(|text| text.parse::<u64>().ok());
        let Some(number) = number.filter(|number| *number < self.ledger.next) else {
            self.unexpected += 1;
            return;
        };
        if self.last.get(list).is_some_and(|last| *last >= number) {
            self.misordered += 1;
            return;
        }
        self.last.insert(list.to_owned(), number);
        self.is_found[number as usize] = true;
        match self.ledger.exceptions.get(&number) {
            None => self.done += 1,
            Some(Status::Unanswered) => self.unanswered += 1,
            Some(Status::Refused | Status::Unsent) => self.unexpected += 1,
        }
    }

    /// True if the lists agree with every reply.
    pub(super) fn is_consistent(&self) -> bool {
        self.done == self.ledger.acknowledged() && self.unexpected + self.misordered == 0
    }

    /// The last line of `--json`.
    pub(super) fn json(&self) -> String {
        let is_lost =
            |number: &u64| !self.is_found[*number as usize] && !self.ledger.exceptions.contains_key(number);
        let lost: Vec<String> =
            (0..self.ledger.next).filter(is_lost).map(|number| number.to_string()).collect();
        let (lost, unexpected, misordered) = (lost.join(","), self.unexpected, self.misordered);
        format!(r#"{{"lost":[{lost}],"unexpected":{unexpected},"misordered":{misordered}}}"#)
    }

    pub(super) fn report(&self, redirections: u64) -> String {
        let ledger = self.ledger;
        let (acknowledged, unanswered) = (ledger.acknowledged(), ledger.count(Status::Unanswered));
        let mut text = String::new();
        let mut line = |name: &str, value: String| {
            let _ = writeln!(text, "{name:<20}{value}");
        };
        line("acknowledged", format!("{acknowledged} in {}", seconds(ledger.last_done - ledger.began)));
        line("longest gap", format!("{}, {} after the start", seconds(ledger.gap.0), seconds(ledger.gap.1)));
        line("redirected", redirections.to_string());
        line("refused", ledger.count(Status::Refused).to_string());
        line("not sent", ledger.count(Status::Unsent).to_string());
        line("without an answer", format!("{unanswered}, of which {} were stored", self.unanswered));
        line("stored", self.done.to_string());
        if self.unexpected + self.misordered > 0 {
            line("unexpected", self.unexpected.to_string());
            line("misordered", self.misordered.to_string());
        }
        line("lost", (acknowledged - self.done).to_string());
        text.trim_end().to_owned()
    }
}

#[cfg(test)]
#[expect(clippy::disallowed_methods, reason = "a moment to begin with")]
mod tests {
    use core_types::Frame;

    use super::*;

    fn ledger(outcomes: &[&str]) -> Ledger {
        let start = Instant::now();
        let mut ledger = Ledger::new(vec!["a".into(), "b".into()], start);
        for (index, word) in outcomes.iter().enumerate() {
            let outcome = match *word {
                "ok" => Outcome::Reply(Frame::Integer(1)),
                "refused" => Outcome::Refused("READONLY".into()),
                "unsent" => Outcome::Unsent("no connection".into()),
                _ => Outcome::Unanswered("closed".into()),
            };
            ledger.enter(outcome, start + Duration::from_millis(100 * index as u64));
        }
        ledger
    }

    fn balance(ledger: &Ledger, a: &[&str], b: &[&str]) -> (bool, String) {
        let mut balance = ledger.balance();
        a.iter().for_each(|element| balance.found("a", element.as_bytes()));
        b.iter().for_each(|element| balance.found("b", element.as_bytes()));
        (balance.is_consistent(), balance.report(0).lines().last().unwrap_or_default().to_owned())
    }

    #[test]
    fn acknowledged_writes_must_be_present_and_refused_writes_absent() {
        let ledger = ledger(&["ok", "ok", "refused", "nothing", "unsent", "ok"]);
        let lost = |count: u32| format!("{:<20}{count}", "lost");
        assert_eq!(balance(&ledger, &["0"], &["1", "5"]), (true, lost(0)));
        assert_eq!(balance(&ledger, &["0"], &["1", "3", "5"]), (true, lost(0)), "it may be there");
        assert_eq!(balance(&ledger, &["0"], &["1"]), (false, lost(1)));
        assert_eq!(balance(&ledger, &["0", "2"], &["1", "5"]), (false, lost(0)), "it was refused");
        assert_eq!(balance(&ledger, &["0", "4"], &["1", "5"]), (false, lost(0)), "it was never sent");
        assert_eq!(balance(&ledger, &["0", "0"], &["1", "5"]), (false, lost(0)), "twice");
        assert_eq!(balance(&ledger, &["0"], &["5", "1"]), (false, lost(1)), "disorder");
        assert_eq!(balance(&ledger, &["0", "x"], &["1", "5", "7"]), (false, lost(0)), "never written");
    }

    #[test]
    fn a_write_must_be_acknowledged_to_count_as_lost_in_the_json_report() {
        let ledger = ledger(&["ok", "ok", "refused", "nothing", "ok"]);
        let mut balance = ledger.balance();
        balance.found("b", b"1");
        assert_eq!(balance.json(), r#"{"lost":[0,4],"unexpected":0,"misordered":0}"#);
    }

    #[test]
    fn an_error_and_the_recovery_are_each_reported_once() {
        let start = Instant::now();
        let mut ledger = Ledger::new(vec!["a".into()], start);
        let at = |millis| start + Duration::from_millis(millis);
        let ok = || Outcome::Reply(Frame::Integer(1));
        let no = || Outcome::Refused("no".into());
        assert_eq!(ledger.enter(ok(), at(10)), None);
        assert_eq!(ledger.enter(no(), at(20)).as_deref(), Some("0.020 s refused: no"));
        assert_eq!(ledger.enter(no(), at(30)), None);
        assert_eq!(ledger.enter(ok(), at(510)).as_deref(), Some("0.510 s acknowledged again, after 0.500 s"));
        let text = ledger.balance().report(3);
        assert!(
            text.starts_with("acknowledged        2 in 0.510 s\nlongest gap         0.500 s, 0.510 s after")
        );
        assert!(text.contains("\nredirected          3\nrefused             2\n"), "{text}");
    }
}

//! `--tally`: writes numbers until Ctrl-C, and then accounts for every one of them.
//!
//! It is for those who break something on purpose, or move a data set: it shows when writes are not taken and for how long,
//! and in the end whether one that was acknowledged is gone. It appends 0, 1, 2, … to lists, each number at most once and
//! never a second time, whatever happens; so the lists can be compared with what it was told:
//!
//! | a number was | it must be there | it may be there |
//! |---|---|---|
//! | acknowledged | yes | |
//! | refused by an error, or never sent | | no |
//! | sent, and the connection broke before the answer | | yes |
//!
//! There is one list in each sixteenth of the 16384 slots, so that every master of a cluster gets some of them. With `-c` it
//! follows redirections as a good client does (chapter 8), with `--sentinel name` it asks sentinels for the master and asks
//! again whenever it is refused (chapter 5). Without either it writes to one server, come what may.
//!
//! A program that runs it, such as `cargo workbook drill`, adds `--json` and gets one line for each write and one for the
//! account. With `HA_EXIT_WITH_PARENT=1`, the end of standard input does what Ctrl-C does.
//!
//! ```text
//! {"number":7,"sent_ms":81,"done_ms":82,"outcome":"acknowledged","host":"127.0.0.1","port":7000}
//! {"lost":[7],"unexpected":0,"misordered":0}
//! ```

mod ledger;
mod router;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;
use std::{io, thread};

use core_types::{Frame, Slot};
use node::layers::sharding::key_slot;

use super::format::Style;
use super::settings::Settings;
use crate::clock::{instant, pause, seconds};
use ledger::Ledger;
use router::{Outcome, Router};

/// How many lists.
const LISTS: u16 = 16;

/// After something else than an acknowledgement: nobody is helped by a thousand attempts a second.
const REST: Duration = Duration::from_millis(20);

/// How many elements to read at once.
const PIECE: usize = 10_000;

/// Writes and accounts. False if something is not as it was told, or if nothing can be said; the user has been told.
pub(super) fn run(settings: Settings, sentinel: Option<String>) -> bool {
    let interval = seconds(settings.interval);
    let is_json = matches!(settings.style, Style::Json { .. });
    let mut router = Router::new(settings, sentinel);
    let lists: Vec<String> = (0..LISTS).map(list).collect();
    if let Err(why) = are_free(&mut router, &lists) {
        return fail_with(&why);
    }
    let stop = until_interrupt();
    let mut ledger = Ledger::new(lists, instant());
    while !stop.load(Ordering::SeqCst) {
        let (list, number) = ledger.next();
        let sent = instant();
        let outcome = router.call(&["RPUSH", &list, &number.to_string()], Some(key_slot(list.as_bytes())));
        let is_done = matches!(outcome, Outcome::Reply(_));
        let done = instant();
        if is_json {
            outln!("{}", ledger.json(&outcome, router.last_server(), sent, done));
        }
        if let Some(line) = ledger.enter(outcome, done).filter(|_| !is_json) {
            outln!("{line}");
        }
        pause(if is_done { interval } else { interval.max(REST) });
    }
    if !is_json {
        outln!("");
    }
    account(&mut router, &ledger, is_json)
}

/// Reads everything back. The lists stay if something is wrong with them.
fn account(router: &mut Router, ledger: &Ledger, is_json: bool) -> bool {
    let mut balance = ledger.balance();
    for list in ledger.lists() {
        let mut at = 0;
        loop {
            let (from, to) = (at.to_string(), (at + PIECE - 1).to_string());
            let elements = match read(router, &["LRANGE", list, &from, &to]) {
                Ok(Frame::Array(elements)) => elements,
                Ok(other) => return fail_with(&format!("{list} is no list: {other:?}")),
                Err(why) => return fail_with(&why),
            };
            elements.iter().for_each(|element| balance.found(list, element.as_bytes().unwrap_or_default()));
            at += elements.len();
            if elements.len() < PIECE {
                break;
            }
        }
    }
    outln!("{}", if is_json { balance.json() } else { balance.report(router.redirections()) });
    if !balance.is_even() {
        return false;
    }
    // They were ours alone; should one of them stay, the next tally will say so.
    let _ = ledger.lists().iter().map(|list| read(router, &["DEL", list])).collect::<Vec<_>>();
    true
}

fn fail_with(why: &str) -> bool {
    eprintln!("Error: {why}");
    false
}

/// A command about one list that may be repeated.
fn read(router: &mut Router, command: &[&str]) -> Result<Frame, String> {
    const ATTEMPTS: usize = 100;
    let mut why = String::new();
    for _ in 0..ATTEMPTS {
        match router.call(command, Some(key_slot(command[1].as_bytes()))) {
            Outcome::Reply(reply) => return Ok(reply),
            Outcome::Refused(words) | Outcome::Unsent(words) | Outcome::Nothing(words) => why = words,
        }
        pause(REST);
    }
    Err(why)
}

/// The lists must be empty, or what is found in the end would not be what was written.
fn are_free(router: &mut Router, lists: &[String]) -> Result<(), String> {
    for list in lists {
        match read(router, &["EXISTS", list])? {
            Frame::Integer(0) => {}
            _ => {
                return Err(format!(
                    "{list} exists already. --tally needs it for itself: look, and delete it."
                ));
            }
        }
    }
    Ok(())
}

/// The name of the list for this part of the slots.
fn list(part: u16) -> String {
    let here = |name: &String| key_slot(name.as_bytes()).number() / (Slot::COUNT / LISTS) == part;
    (0..).map(|number: u32| format!("tally:{number}")).find(here).unwrap_or_default()
}

/// Becomes true by Ctrl-C, or when the parent closes standard input. A second Ctrl-C ends the program.
fn until_interrupt() -> Arc<AtomicBool> {
    let stop = Arc::new(AtomicBool::new(false));
    if crate::start::ends_with_parent() {
        let flag = Arc::clone(&stop);
        thread::spawn(move || {
            let _ = io::copy(&mut io::stdin().lock(), &mut io::sink());
            flag.store(true, Ordering::SeqCst);
        });
    }
    let flag = Arc::clone(&stop);
    // Without a handler Ctrl-C ends the program, without an account.
    let _ = ctrlc::set_handler(move || {
        if flag.swap(true, Ordering::SeqCst) {
            std::process::exit(130);
        }
    });
    stop
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn there_is_a_list_in_each_sixteenth_of_the_slots() {
        let parts: Vec<u16> =
            (0..LISTS).map(|part| key_slot(list(part).as_bytes()).number() / 1024).collect();
        assert_eq!(parts, (0..16).collect::<Vec<_>>());
    }
}

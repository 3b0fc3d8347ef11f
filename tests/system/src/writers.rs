//! Clients that write numbers, and the account of them.
//!
//! Each client has a list of its own and appends 0, 1, 2, … to it, every number at most once. So what it was told and
//! what is there at the end can be compared number by number: nothing lost, nothing doubled, nothing out of order.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crate::bounded::StopAtEnd;
use crate::wait;

/// Between two writes of one client: the servers have other work to do on this machine.
const PAUSE: Duration = Duration::from_millis(3);

/// What a client was told of a write.
#[derive(Debug)]
pub enum Outcome {
    /// It is done.
    Done,
    /// The server answered with an error: it is not done.
    Refused(String),
    /// There was no connection to send it by: it is not done.
    Unsent(String),
    /// No answer: nobody knows.
    Nothing(String),
}

/// What one client has been told.
#[derive(Debug, Default)]
pub struct Account {
    /// The numbers that are done, in order.
    pub done: Vec<u64>,
    /// Those of which nobody knows.
    pub unanswered: BTreeSet<u64>,
    /// Everything that was not `OK`, by what was said instead.
    pub trouble: BTreeMap<String, usize>,
    /// The longest time between two writes that were done.
    pub gap: Duration,
}

impl Account {
    /// The numbers that were done and are not there.
    pub fn lost(&self, there: &[u64]) -> Vec<u64> {
        let found: BTreeSet<&u64> = there.iter().collect();
        self.done.iter().copied().filter(|number| !found.contains(number)).collect()
    }

    /// Compares it with what is there.
    ///
    /// # Panics
    /// If a write that was done is not there, or twice, or behind a later one; or one that was refused is there.
    pub fn settle(&self, there: &[u64]) {
        let found: BTreeSet<u64> = there.iter().copied().collect();
        let lost = self.lost(there);
        assert!(lost.is_empty(), "{} of {} are lost: {lost:?}", lost.len(), self.done.len());
        assert!(there.is_sorted(), "out of order");
        assert_eq!(found.len(), there.len(), "some are there twice");
        let done: BTreeSet<u64> = self.done.iter().copied().collect();
        let unexpected: Vec<&u64> = found
            .iter()
            .filter(|number| !done.contains(number) && !self.unanswered.contains(number))
            .collect();
        assert!(unexpected.is_empty(), "nobody was told that these are done: {unexpected:?}");
    }

    fn enter(&mut self, number: u64, outcome: Outcome) {
        let words = match outcome {
            Outcome::Done => return self.done.push(number),
            Outcome::Refused(words) => format!("refused: {words}"),
            Outcome::Unsent(words) => format!("not sent: {words}"),
            Outcome::Nothing(words) => {
                self.unanswered.insert(number);
                format!("no answer: {words}")
            }
        };
        *self.trouble.entry(words).or_default() += 1;
    }
}

/// Clients at work.
#[derive(Debug, Default)]
pub struct Writers {
    stop: AtomicBool,
    /// How often clients were told to connect anew.
    generation: AtomicU64,
    accounts: Vec<Mutex<Account>>,
}

impl Writers {
    /// Runs `act` while clients write; `clients` make one write each when they are called, with the number to write and
    /// the generation of the connections to use.
    pub fn during<C: FnMut(u64, u64) -> Outcome + Send>(
        clients: Vec<C>,
        act: impl FnOnce(&Writers),
    ) -> Vec<Account> {
        let mut writers = Writers::default();
        writers.accounts.resize_with(clients.len(), Mutex::default);
        std::thread::scope(|scope| {
            for (index, client) in clients.into_iter().enumerate() {
                let writers = &writers;
                scope.spawn(move || writers.write(index, client));
            }
            let _stop = StopAtEnd(&writers.stop);
            writers.wait_for_more();
            act(&writers);
            writers.wait_for_more();
        });
        writers.accounts.into_iter().map(|account| account.into_inner().expect("no client panics")).collect()
    }

    fn write(&self, index: usize, mut client: impl FnMut(u64, u64) -> Outcome) {
        let mut last = wait::now();
        for number in 0.. {
            if self.stop.load(Ordering::Relaxed) {
                return;
            }
            let outcome = client(number, self.generation.load(Ordering::Relaxed));
            let mut account = self.accounts[index].lock().expect("no client panics");
            if matches!(outcome, Outcome::Done) {
                account.gap = account.gap.max(last.elapsed());
                last = wait::now();
            }
            account.enter(number, outcome);
            drop(account);
            std::thread::park_timeout(PAUSE);
        }
    }

    /// Clients connect anew before their next write.
    pub fn connect_anew(&self) {
        self.generation.fetch_add(1, Ordering::Relaxed);
        self.wait_for_more();
    }

    /// How many writes of one client are done.
    pub fn count(&self, index: usize) -> usize {
        self.accounts[index].lock().expect("no client panics").done.len()
    }

    /// Waits until each client has had some more writes done: whatever was changed a moment ago, writes go on.
    pub fn wait_for_more(&self) {
        for (index, account) in self.accounts.iter().enumerate() {
            let enough = self.count(index) + 20;
            wait::for_success("more writes", || {
                let account = account.lock().expect("no client panics");
                (account.done.len() >= enough).then_some(()).ok_or_else(|| format!("{:?}", account.trouble))
            });
        }
    }
}

/// The figures of a run.
pub fn figures(accounts: &[Account]) -> String {
    let done: usize = accounts.iter().map(|account| account.done.len()).sum();
    let gap = accounts.iter().map(|account| account.gap).max().unwrap_or_default();
    let unanswered: usize = accounts.iter().map(|account| account.unanswered.len()).sum();
    let mut trouble = BTreeMap::<&str, usize>::new();
    for (words, count) in accounts.iter().flat_map(|account| &account.trouble) {
        *trouble.entry(words).or_default() += count;
    }
    format!(
        "{done} writes done, none lost, longest gap {} ms, {unanswered} without an answer, {trouble:?}",
        gap.as_millis()
    )
}

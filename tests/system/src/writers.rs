//! Clients that write numbers and record the outcome of each write.
//!
//! Each client appends 0, 1, 2, … to its own list, and never retries a number. Comparing its record with the
//! final list reveals lost, duplicated and reordered writes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use crate::timeout::stop_on_drop;
use crate::wait;

/// The pause between two writes of one client, which leaves CPU time for the servers.
const PAUSE: Duration = Duration::from_millis(3);

/// The outcome of a write, as the client sees it.
#[derive(Debug)]
pub enum Outcome {
    /// The write was acknowledged.
    Done,
    /// The server replied with an error, so the write was not executed.
    Refused(String),
    /// There was no connection, so the write was not sent.
    Unsent(String),
    /// No reply arrived, so the write may or may not have been executed.
    Unanswered(String),
}

/// The outcomes of one client's writes.
#[derive(Debug, Default)]
pub struct Account {
    /// The acknowledged numbers, in order.
    pub done: Vec<u64>,
    /// The numbers that got no reply.
    pub unanswered: BTreeSet<u64>,
    /// The number of failed writes, by error message.
    pub errors: BTreeMap<String, usize>,
    /// The longest time between two acknowledged writes.
    pub gap: Duration,
}

impl Account {
    /// The acknowledged numbers that are missing from `stored`.
    pub fn lost(&self, stored: &[u64]) -> Vec<u64> {
        let found: BTreeSet<&u64> = stored.iter().collect();
        self.done.iter().copied().filter(|number| !found.contains(number)).collect()
    }

    /// Checks the record against the stored list.
    ///
    /// # Panics
    /// If an acknowledged write is missing, duplicated or out of order, or if a refused write is present.
    pub fn settle(&self, stored: &[u64]) {
        let found: BTreeSet<u64> = stored.iter().copied().collect();
        let lost = self.lost(stored);
        assert!(lost.is_empty(), "{} of {} are lost: {lost:?}", lost.len(), self.done.len());
        assert!(stored.is_sorted(), "out of order");
        assert_eq!(found.len(), stored.len(), "some are there twice");
        let done: BTreeSet<u64> = self.done.iter().copied().collect();
        let unexpected: Vec<&u64> = found
            .iter()
            .filter(|number| !done.contains(number) && !self.unanswered.contains(number))
            .collect();
        assert!(unexpected.is_empty(), "nobody was told that these are done: {unexpected:?}");
    }

    fn enter(&mut self, number: u64, outcome: Outcome) {
        let message = match outcome {
            Outcome::Done => return self.done.push(number),
            Outcome::Refused(message) => format!("refused: {message}"),
            Outcome::Unsent(message) => format!("not sent: {message}"),
            Outcome::Unanswered(message) => {
                self.unanswered.insert(number);
                format!("no answer: {message}")
            }
        };
        *self.errors.entry(message).or_default() += 1;
    }
}

/// The running clients.
#[derive(Debug, Default)]
pub struct Writers {
    stop: AtomicBool,
    /// How many times the clients were told to reconnect.
    generation: AtomicU64,
    accounts: Vec<Mutex<Account>>,
}

impl Writers {
    /// Runs `act` while the clients write. A client is a function that makes one write per call. Its
    /// arguments are the number to write and the connection generation.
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
            let _stop = stop_on_drop(&writers.stop);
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

    /// Makes the clients reconnect before their next write.
    pub fn reconnect(&self) {
        self.generation.fetch_add(1, Ordering::Relaxed);
        self.wait_for_more();
    }

    /// The number of acknowledged writes of one client.
    pub fn count(&self, index: usize) -> usize {
        self.accounts[index].lock().expect("no client panics").done.len()
    }

    /// Waits until each client has had twenty more writes acknowledged.
    pub fn wait_for_more(&self) {
        for (index, account) in self.accounts.iter().enumerate() {
            let enough = self.count(index) + 20;
            wait::for_success("more writes", || {
                let account = account.lock().expect("no client panics");
                (account.done.len() >= enough).ok_or_else(|| format!("{:?}", account.errors))
            });
        }
    }
}

/// Summarises a run in one line.
pub fn figures(accounts: &[Account]) -> String {
    let done: usize = accounts.iter().map(|account| account.done.len()).sum();
    let gap = accounts.iter().map(|account| account.gap).max().unwrap_or_default();
    let unanswered: usize = accounts.iter().map(|account| account.unanswered.len()).sum();
    let mut errors = BTreeMap::<&str, usize>::new();
    for (message, count) in accounts.iter().flat_map(|account| &account.errors) {
        *errors.entry(message).or_default() += count;
    }
    format!(
        "{done} writes done, none lost, longest gap {} ms, {unanswered} without an answer, {errors:?}",
        gap.as_millis()
    )
}

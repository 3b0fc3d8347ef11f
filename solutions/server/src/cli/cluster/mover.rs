//! Moving slots: many transfers of chapter 8 at once.
//!
//! Each transfer is a machine with one order at a time, so the order of its steps is kept whatever happens to the
//! others. What makes it fast is that the orders of all transfers that are under way go out together: a node gets
//! all of its own in one piece, and writes its `nodes.conf` once for all of them.
//!
//! Two nodes must never migrate to each other at the same time: `MIGRATE` blocks the node that sends until the
//! other one has answered. A plan cannot do that, since in it a node either gives or takes.

use std::collections::btree_map::Entry;
use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use bytes::Bytes;
use core_types::{Endpoint, Frame, NodeId, Slot};
use indicatif::ProgressBar;
use node::layers::redirection::{Move, Order, Progress, Stage, Told, Transfer};

use super::console::{self, Failure};
use super::keys::{self, KeyMove};
use super::links::{Links, Words, unreachable_text, words};
use super::view::View;
use crate::clock::pause;

/// How many transfers are under way at once. More are hardly faster, and other clients of the source would have
/// to wait longer while it works through its pile.
const TOGETHER: usize = 16;

/// So many times in a row a node may fail to answer.
const ATTEMPTS: u32 = 5;

/// What has been moved.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Moved {
    pub(super) slots: usize,
    pub(super) keys: usize,
}

/// A transfer under way.
struct Running {
    transfer: Transfer<NodeId>,
    /// How many times in a row there was no answer.
    failures: u32,
    /// What was wrong last.
    why: String,
}

/// Carries a plan out. It ends at the first slot that cannot be moved, after those that are under way.
pub(super) fn carry_out(links: &mut Links, view: &View, plan: &[Move<NodeId>]) -> Result<Moved, Failure> {
    let mut by_route: BTreeMap<(NodeId, NodeId), Vec<Slot>> = BTreeMap::new();
    for step in plan {
        by_route.entry((step.from, step.to)).or_default().push(step.slot);
    }
    for ((from, to), slots) in by_route {
        keys::check_target(links, view.place(from), view.place(to), &slots)?;
    }
    let bar = console::bar(plan.len());
    let result = Mover { links, view, bar: &bar, moved: Moved::default() }.run(plan);
    bar.finish_and_clear();
    result
}

struct Mover<'a> {
    links: &'a mut Links,
    view: &'a View,
    bar: &'a ProgressBar,
    moved: Moved,
}

impl Mover<'_> {
    fn run(mut self, plan: &[Move<NodeId>]) -> Result<Moved, Failure> {
        let mut waiting: VecDeque<&Move<NodeId>> = plan.iter().collect();
        let mut running: Vec<Running> = Vec::new();
        let mut stuck: Vec<(Slot, String)> = Vec::new();
        loop {
            while running.len() < TOGETHER && stuck.is_empty() {
                let Some(step) = waiting.pop_front() else { break };
                running.push(self.start(step));
            }
            if running.is_empty() {
                break;
            }
            let mut keep = Vec::with_capacity(running.len());
            let mut replies = self.send(&running);
            self.move_other_databases(&running, &mut replies);
            let mut slow = false;
            for (mut one, outcome) in running.into_iter().zip(replies) {
                match self.take(&mut one, outcome) {
                    Progress::GoOn => keep.push(one),
                    Progress::Again if one.failures < ATTEMPTS => {
                        slow |= one.failures > 1;
                        keep.push(one);
                    }
                    Progress::Done => {
                        self.moved.slots += 1;
                        self.bar.inc(1);
                        self.bar.set_message(console::count(self.moved.keys, "key"));
                    }
                    Progress::Again | Progress::Stuck => stuck.push((one.transfer.slot, one.why)),
                }
            }
            if slow {
                // It may be busy, or just be starting again.
                pause(Duration::from_millis(500));
            }
            running = keep;
        }
        if stuck.is_empty() { Ok(self.moved) } else { Err(self.explain(&stuck)) }
    }

    fn start(&self, step: &Move<NodeId>) -> Running {
        let others = self.view.masters_but(step.from, step.to);
        Running {
            transfer: Transfer::new(step.slot, step.from, step.to, others),
            failures: 0,
            why: String::new(),
        }
    }

    /// One order of each transfer.
    fn send(&mut self, running: &[Running]) -> Vec<(Told, String)> {
        let orders: Vec<(Endpoint, Words)> = running
            .iter()
            .map(|one| {
                let order = one.transfer.order().expect("a transfer that is done is not kept");
                let words = self.command(one.transfer.slot, &order);
                (self.view.place(at(&order)).clone(), words)
            })
            .collect();
        let places: Vec<Endpoint> = orders.iter().map(|(place, _)| place.clone()).collect();
        let replies = self.links.round(orders);
        let outcome = |(reply, place): (std::io::Result<Frame>, &Endpoint)| match reply {
            // A node that becomes a replica sends those away who wait for it: then it has to be asked again.
            Ok(Frame::Error(text)) if text.starts_with("UNBLOCKED") => {
                (Told::Lost, format!("{place} says: {text}"))
            }
            Ok(Frame::Error(text)) => (Told::error(&text), format!("{place} says: {text}")),
            Ok(Frame::Array(keys)) => {
                (Told::Keys(keys.into_iter().filter_map(bytes).collect()), String::new())
            }
            Ok(_) => (Told::Ok, String::new()),
            Err(error) => (Told::Lost, unreachable_text(place, &error)),
        };
        replies.into_iter().zip(&places).map(outcome).collect()
    }

    /// A transfer hands its slot over when database 0 has no key of it left. So the keys of the other
    /// databases move now, or else the transfer is told of an error. No new ones can appear: the source
    /// redirects to the target already.
    fn move_other_databases(&mut self, running: &[Running], replies: &mut [(Told, String)]) {
        let mut databases = BTreeMap::new();
        for (one, reply) in running.iter().zip(replies) {
            if matches!(&reply.0, Told::Keys(keys) if keys.is_empty())
                && let Err(failure) = self.move_rest(&one.transfer, &mut databases)
            {
                let why = if let Failure::Because(why) = failure { why } else { String::new() };
                *reply = (Told::Error, why);
            }
        }
    }

    /// `databases`: those of each source that has been asked in this round.
    fn move_rest(
        &mut self,
        transfer: &Transfer<NodeId>,
        databases: &mut BTreeMap<NodeId, BTreeMap<u32, u64>>,
    ) -> Result<(), Failure> {
        let (from, to) = (self.view.place(transfer.source), self.view.place(transfer.target));
        let databases = match databases.entry(transfer.source) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(unknown) => unknown.insert(keys::databases(self.links, from)?),
        };
        for &db in databases.keys().filter(|db| **db != 0) {
            // Until the slot is handed over, clients use the source's copy of a key.
            self.moved.keys += KeyMove { slot: transfer.slot, db, from, to }.run(self.links, true)?;
        }
        Ok(())
    }

    fn take(&mut self, one: &mut Running, (outcome, why): (Told, String)) -> Progress {
        if !why.is_empty() {
            one.why = why;
        }
        let before = one.transfer.moved;
        let progress = one.transfer.answered(outcome);
        self.moved.keys += one.transfer.moved - before;
        one.failures = if progress == Progress::Again { one.failures + 1 } else { 0 };
        if let Stage::Send { replace, .. } = &mut one.transfer.stage {
            *replace |= self.links.moving.replace;
        }
        progress
    }

    fn command(&self, slot: Slot, order: &Order<NodeId>) -> Words {
        match order {
            Order::Importing { from, .. } => words(format!("CLUSTER SETSLOT {slot} IMPORTING {from}")),
            Order::Migrating { to, .. } => words(format!("CLUSTER SETSLOT {slot} MIGRATING {to}")),
            Order::List { .. } => words(format!("CLUSTER GETKEYSINSLOT {slot} {}", self.links.moving.keys)),
            Order::Send { to, keys, replace, .. } => {
                keys::migrate(self.links, self.view.place(*to), 0, keys, *replace)
            }
            Order::Node { owner, .. } => words(format!("CLUSTER SETSLOT {slot} NODE {owner}")),
        }
    }

    fn explain(&self, stuck: &[(Slot, String)]) -> Failure {
        for (slot, why) in stuck {
            console::error(format!("Slot {slot} could not be moved: {why}"));
        }
        outln!(
            "{} and {} have been moved before.",
            console::count(self.moved.slots, "slot"),
            console::count(self.moved.keys, "key")
        );
        outln!(
            "No key is lost: until a slot has changed hands, each of its keys is on one side or on the other."
        );
        outln!(
            "When all nodes are up again, `ha-cli --cluster fix {}` finishes what is half done.",
            self.view.entry
        );
        Failure::Reported
    }
}

fn at(order: &Order<NodeId>) -> NodeId {
    match order {
        Order::Importing { at, .. }
        | Order::Migrating { at, .. }
        | Order::List { at }
        | Order::Send { at, .. }
        | Order::Node { at, .. } => *at,
    }
}

fn bytes(key: Frame) -> Option<Bytes> {
    match key {
        Frame::Bulk(bytes) => Some(bytes),
        _ => None,
    }
}

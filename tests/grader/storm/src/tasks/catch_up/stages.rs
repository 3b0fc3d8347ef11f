//! The stages of task 2. The operator chooses every master, so no role depends on the design.

use design::Id;
use design::catch_up::{Request, Write};

use super::{CatchUpWorld, MAX_FOLLOW_DELAY, other_node};
use crate::{Stage, World};

type Scenario<'a> = crate::Scenario<'a, CatchUpWorld>;

pub(super) const STAGES: &[Stage<CatchUpWorld>] = &[
    Stage { name: "the old master returns with more", steps: old_master_returns_with_more },
    Stage { name: "two lists of the same length", steps: two_lists_of_the_same_length },
    Stage { name: "two promotions in a row", steps: two_promotions_in_a_row },
];

/// The time that a design gets to update a replica. A slower one may catch up later, which breaks no rule.
const SYNC: u64 = 1200;

const FIRST_MASTER: Id = 0;

/// Gives all nodes a first write. Returns the two replicas, in random order.
fn first_write(storm: &mut Scenario<'_>) -> [Id; 2] {
    write(storm, FIRST_MASTER, "a");
    storm.wait(SYNC);

    let replica = other_node(FIRST_MASTER, &mut storm.rng);
    [replica, CatchUpWorld::MEMBERS - replica]
}

/// A client sends one write for each character of `texts`.
fn write(storm: &mut Scenario<'_>, node: Id, texts: &str) {
    for text in texts.chars() {
        let earlier =
            storm.schedule.iter().filter(|timed| matches!(timed.request(), Some(Request::Write(_))));
        let number = earlier.count() as u32 + 1;
        storm.request(&CatchUpWorld::name(node), Request::Write(Write::new(text, number)));
        storm.wait(10);
    }
}

fn isolate(storm: &mut Scenario<'_>, node: Id) {
    storm.isolate(&CatchUpWorld::name(node));
}

fn promote(storm: &mut Scenario<'_>, node: Id) {
    storm.request(&CatchUpWorld::name(node), Request::Lead);
}

/// The old master, which is cut off, accepts `b` and `c`. The new master accepts `new_writes`, and the
/// partition heals once all nodes follow it.
fn diverge(storm: &mut Scenario<'_>, old_master: Id, new_master: Id, new_writes: &str) {
    write(storm, old_master, "bc");
    promote(storm, new_master);
    write(storm, new_master, new_writes);
    storm.wait(MAX_FOLLOW_DELAY);
    storm.heal();
}

/// A replica that has not noticed that its list has diverged appends this write to the wrong history.
fn last_write(storm: &mut Scenario<'_>, master: Id) {
    storm.wait(SYNC);
    write(storm, master, "y");
}

/// The new master has a write of its own, so it is not enough to shorten the old master's list.
fn old_master_returns_with_more(storm: &mut Scenario<'_>) {
    let [successor, _] = first_write(storm);
    isolate(storm, FIRST_MASTER);
    diverge(storm, FIRST_MASTER, successor, "x");
}

/// The lists also end with equal writes, so it is not enough to compare those.
fn two_lists_of_the_same_length(storm: &mut Scenario<'_>) {
    let [successor, _] = first_write(storm);
    isolate(storm, FIRST_MASTER);
    diverge(storm, FIRST_MASTER, successor, "xc");
    last_write(storm, successor);
}

/// Both replicas are promoted with the same list, and the second has heard nothing from the first.
fn two_promotions_in_a_row(storm: &mut Scenario<'_>) {
    let [first, second] = first_write(storm);
    isolate(storm, first);
    promote(storm, first);
    diverge(storm, first, second, "xc");
    last_write(storm, second);
}

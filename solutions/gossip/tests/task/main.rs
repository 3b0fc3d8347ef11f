//! The design task of lab 7: answers of other shapes, mistakes, and what each comes to.
#![allow(missing_docs, unreachable_pub, reason = "answers are written as a learner writes them")]

#[path = "../../exercises/7.10.rs"]
mod starter;

mod faithful;
mod mistakes;
mod redis;
mod ring;

use design::launch;
use mistakes::{Process as Wrong, *};
use solution_7::task::Process as Reference;
use storm::Star::{Lean, Live, Safe};
use storm::answers::{compare, loses, loses_when_targeted};
use storm::tasks::Hundred;

#[test]
fn mistakes_by_which_a_death_is_forgotten() {
    loses::<Hundred>("the starter", launch::<starter::Process>, Safe, "does not say that");
    loses::<Hundred>("news are not saved", launch::<Wrong<NOT_SAVED>>, Safe, "had noticed");
    loses::<Hundred>("nobody compares", launch::<Wrong<NEVER_COMPARES>>, Safe, "had noticed");
    loses::<Hundred>("back without a word", launch::<Wrong<SILENT_RETURN>>, Safe, "does not say that");
}

#[test]
fn mistakes_that_come_late_or_cost_too_much() {
    loses::<Hundred>("compared too rarely", launch::<Wrong<RARELY>>, Live, "does not say that");
    loses::<Hundred>("everybody tells everybody", launch::<Wrong<TELLS_ALL>>, Lean, "`News`");
    loses::<Hundred>("compared without a pause", launch::<Wrong<RESTLESS>>, Lean, "`News`");
    loses::<Hundred>("one tells all until they answer", launch::<faithful::Process>, Lean, "`Died`");
}

#[test]
fn targeted_storms_catch_what_random_ones_miss() {
    loses_when_targeted::<Hundred>(
        "a message holds at most four deaths",
        launch::<Wrong<FOUR_AT_MOST>>,
        Safe,
        "No death is forgotten",
    );
}

#[test]
fn answers_of_different_shape_have_the_stars_and_costs_that_the_book_shows() {
    compare::<Hundred>(
        "everybody-knows",
        "Everybody knows, four ways",
        &[
            ("tell four, then compare, as in the reference", launch::<Reference>),
            ("hand it on along a ring", launch::<ring::Process>),
            ("one tells all until they answer", launch::<faithful::Process>),
            ("the same with Redis's packets and heartbeats", launch::<redis::Process>),
        ],
    );
}

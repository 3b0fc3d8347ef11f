//! What happened in one stage, and whether it is acceptable.
//!
//! Replication is asynchronous, so a failover may lose acknowledged writes (chapters 5 and 9, "What is
//! lost"). But at a checkpoint every replica has all earlier writes. So a write may be lost only if the
//! master that acknowledged it was replaced before the next checkpoint.

use std::collections::BTreeSet;
use std::ops::Range;

use node_control::status::exercise_calls::Credit;
use node_control::topology::Shape;
use repository::exercise_id::ExerciseId;
use serde::Deserialize;

use crate::health::Problem;
use crate::node_failure::NodeFailure;

/// A write that takes this long counts as an outage, even if it succeeds.
const SLOW_WRITE_MS: u64 = 250;

/// One write of the client. Its number is its index in [`Record::writes`].
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct Write {
    /// Milliseconds since the client started.
    pub(crate) sent_ms: u64,
    pub(crate) done_ms: u64,
    pub(crate) outcome: Outcome,
    /// The port of the node that received the write.
    pub(crate) port: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Outcome {
    Acknowledged,
    #[serde(other)]
    Failed,
}

/// What the client found when it read its lists back.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Account {
    /// The numbers of acknowledged writes that are missing.
    pub(crate) lost: Vec<usize>,
    /// The number of stored elements that were refused or never sent.
    pub(crate) unexpected: usize,
    /// The number of elements that are duplicated or out of order.
    pub(crate) misordered: usize,
}

/// The time from one checkpoint to the next: the start, or an incident and the recovery from it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Phase {
    /// The title, such as "node-0 crashes".
    pub(crate) title: String,
    /// The numbers of the writes in this phase.
    pub(crate) writes: Range<usize>,
    /// The ports and names of the masters at the end of the phase. Empty if its checkpoint was not reached.
    pub(crate) masters: Vec<(u16, String)>,
    /// The log lines about the learner's code during the phase.
    pub(crate) credits: Vec<Credit>,
    /// The exercises in which the learner's code ran during the phase.
    pub(crate) ran: BTreeSet<ExerciseId>,
}

/// The acknowledged writes that were lost with a master that was replaced.
pub(crate) struct Loss<'a> {
    /// The title of the phase.
    pub(crate) incident: &'a str,
    pub(crate) master: &'a str,
    pub(crate) writes: Vec<&'a Write>,
}

#[derive(Debug, Default)]
pub(crate) struct Record {
    pub(crate) shape: Shape,
    /// Describes the real Redis server among the nodes, as in "node-5 is Redis 7.0.15".
    pub(crate) redis: Option<String>,
    pub(crate) phases: Vec<Phase>,
    pub(crate) writes: Vec<Write>,
    pub(crate) account: Option<Account>,
    /// Why the last checkpoint was not reached, or why the client gave no final report.
    pub(crate) problem: Option<Problem>,
    /// The table of the nodes' roles, if they have not recovered from an incident.
    pub(crate) final_state: String,
    /// The exercises in which the learner's code has run.
    pub(crate) ran: BTreeSet<ExerciseId>,
}

impl Record {
    /// Whether the nodes recovered from every incident with their data as promised.
    pub(crate) fn passes(&self) -> bool {
        let is_intact = |account: &Account| account.unexpected + account.misordered == 0;
        self.problem.is_none() && self.account.as_ref().is_some_and(is_intact) && self.forbidden_losses() == 0
    }

    /// Whether the drill itself has failed, so that the stage says nothing about the learner's code.
    pub(crate) fn is_inconclusive(&self) -> bool {
        matches!(self.problem, Some(Problem::Operation(_)))
    }

    /// The node that hung or panicked, if that ended the stage.
    pub(crate) fn node_failure(&self) -> Option<&NodeFailure> {
        if let Some(Problem::NodeFailed(failure)) = &self.problem { Some(failure) } else { None }
    }

    /// Notes that these exercises have run in the current phase.
    pub(crate) fn add_runs(&mut self, exercises: &[ExerciseId]) {
        self.ran.extend(exercises);
        if let Some(phase) = self.phases.last_mut() {
            phase.ran.extend(exercises);
        }
    }

    pub(crate) fn has_run(&self, exercise: ExerciseId) -> bool {
        self.ran.contains(&exercise)
    }

    pub(crate) fn acknowledged(&self, writes: Range<usize>) -> usize {
        self.writes[writes].iter().filter(|write| write.outcome == Outcome::Acknowledged).count()
    }

    pub(crate) fn lost(&self, writes: Range<usize>) -> impl Iterator<Item = &Write> {
        let numbers = self.account.iter().flat_map(|account| &account.lost);
        numbers.filter(move |number| writes.contains(number)).filter_map(|number| self.writes.get(*number))
    }

    /// Milliseconds from the start of the first write that failed to the end of the last one. The client
    /// retries after a redirection or `CLUSTERDOWN`, so a short outage shows only as one slow write.
    pub(crate) fn outage(&self, writes: Range<usize>) -> u64 {
        let failed = || self.writes[writes.clone()].iter().filter(|write| write.outcome == Outcome::Failed);
        let span =
            failed().next().zip(failed().next_back()).map(|(first, last)| last.done_ms - first.sent_ms);
        let durations = self.writes[writes.clone()].iter().map(|write| write.done_ms - write.sent_ms);
        durations.filter(|millis| *millis >= SLOW_WRITE_MS).chain(span).max().unwrap_or(0)
    }

    /// One loss for each master that was replaced. It may have no writes.
    pub(crate) fn allowed_losses(&self) -> Vec<Loss<'_>> {
        let mut losses = Vec::new();
        for (before, phase) in self.phases.iter().zip(self.phases.iter().skip(1)) {
            for (port, name) in before.masters.iter().filter(|master| !phase.masters.contains(master)) {
                let lost = self.lost(phase.writes.clone()).filter(|write| write.port == *port);
                losses.push(Loss { incident: &phase.title, master: name, writes: lost.collect() });
            }
        }
        losses
    }

    /// The number of lost writes that no failover explains.
    pub(crate) fn forbidden_losses(&self) -> usize {
        let allowed: usize = self.allowed_losses().iter().map(|loss| loss.writes.len()).sum();
        self.account.as_ref().map_or(0, |account| account.lost.len()) - allowed
    }
}

#[cfg(test)]
impl Record {
    /// Nine writes, 100 ms apart. The master crashes after write 3, write 4 fails, and the replica accepts
    /// write 5.
    pub(crate) fn example(lost: &[usize]) -> Record {
        let write = |number: u64| Write {
            sent_ms: 100 * number,
            done_ms: 100 * number + 90,
            outcome: if number == 4 { Outcome::Failed } else { Outcome::Acknowledged },
            port: if number < 5 { 7000 } else { 7001 },
        };
        let phase = |title: &str, writes, port, name: &str| Phase {
            title: title.into(),
            writes,
            masters: vec![(port, name.into())],
            ..Phase::default()
        };
        Record {
            shape: Shape::Sentinel,
            phases: vec![
                phase("start", 0..2, 7000, "master"),
                phase("master crashes", 2..7, 7001, "replica-1"),
            ],
            writes: (0..9).map(write).collect(),
            account: Some(Account { lost: lost.to_vec(), ..Account::default() }),
            ..Record::default()
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drill_tolerates_losing_the_last_writes_of_a_replaced_master() {
        for (lost, forbidden, why) in [
            (&[][..], 0, "nothing is lost"),
            (&[2, 3], 0, "the master crashed before the next checkpoint"),
            (&[1, 2, 3], 1, "every replica had write 1"),
            (&[5], 1, "the new master acknowledged it"),
            (&[8], 1, "it came after the last incident"),
        ] {
            let record = Record::example(lost);
            assert_eq!((record.forbidden_losses(), record.passes()), (forbidden, forbidden == 0), "{why}");
        }
    }

    #[test]
    fn an_outage_spans_the_failed_or_slow_writes() {
        let mut record = Record::example(&[]);
        record.writes[2].outcome = Outcome::Failed;
        record.writes[8].done_ms += 1000;
        assert_eq!([0..2, 2..7, 7..9].map(|writes| record.outage(writes)), [0, 290, 1090]);
    }

    #[test]
    fn a_lost_write_without_a_failover_fails_the_drill_stage() {
        let mut record = Record::example(&[3]);
        record.phases[1].masters = record.phases[0].masters.clone();
        assert!(!record.passes());
    }

    #[test]
    fn duplicate_writes_or_an_incomplete_run_fail_the_drill_stage() {
        let duplicate = Some(Account { misordered: 1, ..Account::default() });
        assert!(!Record { account: duplicate, ..Record::example(&[]) }.passes());
        assert!(!Record { account: None, ..Record::example(&[]) }.passes());
        assert!(!Record { problem: Some(Problem::NoSuccessor), ..Record::example(&[]) }.passes());
    }
}

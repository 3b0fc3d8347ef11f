//! Storms in which two members start an election at the same moment.
//!
//! Most mistakes in an election matter only if two candidates compete for one epoch. A good design makes that
//! rare, with random timeouts or a pre-vote, so other storms hardly ever test it. Here two *rivals* are
//! paused until their timeouts have expired. They resume together, just as the three *voters* restart.

use core_types::{Millis, Rng};
use design::Id;

use super::{Nothing, OneLeaderWorld};
use crate::targeted::fault;
use crate::{Disruption, Members, Timed, World};

/// The length of one contest.
pub(super) const CONTEST: Millis = Millis(3900);
/// How long the rivals are paused. It covers the election timeout of a lean design.
const TIMEOUT: Millis = Millis(1500);
/// How long an election of two round trips takes without faults.
const ELECTION: Millis = Millis(25);
const TICK: Millis = Millis(1);

/// The faults of one contest, which begins at `start`.
pub(super) fn contest(start: Millis, rng: &mut Rng) -> Vec<Timed<Nothing>> {
    let mut members: [Id; OneLeaderWorld::MEMBERS] = std::array::from_fn(|member| member);
    members.sort_by_cached_key(|_| rng.next_u64());
    let [first, second, voters @ ..] = members;
    let mut contest = Contest { rivals: [first, second], voters, schedule: Vec::new() };

    // The rivals restart, so that neither is still a leader, and cannot hear of each other's victory.
    contest.rivals.into_iter().for_each(|rival| contest.crash(rival, start, TICK));
    contest.cut(first, &[second], start, CONTEST);
    contest.cut(second, &[first], start, CONTEST);
    let election = contest.line_up(start + TICK + TICK);
    if rng.chance(30) {
        contest.restart_voters(election, rng);
    } else {
        contest.rematch(election, rng);
    }
    contest.schedule
}

struct Contest {
    rivals: [Id; 2],
    voters: [Id; 3],
    schedule: Vec<Timed<Nothing>>,
}

impl Contest {
    /// Makes both rivals time out at once, while no voter does. Returns that moment.
    fn line_up(&mut self, at: Millis) -> Millis {
        for member in self.rivals {
            self.schedule.push(fault(at, Disruption::Pause { member, lasts: TIMEOUT }));
        }
        for voter in self.voters {
            self.crash(voter, at, TIMEOUT);
        }
        at + TIMEOUT
    }

    /// The links are slow, and the voters keep restarting, also between the requests of the two rivals.
    fn restart_voters(&mut self, election: Millis, rng: &mut Rng) {
        let (by, interval) = (Millis(120), 40);
        let slow = Disruption::Slow { from: Members::ALL, to: Members::ALL, by, lasts: TIMEOUT };
        self.schedule.push(fault(election, slow));
        for voter in self.voters {
            for round in 1..8 {
                self.crash(voter, election + Millis(round * interval + rng.below(interval)), TICK);
            }
        }
    }

    /// The second rival gets one vote, and then tries again and reaches another voter. At that point, the
    /// replies of its first attempt arrive again. The first rival wins one of the two elections.
    fn rematch(&mut self, election: Millis, rng: &mut Rng) {
        let ([winner, loser], [old_voter, new_voter, third_voter]) = (self.rivals, self.voters);
        // If the links fail a moment later, the first round trip still succeeds, as a pre-vote needs.
        let delay = Millis(rng.below(2));
        let wins_first = rng.chance(50);

        self.cut(loser, &[new_voter, third_voter], election + delay, ELECTION);
        let lost_voters = if wins_first { &[old_voter][..] } else { &[old_voter, third_voter] };
        self.cut(winner, lost_voters, election + delay, ELECTION);

        let rematch = self.line_up(election + ELECTION);
        let delay = if wins_first { Millis::ZERO } else { delay };
        self.cut(loser, &[old_voter, third_voter], rematch + delay, ELECTION + ELECTION);
        self.cut(winner, &[new_voter], rematch + delay, ELECTION + ELECTION);

        let (from, to) = (Members::one(old_voter), Members::one(loser));
        let hold = Disruption::Hold { from, to, lasts: ELECTION, until: rematch + ELECTION };
        self.schedule.push(fault(election, hold));
    }

    fn crash(&mut self, member: Id, at: Millis, after: Millis) {
        self.schedule.push(fault(at, Disruption::Crash { member, steps: 0, after }));
    }

    /// Loses the messages from one member to some others.
    fn cut(&mut self, from: Id, to: &[Id], at: Millis, lasts: Millis) {
        let (from, to) = (Members::one(from), to.iter().copied().collect());
        self.schedule.push(fault(at, Disruption::Cut { from, to, both: false, lasts }));
    }
}

//! Storms in which two members start an election at the same moment.
//!
//! Most mistakes in an election matter only if two candidates compete for one epoch. A good design makes that
//! rare, with random timeouts or a pre-vote, so other storms hardly ever test it. Here two *rivals* are
//! paused until their timeouts have expired. They resume together, just as the three *voters* restart.

use core_types::{Millis, Rng};
use design::Id;

use super::{Nothing, OneLeaderWorld};
use crate::disruption::sort_by_time;
use crate::targeted::fault;
use crate::{Disruption, Members, Timed, World};

/// The length of one contest.
pub(super) const CONTEST: Millis = Millis(3900);
/// How long the rivals are paused. It covers the election timeout of a lean design.
const TIMEOUT: Millis = Millis(1500);
/// How long an election of two round trips takes without faults.
const ELECTION: Millis = Millis(25);
/// Longer than any message takes without faults.
const ONE_WAY: Millis = Millis(6);
/// The time for three members to replace a leader, even after a split vote.
const FAILOVER: Millis = Millis(3000);
/// The time for a restarted member to hear from the leader.
const REJOIN: Millis = Millis(1000);
const TICK: Millis = Millis(1);

/// The faults of one contest, which begins at `start`.
pub(super) fn contest(start: Millis, rng: &mut Rng) -> Vec<Timed<Nothing>> {
    let mut contest = Contest::new(start, CONTEST, rng);
    let election = contest.line_up(start + TICK + TICK);
    if rng.chance(30) {
        contest.restart_voters(election, rng);
    } else {
        contest.rematch(election, rng);
    }
    contest.schedule
}

/// A whole storm, in which the loser's request for a vote arrives after the next election. A member that
/// grants it votes twice in the old epoch, because it remembers only its vote in the current one.
pub(super) fn late_request(rng: &mut Rng) -> Vec<Timed<Nothing>> {
    let start = TICK;
    let election = start + TICK + TICK + TIMEOUT;
    let decided = election + ELECTION;
    let arrival = decided + FAILOVER + REJOIN;

    let mut contest = Contest::new(start, arrival.since(start), rng);
    let ([winner, loser], voters) = (contest.rivals, contest.voters);
    contest.line_up(election.since(TIMEOUT));
    contest.split_votes(election);
    contest.hold(loser, &[winner], election, ELECTION, arrival);

    // The voters replace the winner while it is down, so it enters the next epoch without having voted in it.
    contest.crash(winner, decided, FAILOVER);

    // The loser must remain a candidate, so it is paused, and hears nothing of the next epoch.
    let paused = arrival.since(decided) + ONE_WAY;
    contest.pause(loser, decided, paused);
    for voter in voters {
        contest.cut(voter, &[loser], decided, paused);
    }
    // A paused member handles its events in the order in which they were postponed, so its expired alarm
    // would end the candidacy first. Extending the pause postpones that alarm again, behind the reply.
    contest.pause(loser, arrival, ONE_WAY + TICK);

    sort_by_time(&mut contest.schedule);
    contest.schedule
}

struct Contest {
    rivals: [Id; 2],
    voters: [Id; 3],
    schedule: Vec<Timed<Nothing>>,
}

impl Contest {
    /// Chooses the rivals. They restart, so that neither is still a leader, and cannot hear of each other's
    /// victory while the contest `lasts`.
    fn new(start: Millis, lasts: Millis, rng: &mut Rng) -> Contest {
        let mut members: [Id; OneLeaderWorld::MEMBERS] = std::array::from_fn(|member| member);
        members.sort_by_cached_key(|_| rng.next_u64());
        let [first, second, voters @ ..] = members;
        let mut contest = Contest { rivals: [first, second], voters, schedule: Vec::new() };
        contest.crash(first, start, TICK);
        contest.crash(second, start, TICK);
        contest.cut(first, &[second], start, lasts);
        contest.cut(second, &[first], start, lasts);
        contest
    }

    /// Makes both rivals time out at once, while no voter does. Returns that moment.
    fn line_up(&mut self, at: Millis) -> Millis {
        for member in self.rivals {
            self.pause(member, at, TIMEOUT);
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

        self.hold(old_voter, &[loser], election, ELECTION, rematch + ELECTION);
    }

    /// The first rival wins with two voters. The second gets the third voter, and so lacks one vote.
    fn split_votes(&mut self, election: Millis) {
        let ([winner, loser], [winners_voters @ .., losers_voter]) = (self.rivals, self.voters);
        self.cut(winner, &[losers_voter], election, ELECTION);
        self.cut(loser, &winners_voters, election, ELECTION);
        // The loser's first message does arrive, just after the winner's: too late for a vote, but in time
        // for a pre-vote.
        self.hold(loser, &winners_voters, election, TICK, election + ONE_WAY);
    }

    fn pause(&mut self, member: Id, at: Millis, lasts: Millis) {
        self.schedule.push(fault(at, Disruption::Pause { member, lasts }));
    }

    /// Delivers a copy of the messages from one member to some others at the time `until`, even across a cut.
    fn hold(&mut self, from: Id, to: &[Id], at: Millis, lasts: Millis, until: Millis) {
        let (from, to) = (Members::one(from), to.iter().copied().collect());
        self.schedule.push(fault(at, Disruption::Hold { from, to, lasts, until }));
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

//! Storms in which two rivals compete for one voter, which receives their messages one step at a time.
//!
//! The group is split into two equal sides and the voter, so each side has a majority only with the voter.
//! One member of each side times out at the same moment. All messages to the voter are held back, and
//! released in a chosen order, between its restarts and timeouts. That reaches rare branches of its code,
//! such as a vote in an epoch that it already knows, which the search would need too many faults to reach.
//!
//! A contest never reads a message. It tells them apart by when they are sent, so it works for any design.

use core_types::{Millis, Rng};
use design::Id;

use crate::disruption::sort_by_time;
use crate::targeted::{fault, isolate, time_out};
use crate::{Act, Disruption, Members, Timed, World};

const TICK: Millis = Millis(1);
/// Longer than any message takes without faults.
const ONE_WAY: Millis = Millis(6);
/// The length of a step: a message, and the reply to it.
const ROUND_TRIP: Millis = Millis(2 * ONE_WAY.0);
/// The time for a winner to send its next heartbeat.
const HEARTBEAT: Millis = Millis(300);
/// The effects after which the voter may crash. A call that answers a request has few.
const EFFECTS_BEFORE_CRASH: [usize; 5] = [1, 1, 2, 2, 3];

/// What happens to the voter in one step.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Step {
    /// It gets the first rival's request.
    FirstRequest,
    /// It gets the second rival's request.
    SecondRequest,
    /// It has timed out too, and gets the replies of the rivals, who had already begun their elections.
    Refusals,
    /// It gets what the first rival has sent on winning.
    Victory,
    /// It crashes, and restarts at once.
    Restart,
    /// It crashes in the next step, after this many effects.
    Interrupt(usize),
    /// It hears from nobody for this time.
    Silence(Millis),
}

/// An election before the contest. Without one, all members are in the same epoch, and none leads.
#[derive(Clone, Copy)]
enum Prelude {
    Nothing,
    VoterWins,
    VoterIsAbsent,
}

/// The plan of a contest.
pub(crate) struct Contest {
    prelude: Prelude,
    /// Whether the rivals' first round trip succeeds, as a pre-vote needs. The steps then concern the second.
    has_pre_vote: bool,
    steps: Vec<Step>,
}

impl Contest {
    /// The percentage of contests among a task's small storms. It is high because a contest is run once,
    /// while the search derives dozens of storms from each of the others.
    pub(crate) const SHARE: u64 = 92;

    /// A random contest, which fits into three phases of the search and a second.
    pub(crate) fn random<W: World>(rng: &mut Rng) -> Contest {
        let prelude = match rng.below(5) {
            0 => Prelude::VoterWins,
            1 => Prelude::VoterIsAbsent,
            _ => Prelude::Nothing,
        };

        let mut steps = Vec::new();
        let is_refused_first = rng.chance(50);
        if is_refused_first {
            steps.push(Step::Refusals);
        }
        let interrupt = Step::Interrupt(*rng.pick(&EFFECTS_BEFORE_CRASH).unwrap_or(&1));
        let is_first_interrupted = rng.chance(40);
        if is_first_interrupted {
            steps.push(interrupt);
        }
        steps.push(Step::FirstRequest);

        // Each of these could make the voter forget its first answer.
        let chances = [
            (Step::Restart, 55),
            (Step::Silence(W::SEARCH.phase), 30),
            (Step::Victory, 25),
            (Step::Refusals, if is_refused_first { 0 } else { 30 }),
        ];
        let first_optional = steps.len();
        for (step, percent) in chances {
            if rng.chance(percent) {
                steps.insert(rng.between(first_optional as u64, steps.len() as u64) as usize, step);
            }
        }

        // If the second rival supersedes the first, the second answer is the one that must not be forgotten.
        match rng.below(3) {
            0 if !is_first_interrupted => steps.extend([interrupt, Step::SecondRequest]),
            1 => steps.extend([Step::SecondRequest, Step::Restart]),
            _ => steps.push(Step::SecondRequest),
        }
        Contest { prelude, has_pre_vote: rng.chance(50), steps }
    }

    /// A contest that fills a long storm, in which the voter hears nothing between the two requests. It finds
    /// a vote that expires, or that drops out of a bounded history.
    pub(crate) fn long<W: World>(has_pre_vote: bool) -> Contest {
        let silence = W::LONG_STORM - W::SEARCH.phase * 2;
        let steps = vec![Step::FirstRequest, Step::Silence(silence), Step::SecondRequest];
        Contest { prelude: Prelude::Nothing, has_pre_vote, steps }
    }

    /// The contest as a small storm, which [stops](Act::Stop) once the group has settled again.
    pub(crate) fn short_schedule<W: World, R>(&self, requests: Vec<R>, rng: &mut Rng) -> Vec<Timed<R>> {
        let mut schedule = self.schedule::<W, R>(requests, rng);
        let last = schedule.last().map_or(Millis::ZERO, |timed| timed.at);
        schedule.push(Timed { at: last + ROUND_TRIP * 2, act: Act::Stop });
        schedule
    }

    /// The faults of the contest, with random roles. Afterwards the rivals get up to six `requests` in turn.
    pub(crate) fn schedule<W: World, R>(&self, requests: Vec<R>, rng: &mut Rng) -> Vec<Timed<R>> {
        let mut timeline = Timeline::new(W::MEMBERS, W::SEARCH.phase, rng);
        timeline.play_prelude(self.prelude);
        timeline.begin_elections(self.has_pre_vote, self.steps.contains(&Step::Refusals));
        for step in &self.steps {
            timeline.play_step(*step);
        }
        timeline.resume_second_rival();
        timeline.send_requests(requests, rng);
        sort_by_time(&mut timeline.schedule);
        timeline.schedule
    }
}

/// The schedule of a contest, while it is being written.
struct Timeline<R> {
    members: usize,
    /// A time after which every lean design has begun an election.
    timeout: Millis,
    voter: Id,
    /// The two sides. Each begins with its rival, whose supporters follow.
    sides: [Vec<Id>; 2],
    now: Millis,
    /// When the rivals timed out.
    timed_out_at: Millis,
    /// When they sent the requests that compete.
    requested_at: Millis,
    /// When the voter got the first and the second request.
    asked_at: [Millis; 2],
    schedule: Vec<Timed<R>>,
}

impl<R> Timeline<R> {
    fn new(members: usize, timeout: Millis, rng: &mut Rng) -> Self {
        let voter = rng.below(members as u64) as Id;
        let mut first_side = Vec::new();
        for member in (0..members).filter(|member| *member != voter) {
            first_side.insert(rng.between(0, first_side.len() as u64) as usize, member);
        }
        let second_side = first_side.split_off(members / 2);
        Timeline {
            members,
            timeout,
            voter,
            sides: [first_side, second_side],
            now: Millis::ZERO,
            timed_out_at: Millis::ZERO,
            requested_at: Millis::ZERO,
            asked_at: [Millis::ZERO; 2],
            schedule: Vec::new(),
        }
    }

    fn rivals(&self) -> [Id; 2] {
        [self.sides[0][0], self.sides[1][0]]
    }

    /// Leaves the voter as an outdated leader, or an epoch behind, so that the rivals refuse its messages.
    fn play_prelude(&mut self, prelude: Prelude) {
        let winner = match prelude {
            Prelude::Nothing => return,
            Prelude::VoterWins => self.voter,
            Prelude::VoterIsAbsent => self.sides[0][self.sides[0].len() - 1],
        };
        self.line_up(Members::one(winner));
        if winner != self.voter {
            self.schedule.push(isolate(self.voter, self.now, HEARTBEAT));
        }
        self.now += HEARTBEAT;
    }

    /// Makes these members time out at once, while all others restart.
    fn line_up(&mut self, candidates: Members) {
        // A message that is still in transit would restart a candidate's timeout.
        let lasts = ONE_WAY + self.timeout;
        self.add(self.now, Disruption::Cut { from: Members::ALL, to: Members::ALL, both: true, lasts });
        self.schedule.extend(time_out(candidates, 0..self.members, self.now + ONE_WAY, self.timeout));
        self.now += lasts;
    }

    /// Both rivals get the support of their sides, so that each lacks only the voter.
    fn begin_elections(&mut self, has_pre_vote: bool, voter_times_out: bool) {
        let (voter, rivals) = (Members::one(self.voter), Members::from_iter(self.rivals()));
        self.line_up(if voter_times_out { rivals.with(self.voter) } else { rivals });
        self.timed_out_at = self.now;

        if has_pre_vote {
            // The replies arrive together, so that the rivals begin their next round at a known time.
            self.hold(rivals, voter, self.now, self.now + ONE_WAY);
            self.hold(voter, rivals, self.now + ONE_WAY, self.now + ROUND_TRIP);
            self.now += ROUND_TRIP;
        }
        self.requested_at = self.now;
        self.now += ROUND_TRIP;

        if voter_times_out {
            self.hold(voter, rivals, self.timed_out_at, self.now);
        }
        self.now += ONE_WAY;
    }

    fn play_step(&mut self, step: Step) {
        let (voter, [first, second]) = (Members::one(self.voter), self.rivals().map(Members::one));
        let now = self.now;
        match step {
            Step::FirstRequest => {
                self.asked_at[0] = now;
                self.hold(first, voter, self.requested_at, now);
                self.hold(voter, first, now, now + ONE_WAY);
            }
            Step::SecondRequest => {
                self.asked_at[1] = now;
                self.hold(second, voter, self.requested_at, now);
            }
            Step::Refusals => {
                let rivals = Members::from_iter(self.rivals());
                self.hold(rivals, voter, self.requested_at + ROUND_TRIP, now);
            }
            Step::Victory => self.hold(first, voter, self.asked_at[0] + ONE_WAY, now),
            Step::Restart => self.add(now, Disruption::Crash { member: self.voter, steps: 0, after: TICK }),
            Step::Interrupt(steps) => {
                let crash = Disruption::CrashInCall { member: self.voter, skip: 0, steps, after: TICK };
                return self.add(now, crash);
            }
            Step::Silence(lasts) => self.now += lasts,
        }
        self.now += ROUND_TRIP;
    }

    /// The second rival must still be a candidate when the voter's reply arrives. So it has been paused
    /// during the steps, and the supporters, who could have begun a later election, have been down.
    fn resume_second_rival(&mut self) {
        let ([_, second], now) = (self.rivals(), self.now);
        let since = self.requested_at + ROUND_TRIP + TICK;
        let lasts = now + TICK - since;
        self.add(since, Disruption::Pause { member: second, lasts });
        for side in self.sides.clone() {
            for &member in &side[1..] {
                self.add(since, Disruption::Crash { member, steps: 0, after: lasts });
            }
        }

        // A paused member handles its events in the order in which they were postponed, so its expired alarm
        // would come first. Extending the pause postpones that alarm again, behind the reply.
        self.hold(Members::one(self.voter), Members::one(second), self.asked_at[1], now);
        self.add(now, Disruption::Pause { member: second, lasts: TICK * 2 });
        self.now += ROUND_TRIP;
    }

    /// One rival after the other reaches the voter again, just as it gets a request. Then both get requests
    /// at once, also after a heartbeat, for which a winner may be waiting. The partition ends after these.
    fn send_requests(&mut self, requests: Vec<R>, rng: &mut Rng) {
        let mut rivals = self.rivals();
        rivals.rotate_left(rng.below(2) as usize);
        let delays = [Millis::ZERO, ROUND_TRIP, ROUND_TRIP * 3, ROUND_TRIP * 3, HEARTBEAT, HEARTBEAT];
        for (index, (request, delay)) in requests.into_iter().zip(delays).enumerate() {
            self.schedule.push(Timed { at: self.now + delay, act: Act::Request(rivals[index % 2], request) });
        }

        let (voter, end) = (Members::one(self.voter), self.now + HEARTBEAT + ROUND_TRIP);
        for (rival, delay) in rivals.into_iter().zip(delays) {
            self.cut(voter, Members::one(rival), self.now + delay);
        }
        let [first_side, second_side] = self.sides.clone().map(Members::from_iter);
        self.cut(first_side, second_side, end);
        let supporters: Members = self.sides.iter().flat_map(|side| &side[1..]).copied().collect();
        if supporters != Members::NONE {
            self.cut(voter, supporters, end);
        }
    }

    /// Loses the messages between two sides, from the rivals' timeout until the time `until`.
    fn cut(&mut self, from: Members, to: Members, until: Millis) {
        let lasts = until - self.timed_out_at;
        self.add(self.timed_out_at, Disruption::Cut { from, to, both: true, lasts });
    }

    /// The messages that are sent at this time cross the cut, and arrive at the time `until`.
    fn hold(&mut self, from: Members, to: Members, sent_at: Millis, until: Millis) {
        self.add(sent_at, Disruption::Hold { from, to, lasts: TICK, until });
    }

    fn add(&mut self, at: Millis, disruption: Disruption) {
        self.schedule.push(fault(at, disruption));
    }
}

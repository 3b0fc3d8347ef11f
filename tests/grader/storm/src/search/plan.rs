//! Turns a series of aimed faults into an ordinary schedule.

use std::ops::Range;

use core_types::{Millis, Rng};
use design::Id;

use super::aim::{Aim, Event, Links};
use super::history::{Batch, Gap, History, ROUND};
use super::{AIMED, CallKind, Small, Space};
use crate::disruption::sort_by_time;
use crate::runner::{AnyRequest, Storm};
use crate::targeted::fault;
use crate::{Act, Disruption, Members, Timed};

/// The smallest step of time.
const TICK: Millis = Millis(1);
/// A member that crashes right after a call is running again this long after that call.
const RESTARTED: Millis = Millis(3);
/// After the last phase, the time in which the members handle what has waited for them.
const AFTERMATH: Millis = Millis(50);
/// The most variants that [`Plan::with_exposed_crashes`] returns.
const EXPOSED_CRASHES: usize = 4;
/// The numbers of requests that may follow a fault at once.
const BURSTS: [usize; 4] = [0, 1, 3, 7];

/// A small storm with some aimed faults.
#[derive(Clone)]
pub(super) struct Plan {
    pub(super) space: Space,
    pub(super) faulty: Members,
    /// The number of aimed faults.
    pub(super) depth: usize,
    network: Network,
    /// The seed of the run. It stays the same when faults are added, so that the run begins as before.
    run_seed: u64,
    /// All actions but the network's current faults.
    schedule: Vec<Timed<AnyRequest>>,
    /// When the last aimed fault began.
    since: Millis,
    /// Whether a crash has prevented a save that follows a message or a report.
    has_lost_save: bool,
}

/// The current partitions and pauses, which last until another fault replaces them.
#[derive(Clone)]
struct Network {
    /// The faults, with their start times. Their durations are not known yet.
    faults: Vec<(Millis, Disruption)>,
    /// One side of the partition, or all members if there is none.
    side: Members,
}

/// A member's place in the network.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Position {
    Connected,
    /// The members that it cannot reach are paused.
    Ahead,
    InMajority,
    InMinority,
}

/// When a call happens, in relation to the last aimed fault.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Stage {
    /// Within a phase, while the group reacts to that fault.
    Reaction,
    /// In the rest of the storm, when the network has healed.
    Later,
    /// No fault may begin any more, but a held message can still arrive.
    AfterStorm,
}

impl Network {
    const WHOLE: Network = Network { faults: Vec::new(), side: Members::ALL };

    /// The faults, if they end at this time.
    fn until(&self, end: Millis) -> impl Iterator<Item = Timed<AnyRequest>> {
        self.faults.iter().map(move |(at, disruption)| fault(*at, disruption.lasting(end.since(*at))))
    }
}

impl Plan {
    /// A small storm. Unless it has faults of its own, it often begins with a bare majority.
    pub(super) fn new(space: Space, rng: &mut Rng) -> Plan {
        let Small { schedule, faulty } = (space.small)(rng);
        let is_calm = schedule.iter().all(|timed| matches!(timed.act, Act::Request(..)));
        let (run_seed, network) = (rng.between(AIMED.start, AIMED.end - 1), Network::WHOLE);
        let mut plan = Plan {
            space,
            faulty,
            depth: 0,
            network,
            run_seed,
            schedule,
            since: Millis::ZERO,
            has_lost_save: false,
        };
        if space.limits.has_majorities && is_calm && rng.chance(60) {
            let member = rng.below(space.members as u64) as Id;
            plan.relink(Links::OtherSideOnly, member, &[], rng);
        }
        plan
    }

    /// Whether the task has planned this storm to its end, so that no fault may be added.
    pub(super) fn stops_by_itself(&self) -> bool {
        self.schedule.iter().any(|timed| matches!(timed.act, Act::Stop))
    }

    pub(super) fn position(&self, member: Id, stage: Stage) -> Position {
        let (Network { faults, side }, members) = (&self.network, self.space.members);
        let own = if side.has(member) { *side } else { side.others() };
        match () {
            () if faults.is_empty() || stage != Stage::Reaction => Position::Connected,
            () if faults.iter().any(|(_, fault)| matches!(fault, Disruption::Pause { .. })) => {
                Position::Ahead
            }
            () if own.among(members).count() > members / 2 => Position::InMajority,
            () => Position::InMinority,
        }
    }

    /// When the network heals, unless another fault follows.
    fn phase_end(&self) -> Millis {
        self.since + self.space.limits.phase
    }

    /// The period of the calls at which the next fault can be aimed in this stage.
    pub(super) fn window(&self, stage: Stage) -> Range<Millis> {
        let Space { end, limits, .. } = self.space;
        let next = if self.depth == 0 { Millis::ZERO } else { self.since + TICK };
        // A member that crashes must be running again when the storm ends.
        let last = end.since(RESTARTED);
        match stage {
            Stage::Reaction => next..self.phase_end().min(last),
            Stage::Later => self.phase_end()..last,
            Stage::AfterStorm if limits.max_delay > end && self.since < end => end..end + limits.max_delay,
            Stage::AfterStorm => end..end,
        }
    }

    /// When a message must have been sent, so that it can be held back until just after the time `at`.
    pub(super) fn holdable(&self, at: Millis) -> Range<Millis> {
        (at + TICK).since(self.space.limits.max_delay)..at.min(self.space.end)
    }

    pub(super) fn storm(&self, seed: u64, is_complete: bool) -> Storm {
        let end = self.phase_end();
        let mut schedule = self.schedule.clone();
        schedule.extend(self.network.until(end));
        if !is_complete && self.since < self.space.end {
            // A member that has forgotten its promise may do harm only when both sides meet again.
            let aftermath =
                if self.has_lost_save { Millis(self.space.limits.phase.0 / 2) } else { AFTERMATH };
            schedule.push(Timed { at: end + aftermath, act: Act::Stop });
        }
        sort_by_time(&mut schedule);
        Storm { seed, run_seed: self.run_seed, schedule }
    }

    /// Whether the task allows this change of links at this step, and whether it would change anything.
    pub(super) fn allows(&self, links: Links, history: &History, step: usize) -> bool {
        let (at, member) = (history.time(step), history.member(step));
        match links {
            Links::Unchanged => true,
            // A change of links lasts for a phase, which must end within the storm.
            _ if at + self.space.limits.phase > self.space.end => false,
            Links::Healed => !self.network.faults.is_empty() && at < self.phase_end(),
            _ if !self.faulty.has(member) => false,
            Links::Muted | Links::OneCut => !history.peers(step).is_empty(),
            Links::RepliesLost => history.begins_round(step),
            Links::SoleCandidate => self.space.limits.has_majorities && history.begins_round(step),
            Links::Alone => self.network.side != Members::one(member),
            // In a group of three, the pair would be a majority.
            Links::InPair => self.space.members > 3,
            Links::OtherSide | Links::OtherSideOnly => self.space.limits.has_majorities,
        }
    }

    /// This plan with one more fault, at a step of its run. Returns `None` if the fault needs a request that
    /// the schedule lacks, or that the task forbids.
    pub(super) fn with(&self, aim: Aim, history: &History, step: usize, rng: &mut Rng) -> Option<Plan> {
        let (at, member) = (history.time(step), history.member(step));
        let mut plan = Plan { depth: self.depth + 1, since: at, ..self.clone() };
        if at >= self.phase_end() {
            // The network had healed before this step, and the run must reach it in the same way.
            plan.schedule.extend(self.network.until(self.phase_end()));
            plan.network = Network::WHOLE;
        }
        let crash = |at, member| fault(at + TICK, Disruption::Crash { member, steps: 0, after: TICK });
        let hold = |Batch { from, to, first, last }| {
            fault(first, Disruption::Hold { from, to, lasts: last.since(first) + TICK, until: at + TICK })
        };
        match aim.event {
            Event::Nothing => {}
            // The call may handle a request of the same millisecond, so the crash must be armed before that.
            Event::CrashIn(gap) => {
                plan.schedule.insert(0, fault(at, crash_in(history, step, gap)));
                plan.has_lost_save |= gap.is_exposed;
            }
            Event::CrashAfter => plan.schedule.push(crash(at, member)),
            Event::PowerFailure => {
                plan.schedule.extend(self.faulty.among(self.space.members).map(|member| crash(at, member)));
            }
            Event::Late(old) => {
                plan.schedule.push(hold(history.batch(step, old, self.space.limits.max_delay, rng)?));
            }
            Event::Backlog(shape) => {
                plan.schedule.push(hold(history.backlog(step, shape, self.holdable(at), rng)?));
            }
            Event::NextRequest | Event::NextRequestAndCrash => {
                let (index, _) =
                    plan.requests().filter(|(_, time)| *time > at).min_by_key(|(_, time)| *time)?;
                let next = plan.schedule.remove(index);
                plan.add_request(member, next.request()?)?;
                if matches!(aim.event, Event::NextRequestAndCrash) {
                    plan.schedule.push(crash(at + TICK, member));
                }
            }
            Event::LastRequest => {
                let (index, _) =
                    plan.requests().filter(|(_, time)| *time <= at).max_by_key(|(_, time)| *time)?;
                let last = plan.schedule[index].clone();
                plan.add_request(member, last.request()?)?;
            }
        }
        plan.relink(aim.links, member, &history.peers(step), rng);
        let delay = if matches!(aim.event, Event::NextRequestAndCrash) { TICK } else { Millis::ZERO };
        plan.advance_requests(at + delay + RESTARTED, rng);
        Some(plan)
    }

    /// The index and the time of each scheduled request.
    fn requests(&self) -> impl Iterator<Item = (usize, Millis)> {
        let actions = self.schedule.iter().enumerate();
        actions.filter(|(_, timed)| timed.request().is_some()).map(|(index, timed)| (index, timed.at))
    }

    /// Sends a request to a member right after the last fault. Returns `None` if the task forbids that.
    fn add_request(&mut self, member: Id, request: &AnyRequest) -> Option<()> {
        self.schedule.push(Timed { at: self.since + TICK, act: Act::Request(member, request.clone()) });
        sort_by_time(&mut self.schedule);
        (self.space.permits)(&self.schedule).then_some(())
    }

    /// This plan with a crash before a late save, for a few calls that have one. The rarest sites come
    /// first. A send before its save may do harm in only one call of a site, and the search picks at random.
    pub(super) fn with_exposed_crashes(&self, history: &History, rng: &mut Rng) -> Vec<Plan> {
        let mut sites = history.sites(Millis::ZERO..self.window(Stage::Later).end);
        sites.sort_by_key(|site| site.steps.len());
        let steps = sites.iter().flat_map(|site| &site.steps).copied();
        steps
            .filter(|step| self.faulty.has(history.member(*step)))
            .filter_map(|step| {
                let gap = history.gaps(step).into_iter().rfind(|gap| gap.is_exposed)?;
                self.with(Aim { event: Event::CrashIn(gap), links: Links::Unchanged }, history, step, rng)
            })
            .take(EXPOSED_CRASHES)
            .collect()
    }

    /// This plan with a member paused for a phase, right after it has begun a decisive round. The replies are
    /// stale when it reads them. Returns `None` if the run has no such round.
    pub(super) fn with_pause(&self, history: &History, rng: &mut Rng) -> Option<Plan> {
        let Space { end, limits, .. } = self.space;
        let period = self.since + TICK..self.phase_end().min(end.since(limits.phase));
        let step = *rng.pick(&history.decisive_rounds(period, self.faulty))?;
        let mut plan = Plan { depth: self.depth + 1, since: history.time(step), ..self.clone() };
        let pause = Disruption::Pause { member: history.member(step), lasts: self.space.limits.phase };
        plan.schedule.push(fault(plan.since + TICK, pause));
        Some(plan)
    }

    /// Changes the links of a member that is being called, and that deals with `peers` in this call.
    fn relink(&mut self, links: Links, member: Id, peers: &[Id], rng: &mut Rng) {
        let (members, one) = (self.space.members, Members::one(member));
        let cut = |from, to, both| Disruption::Cut { from, to, both, lasts: Millis::ZERO };
        let side = match links {
            Links::Unchanged => return,
            Links::RepliesLost => {
                let replies = cut(Members::ALL, one, false).lasting(ROUND);
                return self.schedule.push(fault(self.since + TICK, replies));
            }
            Links::SoleCandidate => {
                self.relink(Links::Healed, member, peers, rng);
                self.relink(Links::RepliesLost, member, peers, rng);
                return self.network.faults.push((self.since + TICK, cut(one.others(), one.others(), true)));
            }
            Links::OneCut => {
                let link = rng.pick(peers).map(|peer| (self.since, cut(one, Members::one(*peer), true)));
                return self.network.faults.extend(link);
            }
            Links::Healed => Members::ALL,
            Links::Alone | Links::Muted => one,
            Links::InPair => one.grown(2, self.faulty, members, rng),
            Links::OtherSide | Links::OtherSideOnly => {
                let before = self.network.side;
                let unreached = if before.has(member) { before.others() } else { before };
                let majority = members / 2 + 1;
                one.grown(majority, unreached, members, rng).grown(majority, Members::ALL, members, rng)
            }
        };
        // Usually the messages of this call still reach the old side.
        let is_muted = links == Links::Muted;
        let at = if is_muted { self.since } else { self.since + TICK };
        self.schedule.extend(self.network.until(at));
        self.network = Network { side, ..Network::WHOLE };
        if side != Members::ALL {
            self.network.faults.push((at, cut(side, side.others(), !is_muted)));
        }
        if links == Links::OtherSideOnly {
            let pause = |member| (at, Disruption::Pause { member, lasts: Millis::ZERO });
            self.network.faults.extend(side.others().among(members).map(pause));
        }
    }

    /// Moves the next few requests to this time, because a forgotten promise often matters only briefly.
    fn advance_requests(&mut self, at: Millis, rng: &mut Rng) {
        let later = self.schedule.iter_mut().filter(|timed| timed.at > at);
        let requests = later.filter(|timed| matches!(timed.act, Act::Request(..)));
        requests.take(*rng.pick(&BURSTS).unwrap_or(&0)).for_each(|timed| timed.at = at);
    }
}

/// The crash that strikes in this gap of this step, if it is armed at the start of the step's millisecond.
fn crash_in(history: &History, step: usize, gap: Gap) -> Disruption {
    let (member, skip) = (history.member(step), history.earlier_calls_at_once(step));
    let is_start = matches!(history.kind(step), CallKind::StartWithoutDisk | CallKind::StartWithDisk);
    // A plain crash is easier to read in a learner's test. But an earlier call could trigger it, and before a
    // start it would be armed too late, or be cancelled by the crash that causes the start.
    if skip == 0 && !is_start {
        Disruption::Crash { member, steps: gap.effects, after: TICK }
    } else {
        Disruption::CrashInCall { member, skip, steps: gap.effects, after: TICK }
    }
}

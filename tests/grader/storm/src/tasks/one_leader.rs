//! Task 5: no epoch has two leaders, and a leader is elected in a new epoch soon after the network heals.

mod rivals;
mod stages;

use std::collections::BTreeMap;

use core_types::{Millis, Rng};
use design::one_leader::{Leader, OneLeader};
use design::{Id, Task};

use crate::cost::{Evidence, Measured, Span};
use crate::disruption::sort_by_time;
use crate::search::Contest;
use crate::targeted::{fault, harden, isolate};
use crate::{
    Context, Disruption, DisruptionMix, Figure, Judged, Limits, Lost, Members, Meter, Small, Stage, Timed,
    World,
};

/// This task has no requests.
type Nothing = <OneLeader as Task>::Request;

/// Five sentinels. After the storm, the leader is killed. After a targeted storm, its successor is killed
/// too.
#[derive(Default)]
pub struct OneLeaderWorld {
    /// For each epoch, the first reported leader, the member that reported it, and the report's number.
    leaders: BTreeMap<u64, (Id, Id, usize)>,
    /// The last report of each running member.
    views: [Option<Leader>; OneLeaderWorld::MEMBERS],
    /// Each running member's report with the greatest epoch since it started, and the report's number. A
    /// design need not save its epoch, so a crash clears this.
    newest: [Option<(Leader, usize)>; OneLeaderWorld::MEMBERS],
    /// Which members have reported a leader and then crashed, and have not reported since.
    is_report_erased: [bool; OneLeaderWorld::MEMBERS],
    killed_at: Option<Millis>,
    /// When all agreed on the first leader's successor, that successor, and the report's number.
    replaced: Option<(Millis, Leader, usize)>,
    /// Whether the run ends as soon as all agree on a leader.
    is_last_election: bool,
    messages_before: u64,
    agreed: Option<(Millis, Leader)>,
    /// The number of the report that completed the agreement.
    agreed_by: usize,
}

const SETTLES: Millis = Millis(3000);
const NEW_LEADER: Millis = Millis(5000);
/// The time allowed to elect a third leader. It is long because all three remaining members may have to vote.
const THIRD_LEADER: Millis = Millis(15_000);

/// Wake-up tokens.
const FIRST_DEATH: u64 = 0;
const SECOND_DEATH: u64 = 1;

impl OneLeaderWorld {
    /// The leader that all running members agree on, if it is running too.
    fn agreed(&self, up: &[bool]) -> Option<Leader> {
        let mut views = self.views.iter().zip(up).filter(|(_, up)| **up).map(|(view, _)| *view);
        let first = views.next()??;
        (up.get(first.id) == Some(&true) && views.all(|view| view == Some(first))).then_some(first)
    }

    fn update_agreement(&mut self, context: &Context<Nothing>) {
        match (self.agreed(&context.up), self.agreed) {
            (Some(leader), Some((_, before))) if leader == before => {}
            (leader, _) => {
                self.agreed = leader.map(|leader| (context.now, leader));
                self.agreed_by = context.reports;
            }
        }
        if !self.is_last_election {
            self.replaced = self.agreed.map(|(at, leader)| (at, leader, self.agreed_by));
        }
    }

    /// Checks that the members have agreed on the leader of the greatest epoch that they know. This is a rule
    /// of liveness: a member may follow an earlier leader for a while, as long as that ends by the deadline.
    fn check_epoch(&self, agreed: Leader) -> Result<(), Lost> {
        for (member, newest) in self.newest.iter().enumerate() {
            if let Some((Leader { epoch, id }, report)) = *newest
                && epoch > agreed.epoch
            {
                let seen = format!(
                    "all say that node {} leads in epoch {}\n\
                     but node {member} said earlier that node {id} leads in epoch {epoch}",
                    agreed.id, agreed.epoch
                );
                let rule = "The members soon settle on the leader of the greatest epoch.";
                return Err(Lost::live(rule, seen).about([member]).with_report(report));
            }
        }
        Ok(())
    }
}

impl Judged for OneLeader {
    type World = OneLeaderWorld;
}

impl World for OneLeaderWorld {
    type Task = OneLeader;

    const MEMBERS: usize = 5;
    const STORM: Millis = Millis(8000);
    const CALM: Millis = Millis(SETTLES.0 + NEW_LEADER.0);
    const TARGETED_CALM: Millis = Millis(Self::CALM.0 + THIRD_LEADER.0);
    const LONG_RUNS: u64 = 6;
    const LONG_STORM: Millis = Millis(300_000);
    const FIGURES: &'static [Figure] = &[
        Figure { name: "time to a new leader", unit: "ms", most: 1500, reference: 619 },
        Figure { name: "messages per second, without faults", unit: "", most: 60, reference: 21 },
    ];
    const STAGES: &'static [Stage<Self>] = stages::STAGES;
    const SEARCH: Limits = Limits {
        phase: Millis(2000),
        // A held message can also arrive in the election that follows the leader's death.
        max_delay: Millis(Self::STORM.0 + Self::CALM.0),
        has_majorities: true,
        complete: 2,
        paused: 12,
        effort: 108,
    };

    fn schedule(rng: &mut Rng) -> Vec<Timed<Nothing>> {
        let mix = DisruptionMix { crashes: 12, pauses: 2, cuts: 4, slow: 5, doubles: 4 };
        mix.draw(Self::MEMBERS, Self::STORM, rng)
    }

    fn targeted(rng: &mut Rng) -> Vec<Timed<Nothing>> {
        if rng.chance(30) {
            return harden(Self::schedule(rng), 0..Self::MEMBERS, Self::STORM, rng);
        }
        let percentile = rng.below(100);
        if percentile >= 85 {
            return rivals::late_request(rng);
        }
        if percentile < 50 {
            let mut storm = rivals::contest(Millis(1), rng);
            storm.extend(rivals::contest(Millis(1) + rivals::CONTEST, rng));
            sort_by_time(&mut storm);
            return storm;
        }
        // A minority often misses an election, and holds another one in the same epoch. Meanwhile the members
        // of the majority keep crashing.
        let first = rng.below(Self::MEMBERS as u64) as Id;
        let members = [0, 1, 2].map(|next| (first + next) % Self::MEMBERS);
        let (majority, lasts) = (Members::from_iter(members), Self::STORM);
        let mut storm = Vec::from(
            members.map(|member| fault(Millis::ZERO, Disruption::CrashRepeatedly { member, lasts })),
        );
        let by = Millis(rng.between(500, 1000));
        storm
            .push(fault(Millis::ZERO, Disruption::Slow { from: majority.others(), to: majority, by, lasts }));
        for at in (0..Self::STORM.0).step_by(1500) {
            let lasts = Millis(rng.between(700, 1200));
            storm.push(fault(
                Millis(at),
                Disruption::Cut { from: majority, to: majority.others(), both: false, lasts },
            ));
        }
        storm
    }

    /// No election can succeed, or one member is isolated, or it is down while the others keep losing their
    /// leader. The later storms have no leader to return to, or a long [`Contest`].
    fn long(number: u64, rng: &mut Rng) -> Vec<Timed<Nothing>> {
        let (at, lasts) = (Millis(2000), Self::LONG_STORM);
        let absent = rng.below(Self::MEMBERS as u64) as Id;
        let cut_all = Disruption::Cut { from: Members::ALL, to: Members::ALL, both: true, lasts };
        match number {
            0 => vec![fault(at, cut_all)],
            1 => vec![isolate(absent, at, lasts)],
            2 => {
                let crash = |member| match member == absent {
                    true => Disruption::Crash { member, steps: 0, after: lasts },
                    false => Disruption::CrashRepeatedly { member, lasts },
                };
                (0..Self::MEMBERS).map(|member| fault(at, crash(member))).collect()
            }
            // With a pre-vote, failed elections do not depose a leader, whose heartbeats would end them.
            3 => vec![fault(Millis::ZERO, cut_all)],
            _ => Contest::long::<Self>(number % 2 == 1).schedule::<Self, _>(Vec::new(), rng),
        }
    }

    /// Most are [contests](Contest), which are run only once. The others usually have no faults. Sometimes a
    /// majority restarts, and may elect the same leader again, while nobody hears the other two candidates.
    /// Or two [`rivals`] compete for an epoch.
    fn small(rng: &mut Rng) -> Small<Nothing> {
        if rng.chance(Contest::SHARE) {
            let schedule = Contest::random::<Self>(rng).short_schedule::<Self, _>(Vec::new(), rng);
            return Small { schedule, faulty: Members::ALL };
        }
        let mut schedule = Vec::new();
        if rng.chance(20) {
            let (at, lasts) = (Millis(1500), Millis(1500));
            let from = Members::NONE.grown(2, Members::ALL, Self::MEMBERS, rng);
            schedule.push(fault(at, Disruption::Cut { from, to: Members::ALL, both: false, lasts }));
            let restart = |member| fault(at, Disruption::Crash { member, steps: 0, after: Millis(1) });
            schedule.extend(from.others().among(Self::MEMBERS).map(restart));
        } else if rng.chance(25) {
            schedule = rivals::contest(Millis(1), rng);
        }
        Small { schedule, faulty: Members::ALL }
    }

    fn reported(&mut self, by: Id, leader: Leader, context: &mut Context<Nothing>) -> Result<(), Lost> {
        let Leader { epoch, id } = leader;
        let (first, witness, report) = *self.leaders.entry(epoch).or_insert((id, by, context.reports));
        if first != id {
            let seen = format!(
                "epoch {epoch}: node {witness} said that node {first} leads, node {by} says node {id}"
            );
            return Err(Lost::safe("Never two leaders in one epoch.", seen).with_report(report));
        }
        self.views[by] = Some(leader);
        self.is_report_erased[by] = false;
        if self.newest[by].is_none_or(|(newest, _)| newest.epoch < epoch) {
            self.newest[by] = Some((leader, context.reports));
        }
        self.update_agreement(context);
        if self.is_last_election && self.agreed.is_some() {
            context.finish();
        }
        Ok(())
    }

    fn crashed(&mut self, member: Id, context: &mut Context<Nothing>) {
        self.is_report_erased[member] |= self.views[member].is_some();
        self.views[member] = None;
        self.newest[member] = None;
        self.update_agreement(context);
    }

    fn is_settled(&self) -> bool {
        self.agreed.is_some()
    }

    fn calm(&mut self, context: &mut Context<Nothing>) {
        self.messages_before = context.meter.messages;
        context.wake(SETTLES, FIRST_DEATH);
    }

    fn woken(&mut self, token: u64, context: &mut Context<Nothing>) -> Result<(), Lost> {
        if token == SECOND_DEATH {
            if context.is_aimed && self.agreed.is_none() {
                // There are so many aimed storms that random timeouts will cause repeated split votes in one
                // of them. So this election gets the time of the next one, and is the last.
                self.is_last_election = true;
                return Ok(());
            }
            let Some((_, leader)) = self.agreed else { return self.end(context) };
            self.check_epoch(leader)?;
            self.is_last_election = true;
            context.note("now the new leader crashes permanently, too");
            context.kill(leader.id);
            return Ok(());
        }
        let Some((_, leader)) = self.agreed else {
            return Err(Lost::live(
                "Once the faults have stopped, all members soon agree on a leader.",
                self.seen(context),
            ));
        };
        self.check_epoch(leader)?;
        self.messages_before = context.meter.messages - self.messages_before;
        self.killed_at = Some(context.now);
        context.note("now the leader crashes permanently");
        context.kill(leader.id);
        if context.is_targeted {
            context.wake(NEW_LEADER, SECOND_DEATH);
        }
        Ok(())
    }

    fn end(&self, context: &Context<Nothing>) -> Result<(), Lost> {
        match self.agreed {
            Some((_, leader)) => self.check_epoch(leader),
            None => Err(Lost::live(
                "When a leader has died, the others soon agree on a new one.",
                self.seen(context),
            )),
        }
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        let took = self.replaced.zip(self.killed_at).map_or(0, |((at, ..), killed)| at.since(killed).0);
        vec![took, self.messages_before * 1000 / SETTLES.0]
    }

    fn evidence(&self, figure: usize) -> Evidence {
        let killed = self.killed_at.unwrap_or_default();
        match self.replaced {
            Some((at, Leader { id, .. }, report)) if figure == 0 => {
                Measured::Waits(vec![Span::new(killed, at).ended_by(report)])
                    .with(format!("the leader died at {killed}; all agreed on node {id} at {at}"))
            }
            _ => Measured::Messages(Span::new(killed.since(SETTLES), killed))
                .with(format!("messages are counted in the first {SETTLES} after the storm")),
        }
    }
}

impl OneLeaderWorld {
    /// Lists what each member says, for a verdict on a missed deadline.
    fn seen(&self, context: &Context<Nothing>) -> String {
        let views = self.views.iter().enumerate().map(|(member, view)| match view {
            _ if !context.up[member] => format!("node {member} is down"),
            None if self.is_report_erased[member] => {
                format!("node {member} reported a leader before it crashed, but none since")
            }
            None => format!("node {member} has reported no leader since it started"),
            Some(Leader { epoch, id }) => format!("node {member} says that node {id} leads in epoch {epoch}"),
        });
        let mut lines: Vec<String> = views.collect();
        // While there is no running leader to report, a missing report is not the cause.
        let has_leader = self.views.iter().flatten().any(|leader| context.up.get(leader.id) == Some(&true));
        if has_leader && (0..Self::MEMBERS).any(|member| context.up[member] && self.is_report_erased[member])
        {
            lines.push("a crash erases a report, so it must be repeated after the restart".into());
        }
        format!("{} after the end of the storm:\n{}", context.now.since(context.storm_end), lines.join("\n"))
    }
}

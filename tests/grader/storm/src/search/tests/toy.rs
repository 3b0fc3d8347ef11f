//! A toy task for the tests of the search. Members issue numbers, and must remember them after a crash.

use std::cell::Cell;

use core_types::{Millis, Rng};
use design::{Id, Io, Member, Task};
use serde::{Deserialize, Serialize};

use crate::{Act, Context, Evidence, Figure, Limits, Lost, Members, Meter, Small, Timed, World};

const SENDER: Id = 0;
const RECEIVER: Id = 1;
/// Messages take 1 to 5 ms, so several of these arrive in each millisecond.
const BURST: u64 = 30;
/// How long the receiver is vulnerable to a stale message after it has saved.
const BRIEFLY: Millis = Millis(2);

/// The first six bugs report a number before they save it, each in one kind of call.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Bug {
    FirstStart,
    Restart,
    LastOfBurst,
    Alarm,
    RareRequest,
    WorldRequest,
    /// Only the last of a call's many numbers is reported before it is saved.
    EndOfLongCall,
    /// A crash between two reports is fatal.
    Series,
    RequestAtReceiver,
    RepeatedRequest,
    StaleMessage,
}

thread_local! {
    pub(super) static BUG: Cell<Option<Bug>> = const { Cell::new(None) };
}

fn has(bug: Bug) -> bool {
    BUG.get() == Some(bug)
}

pub(super) struct Toy;

impl Task for Toy {
    type Request = Request;
    type Report = Report;
}

#[derive(Clone, Debug)]
pub(super) enum Request {
    /// Only the sender may get this request.
    Common,
    /// The schedule has one of these, for the sender.
    Rare,
    /// The world answers [`Report::Redirect`] with this, in the same millisecond.
    Redirected,
    /// The world sends this to the receiver after the storm.
    Probe,
}

#[derive(Clone, Debug)]
pub(super) enum Report {
    Issued(u64),
    Loaded(u64),
    Redirect,
    /// A member must not crash between these two.
    Begin,
    Commit,
    /// The member has met the situation that its bug needs.
    Broken,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Message {
    Hello,
    Burst,
}

#[derive(Default)]
pub(super) struct Process {
    number: u64,
    bursts: u64,
    has_had_rare: bool,
    probed_at: Option<Millis>,
}

impl Process {
    fn issue(&mut self, bug: Bug, io: &mut Io<Self>) {
        self.number += 1;
        if has(bug) {
            io.report(Report::Issued(self.number));
            io.save(&self.number);
        } else {
            io.save(&self.number);
            io.report(Report::Issued(self.number));
        }
    }

    /// Has the same effects as a buggy [`Process::issue`], but is safe.
    fn imitate(&self, io: &mut Io<Self>) {
        io.report(Report::Issued(self.number));
        io.save(&self.number);
    }
}

impl Member for Process {
    type Task = Toy;
    type Message = Message;
    type Disk = u64;

    fn start(disk: Option<u64>, io: &mut Io<Self>) -> Self {
        let mut process = Process { number: disk.unwrap_or(0), ..Process::default() };
        io.report(Report::Loaded(process.number));
        process.issue(if disk.is_some() { Bug::Restart } else { Bug::FirstStart }, io);
        if io.me() == SENDER && disk.is_none() {
            io.send(RECEIVER, Message::Hello);
        }
        io.alarm(Millis(900));
        process
    }

    fn request(&mut self, request: Request, io: &mut Io<Self>) {
        match request {
            Request::Common if io.me() != SENDER => io.report(Report::Broken),
            Request::Common => self.imitate(io),
            Request::Rare => {
                if has(Bug::RequestAtReceiver) && io.me() == RECEIVER
                    || has(Bug::RepeatedRequest) && self.has_had_rare
                {
                    io.report(Report::Broken);
                }
                self.has_had_rare = true;
                match BUG.get() {
                    Some(Bug::LastOfBurst) => (0..BURST).for_each(|_| io.send(RECEIVER, Message::Burst)),
                    Some(Bug::WorldRequest) => {
                        io.save(&self.number);
                        io.report(Report::Redirect);
                    }
                    Some(Bug::EndOfLongCall) => {
                        (0..10).for_each(|_| self.issue(Bug::RareRequest, io));
                        self.issue(Bug::EndOfLongCall, io);
                    }
                    Some(Bug::Series) => {
                        io.report(Report::Begin);
                        io.report(Report::Commit);
                    }
                    _ => self.issue(Bug::RareRequest, io),
                }
            }
            Request::Redirected => self.issue(Bug::WorldRequest, io),
            Request::Probe => {
                self.probed_at = Some(io.now());
                io.save(&self.number);
            }
        }
    }

    fn message(&mut self, _: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Hello => {
                let is_vulnerable = self.probed_at.is_some_and(|at| io.now().since(at) <= BRIEFLY);
                if has(Bug::StaleMessage) && is_vulnerable {
                    io.report(Report::Broken);
                }
            }
            Message::Burst => {
                self.bursts += 1;
                if self.bursts == BURST {
                    self.issue(Bug::LastOfBurst, io);
                } else {
                    io.save(&self.number);
                    io.report(Report::Issued(self.number));
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        self.issue(Bug::Alarm, io);
    }
}

#[derive(Default)]
pub(super) struct ToyWorld {
    issued: [u64; 2],
    has_begun: [bool; 2],
}

impl World for ToyWorld {
    type Task = Toy;

    const MEMBERS: usize = 2;
    const STORM: Millis = Millis(1000);
    const CALM: Millis = Millis(1000);
    const FIGURES: &'static [Figure] = &[];
    const SEARCH: Limits = Limits {
        phase: Millis(100),
        max_delay: Millis(2000),
        has_majorities: false,
        complete: 0,
        paused: 0,
        effort: 100,
    };

    fn forbids(member: Id, request: &Request, _: &[Timed<Request>]) -> Option<&'static str> {
        (matches!(request, Request::Common) && member != SENDER).then_some("only the sender gets `Common`")
    }

    fn schedule(_: &mut Rng) -> Vec<Timed<Request>> {
        let request = |at, request| Timed { at: Millis(at), act: Act::Request(SENDER, request) };
        let mut schedule: Vec<_> = (10..70).map(|at| request(at, Request::Common)).collect();
        schedule.push(request(80, Request::Rare));
        schedule
    }

    fn small(rng: &mut Rng) -> Small<Request> {
        Small { schedule: Self::schedule(rng), faulty: Members::ALL }
    }

    fn reported(&mut self, by: Id, report: Report, context: &mut Context<Request>) -> Result<(), Lost> {
        match report {
            Report::Issued(number) => self.issued[by] = number,
            Report::Loaded(number) if number >= self.issued[by] && !self.has_begun[by] => {}
            Report::Redirect => context.ask(by, Request::Redirected),
            Report::Begin => self.has_begun[by] = true,
            Report::Commit => self.has_begun[by] = false,
            Report::Loaded(_) | Report::Broken => return Err(Lost::safe("No bug shows.", "one did")),
        }
        Ok(())
    }

    fn calm(&mut self, context: &mut Context<Request>) {
        context.wake(Millis(500), 0);
    }

    fn woken(&mut self, _: u64, context: &mut Context<Request>) -> Result<(), Lost> {
        context.ask(RECEIVER, Request::Probe);
        Ok(())
    }

    fn figures(&self, _: &Meter) -> Vec<u64> {
        Vec::new()
    }

    fn evidence(&self, _: usize) -> Evidence {
        unreachable!("the toy task has no costs")
    }
}

//! Joins the master's and the replica's lines about one `PSYNC` into one synchronisation, with one row.

use std::collections::BTreeMap;

use super::messages::Kind;
use super::names::Names;
use super::timeline::Step;
use super::timestamp::duration;

/// The master and the replica log a request within this many milliseconds of each other.
const SAME_REQUEST: i64 = 2000;

/// A replica's request, and what became of it.
#[derive(Debug, Default)]
pub(super) struct Sync {
    /// Its first step.
    pub(super) step: usize,
    pub(super) replica: String,
    pub(super) master: Option<String>,
    /// The offset from which the replica has asked to continue.
    pub(super) offset: Option<u64>,
    pub(super) reply: Option<Reply>,
    /// The step that shows why it is a full synchronisation.
    pub(super) reason_step: Option<usize>,
    /// The step at which it has finished.
    pub(super) done: Option<usize>,
    /// The number of keys in the snapshot.
    pub(super) keys: Option<u64>,
    /// The snapshot's size, which only a transfer from a file announces.
    pub(super) bytes: Option<u64>,
    /// The step at which the master has begun the snapshot.
    snapshot: Option<usize>,
    /// Whether the master's log and the replica's have the request.
    is_asked: bool,
    is_requested: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reply {
    Partial,
    /// The replica has this many bytes that the master never got.
    Ahead(u64),
    NotInBacklog,
    OtherHistory,
    /// The replica has asked for a snapshot.
    NoHistory,
    /// A full synchronisation whose reason is in the master's log.
    Full,
}

impl Sync {
    pub(super) fn is_full(&self) -> bool {
        self.reply.is_some_and(|reply| reply != Reply::Partial)
    }

    pub(super) fn master(&self) -> &str {
        self.master.as_deref().unwrap_or("its master")
    }

    /// Why it is a full synchronisation.
    pub(super) fn reason(&self) -> Option<String> {
        match self.reply? {
            Reply::Ahead(bytes) => Some(format!("{bytes} bytes ahead")),
            Reply::NotInBacklog => Some("offset not in the backlog".into()),
            Reply::OtherHistory => Some("another replication ID".into()),
            Reply::NoHistory => Some("no position to continue from".into()),
            Reply::Partial | Reply::Full => None,
        }
    }

    fn row(&self) -> String {
        let (master, reason) = (self.master(), self.reason().map(|reason| format!(" ({reason})")));
        match (self.reply, self.offset) {
            (Some(Reply::Partial), _) => format!("continue{{s}} from {master} (partial resync)"),
            (Some(_), _) => format!("need{{s}} a full sync from {master}{}", reason.unwrap_or_default()),
            (None, Some(offset)) => {
                format!("ask{{s}} {master} to continue at offset {offset}; no reply is logged")
            }
            (None, None) => format!("ask{{s}} {master} for a synchronisation; no reply is logged"),
        }
    }
}

/// Finds the synchronisations, and gives the first step of each its row.
pub(super) fn find(steps: &mut [Step], names: &Names) -> Vec<Sync> {
    let mut syncs: Vec<Sync> = Vec::new();
    // The latest synchronisation of each replica, as it logs it and as a master does, and of each master.
    let (mut requested, mut asked, mut served) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    let mut second_channels = BTreeMap::new();
    for (index, step) in steps.iter().enumerate() {
        let (Some(kind), node) = (step.kind(), &step.subject) else { continue };
        let mut begin = |replica: &str, other_side: Option<usize>, is_taken: fn(&Sync) -> bool| {
            let is_same = |at: &usize| {
                !is_taken(&syncs[*at]) && step.time - steps[syncs[*at].step].time <= SAME_REQUEST
            };
            other_side.filter(is_same).unwrap_or_else(|| {
                syncs.push(Sync { step: index, replica: replica.to_owned(), ..Sync::default() });
                syncs.len() - 1
            })
        };
        match kind {
            Kind::Request => {
                let at = begin(node, asked.get(node).copied(), |sync| sync.is_requested);
                requested.insert(node.clone(), at);
                let sync = &mut syncs[at];
                (sync.is_requested, sync.offset) = (true, step.number(0));
                sync.master = sync.master.take().or(step.master.clone());
            }
            Kind::Asked => {
                let replica = names.of(&step.values[0]);
                let at = second_channels.remove(&replica);
                let at = at.unwrap_or_else(|| {
                    begin(&replica, requested.get(&replica).copied(), |sync| sync.is_asked)
                });
                (syncs[at].is_asked, syncs[at].master) = (true, Some(node.clone()));
                asked.insert(replica, at);
                served.insert(node, at);
            }
            Kind::SecondChannel => {
                second_channels.extend(served.get(node).map(|at| (syncs[*at].replica.clone(), *at)));
            }
            Kind::Diverged
            | Kind::NotInBacklog
            | Kind::OtherHistory
            | Kind::SnapshotWanted
            | Kind::Accepted => {
                // An excerpt may begin after the request.
                let is_recent = |at: &usize| {
                    kind == Kind::SnapshotWanted || step.time - steps[syncs[*at].step].time <= SAME_REQUEST
                };
                let known = served.get(node).copied().filter(is_recent);
                let at = known.unwrap_or_else(|| {
                    syncs.push(Sync {
                        step: index,
                        replica: "a replica".into(),
                        master: Some(node.clone()),
                        ..Sync::default()
                    });
                    syncs.len() - 1
                });
                served.insert(node, at);
                if syncs[at].reason_step.is_none() {
                    (syncs[at].reply, syncs[at].reason_step) = (Some(masters_reply(kind, step)), Some(index));
                }
            }
            Kind::Snapshot => served.get(node).into_iter().for_each(|at| syncs[*at].snapshot = Some(index)),
            Kind::Synced => {
                let sync = asked.get(&names.of(&step.values[0])).map(|at| &mut syncs[*at]);
                sync.into_iter().for_each(|sync| sync.done = sync.done.or(Some(index)));
            }
            Kind::FullSync
            | Kind::FullSyncDone
            | Kind::PartialSyncDone
            | Kind::KeysLoaded
            | Kind::SnapshotSize => {
                // An excerpt may lack the request, but a load at startup has none either.
                let at = match requested.get(node).copied() {
                    Some(at) => at,
                    None if kind == Kind::KeysLoaded => continue,
                    None => {
                        syncs.push(Sync {
                            step: index,
                            replica: node.clone(),
                            master: step.master.clone(),
                            ..Sync::default()
                        });
                        syncs.len() - 1
                    }
                };
                requested.insert(node.clone(), at);
                note_replicas_line(&mut syncs[at], kind, step, index);
                if matches!(kind, Kind::FullSyncDone | Kind::PartialSyncDone) {
                    requested.remove(node);
                }
            }
            Kind::Start => drop(requested.remove(node)),
            _ => {}
        }
    }
    for sync in &syncs {
        let start = steps[sync.step].time;
        (steps[sync.step].subject, steps[sync.step].row) = (sync.replica.clone(), sync.row());
        // A quick synchronisation needs only that row.
        if !sync.is_full() || sync.done.is_some_and(|done| steps[done].time - start < 1000) {
            continue;
        }
        if let Some(snapshot) = sync.snapshot {
            steps[snapshot].row = "begin{s} a snapshot".into();
        }
        if let Some(done) = sync.done.map(|done| &mut steps[done]) {
            done.row = format!("complete{{s}} the full sync after {}", duration(done.time - start));
            done.subject.clone_from(&sync.replica);
        }
    }
    syncs
}

fn masters_reply(kind: Kind, step: &Step) -> Reply {
    match kind {
        Kind::Diverged => {
            Reply::Ahead(step.number(0).unwrap_or(0).saturating_sub(step.number(1).unwrap_or(0)))
        }
        Kind::NotInBacklog => Reply::NotInBacklog,
        Kind::OtherHistory => Reply::OtherHistory,
        Kind::Accepted => Reply::Partial,
        _ => Reply::NoHistory,
    }
}

fn note_replicas_line(sync: &mut Sync, kind: Kind, step: &Step, index: usize) {
    let full = if sync.is_requested && sync.offset.is_none() { Reply::NoHistory } else { Reply::Full };
    sync.reply = sync.reply.or(Some(if kind == Kind::PartialSyncDone { Reply::Partial } else { full }));
    match kind {
        Kind::SnapshotSize => sync.bytes = step.number(0),
        Kind::KeysLoaded => sync.keys = step.number(0),
        Kind::FullSyncDone | Kind::PartialSyncDone => sync.done = sync.done.or(Some(index)),
        _ => {}
    }
}

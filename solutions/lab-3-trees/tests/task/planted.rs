//! Long polling in a tree, with one planted bug at a time.
//!
//! A replica fetches from its parent, which replies as soon as it has something new. After each timeout the
//! replica tries its next ancestor. It keeps its copy on disk, so it fetches little after a restart.

use std::collections::BTreeMap;

use design::thirty_replicas::{MASTER, ThirtyReplicas, Write};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::thirty_replicas::ThirtyReplicasWorld;

struct Process {
    copy: Vec<Write>,
    /// The node that got this one's last `Fetch`.
    source: Id,
    /// The nodes that wait for a reply, with their offsets.
    waiting: BTreeMap<Id, usize>,
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    /// The sender has `offset` writes, and waits for more.
    Fetch { offset: usize },
    /// The writes that follow the first `offset`.
    Writes { offset: usize, writes: Vec<Write> },
}

impl Member for Process {
    type Task = ThirtyReplicas;
    type Message = Message;
    type Disk = Vec<Write>;

    fn start(disk: Option<Vec<Write>>, io: &mut Io<Self>) -> Self {
        let is_restart = disk.is_some();
        let copy = disk.unwrap_or_default();
        if !has("no report at startup") {
            copy.iter().for_each(|write| io.report(*write));
        }
        let process = Process { copy, source: parent(io.me()), waiting: BTreeMap::new() };
        if io.me() != MASTER {
            process.fetch(io);
            if !has(if is_restart { "no timer after a restart" } else { "no timer at the first start" }) {
                io.alarm(timer());
            }
        }
        process
    }

    fn request(&mut self, write: Write, io: &mut Io<Self>) {
        self.append(&[write], io);
    }

    fn message(&mut self, from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Fetch { offset } => {
                self.waiting.insert(from, offset);
                self.reply(io);
            }
            Message::Writes { offset, writes } => {
                // A reply to a request from before a crash leaves a gap if the node has lost writes.
                if offset > self.copy.len() && !has("no check for gaps, in a copy that is not saved") {
                    return;
                }
                let known =
                    if has("no check for duplicates") { 0 } else { self.copy.len().saturating_sub(offset) };
                let Some(new @ [_, ..]) = writes.get(known..) else { return };
                self.append(if has("no check for overlaps") { &writes } else { new }, io);
                self.source = parent(io.me());
                self.fetch(io);
                if !has("no timer after a reply") {
                    io.alarm(timer());
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        let me = io.me();
        let is_last = self.source == MASTER
            || has("only the parent is asked")
            || has("the children of node 5 ask only their parent") && parent(me) == 5
            || has("only its children ask the master") && parent(self.source) == MASTER;
        self.source = parent(if is_last { me } else { self.source });
        if has("node 1 is the only fallback") && self.source != parent(me) {
            self.source = 1;
        }
        self.fetch(io);
        if !has("no timer after a timeout") {
            io.alarm(timer());
        }
    }
}

impl Process {
    fn fetch(&self, io: &mut Io<Self>) {
        io.send(self.source, Message::Fetch { offset: self.copy.len() });
    }

    fn append(&mut self, writes: &[Write], io: &mut Io<Self>) {
        self.copy.extend(writes);
        if has("send before the save") {
            self.reply(io);
        }
        let skips_save =
            has("the copy is not saved") || has("no check for gaps, in a copy that is not saved");
        if !skips_save && !has("report before the save") {
            io.save(&self.copy);
        }
        writes.iter().for_each(|write| io.report(*write));
        if has("report before the save") {
            io.save(&self.copy);
        }
        self.reply(io);
    }

    /// Replies to each waiting node for which there is something new.
    fn reply(&mut self, io: &mut Io<Self>) {
        for (node, offset) in self.waiting.extract_if(.., |_, offset| *offset < self.copy.len()) {
            io.send(node, Message::Writes { offset, writes: self.copy[offset..].to_vec() });
        }
    }
}

fn parent(node: Id) -> Id {
    node.saturating_sub(1) / 3
}

#[test]
fn planted_bugs_lose_the_right_star() {
    let fetches_again = Harmless("the master has every write, so a restarted replica fetches what it lacks");
    are_caught::<ThirtyReplicasWorld>(
        launch::<Process>,
        [250, 320, 400],
        &[
            ("send before the save", fetches_again),
            ("report before the save", fetches_again),
            ("the copy is not saved", fetches_again),
            ("no report at startup", Loses(Safe)),
            ("no check for duplicates", Loses(Safe)),
            ("no check for overlaps", Loses(Safe)),
            ("no check for gaps, in a copy that is not saved", Loses(Safe)),
            ("no timer at the first start", Loses(Live)),
            ("no timer after a restart", Loses(Live)),
            ("no timer after a timeout", Loses(Live)),
            ("no timer after a reply", Harmless("the earlier timer still runs, and only fires sooner")),
            ("only the parent is asked", Loses(Live)),
            ("the children of node 5 ask only their parent", Loses(Live)),
            ("only its children ask the master", Loses(Live)),
            ("node 1 is the only fallback", Loses(Live)),
        ],
    );
}

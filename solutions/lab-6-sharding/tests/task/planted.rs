//! A correct design with planted bugs. Client 0 is a coordinator: it assigns slots to the servers, and sends
//! each version of its table to client 1 until that is acknowledged. Client 1 ignores the lists.

use core_types::Millis;
use design::minimal_movement::{KEYS, MinimalMovement, Server};
use design::{Id, Io, Member, launch};
use serde::{Deserialize, Serialize};
use storm::Star::{Live, Safe};
use storm::answers::planted::Expected::{Harmless, Loses};
use storm::answers::planted::{are_caught, has, timer};
use storm::tasks::minimal_movement::MinimalMovementWorld;

const COORDINATOR: Id = 0;
const FOLLOWER: Id = 1;
pub const SLOTS: u64 = 200;
/// With this bug, a follower announces its restart, so only one that has kept running is forgotten.
const GIVES_UP: &str = "the coordinator gives up after 20 s without a reply";

struct Process {
    table: Table,
    /// On the coordinator: whether the follower has saved the current table.
    is_acknowledged: bool,
    /// On the coordinator: when it sent the first table since it last heard from the follower.
    unanswered_since: Option<Millis>,
}

#[derive(Clone, Default, Serialize, Deserialize)]
struct Table {
    version: u64,
    /// The server of each slot. Empty before the first list.
    owners: Vec<u64>,
}

impl std::fmt::Debug for Table {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "table {}", self.version)
    }
}

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    Update(Table),
    Ack { version: u64 },
}

impl Member for Process {
    type Task = MinimalMovement;
    type Message = Message;
    type Disk = Table;

    fn start(disk: Option<Table>, io: &mut Io<Self>) -> Self {
        let process =
            Process { table: disk.unwrap_or_default(), is_acknowledged: false, unanswered_since: None };
        let skips_report = match io.me() {
            COORDINATOR => has("the coordinator does not report after a restart"),
            _ => has("the follower does not report after a restart"),
        };
        if !skips_report {
            process.report(io);
        }
        if io.me() == FOLLOWER && has(GIVES_UP) {
            io.send(COORDINATOR, Message::Ack { version: process.table.version });
        }
        // The acknowledgement is not durable, so the coordinator asks for it again.
        if io.me() == COORDINATOR && process.table.version > 0 && !has("no alarm after a restart") {
            io.alarm(timer());
        }
        process
    }

    fn request(&mut self, servers: Vec<Server>, io: &mut Io<Self>) {
        if io.me() != COORDINATOR {
            return;
        }
        let owners = rebalance(&self.table.owners, servers);
        if owners == self.table.owners && !has("a repeated list makes a new version") {
            return;
        }
        self.table = Table { version: self.table.version + 1, owners };
        if !has("an acknowledgement is kept for the next table") {
            self.is_acknowledged = false;
        }
        if has("the coordinator sends before it saves") {
            self.send_table(io);
        }
        if has("the coordinator reports before it saves") {
            self.report(io);
        }
        if !has("the coordinator saves nothing") {
            self.save(io);
        }
        self.report(io);
        self.send_table(io);
        if !has("no alarm after a new table") {
            io.alarm(timer());
        }
    }

    fn message(&mut self, _from: Id, message: Message, io: &mut Io<Self>) {
        match message {
            Message::Update(table) => self.receive_table(table, io),
            Message::Ack { version } => {
                self.unanswered_since = None;
                if version == self.table.version || has("a stale acknowledgement counts") {
                    self.is_acknowledged = true;
                }
            }
        }
    }

    fn alarm(&mut self, io: &mut Io<Self>) {
        if !self.is_acknowledged {
            self.send_table(io);
            if !has("no alarm after a retry") {
                io.alarm(timer());
            }
        }
    }
}

impl Process {
    fn receive_table(&mut self, table: Table, io: &mut Io<Self>) {
        let version = table.version;
        let is_new = version > self.table.version
            || version == self.table.version && has("a duplicated table is applied again")
            || version < self.table.version && has("a stale table is applied");
        if is_new {
            self.table = table;
            if has("the follower acknowledges before it saves") {
                io.send(COORDINATOR, Message::Ack { version });
            }
            if has("the follower reports before it saves") {
                self.report(io);
            }
            if !has("the follower saves nothing") {
                self.save(io);
            }
            self.report(io);
        }
        io.send(COORDINATOR, Message::Ack { version });
    }

    fn send_table(&mut self, io: &mut Io<Self>) {
        let silence = io.now().since(*self.unanswered_since.get_or_insert(io.now()));
        if silence > Millis::from_secs(20) && has(GIVES_UP) {
            return;
        }
        io.send(FOLLOWER, Message::Update(self.table.clone()));
    }

    fn save(&self, io: &mut Io<Self>) {
        let (skips_version, skips_owners) = match io.me() {
            COORDINATOR => (
                has("the coordinator does not save the version"),
                has("the coordinator does not save the owners"),
            ),
            _ => {
                (has("the follower does not save the version"), has("the follower does not save the owners"))
            }
        };
        io.save(&Table {
            version: if skips_version { 0 } else { self.table.version },
            owners: if skips_owners { Vec::new() } else { self.table.owners.clone() },
        });
    }

    fn report(&self, io: &mut Io<Self>) {
        if !self.table.owners.is_empty() {
            io.report((0..KEYS).map(|key| self.table.owners[(key % SLOTS) as usize]).collect());
        }
    }
}

/// Gives each server its share of the slots. A slot keeps its owner as long as that server has capacity.
pub fn rebalance(owners: &[u64], mut servers: Vec<Server>) -> Vec<u64> {
    servers.sort_by_key(|server| server.id);
    if has("sizes are ignored") {
        servers.iter_mut().for_each(|server| server.size = 1);
    }
    // One vacancy for each slot that a server should have.
    let total: u64 = servers.iter().map(|server| server.size).sum();
    let (mut vacancies, mut size_so_far) = (Vec::new(), 0);
    for server in &servers {
        size_so_far += server.size;
        vacancies.resize((SLOTS * size_so_far / total) as usize, server.id);
    }

    let mut kept = vec![None; SLOTS as usize];
    for (slot, owner) in owners.iter().enumerate() {
        if let Ok(index) = vacancies.binary_search(owner) {
            kept[slot] = Some(vacancies.remove(index));
        }
    }
    if has("one server gets all slots that move") && !owners.is_empty() {
        vacancies.fill(servers[0].id);
    }
    kept.into_iter().filter_map(|owner| owner.or_else(|| vacancies.pop())).collect()
}

#[test]
fn planted_bugs_are_caught() {
    let report_is_erased = Harmless("a crash between the two erases the report as well");
    are_caught::<MinimalMovementWorld>(
        launch::<Process>,
        [30, 100, 250],
        &[
            ("sizes are ignored", Loses(Safe)),
            ("one server gets all slots that move", Loses(Safe)),
            ("the coordinator sends before it saves", Loses(Live)),
            ("the coordinator reports before it saves", report_is_erased),
            ("the follower acknowledges before it saves", Loses(Live)),
            ("the follower reports before it saves", report_is_erased),
            ("the coordinator saves nothing", Loses(Live)),
            ("the coordinator does not save the version", Loses(Live)),
            (
                "the coordinator does not save the owners",
                Harmless("the next list makes a complete table, with a greater version"),
            ),
            ("the follower saves nothing", Loses(Live)),
            ("the follower does not save the version", Loses(Live)),
            ("the follower does not save the owners", Loses(Live)),
            ("the coordinator does not report after a restart", Loses(Live)),
            ("the follower does not report after a restart", Loses(Live)),
            ("a stale table is applied", Loses(Live)),
            ("a stale acknowledgement counts", Loses(Live)),
            ("an acknowledgement is kept for the next table", Loses(Live)),
            ("a duplicated table is applied again", Harmless("a version always has the same owners")),
            (
                "a repeated list makes a new version",
                Harmless("the follower gets that version like any other"),
            ),
            ("no alarm after a restart", Loses(Live)),
            ("no alarm after a new table", Loses(Live)),
            ("no alarm after a retry", Loses(Live)),
            (GIVES_UP, Loses(Live)),
        ],
    );
}

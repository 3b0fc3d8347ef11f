//! The steps of [`Action::Disturb`](crate::plan::Action::Disturb). Each disturbance ends within its action,
//! so that other actions need not know about it, and shrinking can remove it as a whole.

use super::{Operator, Step};
use crate::plan::{Account, Disturbance, PASSWORD, Shape};

impl Operator {
    /// Whether the disturbance of this running node is possible now, and has only one outcome.
    pub(super) fn can_disturb(&self, node: usize, disturbance: Disturbance) -> bool {
        let is_replica = self.roles.masters[node].is_some();
        self.roles.can_sync(node)
            && match disturbance {
                Disturbance::MemoryLimit { .. } => true,
                // The checks of a sentinel's and a cluster's view connect without a password.
                Disturbance::WrongPassword(Account::Default) => {
                    is_replica && self.roles.shape == Shape::Replication
                }
                Disturbance::WrongPassword(Account::Replicator) | Disturbance::Freeze { .. } => is_replica,
            }
    }

    pub(super) fn disturb(&mut self, node: usize, disturbance: Disturbance, commands: &[String]) {
        match disturbance {
            Disturbance::MemoryLimit { policy } => self.limit_memory(node, policy, commands),
            Disturbance::WrongPassword(account) => self.use_wrong_password(node, account, commands),
            Disturbance::Freeze { disconnect } => self.freeze(node, disconnect, commands),
        }
    }

    /// The servers count bytes differently, so the limit is first far below any usage, and then far above.
    fn limit_memory(&mut self, node: usize, policy: &str, commands: &[String]) {
        self.send(node, format!("CONFIG SET maxmemory-policy {policy} maxmemory 1"));
        self.settle();
        self.send_authenticated(self.roles.root(node), commands);
        self.settle();
        self.send(node, "CONFIG SET maxmemory 1gb".into());
    }

    fn use_wrong_password(&mut self, replica: usize, account: Account, commands: &[String]) {
        let master = self.roles.masters[replica].expect("only a replica sends a password");
        let (user, create, remove) = match account {
            Account::Default => {
                ("", format!("CONFIG SET requirepass {PASSWORD}"), "CONFIG SET requirepass \"\"")
            }
            // The user stays, because deleting it would disconnect the replica.
            Account::Replicator => (
                "replicator",
                format!("ACL SETUSER replicator on >{PASSWORD} +psync +replconf +ping"),
                "ACL SETUSER replicator resetpass",
            ),
        };
        // The next entry in `ACL LOG` will show that the replica has tried its password.
        self.send_authenticated(master, &["ACL LOG RESET".into(), create]);
        if account == Account::Default {
            self.roles.protected = Some(master);
            self.send(master, "DBSIZE".into());
        }
        self.send(replica, format!("CONFIG SET masteruser \"{user}\" masterauth wrong"));
        self.send(replica, "CLIENT KILL TYPE master".into());
        self.roles.rejected = Some(replica);
        self.settle();
        self.send_authenticated(self.roles.root(replica), commands);
        self.settle();

        self.send(replica, format!("CONFIG SET masterauth {PASSWORD}"));
        self.roles.rejected = None;
        self.settle();
        self.send(replica, "CONFIG SET masteruser \"\" masterauth \"\"".into());
        self.send_authenticated(master, &[remove.into()]);
        self.roles.protected = None;
    }

    /// The replica is frozen for far less than any timeout, so nobody gives up on it.
    fn freeze(&mut self, replica: usize, disconnect: bool, commands: &[String]) {
        let master = self.roles.masters[replica].expect("only a replica is frozen");
        let root = self.roles.root(replica);
        self.steps.push(Step::Freeze(replica));
        // The commands may all fail, and `WAIT` needs a write to wait for.
        let mut commands = [&["INCR frozen".into()], commands].concat();
        // Whether another replica acknowledges in time would depend on the machine's load.
        if self.roles.running().all(|other| other == replica || self.roles.masters[other] != Some(root)) {
            commands.push("WAIT 1 100".into());
        }
        self.steps.push(Step::Send(root, commands));
        if disconnect {
            self.send(master, "CLIENT KILL TYPE replica".into());
        }
        self.steps.push(Step::Resume(replica));
        self.settle();
        // `WAIT` advances the offset without changing data, so a save point may fall before or after it.
        // Another write gives all files the same offset.
        self.send(root, "INCR frozen".into());
    }

    fn send_authenticated(&mut self, node: usize, commands: &[String]) {
        let auth = (self.roles.protected == Some(node)).then(|| format!("AUTH {PASSWORD}"));
        self.steps.push(Step::Send(node, auth.into_iter().chain(commands.iter().cloned()).collect()));
    }
}

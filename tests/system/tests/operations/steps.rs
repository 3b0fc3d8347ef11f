//! Translates a plan into elementary steps. The same steps are played and printed, so a report cannot differ
//! from what was run.

mod disturbances;

use system::WATCHED;

use crate::plan::{Action, Files, Plan, Roles, Settings, Shape, Signal, bus_port, port};

/// The failure timeout in milliseconds. It is so long that neither a restart nor a busy machine causes a
/// failover. When a master is to be replaced, it is lowered to [`SHORT_TIMEOUT`].
const LONG_TIMEOUT: &str = "300000";
const SHORT_TIMEOUT: &str = "2000";

/// The masters of a cluster that only vote. Each has the slot with its own number.
pub(crate) const VOTERS: [usize; 2] = [2, 3];

/// The equivalent of one line in a terminal. The first number is the node.
#[derive(Clone, Debug)]
pub(crate) enum Step {
    /// Starts a node with these flags.
    Start(usize, Vec<String>),
    Stop(usize, Signal),
    /// SIGSTOP.
    Freeze(usize),
    /// SIGCONT.
    Resume(usize),
    /// Sends commands, quoted as for `redis-cli`, on one connection.
    Send(usize, Vec<String>),
    DeleteFiles(usize),
    CopyToBackup(usize),
    CopyFromBackup(usize),
    /// Starts the sentinel with these lines in its file.
    StartSentinel(Vec<String>),
    SendToSentinel(String),
    StopSentinel,
    /// Makes node 1 a cluster replica of node 0, as soon as it knows that node.
    Replicate,
    /// Waits until the nodes have these roles and are idle, and records their state.
    Settle(Roles),
}

/// The steps of a whole plan.
pub(crate) fn steps(plan: &Plan) -> Vec<Step> {
    let mut operator = Operator::deploy(plan);
    for action in &plan.actions {
        operator.perform(action);
    }
    operator.steps
}

/// Keeps track of the deployment while actions are translated.
pub(crate) struct Operator {
    pub(crate) roles: Roles,
    settings: Vec<Settings>,
    has_backup: bool,
    failovers: usize,
    steps: Vec<Step>,
}

impl Operator {
    /// Starts the plan's nodes and connects them.
    pub(crate) fn deploy(plan: &Plan) -> Operator {
        let size = plan.nodes.len();
        let masters = (0..size).map(|node| (node > 0).then_some(0)).collect();
        let roles =
            Roles { shape: plan.shape, masters, is_up: vec![false; size], protected: None, rejected: None };
        let mut operator = Operator {
            roles,
            settings: plan.nodes.clone(),
            has_backup: false,
            failovers: 0,
            steps: Vec::new(),
        };
        (0..size).for_each(|node| operator.start(node));
        match plan.shape {
            Shape::Replication => {}
            Shape::Sentinel => operator.start_sentinel(),
            Shape::Cluster => operator.form_cluster(),
        }
        operator.settle();
        operator
    }

    /// Adds the steps of an action. Returns false if it is skipped.
    pub(crate) fn perform(&mut self, action: &Action) -> bool {
        if !self.allows(action) {
            return false;
        }
        match *action {
            Action::Run { node, ref commands } => self.steps.push(Step::Send(node, commands.clone())),
            Action::FlushAll { node } => {
                let commands = ["SET before 1", "FLUSHALL", "SET after 1"];
                self.steps.push(Step::Send(node, commands.map(String::from).into()));
            }
            Action::Configure { node, name, value, permanent } => {
                self.send(node, format!("CONFIG SET {name} \"{value}\""));
                self.settings[node].extend(permanent.then_some((name, value)));
            }
            Action::Follow { node, master } => {
                let address = master.map_or("NO ONE".into(), |master| format!("127.0.0.1 {}", port(master)));
                self.send(node, format!("REPLICAOF {address}"));
                self.roles.masters[node] = master;
            }
            Action::Backup { node } => {
                self.send(node, "SAVE".into());
                self.steps.push(Step::CopyToBackup(node));
                self.has_backup = true;
            }
            Action::Stop { node, signal } if self.is_supervised(node) => self.lose_master(node, signal),
            Action::Stop { node, signal } => self.stop(node, signal),
            Action::Restart { node, signal, files } => self.restart(node, signal, files),
            Action::Failover { node } => self.fail_over(node),
            Action::Disturb { node, disturbance, ref commands } => self.disturb(node, disturbance, commands),
            Action::PowerCut => self.cut_power(),
        }
        self.settle();
        true
    }

    /// Whether the action is possible now, and has only one outcome.
    fn allows(&self, action: &Action) -> bool {
        let roles = &self.roles;
        let exists = |node: usize| node < roles.is_up.len();
        let is_up = |node: usize| exists(node) && roles.is_up[node];
        match *action {
            Action::Run { node, ref commands } => is_up(node) && !commands.is_empty(),
            Action::FlushAll { node } | Action::Configure { node, .. } | Action::Backup { node } => {
                is_up(node)
            }
            Action::Follow { node, master } => {
                let is_acyclic = |master| exists(master) && roles.chain(master).all(|above| above != node);
                roles.shape == Shape::Replication && is_up(node) && master.is_none_or(is_acyclic)
            }
            Action::Stop { node, .. } => {
                is_up(node) && (!self.is_supervised(node) || self.can_promote(1 - node))
            }
            // A sentinel's hellos advance the offset, so it is chance whether the replica of a restarted
            // master can continue. And if that master is empty, our sentinel replaces it: a listed
            // difference.
            Action::Restart { node, .. } => {
                exists(node) && !(roles.shape == Shape::Sentinel && self.is_supervised(node))
            }
            Action::Failover { node } => exists(node) && self.can_promote(node),
            Action::Disturb { node, disturbance, .. } => is_up(node) && self.can_disturb(node, disturbance),
            Action::PowerCut => true,
        }
    }

    /// Whether the node is a master that is replaced if it fails.
    fn is_supervised(&self, node: usize) -> bool {
        self.roles.shape != Shape::Replication && self.roles.masters[node].is_none()
    }

    fn can_promote(&self, node: usize) -> bool {
        // A third election would be about the same master as the first, and whether Redis votes on that
        // again depends on the time between them.
        let gets_votes = self.roles.shape != Shape::Cluster || self.failovers < 2;
        gets_votes && self.roles.can_sync(node) && self.roles.chain(node).count() == 2
    }

    fn send(&mut self, node: usize, command: String) {
        self.steps.push(Step::Send(node, vec![command]));
    }

    fn settle(&mut self) {
        self.steps.push(Step::Settle(self.roles.clone()));
    }

    fn start(&mut self, node: usize) {
        // A `PING` in the stream advances the offset, and would decide by chance whether a sync is partial.
        let mut settings = Settings::from([("repl-ping-replica-period", "3600"), ("repl-timeout", "7200")]);
        settings.extend(&self.settings[node]);
        let mut flags: Vec<String> =
            settings.into_iter().flat_map(|(name, value)| [format!("--{name}"), value.into()]).collect();
        if self.roles.shape == Shape::Cluster {
            flags.extend(cluster_flags(node));
        } else if let Some(master) = self.roles.masters[node] {
            flags.extend(["--replicaof".into(), "127.0.0.1".into(), port(master).to_string()]);
        }
        self.steps.push(Step::Start(node, flags));
        self.roles.is_up[node] = true;
    }

    fn stop(&mut self, node: usize, signal: Signal) {
        if std::mem::take(&mut self.roles.is_up[node]) {
            self.steps.push(Step::Stop(node, signal));
        }
    }

    fn restart(&mut self, node: usize, signal: Signal, files: Files) {
        self.stop(node, signal);
        match files {
            Files::None => self.steps.push(Step::DeleteFiles(node)),
            Files::Backup if self.has_backup => {
                self.steps.extend([Step::DeleteFiles(node), Step::CopyFromBackup(node)]);
            }
            Files::Same | Files::Backup => {}
        }
        self.start(node);
    }

    fn start_sentinel(&mut self) {
        self.steps.push(Step::StartSentinel(vec![
            "bind 127.0.0.1".into(),
            format!("sentinel monitor {WATCHED} 127.0.0.1 {} 1", port(0)),
            format!("sentinel down-after-milliseconds {WATCHED} {LONG_TIMEOUT}"),
        ]));
        let periods = "SENTINEL DEBUG info-period 500 publish-period 600 tilt-period 1000";
        self.steps.push(Step::SendToSentinel(periods.into()));
    }

    fn form_cluster(&mut self) {
        self.send(0, "CLUSTER ADDSLOTSRANGE 0 1 4 16383".into());
        for voter in VOTERS {
            self.steps.push(Step::Start(voter, cluster_flags(voter)));
            self.send(voter, format!("CLUSTER ADDSLOTS {voter}"));
        }
        // The future replica keeps epoch 0. Otherwise its epoch could go back when it takes its master's,
        // and our nodes could take its packets for stale ones until the long node timeout (exercise 11.4).
        for (node, epoch) in [1, 0, 2, 3].into_iter().enumerate() {
            let mut commands = vec![format!("CLUSTER SET-CONFIG-EPOCH {epoch}")];
            let meet = |other| format!("CLUSTER MEET 127.0.0.1 {} {}", port(other), bus_port(other));
            commands.extend((0..node).map(meet));
            self.steps.push(Step::Send(node, commands));
        }
        self.steps.push(Step::Replicate);
    }

    fn fail_over(&mut self, replica: usize) {
        match self.roles.shape {
            Shape::Replication => {
                self.send(self.roles.root(replica), format!("FAILOVER TO 127.0.0.1 {}", port(replica)));
            }
            Shape::Sentinel => self.steps.push(Step::SendToSentinel(format!("SENTINEL FAILOVER {WATCHED}"))),
            Shape::Cluster => self.send(replica, "CLUSTER FAILOVER".into()),
        }
        self.swap_roles(replica);
    }

    fn lose_master(&mut self, master: usize, signal: Signal) {
        let replica = 1 - master;
        self.stop(master, signal);
        self.set_failure_timeout(replica, SHORT_TIMEOUT);
        self.swap_roles(replica);
        self.settle();
        self.set_failure_timeout(replica, LONG_TIMEOUT);
    }

    fn set_failure_timeout(&mut self, survivor: usize, timeout: &str) {
        if self.roles.shape == Shape::Sentinel {
            let command = format!("SENTINEL SET {WATCHED} down-after-milliseconds {timeout}");
            return self.steps.push(Step::SendToSentinel(command));
        }
        for node in VOTERS.into_iter().chain([survivor]) {
            self.send(node, format!("CONFIG SET cluster-node-timeout {timeout}"));
        }
    }

    fn swap_roles(&mut self, replica: usize) {
        let master = self.roles.masters[replica].take().expect("only a replica is promoted");
        self.roles.masters[master] = Some(replica);
        self.failovers += 1;
    }

    fn cut_power(&mut self) {
        match std::mem::replace(&mut self.roles.shape, Shape::Replication) {
            Shape::Replication => {}
            Shape::Sentinel => self.steps.push(Step::StopSentinel),
            Shape::Cluster => self.steps.extend(VOTERS.map(|voter| Step::Stop(voter, Signal::Kill))),
        }
        self.roles.masters.fill(None);
        (0..self.settings.len()).for_each(|node| self.stop(node, Signal::Kill));
        (0..self.settings.len()).for_each(|node| self.start(node));
    }
}

fn cluster_flags(node: usize) -> Vec<String> {
    let bus = bus_port(node).to_string();
    let flags = ["--cluster-enabled", "yes", "--cluster-port", &bus, "--cluster-node-timeout", LONG_TIMEOUT];
    flags.map(str::to_owned).into()
}

//! The part of a node's state that conclusions are about.

use core_types::{Endpoint, NodeId, Role};
use node::layers::failover::Stage;
use node::layers::one_replica::LinkState;
use node::{Node, Watched};
use sim::{HostId, World};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct State {
    /// Counts the starts on this host.
    pub(crate) process: u32,
    pub(crate) ip: String,
    /// Its ID as a sentinel or in a cluster.
    pub(crate) id: Option<String>,
    /// `None` for a sentinel, and while a server loads its files.
    pub(crate) is_master: Option<bool>,
    /// The host to which it connects as a replica, and whether it follows that host's stream.
    pub(crate) master: Option<HostId>,
    pub(crate) is_online: bool,
    /// Whether it is receiving or loading that host's snapshot.
    pub(crate) is_syncing: bool,
    /// The greatest epoch that it knows.
    pub(crate) epoch: u64,

    /// In a cluster: whether its state is `ok`, the epoch of its slots if it has any, and its `FAIL` flags.
    pub(crate) serves: bool,
    pub(crate) slots_epoch: Option<u64>,
    pub(crate) failed: Vec<NodeId>,
    /// Its master in the cluster. It does not connect to one whose address it lacks.
    pub(crate) master_id: Option<NodeId>,

    /// For a sentinel.
    pub(crate) is_tilted: bool,
    pub(crate) views: Vec<View>,
}

/// What a sentinel believes about one master.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct View {
    pub(crate) name: &'static str,
    /// The host that it monitors, and the one that it names to clients. They differ during a failover.
    pub(crate) monitored: Option<HostId>,
    pub(crate) announced: Option<HostId>,
    pub(crate) config_epoch: u64,
    pub(crate) is_down: bool,
    pub(crate) has_quorum: bool,
    /// The epoch of its attempt at a failover, and whether it has become the leader.
    pub(crate) attempt: Option<(u64, bool)>,
    pub(crate) silent_sentinels: Vec<HostId>,
}

impl State {
    pub(super) fn of(world: &World<'_>, host: HostId, node: &Node, names: &[&'static str]) -> State {
        let (process, ip) = (world.starts(host), world.ip(host).to_owned());
        if let Some(id) = node.sentinel_id() {
            let views = names.iter().filter_map(|name| Some(View::of(world, name, &node.watched(name)?)));
            return State {
                process,
                ip,
                id: Some(id.as_str().into()),
                epoch: node.sentinel_epoch().map_or(0, |epoch| epoch.0),
                is_tilted: node.is_tilted(),
                views: views.collect(),
                ..State::default()
            };
        }

        let (is_master, master) = match node.role() {
            Role::Master => (true, None),
            Role::Replica { of } => (false, world.host_at(&of.host)),
        };
        let is_starting = is_master && node.is_loading();
        let mut state = State {
            process,
            ip,
            is_master: (!is_starting).then_some(is_master),
            master,
            is_online: node.link_state() == Some(LinkState::Online),
            is_syncing: matches!(node.link_state(), Some(LinkState::Transfer | LinkState::Loading)),
            ..State::default()
        };
        if let Some(view) = node.cluster_view() {
            let myself = view.myself();
            state.id = Some(view.me().as_str().into());
            state.is_master = state.is_master.map(|_| myself.is_master());
            (state.epoch, state.serves) = (view.current_epoch().0, view.serves());
            state.slots_epoch = myself.votes().then(|| myself.config_epoch().0);
            state.master_id = myself.master();
            state.failed =
                view.members().filter(|member| member.has_failed()).map(|member| member.id()).collect();
        }
        state
    }

    /// A sentinel's view of the master `name`, or all of its views.
    pub(crate) fn views(&self, name: Option<&str>) -> impl Iterator<Item = &View> {
        self.views.iter().filter(move |view| name.is_none_or(|name| name == view.name))
    }
}

impl View {
    fn of(world: &World<'_>, name: &'static str, watched: &Watched<'_>) -> View {
        let host = |address: &Endpoint| world.host_at(&address.host);
        View {
            name,
            monitored: host(watched.at()),
            announced: host(&watched.address()),
            config_epoch: watched.config_epoch().0,
            is_down: watched.is_down(),
            has_quorum: watched.is_objectively_down(),
            attempt: watched.failover().map(|(epoch, stage)| (epoch.0, stage != Stage::WaitElection)),
            silent_sentinels: watched.silent_sentinels().filter_map(host).collect(),
        }
    }
}

//! 1.9: what REPLICAOF changes.

use core_types::{Broken, Endpoint, Rng, Role};
use trace::Trace;

use super::lab::{self, ReplicaOf, RoleStep};

/// Applies the steps to a model of a node. Their order matters only where the model checks it.
fn change_role(trace: &mut Trace, role: &Role, request: &ReplicaOf) -> Result<(), Broken> {
    let show = |role: &Role| match role {
        Role::Master => "a master".to_string(),
        Role::Replica { of } => format!("a replica of {of}"),
    };
    let asked = match request {
        ReplicaOf::NoOne => "NO ONE".to_string(),
        ReplicaOf::Of(to) => format!("{} {}", to.host, to.port),
    };
    let linked_to = |role: &Role| match role {
        Role::Master => None,
        Role::Replica { of } => Some(of.clone()),
    };
    let (mut now, mut link) = (role.clone(), linked_to(role));
    let (mut replicas_left, mut new_history, mut same_link) = (true, false, true);
    let mut replies = Vec::new();
    for step in lab::replicaof(role, request) {
        match step {
            RoleStep::CloseLink => {
                same_link &= link.is_none();
                link = None;
            }
            RoleStep::CloseReplicas => replicas_left = false,
            RoleStep::NewReplicationId => new_history = true,
            RoleStep::Become(role) => {
                // The node does not skip this step if it already has the role: a master disconnects its
                // replicas, and a replica replaces its link.
                replicas_left &= now != Role::Master || role != Role::Master;
                same_link &= role == Role::Master;
                now = role;
            }
            RoleStep::Connect(_) if link.is_some() => {
                return Err(Broken::new(
                    "A replica has one master: it closes the old link before it opens another.",
                    "the node opened a second link while the old one was still open",
                ));
            }
            RoleStep::Connect(to) => {
                same_link = false;
                link = Some(to);
            }
            RoleStep::Reply(text) => replies.push(text),
        }
    }
    // A node that gets another master may disconnect its own replicas or keep them.
    let replicas = match (&link, replicas_left) {
        (Some(_), _) if !same_link => "",
        (_, true) => "; its replicas stay connected",
        (_, false) => "; its replicas are disconnected",
    };
    // Host names are case-insensitive, so the result shows them in lower case.
    let link = match link {
        _ if same_link => "link untouched".to_string(),
        None => "no link".into(),
        Some(to) => format!("a new link to {to}").to_lowercase(),
    };
    let history = if new_history { "a new history" } else { "the old history" };
    trace.call(
        format!("{}, REPLICAOF {asked}", show(role)),
        format!("{}; {link}{replicas}; {history}; +{}", show(&now).to_lowercase(), replies.join(" +")),
    );
    Ok(())
}

pub(super) fn changes_of_role(trace: &mut Trace) -> Result<(), Broken> {
    trace.title = "REPLICAOF".into();
    trace.timeless = true;
    let here = Endpoint::new("alpha", 7000);
    let replica = Role::Replica { of: here.clone() };
    for (role, request) in [
        (&Role::Master, ReplicaOf::NoOne),
        (&Role::Master, ReplicaOf::Of(here.clone())),
        (&replica, ReplicaOf::NoOne),
        (&replica, ReplicaOf::Of(here.clone())),
        (&replica, ReplicaOf::Of(Endpoint::new("alpha", 7001))),
        (&replica, ReplicaOf::Of(Endpoint::new("beta", 7000))),
    ] {
        change_role(trace, role, &request)?;
    }
    Ok(())
}

pub(super) fn change_of_role_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let mut rng = Rng::new(seed);
    trace.timeless = true;
    let hosts = [["alpha", "beta"], ["db.east", "db.west"], ["10.0.0.1", "10.0.0.10"]][rng.below(3) as usize];
    let mut endpoint = || {
        let host = hosts[rng.below(2) as usize];
        Endpoint::new(host, 7000 + rng.below(2) as u16)
    };
    let (of, to) = (endpoint(), endpoint());
    let role = if rng.chance(30) { Role::Master } else { Role::Replica { of } };
    let request = if rng.chance(30) { ReplicaOf::NoOne } else { ReplicaOf::Of(to) };
    change_role(trace, &role, &request)
}

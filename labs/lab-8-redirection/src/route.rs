//! What a node does with a command that names keys.
//!
//! A node never forwards a command. It serves the command, or says which node does. [`route`] asks three questions in
//! this order: may this node answer at all ([`refused`])? Is the slot on the move ([`on_the_move`])? If it is not, who
//! owns it ([`at_rest`])?

use std::fmt;

use core_types::{Endpoint, Slot};

use crate::moving::Moving;

// ANCHOR: asked
/// What a node has to know about a command. At `EXEC`, a transaction is one command with the keys of all its commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Asked {
    /// The slot of its first key. `None`: it has no keys.
    pub slot: Option<Slot>,
    /// Not all of its keys are in the same slot.
    pub crosses: bool,
    /// It names at least two different keys.
    pub several: bool,
    /// It may change data.
    pub write: bool,
    /// It is `MIGRATE`.
    pub migrate: bool,
    /// The client has sent `ASKING` just before, or the command implies it (`RESTORE-ASKING`).
    pub asking: bool,
    /// The client has said `READONLY`.
    pub read_only: bool,
}

/// What the node knows about the slot of the command's first key, and about itself.
///
/// `N` stands for a node: its ID in a real node, a letter in a test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct View<N> {
    /// This node.
    pub me: N,
    /// Its master, if it is a replica.
    pub my_master: Option<N>,
    /// The owner of the slot, as far as this node knows.
    pub owner: Option<N>,
    /// The marks on the slot while it moves. `moving.to` is the target, if the slot is `MIGRATING`; `moving.from` is
    /// the source, if it is `IMPORTING`.
    pub moving: Moving<N>,
    /// What this node may serve now.
    pub serving: Serving,
}

/// What a node may serve. That depends on the state of the cluster, and on a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Serving {
    /// The cluster is up.
    All,
    /// It is down, and `cluster-allow-reads-when-down` is `yes`.
    Reads,
    /// It is down.
    Nothing,
}

/// How many of the command's keys this node has. A key that is named twice counts twice.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Held {
    /// Keys that exist here.
    pub present: usize,
    /// Keys that do not.
    pub missing: usize,
}

/// The answer: carry the command out, or send this error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Route<N> {
    /// Carry it out here.
    Serve,
    /// `MOVED`: that node owns the slot.
    Moved(N),
    /// `ASK`: send this one command to that node, after an `ASKING`.
    Ask(N),
    /// `TRYAGAIN`: the slot is on the move, and only some of the keys are here.
    TryAgain,
    /// `CROSSSLOT`: the keys are in more than one slot.
    CrossSlot,
    /// `CLUSTERDOWN`: the slot has no owner.
    Unbound,
    /// `CLUSTERDOWN`: the cluster is down.
    Down,
    /// `CLUSTERDOWN`: the cluster is down, and only reads are served.
    DownForWrites,
}
// ANCHOR_END: asked

impl Asked {
    /// A command whose keys are in these slots, one slot for each key. All other fields are `false`.
    pub fn about(slots: impl IntoIterator<Item = Slot>, several: bool) -> Asked {
        let mut slots = slots.into_iter();
        let slot = slots.next();
        Asked {
            slot,
            crosses: slots.any(|other| Some(other) != slot),
            several,
            write: false,
            migrate: false,
            asking: false,
            read_only: false,
        }
    }
}

impl<N> Route<N> {
    /// The error for the client, without the leading `-`. `None`: the command is served. `place` gives the address at
    /// which clients reach a node.
    pub fn error(&self, slot: Slot, place: impl Fn(&N) -> Endpoint) -> Option<String> {
        let text = match self {
            Route::Serve => return None,
            Route::Moved(node) => return Some(format!("MOVED {slot} {}", place(node))),
            Route::Ask(node) => return Some(format!("ASK {slot} {}", place(node))),
            Route::TryAgain => "TRYAGAIN Multiple keys request during rehashing of slot",
            Route::CrossSlot => "CROSSSLOT Keys in request don't hash to the same slot",
            Route::Unbound => "CLUSTERDOWN Hash slot not served",
            Route::Down => "CLUSTERDOWN The cluster is down",
            Route::DownForWrites => "CLUSTERDOWN The cluster is down and only accepts read commands",
        };
        Some(text.into())
    }
}

/// For transcripts: the error's code and the node.
impl<N: fmt::Display> fmt::Display for Route<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Route::Serve => f.write_str("serve"),
            Route::Moved(node) => write!(f, "MOVED to {node}"),
            Route::Ask(node) => write!(f, "ASK {node}"),
            Route::TryAgain => f.write_str("TRYAGAIN"),
            Route::CrossSlot => f.write_str("CROSSSLOT"),
            Route::Unbound => f.write_str("CLUSTERDOWN, nobody has the slot"),
            Route::Down => f.write_str("CLUSTERDOWN"),
            Route::DownForWrites => f.write_str("CLUSTERDOWN, only reads"),
        }
    }
}

// ANCHOR: route
/// The whole decision. `held` looks the keys up. That takes time, so it is called only if the slot is on the move.
pub fn route<N: Copy + Eq>(asked: &Asked, view: &View<N>, held: impl FnOnce() -> Held) -> Route<N> {
    if asked.slot.is_none() {
        return Route::Serve;
    }
    if let Some(refusal) = refused(asked, view) {
        return refusal;
    }
    if let Some(route) = on_the_move(asked, view, held) {
        return route;
    }
    at_rest(asked, view)
}
// ANCHOR_END: route

/// Why this node must neither serve the command nor redirect it. `None`: it may do so.
///
/// If there are several reasons, the first one counts:
///
/// 1. The slot of the first key has no owner.
/// 2. The keys are in more than one slot.
/// 3. The cluster is down. With [`Serving::Reads`], reads may still pass, and writes get [`Route::DownForWrites`].
pub fn refused<N: Copy + Eq>(asked: &Asked, view: &View<N>) -> Option<Route<N>> {
    // <exercise 8.1>
    todo!("lab 8.1: May this node answer at all")
    // </exercise>
}

/// The answer for a slot that is not moving: [`Route::Serve`] or [`Route::Moved`]. The chapter has the rule,
/// under "Serve, or say where".
///
/// This node may be a master or a replica, of any master. The slot has an owner: [`refused`] comes first.
pub fn at_rest<N: Copy + Eq>(asked: &Asked, view: &View<N>) -> Route<N> {
    // <exercise 8.2>
    todo!("lab 8.2: Serve, or say where")
    // </exercise>
}

/// The answer for a slot that is leaving this node, or arriving here. `None`: decide as [`at_rest`].
///
/// The chapter says what the source and the target answer, under "A slot on the move". These are the edge
/// cases:
///
/// - `view.moving.to` counts only if this node owns the slot. Otherwise it is left over from an earlier move.
/// - The source and the target serve `MIGRATE` in any case.
/// - `held` looks the keys up, which takes time. Never call it for a slot that is not moving.
pub fn on_the_move<N: Copy + Eq>(
    asked: &Asked,
    view: &View<N>,
    held: impl FnOnce() -> Held,
) -> Option<Route<N>> {
    // <exercise 8.3>
    todo!("lab 8.3: A slot on the move")
    // </exercise>
}

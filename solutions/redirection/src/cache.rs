//! A smart client keeps a table of all slots, so that nearly every command goes to the right node at once.
//!
//! The table comes from `CLUSTER SLOTS` or `CLUSTER SHARDS`. It may be out of date at any time. That does no harm,
//! because the nodes redirect the client, and each redirection corrects the table.

use core_types::{Endpoint, Slot};

use crate::topology::Topology;

/// How often a command is sent again before the client gives up.
pub const MAX_ATTEMPTS: u32 = 16;

// ANCHOR: cache
/// What a client knows about the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cache {
    /// The addresses of all nodes that it knows, each once.
    pub places: Vec<Endpoint>,
    /// For each slot, the index of its master in `places`.
    pub masters: Vec<Option<u16>>,
    /// The table is out of date, and should be loaded again soon.
    pub stale: bool,
}

/// A command that the client has sent, and whose reply it waits for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InFlightRequest {
    /// The slot of its keys, if it has keys.
    pub slot: Option<Slot>,
    /// The node that it is sent to.
    pub to: Endpoint,
    /// Send `ASKING` directly before it, on the same connection.
    pub asking: bool,
    /// How often it has been sent again so far.
    pub again: u32,
}

/// What the client got for a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// A reply, or an error that has nothing to do with the cluster.
    Reply,
    /// `MOVED slot host:port`
    Moved(Slot, Endpoint),
    /// `ASK slot host:port`
    Ask(Slot, Endpoint),
    /// `TRYAGAIN`
    TryAgain,
    /// `CLUSTERDOWN`
    Down,
    /// There was no connection, or it broke before the reply came.
    Broken,
}

/// What the client does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Give the reply to the caller.
    Done,
    /// Send the command again, as the request now says.
    Send,
    /// The same, but after a short pause.
    Wait,
    /// The limit is reached. Give the last error to the caller.
    GiveUp,
}
// ANCHOR_END: cache

/// Another name for [`InFlightRequest`].
pub type Errand = InFlightRequest;

impl Cache {
    /// A client that knows some nodes, and no slots yet.
    pub fn new(seeds: impl IntoIterator<Item = Endpoint>) -> Cache {
        let mut cache =
            Cache { places: Vec::new(), masters: vec![None; usize::from(Slot::COUNT)], stale: true };
        for seed in seeds {
            cache.place(&seed);
        }
        cache
    }

    /// The index of a node in [`places`](Cache::places). A new one is added.
    pub fn place(&mut self, endpoint: &Endpoint) -> u16 {
        let known = self.places.iter().position(|place| place == endpoint);
        let index = known.unwrap_or_else(|| {
            self.places.push(endpoint.clone());
            self.places.len() - 1
        });
        u16::try_from(index).expect("a cluster has far fewer nodes")
    }

    /// The address of a slot's master, if it is known.
    pub fn master(&self, slot: Slot) -> Option<&Endpoint> {
        self.masters[slot.index()].map(|place| &self.places[usize::from(place)])
    }

    /// Replaces all that the client knows with the table that a node has sent.
    pub fn learn(&mut self, topology: &Topology) {
        self.masters.fill(None);
        self.places.clear();
        for shard in &topology.shards {
            let place = self.place(&shard.master);
            for range in &shard.ranges {
                self.masters[range.first.index()..=range.last.index()].fill(Some(place));
            }
            for replica in &shard.replicas {
                self.place(replica);
            }
        }
        self.stale = false;
    }

    /// A new command. Without keys, or if the master of its slot is not known, it goes to any node, which may
    /// redirect it. `None`: the client knows no node.
    pub fn send(&self, slot: Option<Slot>) -> Option<InFlightRequest> {
        let to = slot.and_then(|slot| self.master(slot)).or(self.places.first())?;
        Some(InFlightRequest { slot, to: to.clone(), asking: false, again: 0 })
    }

    /// Decides what to do after an answer, and updates the request and the table. The chapter says what each
    /// answer means, under "A smart client".
    ///
    /// - After [`Next::Send`] and [`Next::Wait`], the request says where the command goes next, and whether
    ///   `ASKING` comes before it.
    /// - A redirection may name a node that the client does not know yet. Only a node that enters the table
    ///   is added to `places`; see [`Cache::place`].
    /// - When a connection breaks, the nodes of `places` take turns, in their order. The first one comes
    ///   after the last, and after a node that is not among them.
    /// - A command is sent again at most [`MAX_ATTEMPTS`] times, whatever the reasons. When the client gives
    ///   up, it still keeps what the last answer has taught it about the table.
    pub fn answered(&mut self, errand: &mut InFlightRequest, answer: &Answer) -> Next {
        // <exercise 8.6>
        if *answer == Answer::Reply {
            return Next::Done;
        }
        let asking = std::mem::take(&mut errand.asking);
        let next = match answer {
            Answer::Reply => Next::Done,
            Answer::Moved(slot, to) => {
                self.masters[slot.index()] = Some(self.place(to));
                self.stale = true;
                errand.to = to.clone();
                Next::Send
            }
            Answer::Ask(_, to) => {
                errand.to = to.clone();
                errand.asking = true;
                Next::Send
            }
            Answer::TryAgain => {
                errand.asking = asking;
                Next::Wait
            }
            Answer::Down => {
                self.stale = true;
                Next::Wait
            }
            Answer::Broken => {
                self.stale = true;
                let here = self.places.iter().position(|place| *place == errand.to);
                let other = here.map_or(0, |here| (here + 1) % self.places.len().max(1));
                if let Some(place) = self.places.get(other) {
                    errand.to = place.clone();
                }
                Next::Wait
            }
        };
        if errand.again >= MAX_ATTEMPTS {
            return Next::GiveUp;
        }
        errand.again += 1;
        next
        // </exercise>
    }
}

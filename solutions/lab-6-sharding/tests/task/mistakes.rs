//! Answers that compute a key's server from the key and the servers, each with one mistake.

use design::minimal_movement::{KEYS, MinimalMovement, Server, hash};
use design::{Id, Io, Member};

use crate::table::balanced;

pub const REMEMBERS: u8 = 1;
pub const DRAWS: u8 = 2;
pub const ALL_EQUAL: u8 = 3;
pub const HALF_MIXED: u8 = 4;
pub const FEW_POINTS: u8 = 5;
pub const REMAINDER: u8 = 6;
pub const SHORT_LIST_IGNORED: u8 = 7;
pub const SMALL_UNUSED: u8 = 8;
pub const SMALL_IDS: u8 = 9;
/// A client saves the last list, and ignores one that is the same, even after a restart.
pub const REPORT_NOT_REPEATED: u8 = 10;

pub struct Process<const MISTAKE: u8> {
    places: Vec<u64>,
    /// The IDs in the last list.
    ids: Vec<u64>,
}

impl<const MISTAKE: u8> Member for Process<MISTAKE> {
    type Task = MinimalMovement;
    type Message = ();
    type Disk = Vec<u64>;

    fn start(disk: Option<Vec<u64>>, _io: &mut Io<Self>) -> Self {
        Process { places: Vec::new(), ids: disk.unwrap_or_default() }
    }

    fn request(&mut self, mut servers: Vec<Server>, io: &mut Io<Self>) {
        // Wrongly assumes that a short list is an error, since few servers leave at once.
        if MISTAKE == SHORT_LIST_IGNORED && servers.len() < 3 {
            return;
        }
        servers.sort_by_key(|server| server.id);
        if MISTAKE == REPORT_NOT_REPEATED {
            let ids: Vec<u64> = servers.iter().map(|server| server.id).collect();
            if ids == self.ids {
                return;
            }
            io.save(&ids);
            self.ids = ids;
        }
        if MISTAKE == SMALL_UNUSED && servers.len() > 3 {
            servers.retain(|server| server.size > 2);
        }
        if MISTAKE == SMALL_IDS {
            servers.iter_mut().for_each(|server| server.id %= 64);
        }
        if MISTAKE == REMEMBERS {
            self.places = balanced(&self.places, servers);
        } else {
            let vnodes = vnodes::<MISTAKE>(&servers);
            self.places = (0..KEYS).map(|key| owner(hash(key), &vnodes, io)).collect();
        }
        io.report(self.places.iter().copied().collect());
    }

    fn message(&mut self, _from: Id, _message: (), _io: &mut Io<Self>) {}

    fn alarm(&mut self, _io: &mut Io<Self>) {}
}

/// Returns one virtual node per gigabyte: the server's ID and a pseudo-random number.
fn vnodes<const MISTAKE: u8>(servers: &[Server]) -> Vec<(u64, u64)> {
    let count = |server: &Server| if MISTAKE == ALL_EQUAL { 1 } else { server.size };
    let of = |server: &Server| {
        let id = server.id;
        (0..count(server)).map(move |index| (id, hash(100 * id + index)))
    };
    servers.iter().flat_map(of).collect()
}

fn owner<const MISTAKE: u8>(key: u64, vnodes: &[(u64, u64)], io: &mut Io<Process<MISTAKE>>) -> u64 {
    let count = vnodes.len() as u64;
    let found = match MISTAKE {
        DRAWS => vnodes.get(io.random(0..count) as usize),
        ALL_EQUAL | SHORT_LIST_IGNORED | SMALL_UNUSED | SMALL_IDS | REPORT_NOT_REPEATED => {
            vnodes.iter().max_by_key(|(_, random)| hash(key ^ random))
        }
        HALF_MIXED => vnodes.iter().max_by_key(|(_, random)| key ^ random),
        FEW_POINTS => vnodes.iter().min_by_key(|(_, random)| random.wrapping_sub(key)),
        _ => vnodes.get((key % count) as usize),
    };
    found.map_or(0, |(id, _)| *id)
}

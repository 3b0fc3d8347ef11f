//! The servers of a run, and how they change.

use core_types::Rng;
use design::minimal_movement::Server;

/// The sizes of the servers, in gigabytes.
const SIZES: [u64; 8] = [2, 8, 4, 6, 2, 8, 3, 5];

/// The current servers.
#[derive(Default)]
pub(super) struct Pool {
    pub(super) servers: Vec<Server>,
    /// The ID of the last server that was added.
    known: u64,
    /// The size of every server, also of those that join, if the pool has only one.
    uniform_size: Option<u64>,
    /// How many of the first servers never leave.
    permanent: usize,
}

impl Pool {
    /// Picks some of eight servers, so that the lists during and after the storm overlap.
    pub(super) fn new(rng: &mut Rng) -> Pool {
        let mut pool = Pool::default();
        (0..8).for_each(|_| pool.add());
        pool.servers = pool.list(rng);
        pool.servers.truncate(rng.between(4, 6) as usize);
        pool
    }

    /// A new pool, of which two servers never leave. Otherwise a few dozen changes replace all servers, and
    /// with them whatever was wrong in a client's table.
    pub(super) fn with_permanent_servers(rng: &mut Rng) -> Pool {
        Pool { permanent: 2, ..Pool::new(rng) }
    }

    /// The pool of this list, if it has four or more servers that are all of one size. No random storm has
    /// such a list.
    pub(super) fn uniform(servers: &[Server]) -> Option<Pool> {
        let size = servers.first()?.size;
        if servers.len() < 4 || servers.iter().any(|server| server.size != size) {
            return None;
        }
        let mut pool = Pool { uniform_size: Some(size), ..Pool::default() };
        pool.follow(servers);
        Some(pool)
    }

    /// Continues from this list.
    pub(super) fn follow(&mut self, servers: &[Server]) {
        self.known = servers.iter().map(|server| server.id).fold(self.known, u64::max);
        self.servers = servers.to_vec();
    }

    fn add(&mut self) {
        self.known += 1;
        let size = self.uniform_size.unwrap_or(SIZES[self.known as usize % SIZES.len()]);
        self.servers.push(Server { id: self.known, size });
    }

    /// Adds, removes or replaces a server.
    pub(super) fn change(&mut self, rng: &mut Rng) {
        let (comes, goes) = match (rng.below(5), self.servers.len()) {
            (0, _) => (true, true),
            (1..=2, ..7) | (_, ..=3) => (true, false),
            _ => (false, true),
        };
        if goes {
            let candidates = self.servers.len() - self.permanent;
            self.servers.remove(self.permanent + rng.below(candidates as u64) as usize);
        }
        if comes {
            self.add();
        }
    }

    /// The servers, in random order.
    pub(super) fn list(&self, rng: &mut Rng) -> Vec<Server> {
        let mut list = self.servers.clone();
        list.sort_by_cached_key(|_| rng.next_u64());
        list
    }
}

//! A circle of hashes, and servers at points of it: consistent hashing as ketama does it.

use crate::hash::md5_words;

/// How many points a server of average weight has (`KETAMA_POINTS_PER_SERVER` in Twemproxy's `nc_ketama.c`).
pub const POINTS_PER_SERVER: u32 = 160;

// ANCHOR: server
/// A server that keys are distributed to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Server {
    /// Its points are computed from this name. A server that keeps its name
    /// keeps its keys, even at another address.
    pub name: String,
    /// How many keys it gets, in proportion to the other weights.
    pub weight: u32,
}

/// A point on the circle.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Point {
    /// Its position.
    pub at: u32,
    /// The server that it belongs to, as an index into the list of servers.
    pub server: usize,
}

/// The circle: all points, in order.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub struct Ring {
    points: Vec<Point>,
}
// ANCHOR_END: server

impl Server {
    /// A server with a name and a weight.
    pub fn new(name: impl Into<String>, weight: u32) -> Server {
        Server { name: name.into(), weight }
    }

    /// A server that is named after its address, as in libketama: without the port if that is 11211, Memcached's.
    pub fn at(host: &str, port: u16, weight: u32) -> Server {
        Server::new(if port == 11_211 { host.to_string() } else { format!("{host}:{port}") }, weight)
    }
}

/// The first `count` points (a multiple of 4) of the server called `name`, in the order in which they are made.
///
/// The points come from the MD5 digests of `name-0`, `name-1`, `name-2` and so on. Each digest gives four points: the
/// four numbers that [`md5_words`] returns for such a text (`md5_words(b"name-0")`, a `[u32; 4]`), in their order.
pub fn points_of(name: &str, count: u32) -> Vec<u32> {
    // <exercise 6.2 points_of>
    (0..count / 4).flat_map(|group| md5_words(format!("{name}-{group}").as_bytes())).collect()
    // </exercise>
}

/// How many points a server of this `weight` has, if `all` are the weights of all servers, its own included, and a
/// server of average weight has `average` points. The result is a multiple of 4.
///
/// This is given, because it must round as Twemproxy does, which computes in single precision. Servers of weight 0 do
/// not count.
pub fn point_count(weight: u32, all: &[u32], average: u32) -> u32 {
    let total: u32 = all.iter().fold(0, |sum, &weight| sum.saturating_add(weight));
    let servers = all.iter().filter(|&&weight| weight > 0).count();
    if total == 0 {
        return 0;
    }
    let part = weight as f32 / total as f32;
    let groups = f64::from(part * average as f32 / 4.0 * servers as f32) + 0.000_000_000_1;
    (groups as f32).floor() as u32 * 4
}

impl Ring {
    /// The circle of these servers, with [`POINTS_PER_SERVER`] points for one of average weight.
    pub fn new(servers: &[Server]) -> Ring {
        Ring::with_points(servers, POINTS_PER_SERVER)
    }

    /// The circle of these servers, with `average` points (a multiple of 4) for one of average weight.
    ///
    /// [`point_count`] says how many points each server has, and [`points_of`] makes them. All points are in ascending
    /// order. If two have the same position, the point of the server that is earlier in `servers` comes first.
    pub fn with_points(servers: &[Server], average: u32) -> Ring {
        // <exercise 6.2 with_points>
        let weights: Vec<u32> = servers.iter().map(|server| server.weight).collect();
        let mut points = Vec::new();
        for (index, server) in servers.iter().enumerate() {
            let count = point_count(server.weight, &weights, average);
            points.extend(points_of(&server.name, count).into_iter().map(|at| Point { at, server: index }));
        }
        points.sort_unstable();
        Ring { points }
        // </exercise>
    }

    /// A circle of these points, which may be in any order.
    pub fn of_points(mut points: Vec<Point>) -> Ring {
        points.sort_unstable();
        Ring { points }
    }

    /// All points, in ascending order.
    pub fn points(&self) -> &[Point] {
        &self.points
    }

    /// The server that owns `hash`, or `None` if there are no points. The chapter has the rule, under "Points
    /// on a circle".
    ///
    /// A hash that is exactly on a point belongs to that point. Of several points at one position, the first
    /// counts.
    pub fn owner(&self, hash: u32) -> Option<usize> {
        // <exercise 6.3>
        let next = self.points.partition_point(|point| point.at < hash);
        self.points.get(next).or(self.points.first()).map(|point| point.server)
        // </exercise>
    }
}

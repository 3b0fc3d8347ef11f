//! The worlds of the design tasks: their workloads, faults and promises.

mod better_copy;
mod catch_up;
mod dead_or_slow;
mod everybody_knows;
mod feed_thirty;
mod move_little;
mod moving_house;
mod one_leader;
mod true_copy;

pub use better_copy::Copies;
pub use catch_up::Promotions;
pub use dead_or_slow::Watchers;
pub use everybody_knows::Hundred;
pub use feed_thirty::Replicas;
pub use move_little::Clients;
pub use moving_house::Houses;
pub use one_leader::Sentinels;
pub use true_copy::Pair;

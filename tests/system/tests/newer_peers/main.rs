//! Interoperability with servers newer than Redis 7.0: a current Redis, and Valkey.
//!
//! `HA_NEW_REDIS_SERVER` and `HA_VALKEY_SERVER` name the programs. Tests are skipped for a missing one. More
//! such tests are next to their Redis 7.0 versions (cluster failover, Pub/Sub, sentinels, graduation). All
//! have `newer` in their names:
//!
//! ```console
//! $ export HA_NEW_REDIS_SERVER=/path/of/redis-server HA_VALKEY_SERVER=/path/of/valkey-server
//! $ cargo test -p system newer
//! ```
//!
//! # Differences from newer versions
//!
//! | | Redis 7.0 | Redis 7.2 | Redis 7.4 | Redis 8 | Valkey 8.0 | Valkey 9 |
//! |---|---|---|---|---|---|---|
//! | is the master of an `ha-server` replica | yes | yes | yes | yes | yes | yes |
//! | is the replica of an `ha-server` master | yes | yes | yes | yes | yes | yes |
//! | has sentinels that form a quorum with ours, over either master | yes | yes | yes | yes | yes | yes |
//! | shares a cluster with `ha-server`, with failovers both ways | yes | yes | yes | yes | see below | yes |
//! | gives slots with their keys to `ha-server`, and takes them | yes | yes | yes | yes | yes | yes |
//! | writes files that `ha-server` starts with | yes | yes | yes | yes | yes | yes |
//!
//! There are limits:
//!
//! - **Valkey 8.0.1 in a mixed cluster** may refuse to restart: "corrupted cluster config file". Remove each
//!   `,shard-id=…` from its `nodes.conf`, and it starts. It also lists too many shards, and a replica may
//!   copy all data after a failover. All three happen beside Redis 7.0, too, and three of our tests fail with
//!   that version. Prefer Valkey 9.
//! - **A cluster that also has Redis 7.0.** Its replicas send no shard ID, so after a failover they can,
//!   rarely, make Redis 7.2.4 to 8.10 hang. Our replicas always send one. Below a master of Redis 7.0 they
//!   send its node ID. Redis 7.2.0 to 7.2.7 and 7.4.0 to 7.4.2 save that, and can then refuse to restart, as
//!   above.
//! - **Newer types.** `ha-server` stops at a value of a [type that it does not have](#what-is-absent), and
//!   names the key. These include hashes and sets whose elements expire, the arrays of Redis 8.8, keys that
//!   `BLESS` protects, and the path hashes of Valkey 9.2. The message says "written by a newer server".
//! - **Newer settings.** Some settings, all off by default, give ordinary data a form that `ha-server`
//!   refuses in the same way. In Redis they are `hash-min-template-entries`,
//!   `hash-rdb-load-min-template-entries` and `bitmap-default-roaring`. Valkey's `rdbcompression lz4` or
//!   `zstd` affects only files, not replicas.
//! - **Newer commands.** `ha-server` has the commands of Redis 7.0. `CLUSTER MIGRATION` (Redis 8.4) and
//!   `CLUSTER MIGRATESLOTS` (Valkey 9) move slots only between nodes that support them. An `ha-server`
//!   replica follows its master through such a move.
//! - **Newer writes.** Without those settings, a replica follows a master whose clients write with commands
//!   that `ha-server` has, even with newer options (`SET … IFEQ`, `BITOP DIFF`, `AGGREGATE COUNT`,
//!   `MOVE … REPLACE`), and so does loading an append-only file. Its own clients cannot use these options. At
//!   any other write, such as `HEXPIRE` or `MSETEX`, it [halts](#what-a-replica-cannot-apply).
//! - **`ZINTERSTORE` of an infinite score with weight 0.** Valkey 9.2 counts infinity times 0 as 0 in
//!   every input, and Redis and `ha-server` only in the smallest one. A replica computes the result itself,
//!   so behind such a master it can store a different score, as an older Valkey replica does.
//! - **`WAIT` after a read.** In Redis 7.0 and `ha-server`, `WAIT` also covers what the client has read. In
//!   Redis 8 and Valkey 9 it covers the stream only up to the client's own last write.
//! - **Several databases in a cluster** (Valkey 9). An `ha-server` cluster node has only database 0.
//!   `ha-cli --cluster` moves the keys of all databases between Valkey nodes, and refuses to move them to a
//!   node that lacks their database.
//! - **A second connection for snapshots** (`repl-rdb-channel`, `dual-channel-replication-enabled`) is used
//!   only if both sides support it.
//! - **Light headers.** Valkey's nodes send one another shorter packets, and full ones to `ha-server`.

mod blocked_clients;
mod cluster;
mod configs;
mod files;
mod open_migrations;
mod propagation;
mod replication;
mod shard_ids;
mod slots;
mod tools;
mod unsupported_types;

//! The cluster in the page: scenes with complete nodes, and the engine that plays them.
//!
//! [`run`] is a pure function from a JSON request to a JSON run. The page's worker calls it in WebAssembly,
//! and `cargo book serve --mine` calls it natively. `book/tools/engine/build` writes the WebAssembly file,
//! `book/src/play/engine.wasm`, and `cargo test --package book-engine -- --ignored` fails when that file is
//! stale.
//!
//! # A request
//!
//! ```
//! let request = r#"{"version": 1, "scene": "lost-write", "seed": 1,
//!     "settings": {"min-replicas-to-write": "0"},
//!     "acts": [{"at": 1000, "do": "load", "client": "client", "every": 500},
//!              {"at": 3000, "do": "kill", "host": "redis-1"}],
//!     "until": 20000, "after": 0}"#;
//! let answer = book_engine::run(request);
//! assert!(answer.contains(r#""name":"promoted","host":"redis-2""#));
//! ```
//!
//! Times are milliseconds from the end of the scene's setup. `acts` are sorted by time. The answer has only
//! the events later than `after`, or all of them if `after` is 0. `{"version": 1, "scenes": true}` returns
//! the list of all scenes, with their hosts and settings.
//!
//! `scene` can be a name, or an object like the `[scene]` table of a `promises.toml` (see `book/PAGES.md`).
//! `"mistakes": {"s1": ["5.2/half-is-enough"]}` makes the host `s1` run that known wrong answer from time 0.
//! The nodes have the bugs of Redis 7.0, except for those in `"fixes": ["ignores-lost-data"]` or `["all"]`.
//!
//! The acts, by their `do`:
//!
//! - `kill`, `restart`, `pause`, `resume` act on the process of `host`. Data that is synced to disk survives.
//!   A `kill` also keeps a random part of the rest. With `"unsynced": "kept"` it keeps all of it, as the page
//!   cache does when only the process dies, and with `"unsynced": "lost"` none, as after a power loss.
//! - `stop` shuts `host` down in order. `lose-data` kills it and deletes all but its configuration files, and
//!   `new-address` kills it and changes its IP address.
//! - `fill-disk` and `free-disk` make the disk of `host` full, and free it again.
//! - `slow-disk` makes each `fsync` of `host` take `ms`, until the process ends.
//! - `cut` and `heal` block and unblock the links between the host lists `from` and `to`. `"oneWay": true`
//!   cuts one direction.
//! - `slow` delays messages between `from` and `to` by up to `ms`, and `fast` removes the delay.
//! - `heal-all` restores all links. Processes that are down stay down.
//! - `jump` moves the clock of `host` by `ms`.
//! - `write` makes `client` write once.
//! - `load` makes `client` write at intervals of `every` milliseconds; 0 stops the load. A cluster client
//!   waits for each reply before it writes again.
//! - `ask` types `command` at `host`. At a client, the command uses that client's connection, so the reply
//!   may come late or never. A node keeps the terminal's connection open, and a command that blocks waits
//!   until the next command interrupts it.
//!
//! The host `operator` moves a slot: each of its writes is one step.
//!
//! # A run
//!
//! A run has `hosts`, and these lists, each sorted by time:
//!
//! - `events`: as in a recorded [trace](sim::Trace). `"quiet": true` marks a keepalive; most keepalives are
//!   left out.
//! - `states`: the state of a host from that time on. `serves` is whether a cluster node serves clients, and
//!   `sees` lists the hosts that it considers down. `backlog` is the offset at which its backlog begins.
//! - `links`: changes to one direction of a link. `cut` is true or false, and `ms` is null when the delay is
//!   removed.
//! - `writes`: identified by `key`. A write is listed again if it is answered or lost later than `after`.
//! - `typed`, if there are any: the writes that `ask` has sent and that have a reply, identified by `act`.
//!   `lost` is the time at which the last copy was lost, and `untracked` the time from which the engine
//!   cannot tell. A transaction is one write.
//! - `keys`, only if the request has `"keys": true`: the keys that were `added` to the memory of a `host`, or
//!   `removed` from it.
//! - `transfers`, also only with `"keys": true`: the progress of each full synchronisation, by its `number`.
//!   The master has `sent` a part of the snapshot's `size` to the `replica`, and has `buffered` new writes up
//!   to a `limit`. The `outcome` is null, and finally `complete`, `overflow` or `interrupted`.
//! - `answers`: terminal output, with the index of the act that caused it.
//! - `moments`: notable events, each with one sentence for the reader.
//!
//! # A summary
//!
//! `"summary": {"hold": 38000, "repair": [{"do": "resume", "host": "redis-1"}]}` asks only for the outcome of
//! a failure, which is much faster. The failure lasts until the time `hold`, and then until all clients write
//! again, at most to `until`. Then the `repair` acts happen, and the run ends when the nodes agree.
//!
//! - `clients`: whether each has `recovered` before the repair and is `writing` at the end, and its
//!   `downtime`: the longest time from a write to the next `OK`, on the worst shard. Its `shards` have
//!   the start and end of all such `waits`, and the times of the writes that are `lost`.
//! - `acknowledged` and `lost` count writes, and `agreed` is whether the nodes agree at the end.
//! - `states` has each host before the repair, and `moments` those that need no log.
//! - A request for a run with the repair at the time `repaired`, up to `until`, shows the same events.
//!
//! # Pasted text
//!
//! `{"version": 1, "paste": ["…", "…"]}` reads configuration files and command output, and answers with a
//! deployment. The module `paste` describes the request and the answer.
//!
//! # A demo
//!
//! A demo needs no cluster. Its request has `experiment` in place of `scene`, and the chapters' own
//! code answers:
//!
//! - `{"version": 1, "demo": "servers", "way": "ring", "count": 4}`: the server of each page `before`
//!   and `after` a fifth server joins. `way` is `modulo`, `ring` or `slots`.
//! - `{"version": 1, "demo": "ring", "count": 3}`: the positions and owners of a few keys when a fourth
//!   server joins, under `modulo`, `ring` and `slots`.
//! - `{"version": 1, "demo": "reads", "cut": 9}`: a command arrives in two pieces, the first with 9
//!   bytes. The answer has the names that a shop's customers see if the server treats each read as one
//!   command (`hasty`), and if it waits for a complete command (`patient`).
//!
//! The answer to an invalid request is `{"version": 1, "error": "…"}`, with one sentence for the reader.
//!
//! A request gets the same answer in the page and natively, except for platform details in replies:
//! `arch_bits` in `INFO`, and the memory use of clients.
//!
//! # Modules
//!
//! - `request` parses and validates a request.
//! - `demos` answers the requests that need no nodes.
//! - `scenes` are data: the [`Hosts`], and the settings that the reader can choose. An [`Action`] is an
//!   action on them.
//! - `simulation` advances time and performs the acts.
//! - `observer` records the `state` and the `keys` of each host, the `messages`, the `transfers`, the writes
//!   (in the `ledger` and in `typed_writes`) and the `moments`.
//! - `response` serialises the requested part of the run, and `summary` only its outcome.
//! - [`stepper`] plays a run event by event, for a caller that reacts to the events.

mod action;
mod cli;
mod clients;
mod demos;
mod engine;
mod error;
mod hosts;
mod keys;
mod ledger;
mod links;
mod messages;
mod moments;
mod observer;
mod paste;
mod request;
mod request_fields;
mod response;
mod roster;
mod scenes;
mod simulation;
mod state;
pub mod stepper;
mod summary;
mod terminal;
mod transfers;
mod typed_writes;
#[cfg(target_arch = "wasm32")]
mod wasm;

pub use action::Action;
pub use engine::{Engine, panic_message};
pub use error::Error;
pub use hosts::{Hosts, Role};

use std::cell::RefCell;

thread_local! {
    static ENGINE: RefCell<Engine> = RefCell::default();
}

/// Plays a request. The answer does not depend on earlier requests.
pub fn run(request: &str) -> String {
    ENGINE.with_borrow_mut(|engine| engine.run(request))
}

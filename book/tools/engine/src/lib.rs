//! The cluster in the page: scenes with whole nodes, and the engine that plays them.
//!
//! [`run`] is a pure function: a request in JSON goes in, a run in JSON comes out. The page's worker calls it in WebAssembly, and
//! `cargo book serve` calls the same function natively. The page's file is `book/src/play/engine.wasm`; `book/tools/engine/build` makes
//! it, and `cargo test --package play -- --ignored` says when it has to.
//!
//! # A request
//!
//! ```
//! let request = r#"{"version": 1, "scene": "lost-write", "seed": 1, "settings": {"min-replicas-to-write": "0"},
//!     "acts": [{"at": 1000, "do": "load", "client": "client", "every": 500},
//!              {"at": 3000, "do": "kill", "host": "master"}],
//!     "until": 20000, "after": 0}"#;
//! let answer = play::run(request);
//! assert!(answer.contains(r#""name":"promoted","host":"replica-1""#));
//! ```
//!
//! Times are milliseconds from the moment at which the scene is set. `acts` are in order of time. With `after` only what happened
//! later is returned; at 0, everything. `{"version": 1, "scenes": true}` returns the list of all scenes, with their hosts and settings.
//!
//! In place of a name, `scene` can be an object that describes a scene, as `[scene]` in a `promises.toml` does (see `book/PAGES.md`).
//! `"mistakes": {"s1": ["5.2/half-is-enough"]}` gives hosts known wrong answers, from time 0 on.
//!
//! | `do` | with | what happens |
//! |---|---|---|
//! | `kill` `restart` `pause` `resume` | `host` | to the process; what it has synced to its disk stays |
//! | `fill-disk` `free-disk` | `host` | there is no room on the disk of a node; there is again |
//! | `slow-disk` | `host`, `ms` | each `fsync` takes so long, until the process ends |
//! | `cut` `heal` | `from`, `to` | nothing gets through between two lists of hosts; everything does. `"oneWay": true` cuts one direction |
//! | `slow` `fast` | `from`, `to`, `ms` | a message takes up to so long; as long as usual |
//! | `heal-all` | | all links are as they were. Processes that are down stay down |
//! | `jump` | `host`, `ms` | its clock jumps |
//! | `write` | `client` | one write now |
//! | `load` | `client`, `every` | writes at this pace; 0 ends it. In a cluster a client waits for one answer before it writes again |
//! | `ask` | `host`, `command` | the reader types a command there. At a client it travels over that client's connection, and the answer may come late, or never |
//!
//! The host `operator` moves a slot: each of its writes is one step.
//!
//! # A run
//!
//! `hosts`, and lists in order of time:
//!
//! - `events`: as a recorded [trace](sim::Trace) has them. `"quiet": true` marks a keepalive; most keepalives are left out.
//! - `states`: the state of a host from then on. `serves`: whether a node of a cluster serves clients. `sees`: the hosts that it considers down.
//! - `links`: each goes one way. `cut` is true or false; `ms` is null once the link is as fast as usual.
//! - `writes`: known by their `key`. One comes again if `after` lies between it and its answer or its loss.
//! - `answers`: what terminals show, by the place of the act.
//! - `moments`: what happens, each in one sentence for the reader.
//!
//! # An experiment
//!
//! An experiment needs no cluster. Its request has `experiment` in place of `scene`, and the chapters' own code answers:
//!
//! - `{"version": 1, "experiment": "servers", "way": "ring", "count": 4}`: which server has each page `before` a fifth joins four others, and
//!   `after`. `way` is `modulo`, `ring` or `slots`.
//! - `{"version": 1, "experiment": "reads", "cut": 9}`: a command arrives in two pieces, the first with 9 bytes. What a shop shows its
//!   customers, if its server treats each read as one command (`hasty`), and if it waits (`patient`).
//!
//! The answer to a request that cannot be played is `{"version": 1, "error": "…"}`, one sentence that says what to do.
//!
//! The same request gets the same answer, in the page and natively, but for what a node tells of its own machine: `arch_bits` in
//! `INFO`, and how much memory its clients take.
//!
//! # Inside
//!
//! - `request` reads what the page wants, and says what is wrong with it.
//! - `experiments` have no nodes, and no time.
//! - `scenes` are data: which [`Hosts`] are there, which settings can be chosen. An [`Act`] is what the reader does to them.
//! - `simulation` plays a request: it lets time pass and does what the reader does.
//! - `observer` records what happens: the `state` of each host, each `message`, each write in the `ledger`, and the `moments`.
//! - `answer` writes down the part of the run that was asked for.
//! - [`stepper`] plays a run for a program that chooses its next act by what has happened.

mod act;
mod answer;
mod cli;
mod engine;
mod experiments;
mod fields;
mod hosts;
mod ledger;
mod links;
mod messages;
mod moments;
mod observer;
mod request;
mod roster;
mod scenes;
mod simulation;
mod state;
pub mod stepper;
mod terminal;
#[cfg(target_arch = "wasm32")]
mod wasm;

pub use act::Act;
pub use engine::{Engine, panic_message};
pub use hosts::{Hosts, Role};

use std::cell::RefCell;

thread_local! {
    static ENGINE: RefCell<Engine> = RefCell::default();
}

/// Plays a request. The same request gets the same answer, whatever was asked before.
pub fn run(request: &str) -> String {
    ENGINE.with_borrow_mut(|engine| engine.run(request))
}

//! Chapter 10: Running it.
//!
//! **The problem.** Everything works until a cable breaks, a buffer is too small, a rack loses power, or everybody
//! asks for the same key. An operator should know beforehand what happens then.
//!
//! **The idea.** Break it on purpose, and watch. Your answers are fault schedules ([`drill::Schedule`]), lines of
//! configuration files ([`drill::Settings`]) and plans. The simulator tries them on whole nodes, always with the
//! reference layers of chapters 0 to 9, and only the outcome counts. `ha-server` runs nothing of this lab, so the lab
//! has no feature there.
//!
//! | file | what to do there | exercise |
//! |---|---|---|
//! | [`loss`] | lose a write that a master has acknowledged | 10.1 |
//! | [`bound`] | choose the settings that limit the loss | 10.2 |
//! | [`confirmed`] | lose a write that a replica has confirmed | 10.3 |
//! | [`full_loop`] | cause one full synchronisation after the other | 10.4 |
//! | [`mod@sizes`] | choose the buffer sizes that prevent it | 10.5 |
//! | [`stale`] | read old data from a replica that says that its link is up | 10.6 |
//! | [`stop`] | stop a whole cluster while most of its nodes hear each other | 10.7 |
//! | [`racks`] | place the nodes so that the cluster survives the loss of any rack | 10.8 |
//! | [`cures`] | repair six clusters that elect nobody, with one line each | 10.9 |
//! | [`skew`] | find full slots, a big key and a hot key, and make the memory even | 10.10 |
//!
//! # Differences from Redis
//!
//! None: the settings are Redis's own directives.

// Bodies between `// <exercise N.M>` and `// </exercise>` are yours; the rest is given. This crate starts from
// generated code: `cargo workbook reset N.M` puts a body back.
//
// The last two lines of `Cargo.toml` turn off a few warnings, such as those about unused variables.
// While bodies are missing, what they will use looks unused or odd. Delete these two lines when you are done.

pub mod bound;
pub mod confirmed;
pub mod cures;
pub mod full_loop;
pub mod loss;
pub mod racks;
pub mod sizes;
pub mod skew;
pub mod stale;
pub mod stop;

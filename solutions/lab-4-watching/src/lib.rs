//! Chapter 4: Sentinel, first half: is the master down?
//!
//! **The problem.** A process that does not answer may be dead, slow, or cut off from one observer only. That
//! observer cannot tell which.
//!
//! **The idea.** Each sentinel pings every instance that it monitors. If one stays silent, the sentinel
//! considers it subjectively down (SDOWN). That is only one sentinel's *opinion*. A master is objectively
//! down (ODOWN) when a *quorum* of sentinels share the opinion. Only masters can be objectively down.
//!
//! | exercise | kind               | file           | subject                          |
//! | -------- | ------------------ | -------------- | -------------------------------- |
//! | 4.2      | core               | `contact.rs`   | Valid PING replies               |
//! | 4.5      | core               | `sdown.rs`     | SDOWN: subjectively down         |
//! | 4.7      | core               | `opinions.rs`  | ODOWN: objectively down          |
//! | 4.10     | design task        | `task.rs`      | Failure detection: dead or slow? |
//! | 4.8      | extra, recommended | `opinions.rs`  | SENTINEL is-master-down-by-addr  |
//! | 4.1      | extra              | `schedule.rs`  | Scheduling INFO, PING and hello  |
//! | 4.3      | extra              | `hello.rs`     | Parsing hello messages           |
//! | 4.4      | extra              | `discovery.rs` | Sentinel discovery               |
//! | 4.6      | extra              | `sdown.rs`     | Detecting dead connections       |
//! | 4.9      | extra              | `tilt.rs`      | TILT mode                        |
//!
//! # Differences from Redis
//!
//! - [`Hello::parse`] refuses three things that Redis 7.0 accepts: an epoch that is not a number (Redis reads
//!   0), a run ID that does not have 40 characters, and port 0, for the sender and even for the master.
//! - An opinion expires by its age ([`Opinions::down_count`]), and another sentinel's vote with its epoch.
//!   Redis drops both together when that sentinel has not answered for more than five seconds.
//! - `master-reboot-down-after-period` limits how long a restarted master may answer `LOADING`. The node
//!   applies it outside this layer, so [`Contact::record_reply`] ignores it.

pub mod contact;
pub mod discovery;
pub mod hello;
pub mod opinions;
pub mod schedule;
pub mod sdown;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;
pub mod tilt;

pub use contact::Contact;
pub use discovery::{HelloSender, Peer, identify_sender};
pub use hello::{Hello, HelloError};
pub use opinions::{
    OPINION_VALIDITY_MULT, Opinions, PeerStatus, is_master_down_by_addr, objectively_down, whom_to_ask,
};
pub use schedule::{Kind, Probe, due};
pub use sdown::{command_link_is_dead, hello_link_is_dead, subjectively_down};
pub use tilt::{Tilt, TiltStep};

//! Chapter 1: one master, one replica.
//!
//! **The problem.** Two nodes should hold the same data, even if one starts late, the network between them
//! fails, and clients keep writing.
//!
//! **The idea.** A master's writes form one *stream* of commands. A replica loads a *snapshot* of the
//! master's data, and then follows the stream from exactly the point at which the master started the
//! snapshot. Both sides count the bytes of the stream. That number is the *replication offset*.
//!
//! | exercise | kind               | file           | subject                          |
//! | -------- | ------------------ | -------------- | -------------------------------- |
//! | 1.1      | core               | `handshake.rs` | The replication handshake        |
//! | 1.3      | core               | `transfer.rs`  | Receiving the snapshot           |
//! | 1.4      | core               | `full_sync.rs` | Full sync: snapshot, then stream |
//! | 1.10     | design task        | `task.rs`      | Keeping a replica in sync        |
//! | 1.6      | extra, recommended | `stream.rs`    | Reading the replication stream   |
//! | 1.2      | extra              | `handshake.rs` | Parsing the PSYNC reply          |
//! | 1.5      | extra              | `stream.rs`    | Writing the replication stream   |
//! | 1.7      | extra              | `read_only.rs` | READONLY, MASTERDOWN and LOADING |
//! | 1.8      | extra              | `read_only.rs` | Key expiry on replicas           |
//! | 1.9      | extra              | `role.rs`      | REPLICAOF: changing roles        |
//!
//! [`link`] is given. It combines these parts into one state machine for the replica.
//!
//! # Differences from Redis
//!
//! - **The handshake.** Redis sends `AUTH` and the `REPLCONF`s together and reads the replies afterwards,
//!   which saves round trips. We send one command at a time, so that you can see what each reply decides.
//! - **Old masters.** If a master does not know `PSYNC`, Redis falls back to `SYNC`, the command from before
//!   Redis 2.8 (2013). It does so after any unexpected error, such as `NOAUTH`, and if `SYNC` fails too, it
//!   reconnects without a pause. We end the attempt, and wait.
//! - **Malformed replies.** Redis accepts a `+FULLRESYNC` with an invalid replication ID, and loads the
//!   snapshot under an empty ID. It ignores a malformed ID after `+CONTINUE`, and crashes on a `+CONTINUE`
//!   that it did not request. We end the attempt in each case, because offsets need a starting position that
//!   both sides know.
//! - **The EOF delimiter.** Redis compares the delimiter with the last 40 bytes that it has read. That works
//!   because a Redis master sends nothing after the delimiter until the replica has sent an ACK. We search
//!   for the delimiter itself, so the stream may follow in the same packet.
//! - **Memory.** By default a Redis replica writes the snapshot to disk, deletes its old data and then loads
//!   the file (`repl-diskless-load`). So it never needs memory for both data sets, and it answers `LOADING`
//!   in the meantime. We load the snapshot into a second data set while it arrives, and swap the two at the
//!   end. That needs memory for both, and keeps the old data readable until the new data is complete.
//! - **A failed transfer or a timeout.** Redis reconnects at once. We wait [`LinkConfig::retry`], so that a
//!   snapshot that cannot be loaded does not make the master create snapshots in a tight loop.
//! - **The first ACK.** Redis sends it at once only after a snapshot with an EOF delimiter. We always do. A
//!   Redis master whose snapshot process has not ended yet ignores this ACK, and begins the stream with the
//!   next one, a second later.

pub mod full_sync;
pub mod handshake;
pub mod link;
pub mod read_only;
pub mod role;
pub mod stream;
#[allow(missing_docs, reason = "types of a design are its author's own")]
pub mod task;
pub mod transfer;

// Answers may use this crate. Naming it here keeps cargo from warning that it is unused.
use memchr as _;

pub use full_sync::{AttachedReplica, Phase};
pub use handshake::{LinkConfig, Next, PsyncReply, Step, command, on_reply, parse_psync_reply};
pub use link::{Link, LinkInput, LinkOutput, LinkState};
pub use read_only::{CommandFlags, NodeState, Refusal, expired_key, may_run};
pub use role::{ReplicaOf, RoleStep, replicaof};
pub use stream::{Apply, StreamReader, StreamWriter};
pub use transfer::{Chunk, Framing, Transfer, TransferError};

//! `ha-cli --cluster …`: the cluster manager.
//!
//! The code of chapter 8 makes the decisions: which slots move ([`plan`]), the next step of a migration
//! ([`transfer`]), and how to repair an open slot ([`fix`](node::layers::redirection::fix)). This module does
//! the I/O. Its output matches `redis-cli --cluster` wherever scripts and users rely on it.
//!
//! # Differences from Redis
//!
//! - It migrates sixteen slots concurrently. Each slot goes through the same steps in the same order.
//! - The first Ctrl-C finishes the slots in progress. `redis-cli` exits at once, and may leave a slot open,
//!   as both programs do on SIGTERM and SIGHUP.
//! - `fix` finishes an interrupted migration, and assigns a slot only after its keys have arrived.
//!   `redis-cli` first assigns it to the master with the most keys, which then answers for keys that it
//!   lacks.
//! - `fix` gives uncovered slots without keys to the masters with the fewest slots, in ranges, so that their
//!   shares even out. `redis-cli` picks a master at random for each slot.
//! - On Valkey, `fix` refuses to begin if a slot is split over several masters and has no single owner.
//! - `--cluster-search-multiple-owners` also notices stranded keys that Redis 8.8 leaves out of
//!   `CLUSTER COUNTKEYSINSLOT`.
//! - `create` first releases the slots of an earlier attempt whose nodes never met, so a second attempt may
//!   have another layout. `redis-cli` leaves those slots where they are.
//! - A node ID may be shortened to a unique prefix, except for `del-node`.
//! - `add-node` replies `No such master ID` to a replica's ID. `redis-cli` goes on, and fails later.
//! - After an unknown node ID, `reshard` asks again. `redis-cli` exits.
//! - Before it changes a cluster, and after it has moved slots, it waits up to ten seconds until the nodes
//!   agree and all masters are serving. With `redis-cli`, a second command may come too early.
//! - It moves and counts the keys of all databases, which a Valkey 9 cluster may have. It refuses to begin if
//!   the target lacks one of them.
//! - `del-node` refuses a master that still has keys or open slots.
//! - It warns about a `--cluster-…` option that has no effect on the command, and rejects
//!   `--cluster-simulate` for commands that would change the cluster anyway.
//! - It compares a key that exists on both source and target by reading both values. `redis-cli` compares
//!   digests, which requires `DEBUG` to be enabled.
//! - A list of slots is written as ranges.
//! - `import` and `backup` are not supported.
//!
//! [`plan`]: node::layers::redirection::plan
//! [`transfer`]: node::layers::redirection::transfer

mod args;
mod busy_key;
mod call;
mod check;
mod console;
mod create;
mod fix;
pub(super) mod interrupt;
mod keys;
mod layout;
mod links;
mod member;
mod membership;
mod orphaned_keys;
mod preflight;
mod rebalance;
pub(super) mod reorder_args;
mod repair;
mod reshard;
mod slot_migration;
mod view;

use std::ffi::OsString;

use anyhow::{Result, bail};
use core_types::Endpoint;

pub(super) use args::ClusterArgs;
use args::{Moving, Task};
use console::Reported;
use links::{Argv, Links};
use view::View;

impl ClusterArgs {
    /// Whether the command changes the cluster in several steps.
    pub(super) fn changes_cluster(&self) -> bool {
        !matches!(self.task, Task::Check { .. } | Task::Info { .. } | Task::Call { .. })
    }
}

/// Runs a cluster command. On failure, prints the error and returns false.
pub(super) fn run(mut args: ClusterArgs) -> bool {
    if args.login.resolve().warn {
        super::warn_about_password();
    }
    if args.askpass {
        args.login.password = super::ask_password();
    }
    args.yes |= std::env::var_os("REDISCLI_CLUSTER_YES").is_some_and(|value| value == "1");
    match perform(args) {
        Ok(()) => true,
        Err(error) if error.is::<Reported>() => false,
        Err(error) => {
            console::error(format!("{error:#}"));
            false
        }
    }
}

fn perform(args: ClusterArgs) -> Result<()> {
    let moving = match &args.task {
        Task::Fix(options) => options.moving,
        Task::Reshard(options) => options.moving,
        Task::Rebalance(options) => options.moving,
        // These commands move no keys, so only the reply timeout matters.
        _ => Moving { timeout: 10_000, ..Moving::default() },
    };
    let links = &mut Links::new(args.login, moving, args.connect_timeout);
    match args.task {
        Task::Create { nodes, replicas } => {
            let nodes: Vec<Endpoint> = nodes.into_iter().map(|node| node.0).collect();
            create::create(links, &nodes, replicas, args.yes)
        }
        Task::Check { entry, several_owners } => {
            let view = View::load(links, &entry.endpoint()?)?;
            let is_counted = check::info(links, &view);
            let health = check::check(links, &view, false);
            let contested = several_owners
                && !check::several_owners(links, &view, orphaned_keys::count_or_fail)?.is_empty();
            if is_counted && health.is_good() && !contested { Ok(()) } else { bail!(Reported) }
        }
        Task::Info { entry } => {
            let view = View::load(links, &entry.endpoint()?)?;
            if check::info(links, &view) { Ok(()) } else { bail!(Reported) }
        }
        Task::Fix(options) => fix::run(links, &options),
        Task::Reshard(options) => reshard::run(links, &options, args.yes),
        Task::Rebalance(options) => rebalance::run(links, &options),
        Task::AddNode { new, entry, replica, master } => {
            let view = preflight::load(links, &entry.0)?;
            membership::add(links, &new.0, &view, replica, master.as_deref())
        }
        Task::DelNode { entry, id } => {
            let view = View::load(links, &entry.0)?;
            membership::remove(links, &view, &id)
        }
        Task::Call { entry, command, masters, replicas, stdin_is_last, stdin_tag } => {
            let mut command: Argv = command.into_iter().map(OsString::into_encoded_bytes).collect();
            super::arg_from_stdin(stdin_is_last, stdin_tag.as_deref(), &mut command)?;
            let view = View::load(links, &entry.0)?;
            let nodes =
                view.members.iter().filter(|node| if node.is_replica() { !masters } else { !replicas });
            call::call(links, &Vec::from_iter(nodes), &command)
        }
        Task::SetTimeout { entry, milliseconds } => {
            let view = View::load(links, &entry.0)?;
            call::set_timeout(links, &view, milliseconds)
        }
        Task::Import { .. } => bail!("`import` is not supported: use redis-cli, or MIGRATE."),
        Task::Backup { .. } => bail!("`backup` is not supported: use redis-cli, or SAVE on each node."),
    }
}

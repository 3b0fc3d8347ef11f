//! `ha-cli --cluster …`: looks after a cluster.
//!
//! What is decided here is decided by chapter 8: which slots move ([`plan`]), what a transfer does next
//! ([`transfer`]), what an open slot needs ([`fix`](node::layers::redirection::fix)). This is the part that talks to
//! the nodes, and to the user. It writes what `redis-cli --cluster` writes, as far as scripts and people look for it.
//!
//! # Differences from Redis
//!
//! - Slots are moved sixteen at a time, not one after the other; each of them in the same order of steps.
//! - A node's id may be shortened wherever one is named, if it is clear which one is meant.
//! - Before it changes a cluster, it waits up to ten seconds until the nodes agree and all masters serve.
//!   After moving slots it waits again. With `redis-cli` a second command may come too early.
//! - It moves and counts the keys of all databases, which a Valkey 9 cluster may have. It refuses to begin if
//!   the target lacks one of them.
//! - `del-node` refuses a master that still has keys or open slots.
//! - It warns about a `--cluster-…` option that has no effect on the command, and refuses
//!   `--cluster-simulate` where the cluster would be changed all the same.
//! - Keys that are on both sides of a slot are compared by `DUMP` before one of them is overwritten; `redis-cli`
//!   compares digests, which a server shows only if `DEBUG` is allowed.
//! - A list of slots is written as ranges.
//! - `import` and `backup` are missing.
//!
//! [`plan`]: node::layers::redirection::plan
//! [`transfer`]: node::layers::redirection::transfer

mod args;
mod call;
mod check;
mod console;
mod create;
mod fix;
mod keys;
mod layout;
mod links;
mod member;
mod membership;
mod mover;
pub(super) mod options;
mod ready;
mod rebalance;
mod reshard;
mod view;

use std::ffi::OsString;

use core_types::Endpoint;

pub(super) use args::ClusterArgs;
use args::{Moving, Task};
use call::Which;
use console::Failure;
use links::{Links, Words};
use view::View;

/// Runs one of the cluster's commands. False if it did not succeed; the user has been told why.
pub(super) fn run(mut args: ClusterArgs) -> bool {
    if args.login.settle().warn {
        super::warn_about_password();
    }
    if args.askpass {
        args.login.password = console::ask_password();
    }
    match perform(args) {
        Ok(()) => true,
        Err(Failure::Reported) => false,
        Err(Failure::Because(why)) => {
            console::error(why);
            false
        }
    }
}

fn perform(args: ClusterArgs) -> Result<(), Failure> {
    let moving = match &args.task {
        Task::Fix(options) => options.moving,
        Task::Reshard(options) => options.moving,
        Task::Rebalance(options) => options.moving,
        // No keys are moved: only the time for an answer counts.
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
            check::info(links, &view);
            let health = check::check(links, &view, false);
            let doubled = several_owners && !check::several_owners(&view).is_empty();
            if health.is_good() && !doubled { Ok(()) } else { Err(Failure::Reported) }
        }
        Task::Info { entry } => {
            let view = View::load(links, &entry.endpoint()?)?;
            check::info(links, &view);
            Ok(())
        }
        Task::Fix(options) => fix::run(links, &options),
        Task::Reshard(options) => reshard::run(links, &options, args.yes),
        Task::Rebalance(options) => rebalance::run(links, &options),
        Task::AddNode { new, entry, replica, master } => {
            let view = ready::load(links, &entry.0)?;
            membership::add(links, &new.0, &view, replica, master.as_deref())
        }
        Task::DelNode { entry, id } => {
            let view = View::load(links, &entry.0)?;
            membership::remove(links, &view, &id)
        }
        Task::Call { entry, command, masters, replicas, stdin_is_last, stdin_tag } => {
            let mut command: Words = command.into_iter().map(OsString::into_encoded_bytes).collect();
            super::words_from_stdin(stdin_is_last, stdin_tag.as_deref(), &mut command)?;
            let which = match (masters, replicas) {
                (true, _) => Which::Masters,
                (false, true) => Which::Replicas,
                (false, false) => Which::All,
            };
            let view = View::load(links, &entry.0)?;
            call::call(links, &view, which, &command)
        }
        Task::SetTimeout { entry, milliseconds } => {
            let view = View::load(links, &entry.0)?;
            call::set_timeout(links, &view, milliseconds)
        }
        Task::Import { .. } => Err("`import` is not supported: use redis-cli, or MIGRATE.".into()),
        Task::Backup { .. } => Err("`backup` is not supported: use redis-cli, or SAVE on each node.".into()),
    }
}

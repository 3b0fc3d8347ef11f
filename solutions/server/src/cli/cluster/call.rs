//! `call` and `set-timeout`: run the same command on every node.

use anyhow::{Result, bail, ensure};
use core_types::Frame;

use super::super::format::raw;
use super::console::{self, Reported};
use super::links::{Argv, Links, argv};
use super::member::Member;
use super::view::View;

/// Runs a command on these nodes and prints the replies.
pub(super) fn call(links: &mut Links, nodes: &[&Member], command: &Argv) -> Result<()> {
    let shown: Vec<_> = command.iter().map(|arg| String::from_utf8_lossy(arg)).collect();
    console::step(format!("Calling {}", shown.join(" ")));
    let replies = links.round(nodes.iter().map(|node| (node.at.clone(), command.clone())).collect());
    for (Member { at, .. }, reply) in nodes.iter().zip(replies) {
        match reply {
            Ok(reply) => outln!("{at}: {}", String::from_utf8_lossy(&raw(&reply, b"\n"))),
            Err(error) => outln!("{at}: Failed! {error}"),
        }
    }
    Ok(())
}

/// Sets `cluster-node-timeout` on every node and rewrites the configuration files.
pub(super) fn set_timeout(links: &mut Links, view: &View, milliseconds: u64) -> Result<()> {
    ensure!(milliseconds >= 100, "Setting a node timeout of less than 100 milliseconds is a bad idea.");
    console::step("Reconfiguring node timeout in every cluster node...");
    let (mut good, mut bad) = (0, 0);
    for member in &view.members {
        let at = &member.at;
        let set = argv(format!("CONFIG SET cluster-node-timeout {milliseconds}"));
        let replies = links.round(vec![(at.clone(), set), (at.clone(), argv("CONFIG REWRITE"))]);
        let problem = replies.into_iter().find_map(|reply| match reply {
            Ok(Frame::Error(why)) => Some(why),
            Ok(_) => None,
            Err(error) => Some(error.to_string()),
        });
        match problem {
            None => {
                outln!("*** New timeout set for {at}");
                good += 1;
            }
            Some(why) => {
                console::error(format!("Setting node-timeout for {at}: {why}"));
                bad += 1;
            }
        }
    }
    console::step(format!("New node timeout set. {good} OK, {bad} ERR."));
    if bad == 0 { Ok(()) } else { bail!(Reported) }
}

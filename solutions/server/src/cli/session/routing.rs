//! Chooses the node for a command under `-c`.
//!
//! If a node is unreachable, a command with a key may try another one, because a node that does not serve the
//! key refuses the command. A command without a key, such as `FLUSHALL`, would run there, so it never moves.

use core_types::{Frame, Slot};
use node::layers::redirection::{Answer, Next};

use super::{Outcome, Session};
use crate::cli::cluster_routing::{ClusterRouting, redirection};

impl Session {
    /// Runs a command. Inside `MULTI` it stays on the current server, which holds the transaction.
    pub(super) fn route(&mut self, command: &[Vec<u8>]) -> Outcome {
        let Some(mut cluster_routing) = self.cluster_routing.take_if(|_| !self.transaction.is_in_multi())
        else {
            return self.attempt(command, false);
        };
        let slot = self.find_slot(&mut cluster_routing, command);
        let outcome = if self.interrupted {
            Outcome::NotSent
        } else {
            self.follow(&mut cluster_routing, slot, command)
        };
        self.cluster_routing = Some(cluster_routing);
        outcome
    }

    /// Finds the slot of a command's first key, and reloads a stale slot table. These requests only read, so
    /// any node may answer them.
    fn find_slot(&mut self, cluster_routing: &mut ClusterRouting, command: &[Vec<u8>]) -> Option<Slot> {
        if !cluster_routing.is_routing() {
            return None;
        }
        let mut nodes = [self.here.clone()].into_iter().chain(cluster_routing.nodes().iter().cloned());
        let address = nodes.find(|address| self.connect_to(address).is_ok())?;
        let client = &mut self.connections.get_mut(&address)?.client;
        let guard = self.interrupt.guard(client);
        cluster_routing.refresh(client, &address);
        let slot = cluster_routing.slot_of(client, command);
        drop(guard);
        self.interrupted = self.interrupt.take();
        if self.interrupted {
            outln!("");
            self.disconnect(&address);
        }
        slot
    }

    /// Sends a command to the node that the slot table names, and follows redirections.
    fn follow(
        &mut self,
        cluster_routing: &mut ClusterRouting,
        slot: Option<Slot>,
        command: &[Vec<u8>],
    ) -> Outcome {
        let mut request = cluster_routing.request(slot, &self.here);
        let mut unreachable = Vec::new();
        let outcome = loop {
            self.here = request.to.clone();
            let outcome = self.attempt(command, request.asking);
            let answer = match &outcome {
                Outcome::Reply(reply) if !self.interrupted => redirection(reply, &self.here),
                Outcome::NotSent if slot.is_some() => {
                    unreachable.push(self.here.clone());
                    Some(Answer::Broken)
                }
                _ => None,
            };
            let Some(answer) = answer else { break outcome };
            if matches!(cluster_routing.answered(&mut request, &answer), Next::Done | Next::GiveUp) {
                break outcome;
            }
            if unreachable.contains(&request.to) {
                break Outcome::NotSent;
            }
            if let Answer::Moved(slot, to) | Answer::Ask(slot, to) = answer
                && self.print_redirects
            {
                outln!("-> Redirected to slot [{slot}] located at {to}");
            }
        };
        // If no other node has served the key, go back. Otherwise, the next command without a key would run
        // on a node that was only asked for a redirection.
        if matches!(outcome, Outcome::NotSent | Outcome::Lost | Outcome::Reply(Frame::Error(_)))
            && let Some(first) = unreachable.into_iter().next()
        {
            self.here = first;
        }
        outcome
    }
}

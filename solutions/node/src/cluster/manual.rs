//! `CLUSTER FAILOVER`: an operator wants this replica to become master. Also what its master does about it.
//!
//! The replica asks its master to hold its clients' writes back (`MFSTART`). Until it has given up, the master says in
//! every packet that it is paused, and at which offset; the replica waits until it has applied the stream up to there, and
//! then stands for election at once, with the words that voters shall not mind that the master is alive. The clients'
//! writes lie where they are. When the master hears that it has been replaced, it becomes a replica, goes through them
//! again, and sends each to the new master.
//!
//! # Differences from Redis
//!
//! - A replica has caught up only while its link is up. In Redis a replica that has never synchronised takes over
//!   without the data if both offsets are 0.

use core_types::{Args, LogLevel, NodeId, Offset};

use super::arguments::Refusal;
use super::{Context, LinkId, Output};
use crate::layers::election::manual::{Manual, Master, Start, Way, begin, pause};
use crate::layers::safeguards::history::switchover_offset;

/// `CLUSTER FAILOVER [FORCE | TAKEOVER]`
pub(crate) fn failover(context: &mut Context<'_>, args: Args<'_>) -> Result<(), Refusal> {
    let way = match args.get(2) {
        None => Way::Plain,
        Some(word) if word.eq_ignore_ascii_case(b"force") => Way::Force,
        Some(word) if word.eq_ignore_ascii_case(b"takeover") => Way::Takeover,
        Some(_) => return Err("ERR syntax error".into()),
    };
    context.connect_before_first_tick();
    let (now, cluster) = (context.now, &mut *context.cluster);
    let myself = cluster.myself();
    let master = match myself.master.and_then(|id| cluster.member(&id)) {
        _ if myself.is_master() => Master::Myself,
        None => Master::Unknown,
        Some(master) => Master::Known { reachable: !master.has_failed() && master.link.is_some() },
    };
    let asked = myself.master;
    let start = begin(way, master).map_err(|why| format!("ERR {why}"))?;
    context.forget_failover_by_hand();
    let election = &mut context.cluster.election;
    election.begin_anew();
    match start {
        Start::AskMaster => {
            election.manual = Some(Manual::new(now, way));
            context.log(LogLevel::Warning, "Manual failover user request accepted.");
            if let Some(master) = asked {
                context.request_pause(master);
            }
        }
        Start::Stand => {
            election.manual = Some(Manual::new(now, way));
            context.log(LogLevel::Warning, "Forced failover user request accepted.");
            context.cluster.todo.election = true;
        }
        Start::TakeOver => {
            context.log(LogLevel::Warning, "Taking over the master (user request).");
            context.bump_config_epoch();
            let epoch = context.cluster.myself().config_epoch;
            context.take_over(epoch);
        }
    }
    Ok(())
}

impl Context<'_> {
    /// As a replica: the master has told where it paused. Have we got there?
    pub(super) fn catch_up_by_hand(&mut self) {
        let Some(applied) = switchover_offset(self.data.offset, self.synced_master().is_some()) else {
            return;
        };
        let cluster = &mut *self.cluster;
        if cluster.election.manual.as_mut().is_some_and(|manual| manual.catch_up(applied)) {
            cluster.todo.election = true;
            let text = "All master replication stream processed, manual failover can start.";
            self.log(LogLevel::Warning, text);
        }
    }

    /// As a replica: our master says in the header of a packet that it is paused, at this offset.
    pub(super) fn receive_pause(&mut self, sender: NodeId, offset: Offset) {
        let cluster = &mut *self.cluster;
        let myself = cluster.myself();
        if myself.is_master() || myself.master != Some(sender) {
            return;
        }
        if cluster.election.manual.as_mut().is_some_and(|manual| manual.hear_pause(offset)) {
            let text = format!("Received replication offset for paused master manual failover: {offset}");
            self.log(LogLevel::Warning, text);
        }
    }

    /// As a master: a replica asks us to pause (`MFSTART`), on this connection.
    pub(crate) fn receive_pause_request(&mut self, link: LinkId, sender: NodeId) {
        let now = self.now;
        let cluster = &*self.cluster;
        let is_mine = cluster.member(&sender).is_some_and(|member| member.master == Some(cluster.me()));
        let Some(pause) = pause(now, sender, is_mine) else { return };
        if self.data.is_migrating {
            return self.ask(Output::PauseLater { link, replica: sender });
        }
        self.forget_failover_by_hand();
        self.cluster.election.pause = Some(pause);
        self.log(LogLevel::Warning, format!("Manual failover requested by replica {sender}."));
        // The header of any packet tells the offset, and this one leaves now.
        self.send_heartbeat(link, bus::Kind::Ping);
    }

    /// As a master that has paused: the replica hears of the offset again and again.
    pub(super) fn announce_pause(&mut self) {
        if let Some(pause) = self.cluster.election.pause {
            self.send_heartbeat_to(pause.replica, bus::Kind::Ping);
        }
    }

    /// A failover that takes too long is called off, by the replica and by its master.
    pub(super) fn end_late_failover(&mut self) {
        let now = self.now;
        let election = &self.cluster.election;
        let late = election.manual.is_some_and(|manual| manual.is_over(now))
            || election.pause.is_some_and(|pause| now > pause.until);
        if late {
            self.log(LogLevel::Warning, "Manual failover timed out.");
            self.forget_failover_by_hand();
        } else {
            self.announce_pause();
        }
    }

    /// No failover by hand is under way any more, as a replica or as a master; clients may write. (`resetManualFailover`)
    pub(super) fn forget_failover_by_hand(&mut self) {
        let election = &mut self.cluster.election;
        election.manual = None;
        if election.pause.take().is_some() {
            self.ask(Output::ResumeWrites);
        }
    }
}

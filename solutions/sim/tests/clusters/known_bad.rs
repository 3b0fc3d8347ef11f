//! Faulty nodes that the family must catch: `cargo test -p sim --features switch`.
//!
//! Some defects are not a wrong answer to any exercise. They are simulated by changing a file or a packet.

use core_types::Rng;
use sim::family::{Play, check_caught};
use sim::nodes::clusters::{
    BEST, FAIL_BY_MAJORITY, KEEPS_PROMISES, NEW_EPOCH, ONE_OWNER, ONE_VOTE, ONE_WINNER, RIGHT_TO_VOTE,
    SUCCESSOR, TAKE_TURNS,
};
use sim::nodes::tamper::{Passing, Way};
use sim::nodes::{NODES_FILE, NodeHost};
use sim::{Boot, Tally, Trace};

use crate::hostile::each_packet;
use crate::kinds::ANNOUNCED;
use crate::meeting::{self, MUTUAL};
use crate::play::{Defect, play, play_changed};
use crate::setting::{Kind, Setting};

/// Runs whose only fault is a master's crash. In other runs, the best replica need not be the one promoted.
fn one_death(defect: Defect) -> impl Play {
    let calm = |setting: &mut Setting| (setting.kind, setting.cut_off) = (Kind::Death, None);
    move |seed, trace: Option<&mut Trace>| play_changed(seed, trace, calm, defect)
}

#[test]
fn a_vote_missing_from_nodes_conf_is_caught() {
    check_caught(&[], 0..400, &[KEEPS_PROMISES, ONE_VOTE, ONE_WINNER], |seed, trace| {
        play_changed(seed, trace, |_| (), forgets_its_vote)
    });
}

#[test]
fn a_vote_sent_before_it_is_durable_is_caught() {
    check_caught(&["9.4/sends-first"], 0..400, &[KEEPS_PROMISES, ONE_VOTE, ONE_WINNER], play);
}

#[test]
fn a_vote_to_replace_a_healthy_master_is_caught() {
    check_caught(&["9.3/living-master"], 0..2000, &[RIGHT_TO_VOTE], play);
}

#[test]
fn a_replica_that_announces_offset_0_is_caught() {
    check_caught(&[], 0..400, &[BEST, TAKE_TURNS], one_death(hides_its_offset));
}

#[test]
fn counting_failure_reports_from_all_nodes_is_caught() {
    check_caught(&["7.5/everybody-reports", "7.7/everybody-votes"], 0..400, &[FAIL_BY_MAJORITY], play);
}

#[test]
fn a_new_master_that_keeps_the_old_epoch_is_caught() {
    check_caught(&["9.6/old-epoch"], 0..100, &[NEW_EPOCH, ONE_OWNER], play);
}

#[test]
fn a_promoted_replica_that_lacks_received_writes_is_caught() {
    check_caught(&[], 0..20, &[SUCCESSOR], one_death(loses_writes));
}

#[test]
fn replicas_that_share_a_rank_are_caught() {
    check_caught(&["11.2/equal-offsets-share-rank"], 20..2000, &[TAKE_TURNS], play);
}

#[test]
fn a_node_that_never_retries_meet_is_caught() {
    check_caught(&["11.3/meets-only-once"], 150..20000, &[MUTUAL], meeting::play);
}

#[test]
fn an_unannounced_change_of_master_is_caught() {
    check_caught(&["11.4/new-master-unannounced"], 58..2000, &[ANNOUNCED], |seed, trace| {
        let can_show = Setting::draw(&mut Rng::new(seed)).kind == Kind::ManualFailovers;
        if can_show { play(seed, trace) } else { Ok(Tally::default()) }
    });
}

/// Makes a node whose file loses the epoch of its last vote.
fn forgets_its_vote(host: NodeHost, boot: &Boot) -> NodeHost {
    let file = String::from_utf8_lossy(boot.disk.read(NODES_FILE).unwrap_or_default());
    match file.split_once("lastVoteEpoch") {
        Some((before, _)) => host.with_file(NODES_FILE, &format!("{before}lastVoteEpoch 0\n")),
        None => host,
    }
}

/// Makes a replica announce offset 0, so no sibling waits for it. Header layout:
/// `solutions/bus/src/header.rs`.
fn hides_its_offset(host: NodeHost, _: &Boot) -> NodeHost {
    host.with_tampering(|passing: Passing<'_>| {
        if passing.way == Way::Out {
            each_packet(passing.bytes, |packet| {
                if u16::from_be_bytes([packet[2250], packet[2251]]) & bus::node_flag::REPLICA != 0 {
                    packet[32..40].fill(0);
                }
            });
        }
    })
}

/// Makes a replica apply some writes to the wrong key, while its offset stays correct.
fn loses_writes(host: NodeHost, boot: &Boot) -> NodeHost {
    let mut rng = Rng::new(boot.seed);
    host.with_tampering(move |passing: Passing<'_>| {
        if passing.way == Way::In && passing.to_master {
            misplace(passing.bytes, || rng.chance(20));
        }
    })
}

/// The start of a `SET` in the replication stream. The key's length, CRLF and the key follow.
const WRITE: &[u8] = b"\r\nSET\r\n$";

/// Changes the first byte of the chosen keys. Skips writes that arrive in two pieces.
fn misplace(bytes: &mut [u8], mut chosen: impl FnMut() -> bool) {
    let mut from = 0;
    while let Some(found) = bytes[from..].windows(WRITE.len()).position(|window| window == WRITE) {
        from += found + WRITE.len();
        let Some(end) = bytes[from..].windows(2).position(|window| window == b"\r\n") else { return };
        if let Some(byte) = bytes.get_mut(from + end + 2).filter(|_| chosen()) {
            *byte = b'?';
        }
    }
}

//! Random schedules must find each of these Redis 7.0 bugs: `cargo test -p sim --features switch`.
//!
//! Each test starts at the seed that found the bug. One extra packet can change what a seed does, so the
//! search continues from there. It skips seeds that do not enable the actions that the bug needs.

use core_types::Rng;
use sim::family::check_caught;
use sim::nodes::clusters::{HAS_HISTORY, OWN_MASTER, OWN_OFFSET, SWITCHOVER};
use sim::{Tally, Trace};

use super::actions::Action::{self, *};
use super::liveness::{ASKS_AGAIN, CONVERGES, GETS_MASTER, OBEYED};
use super::migrations::{ONE_COPY, REDIRECTED};
use super::owners::KEEPS_OWNER;
use super::setup::Setup;

fn check(mistake: &str, seed: u64, needs: &[Action], rules: &[&str]) {
    check_caught(&[mistake], seed..seed + 100_000, rules, |seed, trace: Option<&mut Trace>| {
        let enabled = Setup::draw_actions(&mut Rng::new(seed));
        let can_show = needs.iter().all(|action| enabled.contains(action));
        if can_show { super::play(seed, trace) } else { Ok(Tally::default()) }
    });
}

#[test]
fn an_offset_from_another_shard_is_caught() {
    check("11.1/any-offset-counts", 5, &[Replicate], &[OWN_OFFSET]);
}

#[test]
fn a_candidate_without_data_is_caught() {
    check("11.1/stands-without-data", 17650, &[Replicate, Pause], &[HAS_HISTORY]);
}

#[test]
fn a_manual_failover_before_the_first_sync_is_caught() {
    check("11.1/switchover-before-sync", 16445, &[Replicate, Failover], &[SWITCHOVER, REDIRECTED]);
}

#[test]
fn a_demoted_master_that_cannot_be_elected_is_caught() {
    check("11.1/demoted-master-too-old", 1001151, &[Failover, Kill], &[GETS_MASTER]);
}

#[test]
fn a_replica_that_keeps_its_masters_old_address_is_caught() {
    check("11.3/keeps-old-master-address", 13, &[ChangeAddress], &[CONVERGES]);
}

#[test]
fn a_missing_failover_after_a_lost_disk_is_caught() {
    check("11.3/never-suspects-lost-address", 13, &[LoseDisk], &[GETS_MASTER]);
}

#[test]
fn a_sync_from_the_wrong_node_is_caught() {
    check("11.3/syncs-from-any-node", 11, &[LoseDisk], &[OWN_MASTER]);
}

#[test]
fn a_stale_packet_that_undoes_a_promotion_is_caught() {
    check("11.4/believes-stale-role", 733, &[Lag], &[KEEPS_OWNER]);
}

#[test]
fn slots_that_lose_their_owner_in_a_demotion_are_caught() {
    check("11.4/demotion-drops-slots", 3, &[], &[KEEPS_OWNER]);
}

#[test]
fn a_permanent_sub_replica_is_caught() {
    check("11.4/stays-sub-replica", 10937, &[Replicate, ForceFailover], &[CONVERGES, GETS_MASTER]);
}

#[test]
fn a_vote_refusal_without_an_update_packet_is_caught() {
    check("11.5/refuses-without-update", 414594, &[BumpEpoch, Kill], &[GETS_MASTER]);
}

#[test]
fn a_manual_failover_that_gets_no_votes_is_caught() {
    check("11.5/vote-always-delays-next", 139, &[Failover], &[OBEYED]);
}

#[test]
fn a_slow_retry_after_a_lost_election_is_caught() {
    check("11.5/waits-out-lost-election", 230299, &[KillMasters], &[ASKS_AGAIN]);
}

#[test]
fn a_slot_migration_lost_in_a_failover_is_caught() {
    check("11.6/forgets-open-migration", 848, &[MoveSlot, Failover], &[ONE_COPY, REDIRECTED]);
}

#[test]
fn a_migration_to_a_replaced_master_is_caught() {
    check("11.6/migrates-with-replaced-peer", 407, &[MoveSlot, Failover], &[REDIRECTED]);
}

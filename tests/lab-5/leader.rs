//! 5.2: counting votes in a leader election.

use core_types::{Broken, Epoch, Rng, RunId};
use trace::Trace;

use super::lab;
use super::support::{id, letter, one_of};

pub(super) fn tallies(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("votes, counted");
    // Test four sentinels first, because each common mistake gives a different result there.
    for known in [4, 1, 2, 3, 5, 6, 7] {
        for quorum in std::collections::BTreeSet::from([1, known / 2 + 1, known]) {
            needed(trace, known, quorum);
        }
    }
    for (others, own, known, quorum) in [
        ("ab", Some('a'), 3, 2),
        ("b", Some('a'), 3, 2),
        ("aa", None, 3, 2),
        ("", Some('a'), 1, 1),
        ("a", Some('a'), 4, 2),
        ("aa", Some('a'), 4, 2),
        ("aabb", Some('a'), 5, 2),
        ("aabb", Some('a'), 5, 4),
    ] {
        count(trace, 7, &in_epoch_7(others), own.map(|candidate| (candidate, 7)), known, quorum);
    }
    for other_epoch in [6, 8] {
        let vote = ('a', other_epoch);
        count(trace, 7, &[vote, vote, ('a', 7)], Some(('a', 7)), 5, 2);
        count(trace, 7, &[('a', 7)], Some(vote), 3, 2);
    }
    for others in ["", "b", "bc", "bcc", "z", "mb", "bmm"] {
        offer(trace, 7, 'm', &in_epoch_7(others));
    }
    for other_epoch in [6, 8] {
        offer(trace, 7, 'm', &[('b', other_epoch)]);
        offer(trace, 7, 'm', &[('b', other_epoch), ('c', 7)]);
    }
    Ok(())
}

/// A sentinel's last vote: the letter of the candidate's run ID, and the epoch.
type LastVote = (char, u64);

fn in_epoch_7(candidates: &str) -> Vec<LastVote> {
    candidates.chars().map(|candidate| (candidate, 7)).collect()
}

fn to_vote((candidate, epoch): LastVote) -> (RunId, Epoch) {
    (id(candidate), Epoch(epoch))
}

fn show_votes(epoch: u64, votes: &[LastVote]) -> String {
    let show = |&(candidate, at): &LastVote| {
        if at == epoch { candidate.to_string() } else { format!("{candidate} (epoch {at})") }
    };
    let shown: Vec<String> = votes.iter().map(show).collect();
    if shown.is_empty() { "nobody".into() } else { shown.join(", ") }
}

fn needed(trace: &mut Trace, known: usize, quorum: usize) {
    trace.call(
        format!("sentinels known: {known}, quorum {quorum}: votes needed"),
        lab::votes_needed(known, quorum).to_string(),
    );
}

fn count(
    trace: &mut Trace,
    epoch: u64,
    others: &[LastVote],
    own: Option<LastVote>,
    known: usize,
    quorum: usize,
) {
    let votes: Vec<_> = others.iter().copied().map(to_vote).collect();
    let leader = lab::leader(Epoch(epoch), own.map(to_vote), &votes, known, quorum);
    let own = own.map_or("none".to_string(), |own| show_votes(epoch, &[own]));
    let others = show_votes(epoch, others);
    trace.call(
        format!("epoch {epoch}, {known} known, quorum {quorum}, own vote {own}, others for {others}"),
        leader.map_or("no leader".into(), |leader| format!("{} leads", letter(&leader))),
    );
}

fn offer(trace: &mut Trace, epoch: u64, me: char, others: &[LastVote]) {
    let votes: Vec<_> = others.iter().copied().map(to_vote).collect();
    let favourite = lab::favourite(Epoch(epoch), id(me), &votes);
    let others = show_votes(epoch, others);
    trace.call(
        format!("{me} stands for election in epoch {epoch}, others voted for {others}: its own vote"),
        format!("for {}", letter(&favourite)),
    );
}

fn random_election(rng: &mut Rng, trace: &mut Trace) {
    let known = rng.between(1, 9);
    let max_quorum = if rng.chance(60) { known / 2 + 1 } else { known + 2 };
    let quorum = rng.between(1, max_quorum);
    let epoch = one_of(rng, &[1, 2, 7, 10, 40]);
    let candidates = &['c', 'a', 'e', 'b', 'd'][..known.min(5) as usize];
    let (popular, support) = (one_of(rng, candidates), one_of(rng, &[0, 50, 90]));
    let candidate = |rng: &mut Rng| if rng.chance(support) { popular } else { one_of(rng, candidates) };
    let any_epoch = |rng: &mut Rng| one_of(rng, &[1, (epoch - 1).max(1), epoch + 1, epoch + 5]);

    let replies = if rng.chance(60) { known - 1 } else { rng.below(known) };
    let mut others: Vec<LastVote> = (0..replies).map(|_| (candidate(rng), epoch)).collect();
    // More than three votes from other epochs would not fit into a row.
    for _ in 0..rng.below(4).min(replies) {
        others[rng.below(replies) as usize].1 = any_epoch(rng);
    }
    let own = rng.chance(85).then(|| (candidate(rng), if rng.chance(70) { epoch } else { any_epoch(rng) }));
    needed(trace, known as usize, quorum as usize);
    count(trace, epoch, &others, own, known as usize, quorum as usize);
    offer(trace, epoch, one_of(rng, candidates), &others);
}

pub(super) fn tally_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("votes, counted");
    let mut rng = Rng::new(seed);
    needed(trace, rng.between(1, 30) as usize, rng.between(1, 30) as usize);
    for _ in 0..4 {
        random_election(&mut rng, trace);
    }
    Ok(())
}

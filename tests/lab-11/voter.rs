//! 11.2: the voter B votes for R1, a replica of A. Then R2, another replica of A, asks for a vote.

use core_types::{Broken, Millis, Rng};
use score::with_input;
use trace::Trace;

use super::lab::voter::{LastVote, Request, TAKEOVER_TIME, is_too_soon};
use super::support::{Case, NODE_TIMEOUT, broken, one_of, play_cases, random_timeout};

const ONE_WINNER: &str =
    "One at a time: an automatic failover gets no vote while the last candidate may be taking over.";
const PROMPT_VOTE: &str = "Fail over promptly: a candidate gets the vote once the voter can rule out that the last one is taking over.";
const MANUAL_VOTE: &str = "Obey the operator: a manual failover gets its vote.";

/// In an automatic failover, R2 repeats its request at this interval.
const RETRY: Millis = Millis(4000);

/// What B learns about R1 after the vote.
#[derive(Clone, Copy, PartialEq)]
enum News {
    /// R1 has won. A ping that it sent before that arrives at this time, if any.
    Won(Option<u64>),
    Lost,
    Crashed,
    HandedBack,
}

pub(super) fn votes(trace: &mut Trace) -> Result<(), Broken> {
    play_cases(
        trace,
        &[
            Case {
                title: "the bug report",
                why: "The master's clients are paused until a manual failover succeeds or times out.",
                play: &|trace| vote(trace, (2000, News::HandedBack), 4000, true),
            },
            Case {
                title: "the operator tries another replica",
                why: "A refused manual failover times out, and pauses the master's clients for nothing, \
                      whatever became of the last candidate.",
                play: &|trace| vote(trace, (7000, News::Lost), 6000, true),
            },
            Case {
                title: "A has failed, and R1 wins",
                why: "R1 takes writes as soon as it wins, so a second winner before B hears from R1 would \
                      discard them.",
                play: &|trace| vote(trace, (5000, News::Won(None)), 100, false),
            },
            Case {
                title: "a ping crosses the vote",
                why: "A packet that arrives less than TAKEOVER_TIME after the vote may have been sent \
                      before R1 won, so R1's writes still need protection.",
                play: &|trace| vote(trace, (1500, News::Won(Some(20))), 1000, false),
            },
            Case {
                title: "A has failed, and R1 loses",
                why: "R1 was still a replica well after the vote had reached it, so there is no winner to \
                      protect, and each later refusal prolongs the outage.",
                play: &|trace| vote(trace, (6000, News::Lost), 1000, false),
            },
            Case {
                title: "A has failed, and R1 crashes",
                why: "A candidate that is flagged as failing will not announce a win, so each later refusal \
                      prolongs the outage.",
                play: &|trace| vote(trace, (16_000, News::Crashed), 2000, false),
            },
            Case {
                title: "a ping arrives exactly TAKEOVER_TIME after the vote",
                why: "Even a packet at exactly TAKEOVER_TIME was sent after the vote arrived, so it shows \
                      that there is no winner to protect.",
                play: &|trace| vote(trace, (TAKEOVER_TIME.0, News::Lost), 1000, false),
            },
            Case {
                title: "A fails after a minute, and R1 wins",
                why: "A winner's writes need the same protection after every vote, however long the nodes \
                      have been running.",
                play: &|trace| {
                    vote_at(trace, NODE_TIMEOUT, Millis(60_000), (65_000, News::Won(None)), 60_100, false)
                },
            },
            Case {
                title: "R1 wins, and is silent for over a node timeout (15000 ms)",
                why: "Flagging a silent node can take one and a half node timeouts, and until then R1 may \
                      be a master that takes writes.",
                play: &|trace| vote(trace, (20_000, News::Won(None)), 17_000, false),
            },
            Case {
                title: "the operator asks just after the vote",
                why: "A refused manual failover times out, and pauses the master's clients for nothing, \
                      however recent the last vote is.",
                play: &|trace| vote(trace, (7000, News::Lost), 100, true),
            },
            Case {
                title: "B's clock is set back after the vote",
                why: "After the clock is set back, later events can have earlier times than the vote, and \
                      R1's writes still need protection.",
                play: &|trace| {
                    vote_at(
                        trace,
                        NODE_TIMEOUT,
                        Millis(60_000),
                        (61_000, News::Won(Some(59_020))),
                        59_500,
                        false,
                    )
                },
            },
        ],
    )
}

pub(super) fn vote_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    let rng = &mut Rng::new(seed);
    let timeout = random_timeout(rng, trace);
    // A node passes Unix time, which does not fit into 32 bits.
    let voted_at = one_of(rng, &[0, 100_000, 1_800_000_000_000]);
    // B pings R1 after at most half a node timeout, and flags it a whole one later.
    let max_silence = timeout.0 * 3 / 2;
    let silence = rng.between(TAKEOVER_TIME.0, max_silence);
    let crossing = one_of(rng, &[1, 100, TAKEOVER_TIME.0 - 1]);
    let (news, delay, earliest) = match rng.below(4) {
        0 => (News::Won(None), max_silence, 0),
        1 => (News::Won(Some(voted_at + crossing)), silence, crossing),
        2 => (News::Lost, one_of(rng, &[TAKEOVER_TIME.0, silence]), 0),
        // Another master's FAIL message can arrive at any time.
        _ => (News::Crashed, one_of(rng, &[crossing, silence]), 0),
    };
    let has_won = matches!(news, News::Won(_));
    let before_news = rng.between(earliest, delay - 1);
    let first = one_of(rng, &[earliest, before_news, delay - 1, delay, delay + timeout.0 * 2]);
    let forced = !has_won && rng.chance(30);
    vote_at(trace, timeout, Millis(voted_at), (voted_at + delay, news), voted_at + first, forced)
}

fn vote(trace: &mut Trace, news: (u64, News), first: u64, forced: bool) -> Result<(), Broken> {
    vote_at(trace, NODE_TIMEOUT, Millis::ZERO, news, first, forced)
}

/// R2 asks at `first`. In an automatic failover, it asks again until it gets the vote.
fn vote_at(
    trace: &mut Trace,
    node_timeout: Millis,
    voted_at: Millis,
    (learns_at, news): (u64, News),
    first: u64,
    forced: bool,
) -> Result<(), Broken> {
    let mut last = LastVote { at: voted_at, candidate_heard: Some(voted_at) };
    let request = if forced { "vote request (CLUSTER FAILOVER)" } else { "vote request" };
    trace.message(last.at, "R1", "B", request);
    trace.message(last.at, "B", "R1", "vote");
    if let News::Won(_) = news {
        trace.state(last.at, "R1", "will win with this vote, and take writes at once");
    }
    if let News::Won(Some(at)) = news {
        trace.message(Millis(at), "R1", "B", "PING, sent before the vote arrived: replica of A");
        last.candidate_heard = Some(Millis(at));
    }
    let mut pending = Some(Millis(learns_at));
    let mut at = Millis(first);
    loop {
        if let Some(at) = pending.take_if(|learns_at| *learns_at <= at) {
            match news {
                News::Won(_) => {
                    trace.message(at, "R1", "B", "PONG, delayed: master. No other replica can win now");
                    return Ok(());
                }
                News::Lost => trace.message(at, "R1", "B", "PING: still a replica of A"),
                News::HandedBack => trace.message(at, "R1", "B", "PONG: has handed the shard back to A"),
                News::Crashed if at.since(voted_at) > node_timeout => trace.state(at, "B", "flags R1 PFAIL"),
                News::Crashed => trace.message(at, "C", "B", "FAIL: R1 has failed"),
            }
            last.candidate_heard = (news != News::Crashed).then_some(at);
        }
        let refuses = |at| {
            let asked = Request { at, forced };
            with_input(format_args!("{asked:?}, {last:?}"), || is_too_soon(asked, last, node_timeout))
        };
        let is_refused = refuses(at);
        if is_refused && !forced && pending.is_none() {
            trace_refusals(trace, at, refuses);
            let cause = if news == News::Crashed { "failed" } else { "lost" };
            let detail =
                format!("the shard was still down. B had known since {learns_at} ms that R1 had {cause}");
            return broken(trace, PROMPT_VOTE, detail);
        }
        let answer = if is_refused { "refused" } else { "granted" };
        trace.message(at, "R2", "B", format!("{request}: {answer}"));
        match (is_refused, news) {
            (true, _) if forced => {
                trace.state(at + Millis(5000), "R2", "Manual failover timed out.");
                let detail = format!("R2 gave up. A's clients had waited since {} ms", at.0);
                return broken(trace, MANUAL_VOTE, detail);
            }
            (true, _) => at += RETRY,
            (false, News::Won(_)) => {
                let detail = "B voted for R2, although R1 had won. The writes that R1 acknowledges are lost";
                return broken(trace, ONE_WINNER, detail);
            }
            (false, _) => return Ok(()),
        }
    }
}

/// Records the needless refusals that begin at `first`, and the vote that ends them. The refusals share one
/// line, so that the verdict has room for the earlier event that made them needless.
fn trace_refusals(trace: &mut Trace, first: Millis, refuses: impl Fn(Millis) -> bool) {
    const MAX_REQUESTS: u64 = 30;
    let granted = (1..MAX_REQUESTS).find(|&retries| !refuses(first + RETRY * retries));
    let repeated = match granted.unwrap_or(MAX_REQUESTS) {
        1 => String::new(),
        times => format!(" {times} times, {} ms apart", RETRY.0),
    };
    trace.message(first, "R2", "B", format!("vote request: refused{repeated}"));
    if let Some(retries) = granted {
        trace.message(first + RETRY * retries, "R2", "B", "vote request: granted");
    }
}

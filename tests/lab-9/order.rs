// 9.4: saving a vote before it is sent.

/// Describes the effect of a voter's steps. Their order matters only for whether the vote is saved before it
/// is sent.
fn outcome(steps: &[Step], mut current: Epoch) -> String {
    let (mut noted, mut saves, mut on_disk, mut sent) = (None, 0, None, Vec::new());
    for step in steps {
        match *step {
            Step::Raise(epoch) => current = epoch,
            Step::Note(epoch) => noted = Some(epoch),
            Step::Save => (saves, on_disk) = (saves + 1, noted),
            Step::Send(epoch) if on_disk == Some(epoch) => {
                sent.push(format!("votes in {epoch}, as its disk knows"));
            }
            Step::Send(epoch) if saves == 0 => sent.push(format!("votes in {epoch} and has saved nothing")),
            Step::Send(epoch) => sent.push(format!("votes in {epoch}, which is not in what it saved")),
        }
    }
    let vote = match noted {
        _ if !sent.is_empty() => sent.join(", "),
        Some(epoch) => format!("notes a vote in {epoch} and sends none"),
        None => "no vote".into(),
    };
    format!("current epoch {current}; {vote}")
}

fn show_steps(trace: &mut Trace, current: u64, heard: u64, verdict: Answer) -> Vec<Step> {
    let decision = match verdict {
        Answer::Grant(epoch) => format!("yes, for {epoch}"),
        Answer::Refuse(refusal) => format!("no ({})", show_refusal(refusal)),
    };
    let input = format!("current epoch {current}, a request of epoch {heard}, the answer is {decision}");
    let result = score::with_input(&input, || steps(Epoch(current), Epoch(heard), verdict));
    trace.call(input, outcome(&result, Epoch(current)));
    result
}

fn orders(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what a voter does, in order");
    show_steps(trace, 7, 8, Answer::Grant(Epoch(8)));
    show_steps(trace, 8, 8, Answer::Grant(Epoch(8)));
    show_steps(trace, 7, 8, Answer::Refuse(Refusal::MasterIsUp));
    show_steps(trace, 8, 8, Answer::Refuse(Refusal::AlreadyVoted(Epoch(8))));
    show_steps(trace, 8, 7, Answer::Refuse(Refusal::OldEpoch { asked: Epoch(7), current: Epoch(8) }));
    show_steps(trace, 0, 1, Answer::Grant(Epoch(1)));
    // The voter has missed several elections.
    show_steps(trace, 7, 20, Answer::Grant(Epoch(20)));
    for refusal in [
        Refusal::NoVoice,
        Refusal::IsMaster,
        Refusal::MasterUnknown,
        Refusal::MasterIsUp,
        Refusal::TooSoon { wait: Millis(500) },
        Refusal::OldSlots { slot: slot(1), held: Epoch(4), asked: Epoch(3) },
    ] {
        for heard in [5, 7, 20] {
            show_steps(trace, 7, heard, Answer::Refuse(refusal));
        }
    }
    Ok(())
}

/// A voter's epochs, in memory or on disk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct VoterEpochs {
    current: Epoch,
    voted: Epoch,
}

/// Candidates request votes from one voter, which sometimes crashes. The test applies the rules of 9.3
/// itself.
fn order_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("a voter that crashes");
    let mut rng = Rng::new(seed);
    let mut memory = VoterEpochs { current: Epoch(5), voted: Epoch(rng.between(3, 5)) };
    let mut disk = memory;
    let mut given: BTreeMap<Epoch, char> = BTreeMap::new();
    for _ in 0..rng.between(2, 8) {
        let candidate = ['a', 'b', 'c'][rng.below(3) as usize];
        let heard = Epoch(memory.current.0 + one_of(&mut rng, &[0, 0, 0, 1, 1, 9]));
        let current = memory.current.max(heard);
        let verdict = if memory.voted < current {
            Answer::Grant(current)
        } else {
            Answer::Refuse(Refusal::AlreadyVoted(current))
        };
        trace.note(Millis::ZERO, None, format!("{candidate} asks"));
        let todo = show_steps(trace, memory.current.0, heard.0, verdict);
        // Crash only just before or just after the vote is sent, because the other steps may be in any order.
        let crash = rng.chance(50).then(|| rng.chance(50));
        for step in todo {
            let sends = matches!(step, Step::Send(_));
            if sends && crash == Some(true) {
                break;
            }
            match step {
                Step::Raise(epoch) => memory.current = epoch,
                Step::Note(epoch) => memory.voted = epoch,
                Step::Save => disk = memory,
                Step::Send(epoch) => {
                    trace.note(Millis::ZERO, None, format!("{candidate} has the vote of epoch {epoch}"));
                    if let Some(other) = given.insert(epoch, candidate) {
                        let detail = format!("epoch {epoch}: {other}, and then {candidate}");
                        return Err(Broken::new("A voter votes once per epoch, even after a crash.", detail));
                    }
                }
            }
            if sends && crash.is_some() {
                break;
            }
        }
        if crash.is_some() {
            // The next packet from any node restores the current epoch.
            memory = VoterEpochs { current, ..disk };
            trace.note(
                Millis::ZERO,
                None,
                "crash: of its votes it knows only what is on its disk".to_string(),
            );
        }
    }
    Ok(())
}

//! Compares the conclusions of `cargo workbook cluster log` with what happened in a simulated run.
//!
//! While a family of the simulator plays a seed, `truth` records the state of each node and, separately, its
//! log. No fact is taken from the text of a line. Afterwards the logs are collected at several moments of the
//! run, so that many end while something is broken, and each collection is read complete and with each kind
//! of damage (`files`).
//!
//! | module | rule | logs |
//! |---|---|---|
//! | `claims` | each conclusion is true, and nothing is counted twice | all |
//! | `omissions` | each failover and each unavailable master is reported | complete |
//!
//! With `SIM_LOGS=FOLDER`, the files of a failure are written there, for `cargo workbook cluster log`.

mod claims;
mod files;
mod omissions;
mod truth;

use std::cell::RefCell;
use std::rc::Rc;

use core_types::{Broken, Rng};
use sim::{Tally, World};

use claims::Case;
use files::{Damage, Files};
use truth::{ClientFields, Step, Truth};

/// Prepares a world before its first host starts.
pub type Watch<'a> = &'a dyn Fn(&mut World<'_>);

/// At how many random moments the logs are collected, besides the end of the run.
const EARLY_ENDS: usize = 2;

/// Plays a run, and judges the accounts of its logs. `names` are the masters that sentinels monitor. Returns
/// how many conclusions of each kind were judged.
///
/// # Errors
/// The first rule that the run or an account breaks.
pub fn judge(
    seed: u64,
    names: &'static [&'static str],
    play: impl FnOnce(Watch<'_>) -> Result<Tally, Broken>,
) -> Result<Tally, Broken> {
    let truth = Rc::new(RefCell::new(Truth::new(names, ClientFields::ALL[(seed % 3) as usize])));
    play(&|world| {
        let truth = Rc::clone(&truth);
        world.keep_logs();
        world.always(move |world| {
            truth.borrow_mut().record(world);
            Ok(())
        });
    })?;

    let (truth, mut rng, mut tally) = (truth.borrow(), Rng::new(seed).fork(), Tally::default());
    tally.count("runs", 1);
    for end in ends(&truth, &mut rng) {
        for damage in Damage::draw_each(&truth, end, &mut rng) {
            let files = Files::collect(&truth, end, &damage);
            let account = files.read();
            let case = Case { truth: &truth, files: &files, account: &account, end };
            let verdict = case.check_claims(&mut tally).and_then(|()| match damage {
                Damage::None => case.check_omissions(&mut tally),
                _ => Ok(()),
            });
            if let Err(Broken { rule, detail }) = verdict {
                files.save_if_asked();
                let (why, claims) = detail.split_once('\n').unwrap_or((&detail, ""));
                return Err(Broken::new(
                    rule,
                    format!("{why}\n  logs:   {}\n{claims}", damage.describe(&truth)),
                ));
            }
            tally.count("accounts", 1);
        }
    }
    Ok(tally)
}

/// The steps after which the logs are collected. Each follows a random line, so most fall into an incident.
fn ends(truth: &Truth, rng: &mut Rng) -> Vec<Step> {
    let later_lines = &truth.lines[truth.lines.len() / 3..];
    let early = (0..EARLY_ENDS).filter_map(|_| rng.pick(later_lines).map(|line| line.step));
    early.chain([truth.last_step]).collect()
}

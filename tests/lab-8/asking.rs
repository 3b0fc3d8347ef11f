//! 8.4: the `ASKING` and `READONLY` flags.

use core_types::{Broken, Rng};
use trace::Trace;

use super::lab::{LastCommand, RoutingFlags};

fn process(trace: &mut Trace, flags: &mut RoutingFlags, name: &str, command: LastCommand, multi: bool) {
    flags.after(command, multi);
    let shown = match (flags.asking, flags.read_only) {
        (false, false) => "nothing",
        (true, false) => "asking",
        (false, true) => "read only",
        (true, true) => "asking, read only",
    };
    trace.call(name, shown);
}

pub(super) fn asking(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what a connection has said");
    let mut flags = RoutingFlags::default();
    for (name, command, multi) in [
        ("GET", LastCommand::Other, false),
        ("ASKING", LastCommand::Asking, false),
        ("GET", LastCommand::Other, false),
        ("GET", LastCommand::Other, false),
        ("ASKING", LastCommand::Asking, false),
        ("ASKING", LastCommand::Asking, false),
        ("a command that is unknown", LastCommand::Other, false),
        ("READONLY", LastCommand::ReadOnly, false),
        ("GET", LastCommand::Other, false),
        ("ASKING", LastCommand::Asking, false),
        ("GET", LastCommand::Other, false),
        ("ASKING", LastCommand::Asking, false),
        ("READWRITE", LastCommand::ReadWrite, false),
        ("ASKING", LastCommand::Asking, false),
        ("READONLY", LastCommand::ReadOnly, false),
        ("ASKING", LastCommand::Asking, false),
        ("RESET", LastCommand::Reset, false),
        ("ASKING", LastCommand::Asking, false),
        ("MULTI", LastCommand::Other, true),
        ("GET, queued", LastCommand::Other, true),
        ("SET, queued", LastCommand::Other, true),
        ("EXEC", LastCommand::Other, false),
        ("MULTI", LastCommand::Other, true),
        ("ASKING, queued", LastCommand::Other, true),
        ("EXEC", LastCommand::Other, false),
    ] {
        process(trace, &mut flags, name, command, multi);
    }
    Ok(())
}

pub(super) fn asking_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("what a connection has said");
    let mut rng = Rng::new(seed);
    let (mut flags, mut multi) = (RoutingFlags::default(), false);
    for _ in 0..20 {
        let (name, command) = match rng.below(8) {
            0 | 1 if multi => ("ASKING, queued", LastCommand::Other),
            0 | 1 => ("ASKING", LastCommand::Asking),
            2 if !multi => ("READONLY", LastCommand::ReadOnly),
            3 if !multi => ("READWRITE", LastCommand::ReadWrite),
            4 if !multi => {
                multi = true;
                ("MULTI", LastCommand::Other)
            }
            4 | 5 if multi => {
                multi = false;
                ("EXEC", LastCommand::Other)
            }
            6 if rng.chance(30) => {
                multi = false;
                ("RESET", LastCommand::Reset)
            }
            _ => ("GET", LastCommand::Other),
        };
        process(trace, &mut flags, name, command, multi);
    }
    Ok(())
}

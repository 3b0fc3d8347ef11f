//! 8.1 to 8.3: serving, redirecting or refusing a command.

use core_types::Broken;
use trace::Trace;

use super::lab::{self, Asked, KeyCounts, Moving, Serving, View};
use super::support::{master_states, slot};

/// A read of one key.
fn read() -> Asked {
    Asked::about([slot(9252)], false)
}

fn write() -> Asked {
    Asked { write: true, ..read() }
}

/// The view of node A, which owns the slot.
fn view() -> View<char> {
    View { me: 'A', my_master: None, owner: Some('A'), moving: Moving::STABLE, serving: Serving::All }
}

fn show_asked(asked: &Asked) -> String {
    let mut text = match (asked.migrate, asked.write) {
        (true, _) => "MIGRATE".to_string(),
        (_, true) => "write".to_string(),
        _ => "read".to_string(),
    };
    for (flag, word) in [
        (asked.several, " of several keys"),
        (asked.crosses, " in two slots"),
        (asked.asking, ", ASKING"),
        (asked.read_only, ", READONLY"),
    ] {
        if flag {
            text += word;
        }
    }
    text
}

fn show_view(view: &View<char>) -> String {
    let mut text = match view.owner {
        None => "nobody's slot".to_string(),
        Some(owner) if owner == view.me => "my slot".to_string(),
        Some(owner) => format!("{owner}'s slot"),
    };
    if let Some(master) = view.my_master {
        text += &format!(", I am a replica of {master}");
    }
    if let Some(to) = view.moving.to {
        text += &format!(", MIGRATING to {to}");
    }
    if let Some(from) = view.moving.from {
        text += &format!(", IMPORTING from {from}");
    }
    match view.serving {
        Serving::All => {}
        Serving::Reads => text += ", cluster down, reads allowed",
        Serving::Nothing => text += ", cluster down",
    }
    text
}

fn refuse(trace: &mut Trace, asked: &Asked, view: &View<char>) {
    let refused = lab::refused(asked, view);
    let shown = refused.map_or("this node may answer".to_string(), |route| route.to_string());
    trace.call(format!("{}; {}", show_asked(asked), show_view(view)), shown);
}

pub(super) fn refusals(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("may this node answer at all?");
    let (read, write, mine) = (read(), write(), view());
    let two = Asked { several: true, crosses: true, ..read };
    let down = |serving| View { serving, ..mine };
    for (asked, view) in [
        (read, mine),
        (read, View { owner: Some('B'), ..mine }),
        (read, View { owner: None, ..mine }),
        (two, mine),
        (Asked { several: true, ..read }, mine),
        (two, View { owner: None, ..mine }),
        (read, down(Serving::Nothing)),
        (write, down(Serving::Nothing)),
        (read, down(Serving::Reads)),
        (write, down(Serving::Reads)),
        (two, down(Serving::Nothing)),
        (read, View { owner: None, serving: Serving::Nothing, ..mine }),
        (write, View { owner: Some('B'), ..down(Serving::Reads) }),
        (Asked { asking: true, ..write }, down(Serving::Nothing)),
    ] {
        refuse(trace, &asked, &view);
    }
    Ok(())
}

/// Every kind of command that has keys.
fn all_commands() -> Vec<Asked> {
    let mut commands = Vec::new();
    for kind in [read(), write(), Asked { migrate: true, ..write() }] {
        for (several, crosses) in [(false, false), (true, false), (true, true)] {
            for (asking, read_only) in [(false, false), (true, false), (false, true), (true, true)] {
                commands.push(Asked { several, crosses, asking, read_only, ..kind });
            }
        }
    }
    commands
}

/// Every view that node A can have. As a replica, it has neither slots nor migration flags.
pub(super) fn all_views() -> Vec<View<char>> {
    let masters = master_states().into_iter().map(|(owner, moving)| View { owner, moving, ..view() });
    let replicas = [Some('B'), Some('C'), None].map(|owner| View { owner, my_master: Some('B'), ..view() });
    let states = [Serving::All, Serving::Reads, Serving::Nothing];
    masters.chain(replicas).flat_map(|view| states.map(|serving| View { serving, ..view })).collect()
}

/// The seeds enumerate the views.
fn view_from_seed(seed: u64) -> View<char> {
    let views = all_views();
    views[seed as usize % views.len()]
}

/// The commands that get past `refused`.
fn admitted_commands(view: &View<char>) -> Vec<Asked> {
    if view.owner.is_none() || view.serving == Serving::Nothing {
        return Vec::new();
    }
    let is_up = view.serving == Serving::All;
    all_commands().into_iter().filter(|asked| !asked.crosses && (is_up || !asked.write)).collect()
}

pub(super) fn refusal_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("may this node answer at all?");
    let view = view_from_seed(seed);
    for asked in all_commands() {
        refuse(trace, &asked, &view);
    }
    Ok(())
}

fn rest(trace: &mut Trace, asked: &Asked, view: &View<char>) {
    let route = lab::at_rest(asked, view);
    trace.call(format!("{}; {}", show_asked(asked), show_view(view)), route.to_string());
}

pub(super) fn at_rest(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("who serves a slot that is at rest?");
    let mine = view();
    let theirs = View { owner: Some('B'), ..mine };
    let replica = View { my_master: Some('B'), ..theirs };
    let other = View { my_master: Some('C'), ..theirs };
    let open = |asked: Asked| Asked { read_only: true, ..asked };
    for (asked, view) in [
        (read(), mine),
        (write(), mine),
        (read(), theirs),
        (write(), theirs),
        (read(), replica),
        (open(read()), replica),
        (open(write()), replica),
        (write(), replica),
        (open(read()), other),
        (open(read()), theirs),
        (open(write()), mine),
        (Asked { asking: true, ..read() }, theirs),
        (write(), View { moving: Moving { to: Some('B'), from: None }, ..mine }),
        (read(), View { moving: Moving { to: None, from: Some('B') }, ..theirs }),
    ] {
        rest(trace, &asked, &view);
    }
    Ok(())
}

pub(super) fn at_rest_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("who serves a slot that is at rest?");
    let view = view_from_seed(seed);
    for asked in admitted_commands(&view) {
        // `on_the_move` has already routed these commands.
        let is_routed = view.moving.from.is_some() && (asked.asking || asked.migrate);
        if !is_routed {
            rest(trace, &asked, &view);
        }
    }
    Ok(())
}

/// Records one routing decision.
fn ask_moving(trace: &mut Trace, asked: &Asked, view: &View<char>, held: KeyCounts) {
    let route = lab::on_the_move(asked, view, || held);
    let KeyCounts { present, missing } = held;
    // For the owner, `None` leads to `Serve` in `at_rest`, so both results are accepted.
    let mine = view.owner == Some(view.me);
    let serves = route == Some(lab::Route::Serve) || (route.is_none() && mine);
    // For any other node, `None` leads to `MOVED`.
    let fallback = view.owner.filter(|_| !mine).map(lab::Route::Moved);
    let shown = match route.filter(|_| route != fallback) {
        _ if serves => "serve".to_string(),
        None => "as if the slot did not move".to_string(),
        Some(route) => route.to_string(),
    };
    trace.call(format!("{}, {present} here, {missing} not; {}", show_asked(asked), show_view(view)), shown);
}

pub(super) fn moving_slots(trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("a slot on the move");
    let here = KeyCounts { present: 1, missing: 0 };
    let gone = KeyCounts { present: 0, missing: 1 };
    let both = KeyCounts { present: 2, missing: 0 };
    let half = KeyCounts { present: 1, missing: 1 };
    let none = KeyCounts { present: 0, missing: 2 };
    let leaving = View { moving: Moving { to: Some('B'), from: None }, ..view() };
    let arriving = View { moving: Moving { to: None, from: Some('B') }, owner: Some('B'), ..view() };
    let asking = |asked: Asked| Asked { asking: true, ..asked };
    let pair = Asked { several: true, ..read() };
    let migrate = Asked { migrate: true, several: true, ..write() };
    for (asked, view, held) in [
        (read(), leaving, here),
        (write(), leaving, here),
        (read(), leaving, gone),
        (write(), leaving, gone),
        (pair, leaving, both),
        (pair, leaving, half),
        (pair, leaving, none),
        (migrate, leaving, half),
        (read(), arriving, here),
        (read(), arriving, gone),
        (asking(read()), arriving, here),
        (asking(write()), arriving, gone),
        (asking(pair), arriving, both),
        (asking(pair), arriving, half),
        (asking(pair), arriving, none),
        (asking(read()), arriving, none),
        (migrate, arriving, half),
        (asking(read()), leaving, gone),
        (read(), View { owner: Some('B'), ..leaving }, gone),
        (migrate, View { owner: Some('B'), ..leaving }, none),
        (Asked { read_only: true, ..read() }, arriving, gone),
    ] {
        ask_moving(trace, &asked, &view, held);
    }
    Ok(())
}

pub(super) fn moving_from_seed(seed: u64, trace: &mut Trace) -> Result<(), Broken> {
    *trace = Trace::table("a slot on the move");
    let view = view_from_seed(seed);
    // `route` calls `on_the_move` only for a slot with a flag.
    if view.moving == Moving::STABLE {
        return Ok(());
    }
    for asked in admitted_commands(&view) {
        let counts: &[(usize, usize)] = match asked.several {
            true => &[(2, 0), (1, 1), (0, 2), (300, 0), (256, 1), (1, 256), (0, 300)],
            // A command may name its only key twice.
            false => &[(1, 0), (0, 1), (2, 0), (0, 2)],
        };
        for &(present, missing) in counts {
            ask_moving(trace, &asked, &view, KeyCounts { present, missing });
        }
    }
    Ok(())
}

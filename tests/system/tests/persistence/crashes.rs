//! Processes that are killed without warning, again and again, while clients write.

use std::sync::mpsc;
use std::thread;

use core_types::{Frame, Rng};
use system::{Client, Kind, Server, words};

const KILLS: u64 = 50;
const WRITERS: usize = 4;

/// What one client counts up: a string, and a field of a hash. A write that is lost, or done twice, shows in the sum.
fn increments(writer: usize, step: i64) -> [String; 2] {
    [format!("INCRBY string:{writer} {step}"), format!("HINCRBY hash:{writer} count {step}")]
}

/// Counts on from `counts` until the connection breaks; the last numbers that were acknowledged.
fn write_until_killed(
    client: &mut Client,
    writer: usize,
    mut counts: [i64; 2],
    report: &mpsc::Sender<()>,
) -> [i64; 2] {
    loop {
        for (index, command) in increments(writer, 1).iter().enumerate() {
            let Ok(reply) = client.try_call(&words(command)) else { return counts };
            counts[index] += 1;
            assert_eq!(reply, Frame::Integer(counts[index]), "{command}");
        }
        report.send(()).expect("the test listens");
    }
}

#[test]
fn no_acknowledged_write_is_lost_with_appendfsync_always() {
    kill_again_and_again("always", KILLS);
}

/// The disk may not have it, but the system has: `write(2)` comes before the reply.
#[test]
fn no_acknowledged_write_is_lost_to_a_kill_with_appendfsync_everysec() {
    kill_again_and_again("everysec", KILLS);
}

#[test]
fn no_acknowledged_write_is_lost_to_a_kill_without_fsync() {
    kill_again_and_again("no", KILLS / 5);
}

fn kill_again_and_again(policy: &str, kills: u64) {
    let mut server = Server::start(Kind::Ours, &["--appendonly", "yes", "--appendfsync", policy]);
    let mut rng = Rng::new(7);
    let mut last = [[0; 2]; WRITERS];
    for round in 0..kills {
        let (report, reports) = mpsc::channel();
        let writers: Vec<_> = (0..WRITERS)
            .map(|writer| {
                let (report, from) = (report.clone(), last[writer]);
                // Connected before its thread runs: a thread that starts late would connect to the next server, and
                // write until that one is killed, which is never.
                let mut client = server.client();
                thread::spawn(move || write_until_killed(&mut client, writer, from, &report))
            })
            .collect();
        drop(report);
        let enough = rng.between(1, 60);
        for count in 0..enough {
            reports.recv().expect("writes are acknowledged");
            // Some of the kills come while the file is being rewritten.
            if count == enough / 2 && round % 3 == 0 {
                server.run("BGREWRITEAOF");
            }
        }
        server.restart();
        for (writer, handle) in writers.into_iter().enumerate() {
            let acknowledged = handle.join().expect("the writer");
            last[writer] = increments(writer, 0).map(|command| server.client().integer(&command));
            // One write may have been done and not answered.
            let kept =
                acknowledged.iter().zip(last[writer]).all(|(told, found)| matches!(found - told, 0 | 1));
            assert!(kept, "round {round}: {:?} is there, {acknowledged:?} was acknowledged", last[writer]);
        }
    }
}

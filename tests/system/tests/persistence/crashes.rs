//! Kills a server repeatedly while clients write.

use std::sync::mpsc;
use std::thread;

use core_types::{Frame, Rng};
use system::{Client, Kind, Server, words};

const KILLS: u64 = 50;
const WRITERS: usize = 4;

/// One client's counters: a string and a hash field. A lost or duplicated write changes the sum.
fn increments(writer: usize, step: i64) -> [String; 2] {
    [format!("INCRBY string:{writer} {step}"), format!("HINCRBY hash:{writer} count {step}")]
}

/// Increments from `counts` until the connection breaks. Returns the last acknowledged values.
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
fn acknowledged_writes_survive_with_appendfsync_always() {
    kill_again_and_again("always", KILLS);
}

/// The data may not be on disk, but it is in the page cache: `write(2)` precedes the reply.
#[test]
fn acknowledged_writes_survive_a_kill_with_appendfsync_everysec() {
    kill_again_and_again("everysec", KILLS);
}

#[test]
fn acknowledged_writes_survive_a_kill_with_appendfsync_no() {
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
                // Connect before spawning. A late thread would connect to the restarted server and never
                // finish.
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
            // One write may have been executed without a reply.
            let kept =
                acknowledged.iter().zip(last[writer]).all(|(acked, found)| matches!(found - acked, 0 | 1));
            assert!(kept, "round {round}: {:?} is there, {acknowledged:?} was acknowledged", last[writer]);
        }
    }
}

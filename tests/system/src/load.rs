//! Write loads: continuous in the background, or until the replication stream has grown by a given size.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use core_types::{Frame, Rng};

use crate::grammar::{PATTERNS, make};
use crate::reply::ok;
use crate::{Server, timeout, wait, words};

/// Commands in one batch.
const BATCH_SIZE: usize = 20;

/// The pause between two batches, which leaves CPU time for the test.
const PAUSE: Duration = Duration::from_millis(4);

/// A thread that writes all types of values to a server until it is told to stop.
#[derive(Debug)]
pub struct Load {
    stop: Arc<AtomicBool>,
    batches: Arc<AtomicU64>,
    thread: Option<JoinHandle<()>>,
}

impl Load {
    /// Starts writing. The commands depend only on `seed`.
    pub fn start(server: &Server, seed: u64) -> Load {
        let (stop, batches) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)));
        let (mut client, flag, counter) = (server.client(), Arc::clone(&stop), Arc::clone(&batches));
        let thread = std::thread::spawn(move || {
            let mut rng = Rng::new(seed);
            while !flag.load(Ordering::Relaxed) {
                let part = commands(&mut rng);
                for reply in client.pipeline(&part) {
                    let refused = matches!(&reply, Frame::Error(text) if text.starts_with("READONLY"));
                    assert!(!refused, "the load goes to a replica");
                }
                counter.fetch_add(1, Ordering::Relaxed);
                std::thread::park_timeout(PAUSE);
            }
        });
        Load { stop, batches, thread: Some(thread) }
    }

    /// Waits until twenty more batches have been written.
    pub fn wait_for_more(&self) {
        let before = self.batches.load(Ordering::Relaxed);
        wait::until("the load to go on", || self.batches.load(Ordering::Relaxed) > before + 20);
    }

    /// Stops writing.
    ///
    /// # Panics
    /// If the writer has failed, for example because the server exited.
    pub fn stop(mut self) {
        self.stop.store(true, Ordering::Relaxed);
        let thread = self.thread.take().expect("it ends once");
        timeout::join(thread);
    }
}

impl Drop for Load {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
    }
}

/// A few commands on several types, in several databases, some of them in a transaction.
fn commands(rng: &mut Rng) -> Vec<Vec<Vec<u8>>> {
    let mut list = vec![words(&format!("SELECT {}", rng.below(3)))];
    let transaction = rng.chance(20);
    if transaction {
        list.push(words("MULTI"));
    }
    while list.len() < BATCH_SIZE {
        let (_, pattern) = rng.pick(&PATTERNS).expect("there are patterns");
        // A blocking command would stall the batch. `ZREMRANGEBYLEX` is unspecified if scores differ, so a
        // master and a replica with different encodings would remove different members.
        let left_out = pattern.contains("0.001") || pattern.contains("ZREMRANGEBYLEX");
        if !left_out {
            list.push(make(pattern, rng));
        }
    }
    list.push(words(&format!("SET filler:{} {}", rng.below(50), "x".repeat(rng.below(400) as usize))));
    if transaction {
        list.push(words("EXEC"));
    }
    list
}

/// Writes until the server's replication offset has grown by at least `bytes`.
pub fn grow(server: &Server, bytes: u64) {
    let mut client = server.client();
    let end = client.number("master_repl_offset") + bytes;
    let command = vec![b"SET".to_vec(), b"growing".to_vec(), vec![b'g'; 4000]];
    let part = vec![command; 100];
    let deadline = wait::Deadline::after(wait::TIMEOUT);
    while client.number("master_repl_offset") < end {
        deadline.check("writes that do not get into the stream");
        for reply in client.pipeline(&part) {
            assert_eq!(reply, ok());
        }
    }
}

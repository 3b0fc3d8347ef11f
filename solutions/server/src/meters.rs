//! What the process knows about itself: allocated memory, processor time, and a stopwatch.

use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
#[cfg(not(unix))]
use std::path::Path;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Instant;

use node::Meters;

/// An allocator that counts what it has handed out, in bytes, as they were asked for.
///
/// Each thread gathers its own sum and adds it to the common one when it has become large. So a count
/// costs next to nothing, and is off by at most [`GATHER`] for each thread.
#[derive(Debug)]
pub struct Counting<A>(pub A);

/// How far a thread's own sum may go before the others learn of it, in bytes.
const GATHER: i64 = 32 * 1024;

static USED: AtomicI64 = AtomicI64::new(0);

thread_local! {
    static MINE: Cell<i64> = const { Cell::new(0) };
}

fn count(bytes: i64) {
    // Without a destructor the cell is there as long as its thread, so this never fails.
    let _ = MINE.try_with(|mine| {
        let sum = mine.get() + bytes;
        if sum.abs() < GATHER {
            mine.set(sum);
        } else {
            mine.set(0);
            USED.fetch_add(sum, Ordering::Relaxed);
        }
    });
}

#[expect(unsafe_code, reason = "an allocator can be written in no other way")]
// SAFETY: every call is passed on as it is; only numbers are added besides.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Counting<A> {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as i64);
        // SAFETY: the caller keeps to what `alloc` asks for.
        unsafe { self.0.alloc(layout) }
    }

    unsafe fn dealloc(&self, place: *mut u8, layout: Layout) {
        count(-(layout.size() as i64));
        // SAFETY: the caller keeps to what `dealloc` asks for.
        unsafe { self.0.dealloc(place, layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as i64);
        // SAFETY: the caller keeps to what `alloc_zeroed` asks for.
        unsafe { self.0.alloc_zeroed(layout) }
    }

    unsafe fn realloc(&self, place: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(size as i64 - layout.size() as i64);
        // SAFETY: the caller keeps to what `realloc` asks for.
        unsafe { self.0.realloc(place, layout, size) }
    }
}

/// Bytes that are allocated, as far as this thread knows.
pub fn used_memory() -> u64 {
    let mine = MINE.with(Cell::get);
    u64::try_from(USED.load(Ordering::Relaxed) + mine).unwrap_or(0)
}

/// Whether there is a program at this path that we may run.
#[cfg(unix)]
pub(crate) fn may_run(path: &str) -> bool {
    rustix::fs::access(path, rustix::fs::Access::EXEC_OK).is_ok()
}

#[cfg(not(unix))]
pub(crate) fn may_run(path: &str) -> bool {
    Path::new(path).is_file()
}

/// The meters of this process.
pub(crate) struct ProcessMeters {
    since: Instant,
}

impl ProcessMeters {
    pub(crate) fn new() -> ProcessMeters {
        ProcessMeters { since: crate::clock::instant() }
    }
}

impl Meters for ProcessMeters {
    fn micros(&self) -> u64 {
        self.since.elapsed().as_micros() as u64
    }

    fn used_memory(&self) -> u64 {
        used_memory()
    }

    fn may_run(&self, path: &str) -> bool {
        may_run(path)
    }

    fn fill_with_secrets(&self, bytes: &mut [u8]) -> bool {
        getrandom::fill(bytes).is_ok()
    }

    fn resident_memory(&self) -> u64 {
        // Pages: all, resident, … Linux has 4 KiB pages on every machine this is built for.
        const PAGE: u64 = 4096;
        let text = std::fs::read_to_string("/proc/self/statm").unwrap_or_default();
        text.split(' ').nth(1).and_then(|pages| pages.parse().ok()).map_or(0, |pages: u64| pages * PAGE)
    }

    fn cpu(&self) -> (u64, u64) {
        cpu_in("/proc/self/stat")
    }

    fn cpu_of_thread(&self) -> (u64, u64) {
        cpu_in("/proc/thread-self/stat")
    }

    fn total_memory(&self) -> u64 {
        let text = std::fs::read_to_string("/proc/meminfo").unwrap_or_default();
        let line = text.lines().find_map(|line| line.strip_prefix("MemTotal:")).unwrap_or_default();
        line.trim().trim_end_matches(" kB").parse().map_or(0, |kilobytes: u64| kilobytes * 1024)
    }

    fn system(&self) -> String {
        let read = |name: &str| std::fs::read_to_string(format!("/proc/sys/kernel/{name}"));
        let (name, release) = (read("ostype"), read("osrelease"));
        let name = name.unwrap_or_else(|_| std::env::consts::OS.into());
        format!("{} {} {}", name.trim(), release.unwrap_or_default().trim(), std::env::consts::ARCH)
    }

    fn executable(&self) -> String {
        std::env::current_exe().map(|path| path.to_string_lossy().into_owned()).unwrap_or_default()
    }
}

/// Microseconds in the system and in the program, from a file of the kernel's about a process or a thread.
fn cpu_in(path: &str) -> (u64, u64) {
    // Behind the name, which may hold anything, in parentheses. A tick is 10 ms, whatever the kernel's.
    const TICK: u64 = 10_000;
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let fields = text.rsplit_once(") ").map_or("", |(_, fields)| fields);
    let ticks = |at: usize| fields.split(' ').nth(at).and_then(|ticks| ticks.parse::<u64>().ok());
    (ticks(12).unwrap_or(0) * TICK, ticks(11).unwrap_or(0) * TICK)
}

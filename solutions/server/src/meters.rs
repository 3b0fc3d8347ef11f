//! Measurements of the process: allocated memory, CPU time and elapsed time.

use std::alloc::{GlobalAlloc, Layout};
use std::cell::Cell;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicI64, Ordering};
use std::time::Instant;

use node::Meters;

/// An allocator that counts the requested bytes.
///
/// Each thread keeps a local sum and adds it to the global one when it grows large. Counting is therefore
/// almost free, and off by at most `MAX_LOCAL` for each thread.
#[derive(Debug)]
pub struct Counting<A>(pub A);

/// The local sum at which a thread updates the global one, in bytes.
const MAX_LOCAL: i64 = 32 * 1024;

static USED: AtomicI64 = AtomicI64::new(0);

thread_local! {
    static LOCAL: Cell<i64> = const { Cell::new(0) };
}

fn count(bytes: i64) {
    // This never fails: a thread-local without a destructor lives as long as its thread.
    let _ = LOCAL.try_with(|local| {
        let sum = local.get() + bytes;
        if sum.abs() < MAX_LOCAL {
            local.set(sum);
        } else {
            local.set(0);
            USED.fetch_add(sum, Ordering::Relaxed);
        }
    });
}

#[expect(unsafe_code, reason = "an allocator can be written in no other way")]
// SAFETY: every call is forwarded unchanged. Only a counter is updated.
unsafe impl<A: GlobalAlloc> GlobalAlloc for Counting<A> {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as i64);
        // SAFETY: the caller upholds the contract of `alloc`.
        unsafe { self.0.alloc(layout) }
    }

    unsafe fn dealloc(&self, ptr: *mut u8, layout: Layout) {
        count(-(layout.size() as i64));
        // SAFETY: the caller upholds the contract of `dealloc`.
        unsafe { self.0.dealloc(ptr, layout) }
    }

    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        count(layout.size() as i64);
        // SAFETY: the caller upholds the contract of `alloc_zeroed`.
        unsafe { self.0.alloc_zeroed(layout) }
    }

    unsafe fn realloc(&self, ptr: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        count(size as i64 - layout.size() as i64);
        // SAFETY: the caller upholds the contract of `realloc`.
        unsafe { self.0.realloc(ptr, layout, size) }
    }
}

/// Allocated bytes, without the local sums of other threads.
pub fn used_memory() -> u64 {
    let local = LOCAL.with(Cell::get);
    u64::try_from(USED.load(Ordering::Relaxed) + local).unwrap_or(0)
}

/// The resident set size of this process in bytes; 0 if the system does not report it.
pub(crate) fn resident_memory() -> u64 {
    let pid = std::process::id();
    processes::resident_memory(&[pid]).get(&pid).copied().unwrap_or(0)
}

/// Whether this process may execute the file at `path`.
pub(crate) fn may_run(path: &str) -> bool {
    cfg_select! {
        unix => rustix::fs::access(path, rustix::fs::Access::EXEC_OK).is_ok(),
        _ => std::path::Path::new(path).is_file(),
    }
}

/// The resident memory is read at most this often, in microseconds. Redis reads it on a timer of this period.
const RESIDENT_PERIOD: u64 = 100_000;

pub(crate) struct ProcessMeters {
    since: Instant,
    /// When the resident memory was last read, and its size.
    resident: Cell<Option<(u64, u64)>>,
}

impl ProcessMeters {
    pub(crate) fn new() -> ProcessMeters {
        ProcessMeters { since: crate::clock::instant(), resident: Cell::new(None) }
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

    fn file_size(&self, path: &str) -> u64 {
        std::fs::metadata(path).map_or(0, |metadata| metadata.len())
    }

    fn fill_with_secrets(&self, bytes: &mut [u8]) -> bool {
        getrandom::fill(bytes).is_ok()
    }

    fn resident_memory(&self) -> u64 {
        let now = self.micros();
        let (at, bytes) = self
            .resident
            .get()
            .filter(|(at, _)| now - at < RESIDENT_PERIOD)
            .unwrap_or_else(|| (now, resident_memory()));
        self.resident.set(Some((at, bytes)));
        bytes
    }

    fn allocator(&self) -> &'static str {
        if cfg!(all(feature = "mimalloc", not(debug_assertions))) { "mimalloc" } else { "libc" }
    }

    fn cpu(&self) -> (u64, u64) {
        processes::cpu_time()
    }

    fn cpu_of_thread(&self) -> (u64, u64) {
        processes::cpu_time_of_thread()
    }

    fn total_memory(&self) -> u64 {
        static TOTAL: LazyLock<u64> = LazyLock::new(processes::total_memory);
        *TOTAL
    }

    fn system(&self) -> String {
        static SYSTEM: LazyLock<String> = LazyLock::new(|| {
            let read = |name: &str| std::fs::read_to_string(format!("/proc/sys/kernel/{name}"));
            let (name, release) = (read("ostype"), read("osrelease"));
            let name = name.unwrap_or_else(|_| std::env::consts::OS.into());
            format!("{} {} {}", name.trim(), release.unwrap_or_default().trim(), std::env::consts::ARCH)
        });
        SYSTEM.clone()
    }

    fn executable(&self) -> String {
        static PATH: LazyLock<String> = LazyLock::new(|| {
            std::env::current_exe().map(|path| path.to_string_lossy().into_owned()).unwrap_or_default()
        });
        PATH.clone()
    }
}

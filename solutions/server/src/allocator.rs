//! Keeps the process from holding memory that it does not need.
//!
//! - Transparent huge pages are disabled, as in Redis (`disable-thp yes`). They allocate 2 MiB where a few
//!   kilobytes are needed, which cost 20 % more memory for a million small keys.
//! - Memory freed by a large deletion is returned to the OS ([`MemoryReleaser`]). The allocator purges free
//!   memory only when it is called, and a server may be idle after a flush.
//! - Large blocks come from the system's allocator, which grows them by remapping their pages. mimalloc would
//!   copy a growing buffer at each doubling, and keep the old blocks for a while.

use core_types::Millis;

use crate::meters::resident_memory;

#[cfg(feature = "mimalloc")]
pub use by_size::BySize;

#[cfg(feature = "mimalloc")]
mod by_size {
    use std::alloc::{GlobalAlloc, Layout, System};

    use mimalloc::MiMalloc;

    /// The size from which a block comes from the system's allocator, in bytes.
    const LARGE: usize = 1 << 20;

    /// The allocator of release builds: mimalloc for small blocks, and the system's for large ones.
    #[derive(Debug)]
    pub struct BySize;

    #[expect(unsafe_code, reason = "an allocator can be written in no other way")]
    // SAFETY: a caller names a block's current size in each call, so the block returns to the allocator that
    // it came from. Each method's contract is passed on unchanged.
    unsafe impl GlobalAlloc for BySize {
        #[inline]
        unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
            // SAFETY: see above.
            unsafe { if layout.size() < LARGE { MiMalloc.alloc(layout) } else { System.alloc(layout) } }
        }

        #[inline]
        unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
            // SAFETY: see above.
            unsafe {
                if layout.size() < LARGE {
                    MiMalloc.alloc_zeroed(layout)
                } else {
                    System.alloc_zeroed(layout)
                }
            }
        }

        #[inline]
        unsafe fn dealloc(&self, ptr: *mut u8, layout: Layout) {
            // SAFETY: see above.
            unsafe {
                if layout.size() < LARGE {
                    MiMalloc.dealloc(ptr, layout);
                } else {
                    System.dealloc(ptr, layout);
                }
            }
        }

        #[inline]
        unsafe fn realloc(&self, ptr: *mut u8, layout: Layout, size: usize) -> *mut u8 {
            // SAFETY: see above. The contract also makes the new layout valid, and two live blocks do not
            // overlap.
            unsafe {
                match (layout.size() < LARGE, size < LARGE) {
                    (true, true) => MiMalloc.realloc(ptr, layout, size),
                    (false, false) => System.realloc(ptr, layout, size),
                    _ => {
                        let new = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
                        if !new.is_null() {
                            ptr.copy_to_nonoverlapping(new, layout.size().min(size));
                            self.dealloc(ptr, layout);
                        }
                        new
                    }
                }
            }
        }
    }
}

/// Disables transparent huge pages for this process.
#[cfg(target_os = "linux")]
#[expect(unsafe_code, reason = "no safe wrapper knows this call")]
pub(crate) fn no_huge_pages() {
    // SAFETY: the call takes only integers and sets a flag of this process. A kernel without the flag returns
    // an error and changes nothing.
    unsafe { libc::prctl(libc::PR_SET_THP_DISABLE, 1, 0, 0, 0) };
}

/// Other systems have no such setting.
#[cfg(not(target_os = "linux"))]
pub(crate) fn no_huge_pages() {}

/// A drop in usage is large if it is at least `MIN_FREED` bytes, and 1/`PEAK_DIVISOR` of the peak.
const MIN_FREED: u64 = 8 << 20;
const PEAK_DIVISOR: u64 = 8;

/// The resident memory that a process may have without any data: its code, stacks and partly filled pages.
const BASE_RESIDENT: u64 = 16 << 20;

/// Decides when to return free memory to the OS. A release visits every page of the heap, and a page that is
/// needed again costs a page fault, so a server under steady load should release nothing.
///
/// Usually a large drop in usage is the signal. But a page can be returned only when all of its blocks are
/// free. After 99 % of the keys are deleted, the others may still occupy every page, and deleting those frees
/// the whole heap while usage hardly drops. So as long as a release leaves the heap fragmented, it is
/// repeated from time to time.
#[derive(Default)]
pub(crate) struct MemoryReleaser {
    /// Peak usage since the last release, in bytes.
    peak: u64,
    last_release: Option<Release>,
}

/// The state of the process just after a release. Sizes are in bytes.
struct Release {
    at: Millis,
    used: u64,
    resident: u64,
}

impl Release {
    /// Is it worth trying again, now that `used` bytes are in use?
    fn should_repeat(&self, now: Millis, used: u64) -> bool {
        let is_fragmented = self.resident > BASE_RESIDENT + used + used / 2;
        // One more second for each GiB keeps the share of CPU time the same for heaps of any size.
        let interval = Millis(1000 * (1 + (self.resident >> 30)));
        is_fragmented && used != self.used && now.since(self.at) >= interval
    }
}

impl MemoryReleaser {
    /// Call this periodically with the number of bytes in use.
    pub(crate) fn release_unused(&mut self, now: Millis, used: u64) {
        if self.is_due(now, used) {
            release_to_os();
            self.record(Release { at: now, used, resident: resident_memory() });
        }
    }

    fn is_due(&mut self, now: Millis, used: u64) -> bool {
        self.peak = self.peak.max(used);
        let is_large_drop = self.peak - used >= MIN_FREED.max(self.peak / PEAK_DIVISOR);
        is_large_drop || self.last_release.as_ref().is_some_and(|last| last.should_repeat(now, used))
    }

    fn record(&mut self, release: Release) {
        self.peak = release.used;
        self.last_release = Some(release);
    }
}

/// Returns the free pages of both allocators to the OS.
pub(crate) fn release_to_os() {
    #[cfg(feature = "mimalloc")]
    mimalloc::collect(true);
    trim_system_heap();
}

/// By itself, glibc shrinks its heap only from the top, so one live block keeps all free memory below it.
#[cfg(all(target_os = "linux", target_env = "gnu"))]
#[expect(unsafe_code, reason = "no safe wrapper knows this call")]
fn trim_system_heap() {
    // SAFETY: the call takes only an integer, locks the heap, and affects only free blocks.
    unsafe { libc::malloc_trim(0) };
}

/// Only glibc has this call.
#[cfg(not(all(target_os = "linux", target_env = "gnu")))]
fn trim_system_heap() {}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reports the usage in MiB at this second, and returns whether memory is released. If so, `resident` MiB
    /// remain.
    fn releases(releaser: &mut MemoryReleaser, second: u64, used: u64, resident: u64) -> bool {
        let release = Release { at: Millis(1000 * second), used: used << 20, resident: resident << 20 };
        let is_due = releaser.is_due(release.at, release.used);
        if is_due {
            releaser.record(release);
        }
        is_due
    }

    #[test]
    fn memory_is_released_once_after_a_large_drop_in_usage() {
        let mut releaser = MemoryReleaser::default();
        let mut due = |used| releases(&mut releaser, 0, used, used);
        assert!(!due(100));
        assert!(!due(88), "less than an eighth");
        assert!(due(87));
        assert!(!due(87), "already released");
        assert!(!due(80));
        assert!(due(70), "small drops add up");
        assert!(due(9));
        assert!(!due(2), "less than the minimum");
    }

    #[test]
    fn a_release_is_repeated_until_the_last_keys_have_left_their_pages() {
        let releaser = &mut MemoryReleaser::default();
        assert!(!releases(releaser, 0, 170, 190));
        assert!(releases(releaser, 1, 4, 190), "most keys are deleted, but no page is free");
        assert!(!releases(releaser, 1, 3, 190), "too soon");
        assert!(releases(releaser, 2, 3, 190));
        assert!(!releases(releaser, 60, 3, 190), "the server is idle");
        assert!(releases(releaser, 61, 1, 10), "the other keys are deleted");
        assert!(!releases(releaser, 120, 2, 10), "the memory has been returned");
    }

    #[test]
    fn a_large_fragmented_heap_is_visited_less_often() {
        let releaser = &mut MemoryReleaser::default();
        assert!(!releases(releaser, 0, 9 * 1024, 10 * 1024));
        assert!(releases(releaser, 0, 100, 10 * 1024));
        assert!(!releases(releaser, 10, 99, 10 * 1024));
        assert!(releases(releaser, 11, 99, 10 * 1024));
    }

    #[test]
    fn steady_load_releases_nothing() {
        let releaser = &mut MemoryReleaser::default();
        assert!(!releases(releaser, 0, 2000, 2400));
        assert!(releases(releaser, 0, 1000, 1300));
        for second in 1..100 {
            assert!(!releases(releaser, second, 1000 + second % 7 * 10, 1300));
        }
    }
}

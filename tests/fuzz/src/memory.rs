/// The fixed allowance of every check: the tables and buffers of a new node, and a few replies.
const BASE_ALLOWANCE: usize = 2 << 20;

/// Runs `work` on an input of `length` bytes, and limits its peak memory to `factor` bytes per input byte
/// plus a fixed allowance.
///
/// Memory is counted for the whole process, so only one check may run at a time.
///
/// # Panics
/// If the limit is exceeded.
pub fn bounded<R>(length: usize, factor: usize, work: impl FnOnce() -> R) -> R {
    let (result, peak) = score::peak_bytes(work);
    let allowed = BASE_ALLOWANCE + factor * length;
    assert!(peak <= allowed, "{length} bytes of input took {peak} bytes of memory; {allowed} are allowed");
    result
}

use crate::config::Config;

/// Measurements of the process. The driver takes them, and the node reports them and enforces `maxmemory`.
///
/// The node has no clock: its decisions depend only on the times that it is given. A command's *duration* is
/// only reported (`SLOWLOG`, `INFO commandstats`), so the node may read it from this trait during an event.
/// Script paths are checked the same way, so that an operator gets an error immediately. Every method
/// defaults to "unknown". So in the simulator no time passes within an event, and no memory limit applies
/// unless a test supplies meters.
pub trait Meters {
    /// A monotonic clock in microseconds, with any origin. Read once per command.
    fn micros(&self) -> u64 {
        0
    }

    /// The bytes currently allocated; 0 if they are not counted.
    fn used_memory(&self) -> u64 {
        0
    }

    /// The resident set size in bytes.
    fn resident_memory(&self) -> u64 {
        0
    }

    /// The name of the memory allocator.
    fn allocator(&self) -> &'static str {
        "libc"
    }

    /// Whether the file at this path exists and is executable.
    fn may_run(&self, _path: &str) -> bool {
        true
    }

    /// The size in bytes of the file at this path, for the progress of a load.
    fn file_size(&self, _path: &str) -> u64 {
        0
    }

    /// Fills `bytes` with cryptographically secure random data. Returns false if there is no source.
    fn fill_with_secrets(&self, _bytes: &mut [u8]) -> bool {
        false
    }

    /// The system and user CPU time of the process, in microseconds.
    fn cpu(&self) -> (u64, u64) {
        (0, 0)
    }

    /// The system and user CPU time of the node's thread, in microseconds.
    fn cpu_of_thread(&self) -> (u64, u64) {
        (0, 0)
    }

    /// The machine's total memory in bytes.
    fn total_memory(&self) -> u64 {
        0
    }

    /// The operating system: name, release and processor.
    fn system(&self) -> String {
        String::new()
    }

    /// The path of the executable.
    fn executable(&self) -> String {
        String::new()
    }
}

/// Meters that report every value as unknown.
pub(crate) struct NoMeters;

impl Meters for NoMeters {}

/// An OOM killer score, from -1000 (never kill this process) to 1000.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum OomScore {
    /// Added to the score that the process started with.
    Relative(i32),
    /// Replaces the score that the process started with.
    Absolute(i32),
}

/// The changes that `CONFIG SET` and `MEMORY PURGE` make to the process. They are synchronous, because the
/// reply must report whether they worked. By default, as in the simulator, all of them succeed.
pub trait Host {
    /// Changes the working directory. Returns its absolute path, or the system's error message.
    fn enter(&mut self, dir: &str) -> Result<String, String> {
        Ok(dir.to_owned())
    }

    /// Listens on the addresses in `new`. On failure, listens on those in `old` again.
    fn listen(&mut self, old: &Config, new: &Config) -> Result<(), String> {
        let _ = (old, new);
        Ok(())
    }

    /// Tries to raise the open file limit for `maxclients`. Returns how many of these clients fit.
    fn allow_clients(&mut self, config: &Config) -> usize {
        config.maxclients
    }

    /// Sets the OOM killer score. `None` restores the original score.
    fn set_oom_score(&mut self, wanted: Option<OomScore>) -> Result<(), String> {
        let _ = wanted;
        Ok(())
    }

    /// Returns the allocator's free memory to the operating system.
    fn release_memory(&mut self) {}
}

/// A host on which every change succeeds.
pub(crate) struct NoHost;

impl Host for NoHost {}

//! How much CPU time this process has used.

#[cfg(unix)]
use nix::sys::resource::{UsageWho, getrusage};

/// The system and user time of this process in microseconds. On Windows, both are 0.
pub fn cpu_time() -> (u64, u64) {
    cfg_select! {
        unix => usage(UsageWho::RUSAGE_SELF),
        _ => (0, 0),
    }
}

/// The same for the calling thread. Outside of Linux, both are 0.
pub fn cpu_time_of_thread() -> (u64, u64) {
    cfg_select! {
        target_os = "linux" => usage(UsageWho::RUSAGE_THREAD),
        _ => (0, 0),
    }
}

#[cfg(unix)]
fn usage(who: UsageWho) -> (u64, u64) {
    use nix::sys::time::{TimeVal, TimeValLike};

    let micros = |time: TimeVal| time.num_microseconds().cast_unsigned();
    getrusage(who).map_or((0, 0), |usage| (micros(usage.system_time()), micros(usage.user_time())))
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_process_has_used_at_least_the_time_of_its_thread() {
        let (thread_system, thread_user) = cpu_time_of_thread();
        let (system, user) = cpu_time();
        assert!(system + user > 0 && system + user >= thread_system + thread_user);
    }
}

//! The signals that ask a process to end, and the one that must not.

/// Waits for signals, from its creation on. A closed terminal (SIGHUP) changes nothing from then on.
pub(crate) struct Signals {
    #[cfg(unix)]
    end: Option<[tokio::signal::unix::Signal; 2]>,
}

impl Signals {
    #[cfg(unix)]
    pub(crate) fn new() -> Signals {
        use tokio::signal::unix::{SignalKind, signal};

        // Whoever listens for a signal once has turned off what it does by default, for good.
        let _ = signal(SignalKind::hangup());
        let (interrupt, terminate) = (signal(SignalKind::interrupt()), signal(SignalKind::terminate()));
        Signals {
            end: interrupt.ok().zip(terminate.ok()).map(|(interrupt, terminate)| [interrupt, terminate]),
        }
    }

    /// The name of the next one.
    #[cfg(unix)]
    pub(crate) async fn next(&mut self) -> &'static str {
        match &mut self.end {
            Some([interrupt, terminate]) => tokio::select! {
                _ = interrupt.recv() => "SIGINT",
                _ = terminate.recv() => "SIGTERM",
            },
            // Then signals do what they do by default.
            None => std::future::pending().await,
        }
    }

    #[cfg(not(unix))]
    pub(crate) fn new() -> Signals {
        Signals {}
    }

    #[cfg(not(unix))]
    pub(crate) async fn next(&mut self) -> &'static str {
        match tokio::signal::ctrl_c().await {
            Ok(()) => "SIGINT",
            Err(_) => std::future::pending().await,
        }
    }
}

/// Twemproxy survives these signals, and scripts for its logs send them. By default they would end or suspend the process.
pub(crate) fn ignore_twemproxy_signals() {
    #[cfg(unix)]
    for number in [libc::SIGUSR1, libc::SIGUSR2, libc::SIGTTIN, libc::SIGTTOU] {
        use tokio::signal::unix::{SignalKind, signal};

        // The handler stays installed when the listener is dropped.
        let _ = signal(SignalKind::from_raw(number));
    }
}

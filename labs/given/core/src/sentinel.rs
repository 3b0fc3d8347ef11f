use crate::Millis;

/// A sentinel's built-in intervals and timeouts. They are not in the configuration file, but `SENTINEL DEBUG`
/// shows and changes them, for tests. The defaults are from the top of Redis's `sentinel.c`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Periods {
    /// The interval between `PING`s to one instance.
    pub ping: Millis,
    /// The interval between `INFO`s to one instance, while its master is up.
    pub info: Millis,
    /// The interval between queries to another sentinel, while this sentinel considers a master down.
    pub ask: Millis,
    /// The interval between hellos.
    pub hello: Millis,
    /// If two cron ticks are further apart than this, the sentinel enters TILT.
    pub tilt_trigger: Millis,
    /// How long TILT lasts. In TILT a sentinel only watches.
    pub tilt: Millis,
    /// `REPLICAOF` is sent again if a replica has not reported the new master after this time.
    pub reconf_timeout: Millis,
    /// A connection that is younger than this is not replaced, even if it is silent.
    pub link_min_age: Millis,
    /// A sentinel aborts an election after this time.
    pub election_timeout: Millis,
}

impl Default for Periods {
    fn default() -> Periods {
        Periods {
            ping: Millis(1000),
            info: Millis(10_000),
            ask: Millis(1000),
            hello: Millis(2000),
            tilt_trigger: Millis(2000),
            tilt: Millis(30_000),
            reconf_timeout: Millis(10_000),
            link_min_age: Millis(15_000),
            election_timeout: Millis(10_000),
        }
    }
}

//! Directives for features that do not exist here. Their values are validated as in Redis, stored and shown,
//! but have no effect. The startup log lists those that differ from Redis's default.

use super::Config;
use super::error::ValueError;
use super::table::{Change, Directive, INT_MAX, Kind, all, directive, hidden};
use super::values;

/// The values that an inert directive accepts.
pub(super) enum Shape {
    YesNo,
    /// An integer in this inclusive range.
    Number(i64, i64),
    /// A byte count in this inclusive range, with an optional unit.
    Memory(i64, i64),
    /// One of these words.
    Word(&'static [&'static str]),
    Text,
    /// Several words, possibly in one argument. The function validates them and returns the value to show.
    Words(fn(&[&str]) -> Result<String, ValueError>),
}

impl Shape {
    /// Validates a value, and returns it as `CONFIG GET` shows it.
    pub(super) fn read(&self, words: &[&str]) -> Result<String, ValueError> {
        if let Shape::Words(read) = self {
            return read(words);
        }
        let &[word] = words else { return Err(ValueError::ArgumentCount) };
        Ok(match *self {
            Shape::YesNo => values::show_yes_or_no(values::yes_or_no(word)?),
            Shape::Number(min, max) => values::in_range(values::integer(word)?, min, max)?.to_string(),
            Shape::Memory(min, max) => values::in_range(values::memory(word)?, min, max)?.to_string(),
            Shape::Word(words) => words[values::index_in(word, words)?].to_owned(),
            Shape::Text | Shape::Words(_) => word.to_owned(),
        })
    }
}

impl Config {
    /// The inert directives that differ from Redis's default.
    pub(super) fn without_effect(&self) -> Vec<&'static str> {
        let silent = |name: &str| ["ignore-warnings", "enable-module-command"].contains(&name);
        let changed = |directive: &&Directive| match &directive.kind {
            Kind::Inert { default, .. } => directive.show(self) != *default && !silent(directive.name),
            _ => false,
        };
        all().filter(changed).map(|directive| directive.name).collect()
    }
}

pub(super) const fn inert(
    name: &'static str,
    change: Change,
    shape: Shape,
    default: &'static str,
) -> Directive {
    directive(name, change, Kind::Inert { name, shape, default })
}

/// Ignoring a request for TLS would be unsafe, so it is rejected.
fn no_tls_port(words: &[&str]) -> Result<String, ValueError> {
    let port = Shape::Number(0, 65535).read(words)?;
    if port == "0" {
        Ok(port)
    } else {
        Err("there is no TLS here: connections would not be encrypted".into())
    }
}

fn no_tls(words: &[&str]) -> Result<String, ValueError> {
    let wanted = Shape::YesNo.read(words)?;
    if wanted == "no" { Ok(wanted) } else { Err("there is no TLS here: links would not be encrypted".into()) }
}

const YES_NO: Shape = Shape::YesNo;
const TEXT: Shape = Shape::Text;
const ANY: Shape = Shape::Number(0, i64::MAX);
const FACILITIES: &[&str] =
    &["user", "local0", "local1", "local2", "local3", "local4", "local5", "local6", "local7"];

use Change::{Any, AtStart};

pub(super) static INERT: &[Directive] = &[
    inert("active-defrag-cycle-max", Any, Shape::Number(1, 99), "25"),
    inert("active-defrag-cycle-min", Any, Shape::Number(1, 99), "1"),
    inert("active-defrag-ignore-bytes", Any, Shape::Memory(1, i64::MAX), "104857600"),
    inert("active-defrag-max-scan-fields", Any, Shape::Number(1, i64::MAX), "1000"),
    inert("active-defrag-threshold-lower", Any, Shape::Number(0, 1000), "10"),
    inert("active-defrag-threshold-upper", Any, Shape::Number(0, 1000), "100"),
    inert("active-expire-effort", Any, Shape::Number(1, 10), "1"),
    inert("activedefrag", Any, YES_NO, "no"),
    inert("activerehashing", Any, YES_NO, "yes"),
    inert("aof-rewrite-incremental-fsync", Any, YES_NO, "yes"),
    inert("aof_rewrite_cpulist", AtStart, TEXT, ""),
    inert("bgsave_cpulist", AtStart, TEXT, ""),
    inert("bio_cpulist", AtStart, TEXT, ""),
    inert("busy-reply-threshold", Any, ANY, "5000"),
    inert("crash-log-enabled", Any, YES_NO, "yes"),
    inert("crash-memcheck-enabled", Any, YES_NO, "yes"),
    inert("disable-thp", AtStart, YES_NO, "yes"),
    inert("dynamic-hz", Any, YES_NO, "yes"),
    inert("enable-module-command", AtStart, Shape::Word(&["no", "yes", "local"]), "no"),
    inert("hll-sparse-max-bytes", Any, Shape::Memory(0, i64::MAX), "3000"),
    inert("ignore-warnings", Any, TEXT, ""),
    inert("io-threads", AtStart, Shape::Number(1, 128), "1"),
    inert("io-threads-do-reads", AtStart, YES_NO, "no"),
    inert("jemalloc-bg-thread", Any, YES_NO, "yes"),
    inert("lazyfree-lazy-eviction", Any, YES_NO, "no"),
    inert("lazyfree-lazy-expire", Any, YES_NO, "no"),
    inert("lazyfree-lazy-server-del", Any, YES_NO, "no"),
    inert("lazyfree-lazy-user-del", Any, YES_NO, "no"),
    inert("lazyfree-lazy-user-flush", Any, YES_NO, "no"),
    inert("list-compress-depth", Any, Shape::Number(0, INT_MAX), "0"),
    inert("maxmemory-eviction-tenacity", Any, Shape::Number(0, 100), "10"),
    inert("no-appendfsync-on-rewrite", Any, YES_NO, "no"),
    inert("proc-title-template", Any, TEXT, "{title} {listen-addr} {server-mode}"),
    inert("rdb-save-incremental-fsync", Any, YES_NO, "yes"),
    inert("rdbchecksum", AtStart, YES_NO, "yes"),
    inert("rdbcompression", Any, YES_NO, "yes"),
    inert("sanitize-dump-payload", Any, Shape::Word(&["no", "yes", "clients"]), "no"),
    inert("server_cpulist", AtStart, TEXT, ""),
    inert("set-proc-title", AtStart, YES_NO, "yes"),
    inert("socket-mark-id", AtStart, Shape::Number(0, u32::MAX as i64), "0"),
    inert("stream-node-max-bytes", Any, Shape::Memory(0, i64::MAX), "4096"),
    inert("stream-node-max-entries", Any, ANY, "100"),
    inert("syslog-enabled", AtStart, YES_NO, "no"),
    inert("syslog-facility", AtStart, Shape::Word(FACILITIES), "local0"),
    inert("syslog-ident", AtStart, TEXT, "redis"),
    inert("tls-auth-clients", Any, Shape::Word(&["no", "yes", "optional"]), "yes"),
    inert("tls-ca-cert-dir", Any, TEXT, ""),
    inert("tls-ca-cert-file", Any, TEXT, ""),
    inert("tls-cert-file", Any, TEXT, ""),
    inert("tls-ciphers", Any, TEXT, ""),
    inert("tls-ciphersuites", Any, TEXT, ""),
    inert("tls-client-cert-file", Any, TEXT, ""),
    inert("tls-client-key-file", Any, TEXT, ""),
    inert("tls-client-key-file-pass", Any, TEXT, ""),
    inert("tls-cluster", Any, Shape::Words(no_tls), "no"),
    inert("tls-dh-params-file", Any, TEXT, ""),
    inert("tls-key-file", Any, TEXT, ""),
    inert("tls-key-file-pass", Any, TEXT, ""),
    inert("tls-port", Any, Shape::Words(no_tls_port), "0"),
    inert("tls-prefer-server-ciphers", Any, YES_NO, "no"),
    inert("tls-protocols", Any, TEXT, ""),
    inert("tls-replication", Any, Shape::Words(no_tls), "no"),
    inert("tls-session-cache-size", Any, Shape::Number(0, INT_MAX), "20480"),
    inert("tls-session-cache-timeout", Any, Shape::Number(0, INT_MAX), "300"),
    inert("tls-session-caching", Any, YES_NO, "yes"),
    inert("tracking-table-max-keys", Any, ANY, "1000000"),
    hidden(inert("use-exit-on-panic", Any, YES_NO, "no")),
    hidden(inert("watchdog-period", Any, Shape::Number(0, INT_MAX), "0")),
];

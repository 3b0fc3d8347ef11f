//! The settings of newer servers that change a failover, and that the simulated nodes lack.
//!
//! Most directives that the test does not model cannot change its result, so they only get a note. These can,
//! so they also get a warning.

use super::reader::Reader;

/// The directives that [`effect`] judges, and those whose values would be taken for a key or a heading, such
/// as `save` or `replica`.
pub(super) const UNMODELLED: &str = "cluster-replica-priority cluster-manual-failover-timeout preload-file \
    shutdown-on-sigterm shutdown-on-sigint io-threads-client-types";

/// The name for the warning, if this value changes a failover. It has no pasted text, which may be a secret.
fn effect(name: &'static str, values: &[&str]) -> Option<&'static str> {
    let has = |wanted| values.iter().any(|value| value.eq_ignore_ascii_case(wanted));
    let differs_from = |default| values.iter().any(|value| *value != default);
    match name {
        "cluster-replica-priority" if differs_from("0") => Some(name),
        "cluster-manual-failover-timeout" if differs_from("5000") => Some(name),
        // The value has the form `rdb:PATH`. An empty one may have lost its line to the next key.
        "preload-file" if values.iter().any(|value| value.contains(':')) => Some(name),
        "shutdown-on-sigterm" if has("failover") => Some("shutdown-on-sigterm failover"),
        "shutdown-on-sigterm" if has("safe") => Some("shutdown-on-sigterm safe"),
        _ => None,
    }
}

impl Reader {
    /// Records a directive of [`UNMODELLED`].
    pub(super) fn take_unmodelled(&mut self, name: &'static str, values: &[&str]) {
        if let Some(setting) = effect(name, values) {
            self.warn("not-modelled", setting);
        }
        self.note(name, Some("not-modelled"));
    }

    /// Returns the value that the test uses for a directive that it models.
    pub(super) fn modelled_value(&mut self, name: &str, value: String) -> String {
        // Such a replica may be elected once it has synchronised, and a test starts in that state.
        if name == "cluster-replica-no-failover" && value.eq_ignore_ascii_case("if-empty") {
            self.warn("not-modelled", "cluster-replica-no-failover if-empty");
            return "no".into();
        }
        value
    }

    /// Valkey's `nodes.conf` has each node's `cluster-replica-priority` after its address.
    pub(super) fn take_address_extras(&mut self, address: &str) {
        let priority = address.split(',').find_map(|extra| extra.strip_prefix("replica-priority="));
        if let Some(setting) = effect("cluster-replica-priority", priority.as_slice()) {
            self.warn("not-modelled", setting);
        }
    }
}

//! How the nodes of a cluster are named to its clients.

use super::Choice;

/// `cluster-preferred-endpoint-type`
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum EndpointType {
    /// By address.
    Ip,
    /// By the name that they announce.
    Hostname,
    /// Not at all: a client goes on with the name it came by.
    Unknown,
}

impl Choice for EndpointType {
    const WORDS: &'static [(&'static str, Self)] =
        &[("ip", Self::Ip), ("hostname", Self::Hostname), ("unknown-endpoint", Self::Unknown)];
}

/// What may be announced as a name (`isValidAnnouncedHostname` in Redis's `config.c`).
pub(super) fn announced_name(name: &str) -> Result<(), String> {
    if name.len() >= 256 {
        return Err("Hostnames must be less than 256 characters".into());
    }
    if !name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-.".contains(&byte)) {
        return Err("Hostnames may only contain alphanumeric characters, hyphens or dots".into());
    }
    Ok(())
}

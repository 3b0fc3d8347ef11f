//! The directive `#on`, which selects the servers that a block runs on.

use anyhow::{Context, Result, ensure};

use crate::sessions::SERVERS;

/// The servers of an `#on`, such as `redis-7 redis-8>=8.12`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct On {
    /// The names, without their bounds. Each is one of [`SERVERS`].
    pub servers: Vec<String>,
    bounds: Vec<Bound>,
}

/// A limit on the version of one server.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Bound {
    server: String,
    version: Vec<u32>,
    /// True for `>=`, and false for `<`.
    is_lower: bool,
}

impl On {
    /// Parses the text after `#on`. A server with two bounds is named twice.
    pub(crate) fn parse(text: &str) -> Result<On> {
        let mut on = On::default();
        for word in text.split_whitespace() {
            let (server, bound) = word.split_at(word.find(['>', '<']).unwrap_or(word.len()));
            ensure!(SERVERS.contains(&server), "`#on` takes {}, not `{server}`", SERVERS.join(", "));
            if !on.servers.iter().any(|known| known == server) {
                on.servers.push(server.into());
            }
            if !bound.is_empty() {
                let bound = Bound::parse(server, bound);
                on.bounds
                    .push(bound.with_context(|| format!("a bound is `>=8.12` or `<8.12`, not `{word}`"))?);
            }
        }
        Ok(on)
    }

    /// Whether this version of `server` is within the bounds that are stated for it.
    pub fn accepts_version(&self, server: &str, version: &[u32]) -> bool {
        let mut bounds = self.bounds.iter().filter(|bound| bound.server == server);
        bounds.all(|bound| (version >= bound.version.as_slice()) == bound.is_lower)
    }
}

impl Bound {
    fn parse(server: &str, text: &str) -> Option<Bound> {
        let version = text.strip_prefix(">=").or_else(|| text.strip_prefix('<'))?;
        let version = version.split('.').map(|number| number.parse().ok()).collect::<Option<_>>()?;
        Some(Bound { server: server.into(), version, is_lower: text.starts_with('>') })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bounds_compare_numbers_and_apply_only_to_their_server() {
        let on = On::parse("redis-8>=8.10 redis-8<8.12 valkey-9").unwrap();
        assert_eq!(on.servers, ["redis-8", "valkey-9"]);
        let accepted = [[8, 8, 0], [8, 10, 0], [8, 10, 5], [8, 12, 0]]
            .map(|version| on.accepts_version("redis-8", &version));
        assert_eq!(accepted, [false, true, true, false]);
        assert!(on.accepts_version("valkey-9", &[9, 2, 2]));
    }

    #[test]
    fn a_malformed_bound_is_refused() {
        for wrong in ["redis-8>8.12", "redis-8<=8.12", "redis-8>=", "redis-8<8.x", ">=8.12"] {
            assert!(On::parse(wrong).is_err(), "{wrong}");
        }
    }
}

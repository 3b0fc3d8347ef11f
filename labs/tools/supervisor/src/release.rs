//! What an installed server program is, and the flags that it needs because of that.

use std::fmt;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Context, Result};

/// Redis 8.12 starts no cluster node whose bus is not authenticated by TLS, unless this directive is `no`.
/// Valkey and most older releases of Redis exit if they get it.
pub const PROTECTED_BUS: &str = "--cluster-bus-port-protected-mode";

/// The project that a server program belongs to. The file's name does not tell, because Valkey also installs
/// a `redis-server`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Product {
    /// Redis.
    Redis,
    /// Valkey.
    Valkey,
    /// Our node.
    Ours,
}

/// A server's product and version. It is displayed like `Redis 7.0.15`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Release {
    /// The product.
    pub product: Product,
    /// The numbers of the version, the major one first. Versions compare like these lists.
    pub version: Vec<u32>,
}

impl Release {
    /// Runs the program with `--version`.
    pub fn of(program: &Path) -> Result<Release> {
        let context = || format!("`{} --version` reports no version", program.display());
        let mut command = Command::new(program);
        let output = command.arg("--version").stdin(Stdio::null()).output().with_context(context)?;
        Release::parse(&String::from_utf8_lossy(&output.stdout)).with_context(context)
    }

    /// Parses a line such as `Redis server v=7.0.15 sha=00000000:0`.
    fn parse(banner: &str) -> Option<Release> {
        let product = match banner.split(' ').next()? {
            "Redis" => Product::Redis,
            // Valkey 7.2 has no name in this line.
            "Valkey" | "Server" => Product::Valkey,
            "ha-server" => Product::Ours,
            _ => return None,
        };
        let text = banner.split_whitespace().find_map(|word| word.strip_prefix("v="))?;
        let version: Vec<u32> = text.split(['.', '-']).map_while(|number| number.parse().ok()).collect();
        (!version.is_empty()).then_some(Release { product, version })
    }

    /// Whether the version is this one or a later one.
    pub fn is_at_least(&self, version: &[u32]) -> bool {
        self.version.as_slice() >= version
    }

    /// The version as text, such as `7.0.15`.
    pub fn version_text(&self) -> String {
        let numbers: Vec<String> = self.version.iter().map(u32::to_string).collect();
        numbers.join(".")
    }

    /// The flags that this release needs beside `--cluster-enabled yes`. They are only for a node that binds
    /// a loopback address, because they let anybody who reaches its bus join the cluster.
    pub fn cluster_flags(&self) -> &'static [&'static str] {
        // The release candidates of 8.12 have the version 8.11.
        if self.product == Product::Redis && self.is_at_least(&[8, 11]) {
            &[PROTECTED_BUS, "no"]
        } else {
            &[]
        }
    }
}

impl fmt::Display for Product {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Product::Redis => "Redis",
            Product::Valkey => "Valkey",
            Product::Ours => "ha-server",
        })
    }
}

impl fmt::Display for Release {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.product, self.version_text())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_banner_names_the_product_and_its_version() {
        for (banner, expected) in [
            ("Redis server v=7.0.15 sha=00000000:0 malloc=jemalloc-5.3.0\n", Some("Redis 7.0.15")),
            ("Valkey server v=9.2.0-rc1 sha=00000000:0\n", Some("Valkey 9.2.0")),
            ("Server v=7.2.5 sha=00000000:0\n", Some("Valkey 7.2.5")),
            ("ha-server v=0.1.0\n", Some("ha-server 0.1.0")),
            ("Redis server v=next\n", None),
            ("memcached 1.6.18\n", None),
            ("", None),
        ] {
            assert_eq!(Release::parse(banner).map(|release| release.to_string()).as_deref(), expected);
        }
    }

    #[test]
    fn only_redis_since_8_12_is_told_that_its_bus_may_be_unprotected() {
        let flags = |banner| Release::parse(banner).unwrap().cluster_flags().join(" ");
        for banner in ["Redis server v=8.11.240", "Redis server v=8.12.2", "Redis server v=9.0.0"] {
            assert_eq!(flags(banner), "--cluster-bus-port-protected-mode no", "{banner}");
        }
        for banner in
            ["Redis server v=7.0.15", "Redis server v=8.8.0", "Valkey server v=9.2.2", "ha-server v=0.1.0"]
        {
            assert_eq!(flags(banner), "", "{banner}");
        }
    }
}

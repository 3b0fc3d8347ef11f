//! Lines of configuration files.

/// The files to which a line is added.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ConfigTarget {
    /// The file of every data node.
    Nodes,
    /// The file of every sentinel.
    Sentinels,
    /// The file of one host.
    Of(String),
}

/// Lines to append to configuration files, in the syntax of `redis.conf` and `sentinel.conf`. A later line
/// overrides an earlier one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settings {
    lines: Vec<(ConfigTarget, String)>,
}

impl Settings {
    /// No additional lines.
    pub fn new() -> Settings {
        Settings::default()
    }

    /// A line in the file of every data node: `"min-replicas-to-write 1"`.
    #[must_use]
    pub fn nodes(self, line: impl Into<String>) -> Settings {
        self.with(ConfigTarget::Nodes, line.into())
    }

    /// A line in the file of every sentinel: `"sentinel down-after-milliseconds shop 5000"`.
    #[must_use]
    pub fn sentinels(self, line: impl Into<String>) -> Settings {
        self.with(ConfigTarget::Sentinels, line.into())
    }

    /// A line in the file of one host.
    #[must_use]
    pub fn of(self, host: &str, line: impl Into<String>) -> Settings {
        self.with(ConfigTarget::Of(host.into()), line.into())
    }

    /// Appends all lines of `others`.
    #[must_use]
    pub fn and(mut self, others: &Settings) -> Settings {
        self.lines.extend_from_slice(&others.lines);
        self
    }

    fn with(mut self, target: ConfigTarget, line: String) -> Settings {
        self.lines.push((target, line));
        self
    }

    /// All lines, in the order in which they were added.
    pub fn lines(&self) -> &[(ConfigTarget, String)] {
        &self.lines
    }

    /// The lines for the file of a data node.
    pub fn lines_of<'a>(&'a self, host: &'a str) -> impl Iterator<Item = &'a str> {
        self.lines_for(host, ConfigTarget::Nodes)
    }

    /// The lines for the file of a sentinel.
    pub fn lines_of_sentinel<'a>(&'a self, host: &'a str) -> impl Iterator<Item = &'a str> {
        self.lines_for(host, ConfigTarget::Sentinels)
    }

    fn lines_for<'a>(&'a self, host: &'a str, group: ConfigTarget) -> impl Iterator<Item = &'a str> {
        let is_for = move |target: &ConfigTarget| match target {
            ConfigTarget::Of(name) => name == host,
            all => *all == group,
        };
        self.lines.iter().filter(move |(target, _)| is_for(target)).map(|(_, line)| line.as_str())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_host_gets_its_config_lines_in_order() {
        let settings = Settings::new()
            .nodes("min-replicas-to-write 1")
            .sentinels("sentinel parallel-syncs shop 2")
            .of("a", "replica-priority 0")
            .nodes("min-replicas-max-lag 3");
        let lines: Vec<&str> = settings.lines_of("a").collect();
        assert_eq!(lines, ["min-replicas-to-write 1", "replica-priority 0", "min-replicas-max-lag 3"]);
        assert_eq!(settings.lines_of("b").count(), 2);
        assert_eq!(settings.lines_of_sentinel("s1").collect::<Vec<_>>(), ["sentinel parallel-syncs shop 2"]);
    }
}

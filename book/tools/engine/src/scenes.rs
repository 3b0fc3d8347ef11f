//! The scenes: who is there, what stands in their files, and what the reader can choose.
//!
//! A scene is data. It is quiet until the reader acts, and has as few hosts as its point needs. A request names a
//! [`Preset`] of the `list`, or describes its own scene `inline`. Both become a [`Setup`].

mod inline;
mod list;
mod start;

use core_types::Millis;
use drill::Settings;
use sim::nodes::SHOP;
use switch::Mistakes;

use crate::fields::quoted;
use crate::hosts::{Hosts, Kind, Role};

/// A scene with a name: a small system that the reader can break.
pub(crate) struct Preset {
    /// Its name in requests.
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    /// What the reader can try, and a question.
    pub(crate) about: &'static str,
    hosts: &'static [(&'static str, Role)],
    /// Lines in the files of all nodes.
    nodes: &'static [&'static str],
    /// Lines in the files of all sentinels.
    sentinels: &'static [&'static str],
    pub(crate) settings: &'static [Setting],
    /// What the keys of its clients begin with, and how many bytes they write, if that matters.
    keys: (&'static str, usize),
    /// How many bytes a second a host can send, where that is little.
    rate: Option<(&'static str, u64)>,
    /// How many bytes the master holds when the scene begins.
    data_bytes: u64,
    /// How long the page lets it run, unless the reader's last action comes near the end.
    pub(crate) length: Millis,
}

/// Something that the reader can choose before the scene is set.
#[derive(serde::Serialize)]
pub(crate) struct Setting {
    /// Redis's name for it.
    name: &'static str,
    /// What it means, in a few words.
    label: &'static str,
    /// Its value if the reader chooses nothing.
    value: &'static str,
    /// The values to choose from, in the order in which they are shown.
    values: &'static [&'static str],
    /// Which configuration it belongs to.
    #[serde(skip)]
    place: Place,
}

#[derive(Clone, Copy)]
enum Place {
    /// In the nodes' files, under its name.
    Nodes,
    /// In the file of this node.
    Of(&'static str),
    /// In the sentinels' files, for the master that they watch.
    Sentinels,
    /// In the line that makes a sentinel watch a master.
    Quorum,
}

/// All that determines a run before the reader acts.
#[derive(Clone, PartialEq)]
pub(crate) struct Setup {
    /// Empty for a scene that the request describes.
    pub(crate) name: &'static str,
    pub(crate) seed: u64,
    pub(crate) hosts: Hosts,
    config: Settings,
    /// `None`: a majority of the sentinels.
    quorum: Option<usize>,
    /// What the keys of its clients begin with.
    pub(crate) keys: String,
    /// The size of a client's values; at 0, a value is the number of its write.
    pub(crate) value_bytes: usize,
    data_bytes: u64,
    /// How many bytes a second a host can send, where that is little.
    rates: Vec<(&'static str, u64)>,
    /// The known wrong answers of each host that has any.
    pub(crate) mistakes: Vec<(&'static str, Mistakes)>,
}

/// All scenes, in the order of the chapters.
pub(crate) fn all() -> impl Iterator<Item = &'static Preset> {
    list::ALL.iter()
}

/// The scene of this name.
pub(crate) fn find(name: &str) -> Option<&'static Preset> {
    all().find(|scene| scene.name == name)
}

impl Preset {
    /// Its hosts, in the order in which they are shown.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = (&'static str, Kind)> {
        self.hosts.iter().map(|(name, role)| (*name, role.kind()))
    }

    /// The scene with the reader's choice of settings; the error says what there is to choose from.
    pub(crate) fn with(&self, chosen: &[(&str, String)]) -> Result<Setup, String> {
        chosen.iter().try_for_each(|(name, value)| self.offers(name, value))?;
        let mut config = self.nodes.iter().fold(Settings::new(), |config, line| config.nodes(*line));
        config = self.sentinels.iter().fold(config, |config, line| config.sentinels(*line));
        let mut quorum = None;
        for Setting { name, value, place, .. } in self.settings {
            let value = chosen.iter().find(|(other, _)| other == name).map_or(*value, |(_, value)| value);
            match place {
                Place::Nodes => config = config.nodes(format!("{name} {value}")),
                Place::Of(host) => config = config.of(host, format!("{name} {value}")),
                Place::Sentinels => config = config.sentinels(format!("sentinel {name} {SHOP} {value}")),
                Place::Quorum => quorum = value.parse().ok(),
            }
        }
        Ok(Setup {
            name: self.name,
            seed: 1,
            hosts: Hosts(self.hosts.to_vec()),
            config,
            quorum,
            keys: self.keys.0.into(),
            value_bytes: self.keys.1,
            data_bytes: self.data_bytes,
            rates: self.rate.into_iter().collect(),
            mistakes: Vec::new(),
        })
    }

    fn offers(&self, name: &str, value: &str) -> Result<(), String> {
        let Some(setting) = self.settings.iter().find(|setting| setting.name == name) else {
            let names: Vec<&str> = self.settings.iter().map(|setting| setting.name).collect();
            let only = if names.is_empty() { String::new() } else { format!(", only {}", names.join(", ")) };
            return Err(format!("This scene has no setting {}{only}.", quoted(name)));
        };
        if !setting.values.contains(&value) {
            let values = setting.values.join(", ");
            return Err(format!("{name} can be {values} in this scene, not {}.", quoted(value)));
        }
        Ok(())
    }
}

//! The scenes: who is there, what stands in their files, and what the reader can choose.
//!
//! A scene is data. It is quiet until the reader acts, and has as few hosts as its point needs. A request names a scene
//! of the `list`, or describes its own `inline`. Both become a [`Setup`].

mod inline;
mod list;
mod set;

use core_types::Millis;
use drill::Settings;
use sim::nodes::drills::SHOP;
use switch::Mistakes;

use crate::fields::quoted;

/// A small system that the reader can break.
pub(crate) struct Scene {
    /// Its name in requests.
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    /// What the reader can try, and a question.
    pub(crate) about: &'static str,
    hosts: &'static [(&'static str, Is)],
    /// Lines in the files of all nodes.
    nodes: &'static [&'static str],
    /// Lines in the files of all sentinels.
    sentinels: &'static [&'static str],
    pub(crate) settings: &'static [Setting],
    /// What the keys of its clients begin with, and how many bytes they write, if that matters.
    keys: (&'static str, usize),
    /// How many bytes a second a host can send, where that is little.
    line: Option<(&'static str, u64)>,
    /// How many bytes the master holds when the scene begins.
    data: u64,
    /// How long the page lets it run, unless the reader's last action comes near the end.
    pub(crate) length: Millis,
}

/// What a host is in a scene.
#[derive(Clone, Copy, PartialEq)]
enum Is {
    /// A master without a cluster.
    Master,
    /// A node that follows this one.
    Follows(&'static str),
    /// A sentinel.
    Sentinel,
    /// A client of this node.
    ClientOf(&'static str),
    /// A master of a cluster, with an equal share of the slots.
    Owner,
    /// The replica of such a master.
    CopyOf(&'static str),
    /// A client that finds its way in a cluster.
    Shopper,
    /// An operator that moves the slot of the clients' keys from the first master to the second, step by step.
    Operator,
}

/// What a host is to the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Kind {
    Node,
    Sentinel,
    Client,
}

/// Something that the reader can choose before the scene is set.
pub(crate) struct Setting {
    /// Redis's name for it.
    pub(crate) name: &'static str,
    /// What it means, in a few words.
    pub(crate) label: &'static str,
    /// Its value if the reader chooses nothing.
    pub(crate) value: &'static str,
    /// The values to choose from, in the order in which they are shown.
    pub(crate) values: &'static [&'static str],
    /// Which configuration it belongs to.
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
    hosts: Vec<(&'static str, Is)>,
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
pub(crate) fn all() -> impl Iterator<Item = &'static Scene> {
    list::ALL.iter()
}

/// The scene of this name.
pub(crate) fn find(name: &str) -> Option<&'static Scene> {
    all().find(|scene| scene.name == name)
}

impl Is {
    fn kind(self) -> Kind {
        match self {
            Is::Master | Is::Follows(_) | Is::Owner | Is::CopyOf(_) => Kind::Node,
            Is::Sentinel => Kind::Sentinel,
            Is::ClientOf(_) | Is::Shopper | Is::Operator => Kind::Client,
        }
    }
}

impl Scene {
    /// Its hosts, in the order in which they are shown.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = (&'static str, Kind)> {
        self.hosts.iter().map(|(name, is)| (*name, is.kind()))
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
            hosts: self.hosts.to_vec(),
            config,
            quorum,
            keys: self.keys.0.into(),
            value_bytes: self.keys.1,
            data_bytes: self.data,
            rates: self.line.into_iter().collect(),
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

impl Setup {
    /// Its hosts, in the order in which they are shown.
    pub(crate) fn hosts(&self) -> impl Iterator<Item = (&'static str, Kind)> {
        self.hosts.iter().map(|(name, is)| (*name, is.kind()))
    }

    pub(crate) fn is_client(&self, name: &str) -> bool {
        self.hosts().any(|host| host == (name, Kind::Client))
    }

    /// The host of this name; the error lists all hosts.
    pub(crate) fn host(&self, name: &str) -> Result<&'static str, String> {
        let names = || self.hosts().map(|(host, _)| host);
        names().find(|host| *host == name).ok_or_else(|| {
            let all = names().collect::<Vec<_>>().join(", ");
            format!("there is no host {} in this scene, only {all}.", quoted(name))
        })
    }

    fn count(&self, role: Is) -> usize {
        self.hosts.iter().filter(|(_, is)| *is == role).count()
    }
}

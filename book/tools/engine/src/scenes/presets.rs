//! The scenes that have a name. `presets.json` lists them in the order of the chapters, and the settings that
//! they share. It is JSON because the engine has that parser already.

use std::sync::LazyLock;

use serde_json::Value;

use super::Setup;
use crate::error::{Error, invalid};
use crate::request_fields::{Fields, quoted};

/// A small system that the reader can break.
pub(crate) struct Preset {
    /// The scene's name in requests.
    pub(crate) name: &'static str,
    pub(crate) title: &'static str,
    /// What the reader can try, and a question.
    pub(crate) about: &'static str,
    /// How many milliseconds the page plays the scene. An action near the end extends it.
    pub(crate) length: u64,
    /// The page draws the writes inside the nodes.
    pub(crate) shows_writes: bool,
    pub(crate) settings: Vec<Setting>,
    /// The hosts and their configuration, as a request would describe them.
    scene: &'static Value,
}

/// A setting that the reader can choose before the scene starts.
#[derive(serde::Serialize)]
pub(crate) struct Setting {
    /// A name that [`Setup::set`] takes.
    name: &'static str,
    /// A short explanation of the setting.
    label: &'static str,
    value: &'static str,
    /// The values to choose from, in the order in which they are shown.
    values: Vec<&'static str>,
    /// The node that gets the directive, if it is not for all.
    #[serde(skip)]
    host: Option<&'static str>,
}

static FILE: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(include_str!("presets.json")).expect("the presets are JSON"));

fn text(value: &'static Value) -> &'static str {
    value.as_str().expect("a preset has all its texts")
}

fn items(list: &'static Value) -> impl Iterator<Item = &'static Value> {
    list.as_array().expect("a preset has all its lists").iter()
}

pub(crate) fn all() -> impl Iterator<Item = Preset> {
    let setting = |setting: &'static Value| Setting {
        name: text(&setting["name"]),
        label: text(&setting["label"]),
        value: text(&setting["value"]),
        values: items(&setting["values"]).map(text).collect(),
        host: setting["host"].as_str(),
    };
    items(&FILE["scenes"]).map(move |preset| Preset {
        name: text(&preset["name"]),
        title: text(&preset["title"]),
        about: text(&preset["about"]),
        length: preset["length"].as_u64().expect("a preset has a length"),
        shows_writes: preset["shows-writes"] == true,
        settings: items(&preset["settings"]).map(|key| setting(&FILE["settings"][text(key)])).collect(),
        scene: &preset["scene"],
    })
}

impl Preset {
    /// Applies the reader's choice of settings. The error lists the valid choices.
    pub(crate) fn with(&self, chosen: &[(&str, String)]) -> Result<Setup, Error> {
        chosen.iter().try_for_each(|(name, value)| self.check_setting(name, value))?;
        let mut setup = Setup { name: self.name, ..Setup::read(&Fields::of(self.scene, "The scene")?, &[])? };
        for Setting { name, value, host, .. } in &self.settings {
            let value = chosen.iter().find(|(other, _)| other == name).map_or(*value, |(_, value)| value);
            match host {
                Some(host) => setup.own_config = setup.own_config.of(host, format!("{name} {value}")),
                None => setup = setup.set(name, value)?,
            }
        }
        Ok(setup)
    }

    fn check_setting(&self, name: &str, value: &str) -> Result<(), Error> {
        let Some(setting) = self.settings.iter().find(|setting| setting.name == name) else {
            let names: Vec<&str> = self.settings.iter().map(|setting| setting.name).collect();
            let only = if names.is_empty() { String::new() } else { format!(", only {}", names.join(", ")) };
            return Err(invalid!("This scene has no setting {}{only}.", quoted(name)));
        };
        if !setting.values.contains(&value) {
            let values = setting.values.join(", ");
            return Err(invalid!("{name} can be {values} in this scene, not {}.", quoted(value)));
        }
        Ok(())
    }
}

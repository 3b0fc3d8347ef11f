//! What a scene shows while the player loads: its question, and a still picture of its hosts.
//!
//! The recorded run would give the answer away. The preview has the layout of the player's first view, so
//! that the page does not move when the player replaces it.

use std::sync::LazyLock;

use serde_json::Value;

use crate::figure::escape;
use crate::language::{Language, fill};

static PRESETS: LazyLock<Value> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../engine/src/scenes/presets.json")).expect("valid JSON")
});

// These sizes are those of `book/src/play/layout.js`, in pixels.
const BOX_HEIGHT: usize = 58;
/// A node that shows its writes extends so far into the gaps above and below its row.
const OVERHANG: usize = 12;
const ROW_GAP: usize = 50;
const MARGIN: usize = 6;
/// The player keeps this space below the last row for the links between its hosts.
const ARC_HEIGHT: usize = 34;
/// How many hosts fit into a row on a desktop, and on a phone.
const ROW_LIMITS: [usize; 2] = [4, 3];

/// The rows of the picture, from the top.
#[derive(Clone, Copy, PartialEq)]
enum Tier {
    Client,
    Master,
    Replica,
    SubReplica,
    Sentinel,
}

struct Host<'a> {
    name: &'a str,
    tier: Tier,
    /// The node that a replica follows, or that a client writes to.
    target: Option<&'a str>,
    shows_writes: bool,
}

/// A host's box. Horizontal sizes are percentages, so that text keeps its size at every width.
struct Placed<'a> {
    host: &'a Host<'a>,
    center: f64,
    width: f64,
    top: usize,
    height: usize,
}

/// Renders the preview. `scene` is a preset's name or a `setup` table. The sandbox has neither, and begins
/// with the first preset.
pub(crate) fn render(scene: &Value, question: &str, guesses: &[String], language: &dyn Language) -> String {
    let hosts = hosts(scene);
    let mut pictures = ROW_LIMITS.map(|limit| picture(&hosts, limit, language)).to_vec();
    pictures.dedup();
    let guess =
        |text: &String| format!("<label><input type=\"radio\" disabled><span>{}</span></label>", code(text));
    let guesses: String = guesses.iter().map(guess).collect();
    let question = match question {
        "" => String::new(),
        _ => format!("<fieldset><legend>{}</legend>{guesses}</fieldset>", code(question)),
    };
    // As an attribute, this text stays out of the search index.
    let loading = escape(&language.text("Loading the scene…", "In place of a scene's first button."));
    format!(
        "<div class=\"scene-preview\"><div><div>{question}<input type=\"button\" disabled value=\"{loading}\">\
         </div><div>{}</div></div></div>",
        pictures.concat()
    )
}

/// Escapes a text, and shows the parts between backticks as code. A blank line would end the HTML block.
fn code(text: &str) -> String {
    let part = |(index, part): (usize, &str)| match index % 2 {
        0 => escape(part),
        _ => format!("<code>{}</code>", escape(part)),
    };
    text.replace('\n', " ").split('`').enumerate().map(part).collect()
}

/// Reads the `NAME: ROLE` texts of a scene. Invalid ones are reported when `cargo book check` plays it.
fn hosts(scene: &Value) -> Vec<Host<'_>> {
    let mut presets = PRESETS["scenes"].as_array().into_iter().flatten();
    let preset = presets.find(|preset| scene.is_null() || preset["name"] == *scene);
    let texts = preset.map_or(scene, |preset| &preset["scene"])["hosts"].as_array();
    let mut hosts: Vec<Host<'_>> = Vec::new();
    for (name, role) in texts.into_iter().flatten().filter_map(|text| text.as_str()?.split_once(": ")) {
        let role = role.trim_start_matches("cluster ");
        let (role, target) = role.split_once(" of ").map_or((role, None), |(role, node)| (role, Some(node)));
        let follows_replica = hosts.iter().any(|host| Some(host.name) == target && host.tier != Tier::Master);
        let tier = match role {
            "master" => Tier::Master,
            "replica" if follows_replica => Tier::SubReplica,
            "replica" => Tier::Replica,
            "sentinel" => Tier::Sentinel,
            _ => Tier::Client,
        };
        hosts.push(Host { name, tier, target, shows_writes: false });
    }
    let has_client = hosts.iter().any(|host| host.tier == Tier::Client);
    if preset.map_or(has_client, |preset| preset["shows-writes"] == true) {
        hosts
            .iter_mut()
            .for_each(|host| host.shows_writes = !matches!(host.tier, Tier::Client | Tier::Sentinel));
    }
    hosts
}

/// Draws the hosts with at most `limit` in a row.
fn picture(hosts: &[Host<'_>], limit: usize, language: &dyn Language) -> String {
    let (mut boxes, mut top, mut height) = (Vec::new(), MARGIN, 0);
    for tier in [Tier::Client, Tier::Master, Tier::Replica, Tier::SubReplica, Tier::Sentinel] {
        let members = Vec::from_iter(hosts.iter().filter(|host| host.tier == tier));
        let rows = members.len().div_ceil(limit).max(1);
        for row in members.chunks(members.len().div_ceil(rows).max(1)) {
            let column = 100.0 / row.len() as f64;
            for (index, host) in row.iter().enumerate() {
                let center = column * (index as f64 + 0.5);
                let overhang = if host.shows_writes { OVERHANG } else { 0 };
                let (top, height) = (top.saturating_sub(overhang), BOX_HEIGHT + 2 * overhang);
                boxes.push(Placed { host, center, width: (column - 3.0).min(42.0), top, height });
            }
            height = top + BOX_HEIGHT + MARGIN + if row.len() > 1 { ARC_HEIGHT } else { 0 };
            top += BOX_HEIGHT + ROW_GAP;
        }
    }
    if boxes.is_empty() {
        return String::new();
    }
    let links: String = boxes.iter().filter_map(|placed| placed.link(&boxes)).collect();
    let shapes: String = boxes.iter().map(|placed| placed.draw(language)).collect();
    let label = Vec::from_iter(hosts.iter().map(|host| format!("{}, {}", host.name, host.role(language))));
    let label = escape(&label.join("; "));
    format!("<svg role=\"img\" aria-label=\"{label}\" height=\"{height}\">{links}{shapes}</svg>")
}

impl Host<'_> {
    /// The role in the words of the player.
    fn role(&self, language: &dyn Language) -> String {
        match (self.tier, self.target) {
            (Tier::Client, _) => language.text("client", "A role."),
            (Tier::Master, _) => language.text("master", "A role."),
            (Tier::Sentinel, _) => language.text("sentinel", "A role."),
            (_, target) => {
                fill(&language.text("follows {host}", ""), &[("host", target.unwrap_or_default())])
            }
        }
    }
}

impl Placed<'_> {
    /// The line to the host's target, if it has one.
    fn link(&self, boxes: &[Placed<'_>]) -> Option<String> {
        let target = boxes.iter().find(|other| Some(other.host.name) == self.host.target)?;
        let (upper, lower) = if self.top < target.top { (self, target) } else { (target, self) };
        let (x1, y1, x2, y2) = (upper.center, upper.top + upper.height, lower.center, lower.top);
        Some(format!("<line x1=\"{x1:.1}%\" y1=\"{y1}\" x2=\"{x2:.1}%\" y2=\"{y2}\"></line>"))
    }

    fn draw(&self, language: &dyn Language) -> String {
        let Placed { host, center, width, top, height } = self;
        let (name_y, role_y) = if host.shows_writes { (14, 27) } else { (17, 33) };
        let role = host.role(language);
        let class = match host.tier {
            Tier::Master => "master",
            Tier::Replica | Tier::SubReplica => "replica",
            Tier::Client => "client",
            Tier::Sentinel => "sentinel",
        };
        let text =
            |y: usize, text: &str| format!("<text x=\"{center:.1}%\" y=\"{y}\">{}</text>", escape(text));
        format!(
            "<g class=\"{class}\"><rect x=\"{:.1}%\" y=\"{top}\" width=\"{width:.1}%\" height=\"{height}\" \
             rx=\"8\"></rect>{}{}</g>",
            center - width / 2.0,
            text(top + name_y, host.name),
            if host.name == role { String::new() } else { text(top + role_y, &role) },
        )
    }
}

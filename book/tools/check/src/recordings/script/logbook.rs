//! What an operator sees while something is broken: what logs say, what changes in `INFO`, and what a client hears.

use anyhow::{Error, Result};
use core_types::{Frame, Millis};
use forks::Values;
use forks::pattern::Captures;
use serde::Deserialize;
use sim::Trace;
use sim::nodes::drills::Drill;
use sim::nodes::{Client, NodeHost};
use sim::trace::Kind;

use chapters::data::{Table, Unit};

use super::View;
use super::run::enlarge;

/// How often the operator polls the nodes, and the clients send their command.
const EVERY: Millis = Millis(100);

/// A table of what was seen, by time.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Logbook {
    watch: Vec<Watch>,
    clients: Vec<Load>,
    /// When, who, and what.
    #[serde(skip)]
    rows: Vec<(Millis, String, String)>,
}

/// A node that is polled. The table gets a row when its reply changes.
#[derive(Clone, Deserialize)]
#[serde(deny_unknown_fields)]
struct Watch {
    host: String,
    command: String,
    /// The fields of the reply that count; `ROLE` and `PING` need none. `field>2` counts only as above 2 or not.
    #[serde(default)]
    fields: Vec<String>,
    /// What each field held; `None` before the first poll.
    #[serde(skip)]
    held: Option<Vec<String>>,
    /// Whether the process ran; `None` before the first poll.
    #[serde(skip)]
    answers: Option<bool>,
    /// Whether it has held its reply back.
    #[serde(skip)]
    waits: bool,
}

/// A client that repeats a command, with `{n}` counting up. The table gets a row when it hears something new.
#[derive(Clone, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
struct Load {
    host: String,
    command: String,
    value_bytes: Option<usize>,
    #[serde(skip)]
    round: u64,
    /// How many replies it had when it last sent the command; `None` if it had no connection.
    #[serde(skip)]
    answered: Option<u64>,
    #[serde(skip)]
    heard: Option<String>,
}

impl Logbook {
    /// The operator does something. It gets a row of its own.
    pub(super) fn did(&mut self, now: Millis, what: String) {
        self.rows.push((now, "you".into(), what));
    }

    /// Lets so much time pass, and polls again and again.
    pub(super) fn watch_for(&mut self, drill: &mut Drill<'_>, time: Millis) -> Result<()> {
        let end = drill.now() + time;
        while drill.now() < end {
            drill.wait(EVERY.min(end.since(drill.now())))?;
            let now = drill.now();
            for watch in &mut self.watch {
                self.rows.extend(watch.poll(drill)?.into_iter().map(|text| (now, watch.host.clone(), text)));
            }
            for load in &mut self.clients {
                self.rows.extend(load.news(drill).map(|text| (now, load.host.clone(), text)));
                load.send(drill)?;
            }
        }
        Ok(())
    }

    /// The whole table, with the log lines that the view shows.
    pub(super) fn table(mut self, mut trace: Trace, view: &View) -> Result<Table> {
        trace.events.retain(|event| matches!(event.kind, Kind::Note { .. }));
        view.apply(&mut trace)?;
        for event in trace.events {
            if let Kind::Note { host: Some(host), label } = event.kind {
                self.rows.push((event.at, host, format!("log: `{}`", short_ids(&label))));
            }
        }
        // Within one millisecond, what was done comes before what was seen.
        self.rows.sort_by_key(|(at, who, _)| (*at, who != "you"));
        self.rows.dedup();
        let columns = [("after", Unit::Millis), ("who", Unit::Number), ("what one sees", Unit::Number)];
        let rows = self.rows.into_iter().map(|(at, who, seen)| [at.0.into(), who.into(), seen.into()]);
        Ok(rows.fold(Table::new(&trace.title, &columns), Table::row))
    }

    /// The texts of its rows so far.
    pub(super) fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        self.rows.iter_mut().map(|(.., text)| text)
    }
}

impl Watch {
    /// What has changed since the last poll.
    fn poll(&mut self, drill: &mut Drill<'_>) -> Result<Vec<String>> {
        let (id, command) = (drill.id(&self.host), self.command.as_str());
        let answers = drill.world.is_up(id) && !drill.world.is_paused(id);
        let mut seen = Vec::new();
        if self.answers.replace(answers) == Some(!answers) {
            seen.push(if answers { "answers".into() } else { "does not answer".into() });
        }
        if !answers {
            return Ok(seen);
        }
        let reply =
            drill.world.act(id, |node: &mut NodeHost, io| node.order(io, command))?.unwrap_or_default();
        // An earlier write waits for the disk, and the reply waits for that write.
        let waits = reply.is_empty();
        if std::mem::replace(&mut self.waits, waits) != waits {
            seen.push(if waits { "does not answer at once".into() } else { "answers at once".into() });
        }
        if waits {
            return Ok(seen);
        }
        let holds: Vec<String> = match command {
            "ROLE" => vec![role(&reply)],
            "PING" => vec![format!("`{}`", shortened(reply.trim_start_matches(['+', '-']).trim_end()))],
            _ => self.fields.iter().map(|field| value(&reply, field)).collect(),
        };
        for (place, (before, after)) in self.held.iter().flatten().zip(&holds).enumerate() {
            if before != after && !after.is_empty() {
                seen.push(match self.fields.get(place).filter(|field| !field.contains('>')) {
                    Some(field) => format!("`{command}`: `{field}:{after}`"),
                    None => format!("`{command}`: {after}"),
                });
            }
        }
        self.held = Some(holds);
        Ok(seen)
    }
}

impl Load {
    fn send(&mut self, drill: &mut Drill<'_>) -> Result<()> {
        self.round += 1;
        let command = Captures::from([("n".into(), self.round.to_string())]).fill(&self.command);
        let command = enlarge(command.map_err(Error::msg)?, self.value_bytes);
        let id = drill.id(&self.host);
        let sent = drill
            .world
            .act(id, |client: &mut Client, io| client.send(io, &command).then_some(client.answered));
        self.answered = sent?.flatten();
        Ok(())
    }

    /// What became of the last command, if that differs from the one before.
    fn news(&mut self, drill: &Drill<'_>) -> Option<String> {
        let client = drill.world.get::<Client>(drill.id(&self.host)).filter(|_| self.round > 0)?;
        let heard = match self.answered.filter(|_| client.is_connected()) {
            None => "nothing: no connection".into(),
            Some(before) if before == client.answered => "nothing: it waits".into(),
            Some(_) => match &client.replies.back()?.1 {
                Frame::Simple(text) | Frame::Error(text) => format!("`{}`", shortened(text)),
                Frame::Null => "`(nil)`".into(),
                other => {
                    format!("`{}`", other.as_bytes().map_or("…".into(), |text| String::from_utf8_lossy(text)))
                }
            },
        };
        let before = self.heard.replace(heard.clone())?;
        (before != heard).then(|| format!("hears {heard}"))
    }
}

/// Of a replication ID, eight digits are enough.
fn short_ids(label: &str) -> String {
    let is_id = |word: &str| word.len() >= 40 && word.bytes().take(40).all(|byte| byte.is_ascii_hexdigit());
    let short =
        |word: &str| if is_id(word) { format!("{}…{}", &word[..8], &word[40..]) } else { word.into() };
    label.split(' ').map(short).collect::<Vec<_>>().join(" ")
}

/// What `ROLE` says, without offsets.
fn role(reply: &str) -> String {
    let words: Vec<&str> = reply.lines().filter(|line| !line.starts_with(['*', '$'])).collect();
    match words[..] {
        ["slave", host, port, state, ..] => {
            format!("slave of `{host}:{}`, `{state}`", port.trim_start_matches(':'))
        }
        ["master", _, ref replicas @ ..] => format!("master, replicas: {}", replicas.len() / 3),
        _ => reply.to_string(),
    }
}

/// The beginning of a long error.
fn shortened(text: &str) -> String {
    const MOST: usize = 72;
    match text.char_indices().nth(MOST) {
        None => text.into(),
        Some((end, _)) => {
            format!("{} …", text[..end].rsplit_once(' ').map_or(&text[..end], |(start, _)| start))
        }
    }
}

/// The value of a field, wherever it is in the text: `name:value` in a line, or `name=value` among others.
fn value(text: &str, field: &str) -> String {
    if let Some((field, limit)) = field.split_once('>') {
        let held = value(text, field);
        if held.is_empty() {
            return held;
        }
        let [held, limit] = [held.as_str(), limit].map(|number| number.parse::<i64>().unwrap_or_default());
        return match (held > limit, limit) {
            (true, _) => format!("`{field}` above {limit}"),
            (false, 0) => format!("`{field}:0`"),
            (false, _) => format!("`{field}` at most {limit}"),
        };
    }
    let parts = text.lines().flat_map(|line| line.split(','));
    let found = parts.filter_map(|part| {
        let rest = part.strip_prefix(field)?;
        rest.strip_prefix([':', '=']).map(str::to_string)
    });
    found.into_iter().next().unwrap_or_default()
}

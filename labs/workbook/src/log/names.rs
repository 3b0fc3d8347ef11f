//! Replaces IDs and addresses with the names of nodes, where the lines show which node is meant.

use std::collections::BTreeMap;

use super::messages::Kind;
use super::nodes::Node;
use super::timeline::Step;

/// A request and its reply are logged within this many milliseconds of each other.
const EXCHANGE: i64 = 1000;

/// The names of IDs and addresses.
#[derive(Debug, Default)]
pub(super) struct Names {
    /// The node that has an ID or an address.
    nodes: BTreeMap<String, String>,
    /// The address of an ID, which is easier to read.
    addresses: BTreeMap<String, String>,
    /// The nodes by their ports, for addresses on this machine. `None` if several have the port.
    local: BTreeMap<String, Option<String>>,
}

impl Names {
    pub(super) fn learn(steps: &[Step], nodes: &[Node]) -> Names {
        let mut names = Names::default();
        for Node { name, port, .. } in nodes {
            if let Some(port) = port {
                names.local.entry(port.clone()).and_modify(|one| *one = None).or_insert(Some(name.clone()));
            }
        }
        // Each node's last step of each kind.
        let mut last: BTreeMap<(usize, Kind), &Step> = BTreeMap::new();
        for (index, step) in steps.iter().enumerate() {
            let (Some(node), Some(kind)) = (step.node, step.kind()) else { continue };
            names.read_addresses(step.entry.message());
            let just_before =
                |kind| last.get(&(node, kind)).filter(|other| step.time - other.time < EXCHANGE);
            let partner = |kind| only_partner(steps, index, kind);
            let own = match kind {
                Kind::Id => Some(&step.values[0]),
                Kind::Connecting => {
                    let id = just_before(Kind::Reconfigured).map(|other| key(&other.values[0]));
                    names.addresses.extend(id.map(|id| (id, key(&step.values[0]))));
                    None
                }
                // With no votes to join, a candidate votes for itself.
                Kind::Elected => last.get(&(node, Kind::LeaderVote)).map(|vote| &vote.values[0]),
                Kind::Won => winner_id(&steps[..index], last.get(&(node, Kind::Election)).copied()),
                Kind::MasterMode => partner(Kind::Promoting).map(|other| &other.values[0]),
                Kind::Request => partner(Kind::Asked).map(|asked| {
                    let master = last.get(&(node, Kind::Connecting)).zip(asked.node);
                    if let Some((connecting, master)) = master {
                        names.add(&connecting.values[0], &nodes[master]);
                    }
                    &asked.values[0]
                }),
                _ => None,
            };
            own.into_iter().for_each(|own| names.add(own, &nodes[node]));
            last.insert((node, kind), step);
        }
        for (id, address) in &names.addresses {
            if let Some(name) = names.nodes.get(id).cloned() {
                names.nodes.entry(address.clone()).or_insert(name);
            }
        }
        names
    }

    fn add(&mut self, id_or_address: &str, node: &Node) {
        self.nodes.entry(key(id_or_address)).or_insert_with(|| node.name.clone());
    }

    /// Reads Valkey's `ID (HOST:PORT)`, and a sentinel's `sentinel ID HOST PORT`.
    fn read_addresses(&mut self, message: &str) {
        let words = Vec::from_iter(message.split(' '));
        for (index, id) in words.iter().enumerate().filter(|(_, word)| is_id(word)) {
            let address = match words[index + 1..] {
                [address, ..] if address.starts_with('(') && address.contains(':') && address.len() > 4 => {
                    key(address)
                }
                [host, port, "@", ..] => format!("{host}:{port}"),
                _ => continue,
            };
            self.addresses.insert(id.to_string(), address);
        }
    }

    /// The name for a capture that begins with an ID or an address. Without a name, an ID is shortened.
    pub(super) fn of(&self, value: &str) -> String {
        let key = key(value);
        let address = self.addresses.get(&key).unwrap_or(&key);
        let local = address.rsplit_once(':').and_then(|(host, port)| {
            self.local
                .get(port)?
                .as_ref()
                .filter(|_| ["127.0.0.1", "localhost", "::1", "[::1]"].contains(&host))
        });
        // A port on this machine is better evidence than an exchange at the same moment.
        let by_id = self.nodes.get(&key).filter(|_| is_id(&key));
        let name = by_id.or(local).or_else(|| self.nodes.get(address));
        name.cloned()
            .unwrap_or_else(|| if is_id(address) { address[..8].to_owned() } else { address.clone() })
    }

    /// The text with names for its IDs and addresses.
    pub(super) fn in_text(&self, text: &str) -> String {
        let replace = |word: &str| {
            let bare = word.trim_matches(PUNCTUATION);
            let is_address = bare
                .rsplit_once(':')
                .is_some_and(|(host, port)| host.contains('.') && port.parse::<u16>().is_ok());
            if is_id(bare) || is_address { word.replace(bare, &self.of(bare)) } else { word.to_owned() }
        };
        Vec::from_iter(text.split(' ').map(replace)).join(" ")
    }
}

const PUNCTUATION: [char; 6] = ['(', ')', ':', ',', '\'', '.'];

fn is_id(word: &str) -> bool {
    word.len() == 40 && word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// The ID or the `HOST:PORT` with which a capture begins. Sentinels write `HOST PORT`.
fn key(value: &str) -> String {
    let mut words = value.strip_prefix("node ").unwrap_or(value).split(' ');
    let first = words.next().unwrap_or("").trim_start_matches('(').trim_end_matches(PUNCTUATION);
    match words.next().filter(|port| port.parse::<u16>().is_ok() && !is_id(first)) {
        Some(port) => format!("{first}:{port}"),
        None => first.to_owned(),
    }
}

/// How many steps around an event are searched for its counterpart.
const REACH: usize = 200;

/// The step of another node that has this kind and happens at the same moment, unless there is a choice.
fn only_partner(steps: &[Step], index: usize, kind: Kind) -> Option<&Step> {
    let step = &steps[index];
    let near = steps[index.saturating_sub(REACH)..].iter().take(2 * REACH);
    let near = near.filter(|other| (other.time - step.time).abs() <= EXCHANGE && other.node != step.node);
    let mut partners = near.clone().filter(|other| other.kind() == Some(kind));
    let first = partners.next()?;
    let has_rival = near.into_iter().any(|other| other.kind() == step.kind());
    (!has_rival && partners.all(|other| other.values == first.values)).then_some(first)
}

/// The ID of the node that has won this election, if all logged votes of its epoch went to one candidate.
fn winner_id<'s>(earlier: &'s [Step], election: Option<&Step>) -> Option<&'s String> {
    let epoch = election?.number(0)?;
    let recent = earlier.iter().rev().take(REACH);
    let mut votes = recent.filter(|step| step.kind() == Some(Kind::Vote) && step.number(1) == Some(epoch));
    let first = &votes.next()?.values[0];
    votes.all(|vote| vote.values[0] == *first).then_some(first)
}

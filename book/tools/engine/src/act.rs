//! What can be done to the hosts of a scene. Requests, the steps of a page, experiments and recorded runs all write it this way.

use core_types::{ArgsBuf, Millis};
use drill::Event;
use serde_json::{Map, Value};
use switch::wire::split_inline;

use crate::fields::{Fields, Invalid, quoted};
use crate::hosts::Hosts;

const LONGEST_COMMAND: usize = 64 * 1024;
/// A link that is slower than this would look like one that is cut.
const SLOWEST: u64 = 60_000;
const QUICKEST_LOAD: u64 = 100;

/// Something that the reader does. The [crate's documentation](crate) lists how each is written.
#[derive(Clone, Debug, PartialEq)]
pub enum Act {
    /// A process, a link or a clock breaks or is repaired. The simulator makes one [`sim::Fault`] of it, or one for each link.
    Fault(Event),
    /// The host's disk is full (`true`), or has room again (`false`).
    FillDisk(String, bool),
    /// Each `fsync` of the host's disk takes so long, until the process ends.
    SlowDisk(String, Millis),
    /// A client writes once.
    Write(String),
    /// A client writes at this interval from now on; `None`: it stops writing.
    Load(String, Option<Millis>),
    /// The reader types a command at a host: the text, and its words.
    Ask(String, String, ArgsBuf),
}

impl Act {
    /// A field that no act has. [`Act::read`] ignores it, but in an author's file it is a slip.
    pub fn unknown_field(act: &Map<String, Value>) -> Option<&str> {
        const FIELDS: [&str; 9] = ["do", "host", "client", "from", "to", "oneWay", "ms", "every", "command"];
        act.keys().map(String::as_str).find(|field| !FIELDS.contains(field))
    }

    /// Reads an act on these hosts. The error is one sentence that says what is wrong.
    pub fn read(value: &Value, hosts: &Hosts) -> Result<Act, Invalid> {
        let fields = Fields::of(value, "it")?;
        let host = || Ok::<String, Invalid>(hosts.find(fields.text("host")?)?.to_string());
        let client = || match hosts.find(fields.text("client")?)? {
            name if hosts.is_client(name) => Ok(name.to_string()),
            name => Err(format!("{name} is not a client, so it cannot write.")),
        };
        let disk = || match host()? {
            host if hosts.is_client(&host) => Err(format!("{host} is a client: it has no disk.")),
            host => Ok(host),
        };
        let sides = || Ok::<_, Invalid>((fields.hosts(hosts, "from")?, fields.hosts(hosts, "to")?));
        Ok(match fields.text("do")? {
            "kill" => Act::Fault(Event::Kill(host()?)),
            "restart" => Act::Fault(Event::Restart(host()?)),
            "pause" => Act::Fault(Event::Pause(host()?)),
            "resume" => Act::Fault(Event::Resume(host()?)),
            "fill-disk" => Act::FillDisk(disk()?, true),
            "free-disk" => Act::FillDisk(disk()?, false),
            "slow-disk" => Act::SlowDisk(disk()?, Millis(fields.number_up_to("ms", SLOWEST)?)),
            "cut" => {
                let (from, to) = sides()?;
                let one_way = fields.0.get("oneWay").and_then(Value::as_bool) == Some(true);
                Act::Fault(if one_way { Event::CutOneWay(from, to) } else { Event::Cut(from, to) })
            }
            "heal" => sides().map(|(from, to)| Act::Fault(Event::Mend(from, to)))?,
            "heal-all" => Act::Fault(Event::MendAll),
            "slow" => {
                let ((from, to), ms) = (sides()?, fields.number("ms")?);
                if ms > SLOWEST {
                    return Err(format!(
                        "a slow link delays a message by at most {SLOWEST} ms: cut the link instead."
                    ));
                }
                Act::Fault(Event::Slow(from, to, Millis(ms)))
            }
            "fast" => sides().map(|(from, to)| Act::Fault(Event::Fast(from, to)))?,
            "jump" => {
                let by = fields.get("ms")?.as_i64().ok_or("a clock jumps by whole milliseconds.")?;
                Act::Fault(Event::Jump(host()?, by))
            }
            "write" => Act::Write(client()?),
            "load" => {
                let every = fields.number("every")?;
                if (1..QUICKEST_LOAD).contains(&every) {
                    return Err(format!("a client can write once every {QUICKEST_LOAD} ms at most."));
                }
                Act::Load(client()?, (every > 0).then_some(Millis(every)))
            }
            "ask" => {
                let command = fields.text("command")?;
                if command.len() > LONGEST_COMMAND {
                    return Err(format!(
                        "the command is longer than {} KB: type a shorter one.",
                        LONGEST_COMMAND / 1024
                    ));
                }
                // Without its closing quote a command has no words, and the terminal says so.
                let words = split_inline(command.as_bytes()).unwrap_or_default();
                Act::Ask(host()?, command.into(), words)
            }
            other => return Err(format!("there is no action {}.", quoted(other))),
        })
    }
}

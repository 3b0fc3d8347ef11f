//! Converts Twemproxy's YAML into the table that an equivalent TOML file would give.
//!
//! Twemproxy reads every value as a string, quoted or not, and the setting decides its type. A number has
//! only digits, and a boolean is `true` or `false`.

use saphyr_parser::{Event, Parser, StrInput};
use toml::{Table, Value};

/// Settings that are text, even if they look like a number.
const STRING_SETTINGS: [&str; 5] = ["listen", "hash", "hash_tag", "distribution", "redis_auth"];

/// Prevents a stack overflow. A valid file has three levels: pools, settings and the list of servers.
const MAX_DEPTH: usize = 16;

/// True for a Twemproxy file, which starts with a pool name and a colon.
pub(super) fn is_twemproxy(text: &str) -> bool {
    let mut lines = text.lines().map(str::trim);
    let first = lines.find(|line| !line.is_empty() && !line.starts_with('#')).unwrap_or_default();
    first == "---" || first.split(['=', '[', '#']).next().is_some_and(|name| name.contains(':'))
}

/// Parses the pools and their settings.
pub(super) fn read(text: &str) -> Result<Table, String> {
    let mut reader = Reader { events: Parser::new_from_str(text), line: 1 };
    loop {
        match reader.next()? {
            Event::MappingStart(..) => return reader.table(1),
            Event::StreamEnd => return Ok(Table::new()),
            Event::StreamStart | Event::DocumentStart(_) | Event::DocumentEnd => {}
            _ => return Err(reader.wrong("the name of a pool and a colon are expected")),
        }
    }
}

struct Reader<'a> {
    events: Parser<'a, StrInput<'a>>,
    /// The line of the last event.
    line: usize,
}

impl<'a> Reader<'a> {
    fn next(&mut self) -> Result<Event<'a>, String> {
        match self.events.next() {
            Some(Ok((event, span))) => {
                self.line = span.start.line();
                Ok(event)
            }
            Some(Err(error)) => Err(format!("line {}: {}", error.marker().line(), error.info())),
            None => Ok(Event::StreamEnd),
        }
    }

    fn wrong(&self, what: &str) -> String {
        format!("line {}: {what}", self.line)
    }

    /// Reads names and values up to the end of the current mapping.
    fn table(&mut self, depth: usize) -> Result<Table, String> {
        let mut table = Table::new();
        loop {
            let name = match self.next()? {
                Event::Scalar(name, ..) => name.into_owned(),
                Event::MappingEnd => return Ok(table),
                _ => return Err(self.wrong("a name and a colon are expected")),
            };
            if table.contains_key(&name) {
                return Err(self.wrong(&format!("{name} is there twice")));
            }
            let event = self.next()?;
            let value = self.value(event, STRING_SETTINGS.contains(&&*name), depth)?;
            table.insert(name, value);
        }
    }

    fn value(&mut self, event: Event<'a>, is_text: bool, depth: usize) -> Result<Value, String> {
        if depth > MAX_DEPTH {
            return Err(self.wrong(&format!("values are nested more than {MAX_DEPTH} levels deep")));
        }
        Ok(match event {
            Event::Scalar(text, ..) if text.is_empty() => return Err(self.wrong("a value is missing")),
            Event::Scalar(text, ..) if !is_text => match (text.parse(), text.parse()) {
                (Ok(number), _) if text.bytes().all(|byte| byte.is_ascii_digit()) => Value::Integer(number),
                (_, Ok(flag)) => Value::Boolean(flag),
                _ => Value::String(text.into_owned()),
            },
            Event::Scalar(text, ..) => Value::String(text.into_owned()),
            Event::MappingStart(..) => Value::Table(self.table(depth + 1)?),
            Event::SequenceStart(..) => {
                let mut values = Vec::new();
                loop {
                    match self.next()? {
                        Event::SequenceEnd => break Value::Array(values),
                        event => values.push(self.value(event, true, depth + 1)?),
                    }
                }
            }
            _ => return Err(self.wrong("a value is expected, and no alias")),
        })
    }
}

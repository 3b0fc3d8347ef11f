//! Recordings as JSON, with one event, series or row per line, so that diffs are readable.

use anyhow::{Error, Result, anyhow};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use trace::Trace;

use super::{Example, Plot, Recording, Table};

impl Recording {
    /// The content of the recording's file, with a final newline.
    pub fn to_json(&self) -> String {
        match self {
            Recording::Run(trace) => trace.to_json(),
            Recording::Example(example) => lines("example", example),
            Recording::Plot(plot) => lines("plot", plot),
            Recording::Table(table) => lines("table", table),
        }
    }

    /// Reads what [`Recording::to_json`] wrote.
    ///
    /// # Errors
    /// If the text is not a valid recording.
    pub fn from_json(text: &str) -> Result<Recording> {
        let value: Value = serde_json::from_str(text)?;
        match value.get("kind").and_then(Value::as_str) {
            None => Trace::from_json(text).map(Recording::Run).map_err(Error::msg),
            Some("example") => read(value, Example::check),
            Some("plot") => read(value, Plot::check),
            Some("table") => read(value, Table::check),
            Some(other) => Err(anyhow!("a recording of unknown kind \"{other}\"")),
        }
    }
}

fn read<T: DeserializeOwned + Into<Recording>>(
    value: Value,
    check: fn(&T) -> Result<()>,
) -> Result<Recording> {
    let content = serde_json::from_value(value)?;
    check(&content).map(|()| content.into())
}

/// Writes one line for each field, and for each element of a list of lists or objects.
fn lines(kind: &str, content: &impl Serialize) -> String {
    let mut value = serde_json::to_value(content).expect("plain data");
    shorten_numbers(&mut value);
    let fields = value.as_object().expect("a struct");
    let mut text = format!("{{\n\"kind\": {}", json!(kind));
    for (name, field) in fields {
        text.push_str(&format!(",\n{}: ", json!(name)));
        match field.as_array().filter(|list| list.iter().any(|item| item.is_array() || item.is_object())) {
            Some(list) => {
                let items: Vec<String> = list.iter().map(Value::to_string).collect();
                text.push_str(&format!("[\n{}\n]", items.join(",\n")));
            }
            None => text.push_str(&field.to_string()),
        }
    }
    text.push_str("\n}\n");
    text
}

/// Makes integers serialise without `.0`.
fn shorten_numbers(value: &mut Value) {
    match (value.as_f64(), value) {
        (Some(number), value) if number == number as i64 as f64 => *value = json!(number as i64),
        (_, Value::Array(items)) => items.iter_mut().for_each(shorten_numbers),
        (_, Value::Object(fields)) => fields.values_mut().for_each(shorten_numbers),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::super::{Axis, Measured, Shape, Unit, Which};
    use super::*;

    #[test]
    fn every_kind_of_recording_round_trips_through_json() {
        let plot = Plot::new("a", Shape::Steps, Axis::new("t", Unit::Millis), Axis::log("b", Unit::Bytes))
            .series("one", [(0.0, 1.5), (10.0, 2.0)])
            .formula("two", [(0.0, 1.0)])
            .mark(Which::X, 5.0, "here");
        let bars = Plot::bars("b", Shape::Stacked, "part", ["x", "y"], Axis::new("n", Unit::Number))
            .bar("z", [1.0, 2.0]);
        let mut table = Table::new("c", &[("name", Unit::Number), ("size", Unit::Bytes)])
            .row(["a `b`".into(), 1024_u64.into()])
            .row(["c".into(), 0.5.into()]);
        table.measured = Some(Measured {
            command: "bench".into(),
            machine: "this".into(),
            with: "that".into(),
            date: "today".into(),
        });
        for recording in [plot.into(), bars.into(), table.into(), Recording::Run(Trace::new("d"))] {
            let text = recording.to_json();
            assert_eq!(Recording::from_json(&text).unwrap(), recording, "{text}");
        }
    }

    #[test]
    fn each_table_row_is_one_line_of_json() {
        let text =
            Recording::from(Table::new("c", &[("n", Unit::Bytes)]).row([1_u64.into()]).row([2_u64.into()]));
        assert_eq!(
            text.to_json(),
            "{\n\"kind\": \"table\",\n\"columns\": [\n{\"name\":\"n\",\"unit\":\"bytes\"}\n],\n\"rows\": [\n[1],\n[2]\n],\n\"title\": \"c\"\n}\n"
        );
    }

    #[test]
    fn invalid_recordings_are_rejected() {
        for wrong in [
            r#"{"kind":"pie"}"#,
            r#"{"kind":"table","title":"","columns":[{"name":"a"}],"rows":[]}"#,
            r#"{"kind":"table","title":"","columns":[{"name":"a"}],"rows":[[1,2]]}"#,
            r#"{"kind":"plot","title":"","shape":"lines","x":{"name":"x"},"y":{"name":"y"},"series":[]}"#,
            r#"{"kind":"plot","title":"","shape":"lines","x":{"name":"x"},"y":{"name":"y","log":true},"series":[{"name":"s","points":[[0,0]]}]}"#,
            r#"{"kind":"plot","title":"","shape":"lines","x":{"name":"x"},"y":{"name":"y"},"series":[{"name":"s","points":[[2,0],[1,0]]}]}"#,
            r#"{"kind":"plot","title":"","shape":"bars","x":{"name":"x"},"y":{"name":"y"},"categories":["a"],"series":[{"name":"s","points":[[1,1]]}]}"#,
        ] {
            assert!(Recording::from_json(wrong).is_err(), "{wrong}");
        }
    }
}

//! Keeps reference answers and known mistakes out of the compiler's messages.
//!
//! These bodies are compiled inside the learner's files, so any edit to the code around them can break them.
//! The compiler would then quote the answer to an exercise that the learner has not solved yet.

use std::collections::BTreeSet;
use std::io::{self, BufRead, Write};

use serde_json::{Value, json};

/// The folders of a copy that hold hidden bodies, each with the name that the compiler uses for it.
pub(super) const HIDDEN: [(&str, &str); 2] =
    [("reference", "reference answers"), ("choices", "known mistakes")];

/// Copies the compiler's JSON messages to `out`, and replaces those that point into a hidden body. Each line
/// is passed on at once, because cargo starts the next crate when it reads that this one's metadata is ready.
pub(super) fn forward(messages: impl BufRead, out: &mut impl Write) -> io::Result<()> {
    let mut shown = BTreeSet::new();
    for line in messages.split(b'\n') {
        let mut line = line?;
        let message: Value = serde_json::from_slice(&line).unwrap_or_default();
        if let Some(body) = hidden_body(&message) {
            // The learner can do nothing about a warning in code that is not theirs.
            if message["level"] != "error" {
                continue;
            }
            let text = replacement(&message, &body);
            if !shown.insert(text.clone()) {
                continue;
            }
            let error = json!({
                "$message_type": "diagnostic", "level": "error", "code": null, "spans": [], "children": [],
                "message": text, "rendered": format!("error: {text}\n"),
            });
            line = error.to_string().into_bytes();
        }
        line.push(b'\n');
        out.write_all(&line)?;
    }
    Ok(())
}

/// What to show instead of an error that involves the hidden `body`.
fn replacement(error: &Value, body: &str) -> String {
    let spans = error["spans"].as_array().into_iter().flatten();
    let mut own = spans.filter(|span| span["is_primary"] == true && hidden_body(span).is_none());
    match own.next() {
        Some(span) => {
            let [message, file] =
                [&error["message"], &span["file_name"]].map(|text| text.as_str().unwrap_or(""));
            format!(
                "{file}:{}: {message} (this conflicts with {body}, which is not shown)",
                span["line_start"]
            )
        }
        None => format!("{body} does not compile with your changes to the given code"),
    }
}

/// Describes the first hidden body that any part of a message points into: its spans, its notes, its
/// suggestions, or the call of a macro.
fn hidden_body(part: &Value) -> Option<String> {
    match part {
        Value::Array(parts) => parts.iter().find_map(hidden_body),
        Value::Object(fields) => {
            part["file_name"].as_str().and_then(describe).or_else(|| fields.values().find_map(hidden_body))
        }
        _ => None,
    }
}

/// Describes the body in a file such as `reference answers/5.2-first.rs`, if it is a hidden one.
fn describe(file: &str) -> Option<String> {
    let (folder, name) = file.split_once(['/', '\\'])?;
    let id = name.split(['-', '/', '\\']).next()?.trim_end_matches(".rs");
    let [(_, reference), (_, mistakes)] = HIDDEN;
    if folder == reference {
        return Some(format!("the reference answer to {id}"));
    }
    (folder == mistakes).then(|| format!("a known mistake for {id}"))
}

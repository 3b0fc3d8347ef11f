//! Helpers that build requests and parse answers.

use book_engine::Engine;
use serde_json::{Value, json};

/// Builds an act from its time, its name and its other fields.
pub(crate) fn act(at: u64, what: &str, more: Value) -> Value {
    let mut act = json!({ "at": at, "do": what });
    for (name, value) in more.as_object().expect("an object") {
        act[name] = value.clone();
    }
    act
}

/// A request for a run from its beginning.
pub(crate) fn request(scene: &str, seed: u64, settings: Value, acts: &[Value], until: u64) -> Value {
    json!({ "version": 1, "scene": scene, "seed": seed, "settings": settings, "acts": acts, "until": until,
            "keys": true })
}

/// The answer of an engine with an empty cache.
pub(crate) fn fresh(request: &Value) -> String {
    Engine::new().run(&request.to_string())
}

/// Parses an answer, which must not be an error.
pub(crate) fn read(answer: &str) -> Value {
    let run: Value = serde_json::from_str(answer).expect("an answer is JSON");
    assert!(run.get("error").is_none(), "{answer}");
    run
}

pub(crate) fn scenes() -> Vec<Value> {
    let list = fresh(&json!({ "version": 1, "scenes": true }));
    serde_json::from_str::<Vec<Value>>(&list).expect("a list")
}

/// One of an object's fields, as text.
pub(crate) fn text<'a>(value: &'a Value, name: &str) -> &'a str {
    value[name].as_str().unwrap_or_default()
}

//! A run that is played in parts equals one that is played at once.

use std::collections::BTreeMap;

use book_engine::Engine;
use serde_json::{Value, json};

use crate::chaos::{reader, runs};
use crate::requests::{fresh, read, scenes, text};

/// Asks for the run in pieces, as the page does while the reader watches.
fn in_pieces(engine: &mut Engine, whole: &Value) -> Vec<Value> {
    let until = whole["until"].as_u64().expect("a number");
    let mut after = 0;
    let mut pieces = Vec::new();
    while after < until {
        let next = (after + 700).min(until);
        let mut request = whole.clone();
        // The page does not know the reader's future actions.
        let acts = whole["acts"].as_array().expect("a list");
        let known = acts.iter().filter(|act| act["at"].as_u64() <= Some(next));
        request["acts"] = known.cloned().collect();
        request["until"] = json!(next);
        request["after"] = json!(after);
        let answer = engine.run(&request.to_string());
        assert_eq!(answer, fresh(&request), "a run that goes on is the same run: {request}");
        pieces.push(read(&answer));
        after = next;
    }
    pieces
}

#[test]
fn a_simulation_played_in_parts_gives_the_same_result() {
    for (scene, seed) in scenes().iter().flat_map(|scene| (0..runs()).map(move |seed| (scene, seed))) {
        let whole = reader(scene, seed, 10, 9000);
        let mut engine = Engine::new();
        let pieces = in_pieces(&mut engine, &whole);
        let run = read(&fresh(&whole));
        for list in ["events", "states", "links", "keys", "transfers", "answers", "moments"] {
            let joined: Vec<&Value> =
                pieces.iter().flat_map(|piece| piece[list].as_array().expect("a list")).collect();
            let at_once: Vec<&Value> = run[list].as_array().expect("a list").iter().collect();
            assert_eq!(joined, at_once, "{list} of {whole}");
        }
        let by_key = |writes: &mut dyn Iterator<Item = &Value>| -> BTreeMap<String, Value> {
            writes.map(|write| (text(write, "key").to_string(), write.clone())).collect()
        };
        let joined = by_key(&mut pieces.iter().flat_map(|piece| piece["writes"].as_array().expect("a list")));
        assert_eq!(joined, by_key(&mut run["writes"].as_array().expect("a list").iter()), "{whole}");

        // Rewind, and then continue with other actions.
        let mut back = whole.clone();
        back["until"] = json!(4000);
        assert_eq!(engine.run(&back.to_string()), fresh(&back));
        let mut other = reader(scene, seed + 1, 10, 9000);
        assert_eq!(engine.run(&other.to_string()), fresh(&other));
        other["seed"] = json!(seed + 2);
        assert_eq!(engine.run(&other.to_string()), fresh(&other));
        assert_eq!(engine.run(&whole.to_string()), fresh(&whole));
    }
}

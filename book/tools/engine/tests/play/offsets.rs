//! Compares the offsets that the page's picture shows at the same time.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::requests::{act, fresh, read, request, scenes, text};
use crate::stories;

/// An undisturbed run of a scene, in which all clients write.
fn under_load(scene: &Value) -> Value {
    let hosts = scene["hosts"].as_array().expect("a list").iter();
    let clients = hosts.filter(|host| host["kind"] == "client");
    let loads = clients.map(|client| act(0, "load", json!({ "client": client["name"], "every": 500 })));
    request(text(scene, "name"), 1, json!({}), &Vec::from_iter(loads), 10_000)
}

#[test]
fn no_replica_is_shown_ahead_of_its_master() {
    let stories = stories::all().into_iter().map(|story| story.request);
    let stories = stories.filter(|request| request["summary"].is_null());
    let mut compared = 0;
    for request in scenes().iter().map(under_load).chain(stories) {
        let run = read(&fresh(&request));
        let mut shown = BTreeMap::new();
        for states in run["states"].as_array().expect("a list").chunk_by(|a, b| a["at"] == b["at"]) {
            shown.extend(states.iter().map(|state| (text(state, "host"), state)));
            // Only new states count: until a replica notices that its master has lost data, it is ahead.
            for replica in states.iter().filter(|state| state["link"] == "up") {
                // After a change of address, `of` names no host.
                let Some(master) = shown.get(text(replica, "of")) else { continue };
                assert!(
                    master["up"] == false || replica["offset"].as_u64() <= master["offset"].as_u64(),
                    "{replica}\nis ahead of {master}\nin {request}"
                );
                compared += usize::from(master["up"] != false && replica["offset"].as_u64() > Some(0));
            }
        }
    }
    assert!(compared > 0, "no replica's offset was compared with its master's");
}

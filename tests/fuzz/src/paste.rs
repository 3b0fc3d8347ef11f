//! Fuzzes the sandbox's reader of pasted configuration files.

use serde_json::{Value, json};

/// Pastes `data` as one text.
///
/// # Panics
/// If the engine panics, or answers with neither an error nor at most 30 hosts, or if a replica
/// follows a host that is not a working master.
pub fn check(data: &[u8]) {
    let request = json!({ "version": 1, "paste": [String::from_utf8_lossy(data)] });
    let answer: Value = serde_json::from_str(&book_engine::run(&request.to_string())).expect("JSON");
    assert!(answer["error"].is_string() || answer["hosts"].as_array().is_some_and(|hosts| hosts.len() <= 30));
    let hosts = answer["hosts"].as_array().map_or(&[][..], Vec::as_slice);
    for (_, name) in hosts.iter().filter_map(|host| host["role"].as_str()?.split_once(" of ")) {
        let master = hosts.iter().find(|host| host["name"] == name).expect("the replica's master");
        assert!(master["role"].as_str().is_some_and(|role| role.ends_with("master")));
        assert_eq!(master["down"], false);
    }
}

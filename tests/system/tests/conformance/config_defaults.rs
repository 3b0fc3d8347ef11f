//! Compares the default of every directive with Redis.
//!
//! # Differences that stay
//!
//! - `bind`: by default, our server listens only on loopback addresses.

use std::collections::BTreeMap;

use core_types::Frame;
use system::reply::text_of;
use system::{Kind, Server, redis_or_skip};

/// Directives that are set by the harness or depend on the environment.
const OWN: [&str; 7] = ["bind", "port", "dir", "save", "logfile", "pidfile", "enable-debug-command"];

fn directives(server: &Server) -> BTreeMap<String, String> {
    let Frame::Array(fields) = server.run("CONFIG GET *") else { panic!("a list") };

    fields.chunks(2).map(|pair| (text_of(&pair[0]), text_of(&pair[1]))).collect()
}

#[test]
fn config_defaults_match_redis() {
    let Some(real) = redis_or_skip(&[]) else { return };
    let theirs = directives(&real);
    let ours = directives(&Server::start(Kind::Ours, &[]));
    let different: Vec<_> = ours
        .iter()
        .filter(|(name, _)| !OWN.contains(&name.as_str()))
        .filter(|(name, value)| theirs.get(*name) != Some(value))
        .map(|(name, value)| format!("{name}: ours {value:?}, Redis {:?}", theirs.get(name)))
        .collect();
    assert!(different.is_empty(), "{different:#?}");
    assert!(ours.len() > 90, "{}", ours.len());
}
